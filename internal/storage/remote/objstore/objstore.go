// Package objstore is the client of an object store: an S3-compatible server, Azure Blob Storage or a directory.
//
// A store must be strongly consistent: once Put or Delete has returned, Get and List reflect it. Only Create needs conditional
// writes, and multipart uploads are not used. Every request has a deadline, so a store that stops responding cannot block a
// caller indefinitely.
package objstore

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"runtime/debug"
	"strings"
	"time"

	"github.com/brolga-io/brolga/internal/model/auth/awscreds"
)

// Store is a set of immutable objects with slash-separated names. It is safe for concurrent use.
//
// A failed Put or Delete may still take effect, even after it has returned. After an error, the store may also still be
// using the caller's buffer, which must therefore not be reused.
type Store interface {
	// Put durably and atomically creates an object.
	Put(ctx context.Context, name string, data []byte) error
	// Get fills buf with the bytes of an object from position off. It returns ErrNotFound or ErrShort if they do not exist.
	Get(ctx context.Context, name string, off int64, buf []byte) error
	// List calls fn for each object under prefix, which is empty or ends with a slash, in no particular order. It stops
	// at the first error of fn and returns it.
	List(ctx context.Context, prefix string, fn func(Object) error) error
	// Delete removes an object. A missing object is not an error.
	Delete(ctx context.Context, name string) error
}

// Backend is a Store with the additional operations that tables need.
type Backend interface {
	Store
	// Create is like Put, but returns ErrExists instead of replacing an object. If a request had to be repeated, that
	// object may be the one that this call created. Some servers ignore the condition; see CheckCreate.
	Create(ctx context.Context, name string, data []byte) error
	// Read returns a whole object. It returns ErrNotFound, or ErrTooLarge if the object has more than limit bytes.
	Read(ctx context.Context, name string, limit int64) ([]byte, error)
	// URL returns the root of the store as query engines address it, without a trailing slash or any secret.
	URL() string
}

// createProbe is the object that CheckCreate writes. It is never deleted, because that could fail a concurrent check.
const createProbe = ".brolga-create-check"

// CheckCreate returns an error unless the store rejects creating an object twice. It leaves one small object in the root.
func CheckCreate(ctx context.Context, b Backend) error {
	// The first call may create the probe. Then the second one must fail.
	for range 2 {
		err := b.Create(ctx, createProbe, []byte("brolga uses this object to check conditional writes.\n"))
		if errors.Is(err, ErrExists) {
			return nil
		}
		if err != nil {
			return fmt.Errorf("failed to check that the store supports conditional writes: %w", err)
		}
	}
	return fmt.Errorf("the store at %s ignores conditional writes (If-None-Match); upgrade it or choose another store", b.URL())
}

// rangeReader requests n bytes of an object from position off over HTTP, and passes each successful response to read.
type rangeReader func(ctx context.Context, name string, off, n int64, read func(*http.Response) error) error

// Get implements Store.
func (get rangeReader) Get(ctx context.Context, name string, off int64, buf []byte) error {
	if len(buf) == 0 {
		return nil // HTTP has no empty ranges
	}
	return get(ctx, name, off, int64(len(buf)), func(resp *http.Response) error {
		// A server that ignores the Range header sends the object from its start.
		if off > 0 && !strings.HasPrefix(resp.Header.Get("Content-Range"), fmt.Sprintf("bytes %d-", off)) {
			return errRangeIgnored
		}
		if resp.ContentLength >= 0 && resp.ContentLength < int64(len(buf)) {
			return ErrShort
		}
		if _, err := io.ReadFull(resp.Body, buf); err != nil {
			return fmt.Errorf("%w: %w", errBrokenResponse, err)
		}
		return nil
	})
}

// Read implements Backend. It requests one byte more than the limit, which reveals a larger object.
func (get rangeReader) Read(ctx context.Context, name string, limit int64) (data []byte, err error) {
	err = get(ctx, name, 0, limit+1, func(resp *http.Response) (err error) {
		data, err = readAll(resp.Body, resp.ContentLength, limit)
		return err
	})
	if errors.Is(err, ErrShort) { // an empty object has no ranges
		return nil, nil
	}
	return data, err
}

// readAll reads an object of at most limit bytes. size is its length, or -1 if that is unknown.
func readAll(r io.Reader, size, limit int64) (data []byte, err error) {
	switch {
	case size < 0:
		data, err = io.ReadAll(io.LimitReader(r, limit+1))
		size = int64(len(data))
	case size <= limit:
		data = make([]byte, size)
		_, err = io.ReadFull(r, data)
	}
	if size > limit {
		return nil, fmt.Errorf("%w: the limit is %d bytes", ErrTooLarge, limit)
	}
	return data, err
}

// Object describes an object in a listing.
type Object struct {
	Name     string // including the prefix that was listed
	Size     int64
	Modified time.Time // by the store's clock
}

// Errors about an object. Use errors.Is to test for them.
var (
	ErrNotFound = errors.New("the object does not exist")
	ErrShort    = errors.New("the object is shorter than expected")
	ErrExists   = errors.New("the object already exists")
	ErrTooLarge = errors.New("the object is too large")
)

// Errors about the store or its configuration. Use errors.Is to test for them.
var (
	ErrNoBucket      = errors.New("the bucket does not exist")
	ErrNoCredentials = awscreds.ErrNotFound
	ErrCredentials   = errors.New("the credentials were rejected")
	ErrDenied        = errors.New("permission denied")
	ErrRegion        = errors.New("the bucket is in another region")
	ErrUnreachable   = errors.New("the store is unreachable")
	ErrTimeout       = errors.New("the request timed out")
)

// AuthorityAdvice says what to do about a server whose certificate is signed by an unknown authority.
const AuthorityAdvice = "set SSL_CERT_FILE to a PEM file with the certificate of the server's authority, or install ca-certificates " +
	"if it is a public one"

// CheckMemory returns an error if something whose size the store dictates would need more than half of the garbage collector's
// memory limit. The error does not mean that an object is damaged.
func CheckMemory(what string, bytes int64) error {
	if limit := debug.SetMemoryLimit(-1) / 2; bytes > limit { // a negative argument only reads the limit
		return fmt.Errorf("%s in the object store needs more than %d MiB of memory; raise this process's memory limit", what, limit>>20)
	}
	return nil
}

// DefaultTimeout is the timeout of a request if the options specify none.
const DefaultTimeout = 30 * time.Second

// deadline returns the time allowed for a request that transfers n bytes: the timeout, and as much again for every 16 MiB.
func deadline(timeout time.Duration, n int) time.Duration {
	if timeout <= 0 {
		timeout = DefaultTimeout
	}
	return timeout + time.Duration(float64(timeout)*float64(n)/(16<<20))
}
