package tally

import (
	"cmp"
	"container/heap"
	"hash/maphash"
	"math"
	"slices"
)

// Limits of Keys.
const (
	maxCounted  = 2000 // number of keys that have a counter
	maxKeyBytes = 200  // length of the stored prefix of each key
	maxHashes   = 2048 // sketch size; the typical error of the distinct count is 2%
)

// Keys finds the most frequent keys and estimates the number of distinct keys.
type Keys struct {
	seed    maphash.Seed
	at      map[uint64]*counter // by the hash of the key
	byCount counters            // the same counters
	hashes  []uint64            // the smallest key hashes, in ascending order
}

// counter counts the occurrences of a key. count may include up to over occurrences of the keys that previously held
// the counter.
type counter struct {
	hash        uint64
	key         string
	count, over int64
	index       int // in the heap
}

// NewKeys returns an empty Keys.
func NewKeys() *Keys { return &Keys{seed: maphash.MakeSeed(), at: map[uint64]*counter{}} }

// Add counts a record with a key.
func (k *Keys) Add(key []byte) {
	hash := maphash.Bytes(k.seed, key)
	k.addHash(hash)

	if c := k.at[hash]; c != nil {
		c.count++
		heap.Fix(&k.byCount, c.index)
		return
	}

	name := string(key[:min(len(key), maxKeyBytes)])
	if len(k.byCount) < maxCounted {
		c := &counter{hash: hash, key: name, count: 1}
		k.at[hash] = c
		heap.Push(&k.byCount, c)
		return
	}

	// The key takes over the counter with the lowest count, and inherits that count as its possible error.
	c := k.byCount[0]
	delete(k.at, c.hash)
	c.hash, c.key = hash, name
	c.over = c.count
	c.count++
	k.at[hash] = c
	heap.Fix(&k.byCount, 0)
}

// addHash adds a hash to the sketch if it is among the maxHashes smallest.
func (k *Keys) addHash(h uint64) {
	n := len(k.hashes)
	if n == maxHashes && h >= k.hashes[n-1] {
		return
	}

	i, known := slices.BinarySearch(k.hashes, h)
	if known {
		return
	}
	k.hashes = slices.Insert(k.hashes, i, h)
	k.hashes = k.hashes[:min(len(k.hashes), maxHashes)]
}

// Distinct returns the number of distinct keys. exact is false if the number is an estimate.
func (k *Keys) Distinct() (n int64, exact bool) {
	if len(k.hashes) < maxHashes {
		return int64(len(k.hashes)), true
	}
	// Hashes are uniform, so if the k smallest span a fraction f of their range, there are about (k-1)/f in all.
	return int64((maxHashes - 1) / (float64(k.hashes[maxHashes-1]) / math.MaxUint64)), false
}

// Key is a frequent key.
type Key struct {
	Key   string
	Count int64
	Over  int64 // maximum amount by which Count overestimates
}

// Top returns up to n keys, in descending order of the counts that they are certain to have.
func (k *Keys) Top(n int) []Key {
	sorted := slices.SortedFunc(slices.Values(k.byCount), func(a, b *counter) int {
		return cmp.Or(cmp.Compare(b.count-b.over, a.count-a.over), cmp.Compare(a.key, b.key))
	})

	var top []Key
	for _, c := range sorted[:min(n, len(sorted))] {
		top = append(top, Key{Key: c.key, Count: c.count, Over: c.over})
	}
	return top
}

// counters is a min-heap ordered by count.
type counters []*counter

func (c counters) Len() int           { return len(c) }
func (c counters) Less(i, j int) bool { return c[i].count < c[j].count }
func (c counters) Swap(i, j int) {
	c[i], c[j] = c[j], c[i]
	c[i].index, c[j].index = i, j
}
func (c *counters) Push(x any) {
	n := x.(*counter)
	n.index = len(*c)
	*c = append(*c, n)
}
func (c *counters) Pop() any {
	last := (*c)[len(*c)-1]
	*c = (*c)[:len(*c)-1]
	return last
}
