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
	if l.pointer.Empty() {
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
// and adds a marker for each open transaction and a commitlog.ResetMarker. An empty remote log stays empty.
//
// The caller must keep l reachable until the pointer is committed. Objects of a failed call are left to garbage collection.
func (l Log) Adopt(ctx context.Context, adoption Adoption) (metadata.RemoteLog, error) {
	next := l.pointer
	next.Version = 0
	if next.Empty() {
		next.LastEpoch = -1
		return next, nil
	}

	manifest, producers, err := l.access(ctx, direct).finalState()
	if err != nil {
		return l.pointer, err
	}

	var markers [][]byte
	for _, txn := range producers.Open() {
		end := batch.EndTxnMarker{Commit: adoption.Commits(txn.ProducerID, txn.ProducerEpoch), CoordinatorEpoch: txn.CoordinatorEpoch}
		markers = append(markers, batch.BuildMarker(txn.ProducerID, txn.ProducerEpoch, end, adoption.TimestampMs))
	}
	markers = append(markers, commitlog.ResetMarker(adoption.TimestampMs))

	// A segment has a limited number of abort markers, so very many open transactions need several.
	epochs := []commitlog.EpochEntry{{Epoch: adoption.LeaderEpoch, StartOffset: next.EndOffset}}
	for segment := range slices.Chunk(markers, maxSegmentAborts) {
		b := builder{producers: producers, footer: footer{base: next.EndOffset, end: next.EndOffset}}
		for i, marker := range segment {
			batch.SetBaseOffset(marker, next.EndOffset+int64(i))
			batch.SetLeaderEpoch(marker, adoption.LeaderEpoch)
			b.data = append(b.data, marker...)
		}
		if _, err := b.index(0, next.EndOffset+int64(len(segment))); err != nil {
			return l.pointer, err
		}

		object, err := l.storage.newObject(manifest, adoption.Generation)
		if err != nil {
			return l.pointer, err
		}
		manifest = manifest.successor(next.StartOffset)
		id := identity{metadata.PartitionID{TopicID: adoption.TopicID, Partition: l.key.Partition}, object.ID}
		if _, err := b.finish(manifest, epochs, id, adoption.Generation, l.storage.opts.Now().UnixMilli()); err != nil {
			return l.pointer, err
		}
		if err := l.storage.store.Put(ctx, object.Name(l.storageID), b.data); err != nil {
			return l.pointer, advise(err)
		}

		entry := manifest.last()
		next.Manifest = metadata.ManifestLocation{
			Object: entry.ID, Generation: entry.Generation, Offset: entry.manifest().position, Length: entry.manifestLength,
		}
		next.EndOffset = entry.end
		next.Bytes += entry.bytes
		next.LastEpoch = adoption.LeaderEpoch
	}
	return next, nil
}

// Scan calls fn for every batch that ends after the log start offset, in order, until fn returns an error. fn must not retain
// the batch. Scan does not wait for the memory budget, and holds about 8 MiB of batches at a time.
func (l Log) Scan(ctx context.Context, fn func(h batch.Header, raw []byte) error) error {
	reader := l.access(ctx, direct)
	for entry, err := range reader.all(0) {
		if err != nil {
			return err
		}
		footer, err := reader.footer(entry)
		if err != nil {
			return err
		}

		for blocks := range slices.Chunk(footer.from(l.pointer.StartOffset), maxExtentBytes/maxBlockBytes) {
			extent, _, err := l.downloadBlocks(ctx, entry.Object, blocks)
			if err != nil {
				return damage(err, entry.base, entry.end)
			}

			err = batch.ForEach(extent.data, func(h batch.Header, raw []byte) error {
				if h.NextOffset() <= l.pointer.StartOffset {
					return nil
				}
				return fn(h, raw)
			})
			l.storage.cache.buffers.put(extent.data)
			if err != nil {
				return err
			}
		}
	}
	return nil
}
