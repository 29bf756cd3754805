package java

import (
	"cmp"
	"slices"
	"unicode/utf16"
)

// InHashOrder sorts names in the order in which a java.util.HashMap iterates over them.
// Kafka's tools print a topic's configs in this order, and scripts compare whole lines.
func InHashOrder(names []string) {
	// A HashMap starts with 16 buckets, and doubles them when it is more than three quarters full.
	capacity := uint32(16)
	for uint32(len(names)) > capacity*3/4 {
		capacity *= 2
	}

	bucket := func(name string) uint32 {
		h := javaHash(name)
		return (h ^ h>>16) & (capacity - 1)
	}
	slices.SortStableFunc(names, func(a, b string) int { return cmp.Compare(bucket(a), bucket(b)) })
}

// javaHash implements String.hashCode.
func javaHash(s string) uint32 {
	var h uint32
	for _, unit := range utf16.Encode([]rune(s)) {
		h = 31*h + uint32(unit)
	}
	return h
}
