package inprocess

import (
	"context"
	"maps"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/brolga-io/brolga/internal/base/vfs"
	"github.com/brolga-io/brolga/internal/base/vfs/vfstest"
)

// TestDamagedMetadataOfSingleNode flips a bit in the record that contains a text, after a kill. The node must stop without changing
// its log, and run again after the recovery that it recommends.
func TestDamagedMetadataOfSingleNode(t *testing.T) {
	for text, keepsFirst := range map[string]bool{"metadata.version": false, "first": false, "second": true} {
		t.Run(text, func(t *testing.T) {
			runStoppable(t, &Cluster{}, 1, func(c *Cluster) {
				m := c.Members[0]
				c.assignNumbers("first", 1)
				c.assignNumbers("second", 1)
				m.Kill()
				const segment = metadataLogDir + "/00000000000000000000.log"
				content := m.contents(metadataLogDir)[segment]
				damaged := []byte(content)
				damaged[strings.Index(content, text)] ^= 1
				c.must(vfs.WriteFile(m.files, segment, damaged))
				before := m.contents(metadataLogDir)
				startAll(m)
				m.mustExit("brolga quorum recover")
				if !maps.Equal(before, m.contents(metadataLogDir)) {
					t.Error("the node changed the damaged log")
				}
				if out := m.mustRecoverQuorum(); !regexp.MustCompile(`(?s)offsets \d+ to \d+.*second-0.*Continue with`).MatchString(out) {
					t.Errorf("the loss is not shown before the prompt:\n%s", out)
				}
				startAll(m)
				c.AwaitBrokers(1)
				if keepsFirst {
					c.mustHaveNumbers("first", 5)
				}
				c.assignNumbers("third", 1)
			})
		})
	}
}

// TestUnmountedMajorityAcknowledgesNothing starts two voters with a cluster ID but without their volumes, while the third is down.
func TestUnmountedMajorityAcknowledgesNothing(t *testing.T) {
	runStoppable(t, &Cluster{observers: 1}, 4, func(c *Cluster) {
		c.assignNumbers("t", 4, 1, 2)
		c.Members[2].Kill()
		unmounted, volumes := c.Members[:2], map[*Member]*vfstest.Mem{}
		for _, m := range unmounted {
			m.Kill()
			volumes[m] = m.files
			m.wipe()
			m.ClusterID = clusterID
		}
		for range 2 { // the first start formats the empty directories
			startAll(unmounted...)
			ctx, cancel := context.WithTimeout(context.Background(), 30*time.Second)
			time.Sleep(20 * time.Second)
			if _, err := c.Admin().CreateTopic(ctx, 1, 1, nil, "new"); err == nil || unmounted[0].Node() != nil {
				t.Error("the empty voters have formed a cluster")
			}
			cancel()
			stopAll(unmounted...)
		}
		if c.log.matching(regexp.MustCompile(`waiting for the controllers \[3\].*mount this node's volume`)) == nil {
			t.Error("the voters do not say what they are waiting for")
		}
		for m, files := range volumes {
			m.files = files
		}
		c.Heal("t")
		c.mustHaveNumbers("t", 5)
	})
}
