package shard_test

import (
	"errors"
	"maps"
	"strconv"
	"testing"

	"github.com/brolga-io/brolga/internal/broker/shard"
	"github.com/brolga-io/brolga/internal/broker/shard/shardtest"
)

// tally is a machine with a sum for each key.
type tally struct {
	sums     map[string]int
	loads    int
	unloads  []error
	replayed int
	onLoaded func()
	onReplay func(offset int64) error
}

func newTally() *tally { return &tally{sums: map[string]int{}} }

func (m *tally) Replay(offset int64, r shard.Record) error {
	if m.onReplay != nil {
		if err := m.onReplay(offset); err != nil {
			return err
		}
	}
	n, err := strconv.Atoi(string(r.Value))
	if err != nil {
		return err
	}
	m.sums[string(r.Key)] += n
	m.replayed++
	return nil
}

func (m *tally) Loaded(int64) {
	m.loads++
	if m.onLoaded != nil {
		m.onLoaded()
	}
}

func (m *tally) Unloaded(err error) {
	m.sums = map[string]int{}
	m.unloads = append(m.unloads, err)
}

func (m *tally) Snapshot() any { return maps.Clone(m.sums) }

func add(key string, n int) []shard.Record {
	return []shard.Record{{Key: []byte(key), Value: []byte(strconv.Itoa(n))}}
}

// fixture is a shard with an in-memory log.
type fixture struct {
	t       *testing.T
	rt      *shard.Runtime
	log     *shardtest.Log
	machine *tally
	shard   *shard.Shard
}

// newFixture returns a shard that leads in epoch 1.
func newFixture(t *testing.T) *fixture {
	f := newFollower(t, shardtest.NewLog(), nil)
	f.lead(1)
	return f
}

func newFollower(t *testing.T, log *shardtest.Log, as shard.Log) *fixture {
	if as == nil {
		as = log
	}
	f := &fixture{t: t, rt: shard.NewRuntime(nil), log: log, machine: newTally()}
	f.shard = shard.New(f.rt, shard.Options{Log: as, Machine: f.machine})
	t.Cleanup(func() {
		f.shard.Close()
		f.rt.Close()
	})
	return f
}

// lead elects the shard and waits until it accepts decisions.
func (f *fixture) lead(epoch int32) {
	f.t.Helper()
	f.log.Elect(epoch)
	f.shard.Lead(epoch)
	f.checkIdle()
}

// checkIdle waits until the shard has loaded its state, or rejects decisions for another
// reason.
func (f *fixture) checkIdle() {
	f.t.Helper()
	for {
		reached := make(chan error, 1)
		f.shard.Submit(
			func(int64) shard.Result { reached <- nil; return shard.Result{} },
			func(err error) { reached <- err })
		if err := <-reached; !errors.Is(err, shard.ErrLoading) {
			return
		}
	}
}

// write submits an addition. Its result is sent to the channel.
func (f *fixture) write(key string, n int) chan error {
	result := make(chan error, 1)
	f.shard.Submit(func(int64) shard.Result {
		return shard.Result{Records: add(key, n), Done: func(err error) { result <- err }}
	}, func(err error) { result <- err })
	return result
}

// submitRead submits a read of a sum. The value is set when the response arrives.
func (f *fixture) submitRead(key string) (value *int, result chan error) {
	value, result = new(int), make(chan error, 1)
	f.shard.Submit(func(int64) shard.Result {
		*value = f.machine.sums[key]
		return shard.Result{Done: func(err error) { result <- err }}
	}, func(err error) { result <- err })
	return value, result
}

// flush waits until the loop has processed everything submitted so far.
func (f *fixture) flush() {
	passed := make(chan struct{})
	f.shard.Submit(func(int64) shard.Result { close(passed); return shard.Result{} },
		func(error) { close(passed) })
	<-passed
}

func pending(t *testing.T, result chan error) {
	t.Helper()
	select {
	case err := <-result:
		t.Fatalf("responded (%v) before the commit", err)
	default:
	}
}

func responded(t *testing.T, result chan error, want error) {
	t.Helper()
	if err := <-result; !errors.Is(err, want) {
		t.Fatalf("got %v, want %v", err, want)
	}
}
