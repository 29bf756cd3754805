package backup

import (
	"context"
	"testing"
	"time"

	"github.com/brolga-io/brolga/internal/model/wire"
)

func TestTopicDeletedDuringTheUploadIsLeftOut(t *testing.T) {
	run(t, "", func(c *cluster) {
		c.both()
		c.create("uploaded", "", 1)
		c.produce("uploaded", "k=1")
		c.on("before upload", 1, do(func() {
			<-time.After(time.Millisecond) // for the uploads of broker 1
			c.brokers[1].lags.Store(true)
			c.apply(&wire.RemoveTopicRecord{TopicId: keyOf("b").TopicID}, &wire.RemoveTopicRecord{TopicId: keyOf("uploaded").TopicID})
		}))
		c.complete(1)
		c.expect("a", 0, 1, "k=1")
		c.expect("uploaded", 0, 1, "k=1")
		if c.newest().Image.TopicByName("b") != nil {
			t.Error("the backup has a topic without its records")
		}
	})
}

func TestTopicCreatedOnAnIdleBroker(t *testing.T) {
	run(t, "", func(c *cluster) {
		c.create("a", "", 1)
		c.on("before begin", -1, fail)
		c.complete(1)
		c.on("after begin", 1, do(func() {
			c.create("b", "", 2)
			c.produce("b", "k=1")
		}))
		c.complete(1)
		c.expect("b", 0, 1, "k=1")
	})
}

func TestFormerLeaderFinishesItsUpload(t *testing.T) {
	for truncateTo, want := range []struct {
		attempts int
		records  string
	}{{2, ""}, {1, "k=1"}} {
		run(t, "", func(c *cluster) {
			c.create("t", "", 2, 1)
			c.produce("t", "k=1")
			c.on(put(2, "data"), 1, do(func() {
				c.produce("t", "k=2")
				former := c.leader("t")
				c.elect("t", 1, 1)
				must(0, former.Log().TruncateTo(int64(truncateTo)))
			}))
			c.complete(want.attempts)
			c.expect("t", 0, int64(truncateTo), want.records)
		})
	}
}

func TestElectionFailsTheUploadOfUncommittedRecords(t *testing.T) {
	run(t, "", func(c *cluster) {
		c.both()
		c.create("t", "", 2, 1)
		c.elect("t", 2, 2, 1)
		c.produce("t", "k=1")
		c.elect("t", 2, 2, 1)
		c.on("before upload", 1, do(func() { c.elect("t", 2, 2) }))
		if j := c.complete(2); j.UploadedBytes != 3*c.leader("a").Log().Size() {
			t.Errorf("%d bytes were uploaded; the second attempt must reuse the finished uploads", j.UploadedBytes)
		}
	})
}

func TestElectionsDoNotUseUpTheAttempts(t *testing.T) {
	run(t, "", func(c *cluster) {
		c.both()
		c.on("after resume", 2*maxAttempts, do(func() { c.elect("b", 2, 2) }))
		c.complete(2*maxAttempts + 1)
		c.on("after resume", -1, do(func() { c.elect("b", 2, 2) }))
		c.incomplete("was not serving partition b-0")
	})
}

func TestAbortedUploadIsNoFailureOfTheStore(t *testing.T) {
	run(t, "", func(c *cluster) {
		c.both()
		b := c.brokers[2]
		c.on(put(2, "data"), -1, func() error {
			var s *session
			b.m.update(func() { s = b.m.session })
			s.abort(errInjected)
			return context.Cause(s.ctx) // as the real stores do
		})
		c.incomplete(errInjected.Error())
		if err := b.storage.Health().Err; err != nil {
			t.Error(err)
		}
	})
}
