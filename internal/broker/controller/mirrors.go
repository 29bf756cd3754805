package controller

import (
	"maps"
	"math"
	"slices"

	"github.com/brolga-io/brolga/internal/model/adminapi"
	"github.com/brolga-io/brolga/internal/model/config"
	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/wire"
)

const (
	maxMirrors = 64
	// maxMirrorBytes limits the record of a mirror, which is rewritten with every change.
	maxMirrorBytes = 64 << 10
	// A new mirror skips a number of producer IDs in this range, because running producers may bring theirs from the source.
	minProducerIDJump, maxProducerIDJump = 1 << 40, 1 << 48
)

// mirrorOperation adapts a decision about mirrors. One that has more work than fits into a batch stops once d.batchFull returns true,
// and is repeated. It must therefore add no records for what is already done.
func mirrorOperation[A any](decide func(d *decision, broker int32, arguments A) *apiError) storageHandler {
	return storageOperation(func(d *decision, broker int32, arguments A) (MirrorResult, *apiError) {
		apiErr := decide(d, broker, arguments)
		if q, ok := any(arguments).(interface{ validateOnly() bool }); ok && q.validateOnly() {
			d.records = nil
		}
		return MirrorResult{Offset: d.end + int64(len(d.records)), More: d.batchFull()}, apiErr
	})
}

func (q MirrorDefinition) validateOnly() bool { return q.ValidateOnly }
func (q MirrorSelection) validateOnly() bool  { return q.ValidateOnly }

// mirror returns a copy of a mirror, for setMirror.
func (d *decision) mirror(name string) (*metadata.Mirror, *apiError) {
	m := d.image.Mirror(name)
	if m == nil {
		return nil, reject(wire.ResourceNotFound, "There is no mirror named %s. To see the mirrors, run brolga mirror list.", name)
	}
	return new(*m), nil
}

// coordinatedMirror is like mirror, but rejects a coordinator that has been replaced.
func (d *decision) coordinatedMirror(broker int32, name string, version int64) (*metadata.Mirror, *apiError) {
	m, apiErr := d.mirror(name)
	if apiErr == nil && (m.Version != version || m.Coordinator != broker) {
		return nil, reject(wire.InvalidUpdateVersion, "Mirror %s has a new coordinator. Run the command again.", name)
	}
	return m, apiErr
}

// setMirror adds the record of a mirror, unless the image already has that state.
func (d *decision) setMirror(m *metadata.Mirror) {
	if !m.Equal(d.image.Mirror(m.Name)) {
		d.add(m.Record())
	}
}

// setMirrorTopic adds the record of a mirror topic, unless the image already has that state.
func (d *decision) setMirrorTopic(t metadata.MirrorTopic) {
	if old, _ := d.image.MirrorTopic(t.ID); old != t {
		d.add(t.Record())
	}
}

// selectMirrorTopics returns the mirror and the selected topics, each once.
func (d *decision) selectMirrorTopics(req MirrorSelection) (mirror *metadata.Mirror, topics []metadata.MirrorTopic, apiErr *apiError) {
	if mirror, apiErr = d.mirror(req.Mirror); apiErr != nil {
		return nil, nil, apiErr
	}

	if req.All {
		for _, mt := range d.image.MirrorTopics(mirror.Name) {
			topics = append(topics, mt)
		}
		return mirror, topics, nil
	}

	for _, name := range slices.Compact(slices.Sorted(slices.Values(req.Topics))) {
		_, mt := d.mirrorTopicNamed(name)
		if mt.Mirror != mirror.Name {
			return nil, nil, reject(wire.UnknownTopicOrPartition, "Mirror %s has no topic %s. Run brolga mirror status.", mirror.Name, name)
		}
		topics = append(topics, mt)
	}
	return mirror, topics, nil
}

// mirrorTopicNamed returns a topic, or nil, and its state, which is zero if it has never been mirrored.
func (d *decision) mirrorTopicNamed(name string) (t *metadata.Topic, mt metadata.MirrorTopic) {
	if t = d.image.TopicByName(name); t != nil {
		mt, _ = d.image.MirrorTopic(t.ID)
	}
	return t, mt
}

