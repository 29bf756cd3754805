//go:build integration && linux

package resourcelimits

import (
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/brolga-io/brolga/test/framework/harness"
)

// TestHighestCompressionLevels runs producers of every codec at once against a broker with 256 MiB. Each writes small batches to ten
// partitions, and then one that exceeds batch.OrdinaryOutput. At level 22, each of the Java client's frames declares a window of 128 MiB.
func TestHighestCompressionLevels(t *testing.T) {
	harness.FullOnly(t)
	const producersPerSetting = 3
	b := startWithMemory(t, 256)
	var records []harness.Record
	for i := range int32(200) {
		r := harness.Text(fmt.Sprint(i), strings.Repeat(fmt.Sprint("record ", i), 20))
		r.Partition = i / 20
		records = append(records, r)
	}
	records = append(records, harness.Text("large", strings.Repeat("x", 5<<20)))
	java := []string{"max.request.size=8000000", "compression.gzip.level=9", "compression.lz4.level=17", "compression.zstd.level=22"}
	librdkafka := []string{"message.max.bytes=8000000", "compression.level=12"} // it lowers the level to the codec's highest
	var running sync.WaitGroup
	var want int64
	for _, codec := range slices.Repeat(harness.Codecs()[1:], producersPerSetting) {
		to := []harness.Target{{Topic: workloadTopic, Codec: codec}}
		running.Go(func() {
			t.Run("java "+codec, func(t *testing.T) { harness.Send(t, harness.Java(), b.Address, to, records, java...) })
		})
		running.Go(func() {
			t.Run("librdkafka "+codec, func(t *testing.T) { harness.Send(t, harness.Librdkafka(), b.Address, to, records, librdkafka...) })
		})
		want += 2 * int64(len(records))
	}
	running.Wait()
	ends, err := harness.Admin(t, b.Address).ListEndOffsets(t.Context(), workloadTopic)
	var got int64
	for _, end := range ends[workloadTopic] {
		got += end.Offset
	}
	if err != nil || got != want {
		t.Errorf("the topic has %d records, want %d: %v", got, want, err)
	}
}
