package node

import (
	"errors"
	"fmt"
	"log/slog"
	"sync"
	"sync/atomic"
	"time"

	"github.com/brolga-io/brolga/internal/metadata"
	"github.com/brolga-io/brolga/internal/quorum"
	"github.com/brolga-io/brolga/internal/wire"
)

// publisher follows the committed metadata log. It turns each batch into the next image and
// passes image and delta to the rooms, in a fixed order of steps. It implements
// quorum.Observer.
//
// Until ready returns true, batches only build the image, because a replay of the log must not
// open what was deleted long ago. Everything up to then is one delta.
type publisher struct {
	log   *slog.Logger
	ready func(*metadata.Image) bool
	steps []func(*metadata.Image, *metadata.Delta)
	// seen, if not nil, is called with every image, before ready.
	seen func(*metadata.Image)
	// failed is called when the feed ends with an error.
	failed func(error)

	image     atomic.Pointer[metadata.Image]
	appliedMs atomic.Int64 // when the last batch was appended, 0 if unknown

	// Owned by the observer's goroutine.
	editor    *metadata.Editor
	next      *metadata.Image // ahead of image until ready
	published bool

	// applied is the newest image that every room has applied.
	applied atomic.Pointer[metadata.Image]

	mu      sync.Mutex
	changed chan struct{} // closed when told changes
}

func newPublisher(log *slog.Logger) *publisher {
	p := &publisher{log: log, next: metadata.Empty(), changed: make(chan struct{})}
	p.ready = func(*metadata.Image) bool { return true }
	p.editor = metadata.NewEditor(p.next)
	p.image.Store(p.next)
	p.applied.Store(p.next)
	return p
}

// Image returns the newest published image.
func (p *publisher) Image() *metadata.Image { return p.image.Load() }

// Batch implements quorum.Observer.
func (p *publisher) Batch(b quorum.Batch) error {
	p.editor.TimestampMs = b.TimestampMs
	for i, value := range b.Records {
		r, _, err := wire.DecodeMetadataRecord(value)
		if err == nil {
			err = p.editor.Apply(r)
		}
		if err != nil {
			return fmt.Errorf("metadata record at offset %d: %w", b.BaseOffset+int64(i), explainNewer(err))
		}
	}
	image, delta := p.editor.Publish(b.EndOffset, b.Epoch)
	p.publish(image, delta)
	p.appliedMs.Store(b.TimestampMs)
	return nil
}

// explainNewer adds an explanation to the error for a record that this release does not know.
func explainNewer(err error) error {
	if errors.Is(err, wire.ErrUnknownRecordType) || errors.Is(err, wire.ErrUnsupportedRecordVersion) {
		return fmt.Errorf("a newer release has written it, and this one does not know it: start the newer release again (%w)", err)
	}
	return err
}

// Snapshot implements quorum.Observer.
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
	p.editor = editor
	p.publish(image, metadata.Diff(p.next, image))
	return nil
}

// Failed implements quorum.Observer.
func (p *publisher) Failed(err error) { p.failed(err) }

// publish publishes an image and then notifies the rooms.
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
		delta = metadata.Diff(metadata.Empty(), image)
	}
	p.image.Store(image)
	for _, step := range p.steps {
		step(image, delta)
	}
	p.applied.Store(image)
	p.wake()
}

// wake wakes everybody who waits for an image.
func (p *publisher) wake() {
	p.mu.Lock()
	defer p.mu.Unlock()
	close(p.changed)
	p.changed = make(chan struct{})
}

// Applied is the newest image that every room has been told of.
func (p *publisher) Applied() *metadata.Image { return p.applied.Load() }

// NextChange is closed at the next change of Told.
func (p *publisher) NextChange() <-chan struct{} {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.changed
}

// Await returns the newest image as soon as cond is true for it and every room has applied it,
// or when the given time is over.
func (p *publisher) Await(most time.Duration, cond func(*metadata.Image) bool) *metadata.Image {
	late := time.NewTimer(most)
	defer late.Stop()
	for {
		changed := p.NextChange()
		image := p.applied.Load()
		if cond(image) {
			return image
		}
		select {
		case <-changed:
		case <-late.C:
			return p.applied.Load()
		}
	}
}
