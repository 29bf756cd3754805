package recovery

import (
	"errors"
	"fmt"
	"io"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/brolga-io/brolga/internal/base/vfs"
	"github.com/brolga-io/brolga/internal/broker/cluster/bootstrap"
	"github.com/brolga-io/brolga/internal/broker/peer"
	"github.com/brolga-io/brolga/internal/broker/quorum"
	"github.com/brolga-io/brolga/internal/broker/server/security"
	"github.com/brolga-io/brolga/internal/model/config"
	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/wire"
	"github.com/brolga-io/brolga/internal/storage/logdir"
)

// survivor is the stopped controller whose metadata log is recovered.
type survivor struct {
	fs   vfs.FS
	cfg  *config.Static
	lock io.Closer
	meta logdir.MetaProperties
	dir  string // metadata log directory

	stored  quorum.Stored
	members []quorum.Member // members of the lost quorum
	dynamic bool
	replay  replay
}

// openSurvivor locks the metadata directory and reads its log. A dry run does not create the lock file.
func openSurvivor(fsys vfs.FS, cfg *config.Static, dryRun bool) (_ *survivor, err error) {
	metadataDir := cfg.MetadataLogDir()
	node := &survivor{fs: fsys, cfg: cfg, dir: bootstrap.MetadataDir{Path: metadataDir}.LogPath()}
	if !cfg.HasRole(config.RoleController) {
		return nil, fmt.Errorf("Node %d is not a controller. To recover from this broker's copy of the metadata, copy %s into the "+
			"metadata directory of a formatted, stopped controller and run the command there", cfg.NodeID(), node.dir)
	}

	if err := logdir.CheckNotKafka(fsys, []string{metadataDir}); err != nil {
		return nil, err
	}
	if node.meta, err = logdir.ReadMetaProperties(fsys, metadataDir); err != nil {
		return nil, fmt.Errorf("%w: run the command on a controller that still has its data", err)
	}
	if node.meta.NodeID != cfg.NodeID() {
		return nil, fmt.Errorf("%s belongs to node %d, but the configuration has node.id=%d", metadataDir, node.meta.NodeID, cfg.NodeID())
	}

	if dryRun {
		node.fs = vfs.NewOverlay(fsys)
	}
	if node.lock, err = node.fs.Lock(filepath.Join(metadataDir, ".lock")); err != nil {
		return nil, fmt.Errorf("%s is in use: stop node %d first (%w)", metadataDir, cfg.NodeID(), err)
	}

	if err := node.read(); err != nil {
		return nil, errors.Join(err, node.lock.Close())
	}
	return node, nil
}

// read replays what can be read of the metadata log, and determines the members and the kind of the lost quorum.
func (s *survivor) read() (err error) {
	s.replay = newReplay()
	if s.stored, err = quorum.Salvage(s.fs, s.dir, &s.replay); err != nil {
		return fmt.Errorf("Failed to read the metadata log in %s: %w", s.dir, err)
	}

	// The only voter has no other controller to turn to, so its operator may accept even the loss of everything.
	lastResort := s.stored.Damage != nil && (s.cfg.IsStandalone() || len(s.cfg.Voters()) == 1)
	if s.replay.image.Feature(metadata.MetadataVersion) == 0 && !lastResort {
		return fmt.Errorf("%s contains no metadata: run the command on a controller that still has its data, or copy that "+
			"directory from a stopped broker or a backup first", s.dir)
	}

	formatted, err := bootstrap.FormattedVoters(s.fs, s.cfg.MetadataLogDir())
	if err != nil {
		return err
	}
	s.members = s.stored.Members
	if s.members == nil {
		s.members = formatted
	}
	configuredDynamic := len(s.cfg.Voters()) == 0 && !s.cfg.IsStandalone()
	s.dynamic = s.stored.Mode.Dynamic || formatted != nil || configuredDynamic
	return nil
}

// otherVoters returns the node IDs of the lost quorum's other members.
func (s *survivor) otherVoters() (ids []int32) {
	for _, m := range s.members {
		if m.NodeID != s.cfg.NodeID() && !m.Vacant() {
			ids = append(ids, m.NodeID)
		}
	}
	slices.Sort(ids)
	return ids
}

// lostBrokers returns the nodes whose replicas are assumed to be lost. In a quorum of three, losing the majority means
// losing both other voters. In a larger quorum some of them may have survived, so none is assumed lost.
func (s *survivor) lostBrokers() (lost []int32) {
	if others := s.otherVoters(); len(others) <= 2 {
		lost = others
	}
	if !slices.ContainsFunc(s.cfg.LogDirs(), func(dir string) bool { return len(logdir.Partitions(s.fs, dir)) > 0 }) {
		lost = append(lost, s.cfg.NodeID()) // this node has a new disk with a broker's copy of the metadata
	}
	return lost
}

