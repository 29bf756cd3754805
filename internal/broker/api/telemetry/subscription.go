package telemetry

import (
	"encoding/binary"
	"hash/crc32"
	"maps"
	"net/netip"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/brolga-io/brolga/internal/base/pattern"
	"github.com/brolga-io/brolga/internal/model/auth"
	"github.com/brolga-io/brolga/internal/model/config"
	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/wire"
)

const (
	// defaultIntervalMs is the default of interval.ms. As in Kafka, it is also the longest interval that a client gets.
	defaultIntervalMs = 300_000
	// allMetrics is the prefix that requests every metric.
	allMetrics = "*"
)

// Client describes the sender of a request.
type Client struct {
	Principal auth.Principal
	Address   netip.AddrPort
	// ID is the client ID in the request header.
	ID string
	// SoftwareName and SoftwareVersion are from the connection's ApiVersions request, or empty.
	SoftwareName, SoftwareVersion string
}

// attribute returns the value that a selector of a subscription is matched against.
func (c *Client) attribute(selector string, instanceID wire.UUID) string {
	switch selector {
	case "client_instance_id":
		return instanceID.String()
	case "client_id":
		return c.ID
	case "client_software_name":
		return orUnknown(c.SoftwareName)
	case "client_software_version":
		return orUnknown(c.SoftwareVersion)
	case "client_source_address":
		return javaAddress(c.Address.Addr().Unmap())
	default: // client_source_port
		return strconv.Itoa(int(c.Address.Port()))
	}
}

func orUnknown(s string) string {
	if s == "" {
		return "unknown"
	}
	return s
}

// javaAddress formats an address like InetAddress.getHostAddress, which does not abbreviate zeros in IPv6 addresses.
func javaAddress(addr netip.Addr) string {
	if !addr.Is6() {
		return addr.String()
	}
	var groups []string
	for pair := range slices.Chunk(addr.AsSlice(), 2) {
		groups = append(groups, strconv.FormatUint(uint64(binary.BigEndian.Uint16(pair)), 16))
	}
	return strings.Join(groups, ":")
}

// subscription is a parsed CLIENT_METRICS config resource.
type subscription struct {
	configs    map[string]string
	prefixes   []string
	intervalMs int32
	match      map[string]*regexp.Regexp // by selector
	invalid    bool                      // a pattern cannot be compiled, so no client matches
}

// parseSubscription parses the configs of a subscription. An interval that is missing or cannot be parsed gets the default.
func (m *Manager) parseSubscription(name string, configs map[string]string) *subscription {
	sub := &subscription{
		configs: configs, prefixes: config.SplitList(configs["metrics"]), intervalMs: defaultIntervalMs,
		match: map[string]*regexp.Regexp{},
	}
	if n, err := strconv.ParseInt(strings.TrimSpace(configs["interval.ms"]), 10, 32); err == nil {
		sub.intervalMs = int32(n)
	}

	for _, entry := range config.SplitList(configs["match"]) {
		selector, expr, ok := config.SplitClientMatch(entry)
		re, err := pattern.Compile("^(?:" + expr + ")$")
		if !ok || err != nil {
			m.opts.Log.Warn("Client metrics subscription has an unsupported match pattern and applies to no client",
				"subscription", name, "selector", selector, "err", err)
			sub.invalid = true
		}
		sub.match[selector] = re
	}
	return sub
}

func (s *subscription) matches(c *Client, instanceID wire.UUID) bool {
	if s.invalid {
		return false
	}
	for selector, re := range s.match {
		if !re.MatchString(c.attribute(selector, instanceID)) {
			return false
		}
	}
	return true
}

// refreshSubscriptions reads the subscriptions from the metadata, and increments m.version if any has changed.
func (m *Manager) refreshSubscriptions() {
	image := m.opts.Image()
	count := 0
	for name, configs := range image.ConfigsOfType(metadata.ClientMetricsResource) {
		count++
		if old := m.subscriptions[name]; old == nil || !maps.Equal(old.configs, configs) {
			m.subscriptions[name] = m.parseSubscription(name, configs)
			m.version++
		}
	}

	// Every subscription in the image is now in the map, so any surplus has been deleted.
	if count < len(m.subscriptions) {
		maps.DeleteFunc(m.subscriptions, func(name string, _ *subscription) bool {
			return image.Config(metadata.ClientMetricsResource, name) == nil
		})
		m.version++
	}
}

// assignment is the union of the subscriptions that match a client instance. It is immutable.
type assignment struct {
	// id depends only on the other fields and the instance ID, so a client can push to any broker.
	id         int32
	prefixes   []string // sorted
	intervalMs int32
}

// assign combines the subscriptions that match a client instance: it gets all their metrics, at the shortest of their intervals and
// the default one.
func (m *Manager) assign(c *Client, instanceID wire.UUID) assignment {
	assigned := assignment{intervalMs: defaultIntervalMs}
	for _, s := range m.subscriptions {
		if s.matches(c, instanceID) {
			assigned.prefixes = append(assigned.prefixes, s.prefixes...)
			assigned.intervalMs = min(assigned.intervalMs, s.intervalMs)
		}
	}

	if slices.Contains(assigned.prefixes, allMetrics) {
		assigned.prefixes = []string{allMetrics}
	}
	slices.Sort(assigned.prefixes)
	assigned.prefixes = slices.Compact(assigned.prefixes)

	content := binary.BigEndian.AppendUint32(instanceID[:], uint32(assigned.intervalMs))
	content = append(content, strings.Join(assigned.prefixes, ",")...)
	assigned.id = int32(crc32.ChecksumIEEE(content))
	return assigned
}

// requests reports whether the client was asked for a metric.
func (a assignment) requests(name string) bool {
	return slices.ContainsFunc(a.prefixes, func(p string) bool { return p == allMetrics || strings.HasPrefix(name, p) })
}

// prefixesFor returns the prefixes to send to a client. librdkafka 2.5.0 aborts the process if none of its metrics is requested
// (librdkafka issue 4833), and also if only some of several prefixes match. It is therefore asked for everything, and the broker
// discards the surplus. Its bindings have their own names and patch versions.
func (a assignment) prefixesFor(c *Client) []string {
	if len(a.prefixes) > 0 && strings.Contains(c.SoftwareVersion, "2.5.") {
		return []string{allMetrics}
	}
	return a.prefixes
}
