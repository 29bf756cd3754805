package metadata

import (
	"iter"
	"slices"
)

// maxFill is the maximum number of entries in a node. A node that shrinks below minFill is merged if its sibling has room. The gap between
// minFill and maxFill/2 prevents a key that is repeatedly added and removed from causing a split and a merge each time.
const (
	maxFill = 64
	minFill = 16
)

// owner marks the nodes that an Editor has created since it last published an image. No reader has seen them, so they
// may be modified in place. The struct is not empty, because pointers to distinct zero-size values may be equal.
type owner struct{ _ byte }

// tree is a persistent sorted map: a B+ tree that copies the nodes on the path to a change, so that copies of the tree
// share all other nodes. Create one with newTree and copy it by value.
//
// The operations on a tree are functions, because Go compiles the methods of a generic type again in every package that
// depends on a type that contains it, for each type argument. As methods, they were a quarter of all code that a build compiled.
type tree[K, V any] struct {
	compare func(a, b K) int
	root    *node[K, V]
	count   int
}

// node is a leaf if it has no children. In an inner node, keys[i] is the smallest key in the subtree children[i].
type node[K, V any] struct {
	owner    *owner
	keys     []K
	vals     []V
	children []*node[K, V]
}

func newTree[K, V any](compare func(a, b K) int) tree[K, V] {
	return tree[K, V]{compare: compare}
}

func (t *tree[K, V]) len() int { return t.count }

// searchKeys returns the index of the last element of keys that is at most key, or -1, and whether the two are equal.
func searchKeys[K, V any](t *tree[K, V], keys []K, key K) (int, bool) {
	low, high := 0, len(keys)
	for low < high {
		mid := int(uint(low+high) >> 1)
		c := t.compare(keys[mid], key)
		if c == 0 {
			return mid, true
		}
		if c < 0 {
			low = mid + 1
		} else {
			high = mid
		}
	}
	return low - 1, false
}

// treeGet returns the value of key, and whether it exists.
func treeGet[K, V any](t *tree[K, V], key K) (value V, ok bool) {
	for n := t.root; n != nil; {
		i, found := searchKeys(t, n.keys, key)
		switch {
		case i < 0: // key is smaller than all others
			return value, false
		case n.children != nil:
			n = n.children[i]
		case found:
			return n.vals[i], true
		default:
			return value, false
		}
	}
	return value, false
}

// treeSet adds or replaces a key. Nodes of owner o are changed in place.
func treeSet[K, V any](t *tree[K, V], o *owner, key K, value V) {
	if t.root == nil {
		t.root = &node[K, V]{owner: o, keys: []K{key}, vals: []V{value}}
		t.count = 1
		return
	}

	t.root = ownNode(t.root, o)
	right, added := insertInto(t, o, t.root, key, value)
	if right != nil { // the root was split, so the tree grows by a level
		t.root = &node[K, V]{
			owner:    o,
			keys:     []K{t.root.keys[0], right.keys[0]},
			children: []*node[K, V]{t.root, right},
		}
	}

	if added {
		t.count++
	}
}

// insertInto adds key to the subtree n, which o must own, and returns the new right sibling if n was split.
func insertInto[K, V any](t *tree[K, V], o *owner, n *node[K, V], key K, value V) (right *node[K, V], added bool) {
	i, found := searchKeys(t, n.keys, key)
	if n.children == nil {
		if found {
			n.vals[i] = value
			return nil, false
		}
		n.keys = slices.Insert(n.keys, i+1, key)
		n.vals = slices.Insert(n.vals, i+1, value)
		return splitNode(n, o, i+1), true
	}

	i = max(i, 0) // a key below all others goes to the first child
	child := ownNode(n.children[i], o)
	n.children[i] = child
	right, added = insertInto(t, o, child, key, value)
	n.keys[i] = child.keys[0]

	if right == nil {
		return nil, added
	}

	n.keys = slices.Insert(n.keys, i+1, right.keys[0])
	n.children = slices.Insert(n.children, i+1, right)
	return splitNode(n, o, i+1), added
}

// splitNode splits n if it is overfull, and returns the new right sibling or nil. inserted is the index of the newest entry. If that
// is the last, only that entry moves to the new node, so that sorted insertions produce full nodes.
func splitNode[K, V any](n *node[K, V], o *owner, inserted int) *node[K, V] {
	if len(n.keys) <= maxFill {
		return nil
	}

	at := len(n.keys) / 2
	if inserted == len(n.keys)-1 {
		at = inserted
	}

	// Copy both halves, because the old array has twice the capacity of a full node.
	right := &node[K, V]{owner: o, keys: slices.Clone(n.keys[at:])}
	n.keys = slices.Clone(n.keys[:at])

	if n.children == nil {
		right.vals = slices.Clone(n.vals[at:])
		n.vals = slices.Clone(n.vals[:at])
		return right
	}
	right.children = slices.Clone(n.children[at:])
	n.children = slices.Clone(n.children[:at])
	return right
}

