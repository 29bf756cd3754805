package tiering

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/brolga-io/brolga/internal/broker/controller"
	"github.com/brolga-io/brolga/internal/model/adminapi"
	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/wire"
	"github.com/brolga-io/brolga/internal/storage/remote/catalog"
	"github.com/brolga-io/brolga/internal/storage/remote/objstore"
	"github.com/brolga-io/brolga/internal/storage/remote/remotelog"
)

const (
	// identityValidity is how long a check of the identity permits writes.
	identityValidity = 2 * time.Second
	// keptIdentities is the number of identity objects in the store. Metadata that is rolled back names an earlier one.
	keptIdentities = 64
)

var errWrongStore = errors.New("this is not the cluster's store, because it lacks the cluster's identity; check that it is mounted " +
	"and that all brokers share it through the same storage.url. If it replaces the cluster's store on purpose, run brolga storage adopt")

// identifiedStore is the broker's own store. Unless that has the object that metadata.Storage.StoreID names, every request fails
// with errWrongStore, except for reads of objects that exist. The wrong store can thus neither be changed nor pass for data loss.
type identifiedStore struct {
	m *Manager

	mu         sync.Mutex
	proposal   wire.UUID // the first identity of the store, as this process proposes it
	renewed    bool      // see renew and requestRenewal
	verified   wire.UUID // the identity that the store had at verifiedAt
	verifiedAt time.Time
	wrong      failure // set while the store lacks the identity
}

func identityPrefix(storageID wire.UUID) string { return storageID.String() + "/identity/" }

func identityName(storageID, id wire.UUID) string {
	return fmt.Sprintf("%s%x", identityPrefix(storageID), id[:])
}

// usesIdentity reports whether the cluster's store has an identity, or gets one on first use.
func usesIdentity(image *metadata.Image) bool {
	return !image.Storage().ID.IsZero() && !image.Restore().Lazy
}

// exists reports whether the store has an object, whatever its contents.
func (s *identifiedStore) exists(ctx context.Context, name string) (bool, error) {
	switch err := s.m.o.Store.Get(ctx, name, 0, make([]byte, 1)); {
	case errors.Is(err, objstore.ErrNotFound):
		return false, nil
	case err != nil && !errors.Is(err, objstore.ErrShort): // an empty object exists too
		return false, err
	}
	return true, nil
}

// verify returns nil if the store was the cluster's less than maxAge ago. It gives the store an identity if there is none yet.
func (s *identifiedStore) verify(ctx context.Context, maxAge time.Duration) (err error) {
	image, now := s.m.overlay.image.Load(), s.m.o.Sched.Now()
	if s.m.o.Store == nil || !usesIdentity(image) {
		return nil
	}

	id := image.Storage().StoreID
	// The image may not have the first identity yet, although this broker has verified it.
	s.mu.Lock()
	recent := (s.verified == id || id.IsZero()) && s.wrong.err == nil && now.Sub(s.verifiedAt) < maxAge
	s.mu.Unlock()
	if recent {
		return nil
	}

	// A cluster without an identity gives one only to a store that has its earlier data, if there is any.
	found := true
	if id.IsZero() {
		found, err = s.hasAnyData(ctx, image)
		if found {
			id, err = s.identify(ctx, image.Storage())
		}
	}
	if found && err == nil {
		found, err = s.exists(ctx, identityName(image.Storage().ID, id))
	}
	if err != nil {
		return err
	}

	s.mu.Lock()
	defer s.mu.Unlock()
	if found {
		s.verified, s.verifiedAt = id, now
		s.wrong = failure{}
	} else if s.wrong.err == nil {
		s.wrong = failure{err: errWrongStore, since: s.m.wallTime()}
	}
	return s.wrong.err
}

func (s *identifiedStore) failure() failure {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.wrong
}

// rootObjects returns the objects in the cluster's own store that the metadata names: manifests and backup descriptors.
func rootObjects(image *metadata.Image) (all []remotelog.Object) {
	restore := image.Restore()
	for _, p := range image.RemoteLogs() {
		if !p.Empty() && (!restore.NeedsSource() || p.Manifest.Generation > restore.SourceGeneration) {
			all = append(all, remotelog.Object{ID: p.Manifest.Object, Generation: p.Manifest.Generation})
		}
	}
	for _, b := range image.Backups() {
		all = append(all, catalog.DataObject(b))
	}
	return all
}

// hasAnyData reports whether the store has some of what the cluster stored before it had an identity, if it stored anything.
func (s *identifiedStore) hasAnyData(ctx context.Context, image *metadata.Image) (bool, error) {
	const sample = 16
	all := rootObjects(image)
	for _, o := range all[:min(len(all), sample)] {
		if found, err := s.exists(ctx, o.Name(image.Storage().ID)); found || err != nil {
			return found, err
		}
	}
	return len(all) == 0, nil
}

// identify writes a new identity and proposes it. It returns the cluster's identity, which is another if some broker was faster.
func (s *identifiedStore) identify(ctx context.Context, state metadata.Storage) (wire.UUID, error) {
	id, err := s.m.storage.NewID()
	if err != nil {
		return id, err
	}

	if state.StoreID.IsZero() {
		s.mu.Lock()
		s.proposal = cmp.Or(s.proposal, id) // many requests can arrive here at once
		id = s.proposal
		s.mu.Unlock()
	}

	// The object is stored first, so that the metadata never names an identity that the store lacks.
	if err := s.m.o.Store.Put(ctx, identityName(state.ID, id), id[:]); err != nil {
		return id, err
	}

	var result controller.StoreIdentity
	if err := s.m.callController(controller.IdentifyStore, controller.StoreIdentity{Previous: state.StoreID, ID: id}, &result); err != nil {
		return id, errors.New("the controller did not record the store's identity: " + err.Error())
	}

	s.mu.Lock()
	defer s.mu.Unlock()
	s.renewed = true
	return result.ID, nil
}

