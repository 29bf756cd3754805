package share

import (
	"testing"
	"time"
)

func TestBatchSizeSplitsAcquiredRecordsAtBatchBoundaries(t *testing.T) {
	for _, tc := range []struct {
		batchSize int32
		mode      int8
		want      string
	}{
		{1, 0, "0-3:1 4-7:1 8-11:1 12-15:1 16-19:1 "},
		{4, 0, "0-3:1 4-7:1 8-11:1 12-15:1 16-19:1 "},
		{5, 0, "0-7:1 8-15:1 16-19:1 "},
		{20, 0, "0-19:1 "},
		{-1, 0, "0-19:1 "},
		{5, recordLimit, "0-19:1 "},
	} {
		withLeader(t, func(w *leaderEnv) {
			c := w.consumer("a")
			c.batchSize, c.mode, c.wait = tc.batchSize, tc.mode, time.Second
			for range 5 {
				w.produce(4)
			}
			w.expect(c.poll(), tc.want)
		})
	}
}
