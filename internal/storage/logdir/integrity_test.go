package logdir

import (
	"bytes"
	"errors"
	"maps"
	"strings"
	"testing"

	"github.com/brolga-io/brolga/internal/storage/commitlog"
)

func TestNoBitFlipChangesACheckpoint(t *testing.T) {
	var c checkpoint
	c.add(tp("a", 0), 100)
	c.add(tp("b", 1), 7)
	want := offsets{tp("a", 0): 100, tp("b", 1): 7}
	for bit := range 8 * len(c.bytes()) {
		b := bytes.Clone(c.bytes())
		b[bit/8] ^= 1 << (bit % 8)
		if got, err := parseCheckpoint(b); err == nil && (!maps.Equal(got, want) || !hasChecksum(b)) {
			t.Errorf("%q was read as %v", b, got)
		}
	}
}

// closedLog leaves a cleanly closed partition a-0 with segments at the offsets 0, 10 and 20, and the start offset 3.
func closedLog(t *testing.T, topicID UUID) *testEnv {
	w := newTestEnv(t)
	d := w.open()
	d.SetBrokerEpoch(5)
	d.SetHighWatermarks(func(commitlog.TopicPartition) (int64, bool) { return 30, true })
	l := w.create(d, tp("a", 0), topicID)
	for range 3 {
		if err := l.Roll(); err != nil {
			t.Fatal(err)
		}
		w.fill(l, 10)
	}
	if err := l.AdvanceStartOffset(3); err != nil {
		t.Fatal(err)
	}
	w.close(d, true)
	return w
}

func TestStartOffsetSurvivesItsCheckpoint(t *testing.T) {
	w := closedLog(t, id(1))
	w.put("data/"+logStartName, strings.Replace(w.readFile("data/"+logStartName), "a 0 3", "a 0 7", 1))
	d := w.open()
	defer w.close(d, true)
	if start := w.get(d, tp("a", 0)).StartOffset(); start != 3 || d.PreviousBrokerEpoch() != UnknownBrokerEpoch {
		t.Errorf("start offset %d, previous broker epoch %d", start, d.PreviousBrokerEpoch())
	}
}

func TestOnlyAnotherWriterMayDeleteSegments(t *testing.T) {
	for _, foreign := range []bool{false, true} {
		w := closedLog(t, id(1))
		err := w.mem.Remove("data/a-0/00000000000000000000.log")
		if foreign {
			err = errors.Join(err, MarkForeign(w.mem, "data"))
		}
		for range 2 {
			d := w.open()
			l := w.get(d, tp("a", 0))
			if err := errors.Join(err, l.Load()); err != nil || l.Corrupt() == foreign {
				t.Errorf("foreign %v: %v, %v", foreign, err, l.Corruption())
			}
			w.close(d, true)
		}
	}
}

func TestOnlyReplicaIsNotRecreatedEmpty(t *testing.T) {
	w := closedLog(t, id(1))
	if err := w.mem.RemoveAll("data/a-0"); err != nil {
		t.Fatal(err)
	}
	var lost []commitlog.OffsetRange
	accept := func(plan *commitlog.LossPlan) bool {
		lost = plan.Lost
		return true
	}
	for range 2 {
		d := w.open()
		if l, err := d.Create(tp("a", 0), id(1), DirAssignment{OnlyReplica: true}, nil); err == nil && l.Load() == nil {
			t.Error("the log was opened")
		}
		if err := AcceptLoss(w.mem, "data/a-0", w.now, accept); err == nil {
			t.Error("the loss was accepted in a directory that is in use")
		}
		w.close(d, true)
	}
	if err := AcceptLoss(w.mem, "data/a-0", w.now, accept); err != nil {
		t.Fatal(err)
	}
	if len(lost) != 1 {
		t.Fatalf("got the losses %+v, want one", lost)
	}
	if lost[0].From != 3 || lost[0].To != 30 {
		t.Fatalf("the loss is from %d to %d, want from 3 to 30", lost[0].From, lost[0].To)
	}
	d := w.open()
	defer w.close(d, true)
	w.end(d, tp("a", 0), 30)
}

func TestOnlyReplicaSurvivesItsTopicIDFile(t *testing.T) {
	topicID := UUID([]byte("0123456789abcdef"))
	for stored, want := range map[string]error{
		"": nil,
		FormatID(UUID([]byte("0123456789abcdeF"))): nil,
		FormatID(UUID([]byte("of another topic"))): ErrExists,
	} {
		w := closedLog(t, topicID)
		w.put("data/a-0/partition.metadata", "version: 0\ntopic_id: "+stored+"\n")
		d := w.open()
		if _, err := d.Create(tp("a", 0), topicID, DirAssignment{OnlyReplica: true}, nil); !errors.Is(err, want) {
			t.Errorf("%q: %v", stored, err)
		}
		w.close(d, true)
	}
}
