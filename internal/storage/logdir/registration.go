package logdir

import "errors"

// Registering durably records the incarnation ID with which this process is about to register, and returns the ID to
// use. A process may crash after the controller has assigned its epoch but before Registered has saved it. It has
// acknowledged nothing, so the directories are still complete, but the next process could not prove that, because the
// controller has a newer epoch. The next process therefore reuses the first half of the incarnation ID, which the controller
// accepts as proof. With the whole ID, a process that runs on a snapshot of that moment would lead in its predecessor's epochs.
//
// If this process cannot prove that it has every acknowledged record, it permanently discards the previous epoch,
// because its successor would find repaired logs that look complete.
func (d *Dirs) Registering(incarnationID UUID) (UUID, error) {
	if d.PreviousBrokerEpoch() == UnknownBrokerEpoch {
		return incarnationID, d.MarkIncomplete()
	}
	if before := d.pendingIncarnationID(); before != (UUID{}) {
		copy(incarnationID[:8], before[:])
		return incarnationID, nil
	}

	var errs []error
	for _, dir := range d.dirs {
		// After a clean shutdown, all records are on disk, which the file expresses with Fsync.
		claim := incarnation{Version: 1, BrokerEpoch: dir.brokerEpoch, Machine: dir.machine, Files: dir.files, Fsync: true}
		if !dir.clean {
			claim = *dir.previous // not nil, because PreviousBrokerEpoch is known
		}
		claim.Registering = FormatID(incarnationID)

		if err := d.writeIncarnation(dir, claim); err != nil {
			d.fail(dir, err)
			errs = append(errs, err)
		}
	}
	return incarnationID, errors.Join(errs...)
}

// pendingIncarnationID returns the incarnation ID with which a previous process may have registered without saving its epoch. It
// is zero if there is none, or if the directories disagree.
func (d *Dirs) pendingIncarnationID() UUID {
	var id UUID
	for i, dir := range d.dirs {
		if dir.clean || dir.previous == nil {
			return UUID{}
		}
		recorded, ok := ParseID(dir.previous.Registering)
		if !ok || (i > 0 && recorded != id) {
			return UUID{}
		}
		id = recorded
	}
	return id
}
