package remotelog

import (
	"context"
	"slices"

	"github.com/brolga-io/brolga/internal/model/batch"
	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/wire"
	"github.com/brolga-io/brolga/internal/storage/commitlog"
)

// Adoption describes how a new topic takes over the remote log of another one.
type Adoption struct {
	// TopicID is the ID of the new topic.
	TopicID wire.UUID
	// LeaderEpoch is the epoch of the markers. It must exceed every epoch of the remote log.
	LeaderEpoch int32
	// TimestampMs is the timestamp of the markers.
	TimestampMs int64
	// Generation is the current garbage collection generation.
	Generation int32
	// Commits reports whether the open transaction of a producer is committed. If not, it is aborted.
	Commits func(producerID int64, producerEpoch int16) bool
}

// OpenTransactions returns the producers that have an open transaction at the remote end offset, oldest transaction first.
func (l Log) OpenTransactions(ctx context.Context) ([]commitlog.ProducerState, error) {
	if l.p.Empty() {
		return nil, nil
	}
	_, producers, err := l.access(ctx, direct).finalState()
	if err != nil {
		return nil, err
	}
	return producers.Open(), nil
}

// finalState returns the manifest and the producer state at the remote end offset. The remote log must not be empty.
func (a access) finalState() (*manifest, *commitlog.ProducerReplay, error) {
	m, err := a.root()
	if err != nil {
		return nil, nil, err
	}
	producers, err := a.producersAfter(m.last())
	return m, producers, err
}

// producersAfter returns the producer state at the end of a segment.
func (a access) producersAfter(e *entry) (*commitlog.ProducerReplay, error) {
	snapshot, err := a.snapshot(e)
	if err != nil {
		return nil, err
	}
	producers, err := commitlog.DetachedReplay(snapshot)
	if err != nil {
		return nil, damage(corrupt(err.Error()), e.base, e.end)
	}
	return producers, nil
}

// Adopt returns a pointer for the same partition of a new topic, with version 0. The new remote log shares all segments of l,
// and adds one with a marker for each open transaction and a commitlog.ResetMarker. An empty remote log stays empty.
//
// The caller must keep l reachable until the pointer is committed. Objects of a failed call are left to garbage collection.
func (l Log) Adopt(ctx context.Context, a Adoption) (metadata.RemoteLog, error) {
	p := l.p
	p.Version = 0
	if p.Empty() {
		p.LastEpoch = -1
		return p, nil
	}

	m, producers, err := l.access(ctx, direct).finalState()
	if err != nil {
		return l.p, err
	}

	var markers [][]byte
	for _, t := range producers.Open() {
		end := batch.EndTxnMarker{Commit: a.Commits(t.ProducerID, t.ProducerEpoch), CoordinatorEpoch: t.CoordinatorEpoch}
		markers = append(markers, batch.BuildMarker(t.ProducerID, t.ProducerEpoch, end, a.TimestampMs))
	}
	markers = append(markers, commitlog.ResetMarker(a.TimestampMs))

	// A segment has a limited number of abort markers, so very many open transactions need several.
	epochs := []commitlog.EpochEntry{{Epoch: a.LeaderEpoch, StartOffset: p.EndOffset}}
	for segment := range slices.Chunk(markers, maxSegmentAborts) {
		b := builder{producers: producers, footer: footer{base: p.EndOffset, end: p.EndOffset}}
		for i, marker := range segment {
			batch.SetBaseOffset(marker, p.EndOffset+int64(i))
			batch.SetLeaderEpoch(marker, a.LeaderEpoch)
			b.data = append(b.data, marker...)
		}
		if _, err := b.index(0, p.EndOffset+int64(len(segment))); err != nil {
			return l.p, err
		}

		object, err := l.s.newObject(m, a.Generation)
		if err != nil {
			return l.p, err
		}
		m = m.successor(p.StartOffset)
		id := identity{metadata.RemoteLogKey{TopicID: a.TopicID, Partition: l.key.Partition}, object.ID}
		if _, err := b.finish(m, epochs, id, a.Generation, l.s.o.Now().UnixMilli()); err != nil {
			return l.p, err
		}
		if err := l.s.store.Put(ctx, object.Name(l.storageID), b.data); err != nil {
			return l.p, advise(err)
		}

		e := m.last()
		p.Manifest = metadata.ManifestLocation{Object: e.ID, Generation: e.Generation, Offset: e.manifest().position, Length: e.manifestLength}
		p.EndOffset, p.Bytes, p.LastEpoch = e.end, p.Bytes+e.bytes, a.LeaderEpoch
	}
	return p, nil
}

// Scan calls fn for every batch that ends after the log start offset, in order, until fn returns an error. fn must not retain
// the batch. Scan does not wait for the memory budget, and holds about 8 MiB of batches at a time.
func (l Log) Scan(ctx context.Context, fn func(h batch.Header, raw []byte) error) error {
	a := l.access(ctx, direct)
	for e, err := range a.all(0) {
		if err != nil {
			return err
		}
		f, err := a.footer(e)
		if err != nil {
			return err
		}

		for blocks := range slices.Chunk(f.from(l.p.StartOffset), maxExtentBytes/blockBytes) {
			x, _, err := l.downloadBlocks(ctx, e.Object, blocks)
			if err != nil {
				return damage(err, e.base, e.end)
			}

			err = batch.ForEach(x.data, func(h batch.Header, raw []byte) error {
				if h.NextOffset() <= l.p.StartOffset {
					return nil
				}
				return fn(h, raw)
			})
			l.s.cache.buffers.put(x.data)
			if err != nil {
				return err
			}
		}
	}
	return nil
}
