package controller

import (
	"errors"
	"testing"

	"github.com/brolga-io/brolga/internal/broker/shard"
	"github.com/brolga-io/brolga/internal/model/wire"
)

func oneTopic(name string) *wire.CreateTopicsRequest {
	return &wire.CreateTopicsRequest{Topics: []newTopic{{Name: name, NumPartitions: 1, ReplicationFactor: 1}}}
}

func TestNotTheController(t *testing.T) {
	f := newFixture(t)
	f.start(1)
	f.c.Resign()
	_, err := f.c.CreateTopics(Caller{}, oneTopic("t"))
	if !errors.Is(err, wire.NotController) || !errors.Is(err, shard.ErrNotLeader) {
		t.Fatalf("err = %v", err)
	}
}

// If the log rejects the append, nothing changes and the client gets an error.
func TestRejectedAppend(t *testing.T) {
	f := newFixture(t)
	f.start(1)
	for rejectErr, want := range map[error]wire.ErrorCode{
		shard.ErrNotLeader: wire.NotController, shard.ErrStaleEpoch: wire.NotController, shard.ErrStorage: wire.KafkaStorageError,
		shard.ErrTooLarge: wire.PolicyViolation, // not retriable
	} {
		f.log.FailAppends(rejectErr)
		if _, err := f.c.CreateTopics(Caller{}, oneTopic("t")); !errors.Is(err, want) {
			t.Errorf("%v: err = %v, want %v", rejectErr, err, want.Name())
		}
		f.log.FailAppends(nil)
		if f.image().TopicByName("t") != nil {
			t.Fatal("the topic exists")
		}
	}
	f.check()
}

// If leadership is lost before the commit, the topic may or may not exist, and the error code must reflect that.
func TestUnknownOutcome(t *testing.T) {
	f := newFixture(t)
	f.start(1)
	f.log.Hold()
	result := make(chan error, 1)
	go func() {
		_, err := f.c.CreateTopics(Caller{}, oneTopic("t"))
		result <- err
	}()
	for end := f.log.End(); f.log.End() == end; {
		// Spin until the records have been appended.
	}
	select {
	case err := <-result:
		t.Fatalf("responded before the commit: %v", err)
	default:
	}
	f.c.Resign()
	if err := <-result; !errors.Is(err, wire.RequestTimedOut) || !errors.Is(err, shard.ErrUnknownOutcome) {
		t.Fatalf("err = %v", err)
	}
}

// A response that depends on a topic created by an earlier request is delayed until that topic is committed.
func TestResponseWaitsForUncommittedDependency(t *testing.T) {
	f := newFixture(t)
	f.start(1)
	f.log.Hold()
	first, second := make(chan string, 1), make(chan string, 1)
	send := func(to chan string) {
		resp, err := f.c.CreateTopics(Caller{}, oneTopic("t"))
		if err != nil {
			to <- err.Error()
			return
		}
		to <- resp.Topics[0].ErrorCode.Name()
	}
	end := f.log.End()
	go send(first)
	for f.log.End() == end {
		// Spin until the records have been appended.
	}
	go send(second)
	select {
	case got := <-second:
		t.Fatalf("responded with %s before the commit", got)
	default:
	}
	f.log.Release()
	if a, b := <-first, <-second; a != "NONE" || b != "TOPIC_ALREADY_EXISTS" {
		t.Fatalf("%s and %s", a, b)
	}
}

// A controller that cannot read its log does not become active.
func TestDamagedLog(t *testing.T) {
	f := newFixture(t)
	f.start(1)
	f.c.Resign()
	damage := errors.New("bad sector")
	f.log.HookReads(func(offset int64) error {
		if offset == 3 {
			return damage
		}
		return nil
	})
	f.c.Lead(2)
	for {
		_, err := f.c.CreateTopics(Caller{}, oneTopic("t"))
		if errors.Is(err, shard.ErrLoading) {
			continue
		}
		if !errors.Is(err, wire.NotController) || !errors.Is(err, damage) {
			t.Fatalf("err = %v", err)
		}
		return
	}
}
