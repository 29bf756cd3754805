package share

import (
	"fmt"
	"runtime"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/brolga-io/brolga/internal/broker/memory"
	"github.com/brolga-io/brolga/internal/model/batch"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// produceValues appends a compressed batch whose records have the key "k".
func (w *leaderEnv) produceValues(values ...[]byte) {
	o := batch.NoProducer()
	o.Codec, o.Level = batch.Zstd, batch.DefaultLevel
	b := batch.NewBuilder(o)
	for _, value := range values {
		b.Append(1000, []byte("k"), value)
	}
	w.appendBatch(b.Build(nil))
}

func TestDeadLettersOfHugeBatchAreStreamed(t *testing.T) {
	withLeader(t, func(w *leaderEnv) {
		w.c.DeadLetters, w.c.CopyDeadLetters = "dlq", true
		var queues []bool
		w.l.opts.WithDecoder = func(_ memory.Owner, ordinary bool, work func()) {
			queues = append(queues, ordinary)
			work()
		}
		w.produceValues([]byte("before"), make([]byte, 32<<20), []byte("after"), []byte("unwanted"))
		a := w.consumer("a")
		a.wait = time.Second
		w.expect(a.poll(), "0-3:1 ")

		var before, after runtime.MemStats
		runtime.ReadMemStats(&before)
		w.expect(a.ack(ackRange{0, 2, reject}), "")
		synctest.Wait()
		runtime.ReadMemStats(&after)
		if allocated := after.TotalAlloc - before.TotalAlloc; allocated > 32<<20 {
			t.Errorf("allocated %d bytes", allocated)
		}

		var got []string
		for _, letter := range w.dead.letters {
			identity, _, _ := strings.Cut(letter, " group=")
			got = append(got, identity)
		}
		w.expect(strings.Join(got, "\n"),
			"dlq: k=before topic=t partition=0 offset=0\ndlq: = topic=t partition=0 offset=1\ndlq: k=after topic=t partition=0 offset=2")
		w.expect(fmt.Sprint(queues), "[true false]")
	})
}

func TestDeadLettersWaitForMemory(t *testing.T) {
	withLeader(t, func(w *leaderEnv) {
		w.c.DeadLetters, w.c.CopyDeadLetters = "dlq", true
		w.produce(1)
		a := w.consumer("a")
		a.wait = time.Second
		w.expect(a.poll(), "0-0:1 ")

		others := copyCharge{pool: w.l.copyMemory, topic: "dlq"}
		if !others.resize(2 * copyReservation) {
			t.Fatal("the topic's share is in use")
		}
		w.dead.failWith(wire.NotLeaderOrFollower)
		w.expect(a.ack(ackRange{0, 0, reject}), "")
		time.Sleep(time.Minute)
		if used := w.l.copyMemory.Used(); used != others.held {
			t.Errorf("%d bytes are charged while the partition waits for memory, want %d", used, others.held)
		}

		others.resize(0)
		time.Sleep(time.Minute)
		if used := w.l.copyMemory.Used(); used != 0 {
			t.Errorf("%d bytes are charged while a dead letter waits for its next attempt", used)
		}
		if kept := w.l.keptMemory.Used(); kept == 0 || kept > 1000 {
			t.Errorf("%d bytes are charged for keeping one small dead letter", kept)
		}

		w.dead.failWith(nil)
		time.Sleep(time.Minute)
		if n := w.dead.count(); n != 1 {
			t.Errorf("%d letters, want 1", n)
		}
		if used := w.l.copyMemory.Used() + w.l.keptMemory.Used(); used != 0 {
			t.Errorf("%d bytes are still charged", used)
		}
	})
}

func TestDeadLetterThatCannotBeKeptIsReadAgain(t *testing.T) {
	withLeader(t, func(w *leaderEnv) {
		w.c.DeadLetters, w.c.CopyDeadLetters = "dlq", true
		w.produceKeys("k")
		a := w.consumer("a")
		w.expect(a.tries(), "0-0:1 ")

		others := copyCharge{pool: w.l.keptMemory, topic: "dlq"}
		others.resize(copyReservation)
		w.dead.failWith(wire.NotLeaderOrFollower)
		w.expect(a.ack(ackRange{0, 0, reject}), "")
		time.Sleep(time.Minute)
		w.dead.failWith(nil)
		time.Sleep(time.Minute)

		if n := w.dead.count(); n != 1 {
			t.Fatalf("%d letters, want 1", n)
		}
		if letter := w.dead.letters[0]; !strings.HasPrefix(letter, "dlq: k=value 0 ") {
			t.Errorf("the letter is %q, want the record's key and value", letter)
		}
	})
}
