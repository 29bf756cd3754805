package share

import (
	"bytes"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"regexp"
	"runtime"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/brolga-io/brolga/internal/base/vfs"
	"github.com/brolga-io/brolga/internal/broker/memory"
	"github.com/brolga-io/brolga/internal/model/adminapi"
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
		w.c.DeadLetters, w.dead.topic.Copy = true, true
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

func TestDeadLettersHoldNoMemoryWhileTheyWait(t *testing.T) {
	withLeader(t, func(w *leaderEnv) {
		a := w.holding(1)
		if !w.l.copyMemory.TryAcquire("dlq", 2*copyReservation) {
			t.Fatal("the topic's share is in use")
		}
		w.expect(a.ack(ackRange{0, 0, reject}), "")
		time.Sleep(time.Minute)
		w.expect(w.letters(), "")

		w.dead.failWith(wire.NotLeaderOrFollower)
		w.l.copyMemory.Release("dlq", 2*copyReservation)
		time.Sleep(time.Minute)
		synctest.Wait()
		if used := w.l.copyMemory.Used(); used != 0 {
			t.Errorf("%d bytes are charged while a dead letter waits for its next attempt", used)
		}

		w.dead.failWith(nil)
		time.Sleep(maxDeadLetterBackoff)
		w.expect(w.letters(), "0:k=value 0")
	})
}

// holding gives the group a dead-letter topic with copies, and returns a member that holds all records: those of the log, and n new ones.
func (w *leaderEnv) holding(n int) *consumer {
	w.t.Helper()
	w.c.DeadLetters, w.dead.topic.Copy = true, true
	for range n {
		w.produce(1)
	}
	a := w.consumer("a")
	a.wait = time.Second
	w.expect(a.poll(), fmt.Sprintf("0-%d:1 ", w.source.log.EndOffset()-1))
	return a
}

var letterPattern = regexp.MustCompile(`(?s)^dlq: (.{0,12}).* topic=t partition=0 offset=(\d+)`)

// letters returns the source offset and the beginning of each dead letter.
func (w *leaderEnv) letters() string {
	synctest.Wait()
	w.dead.mu.Lock()
	defer w.dead.mu.Unlock()
	var all []string
	for _, letter := range w.dead.letters {
		match := letterPattern.FindStringSubmatch(letter)
		all = append(all, match[2]+":"+match[1])
	}
	return strings.Join(all, ", ")
}

// letterProblems returns the name, dead-letter topic and detail of each problem, for a topic with a retention time of a week.
func (w *leaderEnv) letterProblems() (text string) {
	synctest.Wait()
	for _, p := range w.l.Problems(func(string) int64 { return (7 * 24 * time.Hour).Milliseconds() }) {
		text += fmt.Sprintf("%s %s %s", p.Name, p.DeadLetterTopic, p.Detail)
	}
	return text
}

func TestRecordWaitsUntilItsDeadLetterTopicIsRepaired(t *testing.T) {
	for name, c := range map[string]struct {
		err           error
		atOnce, later string
	}{
		"refused": {Refusal("Create it."), "queue_dead_letters_waiting dlq Create it.", "queue_dead_letters_waiting dlq Create it."},
		"offline": {errors.New("no leader"), "", "queue_dead_letters_waiting dlq Their letters cannot be written: no leader."},
	} {
		t.Run(name, func(t *testing.T) {
			withLeader(t, func(w *leaderEnv) {
				a := w.holding(1)
				w.dead.failWith(c.err)
				w.expect(a.ack(ackRange{0, 0, reject}), "")
				w.expect(w.letterProblems(), c.atOnce)

				w.produce(1)
				w.expect(a.poll(), "1-1:1 ")
				w.expect(a.ack(ackRange{1, 1, accept}), "")
				_ = a.close()
				time.Sleep(time.Hour)
				w.expect(w.letterProblems(), c.later)
				status, _ := w.l.Status(testTopic, adminapi.Queue{Group: "g"})
				w.expect(fmt.Sprintf("%d %s %d", status.Archiving, status.DeadLetterTopic, w.states.start), "1 dlq 0")

				w.dead.failWith(nil)
				time.Sleep(maxDeadLetterBackoff)
				w.expect(w.letters(), "0:k=value 0")
				w.expect(w.letterProblems(), "")
				w.expect(fmt.Sprint(w.states.start), "2")
			})
		})
	}
}

func TestResetGroupGetsNoLettersThatWereWaiting(t *testing.T) {
	withLeader(t, func(w *leaderEnv) {
		a := w.holding(1)
		w.dead.failWith(Refusal("Create it."))
		w.expect(a.ack(ackRange{0, 0, reject}), "")
		_ = a.close()
		synctest.Wait()

		w.states.create(2, 0)
		w.dead.failWith(nil)
		time.Sleep(maxDeadLetterBackoff)
		w.expect(w.letters(), "")
	})
}

func TestFormerLeaderStopsWaitingForDeadLetterTopic(t *testing.T) {
	withLeader(t, func(w *leaderEnv) {
		a := w.holding(1)
		w.dead.failWith(Refusal("Create it."))
		w.expect(a.ack(ackRange{0, 0, reject}), "")
		w.source.lead(w.source.epoch + 1)
		time.Sleep(maxDeadLetterBackoff)
		w.expect(w.letterProblems(), "")
	})
}

func TestOversizedDeadLetterWaitsAndIsPassed(t *testing.T) {
	withLeader(t, func(w *leaderEnv) {
		random := make([]byte, 20_000)
		_, _ = rand.NewChaCha8([32]byte{}).Read(random)
		w.produceValues([]byte("small"), append([]byte("incompressible"), random...), bytes.Repeat([]byte("z"), 20_000), []byte("last"))
		w.dead.topic.MaxBytes = 10_000
		w.expect(w.holding(0).ack(ackRange{0, 3, reject}), "")
		time.Sleep(time.Minute)
		w.expect(w.letters(), "0:k=small, 2:k=zzzzzzzzzz, 3:k=last")
		w.expect(w.letterProblems(), "queue_dead_letters_waiting dlq "+errOversized.Error())

		w.dead.change(func(topic *DeadLetterTopic) { topic.MaxBytes = 30_000 })
		time.Sleep(maxDeadLetterBackoff)
		w.expect(w.letters(), "0:k=small, 2:k=zzzzzzzzzz, 3:k=last, 1:k=incompress")
		w.expect(w.letterProblems(), "")
	})
}

func TestScatteredDeadLettersShareOneWrite(t *testing.T) {
	withLeader(t, func(w *leaderEnv) {
		w.produce(3)
		w.expect(w.holding(2).poll(ackRange{0, 0, reject}, ackRange{1, 1, accept}, ackRange{2, 2, reject}, ackRange{4, 4, reject}), "")
		w.expect(w.letters(), "0:k=value 0, 2:k=value 2, 4:k=value 0")
		w.expect(fmt.Sprint(w.dead.writes), "1")
	})
}

func TestLastAttemptOfDeadLetter(t *testing.T) {
	const finding = "queue_dead_letters dlq "
	for want, fail := range map[string]func(*consumer){
		"released":     func(c *consumer) { c.ack(ackRange{0, 0, release}) },
		"expired":      func(*consumer) { time.Sleep(31 * time.Second) },
		"disconnected": func(c *consumer) { c.w.l.Disconnected(c) },
	} {
		t.Run(want, func(t *testing.T) {
			withLeader(t, func(w *leaderEnv) {
				w.c.Deliveries = 1
				fail(w.holding(1))
				w.expect(w.letterProblems(), finding)
				_, got, _ := strings.Cut(w.dead.letters[0], "last.attempt=")
				w.expect(got, want)
				time.Sleep(dropReportTime)
				w.expect(w.letterProblems(), "")
			})
		})
	}
}

func TestFindingSaysWhenOriginalsExpire(t *testing.T) {
	withLeader(t, func(w *leaderEnv) {
		w.c.Deliveries = 1
		a := w.holding(2)
		w.dead.change(func(topic *DeadLetterTopic) { topic.Copy = false })
		w.expect(a.ack(ackRange{0, 0, reject}), "")
		w.expect(w.letterProblems(), "") // a rejection is deliberate

		w.expect(a.ack(ackRange{1, 1, release}), "")
		if got := w.letterProblems(); !strings.Contains(got, "originals expire: 7 days after") {
			t.Errorf("the problem is %q", got)
		}
	})
}

func TestAutomaticTopicGetsNoCopiesWhileItIsExposed(t *testing.T) {
	withLeader(t, func(w *leaderEnv) {
		a := w.holding(4)
		rejectWith := func(offset int64, automatic bool, exposure string) {
			w.dead.change(func(topic *DeadLetterTopic) { topic.Automatic, w.dead.exposure = automatic, exposure })
			w.expect(a.ack(ackRange{offset, offset, reject}), "")
			synctest.Wait()
		}
		rejectWith(0, true, "")
		rejectWith(1, false, "An ACL.")
		w.expect(w.letterProblems(), "")

		rejectWith(2, true, "An ACL.")
		rejectWith(3, true, "")
		w.expect(w.letters(), "0:k=value 0, 1:k=value 0, 2:=, 3:k=value 0")
		w.expect(w.letterProblems(), "queue_dead_letters_uncopied dlq "+originalsExpire((7*24*time.Hour).Milliseconds())+" An ACL.")

		time.Sleep(dropReportTime)
		w.expect(w.letterProblems(), "")
	})
}

func TestRecordOfOwnDeadLetterTopicGetsNoFurtherLetter(t *testing.T) {
	withLeader(t, func(w *leaderEnv) {
		w.dead.topic.Name, w.dead.topic.Automatic = topicName, true
		w.expect(w.holding(1).ack(ackRange{0, 0, reject}), "")
		w.expect(w.letters(), "")
		w.expect(fmt.Sprint(w.states.start), "1")
	})
}

// rewriteLog changes the bytes of the stored batches in place.
func (w *leaderEnv) rewriteLog(change func(stored []byte)) {
	const path = "/t-0/00000000000000000000.log"
	stored, readErr := vfs.ReadFile(w.files, path, 1<<20)
	file, openErr := w.files.Open(path, os.O_RDWR, 0)
	if err := errors.Join(readErr, openErr); err != nil {
		w.t.Fatal(err)
	}
	defer file.Close()

	change(stored)
	if _, err := file.WriteAt(stored, 0); err != nil {
		w.t.Fatal(err)
	}
}

func TestLettersPassABatchThatIsKnownToBeCorrupt(t *testing.T) {
	withLeader(t, func(w *leaderEnv) {
		w.produce(2)
		a := w.holding(1)
		w.rewriteLog(func(stored []byte) { stored[bytes.Index(stored, []byte("value 1"))] ^= 1 })
		w.source.log.MarkCorrupt(w.source.log.Verify(func(int) bool { return true }))

		w.expect(a.ack(ackRange{0, 2, reject}), "")
		w.expect(w.letters(), "0:=, 1:=, 2:k=value 0")
	})
}

func TestDamagedBatchGetsLettersThatOnlyIdentify(t *testing.T) {
	for name, damage := range map[string]func(header batch.Header, raw []byte){
		"flipped bit": func(_ batch.Header, raw []byte) { raw[bytes.Index(raw, []byte("value 1"))+6] ^= 8 },
		"undecodable under a valid CRC": func(header batch.Header, raw []byte) {
			raw[batch.HeaderSize] = 1 // a negative length
			batch.PutHeader(raw, header)
		},
	} {
		t.Run(name, func(t *testing.T) {
			withLeader(t, func(w *leaderEnv) {
				w.produce(1)
				w.produce(2)
				a := w.holding(1)
				w.rewriteLog(func(stored []byte) {
					_, _, rest, _ := batch.Next(stored)
					header, second, _, _ := batch.Next(rest)
					damage(header, second)
				})

				w.expect(a.ack(ackRange{0, 3, reject}), "")
				w.expect(w.letters(), "0:k=value 0, 1:=, 2:=, 3:k=value 0")
				if w.source.failedReads.Load() == 0 {
					t.Error("the corruption was not reported")
				}
			})
		})
	}
}