// checkOthersStopped returns an error if another controller of the cluster responds and has a usable log. Controllers
// that are waiting with an empty disk are harmless.
func (s *survivor) checkOthersStopped(dial peer.Dial) error {
	effective := &config.Effective{Static: s.cfg}
	credentials, err := security.Open(func() *config.Effective { return effective }, slog.New(slog.DiscardHandler))
	if err != nil {
		return err
	}
	defer credentials.Close()

	opts := peer.Options{ClientID: "quorum-recover", ConnectTimeout: peer.RejectionTimeout, RequestTimeout: 2 * time.Second}
	if !s.cfg.IsStandalone() {
		opts.Dial = credentials.DialController(dial)
	}

	for _, member := range slices.Concat(s.members, bootstrap.ConfiguredVoters(s.cfg)) {
		if member.NodeID == s.cfg.NodeID() || len(member.Endpoints) == 0 || opts.Dial == nil {
			continue
		}
		address := member.Endpoints[0].Address()
		conn := peer.NewConn(opts, func() (string, bool) { return address, true })
		state, err := quorum.QueryPeer(conn, s.cfg.NodeID(), wire.ZeroUUID, quorum.Query{})
		_ = conn.Close() // the error is ignored because no data can be lost

		// A controller that rejects this node is running, but its log cannot be checked. Any other error counts as stopped.
		if peer.Rejected(err) {
			return fmt.Errorf("Controller %d is running at %s, and may have a metadata log: %w. Correct the credentials and certificates, "+
				"or stop it. Nothing was changed", member.NodeID, address, err)
		}
		hasLog := err == nil && state.LastIndex > 0 && !state.Rejoining
		if hasLog && state.ClusterID == s.meta.ClusterID {
			return fmt.Errorf("Controller %d is running at %s and has a metadata log: stop it first. If the quorum has a majority, it "+
				"needs no recovery. Nothing was changed", member.NodeID, address)
		}
	}
	return nil
}

// backUp copies the metadata log to a sibling directory, which the node ignores, and returns its path.
func (s *survivor) backUp(now time.Time) (string, error) {
	base := s.dir + ".before-recovery-" + now.UTC().Format("20060102T150405Z")
	backup := base
	for n := 2; ; n++ {
		if _, err := s.fs.Stat(backup); err != nil {
			break
		}
		backup = fmt.Sprint(base, "-", n)
	}

	entries, err := s.fs.ReadDir(s.dir)
	if err != nil {
		return "", err
	}
	if err := s.fs.MkdirAll(backup, 0o750); err != nil {
		return "", err
	}
	for _, e := range entries {
		if e.IsDir() {
			continue
		}
		if err := copyFile(s.fs, filepath.Join(s.dir, e.Name()), filepath.Join(backup, e.Name())); err != nil {
			return "", errors.Join(err, s.fs.RemoveAll(backup))
		}
	}

	return backup, errors.Join(s.fs.SyncDir(backup), s.fs.SyncDir(filepath.Dir(backup)))
}

func copyFile(fsys vfs.FS, from, to string) (err error) {
	in, err := fsys.Open(from, os.O_RDONLY, 0)
	if err != nil {
		return err
	}
	defer in.Close()
	size, err := in.Size()
	if err != nil {
		return err
	}

	out, err := fsys.Open(to, os.O_CREATE|os.O_WRONLY|os.O_EXCL, 0o640)
	if err != nil {
		return err
	}
	if _, err = io.Copy(io.NewOffsetWriter(out, 0), io.NewSectionReader(in, 0, size)); err == nil {
		err = out.Sync()
	}
	return errors.Join(err, out.Close())
}

// vacancies returns the lost voters that rejoin automatically: those that controller.quorum.voters still lists.
func (s *survivor) vacancies() []quorum.Member {
	if s.dynamic && len(s.cfg.Voters()) == 0 {
		return nil
	}
	return slices.DeleteFunc(bootstrap.ConfiguredVoters(s.cfg), func(m quorum.Member) bool {
		return m.NodeID == s.cfg.NodeID() || !slices.Contains(quorum.NodeIDs(s.members), m.NodeID)
	})
}

// recover replaces the metadata log.
func (s *survivor) recover(now time.Time) error {
	var age time.Duration
	if s.replay.timestampMs > 0 {
		age = now.Sub(time.UnixMilli(s.replay.timestampMs))
	}

	self := quorum.Member{NodeID: s.cfg.NodeID(), DirectoryID: wire.UUID(s.meta.DirectoryID)}
	for _, m := range slices.Concat(s.members, bootstrap.ConfiguredVoters(s.cfg)) { // the configuration comes last and takes precedence
		if m.NodeID == self.NodeID {
			self.Endpoints = m.Endpoints
		}
	}

	_, err := quorum.Recover(s.fs, s.dir, quorum.Recovery{
		Old: s.stored, Self: self, Vacant: s.vacancies(), Dynamic: s.dynamic,
		Records: func(add func(value []byte) error) error {
			return writeRecovered(s.replay.image, s.lostBrokers(), age, add)
		},
	})
	return err
}
