package node

import (
	"runtime"

	"github.com/brolga-io/brolga/internal/base/fair"
	"github.com/brolga-io/brolga/internal/broker/api"
	"github.com/brolga-io/brolga/internal/broker/memory"
	"github.com/brolga-io/brolga/internal/model/config"
)

const (
	clientMemoryKey  = "client.memory.max.bytes"
	requestMemoryKey = "queued.max.request.bytes"
	backstopKey      = "heap.backstop.percent"

	clientMemoryRemedy = "Check that application for leaked connections and for requests or responses that it does not finish. " +
		"If its load is as intended, raise the node's memory limit or that setting."
	backstopRemedy = "Raise the node's memory limit, or stop the application that uses the most."
)

// The defaults on a node without a memory limit. Kafka's are unlimited, which lets a few clients exhaust the machine's memory.
const (
	defaultClientMemory  = 4 << 30
	defaultRequestMemory = 256 << 20
)

// clientLimits returns the limits of the users' accounts. Here and below, target is fair.HeapTarget, which is 0 without a memory limit.
// stored returns the memory of the node's stored state.
func clientLimits(cfg *config.Static, target int64, stored func() int64) memory.Limits {
	var limits memory.Limits
	switch total := cfg.Long(clientMemoryKey); {
	case total > 0:
		limits.Total = func() int64 { return total }
	case total == 0: // no limit
	case target == 0:
		limits.Total = func() int64 { return defaultClientMemory }
	default:
		// The last third is for overdrafts, replication and the node itself.
		limits.Total = func() int64 { return max(target/3*2-stored(), target/4) }
	}

	if cfg.IsSet(requestMemoryKey) {
		limits.Requests = cfg.Long(requestMemoryKey)
	} else if target == 0 {
		limits.Requests = defaultRequestMemory
	}
	return limits
}

// clientMemorySetting returns the setting that the requests of clients reach first.
func clientMemorySetting(cfg *config.Static, target int64) string {
	limits := clientLimits(cfg, target, func() int64 { return 0 })
	if limits.Requests > 0 && (limits.Total == nil || limits.Requests < limits.Total()) {
		return requestMemoryKey
	}
	return clientMemoryKey
}

// maxRequestBytes returns socket.request.max.bytes. One request of each user may exceed the limits of the accounts, so the default is
// lowered on a node with little memory.
func maxRequestBytes(cfg *config.Static, target int64) int {
	const key = "socket.request.max.bytes"
	if target == 0 || cfg.IsSet(key) {
		return cfg.Int(key)
	}
	return int(min(int64(cfg.Int(key)), target/6))
}

// maxReservation returns api.Options.MaxReservation.
func maxReservation(target int64) int64 {
	if target == 0 {
		return api.DefaultMaxReservation
	}
	return min(api.DefaultMaxReservation, target/5)
}

// decoders returns api.Options.LightDecoders and HeavyDecoders. The former take up to 8 MiB each, and the latter may buffer 64 MiB.
func decoders(target int64) (light, heavy int) {
	const targetPerLight, targetPerHeavy = 32 << 20, 192 << 20
	if target == 0 {
		return 0, 0 // selects the default, which depends on the number of cores
	}
	cores := runtime.GOMAXPROCS(0)
	return min(cores, int(max(1, target/targetPerLight))), min(cores, int(max(1, target/targetPerHeavy)))
}

// backstopThreshold returns the live heap, in bytes, at which the backstop acts, or 0 if it is disabled.
func backstopThreshold(cfg *config.Static, target int64) int64 {
	return target / 100 * int64(cfg.Int(backstopKey))
}

// openAccounts creates the users' accounts, and starts the backstop if the process has a memory limit.
func (n *Node) openAccounts() {
	target := fair.HeapTarget()
	n.accounts = memory.New(clientLimits(n.cfg, target, n.stored.Used))
	n.stopBackstop = make(chan struct{})
	if threshold := backstopThreshold(n.cfg, target); threshold > 0 {
		go n.accounts.WatchHeap(memory.GoHeap{}, threshold, n.stopBackstop)
	}
}
