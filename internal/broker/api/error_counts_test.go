package api

import (
	"reflect"
	"testing"
	"testing/synctest"
	"time"

	"github.com/brolga-io/brolga/internal/model/wire"
)

func TestResponseErrorsAreCounted(t *testing.T) {
	listed := &wire.ListOffsetsResponse{Topics: []wire.ListOffsetsResponseListOffsetsTopicResponse{
		{Partitions: []wire.ListOffsetsResponseListOffsetsPartitionResponse{{}, {ErrorCode: wire.OffsetOutOfRange}}},
		{Partitions: []wire.ListOffsetsResponseListOffsetsPartitionResponse{
			{ErrorCode: wire.OffsetOutOfRange}, {ErrorCode: wire.InvalidRequest},
		}},
	}}
	fields := errorFieldsOf(reflect.TypeFor[wire.ListOffsetsResponse]())
	var tally errorCounts
	fields.each(reflect.ValueOf(listed).Elem(), func(code *wire.ErrorCode) { tally.add(*code) })
	expectEqual(t, tally.none, 1, "count of NONE")
	expectEqual(t, tally.others[wire.OffsetOutOfRange], 2, "count of OFFSET_OUT_OF_RANGE")
	expectEqual(t, tally.others[wire.InvalidRequest], 1, "count of INVALID_REQUEST")
	if empty := errorFieldsOf(reflect.TypeFor[wire.RequestHeader]()); len(empty.codes)+len(empty.nested) > 0 {
		t.Errorf("%+v", empty)
	}
}

// TestRequestTimesAreSplit verifies that the times for processing, waiting and sending add up to a request's total
// time.
func TestRequestTimesAreSplit(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := newDataBroker(t)
		b.topic("t", 1)
		c := b.client()
		c.produce(9, produceTo("t", 0, 1, records("a")))
		c.produce(9, produceTo("t", 7, 1, records("a")))
		wait := fetchFrom("t", 0, 1)
		wait.MaxWaitMs = 2000
		c.fetchOne(12, wait)
		c.fetchOne(12, fetchFrom("t", 0, 99))
		synctest.Wait()
		fetch, produce := b.api.Metrics.API("Fetch"), b.api.Metrics.API("Produce")
		for name, want := range map[string]int64{"NONE": 1, "OFFSET_OUT_OF_RANGE": 1} {
			if got := fetch.Error(name).Value(); got != want {
				t.Errorf("Fetch %s: %d", name, got)
			}
		}
		for name, want := range map[string]int64{"NONE": 1, "UNKNOWN_TOPIC_OR_PARTITION": 1} {
			if got := produce.Error(name).Value(); got != want {
				t.Errorf("Produce %s: %d", name, got)
			}
		}
		if got := fetch.Remote.Sum(); got != 2*time.Second {
			t.Errorf("waited %v", got)
		}
		if got := fetch.Total.Sum(); got < 2*time.Second {
			t.Errorf("total time of Fetch: got %v, want at least 2s", got)
		}
		if got := fetch.Local.Sum(); got > time.Second {
			t.Errorf("local time of Fetch: got %v, want at most 1s", got)
		}
		expectEqual(t, fetch.Total.Count(), 2, "samples of the total time of Fetch")
		expectEqual(t, fetch.Send.Count(), 2, "samples of the send time of Fetch")
		expectEqual(t, produce.Total.Count(), 2, "samples of the total time of Produce")
	})
}
