package replica

import (
	"errors"
	"slices"

	"github.com/brolga-io/brolga/internal/commitlog"
	"github.com/brolga-io/brolga/internal/logdir"
	"github.com/brolga-io/brolga/internal/metadata"
)

// salvage opens the intact beginning of a log that failed to open with the error cause, so that the rest
// can be replicated again. What it removes is kept until then. The only copy is left alone.
func (s *Set) salvage(p *Partition, home logdir.Home, settings *topicConfig, cause error) (*commitlog.Log, error) {
	s.o.ReplicaMetrics.Corruptions.Inc()
	others := s.othersMayLead(p)
	if !others && !errors.Is(cause, commitlog.ErrNoSegments) {
		p.unopenable = true
		return nil, cause
	}
	_, lost, err := s.o.Logs.Salvage(p.id())
	if err != nil {
		return nil, err
	}
	s.log.Error("The log of a replica is damaged and goes on with what is left of it", "topic", p.topic.Name,
		"partition", p.number, "lostFrom", lost.LostFrom, "lostTo", lost.LostTo)
	s.o.ReplicaMetrics.SalvagedLogs.Inc()
	log, err := s.o.Logs.Create(p.id(), p.topic.ID, home, &settings.log) // of the requested topic
	if err == nil && lost.LostTo > lost.LostFrom && log.StartOffset() == log.EndOffset() && others {
		// Nothing is left. An empty log starting at the old end offset would, once this broker
		// leads, tell the others to delete everything before it.
		err = log.TruncateFullyAndStartAt(lost.LostFrom)
	}
	return log, err
}

// logUnopenable logs that the only copy of a partition is too corrupt to be opened.
func (s *Set) logUnopenable(p *Partition, err error) {
	s.log.Error("A corrupt log cannot be opened and no other replica is in sync, so requests fail with CORRUPT_MESSAGE. "+
		"Restore the file, or accept the loss of the records from the corrupt batch on: create the file "+commitlog.SalvageSignal+
		" in the partition's directory. Then restart the broker", "topic", p.topic.Name, "partition", p.number, "err", err)
}

// othersMayLead reports whether another broker may become leader, so that this one need not keep
// its damaged log.
func (s *Set) othersMayLead(p *Partition) bool {
	mp := s.metadataOf(p)
	return mp != nil && slices.ContainsFunc(slices.Concat(mp.ISR, mp.ELR, mp.LastKnownELR), func(id int32) bool { return id != s.o.BrokerID })
}

// metadataOf returns the partition in the newest image, or nil.
func (s *Set) metadataOf(p *Partition) *metadata.Partition {
	topic := s.image.Load().TopicByID(p.topic.ID)
	if topic == nil {
		return nil
	}
	return topic.Partition(p.number)
}

// releaseSalvaged ends the keeping of what salvage has removed. The replica has caught up or leads.
func (p *Partition) releaseSalvaged() {
	lost, err := p.log.ReleaseSalvaged()
	if p.report(err) == nil && len(lost) > 0 {
		p.topic.set.log.Error("No replica has supplied all records that were removed from a corrupt log; these files keep them",
			"topic", p.topic.Name, "partition", p.number, "files", lost)
	}
}
