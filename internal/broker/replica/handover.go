package replica

import (
	"math"
	"sync"
	"time"

	"github.com/brolga-io/brolga/internal/model/wire"
)

// A new leader discards the records that it has not copied. A broker that is about to hand over its leaderships therefore acknowledges
// acks=1 only once every follower that could succeed it has the record.

// handoverPatience is how long a record waits for a follower during a handover.
const handoverPatience = time.Second

// BeginHandover makes HandingOver return true, and then waits for the earlier records as AwaitFollowers does. It is called before a
// controlled shutdown asks the controller to move the leaderships.
func (s *Set) BeginHandover() {
	// A producer writes before it calls HandingOver, so each record is covered either by that or by the end offsets below.
	s.handingOver.Store(true)

	var waits handoverWaits
	s.All(func(p *Partition) {
		if leader := p.lead.Load(); leader != nil && !leader.unreplicated {
			waits.Add(1)
			p.AwaitFollowers(p.log.EndOffset(), leader.epoch, &waits, 0)
		}
	})
	waits.Wait()
}

// handoverWaits counts the partitions that BeginHandover waits for.
type handoverWaits struct{ sync.WaitGroup }

// Complete implements Completer.
func (w *handoverWaits) Complete(uint64, int16) { w.Done() }

// HandingOver reports whether records with acks=1 must wait with AwaitFollowers. It must be called after they have been committed to the
// log.
func (s *Set) HandingOver() bool { return s.handingOver.Load() }

// AwaitFollowers is like Await, but succeeds once the in-sync followers have the offsets below required, however few they are, or after
// handoverPatience.
func (p *Partition) AwaitFollowers(required int64, epoch int32, to Completer, ticket uint64) {
	p.mu.Lock()
	leader := p.lead.Load()
	var code wire.ErrorCode
	switch {
	case leader == nil || leader.epoch != epoch:
		code = ErrNotLeader
	case p.copiedEndLocked(leader) < required:
		p.handovers.add(produceWait{required: required, untilMs: math.MaxInt64, to: to, ticket: ticket}, 0)
		p.mu.Unlock()
		time.AfterFunc(handoverPatience, func() { p.finishWaits(&p.handovers, required, wire.None) })
		return
	}
	p.mu.Unlock()
	to.Complete(ticket, int16(code))
}

// copiedEndLocked returns the offset below which every follower in the maximal ISR has all records, whether or not they are synced.
func (p *Partition) copiedEndLocked(leader *leadership) int64 {
	copied := int64(math.MaxInt64)
	for i := range p.remotes {
		if r := &p.remotes[i]; p.inMaximalISRLocked(leader, r.id) {
			copied = min(copied, r.endOffset)
		}
	}
	return max(copied, p.watermark.Load()) // a follower may have yet to fetch in this epoch
}
