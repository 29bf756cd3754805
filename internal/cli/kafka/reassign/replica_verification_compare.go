package reassign

import (
	"fmt"

	"github.com/brolga-io/brolga/internal/cli/java"
	"github.com/brolga-io/brolga/internal/cli/process"
	"github.com/brolga-io/brolga/internal/client/clusterinfo"
	"github.com/brolga-io/brolga/internal/model/batch"
)

// fetchedReplica is a broker's response for one partition.
type fetchedReplica struct {
	broker        int32
	highWatermark int64
	err           error
	records       []byte
}

// next removes and returns the first batch. It returns false at the end or at an incomplete
// batch.
func (r *fetchedReplica) next() (batch.Header, bool) {
	h, err := batch.ParseHeader(r.records)
	if err != nil || h.Size() > len(r.records) {
		return h, false
	}
	r.records = r.records[h.Size():]
	return h, true
}

// compareBatches compares the batches of all replicas and returns the offset after the last batch that they all have. Differing
// batch offsets stop the tool; differing checksums are only reported.
func (v *replicaVerifier) compareBatches(tp clusterinfo.TopicPartition, replicas []fetchedReplica, from int64) (int64, error) {
	for _, r := range replicas {
		if r.err != nil {
			text := fmt.Sprintf("Error in processing replica %d in partition %s at offset %d", r.broker, tp, from)
			failed := java.RuntimeException(text).(*java.Exception)
			failed.Cause = r.err
			return from, failed
		}
	}

	for {
		// Each round takes the next batch of every replica, and compares it with that of the first replica that has one.
		var first *batch.Header
		firstBroker := int32(-1)
		inAll := true
		for i := range replicas {
			r := &replicas[i]
			header, ok := r.next()
			if !ok || header.LastOffset() >= r.highWatermark {
				inAll = false
				continue
			}
			if first == nil {
				first, firstBroker = &header, r.broker
				continue
			}

			if first.LastOffset() != header.LastOffset() {
				v.env.Outf("%s: partition %s: replica %d's offset %d doesn't match replica %d's offset %d\n",
					v.formatTime(v.env.Now()), tp, firstBroker, first.LastOffset(), r.broker, header.LastOffset())
				return from, &process.ExitError{Code: 1}
			}
			if first.CRC != header.CRC {
				v.env.Outf("%s: partition %s has unmatched checksum at offset %d; replica %d's checksum %d; replica %d's checksum %d\n",
					v.formatTime(v.env.Now()), tp, header.LastOffset(), firstBroker, first.CRC, r.broker, header.CRC)
			}
		}

		if !inAll || first == nil {
			return from, nil
		}
		from = first.NextOffset()
	}
}
