package telemetry

import (
	"cmp"
	"maps"
	"net/netip"
	"slices"
	"strings"

	"github.com/brolga-io/brolga/internal/model/adminapi"
	"github.com/brolga-io/brolga/internal/model/metrics"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// usage returns the size of the store, for the broker's own metrics.
func (m *Manager) usage() metrics.ClientTelemetryUsage {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.store.expireIfDue(m.opts.NowMs())
	return metrics.ClientTelemetryUsage{Instances: len(m.store.instances), Series: m.store.series}
}

// allSeries returns a copy of all series, for a scrape.
func (m *Manager) allSeries() []metrics.ClientSeries {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.store.expireIfDue(m.opts.NowMs())

	all := make([]metrics.ClientSeries, 0, m.store.series)
	for _, inst := range m.store.instances {
		for _, s := range inst.series {
			all = append(all, metrics.ClientSeries{Name: s.name, Client: inst.labels, Labels: s.labels, Value: s.value})
		}
	}
	return all
}

// Clients lists the client instances that have a subscription.
func (m *Manager) Clients(query adminapi.TelemetryQuery) adminapi.TelemetryClients {
	search := strings.ToLower(query.Search)
	found := func(l metrics.Label) bool { return strings.Contains(strings.ToLower(l.Value), search) }
	var all []adminapi.TelemetryClient

	m.mu.Lock()
	m.store.expireIfDue(m.opts.NowMs())
	for _, inst := range m.store.instances {
		if search == "" || slices.ContainsFunc(inst.labels, found) {
			all = append(all, inst.describe())
		}
	}
	m.mu.Unlock()

	slices.SortFunc(all, func(a, b adminapi.TelemetryClient) int {
		return cmp.Or(cmp.Compare(b.PushedMs, a.PushedMs), cmp.Compare(a.InstanceID, b.InstanceID))
	})
	n := min(len(all), adminapi.MaxTelemetryClients)
	return adminapi.TelemetryClients{Clients: all[:n], Truncated: n < len(all)}
}

func (in *instance) describe() adminapi.TelemetryClient {
	label := func(name string) string {
		return in.labels[slices.IndexFunc(in.labels, func(l metrics.Label) bool { return l.Name == name })].Value
	}
	return adminapi.TelemetryClient{
		TelemetryInstance: adminapi.TelemetryInstance{
			Principal: in.key.principal, Address: label(labelAddress), InstanceID: label(labelInstanceID),
		},
		ClientID: label(labelClientID), SoftwareName: label(labelSoftwareName), SoftwareVersion: label(labelSoftwareVersion),
		IntervalMs: in.assignment.intervalMs, PushedMs: in.pushedMs, Series: len(in.series), Dropped: in.dropped, Terminated: in.terminated,
	}
}

// Series returns the latest values of a client instance.
func (m *Manager) Series(of adminapi.TelemetryInstance) adminapi.TelemetrySeries {
	var result adminapi.TelemetrySeries
	address, _ := netip.ParseAddr(of.Address) // the zero address stands for itself
	id, err := wire.ParseUUID(of.InstanceID)

	m.mu.Lock()
	defer m.mu.Unlock()
	m.store.expireIfDue(m.opts.NowMs())
	inst := m.store.instances[instanceKey{principal: of.Principal, address: address, id: id}]
	if err != nil || inst == nil {
		return result
	}

	for _, key := range slices.Sorted(maps.Keys(inst.series)) {
		s := inst.series[key]
		v := adminapi.TelemetryValue{Metric: s.metric, Name: s.name, Value: s.value, Labels: map[string]string{}}
		for _, l := range s.labels {
			v.Labels[l.Name] = l.Value
		}
		result.Series = append(result.Series, v)
	}
	return result
}
