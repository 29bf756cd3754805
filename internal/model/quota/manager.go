package quota

import (
	"context"
	"log/slog"
	"net"
	"net/netip"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/brolga-io/brolga/internal/model/config"
	"github.com/brolga-io/brolga/internal/model/metadata"
)

// Options configures a Manager.
type Options struct {
	// Samples and Sample are quota.window.num and quota.window.size.seconds. Both must be positive.
	Samples int
	Sample  time.Duration
	// MutationSamples and MutationSample are the corresponding controller.quota.window settings.
	MutationSamples int
	MutationSample  time.Duration
	// LookupHost resolves the host name of an IP entity. If it is nil, host names are invalid.
	LookupHost func(ctx context.Context, host string) ([]netip.Addr, error)
	// Log may be nil.
	Log *slog.Logger
}

// OptionsOf returns the options for a node's configuration. They use the system's resolver.
func OptionsOf(cfg *config.Static, log *slog.Logger) Options {
	seconds := func(key string) time.Duration { return time.Duration(cfg.Int(key)) * time.Second }
	return Options{
		Samples:         cfg.Int("quota.window.num"),
		Sample:          seconds("quota.window.size.seconds"),
		MutationSamples: cfg.Int("controller.quota.window.num"),
		MutationSample:  seconds("controller.quota.window.size.seconds"),
		LookupHost: func(ctx context.Context, host string) ([]netip.Addr, error) {
			return net.DefaultResolver.LookupNetIP(ctx, "ip", host)
		},
		Log: log,
	}
}

// Manager holds the quotas and the usage of one node. It is safe for concurrent use.
type Manager struct {
	opts  Options
	table atomic.Pointer[Table]
	pools [kinds]pool

	mu        sync.Mutex
	image     *metadata.Image       // source of the table, kept only while host names are being resolved
	hosts     map[string]netip.Addr // resolved host names of IP entities
	resolving bool                  // the goroutine of resolve is running
}

// New returns a manager without quotas.
func New(opts Options) *Manager {
	if opts.Log == nil {
		opts.Log = slog.New(slog.DiscardHandler)
	}

	m := &Manager{opts: opts, hosts: map[string]netip.Addr{}}
	for kind := range kinds {
		p := &m.pools[kind]
		p.epoch = time.Now()
		// Kafka averages a rate over at least all but one of the samples; see bucket.
		p.window = window{sample: opts.Sample.Seconds(), burst: float64(opts.Samples-1) * opts.Sample.Seconds()}
		if kind == Mutation {
			p.window = window{
				sample:  opts.MutationSample.Seconds(),
				burst:   float64(opts.MutationSamples) * opts.MutationSample.Seconds(),
				refills: true,
			}
		}
	}
	return m
}

// Table returns the current quotas, or nil if there are none. It costs one atomic load.
func (m *Manager) Table() *Table { return m.table.Load() }

// Apply makes the quotas of a new metadata image take effect. It does not block: host names are resolved in the background.
func (m *Manager) Apply(image *metadata.Image, delta *metadata.Delta) {
	if !delta.ClientQuotas {
		return
	}

	m.mu.Lock()
	defer m.mu.Unlock()
	unresolved := m.publishLocked(image)

	// Only one resolve runs at a time. If it is already running, it finds the new image in m.image.
	if m.resolving || len(unresolved) > 0 {
		m.image = image
	}
	if !m.resolving && len(unresolved) > 0 {
		m.resolving = true
		go m.resolve(image, unresolved)
	}
}

// publishLocked replaces the table with that of an image, applies it to the existing buckets, and returns the host names whose addresses
// are not known yet.
func (m *Manager) publishLocked(image *metadata.Image) (unresolved []string) {
	table, unresolved := m.newTable(image, m.hosts)
	old := m.table.Swap(table)

	for kind := range kinds {
		var rates map[entity]float64
		if table != nil {
			rates = table.rules[kind].rates
		}
		m.pools[kind].update(rates)
	}

	if old != nil {
		close(old.replaced)
	}
	return unresolved
}

// resolve looks up the host names of an image and publishes the quotas again. Names that fail are retried at the next change.
func (m *Manager) resolve(image *metadata.Image, names []string) {
	for {
		for _, name := range names {
			addr, ok := m.lookup(context.Background(), name)
			if !ok {
				m.opts.Log.Warn("Failed to resolve the host name of a connection quota; the quota is not enforced", "host", name)
				continue
			}
			m.mu.Lock()
			m.hosts[name] = addr
			m.mu.Unlock()
		}

		// Apply may have stored a newer image during the lookups. Only then is there another round, so a name that keeps failing does not keep
		// this loop running.
		m.mu.Lock()
		names = m.publishLocked(m.image)
		if m.image == image || len(names) == 0 {
			m.image, m.resolving = nil, false
			m.mu.Unlock()
			return
		}
		image = m.image
		m.mu.Unlock()
	}
}

// LookupTimeout limits the resolution of a host name.
const LookupTimeout = 5 * time.Second

// lookup returns one address of a host. Like Java, it prefers IPv4.
func (m *Manager) lookup(ctx context.Context, host string) (netip.Addr, bool) {
	if m.opts.LookupHost == nil {
		return netip.Addr{}, false
	}

	ctx, cancel := context.WithTimeout(ctx, LookupTimeout)
	defer cancel()
	addrs, err := m.opts.LookupHost(ctx, host)
	if err != nil || len(addrs) == 0 {
		return netip.Addr{}, false
	}

	if i := slices.IndexFunc(addrs, func(a netip.Addr) bool { return a.Unmap().Is4() }); i >= 0 {
		return addrs[i], true
	}
	return addrs[0], true
}

// IsValidHost reports whether name is an IP address or a host name that can be resolved. It may block for LookupTimeout.
func (m *Manager) IsValidHost(ctx context.Context, name string) bool {
	_, ok := parseIP(name)
	if !ok && ctx.Err() == nil {
		_, ok = m.lookup(ctx, name)
	}
	return ok
}

// AdmitConnection charges a new connection to its address (KIP-612). A positive result, which is at most one sample, means
// that the connection exceeds the quota and must be closed after that delay. The default quota does not apply to a listener
// that is reserved for brokers.
func (m *Manager) AdmitConnection(from netip.Addr, interBroker bool) time.Duration {
	table := m.Table()
	if table == nil || table.rules[Connection].rates == nil || !from.IsValid() {
		return 0
	}

	limit := table.Limit(Connection, ipName(from), "")
	pool := limit.pool
	if pool == nil || (interBroker && limit.rule.userMatch == byDefault) {
		return 0
	}

	bucket := pool.lockBucket(&limit)
	defer pool.mu.Unlock()
	// The debt is computed as if the connection had been charged. One that is rejected is not charged.
	wait := pool.throttleLocked(bucket, min(bucket.debt(&pool.window)+1/bucket.rate, pool.sample))
	if wait == 0 {
		bucket.add(&pool.window, 1)
	}
	return wait
}
