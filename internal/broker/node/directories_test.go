package node

import (
	"errors"
	"os"
	"testing"

	"github.com/brolga-io/brolga/internal/base/sched/waittest"
	"github.com/brolga-io/brolga/internal/base/vfs"
	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/wire"
	"github.com/brolga-io/brolga/internal/storage/commitlog"
	"github.com/brolga-io/brolga/internal/storage/logdir"
)

// TestDirectoriesAreAssigned verifies that a broker with several data directories reports each replica's directory to
// the controller, and has nothing to report after a restart.
func TestDirectoriesAreAssigned(t *testing.T) {
	t.Parallel()
	dirs := t.TempDir() + "," + t.TempDir()
	n := start(t, dirs)
	ctx := limit(t)
	must(n.client().CreateTopic(ctx, 7, 1, nil, "t"))(t)
	assigned := func(image *metadata.Image) bool {
		topic := image.TopicByName("t")
		for number, p := range topic.Partitions() {
			place, ok := n.dirs.Describe(commitlog.TopicPartition{Topic: "t", Partition: number})
			if !ok || p.Directory(1) != wire.UUID(place.DirectoryID) {
				return false
			}
		}
		return true
	}
	image := n.publisher.Await(waittest.Timeout, assigned)
	if !assigned(image) {
		t.Fatal("the controller does not know where the replicas are")
	}
	used := map[wire.UUID]bool{}
	for _, p := range image.TopicByName("t").Partitions() {
		used[p.Directory(1)] = true
	}
	if len(used) != 2 {
		t.Errorf("%d directories are in use", len(used))
	}
	n.stop()
	n = start(t, dirs)
	defer n.stop()
	n.publisher.Await(waittest.Timeout, func(image *metadata.Image) bool { return image.TopicByName("t") != nil && assigned(image) })
	if n.broker.assigner.Request() != nil {
		t.Error("a restart tells what is known")
	}
}

// TestReplacedDirectoryIsAssigned verifies that a broker whose only data directory was lost and reformatted reports
// this to the controller. Otherwise its replicas would permanently be considered to be on a failed disk, and could
// never lead.
func TestReplacedDirectoryIsAssigned(t *testing.T) {
	t.Parallel()
	dir, meta := t.TempDir(), "metadata.log.dir="+t.TempDir()
	n := start(t, dir, meta)
	must(n.client().CreateTopic(limit(t), 1, 1, nil, "t"))(t)
	n.stop()
	if err := errors.Join(os.RemoveAll(dir), os.Mkdir(dir, 0o755)); err != nil {
		t.Fatal(err)
	}
	formatted := logdir.MetaProperties{Version: 1, NodeID: 1, ClusterID: n.clusterID, DirectoryID: newID()}
	if err := logdir.WriteMetaProperties(vfs.OS, dir, formatted); err != nil {
		t.Fatal(err)
	}
	n = start(t, dir, meta)
	defer n.stop()
	place := wire.UUID(n.dirs.Dirs()[0].DirectoryID)
	image := n.publisher.Await(waittest.Timeout, func(image *metadata.Image) bool {
		topic := image.TopicByName("t")
		return topic != nil && topic.Partition(0).Directory(1) == place && topic.Partition(0).Leader == 1
	})
	if p := image.TopicByName("t").Partition(0); p.Directory(1) != place || p.Leader != 1 {
		t.Errorf("leader %d, in %v instead of %v", p.Leader, p.Directory(1), place)
	}
}