// ownNode returns n if o owns it, and otherwise a copy owned by o.
func ownNode[K, V any](n *node[K, V], o *owner) *node[K, V] {
	if n.owner == o {
		return n
	}
	return &node[K, V]{
		owner:    o,
		keys:     slices.Clone(n.keys),
		vals:     slices.Clone(n.vals),
		children: slices.Clone(n.children),
	}
}

// treeRemove deletes a key and reports whether it existed.
func treeRemove[K, V any](t *tree[K, V], o *owner, key K) bool {
	// Look first, so that no node is copied for a missing key.
	if _, ok := treeGet(t, key); !ok {
		return false
	}

	t.root = ownNode(t.root, o)
	removeFrom(t, o, t.root, key)
	t.count--

	// The tree shrinks by a level if its root is left with one child.
	for len(t.root.children) == 1 {
		t.root = t.root.children[0]
	}
	if len(t.root.keys) == 0 {
		t.root = nil
	}
	return true
}

// removeFrom removes an existing key from the subtree n, which o must own.
func removeFrom[K, V any](t *tree[K, V], o *owner, n *node[K, V], key K) {
	i, _ := searchKeys(t, n.keys, key)
	if n.children == nil {
		n.keys = slices.Delete(n.keys, i, i+1)
		n.vals = slices.Delete(n.vals, i, i+1)
		return
	}

	child := ownNode(n.children[i], o)
	n.children[i] = child
	removeFrom(t, o, child, key)

	if len(child.keys) == 0 {
		dropChild(n, i)
		return
	}

	n.keys[i] = child.keys[0]
	if len(child.keys) >= minFill {
		return
	}

	if i+1 < len(n.children) {
		mergeChildren(n, o, i)
	} else if i > 0 {
		mergeChildren(n, o, i-1)
	}
}

// mergeChildren joins children i and i+1 if they fit into one node with room for minFill more entries.
func mergeChildren[K, V any](n *node[K, V], o *owner, i int) {
	left, right := n.children[i], n.children[i+1]
	if len(left.keys)+len(right.keys) > maxFill-minFill {
		return
	}

	left = ownNode(left, o)
	left.keys = append(left.keys, right.keys...)
	left.vals = append(left.vals, right.vals...)
	left.children = append(left.children, right.children...)
	n.children[i] = left
	dropChild(n, i+1)
}

func dropChild[K, V any](n *node[K, V], i int) {
	n.keys = slices.Delete(n.keys, i, i+1)
	n.children = slices.Delete(n.children, i, i+1)
}

// treeAll returns all entries, sorted by key.
func treeAll[K, V any](t *tree[K, V]) iter.Seq2[K, V] {
	return func(yield func(K, V) bool) {
		if t.root != nil {
			walkNode(t.root, yield)
		}
	}
}

// treeFrom returns the entries whose keys are at least key, in order.
func treeFrom[K, V any](t *tree[K, V], key K) iter.Seq2[K, V] {
	return func(yield func(K, V) bool) {
		if t.root != nil {
			walkFrom(t, t.root, key, yield)
		}
	}
}

// walkNode yields the entries of the subtree n in order. It returns false if yield did.
func walkNode[K, V any](n *node[K, V], yield func(K, V) bool) bool {
	for i, v := range n.vals {
		if !yield(n.keys[i], v) {
			return false
		}
	}
	for _, child := range n.children {
		if !walkNode(child, yield) {
			return false
		}
	}
	return true
}

// walkFrom is like walkNode for the entries whose keys are at least key.
func walkFrom[K, V any](t *tree[K, V], n *node[K, V], key K, yield func(K, V) bool) bool {
	i, found := searchKeys(t, n.keys, key)
	if n.children == nil {
		if !found {
			i++
		}
		for ; i < len(n.keys); i++ {
			if !yield(n.keys[i], n.vals[i]) {
				return false
			}
		}
		return true
	}

	// Only the child that would hold key can have both smaller and larger keys.
	i = max(i, 0)
	if !walkFrom(t, n.children[i], key, yield) {
		return false
	}

	for _, child := range n.children[i+1:] {
		if !walkNode(child, yield) {
			return false
		}
	}
	return true
}
