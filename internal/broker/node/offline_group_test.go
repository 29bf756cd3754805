package node

import (
	"errors"
	"fmt"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/brolga-io/brolga/internal/base/sched/waittest"
	"github.com/brolga-io/brolga/internal/base/vfs"
	"github.com/brolga-io/brolga/internal/base/vfs/vfstest"
	"github.com/brolga-io/brolga/internal/model/batch"
	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/wire"
	"github.com/brolga-io/brolga/internal/storage/commitlog"
)

// TestFailedDirectoryResignsCoordinator verifies that a broker stops coordinating the groups of a failed directory
// immediately. Another broker takes them over and may acknowledge commits, so this one must not serve stale state, even
// before it learns of the new coordinator.
func TestFailedDirectoryResignsCoordinator(t *testing.T) {
	t.Parallel()
	b := newBrokenDir(t)
	var broken atomic.Bool
	b.start(t, vfstest.NewErrorFS(vfs.OS, func(_ vfstest.Op, name string) error {
		if broken.Load() && strings.HasPrefix(name, b.bad) {
			return errors.New("input/output error")
		}
		return nil
	}), "offsets.topic.num.partitions=8")
	defer b.stop()
	b.create(probeTopic)
	b.client().FindGroupCoordinators(limit(t), "g0") // creates __consumer_offsets
	var groups []string
	for i := range 20 {
		group := fmt.Sprint("g", i)
		groups = append(groups, group)
		waittest.Until(t, "a commit of "+group, func() bool { return b.commit(8, group, 7) == wire.None })
	}
	broken.Store(true)
	for _, topic := range b.topics {
		if b.inBad[topic] {
			b.produceRaw(topic, recordsAt(batch.None, 1, time.Now().UnixMilli()))
		}
	}
	waittest.Until(t, "the directory is offline", func() bool { return strings.Contains(b.text.String(), "Data directory is offline") })
	rejected := 0
	for _, group := range groups {
		req := &wire.OffsetFetchRequest{}
		req.SetDefaults()
		one := wire.OffsetFetchRequestGroup{}
		one.SetDefaults()
		one.GroupId = group
		req.Groups = []wire.OffsetFetchRequestGroup{one}
		// A metadata change for the partition can start another load, which fails. No state is served in the meantime.
		var code wire.ErrorCode
		waittest.Until(t, "the coordinator of "+group+" is not loading", func() bool {
			code = roundTrip(b.testNode, req, 8, &wire.OffsetFetchResponse{}).Groups[0].ErrorCode
			return code != wire.CoordinatorLoadInProgress
		})
		place, _ := b.dirs.Describe(commitlog.TopicPartition{Topic: metadata.OffsetsTopic, Partition: b.broker.groups.PartitionFor(group)})
		switch {
		case place.Dir != b.bad && code != wire.None:
			t.Errorf("%s in %s: %s", group, place.Dir, code.Name())
		case place.Dir == b.bad && code != wire.NotCoordinator:
			t.Errorf("%s, whose partition is in the failed directory: %s", group, code.Name())
		case place.Dir == b.bad:
			rejected++
		}
	}
	if rejected == 0 || rejected == len(groups) {
		t.Errorf("%d of %d groups were in the failed directory", rejected, len(groups))
	}
}
