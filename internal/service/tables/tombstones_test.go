package tables

import (
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brolga-io/brolga/internal/model/adminapi"
	"github.com/brolga-io/brolga/internal/model/batch"
)

const deleteRetention = 10 * time.Second

// compacted is a fixture whose topic is compacted on demand.
type compacted struct {
	*fixture
	cluster *kfake.Cluster
}

func withCompaction(t *testing.T) compacted {
	f, cluster := withFakeCluster(t)
	must(f.admin.AlterTopicConfigs(t.Context(), []kadm.AlterConfig{
		{Name: "cleanup.policy", Value: new("compact")}, {Name: "delete.retention.ms", Value: new(fmt.Sprint(deleteRetention.Milliseconds()))},
	}, orders))
	f.send(kgo.KeyStringRecord("kept", "1"))
	f.send(kgo.KeyStringRecord("deleted", "1"))
	return compacted{f, cluster}
}

// deleteAndCompact deletes a key, and compacts the topic after some time. That always leaves a hole among the new records.
func (c compacted) deleteAndCompact(after time.Duration) {
	c.send(&kgo.Record{Key: []byte("deleted")})
	for _, value := range []string{`{"a":1}`, `{"b":1}`, "text"} {
		c.send(kgo.KeyStringRecord("updated", value))
	}
	time.Sleep(after)
	c.cluster.Compact()
}

// failDescribeConfigs makes the next DescribeConfigs request fail.
func (c compacted) failDescribeConfigs(cause *kerr.Error) {
	c.cluster.ControlKey(kmsg.DescribeConfigs.Int16(), func(req kmsg.Request) (kmsg.Response, error, bool) {
		resp := req.ResponseKind().(*kmsg.DescribeConfigsResponse)
		resp.Resources = []kmsg.DescribeConfigsResponseResource{{ResourceName: orders, ErrorCode: cause.Code}}
		return resp, nil, true
	})
}

func (c compacted) expectWarning(w *Writer, want bool) {
	c.Helper()
	c.reach(w, adminapi.TableCurrent)
	warnings := must(c.warehouse.Describe(c.Context(), orders)).View.Warnings
	if got := strings.Contains(fmt.Sprint(warnings), "removed tombstones"); got != want {
		c.Errorf("the view warns of tombstones: %t, want %t: %q", got, want, warnings)
	}
}

func TestTheViewWarnsIfCompactionMayHaveRemovedATombstone(t *testing.T) {
	t.Parallel()
	for _, earlierBuild := range []bool{false, true} {
		synctest.Test(t, func(t *testing.T) {
			c := withCompaction(t)
			c.expectWarning(c.writer(nil), false)
			if earlierBuild {
				c.rewrite(func(p *progress) { p.CaughtUpMs = 0 })
			}
			c.deleteAndCompact(2 * deleteRetention)
			c.expectWarning(c.writer(nil), true)

			c.deleteAndCompact(0)
			c.expectWarning(c.writer(nil), true)
			c.check(c.warehouse.Delete(t.Context(), orders))
			c.expectWarning(c.writer(nil), false)
		})
	}
}

func TestARoundThatEndsEarlyHasNotCaughtUp(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		c := withCompaction(t)
		c.expectWarning(c.writer(nil), false)
		c.send(kgo.KeyStringRecord("first", "text"))
		c.send(kgo.KeyStringRecord("second", `{"new":"column"}`))
		c.send(&kgo.Record{Key: []byte("deleted")})
		c.send(kgo.KeyStringRecord("last", "text"))
		time.Sleep(2 * deleteRetention)
		if status := visit(c.writer(nil)); status.State != adminapi.TableCopying {
			t.Fatalf("the table is %s", status.State)
		}

		c.cluster.Compact()
		c.expectWarning(c.writer(nil), true)
	})
}

func TestAHealthyTableOfACompactedTopicHasNoWarning(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		// It begins late, and its first copy takes several rounds.
		c := withCompaction(t)
		c.deleteAndCompact(2 * deleteRetention)
		w := c.writer(nil)
		visit(w)
		time.Sleep(2 * deleteRetention)
		c.expectWarning(w, false)

		// It is idle, and so commits nothing, before a burst.
		snapshots := len(c.table().Snapshots)
		time.Sleep(2 * deleteRetention)
		visit(w)
		if got := len(c.table().Snapshots); got != snapshots {
			t.Errorf("an idle table went from %d to %d snapshots", snapshots, got)
		}
		c.deleteAndCompact(deleteRetention / 2)
		c.expectWarning(w, false)

		// It gets another writer.
		c.deleteAndCompact(deleteRetention / 4)
		c.expectWarning(c.writer(nil), false)

		// It is stopped for long, but nothing is compacted.
		c.send(&kgo.Record{Key: []byte("kept")})
		time.Sleep(2 * deleteRetention)
		c.expectWarning(c.writer(nil), false)
	})
}

func TestAnUnknownDeleteRetentionIsNotTrusted(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		c := withCompaction(t)
		w := c.writer(nil)
		c.expectWarning(w, false)
		c.deleteAndCompact(time.Second)
		c.failDescribeConfigs(kerr.UnknownServerError)
		c.reach(w, adminapi.TableFailing)
		c.expectWarning(w, false)

		c.deleteAndCompact(time.Second)
		c.failDescribeConfigs(kerr.TopicAuthorizationFailed)
		c.expectWarning(w, true)
	})
}

func TestABatchThatHasLostRecordsHasHoles(t *testing.T) {
	t.Parallel()
	for count, want := range map[int32]bool{3: false, 2: true, 0: true} {
		fetched := chunk{batches: []batch.Header{{BaseOffset: 4, LastOffsetDelta: 2, Count: count}}}
		if got := fetched.hasHoles(5); got != want {
			t.Errorf("%d of 3 records: got %t, want %t", count, got, want)
		}
	}
}
