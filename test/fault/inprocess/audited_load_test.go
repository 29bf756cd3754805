package inprocess

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
	"github.com/twmb/franz-go/pkg/kversion"

	"github.com/brolga-io/brolga/internal/model/batch"
)

// The topics of an auditedLoad. The compacted one has gaps but no tombstones. The records of the trimmed one are deleted once they
// have been read, so its logs are often empty.
const (
	plainTopic     = "plain"
	compactedTopic = "compacted"
	trimmedTopic   = "trimmed"

	partitionsPerTopic = 3
)

var auditedTopics = []string{plainTopic, compactedTopic, trimmedTopic}

type topicPartition struct {
	topic     string
	partition int32
}

func (tp topicPartition) String() string { return fmt.Sprintf("%s-%d", tp.topic, tp.partition) }

func auditedPartitions() (all []topicPartition) {
	for _, topic := range auditedTopics {
		for p := range int32(partitionsPerTopic) {
			all = append(all, topicPartition{topic, p})
		}
	}
	return all
}

// position is the place of a record.
type position struct {
	topicPartition
	offset int64
}

// acknowledgment is a broker's response to one record.
type acknowledgment struct {
	position
	value  string
	broker int32
	acks   int16
	at     time.Duration
}

// auditedLoad writes with acks=1 and acks=all. Unlike a Workload, it records which broker has acknowledged each record, so it sends
// every request to every broker and never retries.
type auditedLoad struct {
	c         *Cluster
	admin     *kadm.Client
	producers map[int16]*kgo.Client // by acks
	reader    *kgo.Client
	next      map[topicPartition]int64 // the reader's position
	read      map[position]string
	sequence  atomic.Int64

	mu       sync.Mutex
	new      []acknowledgment // since the last call of verifyNew
	verified []acknowledgment
	excused  int
}

func newAuditedLoad(c *Cluster) *auditedLoad {
	c.CreateTopic(plainTopic, partitionsPerTopic, "segment.ms=20000")
	c.CreateTopic(compactedTopic, partitionsPerTopic, "cleanup.policy=compact", "segment.ms=2000", "min.cleanable.dirty.ratio=0")
	c.CreateTopic(trimmedTopic, partitionsPerTopic)
	byName := kgo.MaxVersions(kversion.V3_8_0()) // versions that identify topics by name
	return &auditedLoad{
		c: c, admin: c.Admin(byName), next: map[topicPartition]int64{}, read: map[position]string{},
		reader: c.Client(kgo.ConsumeTopics(auditedTopics...), kgo.FetchMaxWait(time.Second)),
		producers: map[int16]*kgo.Client{
			1:  c.Client(byName, kgo.DisableIdempotentWrite(), kgo.RequiredAcks(kgo.LeaderAck())),
			-1: c.Client(byName, kgo.ProduceRequestTimeout(2*time.Second)),
		},
	}
}

func (a *auditedLoad) String() string {
	return fmt.Sprintf("%d acknowledged records kept; %d lost with their leader after acks=1", len(a.verified), a.excused)
}

// start writes until stop is called. Some partitions stay idle, and in some compaction will remove every record.
func (a *auditedLoad) start() (stop func()) {
	var active []topicPartition
	supersede := map[topicPartition]bool{}
	for _, tp := range auditedPartitions() {
		if tp.topic == plainTopic || a.c.rng.IntN(3) > 0 {
			active = append(active, tp)
		}
		supersede[tp] = tp.topic == compactedTopic && a.c.rng.IntN(2) == 0
	}
	ctx, cancel := context.WithCancel(context.Background())
	var running sync.WaitGroup
	for acks, client := range a.producers {
		for i, broker := range client.SeedBrokers() {
			running.Go(func() {
				for ctx.Err() == nil {
					a.produce(broker, a.c.Members[i].ID, acks, active, supersede)
					time.Sleep(time.Duration(40*slowdown()+i) * time.Millisecond)
				}
			})
		}
	}
	return func() {
		cancel()
		running.Wait()
	}
}

