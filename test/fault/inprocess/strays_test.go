package inprocess

import (
	"context"
	"fmt"
	"path"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"

	"github.com/brolga-io/brolga/internal/model/health"
)

// TestStrayReplicasAreRemovedOnRestart reassigns one partition and deletes one topic while a broker is down. On restart, the
// broker must delete the first log, rename and report the second, and keep the rest.
func TestStrayReplicasAreRemovedOnRestart(t *testing.T) {
	Run(t, 1, 4, nil, func(c *Cluster) {
		admin := c.Admin()
		assign := func(topic string, replicas ...int32) {
			c.Within(formTimeout, topic, func() error {
				ctx, cancel := context.WithTimeout(context.Background(), 5*time.Second)
				defer cancel()
				var req kadm.AlterPartitionAssignmentsReq
				req.Assign(topic, 0, replicas)
				r, err := admin.AlterPartitionAssignments(ctx, req)
				if err == nil {
					err = r.Error()
				}
				return err
			})
			c.Within(healTimeout, topic, func() error {
				p := c.newestImage().TopicByName(topic).Partition(0)
				if !slices.Equal(p.Replicas, replicas) || len(p.AddingReplicas)+len(p.RemovingReplicas) > 0 {
					return fmt.Errorf("replicas %v", p.Replicas)
				}
				return nil
			})
		}
		for _, topic := range []string{"moves", "goes", "stays"} {
			c.CreateTopic(topic, 1)
			assign(topic, 1, 2, 3)
			c.mustProduce(topic, "x", 0)
		}
		m := c.Members[2]
		m.Kill()
		assign("moves", 1, 2, 4)
		c.deleteTopic("goes")
		m.Start()
		c.AwaitBrokers(4)
		time.Sleep(2 * time.Minute) // file.delete.delay.ms
		left := m.directories("moves", "goes", "stays")
		switch {
		case len(left) != 2:
			t.Fatalf("the broker has %v, want 2 directories", left)
		case !strings.HasPrefix(left[0], "goes-0.") || !strings.HasSuffix(left[0], "-stray"):
			t.Errorf("the first directory is %s, want goes-0.*-stray", left[0])
		case left[1] != "stays-0":
			t.Errorf("the second directory is %s, want stays-0", left[1])
		}

		report := m.Node().Health()
		finding := report.Find(health.StrayPartitions)
		if finding == nil {
			t.Fatal("the stray directory is not reported")
		}
		if !strings.Contains(finding.Cause, ` bytes of topic "goes"`) {
			t.Errorf("the cause is %q, want the size and the topic", finding.Cause)
		}
		if want := "rm -r " + path.Join("/", dataDir, left[0]); !slices.Contains(finding.Steps, want) {
			t.Errorf("the steps are %q, want %q", finding.Steps, want)
		}
	})
}

// directories returns the names of the directories that start with a topic's name.
func (m *Member) directories(topics ...string) []string {
	entries, err := m.files.ReadDir(dataDir)
	if err != nil {
		m.c.T.Fatal(err)
	}
	var all []string
	for _, e := range entries {
		topic, _, _ := strings.Cut(e.Name(), "-")
		if slices.Contains(topics, topic) {
			all = append(all, e.Name())
		}
	}
	return all
}
