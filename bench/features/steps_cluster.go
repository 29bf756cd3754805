package features

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brolga-io/brolga/bench/brokers"
)

// names expands a name for each $I.
func (t *trial) names(name string) []string {
	names := make([]string, t.size)
	for i := range names {
		t.variables["I"] = strconv.Itoa(i)
		names[i] = t.expand(name)
	}
	return names
}

// createTopics creates a topic of one partition for each $I.
func createTopics(name string) step {
	return func(t *trial) error {
		for names := range slices.Chunk(t.names(name), 500) {
			created, err := t.admin.CreateTopics(t.ctx, 1, -1, nil, names...)
			if err := cmp.Or(err, created.Error()); err != nil {
				return err
			}
		}
		return nil
	}
}

// produceEach writes an order for each $I, to the topic of that name.
func produceEach(name string) step {
	return func(t *trial) error {
		var records []*kgo.Record
		for i, topic := range t.names(name) {
			records = append(records, &kgo.Record{Topic: topic, Key: fmt.Append(nil, i), Value: order(t.random, i, 0)})
		}
		return t.client.ProduceSync(t.ctx, records...).FirstErr()
	}
}

// createGroups creates a group for each $I, which has committed the end of the topic.
func createGroups(name, topic string) step {
	return func(t *trial) error {
		ends, err := t.admin.ListEndOffsets(t.ctx, topic)
		if err := cmp.Or(err, ends.Error()); err != nil {
			return err
		}
		for _, group := range t.names(name) {
			if err := t.admin.CommitAllOffsets(t.ctx, group, ends.Offsets()); err != nil {
				return err
			}
		}
		return nil
	}
}

// holds checks the number of records in a topic.
func holds(topic string, want amount) step {
	return func(t *trial) error {
		name := t.expand(topic)
		starts, startErr := t.admin.ListStartOffsets(t.ctx, name)
		ends, endErr := t.admin.ListEndOffsets(t.ctx, name)
		if err := cmp.Or(startErr, endErr, starts.Error(), ends.Error()); err != nil {
			return err
		}

		var got int64
		ends.Each(func(end kadm.ListedOffset) { got += end.Offset - starts[name][end.Partition].Offset })
		if got != int64(want(t.size)) {
			return fmt.Errorf("topic %s has %d records, want %d", name, got, want(t.size))
		}
		return nil
	}
}

// hasRead checks the sum of a group's committed offsets.
func hasRead(group string, want amount) step {
	return func(t *trial) error {
		offsets, err := t.admin.FetchOffsets(t.ctx, t.expand(group))
		if err := cmp.Or(err, offsets.Error()); err != nil {
			return err
		}

		var got int64
		offsets.Each(func(o kadm.OffsetResponse) { got += o.At })
		if len(offsets) == 0 || got != int64(want(t.size)) {
			return fmt.Errorf("group %s has committed %d records of %d topics, want %d", t.expand(group), got, len(offsets), want(t.size))
		}
		return nil
	}
}

// startSource starts a single broker at $SOURCE, for mirrors to copy. Its CPU time is not counted.
func startSource(t *trial) (err error) {
	kind := brokers.Brolga(t.config.Brolga, brokers.Fsync).
		With("schema.registry.listener=none", "http.proxy.listener=none", "tables.listener=none", t.expand("tables.url=file://$HOME/unused"))
	if t.source, err = kind.Start(t.dir); err != nil {
		return err
	}
	t.variables["SOURCE"] = t.source.Addr
	return t.source.AwaitReady()
}
