package quota

import (
	"crypto/sha256"
	"encoding/hex"
	"math"
	"net/netip"
	"strings"
	"unicode/utf8"

	"github.com/brolga-io/brolga/internal/model/metadata"
)

// match is how an entity refers to a user or a client ID.
type match int8

const (
	absent    match = iota // the entity lacks this component
	named                  // it has a specific name
	byDefault              // it is the default for all names
)

// entity identifies a configured quota. For Connection, the user fields hold the IP address.
type entity struct {
	userMatch, clientMatch match
	user, client           string // empty unless named
}

// precedence lists the shapes of entities from the most to the least specific, as in Kafka's ClientQuotaManager.
var precedence = [...]struct{ user, client match }{
	{named, named}, {named, byDefault}, {named, absent},
	{byDefault, named}, {byDefault, byDefault}, {byDefault, absent},
	{absent, named}, {absent, byDefault},
}

// rules holds the quotas of one kind.
type rules struct {
	rates  map[entity]float64
	shapes [3][3]bool // by userMatch and clientMatch; avoids lookups that cannot succeed
}

func (r *rules) set(e entity, rate float64) {
	if r.rates == nil {
		r.rates = map[entity]float64{}
	}
	r.rates[e] = rate
	r.shapes[e.userMatch][e.clientMatch] = true
}

// Table is an immutable set of quotas.
type Table struct {
	manager  *Manager
	rules    [kinds]rules
	replaced chan struct{}
}

// Replaced returns a channel that is closed when any quota changes. Throttle times from this table are then obsolete.
func (t *Table) Replaced() <-chan struct{} { return t.replaced }

// Limit returns the quota of the given kind that applies to a client. user is the name of its principal.
func (t *Table) Limit(kind Kind, user, clientID string) Limit {
	configured := &t.rules[kind]
	if configured.rates == nil {
		return Limit{}
	}

	user, clientID = shorten(user), shorten(clientID)
	for _, shape := range precedence {
		if !configured.shapes[shape.user][shape.client] {
			continue
		}

		rule := entity{userMatch: shape.user, clientMatch: shape.client}
		if shape.user == named {
			rule.user = user
		}
		if shape.client == named {
			rule.client = clientID
		}
		rate, ok := configured.rates[rule]
		if !ok {
			continue
		}
		if isUnlimited(rate) {
			break
		}

		// Clients share a bucket if they agree in the components that the entity has.
		limit := Limit{pool: &t.manager.pools[kind], rule: rule, rate: rate}
		if shape.user != absent {
			limit.key.user = user
		}
		if shape.client != absent {
			limit.key.client = clientID
		}
		return limit
	}
	return Limit{}
}

// isUnlimited reports whether a quota exempts its clients from less specific quotas without limiting them.
func isUnlimited(rate float64) bool { return math.IsInf(rate, 1) }

// maxNameBytes limits the names that are kept in buckets and metric labels. A client ID can have 32 KiB.
const maxNameBytes = 256

// shorten returns name if it is short, valid UTF-8. Otherwise it returns a prefix and a digest of it.
func shorten(name string) string {
	if len(name) <= maxNameBytes && utf8.ValidString(name) {
		return name
	}
	sum := sha256.Sum256([]byte(name))
	return strings.ToValidUTF8(name[:min(len(name), maxNameBytes/2)], "?") + "..." + hex.EncodeToString(sum[:16])
}

// newTable builds the table for the quotas in an image. It returns nil if there are none. hosts holds the addresses of
// host names; the names that it lacks are returned as unresolved.
func (m *Manager) newTable(image *metadata.Image, hosts map[string]netip.Addr) (table *Table, unresolved []string) {
	for quota := range image.ClientQuotas() {
		if table == nil {
			table = &Table{manager: m, replaced: make(chan struct{})}
		}

		rule, isIP := entityOf(quota.Entity)
		if isIP && rule.userMatch == named {
			name := *quota.Entity[0].Name
			addr, ok := parseIP(name)
			if !ok {
				addr, ok = hosts[name]
			}
			if !ok {
				unresolved = append(unresolved, name)
				continue
			}
			rule.user = ipName(addr) // the form in which AdmitConnection looks it up
		}

		for key, rate := range quota.Values {
			kind, known := KindOf(key)
			fitsEntity := (kind == Connection) == isIP // connection quotas are for IP entities, and the other kinds are not
			// Metadata imported from an earlier Kafka release can contain NaN, which never throttles, and infinity.
			if known && fitsEntity && rate > 0 {
				table.rules[kind].set(rule, rate)
			}
		}
	}
	return table, unresolved
}

// entityOf converts an entity of the metadata, and reports whether it is an IP entity.
func entityOf(parts []metadata.QuotaPart) (e entity, isIP bool) {
	for _, part := range parts {
		how, name := byDefault, ""
		if part.Name != nil {
			how, name = named, shorten(*part.Name)
		}
		if part.Type == EntityClientID {
			e.clientMatch, e.client = how, name
		} else {
			e.userMatch, e.user = how, name
		}
	}
	return e, len(parts) == 1 && parts[0].Type == EntityIP
}

// parseIP parses an IP address. An IPv6 address may be in brackets.
func parseIP(name string) (netip.Addr, bool) {
	if len(name) > 2 && name[0] == '[' && name[len(name)-1] == ']' {
		name = name[1 : len(name)-1]
	}
	addr, err := netip.ParseAddr(name)
	return addr, err == nil
}

// ipName returns the canonical text of an address, without a zone and not mapped to IPv6.
func ipName(addr netip.Addr) string { return addr.Unmap().WithZone("").String() }
