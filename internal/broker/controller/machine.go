package controller

import (
	"fmt"
	"maps"

	"github.com/brolga-io/brolga/internal/broker/shard"
	"github.com/brolga-io/brolga/internal/model/config"
	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// machine is the state machine of the controller's shard.
type machine struct {
	Options
	shard       *shard.Shard
	performance *performance
	// cachedTopicDefs are the definitions of all topic configs.
	cachedTopicDefs []config.Def

	// Replicated state. head is the image last published by editor, nil if records have been
	// applied since.
	editor *metadata.Editor
	head   *metadata.Image
	end    int64 // the offset of the next record, which is also that of a decision's first record
	// fencedAt maps each broker to the offset of the last record that fenced or registered it. The broker may be
	// unfenced once it has replayed that record.
	fencedAt map[int32]int64
	// brokerIndex is derived from the image, nil until it is needed.
	brokerIndex *brokerIndex
	tokens      tokenIndex

	// Soft state, lost with leadership.
	sessions map[int32]*session
	clock    sessionClock
	// watching reports whether the session timer is running. It is stopped while no session can expire.
	watching bool
	// uncleanElections holds the reported log ends. retryingElections is set while uncleanTimer is pending.
	uncleanElections  map[metadata.PartitionID]*uncleanElection
	retryingElections bool
	// downloads holds the reports about the partitions that are being restored.
	downloads map[metadata.PartitionID]downloads
	// firstBrokers delays the first topics of a new cluster.
	firstBrokers firstBrokers
	// batchRecords is the maximum number of records in one batch of work.
	batchRecords int
	// indexFrom is the partition count at which brokerIndex is enabled.
	indexFrom int
}

func newMachine(o Options) *machine {
	m := &machine{Options: o, performance: newPerformance(o.Static, o.Log), batchRecords: maxRecords, indexFrom: indexFromPartitions}
	m.reset()
	return m
}

// reset discards the replicated and the soft state.
func (m *machine) reset() {
	m.head = metadata.Empty()
	m.editor = metadata.NewEditor(m.head)
	m.end = 0
	m.fencedAt = make(map[int32]int64)
	m.brokerIndex = nil
	m.tokens = newTokenIndex(m.Static.String("delegation.token.secret.key"))
	m.sessions = make(map[int32]*session)
	m.clock, m.watching = sessionClock{}, false
	m.firstBrokers.newUntilMs = 0
	m.firstBrokers.awaitUntilMs.Store(0)
	m.downloads = make(map[metadata.PartitionID]downloads)
	m.uncleanElections, m.retryingElections = make(map[metadata.PartitionID]*uncleanElection), false
}

// Replay implements shard.Machine.
func (m *machine) Replay(offset int64, stored shard.Record) error {
	record, _, err := wire.DecodeMetadataRecord(stored.Value)
	if err != nil {
		return fmt.Errorf("metadata record at offset %d: %w", offset, err)
	}
	if err := m.editor.Apply(record); err != nil {
		return fmt.Errorf("metadata record at offset %d: %w", offset, err)
	}

	m.head, m.end = nil, offset+1
	if m.brokerIndex != nil {
		m.brokerIndex.record(record)
	}

	switch record := record.(type) {
	case *wire.RegisterBrokerRecord:
		m.fencedAt[record.BrokerId] = offset
	case *wire.BrokerRegistrationChangeRecord:
		if record.Fenced > 0 {
			m.fencedAt[record.BrokerId] = offset
		}
	case *wire.FenceBrokerRecord:
		m.fencedAt[record.Id] = offset
	case *wire.UnregisterBrokerRecord:
		delete(m.fencedAt, record.BrokerId)
	case *wire.DelegationTokenRecord:
		m.tokens.add(record)
	case *wire.RemoveDelegationTokenRecord:
		m.tokens.remove(record.TokenId)
	}
	return nil
}

// image returns the latest state, including uncommitted records. Its epoch is not set.
func (m *machine) image() *metadata.Image {
	if m.head == nil {
		m.head, _ = m.editor.Publish(m.end, 0)
	}
	return m.head
}

// decision starts a new decision. It returns shard.ErrLoading until the bootstrap records have been written.
func (m *machine) decision() (*decision, error) {
	image := m.image()
	if image.Feature(metadata.MetadataVersion) == 0 {
		return nil, shard.ErrLoading
	}
	return &decision{machine: m, image: image, batchLimit: m.batchRecords}, nil
}

// Loaded implements shard.Machine.
func (m *machine) Loaded(int64) {
	m.beginSessions()
	m.schedulePeriodicElections()
	m.scheduleNoOp()
	m.scheduleTokenExpiry()

	if m.image().Feature(metadata.MetadataVersion) == 0 {
		m.submitBootstrap()
		return
	}

	// The previous controller may have been interrupted, and the elections that it had postponed were soft state.
	m.runBatched((*decision).electLeaderless)
	m.shard.Submit(m.activate, nil)
}

// activate is the decision after which the controller is active.
func (m *machine) activate(int64) shard.Result {
	d := &decision{machine: m, image: m.image()}
	d.skipUnrecordedProducerIDs()
	d.adoptFiles(d.files()) // this controller's may have changed, and the other nodes may have registered with an earlier release
	return shard.Result{Records: d.encode(d.image.Feature(metadata.MetadataVersion)), Done: m.becameActive}
}

// becameActive calls Options.Active, unless leadership was lost in the meantime.
func (m *machine) becameActive(err error) {
	switch {
	case err != nil:
		m.Log.Warn("Controller lost leadership before becoming active", "err", err)
	case m.Active != nil:
		m.Active()
	}
}

// Unloaded implements shard.Machine.
func (m *machine) Unloaded(error) { m.reset() }

// Snapshot returns the replicated state for comparison: the image as stored
// records, and the offsets.
func (m *machine) Snapshot() any {
	image := m.image()
	var stored [][]byte
	for r := range image.Records() {
		stored = append(stored, wire.AppendMetadataRecord(nil, r, metadata.RecordVersion(r, metadata.LastMetadataVersion)))
	}

	fencedAt := make(map[int32]int64, len(m.fencedAt))
	maps.Copy(fencedAt, m.fencedAt)
	return struct {
		Records  [][]byte
		End      int64
		FencedAt map[int32]int64
	}{stored, m.end, fencedAt}
}
