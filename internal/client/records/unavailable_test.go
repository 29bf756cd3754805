package records_test

import (
	"context"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brolga-io/brolga/internal/client/records"
	"github.com/brolga-io/brolga/internal/client/records/rangeread"
)

// TestScanSaysWhatItDidNotRead covers records that cannot be decoded, and records that are deleted during the scan.
func TestScanSaysWhatItDidNotRead(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	f.topic("t", 1)
	f.fill("t", 1, 10, func(i int) string { return map[bool]string{true: "not JSON", false: `{"n":1}`}[i == 7] })
	admin := kadm.NewClient(f.client())
	f.fake.ControlKey(kmsg.Fetch.Int16(), func(kmsg.Request) (kmsg.Response, error, bool) {
		f.fake.DropControl()
		f.fake.SleepControl(func() {
			if _, err := admin.DeleteRecords(t.Context(), kadm.Offsets{"t": {0: {Topic: "t", At: 4}}}); err != nil {
				t.Error(err)
			}
		})
		return nil, nil, false
	})
	page := f.scan("t", records.MessageQuery{Position: records.PositionOldest, Filter: "value.n==1"})
	if len(page.Messages) != 5 {
		t.Errorf("got %d records, want 5", len(page.Messages))
	}
	if got, want := page.Progress.Warning, "offsets 0 to 3 of partition 0"; !strings.Contains(got, want) {
		t.Errorf("got warning %q, want %q in it", got, want)
	}
	if got, want := page.Progress.Problem, "offset 7 of partition 0"; !strings.Contains(got, want) {
		t.Errorf("got problem %q, want %q in it", got, want)
	}
}

func TestUnavailablePartitionIsSkippedWithWarning(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	f.topic("t", 3)
	for partition := range int32(3) {
		if err := f.fake.MoveTopicPartition("t", partition, partition); err != nil {
			t.Fatal(err)
		}
	}
	f = connect(t, f.fake) // it knows only the new leaders
	f.fill("t", 3, 9, func(int) string { return "hello" })
	f.fake.ControlKey(kmsg.ListOffsets.Int16(), func(r kmsg.Request) (kmsg.Response, error, bool) {
		f.fake.KeepControl()
		req := r.(*kmsg.ListOffsetsRequest)
		if f.fake.CurrentNode() != 2 {
			return nil, nil, false
		}
		resp := req.ResponseKind().(*kmsg.ListOffsetsResponse)
		for _, topic := range req.Topics {
			failed := kmsg.ListOffsetsResponseTopic{Topic: topic.Topic}
			for _, p := range topic.Partitions {
				failed.Partitions = append(failed.Partitions,
					kmsg.ListOffsetsResponseTopicPartition{Partition: p.Partition, ErrorCode: kerr.KafkaStorageError.Code})
			}
			resp.Topics = append(resp.Topics, failed)
		}
		return resp, nil, true
	})
	page := f.scan("t", records.MessageQuery{Search: "hello"})
	if got := page.Progress.UnavailablePartitions; !slices.Equal(got, []int32{2}) {
		t.Errorf("got the unavailable partitions %v", got)
	}
	if len(page.Messages) != 6 {
		t.Errorf("got %d records, want 6", len(page.Messages))
	}
	if page.Progress.Complete {
		t.Error("the scan is complete, although a partition is unavailable")
	}
	if got, want := page.Progress.Warning, "Partition 2 is unavailable"; !strings.Contains(got, want) {
		t.Errorf("got warning %q, want %q in it", got, want)
	}
	f.rejected(errorOf(f.Plan(t.Context(), "t", records.MessageQuery{Partitions: []int32{2}})), 503, "KAFKA_STORAGE_ERROR")
	f.rejected(errorOf(f.StrictPlan(t.Context(), "t", records.MessageQuery{})), 503, "KAFKA_STORAGE_ERROR")
}

// departedLeader reports a leader that is no longer in the metadata, until it is refreshed.
type departedLeader struct {
	rangeread.Topic
	refreshed bool
}

func (d *departedLeader) Leader(partition int32) int32 {
	if !d.refreshed {
		return 99
	}
	return d.Topic.Leader(partition)
}

func (d *departedLeader) Refresh(context.Context) error {
	d.refreshed = true
	return nil
}

func TestReadSurvivesAFencedLeader(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	topic := f.topic("t", 1)
	f.fill("t", 1, 3, strconv.Itoa)
	r := f.Reader(topic, 1<<20)
	r.Topic = &departedLeader{Topic: r.Topic}
	if got, err := r.ReadAll(t.Context(), rangeread.Position{End: 3}); len(got) != 3 {
		t.Errorf("got %d records and %v", len(got), err)
	}
}
