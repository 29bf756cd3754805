package telemetry

import (
	"container/list"
	"math"
	"net/netip"
	"strings"

	"github.com/brolga-io/brolga/internal/model/auth"
	"github.com/brolga-io/brolga/internal/model/metrics"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// The store is measured in units, of which there are telemetry.max.series.
const (
	// unitBytes is the size of the name and labels that one unit pays for. Typical series take one unit.
	unitBytes = 512
	// maxInstanceSeries limits the series of one client instance.
	maxInstanceSeries = 2000
	// minRetentionMs and retainedIntervals determine how long an instance or series is kept without an update. The values
	// are those of Kafka's client instance cache.
	minRetentionMs    = 60_000
	retainedIntervals = 3
	// expiryCheckMs is the minimum time between two scans for expired state.
	expiryCheckMs = 1000
)

type instanceKey struct {
	principal string
	address   netip.Addr
	id        wire.UUID
}

// instance is a client instance. It is in the store if account is not nil, and otherwise known only to its Session.
type instance struct {
	key        instanceKey
	version    int64 // of the subscriptions that assignment was computed from
	assignment assignment
	exchange
	origin  sessionID // the connection on which the exchange began
	session sessionID // the connection that it last used, or noSession if that has closed
	seenMs  int64     // time of its last request

	account *account
	element *list.Element   // in account.instances
	labels  []metrics.Label // assigned by the broker; see clientLabels
	series  map[string]*series
	// The outcome of the last push that was decoded.
	pushedMs   int64
	dropped    int
	terminated bool
}

type series struct {
	point
	updatedMs int64
}

// account is the usage of a principal or, for anonymous clients, of an address.
type account struct {
	name      string
	units     int
	instances list.List // disconnected instances first, then by the time of their last request
}

// store holds the instances that have a subscription, and their series.
type store struct {
	instances    map[instanceKey]*instance
	accounts     map[string]*account
	units, limit int
	series       int
	checkedMs    int64
}

func newStore(limit int) store {
	return store{instances: map[instanceKey]*instance{}, accounts: map[string]*account{}, limit: limit, checkedMs: never}
}

// units returns the cost of a series with the given key. The instance itself costs as much as two series without a key.
func (in *instance) units(key string) int {
	size := len(key)
	for _, l := range in.labels {
		size += len(l.Name) + len(l.Value)
	}
	return 1 + size/unitBytes
}

func (in *instance) retentionMs() int64 {
	if in.terminated {
		return minRetentionMs
	}
	return max(minRetentionMs, retainedIntervals*int64(in.assignment.intervalMs))
}

// touch records a request. It adds an instance with a subscription to the store if there is space for it.
func (s *store) touch(inst *instance, client *Client) {
	if inst.account != nil {
		inst.account.instances.MoveToBack(inst.element)
		return
	}
	if len(inst.assignment.prefixes) == 0 {
		return
	}

	name := inst.key.principal
	if client.Principal.Is(auth.Anonymous) {
		name = auth.AddressKey(inst.key.address)
	}
	owner := s.accounts[name]
	if owner == nil {
		owner = &account{name: name}
	}

	inst.labels = clientLabels(inst.key, client)
	if !s.reserve(owner, 2*inst.units("")) {
		return
	}

	inst.account = owner
	inst.element = owner.instances.PushBack(inst)
	inst.series = map[string]*series{}
	s.accounts[name] = owner
	s.instances[inst.key] = inst
}

// reserve charges units to an account. If the store is full, it evicts instances of the largest account, provided that it
// is larger than owner would be, or else disconnected instances of owner itself.
func (s *store) reserve(owner *account, units int) bool {
	for s.units+units > s.limit {
		victim := owner
		for _, other := range s.accounts {
			if other.units > victim.units && other.units > owner.units+units {
				victim = other
			}
		}

		oldest := victim.instances.Front()
		if oldest == nil || (victim == owner && oldest.Value.(*instance).session != noSession) {
			return false
		}
		s.remove(oldest.Value.(*instance))
	}

	s.charge(owner, units)
	return true
}

func (s *store) charge(a *account, units int) {
	a.units += units
	s.units += units
}

// remove removes an instance and its series from the store. Its Session may still refer to it.
func (s *store) remove(inst *instance) {
	for key := range inst.series {
		s.removeSeries(inst, key)
	}

	owner := inst.account
	s.charge(owner, -2*inst.units(""))
	owner.instances.Remove(inst.element)
	if owner.instances.Len() == 0 {
		delete(s.accounts, owner.name)
	}
	delete(s.instances, inst.key)
	inst.account, inst.element, inst.series = nil, nil, nil
}

func (s *store) removeSeries(inst *instance, key string) {
	delete(inst.series, key)
	s.charge(inst.account, -inst.units(key))
	s.series--
}

// disconnected removes an instance whose connection has closed if it has no series, and otherwise makes it the first to be evicted.
func (s *store) disconnected(inst *instance) {
	switch {
	case inst.account == nil: // it is not in the store
	case len(inst.series) == 0:
		s.remove(inst)
	default:
		inst.account.instances.MoveToFront(inst.element)
	}
}

// dropUnrequested removes what the instance's new assignment no longer covers.
func (s *store) dropUnrequested(inst *instance) {
	if inst.account != nil && len(inst.assignment.prefixes) == 0 {
		s.remove(inst)
	}
	for key, stored := range inst.series {
		if !inst.assignment.requests(stored.metric) {
			s.removeSeries(inst, key)
		}
	}
}

// update applies a push and returns the number of points that it could not store. Gauges that the push does not contain
// are removed. Sums stay until they expire, because a client may omit a delta of zero.
func (s *store) update(inst *instance, points []point, nowMs int64) (dropped int) {
	if inst.account == nil || inst.session == noSession { // evicted, or taken over by a connection that has closed since
		return len(points)
	}

	// Gauges are removed first, so that their units are available to new series.
	pushed := make(map[string]bool, len(points))
	for i := range points {
		pushed[points[i].key] = true
	}
	for key, stored := range inst.series {
		if stored.kind == gauge && !pushed[key] {
			s.removeSeries(inst, key)
		}
	}

	full := false // once a series has not fit, no further ones are added
	for _, p := range points {
		stored := inst.series[p.key]
		if stored == nil {
			full = full || len(inst.series) >= maxInstanceSeries || !s.reserve(inst.account, inst.units(p.key))
			if full {
				dropped++
				continue
			}
			stored = &series{point: p}
			stored.value = 0 // otherwise, the first delta would be counted twice
			inst.series[p.key] = stored
			s.series++
		}

		if p.kind == delta {
			p.value += stored.value
		}
		if math.IsInf(p.value, 0) {
			dropped++
			continue
		}
		stored.value, stored.kind, stored.updatedMs = p.value, p.kind, nowMs
	}
	return dropped
}

// expireIfDue removes the instances and series that have not been updated for their retention time.
func (s *store) expireIfDue(nowMs int64) {
	if nowMs-s.checkedMs < expiryCheckMs {
		return
	}

	s.checkedMs = nowMs
	for _, inst := range s.instances {
		oldestMs := nowMs - inst.retentionMs()
		if inst.seenMs < oldestMs {
			s.remove(inst)
		}
		for key, stored := range inst.series {
			if stored.updatedMs < oldestMs {
				s.removeSeries(inst, key)
			}
		}
	}
}

// The labels that the broker assigns.
const (
	labelClientID        = "client_id"
	labelInstanceID      = "client_instance_id"
	labelSoftwareName    = "client_software_name"
	labelSoftwareVersion = "client_software_version"
	labelAddress         = "client_source_address"
	labelPrincipal       = "principal"
)

// clientLabels returns the labels that the broker assigns to an instance's series. They include the complete key, so the
// series of different instances never have the same labels.
func clientLabels(key instanceKey, c *Client) []metrics.Label {
	clean := func(s string) string {
		return strings.Clone(strings.ToValidUTF8(s[:min(len(s), maxLabelValueBytes)], "?"))
	}
	return []metrics.Label{
		{Name: labelClientID, Value: clean(c.ID)},
		{Name: labelInstanceID, Value: key.id.String()},
		{Name: labelSoftwareName, Value: clean(orUnknown(c.SoftwareName))},
		{Name: labelSoftwareVersion, Value: clean(orUnknown(c.SoftwareVersion))},
		{Name: labelAddress, Value: key.address.String()},
		{Name: labelPrincipal, Value: key.principal},
	}
}
