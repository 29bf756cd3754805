package api

import (
	"errors"
	"os"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/brolga-io/brolga/internal/broker/group"
	"github.com/brolga-io/brolga/internal/broker/memory"
	"github.com/brolga-io/brolga/internal/broker/shard"
	"github.com/brolga-io/brolga/internal/broker/shard/shardtest"
	"github.com/brolga-io/brolga/internal/model/auth"
	"github.com/brolga-io/brolga/internal/model/quota"
	"github.com/brolga-io/brolga/internal/model/wire"
)

const (
	commitTimeout    = 5 * time.Second
	commitBatchBytes = 8 << 10
)

// withHeldCommits runs a test on a broker that has the topic "t" and coordinates all groups. The test must commit their log.
func withHeldCommits(t *testing.T, test func(t *testing.T, b *dataBroker, log *shardtest.Log)) {
	synctest.Test(t, func(t *testing.T) {
		b, log, runtime := newDataBroker(t), shardtest.NewLog(), shard.NewRuntime(nil)
		b.topic("t", 3)
		b.api.Groups = group.New(group.Options{
			Runtime: runtime, Partitions: func() int32 { return 1 }, MaxMessageBytes: func() int { return commitBatchBytes },
			Topics: func() group.Topics { return group.TopicsOf(b.now()) },
			Config: group.Config{
				OffsetCommitTimeoutMs: commitTimeout.Milliseconds(), OffsetsRetentionCheckIntervalMs: 600_000, OffsetMetadataMaxBytes: 4096,
			},
		})
		t.Cleanup(func() {
			b.api.Groups.Close()
			runtime.Close()
		})

		log.Elect(1)
		b.api.Groups.Elected(0, 1, log)
		synctest.Wait()
		log.Hold()
		test(t, b, log)
	})
}

func topicCommit(topic string, offset int64, partitions ...int32) wire.OffsetCommitRequestTopic {
	commit := wire.OffsetCommitRequestTopic{Name: topic, TopicId: topicID(topic)}
	for _, number := range partitions {
		commit.Partitions = append(commit.Partitions, wire.OffsetCommitRequestPartition{PartitionIndex: number, CommittedOffset: offset})
	}
	return commit
}

func commitOf(topics ...wire.OffsetCommitRequestTopic) *wire.OffsetCommitRequest {
	return &wire.OffsetCommitRequest{GroupId: "g", GenerationIdOrMemberEpoch: -1, RetentionTimeMs: -1, Topics: topics}
}

// commitFrames encodes commits of the offsets 1 to n for partition 0 of "t".
func (c *client) commitFrames(n int) (frames []byte) {
	for i := range n {
		frames = append(frames, c.encode(commitOf(topicCommit("t", int64(i+1), 0)), 9)...)
	}
	return frames
}

// sendAndSettle sends bytes, and waits until the broker has done all that it can.
func (c *client) sendAndSettle(b []byte) {
	c.write(b)
	synctest.Wait()
}

// readCommit returns the correlation ID of the next response, and the names of its error codes.
func (c *client) readCommit(version int16) (id int32, codes string) {
	c.t.Helper()
	var resp wire.OffsetCommitResponse
	id = c.readResponse(&resp, wire.APIKeyOffsetCommit, version)

	var names []string
	for _, topic := range resp.Topics {
		for _, p := range topic.Partitions {
			names = append(names, p.ErrorCode.Name())
		}
	}
	return id, strings.Join(names, " ")
}

// mustConfirm reads the responses to the requests first to last, which are successful commits of one partition.
func (c *client) mustConfirm(first, last int32) {
	c.t.Helper()
	for want := first; want <= last; want++ {
		id, codes := c.readCommit(9)
		requireEqual(c.t, id, want, "correlation ID")
		requireEqual(c.t, codes, "NONE", "error of commit %d", id)
	}
}

func (c *client) mustHaveNoResponse() {
	c.t.Helper()
	_ = c.c.SetReadDeadline(time.Now().Add(time.Millisecond)) // fails only on a closed pipe, which the read reports
	if n, err := c.c.Read(make([]byte, 1)); !errors.Is(err, os.ErrDeadlineExceeded) {
		c.t.Fatalf("read %d bytes, err %v; want no response yet", n, err)
	}
	_ = c.c.SetReadDeadline(time.Time{})
}

func TestCommitsShareASyncAndAreConfirmedOnlyAfterIt(t *testing.T) {
	t.Parallel()
	withHeldCommits(t, func(t *testing.T, b *dataBroker, log *shardtest.Log) {
		c := b.client()
		c.sendAndSettle(c.commitFrames(200))
		for sent := int64(201); sent <= 400; sent++ { // as with TLS, where a read returns one record
			c.sendAndSettle(c.commitFrames(1))
			requireEqual(t, log.End(), sent, "offsets that wait for one sync")
		}
		c.mustHaveNoResponse()

		log.CommitTo(150)
		c.mustConfirm(1, 150)
		c.mustHaveNoResponse()

		log.Release()
		c.mustConfirm(151, 400)
	})
}

