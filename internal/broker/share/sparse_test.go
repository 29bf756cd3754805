package share

import (
	"testing"

	"github.com/brolga-io/brolga/internal/model/batch"
)

// A sparse batch gets its header from the log, which may have been corrupted since the keys were read.
func TestSparseBatchDoesNotHideACorruptHeader(t *testing.T) {
	for field, position := range map[string]int{"attributes": 22, "max timestamp": 42, "base sequence": 56} {
		t.Run(field, func(t *testing.T) {
			withOrder(t, func(w *leaderEnv) {
				const keys = "aaaaaaaaaa"
				w.produceKeys(keys)
				a := w.consumer("a")
				w.expect(a.tries(), "0-0:1 ")
				w.expect(a.ack(accepts(0)), "")

				corrupt := keyed(batch.NoProducer(), keys)
				corrupt[position] ^= 0x08
				if err := w.source.log.TruncateTo(0); err != nil {
					t.Fatal(err)
				}
				w.appendBatch(corrupt)

				got, err := a.fetch()
				if err != nil {
					t.Fatal(err)
				}
				defer got.Release()
				sent, err := got.Parts[0].Records.Bytes()
				if err != nil || len(sent) == 0 {
					t.Fatalf("no batch was sent: %v", err)
				}
				if batch.CheckCRC(sent) {
					t.Error("the corrupt header was sent with a valid CRC")
				}
			})
		})
	}
}
