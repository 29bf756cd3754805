package remotelog

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/brolga-io/brolga/internal/model/metrics"
	"github.com/brolga-io/brolga/internal/storage/remote/objstore"
)

// Health describes the recent requests to the store.
type Health struct {
	// Err is not nil if the latest request of any kind (put, get, list or delete) failed. A missing object is not a
	// failure of the store. A successful Check clears it.
	Err error
	// Since is when that kind of request began to fail.
	Since time.Time
	// LastSuccess is the time of the latest successful request, or zero.
	LastSuccess time.Time
	// Silent is how long requests have been outstanding without any of them ending. Large uploads are not counted.
	Silent time.Duration
}

// Health returns the state of the store without accessing it.
func (s *Storage) Health() Health {
	s.store.mu.Lock()
	defer s.store.mu.Unlock()

	health := Health{LastSuccess: s.store.lastSuccess}
	if s.store.outstanding > 0 {
		health.Silent = s.store.opts.Now().Sub(s.store.silentSince)
	}
	for _, failure := range s.store.failures {
		if failure.err != nil && (health.Err == nil || failure.since.Before(health.Since)) {
			health.Err, health.Since = advise(failure.err), failure.since
		}
	}
	return health
}

// advise adds what an operator should check to an error of the store.
func advise(err error) error {
	remedies := []struct {
		cause  error
		advice string
	}{
		{objstore.ErrNoBucket, "create the bucket or correct storage.url"},
		{objstore.ErrNoCredentials, "set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or give the broker an IAM role"},
		{objstore.ErrCredentials, "check the access key ID and the secret key " +
			"(AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or storage.s3.access.key.id and storage.s3.secret.access.key)"},
		{objstore.ErrDenied, "check storage.url, and that the broker's credentials may write, read, list and delete there"},
		{objstore.ErrRegion, "correct storage.s3.region"},
		{objstore.ErrUnreachable, "check storage.s3.endpoint and that the server is running"},
		{objstore.ErrTimeout, "check that the store is running and reachable, or raise storage.request.timeout.ms"},
	}

	for _, a := range remedies {
		if errors.Is(err, a.cause) && !objstore.HasAdvice(err) {
			return fmt.Errorf("%w; %s", err, a.advice)
		}
	}
	return err
}

type operation int

const (
	putOp operation = iota
	getOp
	listOp
	deleteOp
	operations
)

// observedStore records the outcome of each request to Options.Store.
type observedStore struct {
	opts *Options

	mu          sync.Mutex
	lastSuccess time.Time
	outstanding int       // see Health.Silent
	silentSince time.Time // when a request last ended without being canceled, or began while there was no other
	failures    [operations]struct {
		err   error
		since time.Time
	}
}

// begin counts a request as outstanding until end is first called.
func (s *observedStore) begin() (end func()) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.outstanding == 0 {
		s.silentSince = s.opts.Now()
	}
	s.outstanding++

	return sync.OnceFunc(func() {
		s.mu.Lock()
		defer s.mu.Unlock()
		s.outstanding--
	})
}

// record records the outcome of a request that transferred size bytes, and returns err.
func (s *observedStore) record(op operation, size int, err error) error {
	m := s.opts.Metrics
	counters := [operations]*metrics.StoreOperation{&m.Put, &m.Get, &m.List, &m.Delete}[op]
	counters.Requests.Inc()
	if err == nil || errors.Is(err, ErrCorrupt) {
		counters.Bytes.Add(int64(size))
	}
	if errors.Is(err, context.Canceled) {
		return err // it says nothing about the store
	}
	if err != nil {
		counters.Errors.Inc()
	}

	now := s.opts.Now()
	s.mu.Lock()
	defer s.mu.Unlock()
	s.silentSince = now
	switch failure := &s.failures[op]; {
	case err == nil:
		failure.err, s.lastSuccess = nil, now
	case errors.Is(err, ErrMissing): // it neither is a failure of the store nor ends one
	case failure.err == nil:
		failure.err, failure.since = err, now
	default:
		failure.err = err
	}
	return err
}

// failing reports whether requests of a kind are failing; see Health.Err.
func (s *observedStore) failing(op operation) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.failures[op].err != nil
}

// Put implements objstore.Store.
func (s *observedStore) Put(ctx context.Context, name string, data []byte) error {
	// A large upload can take long although the store is healthy, so it does not count towards Health.Silent.
	const largeUploadBytes = 1 << 20
	if len(data) <= largeUploadBytes {
		defer s.begin()()
	}
	return s.record(putOp, len(data), s.opts.Store.Put(ctx, name, data))
}

// Get implements objstore.Store.
func (s *observedStore) Get(ctx context.Context, name string, off int64, buf []byte) error {
	defer s.begin()()
	return s.record(getOp, len(buf), s.opts.Store.Get(ctx, name, off, buf))
}

// List implements objstore.Store.
func (s *observedStore) List(ctx context.Context, prefix string, fn func(objstore.Object) error) error {
	var stopped error
	responded := s.begin()
	defer responded()
	err := s.opts.Store.List(ctx, prefix, func(o objstore.Object) error {
		responded() // the rest of the listing also depends on the speed of fn
		stopped = fn(o)
		return stopped
	})

	if stopped != nil {
		_ = s.record(listOp, 0, nil) // an error of fn is no failure of the store
		return stopped
	}
	return s.record(listOp, 0, err)
}

// Delete implements objstore.Store.
func (s *observedStore) Delete(ctx context.Context, name string) error {
	defer s.begin()()
	return s.record(deleteOp, 0, s.opts.Store.Delete(ctx, name))
}

// corruptAttempts is how often a corrupt range is requested, since the corruption may have happened in transit.
const corruptAttempts = 3

// download fills buf from an object and passes it to verify. It returns verify's error if the last attempt fails too.
func (s *observedStore) download(ctx context.Context, name string, position int32, buf []byte, verify func([]byte) error) error {
	defer s.begin()()
	for attempt := 1; ; attempt++ {
		err := s.opts.Store.Get(ctx, name, int64(position), buf)
		if errors.Is(err, objstore.ErrShort) {
			return s.record(getOp, 0, fmt.Errorf("%w: %w", ErrCorrupt, err))
		}
		if err != nil {
			return s.record(getOp, 0, err)
		}

		if err = verify(buf); err != nil {
			s.opts.Metrics.CorruptReads.Inc()
			err = fmt.Errorf("failed to read %s: %w", name, err)
		}
		if err = s.record(getOp, len(buf), err); !errors.Is(err, ErrCorrupt) || attempt == corruptAttempts {
			return err
		}
	}
}
