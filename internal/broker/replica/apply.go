package replica

import (
	"errors"
	"maps"
	"slices"

	"github.com/brolga-io/brolga/internal/model/config"
	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/storage/commitlog"
	"github.com/brolga-io/brolga/internal/storage/logdir"
)

// Apply updates the set to a new metadata image, given its delta. It must be called from a single goroutine with every
// image, in order, starting with one that contains this process's registration. A replica whose log cannot be opened
// never becomes the leader, and requests for it fail with a storage error.
func (s *Set) Apply(img *metadata.Image, delta *metadata.Delta) {
	for _, p := range s.apply(img, delta) {
		p.ResumeRecovery()
	}
}

// apply implements Apply, and returns the partitions that need a recovery from remote storage.
func (s *Set) apply(img *metadata.Image, delta *metadata.Delta) (recovering []*Partition) {
	s.applyMu.Lock()
	defer s.applyMu.Unlock()
	if s.closed {
		return nil
	}

	if s.opts.BeforeApply != nil {
		s.opts.BeforeApply(img)
	}
	previous := s.image.Swap(img)
	s.firstImage = previous == nil

	// Deletions precede creations, because a topic that is recreated in the same delta has the same directory names.
	for _, t := range delta.DeletedTopics {
		s.drop(t)
	}
	s.deleteLogs()

	// The pointers are stored before the roles change, and are followed afterwards. See applyPointers and followPointer.
	repointed := s.applyPointers(img, delta.RemoteLogs)

	if s.configs.outdated(delta) {
		s.configs.reset()
		s.reconfigureAll(img)
	} else {
		for _, r := range delta.Configs {
			if r.Type == topicResource {
				s.reconfigure(img, r.Name)
			}
		}
	}
	// A restore or a mirror affects the settings of a topic without changing its configs. See configCache.of.
	for _, id := range slices.Concat(delta.RestoredTopics, delta.MirrorTopics) {
		if t := img.TopicByID(id); t != nil {
			s.reconfigure(img, t.Name)
		}
	}

	for _, t := range delta.CreatedTopics {
		s.update(img, t, allPartitions(t))
	}
	for _, c := range delta.ChangedTopics {
		s.update(img, c.New, c.Partitions)
	}
	s.deleteLogs() // of the replicas that update has removed

	for _, p := range repointed {
		if !p.Gone() {
			p.followPointer()
		}
	}

	// Pruning after all assignments keeps the connection and session of a fetcher that loses some partitions and gains others.
	s.fetchers.prune()
	if len(delta.Brokers) > 0 && s.opts.AlterPartition != nil {
		s.ReviewISR() // the set of brokers eligible for the ISR may have changed
	}

	recovering, s.recovering = s.recovering, nil
	return recovering
}

// Config resource types.
const (
	topicResource  = 2
	brokerResource = 4
)

func allPartitions(t *metadata.Topic) []int32 {
	numbers := make([]int32, t.PartitionCount())
	for i := range numbers {
		numbers[i] = int32(i)
	}
	return numbers
}

// update applies the metadata of the given partitions of a topic. Partitions that are not assigned to this broker are
// ignored or, if they have a local replica, removed.
func (s *Set) update(img *metadata.Image, topicMeta *metadata.Topic, numbers []int32) {
	topic := s.TopicByID(topicMeta.ID)
	var parts []*Partition
	if topic != nil {
		parts = slices.Clone(*topic.parts.Load()) // a published slice is immutable
	}
	settings := s.configs.of(s, img, topicMeta.Name)

	var local, leaving []*Partition
	for _, number := range numbers {
		meta := topicMeta.Partition(number)
		assigned := meta != nil && slices.Contains(meta.Replicas, s.opts.BrokerID)
		have := int(number) < len(parts) && parts[number] != nil
		if assigned && have && s.retireForReopening(parts[number]) {
			have = false
		}
		switch {
		case assigned && !have:
			if topic == nil {
				topic = &Topic{
					Name:     topicMeta.Name,
					ID:       topicMeta.ID,
					Internal: IsInternal(topicMeta.Name),
					set:      s,
					counts:   s.opts.Metrics.Get(topicMeta.Name),
				}
			}
			parts = growTo(parts, int(number)+1)
			parts[number] = s.open(topic, number, meta, settings)
			local = append(local, parts[number])
		case assigned:
			local = append(local, parts[number])
		case have:
			leaving = append(leaving, parts[number])
			parts[number] = nil
		}
	}

	// Roles are set before a new replica is published, so that its first request is not rejected, and before fetchers.assign,
	// which reads them.
	for _, p := range local {
		p.setRole(topicMeta.Partition(p.number), settings)
	}
	if topic != nil {
		s.publish(topic, parts)
	}
	for _, p := range local {
		s.fetchers.assign(p)
	}

	for _, p := range leaving {
		s.removeReplica(p)
	}
}

// retireForReopening retires p without deleting its files if its log must be reopened: either the log was rebuilt, or
// it is corrupt and no longer the only copy. It reports whether p was retired.
func (s *Set) retireForReopening(p *Partition) bool {
	mustReopen := p.Gone() || (p.unopenable && s.hasOtherEligibleLeader(p))
	if !mustReopen {
		return false
	}

	p.removed.Store(true)
	p.endRole(ErrNotLeader, nil)
	s.fetchers.assign(p) // p is gone, so this takes it from its fetcher
	return true
}

func growTo(parts []*Partition, n int) []*Partition {
	for len(parts) < n {
		parts = append(parts, nil)
	}
	return parts
}

