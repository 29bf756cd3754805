package quorum

// ReplayStored passes the newest snapshot and all later batches on disk, committed or not, to o, and returns the first
// error. It shows whether this release can apply the stored metadata. It must be called before Start.
func (q *Quorum) ReplayStored(o Subscriber) error {
	sub := &subscription{observer: o}
	if n := len(q.snapshots); n > 0 {
		if err := q.deliverSnapshot(sub, &q.snapshots[n-1]); err != nil {
			return err
		}
	}

	for end := q.disk.log.EndOffset(); sub.next < end; {
		raw, err := q.disk.readBatches(sub.next, scanBytes, end)
		if err != nil {
			return err
		}
		if err := sub.deliverBatches(raw); err != nil {
			return err
		}
	}
	return nil
}
