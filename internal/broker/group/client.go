package group

import (
	"encoding/hex"
	"net/netip"
	"strconv"
	"strings"

	"github.com/brolga-io/brolga/internal/model/wire"
)

// Client identifies the client of a request.
type Client struct {
	// ID is the client ID of the request header, "" if there was none.
	ID string
	// Host is the remote IP address without a port, as formatted by net/netip.
	Host string
	// ReserveForPattern, if set, waits until the client may use the memory of a regular expression, and returns the function that
	// releases it.
	ReserveForPattern func() (release func(), err error)
}

func (c Client) reserveForPattern() (release func(), err error) {
	if c.ReserveForPattern == nil {
		return func() {}, nil
	}
	return c.ReserveForPattern()
}

// javaHost formats an address as Java's InetAddress.toString does, because that text is stored
// with the member and shown by the tools: a leading slash, and IPv6 as eight unshortened
// groups.
func javaHost(host string) string {
	addr, err := netip.ParseAddr(host)
	if err != nil {
		return "/" + host
	}
	addr = addr.Unmap()
	if addr.Is4() {
		return "/" + addr.String()
	}

	var b strings.Builder
	bytes := addr.As16()
	for i := 0; i < len(bytes); i += 2 {
		if i == 0 {
			b.WriteByte('/')
		} else {
			b.WriteByte(':')
		}
		b.WriteString(strconv.FormatUint(uint64(bytes[i])<<8|uint64(bytes[i+1]), 16))
	}

	if zone := addr.Zone(); zone != "" {
		b.WriteByte('%')
		b.WriteString(zone)
	}
	return b.String()
}

// memberID returns the ID for a new member: its instance ID or client ID, a dash and a random UUID. The prefix is
// truncated, because a group can have thousands of pending member IDs.
func memberID(prefix string, random wire.UUID) string {
	const maxPrefix = 512
	if len(prefix) > maxPrefix {
		prefix = strings.ToValidUTF8(prefix[:maxPrefix], "")
	}
	return prefix + "-" + uuidText(random)
}

// uuidText formats a random UUID (version 4 of RFC 9562).
func uuidText(id wire.UUID) string {
	id[6] = id[6]&0x0f | 0x40 // version
	id[8] = id[8]&0x3f | 0x80 // variant
	digits := hex.EncodeToString(id[:])
	return strings.Join([]string{digits[:8], digits[8:12], digits[12:16], digits[16:20], digits[20:]}, "-")
}

// Expiry describes a member whose session has expired. Host is as in DescribeGroups, such as /10.0.0.1.
type Expiry struct {
	Group, ClientID, Host string
	TimeoutMs             int64
}
