package config

import (
	"slices"
	"sort"
	"strings"
)

// brokerTables are the tables of broker and controller keys, one per subject.
var brokerTables = [...][]Def{
	nodeKeys, networkKeys, brokerTopicKeys, logKeys, replicaKeys, quorumKeys,
	groupCoordinatorKeys, shareKeys, streamsKeys, txnKeys, saslKeys, sslKeys,
	metricsKeys, remoteKeys, throttleKeys, brolgaKeys,
}

// Broker returns the definition of the named broker key. It does not remove listener prefixes; see SplitListenerPrefix.
func Broker(name string) (Def, bool) {
	for _, table := range brokerTables {
		if d, ok := find(table, name); ok {
			return d, true
		}
	}
	return Def{}, false
}

// BrokerDefs returns all broker keys, sorted by name, in a new slice.
func BrokerDefs() []Def {
	var all []Def
	for _, table := range brokerTables {
		all = append(all, table...)
	}
	slices.SortFunc(all, func(a, b Def) int { return strings.Compare(a.Name, b.Name) })
	return all
}

// Topic returns the definition of the named topic key.
func Topic(name string) (Def, bool) { return find(topicKeys, name) }

// TopicDefs returns all topic keys, sorted by name, in a new slice.
func TopicDefs() []Def { return slices.Clone(topicKeys) }

// Group returns the definition of the named group key.
func Group(name string) (Def, bool) { return find(groupKeys, name) }

// GroupDefs returns all group keys, sorted by name, in a new slice.
func GroupDefs() []Def { return slices.Clone(groupKeys) }

// ClientMetrics returns the definition of the named client-metrics key.
func ClientMetrics(name string) (Def, bool) { return find(clientMetricsKeys, name) }

// ClientMetricsDefs returns all client-metrics keys, sorted by name, in a new slice.
func ClientMetricsDefs() []Def { return slices.Clone(clientMetricsKeys) }

// find searches a sorted table.
func find(table []Def, name string) (Def, bool) {
	// Search by index, because a Def is large and a comparison function would copy it.
	i := sort.Search(len(table), func(i int) bool { return table[i].Name >= name })
	if i == len(table) || table[i].Name != name {
		return Def{}, false
	}
	return table[i], true
}

// SplitListenerPrefix removes listener.name.<listener>. from a broker key and, for keys that
// exist per SASL mechanism, <mechanism>. too. Without the prefix it returns name as base and
// an empty listener.
func SplitListenerPrefix(name string) (listener, mechanism, base string) {
	rest, ok := strings.CutPrefix(name, "listener.name.")
	if !ok {
		return "", "", name
	}
	listener, rest, ok = strings.Cut(rest, ".")
	if !ok || listener == "" {
		return "", "", name
	}

	if first, after, ok := strings.Cut(rest, "."); ok && isPerMechanism(after) {
		return listener, first, after
	}
	return listener, "", rest
}

// isPerMechanism reports whether a key exists per SASL mechanism of a listener.
func isPerMechanism(name string) bool {
	switch name {
	case "connections.max.reauth.ms", "sasl.jaas.config", "sasl.login.callback.handler.class",
		"sasl.login.class", "sasl.server.callback.handler.class":
		return true
	}
	return strings.HasPrefix(name, "sasl.oauthbearer.") || strings.HasPrefix(name, "sasl.login.")
}
