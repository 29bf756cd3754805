package tiering

import (
	"errors"

	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/storage/remote/remotelog"
)

// upload is a segment that is in the store, and the pointer update that would add it to the remote log.
type upload struct {
	epoch      int32
	base, next metadata.RemoteLog
}

// extends reports whether the upload can still be committed: only the log start offset may have changed since it began. The
// controller also rejects objects that are more than one generation old, which garbage collection may have deleted. u may be nil.
func (u *upload) extends(view *partitionView) bool {
	return u != nil && u.epoch == view.epoch && u.base.Manifest == view.remote.Manifest && u.base.EndOffset == view.remote.EndOffset &&
		u.next.Manifest.Generation >= view.storage.Generation-1
}

// upload adds one segment to the remote log. The offsets below to were committed and due in the given leader epoch.
//
// If the last attempt stored its segment but could not commit it, that segment is proposed again. Neither frequent
// DeleteRecords requests nor an unavailable controller can therefore make the same records be uploaded over and over.
func (m *Manager) upload(view *partitionView, epoch int32, to int64) (*update, error) {
	if !view.leads || view.epoch != epoch || to <= view.remote.EndOffset || view.policy.copyDisabled {
		return nil, errConflict
	}

	unsent := view.part.unsent
	if !unsent.extends(view) {
		view.part.unsent = nil
		counts := view.part.topic.counts
		counts.CopyRequests.Inc()
		next, err := m.remoteLog(view).Upload(m.ctx, view.log, to, view.storage.Generation)
		if err == nil {
			err = m.checkSameStore(view)
		}
		if err != nil {
			counts.CopyErrors.Inc()
			view.replica.Report(err)
			return nil, err
		}

		counts.CopyBytes.Add(next.Bytes - view.remote.Bytes)
		unsent = &upload{epoch: epoch, base: view.remote, next: next}
		view.part.unsent = unsent

		// The upload took time. An update from the old view would be rejected if the log start offset has risen meanwhile.
		if now, ok := m.view(view.part); ok && now.exists && unsent.extends(&now) {
			view = &now
		}
	}

	next, err := m.storage.Log(view.storage.ID, view.part.key, unsent.next).WithStart(m.ctx, view.remote.StartOffset)
	if err != nil {
		return nil, err
	}
	return view.replaceWith(next, unsent.next.Manifest.Generation), nil
}

// checkSameStore returns an error unless the store has the newest or the oldest object of a remote log. An upload takes
// the manifest from the cache, so it would otherwise continue the log in a bucket that has been replaced, or under the
// mount point of a missing file system. For an empty remote log, it looks for the store's identity.
func (m *Manager) checkSameStore(view *partitionView) error {
	if view.remote.Empty() {
		return m.identity.verify(m.ctx, 0)
	}

	probe := func(o remotelog.Object) error {
		return m.storage.Store().Get(m.ctx, o.Name(view.storage.ID), 0, make([]byte, 1))
	}
	err := probe(remotelog.Object{ID: view.remote.Manifest.Object, Generation: view.remote.Manifest.Generation})
	if !errors.Is(err, remotelog.ErrMissing) {
		return err
	}

	// Only the first segment is tried.
	for oldest, failure := range m.remoteLog(view).Segments(m.ctx) {
		if failure == nil && probe(oldest.Object) == nil {
			return nil
		}
		break
	}
	return &remotelog.DamageError{From: view.remote.StartOffset, To: view.remote.EndOffset, Err: err}
}
