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
	// onBehalfOf is the user whose quota is charged for a request that the broker sends with its own permissions.
	onBehalfOf string
}

var errPrincipal = errors.New("malformed principal")

const (
	principalVersion = 0
	// brokerTag is our own tagged field after the principal: the ID of the forwarding broker.
	// Kafka skips it.
	brokerTag      = 10_000
	brokerTagBytes = 4
	// onBehalfTag holds forwarded.onBehalfOf.
	onBehalfTag = 10_001
)

// append appends the principal field of an envelope: a version followed by Kafka's DefaultPrincipalData. It omits the host.
func (f forwarded) append(dst []byte) []byte {
	dst = wire.AppendInt16(dst, principalVersion)
	dst = wire.AppendCompactString(dst, f.principal.Type)
	dst = wire.AppendCompactString(dst, f.principal.Name)
	dst = wire.AppendBool(dst, f.principal.Token)
	dst = wire.AppendUVarint(dst, 1+uint32(min(len(f.onBehalfOf), 1)))
	dst = wire.AppendUVarint(dst, brokerTag)
	dst = wire.AppendUVarint(dst, brokerTagBytes)
	dst = wire.AppendInt32(dst, f.broker)
	if f.onBehalfOf != "" {
		dst = wire.AppendUVarint(dst, onBehalfTag)
		dst = wire.AppendUVarint(dst, uint32(len(f.onBehalfOf)))
		dst = append(dst, f.onBehalfOf...)
	}
	return dst
}

// parseForwarded is the inverse of forwarded.append. The broker is controller.NoBroker if the sender, for example a
// Kafka broker, did not add it.
func parseForwarded(b []byte) (forwarded, error) {
	var r wire.Reader
	r.Reset(b)
	if version := r.Int16(); version != principalVersion {
		return forwarded{}, errPrincipal
	}
	f := forwarded{principal: auth.Principal{Type: r.CompactString(), Name: r.CompactString(), Token: r.Bool()}, broker: controller.NoBroker}
	for n := r.UVarint(); n > 0 && r.Err() == nil; n-- {
		tag, size := r.UVarint(), r.UVarint()
		switch {
		case int64(size) > int64(r.Remaining()):
			return forwarded{}, errPrincipal
		case tag == brokerTag && size == brokerTagBytes:
			f.broker = r.Int32()
		default:
			if tag == onBehalfTag {
				f.onBehalfOf = string(b[len(b)-r.Remaining():][:size])
			}
			for range size {
				r.Int8()
			}
		}
	}
	if r.Err() != nil || r.Remaining() > 0 {
		return forwarded{}, errPrincipal
	}
	return f, nil
}