// produce sends one record to each of the partitions. The broker rejects those that it does not lead.
func (a *auditedLoad) produce(broker *kgo.Broker, id int32, acks int16, partitions []topicPartition, supersede map[topicPartition]bool) {
	value := fmt.Sprint(a.sequence.Add(1))
	req := kmsg.NewPtrProduceRequest()
	for _, tp := range partitions {
		key := value
		if supersede[tp] {
			key = "superseded"
		}
		b := batch.NewBuilder(batch.NoProducer())
		b.Append(time.Now().UnixMilli(), []byte(key), []byte(value))
		req.Topics = append(req.Topics, kmsg.ProduceRequestTopic{Topic: tp.topic,
			Partitions: []kmsg.ProduceRequestTopicPartition{{Partition: tp.partition, Records: b.Build(nil)}}})
	}
	ctx, cancel := context.WithTimeout(context.Background(), 3*time.Second)
	defer cancel()
	resp, err := req.RequestWith(ctx, broker)
	if err != nil {
		return
	}
	a.mu.Lock()
	defer a.mu.Unlock()
	for _, t := range resp.Topics {
		for _, p := range t.Partitions {
			if tp := (topicPartition{t.Topic, p.Partition}); p.ErrorCode == 0 && !supersede[tp] {
				a.new = append(a.new, acknowledgment{position{tp, p.BaseOffset}, value, id, acks, a.c.now()})
			}
		}
	}
}

// acknowledgedSince reports whether a record of the partition has been acknowledged since the given time.
func (a *auditedLoad) acknowledgedSince(since time.Duration, tp topicPartition, acks int16) bool {
	a.mu.Lock()
	defer a.mu.Unlock()
	return slices.ContainsFunc(a.new, func(ack acknowledgment) bool { return ack.at >= since && ack.topicPartition == tp && ack.acks == acks })
}

// verifyNew checks the records since the last call, commits the reader's position, and empties the trimmed topic.
func (a *auditedLoad) verifyNew(mayBeLost func(acknowledgment) bool) error {
	time.Sleep(time.Second) // the last records have yet to be committed
	ends := a.endOffsets()
	if err := readTo(a.reader, ends, a.next, a.read); err != nil {
		return err
	}
	var lost []acknowledgment
	for _, ack := range a.new {
		switch {
		case a.read[ack.position] == ack.value:
			a.verified = append(a.verified, ack)
		case mayBeLost(ack):
			a.excused++
		default:
			lost = append(lost, ack)
		}
	}
	if len(lost) > 0 {
		first := lost[0]
		return fmt.Errorf("%d of %d records were lost, first offset %d of %s, which broker %d acknowledged at %v with acks=%d",
			len(lost), len(a.new), first.offset, first.topicPartition, first.broker, first.at, first.acks)
	}
	if len(a.new) == 0 {
		return errors.New("no record was acknowledged")
	}
	a.new = nil
	a.c.Within(formTimeout, "the commit and the deletion", func() error {
		ctx, cancel := context.WithTimeout(context.Background(), 5*time.Second)
		defer cancel()
		deleted, err := a.admin.DeleteRecords(ctx, kadm.Offsets{trimmedTopic: ends[trimmedTopic]})
		return errors.Join(err, deleted.Error(), a.admin.CommitAllOffsets(ctx, groupName, ends))
	})
	return nil
}

// verifyAll checks that the records that verifyNew has found still exist.
func (a *auditedLoad) verifyAll() error {
	ends, read := a.endOffsets(), map[position]string{}
	maps.DeleteFunc(ends, func(topic string, _ map[int32]kadm.Offset) bool { return topic == trimmedTopic })
	if err := readTo(a.c.Client(kgo.ConsumeTopics(plainTopic, compactedTopic)), ends, map[topicPartition]int64{}, read); err != nil {
		return err
	}
	for _, ack := range a.verified {
		if ack.topic != trimmedTopic && read[ack.position] != ack.value {
			return fmt.Errorf("offset %d of %s has changed from %q to %q", ack.offset, ack.topicPartition, ack.value, read[ack.position])
		}
	}
	return nil
}

func (a *auditedLoad) endOffsets() (ends kadm.Offsets) {
	a.c.Within(formTimeout, "the end offsets", func() error {
		ctx, cancel := context.WithTimeout(context.Background(), 5*time.Second)
		defer cancel()
		listed, err := a.admin.ListEndOffsets(ctx, auditedTopics...)
		ends = listed.Offsets()
		return errors.Join(err, listed.Error())
	})
	return ends
}

// readTo adds records to read until next has reached the end offsets.
func readTo(client *kgo.Client, ends kadm.Offsets, next map[topicPartition]int64, read map[position]string) error {
	ctx, cancel := context.WithTimeout(context.Background(), healTimeout)
	defer cancel()
	for _, end := range ends.Sorted() {
		for tp := (topicPartition{end.Topic, end.Partition}); next[tp] < end.At; {
			fetches := client.PollFetches(ctx)
			if ctx.Err() != nil {
				return fmt.Errorf("the reader reached offset %d of %s, but it ends at %d", next[tp], tp, end.At)
			}
			fetches.EachRecord(func(r *kgo.Record) {
				at := position{topicPartition{r.Topic, r.Partition}, r.Offset}
				read[at], next[at.topicPartition] = string(r.Value), r.Offset+1
			})
		}
	}
	return nil
}
