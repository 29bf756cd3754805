package share

import (
	"time"

	"github.com/brolga-io/brolga/internal/broker/memory"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// An operator's request is a visit: it needs the state of a partition, whether or not the group has members.

const (
	// visitMs is how long a partition stays open after a visit, so that the next request need not load it again.
	visitMs = 15_000
	// A visit waits for the state for up to loadTimeout.
	loadTimeout, loadPoll = 5 * time.Second, 2 * time.Millisecond
)

var errNoPosition = wire.Errorf(wire.GroupIdNotFound, "The group has no position in this partition.")

// visit returns a share partition whose state was loaded and current just now.
func (l *Leader) visit(key partitionKey) (*partition, error) {
	source, err := l.opts.Find(key.topic, key.number)
	if err != nil {
		return nil, err
	}
	if p := l.existing(key); p != nil && p.keepOpen() { // another session would hold back the fetches for a verification
		return p, nil
	}

	if _, err := l.storedStart(key); err != nil {
		return nil, err
	}
	p, _, err := l.partition(key, source)
	if err != nil {
		return nil, err
	}
	defer p.leave(new(member))

	for waited := time.Duration(0); !p.keepOpen(); waited += loadPoll {
		if waited >= loadTimeout || !l.opts.Runtime.SleepUnless(p.ended, loadPoll) {
			return nil, wire.NotLeaderOrFollower // the client tries again
		}
	}
	return p, nil
}

// storedStart asks the coordinator for the start offset. It must precede the opening of a partition for anybody but a member, because that
// would choose an offset if there is none.
func (l *Leader) storedStart(key partitionKey) (int64, error) {
	resp := l.opts.States.ReadSummary(summaryRequest(key.group, []item{{topic: key.topic, partition: key.number}}))
	found := summarizedItems(resp)[0]
	switch {
	case found.code != wire.None:
		return 0, found.code
	case found.start == noOffset:
		return 0, errNoPosition
	}
	return found.start, nil
}

// keepOpen keeps the partition open for visitMs. It returns false instead unless a session vouches for the state.
func (p *partition) keepOpen() bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.records == nil || p.sessions == 0 || p.verifying || !p.leadsLocked() {
		return false
	}
	p.keepOpenLocked()
	return true
}

func (p *partition) keepOpenLocked() {
	p.keptUntilMs = p.leader.nowMs() + visitMs
	p.setAlarmLocked()
}

// ReadKeys reads the keys of an open share partition for about limit, and charges them to meter. Otherwise only fetches do, and there are
// none while all members are busy.
func (l *Leader) ReadKeys(group string, topic wire.UUID, number int32, meter *memory.Meter, limit time.Duration) {
	p := l.existing(partitionKey{group, topic, number})
	if p == nil || !p.config().Ordered {
		return
	}

	visitor := &session{member: new(member), entries: []*sessionEntry{{partition: p}}}
	f := &fetchState{leader: l, session: visitor, config: p.config(), meter: meter, waiter: waiter{make(chan struct{}, 1)}}
	deadlineMs := l.nowMs() + limit.Milliseconds()
	for f.readKeys(); len(f.waiter.ch) > 0 && l.nowMs() < deadlineMs; f.readKeys() {
		<-f.waiter.ch // it has stopped for lack of time
	}
}
