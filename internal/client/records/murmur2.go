package records

import "encoding/binary"

// The constants of murmur2 in org.apache.kafka.common.utils.Utils.
const (
	MurmurSeed  uint32 = 0x9747b28c
	murmurM     uint32 = 0x5bd1e995
	murmurShift        = 24
)

// Murmur2 is the hash function of Java's default partitioner. If step is not nil, it is called
// for each step with the input bytes, the mixed word and the resulting hash.
func Murmur2(b []byte, step func(part []byte, k, h uint32)) int32 {
	h := MurmurSeed ^ uint32(len(b))
	rest := b
	for len(rest) >= 4 {
		k := binary.LittleEndian.Uint32(rest) * murmurM
		k ^= k >> murmurShift
		k *= murmurM
		h = h*murmurM ^ k
		if step != nil {
			step(rest[:4], k, h)
		}
		rest = rest[4:]
	}

	if len(rest) > 0 {
		for i := len(rest) - 1; i >= 0; i-- {
			h ^= uint32(rest[i]) << (8 * i)
		}
		h *= murmurM
		if step != nil {
			step(rest, 0, h)
		}
	}

	h ^= h >> 13
	h *= murmurM
	h ^= h >> 15
	return int32(h)
}

// PartitionOf returns the partition that Java's default partitioner selects for a key.
func PartitionOf(key []byte, partitions int) int32 {
	return (Murmur2(key, nil) & 0x7fffffff) % int32(partitions)
}
