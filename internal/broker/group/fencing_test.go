package group

import (
	"sync/atomic"
	"testing"
	"testing/synctest"

	"github.com/brolga-io/brolga/internal/broker/shard"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// leasedLog is the log of a broker without a session, whose followers confirm it on demand.
type leasedLog struct {
	shard.Log
	confirmable atomic.Bool
	confirms    chan func(error)
}

func (l *leasedLog) HoldsLease() bool                  { return false }
func (l *leasedLog) Confirmable() bool                 { return l.confirmable.Load() }
func (l *leasedLog) Confirm(_ int32, done func(error)) { l.confirms <- done }

// Another broker may have acknowledged newer commits, so a coordinator without a session must not respond from its own state alone.
func TestCoordinatorWithoutASession(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newTestEnv(t, nil)
		defer w.close()
		log := &leasedLog{Log: w.log, confirms: make(chan func(error), 1)}
		w.log.Elect(1)
		w.c.Elected(0, 1, log)
		synctest.Wait()
		wantCode(t, "commit while fenced", w.commit("g", "t", 0, 1).code(), wire.NotCoordinator)
		log.confirmable.Store(true)
		wantCode(t, "commit", w.commit("g", "t", 0, 2).code(), wire.None)

		listed := make(chan *wire.ListGroupsResponse, 1)
		go func() { listed <- w.c.ListGroups(&wire.ListGroupsRequest{}) }()
		synctest.Wait()
		if len(listed) > 0 {
			t.Fatal("a read was answered before its confirmation")
		}
		(<-log.confirms)(nil)
		if resp := <-listed; len(resp.Groups) != 1 {
			t.Errorf("after the confirmation: %+v", resp)
		}
	})
}