func TestRequestsAfterPipelinedCommitsKeepTheirOrder(t *testing.T) {
	t.Parallel()
	withHeldCommits(t, func(t *testing.T, b *dataBroker, log *shardtest.Log) {
		c := b.client()
		frames := c.commitFrames(2)
		frames = append(frames, c.encode(produceTo("t", 0, acksOne, records("v")), 12)...)
		frames = append(frames, c.commitFrames(5)...)
		frames = append(frames, c.encode(&wire.OffsetFetchRequest{GroupId: "g"}, 7)...)
		frames = append(frames, c.commitFrames(1)...)
		c.sendAndSettle(frames)
		requireEqual(t, log.End(), 7, "offsets appended before the OffsetFetch is served")
		c.mustHaveNoResponse()

		log.Release()
		c.mustConfirm(1, 2)
		expectEqual(t, c.readResponse(&wire.ProduceResponse{}, wire.APIKeyProduce, 12), 3, "correlation ID of the Produce")
		c.mustConfirm(4, 8)
		var fetched wire.OffsetFetchResponse
		c.readResponse(&fetched, wire.APIKeyOffsetFetch, 7)
		expectEqual(t, fetched.Topics[0].Partitions[0].CommittedOffset, 5, "fetched offset")
		c.mustConfirm(10, 10)
	})
}

func TestPipelinedCommitReportsItsOutcomeInEveryVersion(t *testing.T) {
	t.Parallel()
	outcomes := []struct {
		end  func(b *dataBroker, log *shardtest.Log)
		want string // for the partitions that reach the coordinator
	}{
		{func(_ *dataBroker, log *shardtest.Log) { log.Release() }, "NONE"},
		{func(b *dataBroker, _ *shardtest.Log) { b.api.Groups.Resigned(0) }, "NOT_COORDINATOR"},
		{func(*dataBroker, *shardtest.Log) { <-time.After(commitTimeout) }, "COORDINATOR_NOT_AVAILABLE"},
	}
	for version := int16(2); version <= 10; version++ {
		for _, outcome := range outcomes {
			withHeldCommits(t, func(t *testing.T, b *dataBroker, log *shardtest.Log) {
				b.topic("u", 1)
				b.topic("denied", 1)
				b.api.Authorizer = &auth.Authorizer{}
				b.apply(allow(1, int8(auth.Group), "g", auth.Read))
				b.apply(allow(2, int8(auth.Topic), "t", auth.Read), allow(3, int8(auth.Topic), "u", auth.Read))

				c := b.client()
				req := commitOf(topicCommit("t", 1, 0, 9, 2), topicCommit("u", 1, 0), topicCommit("denied", 1, 0))
				c.sendAndSettle(append(c.encode(req, version), c.encode(req, version)...))
				requireEqual(t, log.End(), 6, "version %d: appended offsets", version)

				outcome.end(b, log)
				want := strings.ReplaceAll("* UNKNOWN_TOPIC_OR_PARTITION * * TOPIC_AUTHORIZATION_FAILED", "*", outcome.want)
				for range 2 {
					_, codes := c.readCommit(version)
					expectEqual(t, codes, want, "version %d: errors", version)
				}
			})
		}
	}
}

// A rejection may be based on records that are not committed yet, so it waits for them, but without blocking its connection.
func TestRejectedCommitsArePipelinedToo(t *testing.T) {
	t.Parallel()
	for _, want := range []string{"ILLEGAL_GENERATION", "NOT_COORDINATOR"} {
		withHeldCommits(t, func(t *testing.T, b *dataBroker, log *shardtest.Log) {
			other, c := b.client(), b.client()
			other.sendAndSettle(other.commitFrames(1))
			stale := commitOf(topicCommit("t", 1, 0))
			stale.GroupId, stale.GenerationIdOrMemberEpoch = "missing", 3
			c.sendAndSettle(append(c.encode(stale, 8), c.commitFrames(1)...))
			expectEqual(t, log.End(), 2, "appended offsets")
			c.mustHaveNoResponse()

			if want == "NOT_COORDINATOR" {
				b.api.Groups.Resigned(0)
			} else {
				log.Release()
			}
			_, codes := c.readCommit(8)
			expectEqual(t, codes, want, "error")
		})
	}
}