// createMirror implements MirrorClient.Create.
func (d *decision) createMirror(broker int32, req MirrorDefinition) *apiError {
	if old := d.image.Mirror(req.Name); old != nil {
		same := *old
		same.SourceClusterID, same.MirrorSettings, same.Reverse = req.SourceClusterID, req.Settings, req.Reverse
		same.Ended = false // a mirror that has failed over does not count as the same
		if same.Equal(old) {
			return nil // a retry
		}
		return reject(wire.DuplicateResource, "Mirror %s already exists. Update or delete it, or choose another name.", req.Name)
	}

	jump := minProducerIDJump + d.Rand.Int64N(maxProducerIDJump-minProducerIDJump)
	switch {
	case metadata.InvalidTopicNameReason(req.Name) != "":
		return reject(wire.InvalidRequest, "Invalid mirror name: use up to 249 letters, digits, dots, underscores and dashes.")
	case req.SourceClusterID == "" || req.SourceClusterID == d.ClusterID:
		return reject(wire.InvalidRequest, "The source must be a cluster with another ID. Check bootstrap.servers in %s.properties.", req.Name)
	case d.image.MirrorCount() >= maxMirrors:
		return reject(wire.PolicyViolation, "A cluster can have at most %d mirrors. Delete those that are no longer needed.", maxMirrors)
	case d.image.NextProducerID() > math.MaxInt64/2:
		return reject(wire.PolicyViolation, "The cluster has too few producer IDs left for another mirror. Use MirrorMaker.")
	}

	mirror := &metadata.Mirror{
		Name:            req.Name,
		SourceClusterID: req.SourceClusterID,
		MirrorSettings:  req.Settings,
		Reverse:         req.Reverse,
		Coordinator:     NoBroker,
		Version:         d.end + 1,
		CreatedMs:       d.Runtime.Now().UnixMilli(),
	}
	floor := d.image.NextProducerID() + jump
	d.add(mirror.Record())
	d.add(&wire.ProducerIdsRecord{BrokerId: -1, BrokerEpoch: -1, NextProducerId: floor})
	d.add(&wire.ProducerIdJumpRecord{Floor: floor, Skipped: d.image.ProducerIDJump().Skipped + jump})

	// If the settings are rejected, ChangeStorage discards the records.
	return d.checkMirrorSettings(broker, mirror)
}

// updateMirror implements MirrorClient.Update.
func (d *decision) updateMirror(broker int32, req MirrorDefinition) *apiError {
	mirror, apiErr := d.mirror(req.Name)
	if apiErr != nil {
		return apiErr
	}
	if req.SourceClusterID != "" && req.SourceClusterID != mirror.SourceClusterID {
		return reject(wire.InconsistentClusterId, "Mirror %s copies cluster %s. Check its bootstrap.servers.",
			mirror.Name, mirror.SourceClusterID)
	}

	mirror.MirrorSettings = req.Settings
	d.setMirror(mirror)
	return d.checkMirrorSettings(broker, mirror) // a rejection discards the record
}

// checkMirrorSettings validates the settings of a mirror. Its configs are validated as those of a new topic with the mirror's name.
func (d *decision) checkMirrorSettings(broker int32, mirror *metadata.Mirror) *apiError {
	if err := mirror.CheckFilters(); err != nil {
		return reject(wire.InvalidRequest, "Invalid %v. Use a regular expression, such as 'orders.*'.", err)
	}

	alt := newAlteration(metadata.Resource{Type: metadata.TopicResource, Name: mirror.Name}, nil)
	for _, key := range slices.Sorted(maps.Keys(mirror.Configs)) {
		if config.MirroredTopicConfig(key) {
			return reject(wire.InvalidConfig, "This config is copied. Change %s in the source cluster.", key)
		}
		alt.set(key, new(mirror.Configs[key]))
	}

	switch {
	case mirror.Throttle < 0:
		return reject(wire.InvalidRequest, "The throttle cannot be negative. For no limit, use none.")
	case mirror.ReplicationFactor < 0 || int(mirror.ReplicationFactor) > d.image.BrokerCount():
		return reject(wire.InvalidReplicationFactor, "Use a replication factor between 1 and the number of brokers.")
	case len(wire.AppendMetadataRecord(nil, mirror.Record(), 0)) > maxMirrorBytes:
		return reject(wire.InvalidRequest, "The settings of a mirror can have at most %d bytes. Use shorter filters.", maxMirrorBytes)
	}
	return d.checkAlteration(Caller{Broker: broker}, alt)
}

