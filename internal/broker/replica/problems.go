package replica

import (
	"errors"

	"github.com/brolga-io/brolga/internal/storage/commitlog"
)

// LoadEnded implements shard.LoadObserver. A record that the coordinator cannot replay is treated like a corrupt batch, but only
// until the replica has been rebuilt once: if all replicas have that record, leadership must not circle among them.
func (s *shardLog) LoadEnded(err error) {
	p := s.p
	if err == nil {
		p.loadError.Store(nil)
		p.unreplayable.Store(false)
		return
	}
	p.loadError.Store(&err)

	// An error of the log itself does not mean that a record cannot be replayed. Read has passed it to Partition.report.
	handled := errors.Is(err, commitlog.ErrStorage) || errors.Is(err, commitlog.ErrCorrupt) || errors.Is(err, commitlog.ErrClosed)
	if p.log != nil && !handled && !p.rebuilt.Load() {
		p.unreplayable.Store(true)
		p.reviewISR()
	}
}

// needsRebuild reports whether the replica's log should be replaced by that of another replica.
func (p *Partition) needsRebuild() bool { return p.log.Corrupt() || p.unreplayable.Load() }

// wantsRepair is like needsRebuild, but includes a log whose lost records another replica may still have.
func (p *Partition) wantsRepair() bool { return p.needsRebuild() || p.log.LossAccepted() }

// Problems describes what is wrong with a replica. The zero value means nothing.
type Problems struct {
	Corrupt error
	// Load is why the partition's coordinator has failed to load on this broker.
	Load error
	// Rebuild is why a rebuild of the replica cannot proceed.
	Rebuild error
	// LostFiles holds the paths of copies of records that were removed from the log.
	LostFiles []string
}

var errUnopenable = errors.New("the log cannot be opened; the broker's log names the file")

// Problems returns the replica's problems. It does not load the log.
func (p *Partition) Problems() (found Problems) {
	if p.unopenable || (p.log != nil && p.log.Corrupt() && !p.log.Loaded()) {
		found.Corrupt = errUnopenable
	}
	if p.log == nil {
		return found
	}

	if p.log.Loaded() && p.log.Corrupt() {
		found.Corrupt = p.log.Corruption()
	}
	// An ordinary load error matters only on the leader, whereas an unreplayable log still needs its rebuild on a follower.
	if err := p.loadError.Load(); err != nil && (p.lead.Load() != nil || p.unreplayable.Load()) {
		found.Load = *err
	}
	if err := p.rebuildBlocked.Load(); err != nil && p.fetcher.Load() != nil {
		found.Rebuild = *err
	}
	found.LostFiles = p.log.LostFiles()
	return found
}
