package manage_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/brolga-io/brolga/internal/client/jsontype"
	"github.com/brolga-io/brolga/internal/client/manage"
)

func TestResetTargets(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	f.topic("t", 2)
	f.fill("t", 2, 40) // 20 in each partition, one every two seconds
	f.consume("other", "t", 40).CloseAllowingRebalance()
	base := []manage.PlannedOffset{{Topic: "t", Partition: 0, Offset: 10}, {Topic: "t", Partition: 1, Offset: 12}}
	age := jsontype.Int64(f.now.UnixMilli() - 1_700_000_010_000)
	for name, form := range map[string]struct {
		in      manage.Reset
		after   string
		command string
	}{
		"earliest": {manage.Reset{To: manage.ResetEarliest}, "[0 0]", "--to-earliest --yes"},
		"latest":   {manage.Reset{To: manage.ResetLatest}, "[20 20]", "--to-latest"},
		"current":  {manage.Reset{To: manage.ResetCurrent}, "[10 12]", "t,0,10 t,1,12"},
		"offset":   {manage.Reset{To: manage.ResetOffset, Offset: number(7)}, "[7 7]", "--to-offset 7"},
		"beyond":   {manage.Reset{To: manage.ResetOffset, Offset: number(700)}, "[20 20]", "--to-offset 700"},
		"shift":    {manage.Reset{To: manage.ResetShift, Shift: number(-3)}, "[7 9]", "--shift-by -3"},
		"time":     {manage.Reset{To: manage.ResetTime, Timestamp: number(1_700_000_010_000)}, "[5 5]", "--to-time 2023-11-14T22:13:30Z"},
		"duration": {manage.Reset{To: manage.ResetDuration, DurationMs: &age}, "[5 5]", "s --yes"},
		"group":    {manage.Reset{To: manage.ResetGroup, FromGroup: "other"}, "[20 20]", "t,0,20 t,1,20"},
		"plan":     {manage.Reset{To: manage.ResetPlan, Offsets: base[:1]}, "[10]", "t,0,10"},
		"scope": {manage.Reset{To: manage.ResetLatest, Scope: []manage.TopicPartitions{{Topic: "t", Partitions: []int32{1}}}},
			"[20]", "--to-latest --topic t:1"},
	} {
		f.check(errorOf(f.operation().ResetGroup("g", manage.Reset{To: manage.ResetPlan, Offsets: base})))
		preview, err := f.dryRun().ResetGroup("g", form.in)
		f.check(err)
		done, err := f.operation().ResetGroup("g", form.in)
		f.check(err)
		var after []jsontype.Int64
		for _, row := range done.Partitions {
			after = append(after, row.After)
			if row.Before == nil || row.Change != row.After-*row.Before {
				t.Errorf("%s: row %+v", name, row)
			}
		}
		if fmt.Sprint(after) != form.after || fmt.Sprint(preview.Partitions[0].After) != fmt.Sprint(done.Partitions[0].After) {
			t.Errorf("%s: %v, not %s", name, after, form.after)
		}
		if !strings.Contains(done.Command, form.command) {
			t.Errorf("%s: %s", name, done.Command)
		}
		if !preview.DryRun || len(done.Undo) != len(done.Partitions) {
			t.Errorf("%s: preview %v, undo %v", name, preview.DryRun, done.Undo)
		}
		g, err := f.Group("g")
		f.check(err)
		if len(g.Offsets) == 0 {
			t.Fatal("got no offsets, want at least one")
		}
		for _, o := range g.Offsets {
			for _, row := range done.Partitions {
				if row.Partition == o.Partition && *o.Committed != row.After {
					t.Errorf("%s: partition %d is at %d", name, o.Partition, *o.Committed)
				}
			}
		}
	}
	for field, in := range map[string]manage.Reset{
		"to": {To: "somewhere"}, "offset": {To: manage.ResetOffset}, "shift": {To: manage.ResetShift}, "timestamp": {To: manage.ResetTime},
		"durationMs": {To: manage.ResetDuration}, "fromGroup": {To: manage.ResetGroup, FromGroup: "nobody"}, "offsets": {To: manage.ResetPlan},
		"partitions": {To: manage.ResetLatest, Scope: []manage.TopicPartitions{{Topic: "t", Partitions: []int32{9}}}},
	} {
		if p := f.rejected(errorOf(f.operation().ResetGroup("g", in)), 400, "INVALID_REQUEST"); p.Field != field {
			t.Errorf("field %q, not %q", p.Field, field)
		}
	}
	_, err := f.operation().ResetGroup("new", manage.Reset{To: manage.ResetLatest})
	if p := f.rejected(err, 400, "INVALID_REQUEST"); p.Field != "scope" {
		t.Errorf("a new group: %+v", p)
	}
}

func TestPreviewMarksThePartitionsThatAResetKeeps(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	f.topic("t", 2)
	f.fill("t", 2, 20)
	offsets := []manage.PlannedOffset{{Topic: "t", Partition: 0, Offset: 3}, {Topic: "t", Partition: 1, Offset: 4}}
	f.check(errorOf(f.operation().ResetGroup("g", manage.Reset{To: manage.ResetPlan, Offsets: offsets})))
	f.check(errorOf(f.operation().ResetGroup("source", manage.Reset{To: manage.ResetPlan, Offsets: offsets[1:]})))

	preview, err := f.dryRun().ResetGroup("g", manage.Reset{To: manage.ResetGroup, FromGroup: "source"})
	f.check(err)
	if rows := preview.Partitions; len(rows) != 2 || !rows[0].Kept || rows[1].Kept {
		t.Errorf("got %+v, want only partition 0 to be kept", rows)
	}
}

func TestPlanIsRefusedIfTheGroupHasMovedOn(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	f.topic("t", 1)
	f.fill("t", 1, 20)
	plan := func(offset jsontype.Int64, from *jsontype.Int64) manage.Reset {
		return manage.Reset{To: manage.ResetPlan, Offsets: []manage.PlannedOffset{{Topic: "t", Offset: offset, From: from}}}
	}
	f.rejected(errorOf(f.operation().ResetGroup("g", plan(5, number(0)))), 400, "INVALID_REQUEST") // it has no committed offset
	f.check(errorOf(f.operation().ResetGroup("g", plan(15, nil))))

	preview, err := f.dryRun().ResetGroup("g", plan(5, number(10)))
	f.check(err)
	if !strings.Contains(preview.Blocked, "t-0 is no longer 10") {
		t.Errorf("the preview is blocked by %q", preview.Blocked)
	}
	f.rejected(errorOf(f.operation().ResetGroup("g", plan(5, number(10)))), 400, "INVALID_REQUEST")
	f.check(errorOf(f.operation().ResetGroup("g", plan(5, number(15)))))
}