// restarted reports whether a broker has gone down or registered again, either of which may mean that it gets another storage.url.
func restarted(before, now *metadata.Broker) bool {
	return now != nil && (before == nil || before.Epoch != now.Epoch || (now.Fenced && !before.Fenced))
}

// requestRenewal makes the next call of renew take effect.
func (s *identifiedStore) requestRenewal() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.renewed = false
}

// renew gives the store a new identity, if this or another broker has restarted since the last time. Using another bucket requires a
// restart, so an old bucket or a copy does not pass for the cluster's store.
func (s *identifiedStore) renew(ctx context.Context) error {
	image := s.m.overlay.image.Load()
	s.mu.Lock()
	renewed := s.renewed
	s.mu.Unlock()

	state := image.Storage()
	if renewed || !usesIdentity(image) || state.StoreID.IsZero() {
		return nil
	}

	// The listing goes through s, so the wrong store fails here and gets no new identity.
	earlier, err := catalog.Objects(ctx, s, identityPrefix(state.ID))
	if err == nil {
		_, err = s.identify(ctx, state)
	}

	// The new identity is not in the listing, and takes one of the places.
	slices.SortStableFunc(earlier, func(a, b objstore.Object) int { return b.Modified.Compare(a.Modified) })
	for i := keptIdentities - 1; i < len(earlier) && err == nil; i++ {
		if earlier[i].Name != identityName(state.ID, state.StoreID) { // other brokers may not know the new one yet
			err = s.Delete(ctx, earlier[i].Name)
		}
	}
	return err
}

// Get implements objstore.Store. Before it reports a missing object, it verifies the identity, if the cluster uses one.
func (s *identifiedStore) Get(ctx context.Context, name string, off int64, buf []byte) error {
	err := s.m.o.Store.Get(ctx, name, off, buf)
	if !errors.Is(err, objstore.ErrNotFound) || !usesIdentity(s.m.overlay.image.Load()) {
		return err
	}
	if err := s.verify(ctx, 0); err != nil {
		return err
	}
	return s.m.o.Store.Get(ctx, name, off, buf) // the store may have been mounted in between
}

// Put implements objstore.Store.
func (s *identifiedStore) Put(ctx context.Context, name string, data []byte) error {
	if err := s.verify(ctx, identityValidity); err != nil {
		return err
	}
	return s.m.o.Store.Put(ctx, name, data)
}

// Delete implements objstore.Store.
func (s *identifiedStore) Delete(ctx context.Context, name string) error {
	if err := s.verify(ctx, identityValidity); err != nil {
		return err
	}
	return s.m.o.Store.Delete(ctx, name)
}

// List implements objstore.Store.
func (s *identifiedStore) List(ctx context.Context, prefix string, fn func(objstore.Object) error) error {
	if err := s.verify(ctx, identityValidity); err != nil {
		return err
	}
	if err := s.m.o.Store.List(ctx, prefix, fn); err != nil {
		return err
	}
	return s.verify(ctx, 0) // the caller concludes that everything else is missing
}

// Close closes the store's idle connections.
func (s *identifiedStore) Close() error {
	if c, ok := s.m.o.Store.(io.Closer); ok {
		return c.Close()
	}
	return nil
}

// Adopt compares this broker's store with the metadata and, if the request says so, makes it the cluster's store.
func (m *Manager) Adopt(req adminapi.AdoptStore) (adminapi.StoreContents, error) {
	image := m.currentImage()
	state := image.Storage()
	result := adminapi.StoreContents{URL: m.url()}
	if !usesIdentity(image) {
		return result, wire.Errorf(wire.InvalidRequest, "The cluster's store has no identity. It gets one with the first tiered topic or backup.")
	}

	ctx, cancel := m.withTimeout(adminapi.RepairTimeout)
	defer cancel()
	ctx = objstore.WithRetries(ctx)

	err := m.identity.verify(ctx, 0)
	if err == nil {
		result.Current = true
		return result, nil
	}

	// Count what this store lacks, so that the operator knows what adopting it would lose.
	if errors.Is(err, errWrongStore) {
		const requests = 16
		all := rootObjects(image)
		var missing atomic.Int32
		err = m.o.Sched.Parallel(len(all), requests, func(i int) error {
			found, err := m.identity.exists(ctx, all[i].Name(state.ID))
			if !found {
				missing.Add(1)
			}
			return err
		})
		result.Expected, result.Missing = len(all), int(missing.Load())
	}

	if err == nil && req.Apply {
		// The operator has agreed to the number that an earlier call found.
		if result.Missing > req.AllowedMissing {
			return result, wire.Errorf(wire.InvalidRequest, "More objects are missing than before. Run the command again.")
		}
		if _, err = m.identity.identify(ctx, state); err == nil {
			m.o.Log.Warn("Adopted another object store at an operator's request", "url", result.URL, "missing", result.Missing)
			m.awaitIdentity(ctx, state.StoreID)
		}
	}
	if err != nil {
		return result, wire.Errorf(wire.KafkaStorageError, "Failed to adopt the store: %v.", err)
	}
	return result, nil
}

// awaitIdentity waits until the image has another identity than old, so that the operator's next command finds it.
func (m *Manager) awaitIdentity(ctx context.Context, old wire.UUID) {
	for {
		changed := m.nextChange()
		if m.currentImage().Storage().StoreID != old || !m.o.Sched.Wait(ctx, changed) {
			return
		}
	}
}