func (d *decision) pauseMirror(_ int32, req MirrorSelection) *apiError {
	return d.pauseOrResume(req, metadata.MirrorPaused)
}

func (d *decision) resumeMirror(_ int32, req MirrorSelection) *apiError {
	return d.pauseOrResume(req, metadata.Mirroring)
}

// pauseOrResume pauses or resumes topics. A failed topic can be paused, so that it does not delay group offsets, but remains failed.
func (d *decision) pauseOrResume(req MirrorSelection, to metadata.MirrorState) *apiError {
	mirror, topics, apiErr := d.selectMirrorTopics(req)
	switch {
	case apiErr != nil:
		return apiErr
	case req.All:
		mirror.Paused = to == metadata.MirrorPaused
		d.setMirror(mirror)
	case mirror.Paused && to == metadata.Mirroring:
		return reject(wire.PolicyViolation, "All of mirror %s is paused. Resume it without --topics.", mirror.Name)
	}

	for _, mirrored := range topics {
		if !mirrored.State.Copy() || d.batchFull() {
			continue
		}

		mirrored.State = to
		if to == metadata.Mirroring && mirrored.Cause != "" {
			mirrored.State = metadata.MirrorFailed
		}
		d.setMirrorTopic(mirrored)
	}
	return nil
}

// readmitMirrorTopics implements MirrorClient.Readmit.
func (d *decision) readmitMirrorTopics(_ int32, req MirrorSelection) *apiError {
	mirror, apiErr := d.mirror(req.Mirror)
	if apiErr != nil {
		return apiErr
	}

	for _, name := range req.Topics {
		switch _, released := d.image.MirrorRelease(mirror.Name, name); {
		case !released || d.batchFull(): // there is nothing to do, or it is left for the next batch
		case mirror.Ended || !mirror.MatchesTopic(name):
			return reject(wire.PolicyViolation, "Mirror %s has failed over or no longer selects topic %s. Update it or create a new one.",
				mirror.Name, name)
		case d.image.TopicByName(name) != nil:
			return reject(wire.TopicAlreadyExists, "Topic %s is writable here. To replace it, %s.", name, adminapi.SecondAttemptAdvice)
		default:
			d.add(&wire.MirrorReleaseRecord{Mirror: mirror.Name, Topic: name}) // an empty release ends the current one
		}
	}
	return nil
}

// deleteMirror implements MirrorClient.Delete.
func (d *decision) deleteMirror(_ int32, req MirrorSelection) *apiError {
	if _, apiErr := d.mirror(req.Mirror); apiErr != nil {
		return apiErr
	}
	for t, mt := range d.image.MirrorTopics(req.Mirror) {
		if mt.State.Attached() {
			return reject(wire.PolicyViolation, "Topic %s of mirror %s is %v. To keep the topics, run brolga mirror promote %s first. "+
				"To discard them, pause the mirror, save what the source lacks, and delete them.", t.Name, req.Mirror, mt.State, req.Mirror)
		}
	}

	d.add(&wire.MirrorRecord{Name: req.Mirror, Removed: true})
	return nil
}

// claimMirror implements MirrorClient.Claim.
func (d *decision) claimMirror(broker int32, req MirrorSelection) *apiError {
	mirror, apiErr := d.mirror(req.Mirror)
	if apiErr != nil {
		return apiErr
	}
	if coordinator, _ := d.image.MirrorCoordinator(); coordinator != broker {
		return reject(wire.InvalidUpdateVersion, "Broker %d does not coordinate mirrors. Run the command again.", broker)
	}

	// The new version fences the previous coordinator. It is taken from the log's end, so that versions increase even across mirrors.
	mirror.Coordinator, mirror.Version = broker, d.end+1
	d.add(mirror.Record())
	return nil
}
