package quorum

import (
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"time"

	"github.com/brolga-io/brolga/internal/base/sched"
	"github.com/brolga-io/brolga/internal/base/vfs"
	"github.com/brolga-io/brolga/internal/model/config"
	"github.com/brolga-io/brolga/internal/model/metrics"
	"github.com/brolga-io/brolga/internal/model/wire"
	"github.com/brolga-io/brolga/internal/storage/commitlog"
	"go.etcd.io/raft/v3/raftpb"
)

// Default timing parameters for raft.
const (
	DefaultTickMs         = 50
	DefaultHeartbeatTicks = 2
)

// Role is notified of this node's leadership. Neither method may block or call back into the
// quorum; *shard.Shard is a Role.
type Role interface {
	// Lead is called when this node becomes the active controller in epoch. All entries of earlier epochs are committed
	// and readable.
	Lead(epoch int32)
	// Resign is called when this node stops being the active controller.
	Resign()
}

// Transport carries raft's messages to the other controllers.
type Transport interface {
	// Send sends each message to the member in its To field. It must not block or modify the messages. Messages may be
	// lost, duplicated or reordered.
	Send(msgs []*raftpb.Message)
	// FetchSnapshot reads a chunk of a member's snapshot, starting at position, and returns it with the total file
	// size. It may block until the transport is closed.
	FetchSnapshot(from uint64, id SnapshotID, position int64, maxBytes int) (part []byte, size int64, err error)
}

// Options configures a Quorum. FS, Dir, NodeID, DirectoryID and Role are required.
type Options struct {
	FS  vfs.FS
	Dir string // metadata log directory (__cluster_metadata-0); created if missing

	NodeID      int32
	DirectoryID wire.UUID
	// RaftID is this node's raft ID; 0 means InitialRaftID(NodeID).
	RaftID uint64
	// Voters is the initial configuration, the same on every controller. It is only used while the
	// log and the snapshots contain none. nil means that this node is the only voter.
	Voters []Member

	// Static means that Voters comes from controller.quorum.voters. In that case voters cannot be added or removed,
	// unless the log marks the quorum as dynamic. The caller must have checked that Voters has the stored node IDs; its
	// endpoints override the stored ones.
	Static bool
	// ClusterID is reported to other nodes and compared with theirs.
	ClusterID string
	// Rejoin means that the cluster already has a metadata log although this controller has none, so the controller must
	// not take part in a first election.
	Rejoin bool
	// AwaitAllVoters forbids creating a new log until every voter has reported that it has none. Otherwise a majority is enough.
	AwaitAllVoters bool

	// Source, if set, makes this node an observer that fetches the committed log from Source instead of running raft.
	// Voters may then be empty, and Role and Transport may be nil.
	Source Source
	// Disposable allows an observer to delete an unusable copy of the log. It must not be set on a node whose log may
	// have counted toward a majority.
	Disposable bool

	// Transport may be nil if this node is the only member.
	Transport Transport
	// Peers queries the other controllers. Without it, a controller does not compare its log with theirs, and it cannot
	// rejoin after it has lost entries.
	Peers Peers
	Role  Role
	// Failed, if not nil, is called once if the quorum stops on this node because of a failed write, a lost disk or an
	// internal error. It must not block.
	Failed func(err error)

	// Metrics may be nil.
	Metrics *metrics.Quorum

	Clock  sched.Clock // nil means the system clock
	Logger *slog.Logger
	// Log configures the metadata log; nil means the defaults. Its retention settings are ignored, because snapshots
	// determine what is deleted.
	Log *commitlog.Config

	// MaxMessageBytes limits the total size of the entries in one raft message, MaxSnapshotPart the size of one
	// snapshot chunk, and MaxBatchBytes the size of one appended batch. Zero means the default.
	MaxMessageBytes, MaxSnapshotPart, MaxBatchBytes int

	// Linger is how long a leader waits for more records before writing to disk. With 0, records that arrive during a
	// write are still batched into the next one.
	Linger time.Duration
	// ElectionBackoff is the maximum delay, in addition to raft's election timeout, before a candidate starts another
	// election.
	ElectionBackoff time.Duration
	// RetryBackoff is the initial delay before an observer retries a failed fetch. Zero means the default.
	RetryBackoff time.Duration
	// Retention limits how long the previous snapshot is retained. If nil, two snapshots are always retained.
	Retention *Retention
	// DeleteDelayMs is the minimum time for which a deleted segment remains on disk.
	DeleteDelayMs int64

	TickMs         int64 // 0 means the default
	HeartbeatTicks int
	ElectionTicks  int
}

