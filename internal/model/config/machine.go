package config

import "strconv"

const (
	fetchersKey      = "num.replica.fetchers"
	fetchResponseKey = "replica.fetch.response.max.bytes"
)

// ForMachine returns a copy of s whose defaults suit a process that may use this many cores and heapBytes of memory, where 0 means
// no limit. The values are reported as defaults, so that nothing mistakes them for the operator's.
//
// One goroutine appends all that a fetcher receives, which takes up to half of a broker's CPU time. Kafka's default of one fetcher
// would therefore limit the replication from each leader to one core.
func (s *Static) ForMachine(cores int, heapBytes int64) *Static {
	const coresPerFetcher, maxFetchers, heapSharePerLeader = 2, 16, 32
	fetchers := int64(min(cores/coresPerFetcher, maxFetchers))

	partitionBytes := s.Long("replica.fetch.max.bytes")
	if heapBytes > 0 {
		// However small the responses are, each fetcher buffers a whole batch.
		bufferBytes := max(partitionBytes, s.Long("message.max.bytes"), 1<<20)
		if s.IsSet(fetchResponseKey) { // a configured size is not divided
			bufferBytes = max(bufferBytes, s.Long(fetchResponseKey))
		}
		// The fetchers for one leader may together buffer only this fraction of the heap.
		fetchers = min(fetchers, heapBytes/heapSharePerLeader/bufferBytes)
	}

	if s.IsSet(fetchersKey) || fetchers <= 1 {
		return s
	}

	// The fetchers share Kafka's response size, but that must not reduce what one partition may receive.
	const sharedBytes = 10 << 20
	responseBytes := max(sharedBytes/fetchers, min(partitionBytes, sharedBytes))

	scaled := *s
	scaled.defaults = map[string]string{
		fetchersKey:      strconv.FormatInt(fetchers, 10),
		fetchResponseKey: strconv.FormatInt(responseBytes, 10),
	}
	return &scaled
}
