package node

import (
	"errors"
	"fmt"
	"log/slog"
	"sync"
	"sync/atomic"
	"time"

	"github.com/brolga-io/brolga/internal/broker/quorum"
	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// publisher follows the committed metadata log. It applies each batch to produce the next image, and passes the image
// and its delta to a fixed sequence of steps. It implements quorum.Subscriber.
//
// Until ready returns true, batches only build the image, so that replaying the log does not open partitions that were
// deleted long ago. All changes up to that point are published as one delta.
type publisher struct {
	log   *slog.Logger
	ready func(*metadata.Image) bool
	steps []func(*metadata.Image, *metadata.Delta)
	// seen, if not nil, is called with every image, before ready.
	seen func(*metadata.Image)
	// failed is called if the metadata stream ends with an error.
	failed func(error)

	image     atomic.Pointer[metadata.Image]
	appliedMs atomic.Int64 // append time of the last applied batch, or 0 if unknown

	// Owned by the observer's goroutine.
	editor    *metadata.Editor
	next      *metadata.Image // ahead of image until ready
	published bool            // the first image has been published

	// applied is the latest image that all steps have applied.
	applied atomic.Pointer[metadata.Image]

	mu      sync.Mutex
	changed chan struct{} // closed when applied changes

	stop    func()        // closes stopped; may be called more than once
	stopped chan struct{} // closed when the node has stopped
}

func newPublisher(log *slog.Logger) *publisher {
	p := &publisher{log: log, next: metadata.Empty(), changed: make(chan struct{}), stopped: make(chan struct{})}
	p.stop = sync.OnceFunc(func() { close(p.stopped) })
	p.ready = func(*metadata.Image) bool { return true }
	p.editor = metadata.NewEditor(p.next)
	p.image.Store(p.next)
	p.applied.Store(p.next)
	return p
}

// Image returns the newest published image.
func (p *publisher) Image() *metadata.Image { return p.image.Load() }

// appendedSince reports whether the batch that is being published was appended at or after a Unix time. Only steps may call it.
func (p *publisher) appendedSince(ms int64) bool { return p.editor.TimestampMs >= ms }

// Batch implements quorum.Subscriber.
func (p *publisher) Batch(batch quorum.Batch) error {
	p.editor.TimestampMs = batch.TimestampMs
	for i, value := range batch.Records {
		record, _, err := wire.DecodeMetadataRecord(value)
		if err == nil {
			err = p.editor.Apply(record)
		}
		if err != nil {
			return fmt.Errorf("metadata record at offset %d: %w", batch.BaseOffset+int64(i), explainNewer(err))
		}
	}

	image, delta := p.editor.Publish(batch.EndOffset, batch.Epoch)
	if err := checkLevels(image); err != nil {
		return err
	}

	p.publish(image, delta)
	p.appliedMs.Store(batch.TimestampMs)
	return nil
}

// checkLevels stops a node that was rolled back after the upgrade was finalized. It could misread records that it can still decode.
func checkLevels(image *metadata.Image) error {
	if err := image.CheckBrolgaFeatures(); err != nil {
		return fmt.Errorf("the cluster was finalized by a newer release (%w); restart with the newer release", err)
	}
	return nil
}

// explainNewer adds an explanation to the error for a record that this release does not support.
func explainNewer(err error) error {
	if errors.Is(err, wire.ErrUnknownRecordType) || errors.Is(err, wire.ErrUnsupportedRecordVersion) {
		return fmt.Errorf("the record was written by a newer release and is not supported by this one; "+
			"restart with the newer release (%w)", err)
	}
	return err
}

// Snapshot implements quorum.Subscriber.
func (p *publisher) Snapshot(id quorum.SnapshotID, read func(each func([]byte) error) error) error {
	editor := metadata.NewEditor(metadata.Empty())
	err := read(func(value []byte) error {
		r, _, err := wire.DecodeMetadataRecord(value)
		if err != nil {
			return err
		}
		return editor.Apply(r)
	})
	if err != nil {
		return fmt.Errorf("metadata snapshot %s: %w", id, explainNewer(err))
	}

	image, _ := editor.Publish(id.EndOffset, id.Epoch)
	if err := checkLevels(image); err != nil {
		return err
	}

	p.editor = editor
	// A snapshot replaces the whole image, so its changes are found by comparing it with the previous one.
	p.publish(image, metadata.Diff(p.next, image))
	return nil
}

// Failed implements quorum.Subscriber.
func (p *publisher) Failed(err error) { p.failed(err) }

// publish makes an image visible to requests and then runs the steps.
func (p *publisher) publish(image *metadata.Image, delta *metadata.Delta) {
	p.next = image
	if p.seen != nil {
		p.seen(image)
	}

	if !p.published {
		if !p.ready(image) {
			return
		}
		p.published = true
		// The steps have seen none of the earlier images.
		delta = metadata.Diff(metadata.Empty(), image)
	}

	p.image.Store(image)
	for _, step := range p.steps {
		step(image, delta)
	}
	p.applied.Store(image)
	p.wake()
}

// wake wakes all goroutines that are waiting for a new image.
func (p *publisher) wake() {
	p.mu.Lock()
	defer p.mu.Unlock()
	close(p.changed)
	p.changed = make(chan struct{})
}

// Applied returns the latest image that all steps have applied.
func (p *publisher) Applied() *metadata.Image { return p.applied.Load() }

// NextChange returns a channel that is closed the next time Applied changes.
func (p *publisher) NextChange() <-chan struct{} {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.changed
}

// Await waits until cond is true for the applied image, the timeout expires or the node has stopped. It returns the latest applied image.
func (p *publisher) Await(timeout time.Duration, cond func(*metadata.Image) bool) *metadata.Image {
	deadline := time.NewTimer(timeout)
	defer deadline.Stop()

	for {
		// The channel is taken before the image, so that a change between the two is not missed.
		changed := p.NextChange()
		image := p.applied.Load()
		if cond(image) {
			return image
		}

		select {
		case <-changed:
		case <-p.stopped:
			return p.applied.Load()
		case <-deadline.C:
			return p.applied.Load()
		}
	}
}