// publish makes the topic's partitions visible, or removes the topic if it has no local partitions left.
func (s *Set) publish(t *Topic, parts []*Partition) {
	t.parts.Store(&parts)

	s.mu.Lock()
	defer s.mu.Unlock()
	if !slices.ContainsFunc(parts, func(p *Partition) bool { return p != nil }) {
		s.removeLocked(t)
		return
	}
	s.byName[t.Name], s.byID[t.ID] = t, t
}

// removeLocked removes a topic. A newer topic with the same name is unaffected.
func (s *Set) removeLocked(t *Topic) {
	delete(s.byID, t.ID)
	if s.byName[t.Name] == t {
		delete(s.byName, t.Name)
		s.opts.Metrics.Remove(t.Name)
	}
}

// drop removes a deleted topic.
func (s *Set) drop(t *metadata.Topic) {
	topic := s.TopicByID(t.ID)
	if topic == nil {
		return
	}

	s.mu.Lock()
	s.removeLocked(topic)
	s.mu.Unlock()

	for _, p := range *topic.parts.Load() {
		if p != nil {
			s.removeReplica(p)
		}
	}
}

// removeReplica removes a replica from this broker. It notifies all waiting requests, and leaves the files to deleteLogs.
func (s *Set) removeReplica(p *Partition) {
	// removed is set first, so that the fetches that endRole wakes look the partition up again.
	p.removed.Store(true)
	p.endRole(ErrUnknownPartition, nil)
	s.fetchers.assign(p) // p is gone, so this takes it from its fetcher
	s.deletions = append(s.deletions, logdir.Deletion{TopicPartition: p.id(), TopicID: p.topic.ID})
}

// deleteLogs deletes the logs of the removed replicas together, so that later metadata does not wait for a sync for each.
func (s *Set) deleteLogs() {
	if len(s.deletions) == 0 {
		return
	}
	if err := s.opts.Logs.DeleteAll(s.deletions); err != nil {
		s.log.Error("Failed to delete replicas", "partitions", len(s.deletions), "err", err)
	}
	s.deletions = nil
}

// dirAssignment returns the directory assignment of this broker's replica. The first image reflects the state before this
// process started, so a replica that it lists as the leader, in the ISR or in the ELR must already have a log.
func (s *Set) dirAssignment(meta *metadata.Partition) logdir.DirAssignment {
	me := s.opts.BrokerID
	eligible := meta.Leader == me || slices.Contains(meta.ISR, me) || slices.Contains(meta.ELR, me)
	return logdir.DirAssignment{
		Dir:         meta.Directory(me),
		MayHaveData: s.firstImage && eligible,
		OnlyReplica: s.firstImage && len(meta.Replicas) == 1,
	}
}

// open creates the replica and opens its log. If the log is damaged and another replica has the data, open keeps the
// intact prefix and the rest is fetched again. This is safe because the broker has not registered with a clean
// shutdown, so the replica is not in the ISR.
func (s *Set) open(topic *Topic, number int32, meta *metadata.Partition, settings *topicConfig) *Partition {
	p := &Partition{topic: topic, number: number}
	p.watermark.Store(unknownOffset)
	p.mu.Rules = p.checkInvariants

	dir := s.dirAssignment(meta)
	log, err := s.opts.Logs.Create(p.id(), topic.ID, dir, &settings.log)
	if errors.Is(err, commitlog.ErrCorrupt) {
		log, err = s.salvage(p, dir, settings, err)
	}
	if p.unopenable {
		s.logUnopenable(p, err)
		return p
	}
	if err != nil {
		s.log.Error("Failed to open replica log", "topic", topic.Name, "partition", number, "err", err)
		return p
	}

	log.SetConfig(&settings.log) // the log may have been opened with an older config
	p.log = log
	p.applyPointer(s.image.Load())
	_ = p.report(log.RecheckCorrupt()) // before the replica reports itself as intact
	return p
}

// checkpointed returns the checkpointed high watermark of p, or unknownOffset.
func (s *Set) checkpointed(p *Partition) int64 {
	if hw, ok := s.opts.Logs.HighWatermark(p.id()); ok {
		return hw
	}
	return unknownOffset
}

// reconfigureAll updates the config of every log after a default has changed.
func (s *Set) reconfigureAll(img *metadata.Image) {
	s.mu.RLock()
	names := slices.Collect(maps.Keys(s.byName))
	s.mu.RUnlock()
	for _, name := range names {
		s.reconfigure(img, name)
	}
}

// reconfigure updates the settings of a topic's logs.
func (s *Set) reconfigure(img *metadata.Image, name string) {
	topic, topicMeta := s.TopicByName([]byte(name)), img.TopicByName(name)
	if topic == nil || topicMeta == nil || topicMeta.ID != topic.ID {
		return
	}

	settings := s.configs.of(s, img, name)
	for _, p := range *topic.parts.Load() {
		if p == nil || p.log == nil {
			continue
		}
		p.log.SetConfig(&settings.log)
		if meta := topicMeta.Partition(p.number); meta != nil {
			p.setRole(meta, settings) // the role holds settings too, such as min.insync.replicas
		}
	}
}

// UnderMinISR reports whether a partition of the topic has too few in-sync replicas to commit records. This broker need not have it.
func (s *Set) UnderMinISR(img *metadata.Image, topic string, meta *metadata.Partition) bool {
	return len(meta.ISR) < len(meta.Replicas) && len(meta.ISR) < minISR(new(s.opts.Settings(img, topic)), len(meta.Replicas))
}

// minISR returns the effective min.insync.replicas: at most the number of replicas (KIP-966).
func minISR(settings *config.TopicSettings, replicas int) int {
	return min(int(settings.MinInsyncReplicas), replicas)
}
