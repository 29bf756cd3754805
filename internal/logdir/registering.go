package logdir

import (
	"encoding/json"
	"errors"
	"path/filepath"

	"github.com/brolga-io/brolga/internal/vfs"
)

// Registering durably records the incarnation id with which this process is about to register,
// and returns the one to use. A process may die after the controller has assigned its epoch
// and before Registered has saved it. It has acknowledged nothing, so the directories still
// have everything, but the next process could not prove it, because the controller knows a
// newer epoch by then. So that one registers with the same incarnation id and gets the same
// epoch.
//
// A process that cannot claim to have every acknowledged record gives up the claim for good,
// because its successor would find repaired logs.
func (d *Dirs) Registering(incarnationID UUID) (UUID, error) {
	if d.PreviousBrokerEpoch() == UnknownBrokerEpoch {
		return incarnationID, d.MarkIncomplete()
	}
	if before := d.registering(); before != (UUID{}) {
		return before, nil
	}
	var errs []error
	for _, dd := range d.dirs {
		claim := incarnation{Version: 1, BrokerEpoch: dd.brokerEpoch, Machine: dd.machine, Files: dd.files, Fsync: true} // closed cleanly
		if !dd.clean {
			claim = *dd.before
		}
		claim.Registering = FormatID(incarnationID)
		b, err := json.Marshal(claim)
		if err == nil {
			err = vfs.WriteFileAtomic(d.fs, filepath.Join(dd.path, incarnationName), b)
		}
		if err != nil {
			d.fail(dd, err)
			errs = append(errs, err)
		}
	}
	return incarnationID, errors.Join(errs...)
}

// registering returns the incarnation id with which a previous process may have registered
// without saving its epoch. It is zero if there is none, or if the directories disagree.
func (d *Dirs) registering() UUID {
	var id UUID
	for i, dd := range d.dirs {
		if dd.clean || dd.before == nil {
			return UUID{}
		}
		was, ok := ParseID(dd.before.Registering)
		if !ok || i > 0 && was != id {
			return UUID{}
		}
		id = was
	}
	return id
}
