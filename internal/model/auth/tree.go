package auth

import (
	"math/bits"
	"strings"
)

// node is an immutable radix tree that maps strings to values. All prefixes of a key lie on the path to it. An update
// copies only the nodes on that path. nil is the empty tree.
//
// Lookup time is dominated by the two cache lines that each step reads. A node that represents a single byte has an
// empty label, which saves a comparison.
type node[V any] struct {
	label    string     // the key bytes that follow edge
	edges    [4]uint64  // bitmap of the children's edge bytes
	children []*node[V] // sorted by edge
	value    V
	edge     byte
	hasValue bool // false for an interior node without a value
}

// childIndex returns the number of children with a smaller edge.
func (n *node[V]) childIndex(edge byte) int {
	i := bits.OnesCount64(n.edges[edge/64] & (1<<(edge%64) - 1))
	for _, word := range n.edges[:edge/64] {
		i += bits.OnesCount64(word)
	}
	return i
}

func (n *node[V]) has(edge byte) bool { return n.edges[edge/64]&(1<<(edge%64)) != 0 }

// next returns the child for an edge byte, or nil.
func (n *node[V]) next(edge byte) *node[V] {
	if !n.has(edge) {
		return nil
	}
	return n.children[n.childIndex(edge)]
}

// get returns the value of key, or the zero value.
func (n *node[V]) get(key string) (value V) {
	for n != nil && strings.HasPrefix(key, n.label) {
		if key = key[len(n.label):]; key == "" {
			return n.value
		}
		n, key = n.next(key[0]), key[1:]
	}
	return value
}

// withKey returns a tree in which key maps to value or, if present is false, is absent. It is not a method, because Go would then
// compile it again in every package that depends on this one.
func withKey[V any](n *node[V], key string, value V, present bool) *node[V] {
	if n == nil {
		if !present {
			return nil
		}
		return &node[V]{label: key, value: value, hasValue: true}
	}

	shared := 0
	for shared < len(n.label) && shared < len(key) && n.label[shared] == key[shared] {
		shared++
	}

	changed := *n
	// If the key leaves the path within this node's label, it is not in the tree. To add it, the node is split at that point.
	if shared < len(n.label) {
		if !present {
			return n
		}
		rest := *n
		rest.edge, rest.label = n.label[shared], n.label[shared+1:]
		changed = node[V]{edge: n.edge, label: n.label[:shared]}
		setChild(&changed, rest.edge, &rest)
	}

	if key = key[shared:]; key == "" {
		changed.value, changed.hasValue = value, present
	} else {
		setChild(&changed, key[0], withKey(changed.next(key[0]), key[1:], value, present))
	}

	switch {
	case changed.hasValue || len(changed.children) > 1: // the node is still needed
	case len(changed.children) == 0:
		return nil
	default: // merge a node without a value into its only child
		child := *changed.children[0]
		child.label = changed.label + string([]byte{child.edge}) + child.label
		child.edge = changed.edge
		return &child
	}
	return &changed
}

// setChild replaces a child, or removes it if it is nil. The node must not be in use yet.
func setChild[V any](n *node[V], edge byte, child *node[V]) {
	at := n.childIndex(edge)
	after := at
	if n.has(edge) {
		after++
	}

	// The children are copied, because the node from which n was copied shares the slice.
	children := append(make([]*node[V], 0, len(n.children)+1), n.children[:at]...)
	n.edges[edge/64] &^= 1 << (edge % 64)
	if child != nil {
		child.edge = edge
		children = append(children, child)
		n.edges[edge/64] |= 1 << (edge % 64)
	}
	n.children = append(children, n.children[after:]...)
}
