package quorum

import (
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"time"

	"github.com/brolga-io/brolga/internal/commitlog"
	"github.com/brolga-io/brolga/internal/metrics"
	"github.com/brolga-io/brolga/internal/shard"
	"github.com/brolga-io/brolga/internal/vfs"
	"github.com/brolga-io/brolga/internal/wire"
	"go.etcd.io/raft/v3/raftpb"
)

// Defaults of the raft clock.
const (
	DefaultTickMs         = 50
	DefaultHeartbeatTicks = 2
	DefaultElectionTicks  = 14
)

// Role is notified of this node's leadership. Neither method may block or call back into the
// quorum; *shard.Shard is a Role.
type Role interface {
	// Lead is called when this node has become the active controller in that epoch. Everything
	// older is committed and readable.
	Lead(epoch int32)
	// Resign is called when it no longer is.
	Resign()
}

// Transport carries raft's messages to the other controllers.
type Transport interface {
	// Send sends messages, each to its To. It must not block or change them. Messages may be lost,
	// repeated and reordered.
	Send(msgs []*raftpb.Message)
	// FetchSnapshot reads a part of a member's snapshot from a position in the file, and returns
	// the file's size. It may block until the transport is closed.
	FetchSnapshot(from uint64, id SnapshotID, position int64, maxBytes int) (part []byte, size int64, err error)
}

// Options configures a Quorum. FS, Dir, NodeID, DirectoryID and Role are required.
type Options struct {
	FS  vfs.FS
	Dir string // of the metadata log, …/__cluster_metadata-0; created if missing

	NodeID      int32
	DirectoryID wire.UUID
	// RaftID is this node's raft id; 0 means InitialRaftID(NodeID).
	RaftID uint64
	// Voters is the initial configuration, the same on every controller. It is only used while the
	// log and the snapshots contain none. nil means that this node is the only voter.
	Voters []Member

	// Static means that Voters comes from controller.quorum.voters. Voters cannot be added or removed then, unless the log
	// says that the quorum is dynamic. The caller has checked that Voters has the stored node ids; its endpoints override
	// the stored ones.
	Static bool
	// ClusterID is reported to other nodes and compared with theirs.
	ClusterID string
	// Rejoin means that the cluster already has a metadata log although this controller has none, so the controller must
	// not take part in a first election.
	Rejoin bool

	// Source makes this node an observer: it takes no part in the quorum and fetches
	// the committed log from there. Voters may be empty then, Role and Transport nil.
	Source Source
	// Disposable allows an observer to delete a copy of the log that it cannot use. Never set it
	// on a node whose log may have counted for a majority.
	Disposable bool

	// Transport may be nil if this node is the only member.
	Transport Transport
	// Peers queries the other controllers. Without it, a controller does not compare its log with theirs, and it cannot
	// rejoin after it has lost entries.
	Peers Peers
	Role  Role
	// Failed, if not nil, is called once if this node gives up its part in the quorum: after a
	// failed write, a lost disk or a bug. It must not block.
	Failed func(err error)

	// Metrics may be nil.
	Metrics *metrics.Quorum

	Clock  shard.Clock // nil: the real one
	Logger *slog.Logger
	// Log holds the settings of the metadata log; nil: defaults. Its retention settings are
	// ignored: snapshots decide what is deleted.
	Log *commitlog.Config

	// MaxMessageBytes bounds the entries of one message, MaxSnapshotPart what one request
	// asks for of a snapshot, and MaxBatchBytes the records of one decision; 0: default.
	MaxMessageBytes, MaxSnapshotPart, MaxBatchBytes int

	// Linger is how long a leader waits for more records before it writes to its disk. 0
	// waits for nothing: what comes while the disk is busy goes together anyway.
	Linger time.Duration
	// ElectionBackoff is the longest pause that a candidate makes, beyond raft's own, before
	// it stands again.
	ElectionBackoff time.Duration
	// RetryBackoff is how long an observer waits at first before it asks again; 0: default.
	RetryBackoff time.Duration
	// Retention is what may stay of the past, see there; nil: two snapshots, always.
	Retention *Retention
	// DeleteDelayMs is how long a segment that is not needed stays on the disk, at the least.
	DeleteDelayMs int64

	TickMs         int64 // 0: default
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
		o.Clock = shard.SystemClock{}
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
		o.RetryBackoff = minMirrorPause
	}
	if o.TickMs == 0 {
		o.TickMs = DefaultTickMs
	}
	if o.HeartbeatTicks == 0 {
		o.HeartbeatTicks = DefaultHeartbeatTicks
	}
	if o.ElectionTicks == 0 {
		o.ElectionTicks = DefaultElectionTicks
	}
	return o, o.check()
}

func (o *Options) check() error {
	if err := members(o.Voters).check(); err != nil && o.Source == nil {
		return fmt.Errorf("the initial voters: %w", err)
	}
	switch {
	case o.NodeID < 0 || o.RaftID >= 1<<63:
		return fmt.Errorf("node id %d, raft id %d", o.NodeID, o.RaftID)
	case o.DirectoryID.IsZero():
		return errors.New("the metadata directory has no id")
	case o.ElectionTicks <= o.HeartbeatTicks || o.TickMs <= 0:
		return fmt.Errorf("an election timeout of %d ticks with a heartbeat every %d ticks of %d ms",
			o.ElectionTicks, o.HeartbeatTicks, o.TickMs)
	case o.Source == nil && o.Transport == nil && (len(o.Voters) > 1 || o.Voters[0].RaftID != o.RaftID):
		return errors.New("a quorum of several controllers needs a transport")
	}
	return nil
}

// effective returns the members of the quorum at a position at which the log records ms and mode.
func (o *Options) effective(ms members, mode Mode) members {
	if !o.Static || o.Source != nil || mode.Dynamic || ms.hasJoined() {
		return ms
	}
	// Earlier releases let the configuration change the voters, so an old part of the log may name other nodes.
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
	c.RetentionMs, c.RetentionBytes, c.FileDeleteDelayMs = -1, -1, o.DeleteDelayMs
	c.Delete, c.Compact, c.LogAppendTime = true, false, false
	return &c
}

// electionTimeout returns the shortest time after which a follower stands for election.
func (o *Options) electionTimeout() time.Duration {
	return time.Duration(o.TickMs) * time.Millisecond * time.Duration(o.ElectionTicks)
}
