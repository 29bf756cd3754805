package api

import (
	"errors"
	"net/netip"

	"github.com/brolga-io/brolga/internal/auth"
	"github.com/brolga-io/brolga/internal/controller"
	"github.com/brolga-io/brolga/internal/wire"
)

// forwarded identifies the original client of a forwarded request.
type forwarded struct {
	principal auth.Principal
	host      netip.Addr // invalid if unknown
	broker    int32
}

var errPrincipal = errors.New("malformed principal")

const (
	principalVersion = 0
	// brokerTag is our own tagged field after the principal: the ID of the forwarding broker.
	// Kafka skips it.
	brokerTag      = 10_000
	brokerTagBytes = 4
)

// appendPrincipal appends the encoding of a principal for an envelope: a version followed by Kafka's
// DefaultPrincipalData.
func appendPrincipal(dst []byte, principal auth.Principal, broker int32) []byte {
	dst = wire.AppendInt16(dst, principalVersion)
	dst = wire.AppendCompactString(dst, principal.Type)
	dst = wire.AppendCompactString(dst, principal.Name)
	dst = wire.AppendBool(dst, principal.Token)
	dst = wire.AppendUVarint(dst, 1)
	dst = wire.AppendUVarint(dst, brokerTag)
	dst = wire.AppendUVarint(dst, brokerTagBytes)
	return wire.AppendInt32(dst, broker)
}

// parsePrincipal is the inverse of appendPrincipal. The broker is controller.NoBroker if the sender, for example a
// Kafka broker, did not add it.
func parsePrincipal(b []byte) (principal auth.Principal, broker int32, err error) {
	var r wire.Reader
	r.Reset(b)
	if version := r.Int16(); version != principalVersion {
		return auth.Principal{}, 0, errPrincipal
	}
	principal = auth.Principal{Type: r.CompactString(), Name: r.CompactString(), Token: r.Bool()}
	broker = controller.NoBroker
	for n := r.UVarint(); n > 0 && r.Err() == nil; n-- {
		tag, size := r.UVarint(), r.UVarint()
		switch {
		case int64(size) > int64(r.Remaining()):
			return auth.Principal{}, 0, errPrincipal
		case tag == brokerTag && size == brokerTagBytes:
			broker = r.Int32()
		default:
			for range size {
				r.Int8()
			}
		}
	}
	if r.Err() != nil || r.Remaining() > 0 {
		return auth.Principal{}, 0, errPrincipal
	}
	return principal, broker, nil
}