// withDefaults checks the options and fills in defaults.
func (o Options) withDefaults() (Options, error) {
	if o.RaftID == 0 {
		o.RaftID = InitialRaftID(o.NodeID)
	}
	if o.Voters == nil && o.Source == nil {
		o.Voters = []Member{{RaftID: o.RaftID, NodeID: o.NodeID, DirectoryID: o.DirectoryID}}
	}
	o.Voters = slices.Clone(o.Voters)
	slices.SortFunc(o.Voters, byRaftID)

	if o.Clock == nil {
		o.Clock = sched.SystemClock{}
	}
	if o.Metrics == nil {
		o.Metrics = new(metrics.Quorum)
	}
	if o.Logger == nil {
		o.Logger = slog.Default()
	}

	if o.MaxMessageBytes == 0 {
		o.MaxMessageBytes = 1 << 20
	}
	if o.MaxSnapshotPart == 0 {
		o.MaxSnapshotPart = 1 << 20
	}
	if o.MaxBatchBytes == 0 || o.MaxBatchBytes > maxEntryBytes {
		o.MaxBatchBytes = maxEntryBytes
	}

	if o.RetryBackoff == 0 {
		o.RetryBackoff = minFetchBackoff
	}
	if o.TickMs == 0 {
		o.TickMs = DefaultTickMs
	}
	if o.HeartbeatTicks == 0 {
		o.HeartbeatTicks = DefaultHeartbeatTicks
	}
	if o.ElectionTicks == 0 {
		o.ElectionTicks = int(config.OwnDefaultLong("controller.quorum.election.timeout.ms")) / DefaultTickMs
	}

	return o, o.check()
}

func (o *Options) check() error {
	// An observer need not know any voters.
	if err := members(o.Voters).check(); err != nil && o.Source == nil {
		return fmt.Errorf("invalid initial voters: %w", err)
	}

	switch {
	case o.NodeID < 0 || o.RaftID >= 1<<63:
		return fmt.Errorf("invalid node ID %d or raft ID %d", o.NodeID, o.RaftID)
	case o.DirectoryID.IsZero():
		return errors.New("the metadata directory has no ID")
	case o.ElectionTicks <= o.HeartbeatTicks || o.TickMs <= 0:
		return fmt.Errorf("invalid timing: election timeout of %d ticks, heartbeat interval of %d ticks, tick of %d ms",
			o.ElectionTicks, o.HeartbeatTicks, o.TickMs)
	case o.Source == nil && o.Transport == nil && (len(o.Voters) > 1 || o.Voters[0].RaftID != o.RaftID):
		return errors.New("a quorum with multiple controllers requires a transport")
	}
	return nil
}

// effective returns the membership to use when the log records ms and mode. In a static quorum, the configured voters
// override the recorded endpoints.
func (o *Options) effective(ms members, mode Mode) members {
	if !o.Static || o.Source != nil || mode.Dynamic || ms.hasJoined() {
		return ms
	}

	// An entry without a mode does not override the configuration, and may list other voters.
	obsolete := !mode.Explicit() && !slices.Equal(NodeIDs(ms), NodeIDs(o.Voters))
	if obsolete {
		return o.Voters
	}

	out := slices.Clone(ms)
	for i := range out {
		if configured := members(o.Voters).find(out[i].RaftID); configured != nil {
			out[i].Endpoints = configured.Endpoints
		}
	}
	return out
}

// logConfig returns the configuration of the metadata log.
func (o *Options) logConfig() *commitlog.Config {
	c := commitlog.DefaultConfig()
	if o.Log != nil {
		c = *o.Log
	}

	c.RetentionMs, c.RetentionBytes = -1, -1 // no limits: snapshots determine what is deleted
	c.Delete, c.Compact = true, false
	c.FileDeleteDelayMs = o.DeleteDelayMs
	c.LogAppendTime = false
	return &c
}

// electionTimeout returns the minimum time after which a follower starts an election.
func (o *Options) electionTimeout() time.Duration {
	return time.Duration(o.TickMs) * time.Millisecond * time.Duration(o.ElectionTicks)
}
