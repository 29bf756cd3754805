package node

import (
	"github.com/brolga-io/brolga/internal/base/vfs"
	"github.com/brolga-io/brolga/internal/model/wire"
	"github.com/brolga-io/brolga/internal/storage/logdir/assignment"
)

// offlineDirs returns the data directories that have failed, for heartbeats. Directories whose identity could never be
// read are omitted, because they were never registered.
func (b *brokerPart) offlineDirs() []wire.UUID {
	var offline []wire.UUID
	for _, d := range b.dirs.Dirs() {
		if id := wire.UUID(d.DirectoryID); d.Offline && !id.IsZero() {
			offline = append(offline, id)
		}
	}
	return offline
}

// cordonedDirs returns the data directories that accept no new replicas, for heartbeats. It
// returns nil until this broker has seen its configuration.
func (b *brokerPart) cordonedDirs() []wire.UUID {
	if b.Image().EndOffset() == 0 {
		return nil
	}

	cordoned := []wire.UUID{} // not nil, which would mean that they are unknown
	for _, d := range b.dirs.Dirs() {
		if id := wire.UUID(d.DirectoryID); d.Cordoned && !id.IsZero() {
			cordoned = append(cordoned, id)
		}
	}
	return cordoned
}

// watchDisks sets up detection of hung disks, if other brokers can replace this one.
func (n *Node) watchDisks() {
	if n.cfg.IsStandalone() || !n.isBroker() {
		return
	}

	session := millis(n.cfg, "broker.session.timeout.ms")
	n.hanging = assignment.NewHangingDisk(n.opts.FS, assignment.HangingDiskOptions{
		Log:     n.log,
		Broker:  n.cfg.NodeID(),
		Session: session,
		Image:   n.Image,
		Probe: func() {
			if n.controller != nil {
				n.controller.quorum.ProbeDisk()
			}
		},
		Syncs:         n.fsyncs,
		Fenced:        func() bool { return n.broker.registrar.Fenced.Load() },
		Disconnect:    func() { n.broker.server.Disconnect() },
		SendHeartbeat: n.heartbeatNow,
	})
}

// dataFS returns the file system for partitions.
func (n *Node) dataFS() vfs.FS {
	if n.hanging == nil {
		return n.opts.FS
	}
	return n.hanging.Data
}

// metadataFS returns the file system for the metadata log.
func (n *Node) metadataFS() vfs.FS {
	if n.hanging == nil {
		return n.opts.FS
	}
	return n.hanging.Meta
}
