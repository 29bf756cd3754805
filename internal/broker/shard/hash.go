package shard

import "math"

// PartitionOf returns the coordinator partition for a group ID or transactional ID: the absolute value of Java's
// String.hashCode, which operates on UTF-16 code units, modulo the number of partitions. As in Kafka, the absolute
// value of math.MinInt32 is 0.
func PartitionOf(id string, partitions int32) int32 {
	var hash int32
	for _, r := range id {
		if r < 0x10000 {
			hash = 31*hash + r
			continue
		}
		// Java stores such a character as a surrogate pair.
		high, low := 0xd800+(r-0x10000)>>10, 0xdc00+(r-0x10000)&0x3ff
		hash = 31*(31*hash+high) + low
	}

	switch {
	case hash == math.MinInt32:
		return 0
	case hash < 0:
		hash = -hash
	}
	return hash % partitions
}
