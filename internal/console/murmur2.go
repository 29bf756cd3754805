package console

import (
	"encoding/hex"
	"fmt"

	"github.com/brolga-io/brolga/internal/console/view"
	"github.com/brolga-io/brolga/internal/records"
	"github.com/brolga-io/brolga/internal/wording"
)

// explainPartition computes the partition for a key and records each step of the computation.
func explainPartition(key []byte, partitions int32) view.Partitioner {
	const maxSteps = 16
	v := view.Partitioner{
		Key: records.ValidUTF8(string(key)), Bytes: hex.EncodeToString(key[:min(len(key), 1024)]), Length: len(key), Partitions: partitions,
	}
	v.Seed = fmt.Sprintf("0x%08x ^ %d = 0x%08x", records.MurmurSeed, len(key), records.MurmurSeed^uint32(len(key)))
	v.Hash = records.Murmur2(key, func(part []byte, k, h uint32) {
		s := view.Murmur2Step{What: hex.EncodeToString(part), H: fmt.Sprintf("0x%08x", h)}
		if len(part) == 4 {
			s.K = fmt.Sprintf("0x%08x", k)
		}
		if len(v.Steps) == maxSteps-1 {
			v.Steps[maxSteps-2] = s // keep only the latest step once the list is full
			return
		}
		v.Steps = append(v.Steps, s)
	})
	v.Steps = append(v.Steps, view.Murmur2Step{What: "h ^= h>>>13, h *= m, h ^= h>>>15", H: fmt.Sprintf("0x%08x", uint32(v.Hash))})
	v.Positive = v.Hash & 0x7fffffff
	v.Partition = v.Positive % partitions
	v.Formula = fmt.Sprintf("murmur2(%q) = %d; %d & 0x7fffffff = %d; %d %% %d = %d",
		wording.Clip(records.ValidUTF8(string(key)), 60), v.Hash, v.Hash, v.Positive, v.Positive, partitions, v.Partition)
	return v
}
