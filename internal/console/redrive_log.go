package console

import (
	"context"
	"errors"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/brolga-io/brolga/internal/console/deadletter"
	"github.com/brolga-io/brolga/internal/console/sampler"
)

// redriveLog tracks which records of a dead letter topic have been redriven. It is stored as the committed offsets
// of a group without members, so all consoles share it.
type redriveLog struct {
	k     *cluster
	topic string
	at    map[int32]*deadletter.Offsets
	dirty map[int32]bool
	whole bool // false if the offset metadata had to be truncated
}

// redriveGroup returns the name of the group that stores a topic's redrive progress.
func redriveGroup(topic string) string { return sampler.RedriveGroupPrefix + topic }

// loadRedriveLog fetches the redrive progress of the partitions in bounds.
func (k *cluster) loadRedriveLog(ctx context.Context, topic string, bounds map[int32]sampler.Bounds) (*redriveLog, error) {
	m := &redriveLog{k: k, topic: topic, at: map[int32]*deadletter.Offsets{}, dirty: map[int32]bool{}, whole: true}
	responses, err := k.Admin.FetchOffsets(ctx, redriveGroup(topic))
	if err != nil && !errors.Is(err, kerr.GroupIDNotFound) {
		return m.startAt(bounds), err
	}
	for partition := range bounds {
		if o, ok := responses.Lookup(topic, partition); ok && o.Err == nil && o.At >= 0 {
			m.at[partition] = deadletter.ParseOffsets(o.At, o.Metadata)
		}
	}
	return m.startAt(bounds), responses.Error()
}

func (m *redriveLog) startAt(bounds map[int32]sampler.Bounds) *redriveLog {
	for partition, b := range bounds {
		o := m.at[partition]
		if o == nil {
			o = &deadletter.Offsets{}
			m.at[partition] = o
		}
		o.StartAt(b.Start)
	}
	return m
}

func (m *redriveLog) has(partition int32, offset int64) bool { return m.at[partition].Has(offset) }

func (m *redriveLog) add(partition int32, offset int64) {
	m.at[partition].Add(offset)
	m.dirty[partition] = true
}

// fits reports whether the offset metadata has room for all offsets.
func (m *redriveLog) fits() bool {
	for partition := range m.dirty {
		if _, whole := m.at[partition].Metadata(); !whole {
			return false
		}
	}
	return m.whole
}

// save commits the offsets added since the last save. It ignores cancellation of ctx, because the records have already
// been produced.
func (m *redriveLog) save(ctx context.Context) error {
	if len(m.dirty) == 0 {
		return nil
	}
	const timeout = 10 * time.Second
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), timeout)
	defer cancel()
	offsets := kadm.Offsets{}
	for partition := range m.dirty {
		text, whole := m.at[partition].Metadata()
		m.whole = m.whole && whole
		offsets.Add(kadm.Offset{Topic: m.topic, Partition: partition, At: m.at[partition].Next, LeaderEpoch: -1, Metadata: text})
	}
	responses, err := m.k.Admin.CommitOffsets(ctx, redriveGroup(m.topic), offsets)
	if err == nil {
		err = responses.Error()
	}
	if err == nil {
		clear(m.dirty)
	}
	return err
}
