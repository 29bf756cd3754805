package fair

import (
	"math"
	"net/netip"
	"runtime/debug"
	"sync"
	"sync/atomic"
)

// StateOwner is who stored state counts against.
type StateOwner struct {
	prefix, name string
	host         netip.Addr
}

// ByUser returns the owner of an authenticated user's state.
func ByUser(name string) StateOwner { return StateOwner{prefix: "User:", name: name} }

// ByHost returns the owner of the state of the anonymous clients on a host.
func ByHost(host netip.Addr) StateOwner { return StateOwner{host: host} }

// ByTopic returns the owner of a topic's producer state.
func ByTopic(name string) StateOwner { return StateOwner{prefix: "topic ", name: name} }

// ByKind returns the owner of a kind of state whose creator is not known, such as "partitions".
func ByKind(description string) StateOwner { return StateOwner{name: description} }

// String describes the owner as in Usage.Largest.
func (o StateOwner) String() string {
	if o.host.IsValid() {
		return "host " + o.host.String()
	}
	return o.prefix + o.name
}

// Growth is the way in which a request adds to stored state.
type Growth int

// Kinds of growth, from the first to be rejected to the last.
const (
	Create Growth = iota // a new group, transactional ID, producer, schema or partition
	Extend               // a new part of one that exists, such as a member of a group
	Update               // a larger value of a part that exists
)

const (
	// ownPerFree is how many bytes an owner may hold for each byte that it leaves free. A single owner stops at seven eighths of
	// the capacity, and a larger owner always stops before a smaller one.
	ownPerFree = 7
	// overdraftDivisor is the ratio of the capacity to the overdraft.
	overdraftDivisor = 8
)

// StateBudget limits the memory of the state that a node keeps indefinitely, and divides it among owners. It never evicts anything.
//
// State that is loaded or replicated is added without being admitted, and can leave nothing free. So that this does not stop
// everybody, small owners and existing state can grow into an overdraft, which releases pay back. Admitted state therefore stays
// below nine eighths of the capacity, regardless of the number of owners.
//
// Sizes are in bytes. A StateBudget is safe for concurrent use. A nil StateBudget has no limit, and counts nothing.
type StateBudget struct {
	capacity int64
	used     atomic.Int64 // written under mu

	mu         sync.Mutex
	owners     map[StateOwner]holding
	overdrawn  int64 // the sum over all owners
	rejections int64
}

// holding is the state that an owner has stored, and how much it has been admitted from the overdraft and not paid back.
type holding struct{ bytes, overdrawn int64 }

// NewStateBudget returns a budget, which is nil if the capacity is 0.
func NewStateBudget(capacity int64) *StateBudget {
	if capacity == 0 {
		return nil
	}
	return &StateBudget{capacity: capacity, owners: map[StateOwner]holding{}}
}

// HeapTarget returns the garbage collector's memory limit in bytes, or 0 if the process has none.
func HeapTarget() int64 {
	if target := debug.SetMemoryLimit(-1); target != math.MaxInt64 {
		return target
	}
	return 0
}

// DefaultStateCapacity returns half of HeapTarget.
func DefaultStateCapacity() int64 { return HeapTarget() / 2 }

// Add counts state that an owner has stored, or released if bytes is negative.
func (b *StateBudget) Add(owner StateOwner, bytes int64) {
	if b == nil || bytes == 0 {
		return
	}
	b.mu.Lock()
	defer b.mu.Unlock()

	held := b.owners[owner]
	held.bytes += bytes
	if bytes < 0 {
		held.overdrawn = max(0, held.overdrawn+bytes) // a release pays the overdraft back
	}
	b.setLocked(owner, held)
}

// setLocked replaces an owner's holding, and updates the totals.
func (b *StateBudget) setLocked(owner StateOwner, held holding) {
	old := b.owners[owner]
	b.used.Add(held.bytes - old.bytes)
	b.overdrawn += held.overdrawn - old.overdrawn
	b.owners[owner] = held
	if held == (holding{}) {
		delete(b.owners, owner)
	}
}

// Admit reports whether an owner may store bytes more, and counts a rejection if not. Call Add once they are stored.
func (b *StateBudget) Admit(owner StateOwner, bytes int64, kind Growth) bool {
	if b == nil || bytes <= 0 {
		return true
	}
	b.mu.Lock()
	defer b.mu.Unlock()

	held := b.owners[owner]
	switch {
	case bytes <= b.roomLocked(held):
		held.overdrawn = 0 // an owner that has room again owes nothing
	case b.mayOverdrawLocked(held, bytes, kind):
		held.overdrawn += bytes
	default:
		b.rejections++
		return false
	}
	b.setLocked(owner, held)
	return true
}

// roomLocked returns how much an owner may add without the overdraft. That is the largest n, apart from rounding, for which
// held.bytes+n <= ownPerFree*(free-n).
func (b *StateBudget) roomLocked(held holding) int64 {
	free := b.capacity - b.used.Load()
	return free - (free+held.bytes)/(ownPerFree+1)
}

// mayOverdrawLocked compares what an owner would have with what it would leave of the overdraft, so that some is left for the next.
func (b *StateBudget) mayOverdrawLocked(held holding, bytes int64, kind Growth) bool {
	left := b.capacity/overdraftDivisor - b.overdrawn - bytes
	switch kind {
	case Update:
		return held.overdrawn+bytes <= left
	case Extend:
		return held.overdrawn+bytes <= left/2
	default: // Create
		isSmallOwner := held.bytes <= b.capacity/overdraftDivisor/2
		return isSmallOwner && held.overdrawn+bytes <= left/4
	}
}

// Share returns what an owner holds, and how much more Admit would certainly allow, which may be negative.
func (b *StateBudget) Share(owner StateOwner) (bytes, room int64) {
	if b == nil {
		return 0, math.MaxInt64
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	held := b.owners[owner]
	return held.bytes, b.roomLocked(held)
}

// Used returns what all owners hold. It takes no lock.
func (b *StateBudget) Used() int64 {
	if b == nil {
		return 0
	}
	return b.used.Load()
}

// Usage returns a snapshot. Its cost is proportional to the number of owners.
func (b *StateBudget) Usage() Usage {
	if b == nil {
		return Usage{}
	}
	b.mu.Lock()
	defer b.mu.Unlock()

	usage := Usage{Used: b.used.Load(), Capacity: b.capacity, Rejections: b.rejections}
	var largest StateOwner
	for owner, held := range b.owners {
		if held.bytes > usage.LargestUsed {
			largest, usage.LargestUsed = owner, held.bytes
		}
	}
	usage.Largest = largest.String()
	return usage
}
