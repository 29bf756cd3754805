package main

import (
	"bufio"
	"context"
	"fmt"
	"os"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brolga-io/brolga/test/fault/torture/cluster"
	"github.com/brolga-io/brolga/test/framework/history"
)

// runAudit consumes the kept topic from the beginning and verifies each record once it is auditAge old.
func (r *run) runAudit(ctx context.Context) error {
	client, err := kgo.NewClient(kgo.SeedBrokers(r.cluster.Addresses()...), kgo.ConsumeTopics(keptTopic),
		kgo.ConsumeResetOffset(kgo.NewOffset().AtStart()), kgo.FetchMaxPartitionBytes(64<<10))
	if err != nil {
		return err
	}
	defer client.Close()
	for ctx.Err() == nil {
		client.PollRecords(ctx, 100).EachRecord(func(record *kgo.Record) {
			select {
			case <-ctx.Done():
			case <-time.After(time.Until(record.Timestamp.Add(auditAge))):
				r.ledger.audit(position{record.Partition, record.Offset}, unpadded(record.Value))
			}
		})
	}
	return nil
}

// readKept returns every record of the kept topic.
func (r *run) readKept(ctx context.Context) (map[position]string, error) {
	found := map[position]string{}
	err := r.readAll(ctx, keptTopic, func(record *kgo.Record) {
		found[position{record.Partition, record.Offset}] = unpadded(record.Value)
	})
	return found, err
}

// readKeys returns the last value of each key of the compacted topic.
func (r *run) readKeys(ctx context.Context) (map[string]string, error) {
	found := map[string]string{}
	err := r.readAll(ctx, keyedTopic, func(record *kgo.Record) {
		if record.Value == nil {
			delete(found, string(record.Key))
			return
		}
		found[string(record.Key)] = unpadded(record.Value)
	})
	return found, err
}

// readAll reads a topic from start to end.
func (r *run) readAll(ctx context.Context, topic string, each func(*kgo.Record)) error {
	ends, err := kadm.NewClient(r.client).ListEndOffsets(ctx, topic)
	if err == nil {
		err = ends.Error()
	}
	if err != nil {
		return err
	}
	open := map[int32]int64{}
	ends.Each(func(o kadm.ListedOffset) {
		if o.Offset > 0 {
			open[o.Partition] = o.Offset
		}
	})
	client, err := kgo.NewClient(kgo.SeedBrokers(r.cluster.Addresses()...), kgo.ConsumeTopics(topic), kgo.KeepControlRecords(),
		kgo.ConsumeResetOffset(kgo.NewOffset().AtStart()), kgo.KeepRetryableFetchErrors())
	if err != nil {
		return err
	}
	defer client.Close()
	for len(open) > 0 {
		fetches := client.PollFetches(ctx)
		if ctx.Err() != nil {
			return fmt.Errorf("%w: end offsets %v were not reached", ctx.Err(), open)
		}
		fetches.EachRecord(func(record *kgo.Record) {
			if !record.Attrs.IsControl() {
				each(record)
			}
			if end, ok := open[record.Partition]; ok && record.Offset >= end-1 {
				delete(open, record.Partition)
			}
		})
	}
	return nil
}

// readLog reports lines in the node's log that indicate a serious error.
func (r *run) readLog(n *cluster.Node) error {
	file, err := os.Open(n.LogFile())
	if err != nil {
		return err
	}
	defer file.Close()
	lines := bufio.NewScanner(file)
	lines.Buffer(nil, 4<<20)
	found := 0
	for lines.Scan() {
		if history.IndicatesBug(lines.Text()) || strings.Contains(lines.Text(), "FATAL") {
			if found++; found <= 3 {
				r.problem("node %d logged: %s", n.ID, lines.Text())
			}
		}
		if strings.Contains(lines.Text(), "] ERROR ") {
			r.errorLines[n.ID] = append(r.errorLines[n.ID], lines.Text())
		}
	}
	return lines.Err()
}
