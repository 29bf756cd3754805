package share

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/brolga-io/brolga/internal/model/batch"
)

// orderModel drives an ordered group at random. Unlike the simulator, it also changes the group's settings.
type orderModel struct {
	*leaderEnv
	rng      *rand.Rand
	members  []*consumer
	sequence int32

	keys      map[int64]byte // of the records that were not aborted
	delivered map[int64]bool
	held      map[int64]heldRecord
}

type heldRecord struct {
	by    *consumer
	until time.Time
}

func TestRandomHistoriesKeepTheOrderAndSkipNothing(t *testing.T) {
	t.Parallel()
	for seed := range uint64(50) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			withOrder(t, func(w *leaderEnv) {
				m := &orderModel{leaderEnv: w, rng: rand.New(rand.NewPCG(seed, 0)), keys: map[int64]byte{}, delivered: map[int64]bool{}}
				w.c.Locks, w.c.BackoffMs, w.c.DeadLetters = 2+m.rng.Int64N(20), m.rng.Int64N(2)*1000, true
				w.c.RetryMs, w.c.Deliveries = m.rng.Int64N(2)*60_000, int16(2+m.rng.IntN(3))
				w.c.maxBlocked = 2 + m.rng.IntN(40)
				m.join()
				for range 150 {
					m.step()
					synctest.Wait()
					m.checkStored()
				}
				m.drain()
			})
		})
	}
}

func (m *orderModel) join() {
	m.members, m.held = []*consumer{m.consumer("a"), m.consumer("b")}, map[int64]heldRecord{}
}

func (m *orderModel) step() {
	switch n := m.rng.IntN(100); {
	case n < 20:
		m.produceSome()
	case n < 85:
		m.work(m.members[n%2], accept, accept, accept, release, reject, renew)
	case n < 88:
		time.Sleep(time.Duration(m.rng.IntN(40)) * time.Second)
	case n < 91:
		start := m.source.log.StartOffset()
		m.deleteBefore(start + m.rng.Int64N((m.source.log.EndOffset()-start)/2+1))
	case n < 93:
		m.restart()
		m.join()
	case n < 94:
		m.forgetCopies()
	case n < 97:
		m.configure(func(c *GroupConfig) { c.CommittedOnly = !c.CommittedOnly })
	default:
		m.setOrdered(false)
		m.setOrdered(true)
	}
}

func (m *orderModel) produceSome() {
	transactional, first := m.rng.IntN(3) == 0, m.source.log.EndOffset()
	choices := "abc- " // see keyed
	if transactional {
		choices = "abc-"
	}
	keys := []byte{'a'}
	for range m.rng.IntN(6) {
		keys = slices.Insert(keys, 0, choices[m.rng.IntN(len(choices))])
	}

	aborted := transactional && m.rng.IntN(2) == 0
	if transactional {
		m.produceTransaction(m.sequence, string(keys), !aborted)
		m.sequence += int32(len(keys))
	} else {
		m.appendBatch(keyed(batch.NoProducer(), string(keys)))
	}
	for i, key := range keys {
		if key != ' ' && !aborted {
			m.keys[first+int64(i)] = key
		}
	}
}

// work gives each record of a member one of the kinds of acknowledgement, and fetches more. For renew, it only keeps the record.
func (m *orderModel) work(member *consumer, kinds ...ackType) {
	var acks []ackRange
	for _, offset := range slices.Sorted(maps.Keys(m.held)) {
		if held, kind := m.held[offset], kinds[m.rng.IntN(len(kinds))]; !time.Now().Before(held.until) {
			delete(m.held, offset)
		} else if held.by == member && kind != renew {
			acks = append(acks, ackRange{offset, offset, kind})
			delete(m.held, offset)
		}
	}

	member.wait = time.Millisecond
	got, err := member.fetch(acks...)
	if err != nil {
		m.t.Fatal(err)
	}
	defer got.Release()
	synctest.Wait()
	for _, part := range got.Parts {
		for _, acquired := range part.Acquired {
			for offset := acquired.First; offset <= acquired.Last; offset++ {
				m.check(offset)
				m.delivered[offset], m.held[offset] = true, heldRecord{member, time.Now().Add(30 * time.Second)}
			}
		}
	}
}

func (m *orderModel) check(offset int64) {
	m.states.mu.Lock()
	defer m.states.mu.Unlock()
	for earlier, key := range m.keys {
		if earlier >= offset || key != m.keys[offset] || key == '-' {
			continue
		}
		if earlier >= m.states.start && !state(m.states.records[earlier].DeliveryState).terminal() {
			m.t.Fatalf("%d was delivered before the completion of %d was stored", offset, earlier)
		}
		if time.Now().Before(m.held[earlier].until) {
			m.t.Fatalf("%d was delivered while %d is held", offset, earlier)
		}
	}
}

// checkStored verifies that the coordinator has no undelivered record as complete, and that its count of each is below the limit.
func (m *orderModel) checkStored() {
	m.states.mu.Lock()
	defer m.states.mu.Unlock()
	for offset := range m.keys {
		stored := m.states.records[offset]
		complete := offset < m.states.start || state(stored.DeliveryState).terminal()
		if complete && !m.delivered[offset] && offset >= m.source.log.StartOffset() {
			m.t.Fatalf("%d is stored as complete, but was never delivered", offset)
		}
		if state(stored.DeliveryState) == available && stored.DeliveryCount >= m.c.Deliveries {
			m.t.Fatalf("%d is stored as available after %d deliveries", offset, stored.DeliveryCount)
		}
	}
}

// forgetCopies makes the leader read each blocked record again, as it does in a large backlog.
func (w *leaderEnv) forgetCopies() {
	for _, p := range w.l.openPartitions() {
		p.mu.Lock()
		if p.orderedLocked() {
			for _, b := range p.records.keys.backlogs {
				p.records.keys.dropAhead(b)
			}
		}
		p.mu.Unlock()
	}
}

func (m *orderModel) drain() {
	end := m.source.log.EndOffset()
	for range end + 60 {
		for _, member := range m.members {
			m.work(member, accept)
		}
		time.Sleep(time.Second)
	}

	for offset := range m.keys {
		if offset >= m.source.log.StartOffset() && !m.delivered[offset] {
			m.t.Fatalf("%d was never delivered", offset)
		}
	}
	m.states.mu.Lock()
	defer m.states.mu.Unlock()
	if m.states.start != end {
		m.t.Errorf("the stored start offset is %d, want %d", m.states.start, end)
	}
}
