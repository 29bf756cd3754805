package remotelog

import (
	"errors"
	"fmt"

	"github.com/brolga-io/brolga/internal/storage/remote/objstore"
)

var (
	// ErrPending indicates that Read has started a download.
	ErrPending = errors.New("the records are being downloaded")
	// ErrBusy indicates that too many reads are waiting for downloads.
	ErrBusy = errors.New("too many reads are waiting for the object store")
	// ErrNotCovered indicates an offset outside the remote log.
	ErrNotCovered = errors.New("the offset is not in the remote log")
	// ErrNoBatches indicates that the range passed to Upload holds no complete batch.
	ErrNoBatches = errors.New("there is no complete batch to upload")
	// ErrVersion indicates an intact object in a format that this release does not know.
	ErrVersion = errors.New("unknown remote log format; upgrade this broker")

	// ErrMissing is the cause of a DamageError if an object does not exist.
	ErrMissing = objstore.ErrNotFound
	// ErrCorrupt is the cause of a DamageError if an object fails validation.
	ErrCorrupt = errors.New("the object is corrupt")
)

// DamageError indicates that the offsets [From, To) are unreadable because an object is missing or corrupt. It can also
// mean that the broker has the wrong bucket, or that the pointer is so old that its objects have been collected.
type DamageError struct {
	From, To int64
	Err      error // matches ErrMissing or ErrCorrupt, and names the object
}

func (e *DamageError) Error() string {
	return fmt.Sprintf("offsets %d to %d are unreadable: %v", e.From, e.To-1, e.Err)
}

func (e *DamageError) Unwrap() error { return e.Err }

// damage returns err as a DamageError if it is caused by a missing or corrupt object.
func damage(err error, from, to int64) error {
	if isDamage(err) {
		return &DamageError{From: from, To: to, Err: err}
	}
	return err
}

func corrupt(reason string) error { return fmt.Errorf("%w: %s", ErrCorrupt, reason) }

func isDamage(err error) bool { return errors.Is(err, ErrMissing) || errors.Is(err, ErrCorrupt) }
