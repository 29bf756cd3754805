package commitlog

import (
	"hash/maphash"
	"math/bits"
)

// keySlotSize is the size of a keyMap slot in bytes, as in Kafka's SkimpyOffsetMap.
const keySlotSize = 24

// Table sizes, in slots. The initial table fits in the CPU cache, which suits most compacted logs because they have few
// keys.
const (
	firstKeySlots = 1 << 15
	keyGrowth     = 8
)

// keyMap maps the 128-bit hash of each key to the key's last offset. A hash collision would lose a record, so the seeds
// are random to prevent clients from constructing colliding keys.
type keyMap struct {
	seeds    [2]maphash.Seed
	slots    []keySlot
	used     int // used slots
	maxUsed  int // limit on used for the current table
	load     float64
	maxSlots int64 // limit across all tables
	maxKeys  int64 // upper bound on the number of keys
}

// keySlot is a slot of the hash table. It is empty if next is 0.
type keySlot struct {
	keyHash
	next int64 // last offset of the key, plus one
}

func newKeyMap(maxBytes int64, load float64) *keyMap {
	return &keyMap{
		seeds:    [2]maphash.Seed{maphash.MakeSeed(), maphash.MakeSeed()},
		load:     load,
		maxSlots: max(maxBytes/keySlotSize, 2),
	}
}

// reset empties the map for a range with at most maxKeys keys.
func (m *keyMap) reset(maxKeys int64) {
	m.maxKeys = maxKeys
	if len(m.slots) != firstKeySlots {
		m.slots = nil // do not retain a large table between logs
		m.slots = make([]keySlot, min(firstKeySlots, m.maxSlots))
	}
	clear(m.slots)
	m.used, m.maxUsed = 0, m.capacity(len(m.slots))
}

// release frees a large table.
func (m *keyMap) release() {
	if len(m.slots) > firstKeySlots {
		m.slots = nil
		m.used, m.maxUsed = 0, 0
	}
}

// capacity returns the number of usable slots in a table. One slot always stays empty, so that probing terminates.
func (m *keyMap) capacity(slots int) int {
	return min(int(float64(slots)*m.load), slots-1)
}

// keyHash identifies a key.
type keyHash struct{ a, b uint64 }

func (m *keyMap) hash(key []byte) keyHash {
	return keyHash{maphash.Bytes(m.seeds[0], key), maphash.Bytes(m.seeds[1], key)}
}

// prefetch prefetches the home slot of each key. The result is returned only to stop the compiler from eliminating the
// reads.
func (m *keyMap) prefetch(keys []keyHash) (sum int64) {
	slots := m.slots
	for i := range keys {
		sum += slots[homeSlot(keys[i], len(slots))].next
	}
	return sum
}

// put sets the last offset of key. Offsets must be increasing. It returns false if the key is new and the map is full.
func (m *keyMap) put(key keyHash, offset int64) bool {
	slot := m.find(key)
	if slot.next == 0 {
		if m.used >= m.maxUsed {
			if !m.grow() {
				return false
			}
			slot = m.find(key)
		}
		slot.keyHash = key
		m.used++
	}

	slot.next = offset + 1
	return true
}

// last returns the last offset of key, or -1.
func (m *keyMap) last(key keyHash) int64 { return m.find(key).next - 1 }

// homeSlot returns the slot at which probing for key starts.
func homeSlot(key keyHash, slots int) int {
	at, _ := bits.Mul64(key.a, uint64(slots)) // the high word maps the hash to [0, slots) without a division
	return int(at)
}

// find returns the slot that holds key, or the empty slot where it would be inserted.
func (m *keyMap) find(key keyHash) *keySlot {
	for i := homeSlot(key, len(m.slots)); ; {
		s := &m.slots[i]
		if s.next == 0 || s.keyHash == key {
			return s
		}
		i++
		if i == len(m.slots) {
			i = 0
		}
	}
}

// grow rehashes into a larger table and returns false if that is not possible. The old and new tables together must
// stay within maxSlots, so the largest table is smaller than the limit.
func (m *keyMap) grow() bool {
	have := int64(len(m.slots))
	want := have * keyGrowth
	if want > m.maxSlots/4 {
		want = m.maxSlots - have // the last step takes all the memory that the old table leaves
	}
	want = min(want, int64(float64(m.maxKeys)/m.load)+2) // more slots than this could never be filled
	if m.capacity(int(want)) <= m.maxUsed {
		return false
	}

	old := m.slots
	m.slots = make([]keySlot, want)
	m.maxUsed = m.capacity(len(m.slots))
	for i := range old {
		if s := &old[i]; s.next != 0 {
			*m.find(s.keyHash) = *s
		}
	}
	return true
}
