package node

import (
	"sync"

	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// snapshots writes the image as a snapshot of the metadata log when enough log has been
// written, or enough time has passed, since the last one.
type snapshots struct {
	log        metadataLog
	maxBytes   int64 // metadata.log.max.record.bytes.between.snapshots
	intervalMs int64 // metadata.log.max.snapshot.interval.ms, 0 to ignore the time
	nowMs      func() int64
	failed     func(error)

	writing sync.WaitGroup

	mu     sync.Mutex
	busy   bool  // a snapshot is being written
	lastMs int64 // when the last snapshot was started, or the first image arrived
}

// step is a publisher step that starts a snapshot when one is due. Images are immutable, so one can be written while
// newer ones are published.
func (s *snapshots) step(image *metadata.Image, _ *metadata.Delta) {
	now, bytes := s.nowMs(), s.log.LogBytesSinceSnapshot()
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.lastMs == 0 {
		s.lastMs = now
	}

	intervalElapsed := s.intervalMs > 0 && now-s.lastMs >= s.intervalMs
	due := bytes >= s.maxBytes || (intervalElapsed && bytes > 0)
	// Kafka cannot load a snapshot that ends in an open transaction.
	if s.busy || !due || image.InTransaction() {
		return
	}

	s.busy, s.lastMs = true, now
	s.writing.Add(1)
	go s.runWrite(image)
}

func (s *snapshots) runWrite(image *metadata.Image) {
	defer s.writing.Done()
	err := s.writeNow(image)

	s.mu.Lock()
	s.busy = false
	s.mu.Unlock()
	if err != nil {
		s.failed(err)
	}
}

// writeNow writes the image as a snapshot, unless an existing snapshot is at least as recent.
func (s *snapshots) writeNow(image *metadata.Image) error {
	return s.log.WriteSnapshot(image.EndOffset(), image.Epoch(), func(add func([]byte) error) error {
		level := image.Feature(metadata.MetadataVersion)
		var buf []byte
		for r := range image.Records() {
			buf = wire.AppendMetadataRecord(buf[:0], r, metadata.RecordVersion(r, level))
			if err := add(buf); err != nil {
				return err
			}
		}
		return nil
	})
}

// close waits for a snapshot in progress.
func (s *snapshots) close() { s.writing.Wait() }
