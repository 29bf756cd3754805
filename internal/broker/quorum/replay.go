package quorum

// ReplayStored passes the newest snapshot and all later batches on disk, committed or not, to o, and returns the first
// error. It shows whether this release can apply the stored metadata. It must be called before Start.
func (q *Quorum) ReplayStored(o Observer) error {
	ob := &observation{observer: o}
	if n := len(q.snapshots); n > 0 {
		if err := q.feedSnapshot(ob, &q.snapshots[n-1]); err != nil {
			return err
		}
	}

	for end := q.disk.log.EndOffset(); ob.next < end; {
		raw, err := q.disk.readBatches(ob.next, scanBytes, end)
		if err != nil {
			return err
		}
		if err := ob.feedBatches(raw); err != nil {
			return err
		}
	}
	return nil
}
