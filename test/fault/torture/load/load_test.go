package load

import (
	"testing"
	"time"

	"github.com/brolga-io/brolga/test/framework/history"
)

func testLoad() *Load {
	return &Load{Options: Options{Topic: "t", Partitions: 2, Begin: time.Now()}, H: &history.History{}, read: map[position]int64{}}
}

// TestInvoke verifies that a record is added to the history before its outcome is known.
func TestInvoke(t *testing.T) {
	l := testLoad()
	first, second := l.invoke("p", 0, "a", true), l.invoke("p", 1, "b", true)
	weak := l.invoke("w", 1, "c", false)
	second(history.OK, 7)
	weak(history.OK, 8)
	want := []history.Produce{{Value: "a"}, {Value: "b", Outcome: history.OK, Offset: 7}, {Value: "c"}}
	if len(l.H.Produces) != len(want) {
		t.Fatalf("got %d records, want %d", len(l.H.Produces), len(want))
	}
	for i, p := range l.H.Produces {
		if p.Value != want[i].Value {
			t.Errorf("record %d has the value %q, want %q", i, p.Value, want[i].Value)
		}
		if p.Outcome != want[i].Outcome {
			t.Errorf("record %d has the outcome %v, want %v", i, p.Outcome, want[i].Outcome)
		}
		if p.Offset != want[i].Offset {
			t.Errorf("record %d has the offset %d, want %d", i, p.Offset, want[i].Offset)
		}
	}
	first(history.Unknown, 0)
	if sent, ok := l.Counts(); sent != 2 || ok != 1 {
		t.Errorf("%d sent, %d acknowledged", sent, ok)
	}
}

// TestConsumedOffset verifies that ConsumedOffset follows the slowest consumer, and that a consumer that has read nothing is at
// offset 0.
func TestConsumedOffset(t *testing.T) {
	l := testLoad()
	l.recordPosition(reader, map[int32]int64{0: 100})
	if at := l.ConsumedOffset(0); at != 0 {
		t.Errorf("%d before the groups have read", at)
	}
	for i, g := range groups {
		l.recordPosition(g, map[int32]int64{0: 50 + int64(i)})
	}
	if at := l.ConsumedOffset(0); at != 50 {
		t.Errorf("%d", at)
	}
}

func TestExternalClientRequiresDependencies(t *testing.T) {
	t.Chdir(t.TempDir())
	for _, library := range []string{Librdkafka, Java, "cobol"} {
		if CheckForeign(library) == nil {
			t.Errorf("got no error for unavailable library %s", library)
		}
	}
	if err := CheckForeign(Franz); err != nil {
		t.Error(err)
	}
}
