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
func (u *upload) extends(v *view) bool {
	return u != nil && u.epoch == v.epoch && u.base.Manifest == v.remote.Manifest && u.base.EndOffset == v.remote.EndOffset &&
		u.next.Manifest.Generation >= v.storage.Generation-1
}

// upload adds one segment to the remote log. The offsets below to were committed and due in the given leader epoch.
//
// If the last attempt stored its segment but could not commit it, that segment is proposed again. Neither frequent
// DeleteRecords requests nor an unavailable controller can therefore make the same records be uploaded over and over.
func (m *Manager) upload(v *view, epoch int32, to int64) (*update, error) {
	if !v.leads || v.epoch != epoch || to <= v.remote.EndOffset || v.policy.copyDisabled {
		return nil, errConflict
	}

	u := v.p.unsent
	if !u.extends(v) {
		v.p.unsent = nil
		counts := v.p.topic.counts
		counts.CopyRequests.Inc()
		next, err := m.remoteLog(v).Upload(m.ctx, v.log, to, v.storage.Generation)
		if err == nil {
			err = m.checkSameStore(v)
		}
		if err != nil {
			counts.CopyErrors.Inc()
			v.replica.Report(err)
			return nil, err
		}

		counts.CopyBytes.Add(next.Bytes - v.remote.Bytes)
		u = &upload{epoch, v.remote, next}
		v.p.unsent = u

		// The upload took time. An update from the old view would be rejected if the log start offset has risen meanwhile.
		if now, ok := m.view(v.p); ok && now.exists && u.extends(&now) {
			v = &now
		}
	}

	next, err := m.storage.Log(v.storage.ID, v.p.key, u.next).WithStart(m.ctx, v.remote.StartOffset)
	if err != nil {
		return nil, err
	}
	return v.replaceWith(next, u.next.Manifest.Generation), nil
}

// checkSameStore returns an error unless the store has the newest or the oldest object of a remote log. An upload takes
// the manifest from the cache, so it would otherwise continue the log in a bucket that has been replaced, or under the
// mount point of a missing file system. For an empty remote log, it looks for the store's identity.
func (m *Manager) checkSameStore(v *view) error {
	if v.remote.Empty() {
		return m.identity.verify(m.ctx, 0)
	}

	probe := func(o remotelog.Object) error {
		return m.storage.Store().Get(m.ctx, o.Name(v.storage.ID), 0, make([]byte, 1))
	}
	err := probe(remotelog.Object{ID: v.remote.Manifest.Object, Generation: v.remote.Manifest.Generation})
	if !errors.Is(err, remotelog.ErrMissing) {
		return err
	}

	// Only the first segment is tried.
	for oldest, failure := range m.remoteLog(v).Segments(m.ctx) {
		if failure == nil && probe(oldest.Object) == nil {
			return nil
		}
		break
	}
	return &remotelog.DamageError{From: v.remote.StartOffset, To: v.remote.EndOffset, Err: err}
}
