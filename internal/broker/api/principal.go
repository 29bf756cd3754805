package api

import (
	"errors"
	"net/netip"
	"strings"

	"github.com/brolga-io/brolga/internal/broker/controller"
	"github.com/brolga-io/brolga/internal/model/auth"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// forwarded identifies the original client of a forwarded request.
type forwarded struct {
	principal auth.Principal
	host      netip.Addr // invalid if unknown
	broker    int32
	// onBehalfOf is the user whose quota is charged for a request that the broker sends with its own permissions.
	onBehalfOf string
	// configuredUsers have a password in the broker's configuration, of which a dedicated controller knows nothing. They are sent only
	// with AlterUserScramCredentials.
	configuredUsers []string
	// storedUser is controller.Caller.StoredUser.
	storedUser bool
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
	// groupsTag holds the principal's groups, if its login reports them.
	groupsTag = 10_002
	// configuredUsersTag holds forwarded.configuredUsers, separated by NUL, which SASL does not allow in a name.
	configuredUsersTag = 10_003
	// storedUserTag is present, and empty, if forwarded.storedUser is set.
	storedUserTag = 10_004
)

// append appends the principal field of an envelope: a version followed by Kafka's DefaultPrincipalData. It omits the host.
func (f forwarded) append(dst []byte) []byte {
	dst = wire.AppendInt16(dst, principalVersion)
	dst = wire.AppendCompactString(dst, f.principal.Type)
	dst = wire.AppendCompactString(dst, f.principal.Name)
	dst = wire.AppendBool(dst, f.principal.Token)

	tags := uint32(1) // brokerTag
	if f.onBehalfOf != "" {
		tags++
	}
	if f.principal.Groups.Reported() {
		tags++
	}
	if f.configuredUsers != nil {
		tags++
	}
	if f.storedUser {
		tags++
	}
	dst = wire.AppendUVarint(dst, tags)
	dst = wire.AppendUVarint(dst, brokerTag)
	dst = wire.AppendUVarint(dst, brokerTagBytes)
	dst = wire.AppendInt32(dst, f.broker)
	if f.onBehalfOf != "" {
		dst = appendTaggedText(dst, onBehalfTag, f.onBehalfOf)
	}
	if f.principal.Groups.Reported() {
		dst = appendTaggedText(dst, groupsTag, f.principal.Groups.Encode())
	}
	if f.configuredUsers != nil {
		dst = appendTaggedText(dst, configuredUsersTag, strings.Join(f.configuredUsers, "\x00"))
	}
	if f.storedUser {
		dst = appendTaggedText(dst, storedUserTag, "")
	}
	return dst
}

func appendTaggedText(dst []byte, tag uint32, text string) []byte {
	dst = wire.AppendUVarint(dst, tag)
	dst = wire.AppendUVarint(dst, uint32(len(text)))
	return append(dst, text...)
}

// parseForwarded is the inverse of forwarded.append. The broker is controller.NoBroker if the sender, for example a
// Kafka broker, did not add it.
func parseForwarded(b []byte) (forwarded, error) {
	var reader wire.Reader
	reader.Reset(b)
	if version := reader.Int16(); version != principalVersion {
		return forwarded{}, errPrincipal
	}

	from := forwarded{
		principal: auth.Principal{Type: reader.CompactString(), Name: reader.CompactString(), Token: reader.Bool()},
		broker:    controller.NoBroker,
	}

	for n := reader.UVarint(); n > 0 && reader.Err() == nil; n-- {
		tag, size := reader.UVarint(), reader.UVarint()
		switch {
		case int64(size) > int64(reader.Remaining()):
			return forwarded{}, errPrincipal
		case tag == brokerTag && size == brokerTagBytes:
			from.broker = reader.Int32()
		default:
			value := b[len(b)-reader.Remaining():][:size]
			switch tag {
			case onBehalfTag:
				from.onBehalfOf = string(value)
			case configuredUsersTag:
				from.configuredUsers = strings.Split(string(value), "\x00")
			case storedUserTag:
				from.storedUser = true
			case groupsTag:
				groups, err := auth.DecodeGroups(string(value))
				if err != nil {
					return forwarded{}, errPrincipal
				}
				from.principal.Groups = groups
			}
			for range size { // skips the value, whether or not its tag is known
				reader.Int8()
			}
		}
	}

	if reader.Err() != nil || reader.Remaining() > 0 {
		return forwarded{}, errPrincipal
	}
	return from, nil
}