func TestCommitOfSeveralBatchesDelaysNoEarlierResponse(t *testing.T) {
	t.Parallel()
	withHeldCommits(t, func(t *testing.T, b *dataBroker, log *shardtest.Log) {
		large := topicCommit("t", 1, 0, 1, 2)
		for i := range large.Partitions {
			large.Partitions[i].CommittedMetadata = new(strings.Repeat("x", commitBatchBytes/3))
		}
		c := b.client()
		c.sendAndSettle(append(c.commitFrames(1), c.encode(commitOf(large), 9)...))

		log.CommitTo(log.End())
		c.mustConfirm(1, 1)
		c.mustHaveNoResponse()

		log.Release()
		_, codes := c.readCommit(9)
		expectEqual(t, codes, "NONE NONE NONE", "errors")
	})
}

func TestWaitingCommitsAreLimitedAndCharged(t *testing.T) {
	t.Parallel()
	withHeldCommits(t, func(t *testing.T, b *dataBroker, log *shardtest.Log) {
		account := b.accounts.Open(memory.Owner{}, nil).Account()
		c := b.client()
		c.sendAndSettle(c.commitFrames(3 * maxWaitingCommits))
		expectEqual(t, log.End(), maxWaitingCommits, "commits accepted without a response")
		if got, least := account.Requests(), int64(maxWaitingCommits*pendingCommitBytes); got < least {
			t.Errorf("%d bytes are charged, want at least %d", got, least)
		}

		log.Release()
		c.mustConfirm(1, 3*maxWaitingCommits)
		c.c.Close()
		synctest.Wait()
		expectEqual(t, account.Requests(), 0, "bytes charged afterwards")
	})
}

func TestCommitsOfAClosedConnectionReleaseTheirMemory(t *testing.T) {
	t.Parallel()
	withHeldCommits(t, func(t *testing.T, b *dataBroker, log *shardtest.Log) {
		account := b.accounts.Open(memory.Owner{}, nil).Account()
		c := b.client()
		c.sendAndSettle(c.commitFrames(10))
		c.c.Close()
		synctest.Wait()

		log.Release()
		synctest.Wait()
		expectEqual(t, account.Requests(), 0, "bytes charged")
	})
}

func TestCommitsSucceedOneAtATimeWithoutMemory(t *testing.T) {
	t.Parallel()
	withHeldCommits(t, func(t *testing.T, b *dataBroker, log *shardtest.Log) {
		c := b.client()
		synctest.Wait()
		defer b.exhaust(0)()

		c.write(c.commitFrames(3))
		for id := int32(1); id <= 3; id++ {
			synctest.Wait()
			requireEqual(t, log.End(), int64(id), "appended offsets")
			log.CommitTo(log.End())
			c.mustConfirm(id, id)
		}
	})
}

func TestPipelinedCommitsCannotEvadeTheRequestQuota(t *testing.T) {
	t.Parallel()
	withHeldCommits(t, func(t *testing.T, b *dataBroker, log *shardtest.Log) {
		b.enableQuotas()
		b.setQuota(quota.Request, 0.1) // 1 ms per second
		c := b.client()
		c.sendAndSettle(c.commitFrames(500))

		accepted := log.End()
		if most := int64(12 * time.Millisecond / delegatedPerRequest); accepted > most {
			t.Fatalf("%d commits were accepted at once, want at most %d", accepted, most)
		}
		log.Release()
		c.mustConfirm(1, int32(accepted)-1)
		var last wire.OffsetCommitResponse
		if c.readResponse(&last, wire.APIKeyOffsetCommit, 9); last.ThrottleTimeMs == 0 {
			t.Error("the last accepted commit has no throttle time")
		}
	})
}

func TestPipelinedCommitsAreMeasuredOnce(t *testing.T) {
	t.Parallel()
	withHeldCommits(t, func(t *testing.T, b *dataBroker, log *shardtest.Log) {
		c := b.client()
		c.sendAndSettle(c.commitFrames(3))
		<-time.After(time.Second)
		log.CommitTo(2)
		c.mustConfirm(1, 2)
		b.api.Groups.Resigned(0)
		c.readCommit(9)
		c.write(c.commitFrames(1)) // this one fails at once
		c.readCommit(9)
		synctest.Wait()

		measured := b.api.Metrics.API("OffsetCommit")
		expectEqual(t, measured.Version(9).Requests.Value(), 4, "requests")
		expectEqual(t, measured.Error("NONE").Value(), 2, "successes")
		expectEqual(t, measured.Error("NOT_COORDINATOR").Value(), 2, "failures")
		expectEqual(t, measured.Local.Count(), 4, "local times")
		expectEqual(t, measured.Remote.Count(), 4, "remote times")
		expectEqual(t, measured.Total.Count(), 4, "total times")
		expectEqual(t, measured.Remote.Sum(), 3*time.Second, "sum of the remote times")
	})
}
