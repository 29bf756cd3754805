package cleanup

import (
	"math"
	"testing"

	"github.com/google/go-cmp/cmp"
)

func TestPartitionsWithTheSameReasonShareALine(t *testing.T) {
	t.Parallel()
	var outlook Outlook
	outlook.For(7)(0, "Other.")
	for partition := int32(4999); partition >= 0; partition-- {
		outlook.For(partition)(int64(partition)*1000, "At {time}, by %s.", "a.ms")
	}
	outlook.For(7)(0, "Other.")

	want := []string{
		"5000 partitions (0, 1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12…): At 1970-01-01 00:00:00 UTC (latest: 1970-01-01 01:23:19 UTC), by a.ms.",
		"1 partition (7): Other.",
	}
	if diff := cmp.Diff(want, outlook.Lines()); diff != "" {
		t.Error(diff)
	}
}

func TestTheLargestSettingIsNotInThePast(t *testing.T) {
	t.Parallel()
	if got := After(math.MaxInt64, math.MaxInt64); got <= 0 {
		t.Errorf("got %d", got)
	}
}

func TestTheLargestRetentionHasNoDate(t *testing.T) {
	t.Parallel()
	var outlook Outlook
	outlook.For(0).Limits("", math.MaxInt64, -1, 0, 0)
	want := []string{"1 partition (0): The oldest segment does not expire, because neither retention.ms nor retention.bytes limits it."}
	if diff := cmp.Diff(want, outlook.Lines()); diff != "" {
		t.Error(diff)
	}
}
