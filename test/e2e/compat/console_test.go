//go:build integration

package compat

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brolga-io/brolga/internal/base/sched/waittest"
	"github.com/brolga-io/brolga/internal/client/jsontype"
	"github.com/brolga-io/brolga/internal/client/manage"
	"github.com/brolga-io/brolga/internal/client/manage/resources"
	"github.com/brolga-io/brolga/internal/client/monitor/history"
	"github.com/brolga-io/brolga/internal/client/records"
	"github.com/brolga-io/brolga/internal/service/console/view"
	"github.com/brolga-io/brolga/test/framework/harness"
)

// api is a client for the HTTP API of a running `brolga console`.
type api struct {
	t   *testing.T
	url string
}

// openConsole starts `brolga console` for either kind of broker.
func openConsole(t *testing.T, b *harness.Broker) *api {
	t.Helper()
	address := fmt.Sprintf("127.0.0.1:%d", harness.FreePort(t))
	p := harness.BrolgaTools().Start(t, filepath.Base(harness.Binary(t)), "console", "--bootstrap", b.Address,
		"--name", "it", "--listener", "http://"+address,
		"--state-file", filepath.Join(t.TempDir(), "console.json"))
	p.Stdout.Until(t, waittest.Timeout, "the console is there", func(text string) bool { return strings.Contains(text, address) })
	return &api{t, "http://" + address + "/api/v1/clusters/it/"}
}

// request sends a request and decodes the response.
func request[A any](a *api, method, path string, body any) A {
	a.t.Helper()
	var response A
	b, err := json.Marshal(body)
	if err != nil {
		a.t.Fatal(err)
	}
	req, err := http.NewRequestWithContext(a.t.Context(), method, a.url+path, bytes.NewReader(b))
	if err != nil {
		a.t.Fatal(err)
	}
	req.Header.Set("Content-Type", "application/json")
	resp, err := http.DefaultClient.Do(req)
	if err != nil {
		a.t.Fatal(err)
	}
	defer resp.Body.Close()
	text, err := io.ReadAll(resp.Body)
	if err != nil || resp.StatusCode != http.StatusOK {
		a.t.Fatalf("%s %s: %d %s (%v)", method, path, resp.StatusCode, text, err)
	}
	if err := json.Unmarshal(text, &response); err != nil {
		a.t.Fatalf("%s %s: %v in %s", method, path, err, text)
	}
	return response
}

// TestConsole runs part B of the lab and the other UI requests through the console's API, against either brolga or
// Apache Kafka.
func TestConsole(t *testing.T) {
	t.Parallel()
	b := harness.Start(t)
	a := openConsole(t, b)
	request[jsontype.Done](a, "POST", "topics", resources.NewTopic{Name: "mytopic", Partitions: 5, ReplicationFactor: 1})
	text, key := "hello", "my key"
	keyless := request[records.Produced](a, "POST", "topics/mytopic/messages",
		view.Produce{Messages: []view.NewMessage{{Value: &text}}, Copies: 10})
	keyed := request[records.Produced](a, "POST", "topics/mytopic/messages", view.Produce{
		Messages: []view.NewMessage{{Key: &key, Value: &text}}, Copies: 10, Compression: "zstd",
	})
	if len(keyless.Partitions) != 5 {
		t.Errorf("the records without a key went to %+v, want 5 partitions", keyless.Partitions)
	}
	if len(keyed.Partitions) != 1 || keyed.Partitions[0].Partition != 3 {
		t.Errorf("the records with a key went to %+v, want only partition 3", keyed.Partitions)
	}
	page := request[view.MessagePage](a, "GET", "topics/mytopic/messages?limit=100", nil)
	if len(page.Messages) != 20 || page.Messages[0].Compression != "zstd" {
		t.Errorf("%d messages", len(page.Messages))
	}
	topic := topicWithRecords(a, 20)
	if topic.ReplicationFactor != 1 {
		t.Errorf("the replication factor is %d, want 1", topic.ReplicationFactor)
	}
	if topic.ID == "" {
		t.Error("the topic has no ID")
	}
	if r := topic.PartitionList[0].Replicas[0]; !r.InSync {
		t.Errorf("the replica of partition 0 is not in sync: %+v", r)
	}
	t.Run("group", func(t *testing.T) { consoleGroup(t, a, b) })
	t.Run("configs", func(t *testing.T) { consoleConfigs(t, a) })
	t.Run("cluster", func(t *testing.T) { consoleCluster(t, a) })
	request[manage.DeletedRecords](a, "POST", "topics/mytopic/purge", nil)
	topicWithRecords(a, 0)
	request[jsontype.Done](a, "DELETE", "topics/mytopic", nil)
	if page := request[view.TopicPage](a, "GET", "topics", nil); page.Total != 0 {
		t.Errorf("after deletion: got %+v", page.Topics)
	}
}

// topicWithRecords returns mytopic once it has a number of records. If the broker is slow, the console answers from its last sample.
func topicWithRecords(a *api, want int64) (topic manage.Topic) {
	a.t.Helper()
	waittest.Eventually(a.t, func() error {
		topic = request[manage.Topic](a, "GET", "topics/mytopic", nil)
		if int64(topic.Records) != want {
			return fmt.Errorf("the topic has %d records, want %d", topic.Records, want)
		}
		return nil
	})
	return topic
}

func consoleGroup(t *testing.T, a *api, b *harness.Broker) {
	c := harness.NewFranz(t, b.Address, kgo.ConsumerGroup("Pizza"), kgo.ConsumeTopics("mytopic"), kgo.DisableAutoCommit())
	for read := 0; read < 20; {
		f := c.PollRecords(t.Context(), 20-read)
		if err := f.Err(); err != nil {
			t.Fatal(err)
		}
		read += f.NumRecords()
	}
	if err := c.CommitUncommittedOffsets(t.Context()); err != nil {
		t.Fatal(err)
	}
	text := "later"
	request[records.Produced](a, "POST", "topics/mytopic/messages", view.Produce{Messages: []view.NewMessage{{Value: &text}}, Copies: 5})
	waittest.Eventually(t, func() error {
		page := request[view.GroupPage](a, "GET", "groups", nil)
		if len(page.Groups) != 1 || page.Groups[0].Lag != 5 || page.Groups[0].Members != 1 {
			return fmt.Errorf("groups %+v", page.Groups)
		}
		return nil
	})
	c.CloseAllowingRebalance()
	waittest.Within(t, 20*time.Second, func() error { // before the session expires, after 45 s
		if g := request[manage.Group](a, "GET", "groups/Pizza", nil); g.State != "Empty" || g.Why[0].Code != "no_members" {
			return fmt.Errorf("group %+v", g)
		}
		return nil
	})
	r := request[manage.ResetResult](a, "POST", "groups/Pizza/reset", manage.Reset{To: manage.ResetEarliest})
	if r.Reread != 20 {
		t.Errorf("reset %+v", r)
	}
	request[jsontype.Done](a, "DELETE", "groups/Pizza", nil)
}

func consoleConfigs(t *testing.T, a *api) {
	request[jsontype.Done](a, "PATCH", "topics/mytopic/configs", manage.ConfigChange{Set: map[string]string{"retention.ms": "123456"}})
	waittest.Eventually(t, func() error {
		for _, c := range request[manage.ConfigList](a, "GET", "topics/mytopic/configs", nil).Configs {
			if c.Name == "retention.ms" && *c.Value == "123456" && c.Source == "topic" {
				return nil
			}
		}
		return fmt.Errorf("retention.ms was not changed")
	})
	d := request[view.TopicDefaults](a, "GET", "topic-defaults", nil)
	if len(d.Configs) < 20 {
		t.Errorf("the defaults have %d configs, want at least 20", len(d.Configs))
	}
	if d.Partitions < 1 {
		t.Errorf("the defaults have %d partitions, want at least 1", d.Partitions)
	}
	if d.Brokers != harness.Nodes() {
		t.Errorf("the defaults count %d brokers, want %d", d.Brokers, harness.Nodes())
	}
	request[jsontype.Done](a, "PATCH", "brokers/default/configs", manage.ConfigChange{Set: map[string]string{"log.cleaner.threads": "2"}})
	if configs := request[manage.ConfigList](a, "GET", "brokers/1/configs", nil).Configs; len(configs) < 100 {
		t.Errorf("a broker has %d configs", len(configs))
	}
}

func consoleCluster(t *testing.T, a *api) {
	o := request[view.Overview](a, "GET", "overview", nil)
	if o.Verdict.Status != history.LevelGood {
		t.Errorf("the verdict is %+v, want %v", o.Verdict, history.LevelGood)
	}
	if len(o.Brokers) != harness.Nodes() {
		t.Errorf("the overview has %d brokers, want %d", len(o.Brokers), harness.Nodes())
	}
	if o.ClusterID == "" {
		t.Error("the overview has no cluster ID")
	}
	if o.FirstRun {
		t.Error("the overview shows a first run although a topic exists")
	}
	if q := request[view.Quorum](a, "GET", "quorum", nil); len(q.Voters) != harness.Nodes() || q.Leader != o.Controller {
		t.Errorf("quorum %+v", q)
	}
	waittest.Eventually(t, func() error {
		if br := request[view.Broker](a, "GET", "brokers/1", nil); len(br.LogDirList) != 1 || br.LogDirList[0].Replicas == 0 {
			return fmt.Errorf("broker %+v", br)
		}
		return nil
	})
	request[view.Reassignments](a, "GET", "reassignments", nil)
	request[view.ProducerList](a, "GET", "topics/mytopic/producers", nil)
	request[view.Elected](a, "POST", "topics/mytopic/elect-leaders", view.Election{})
	if f := request[view.LearnFacts](a, "GET", "learn", nil); f.WithKey != 10 || f.Keyless != 15 {
		t.Errorf("tour facts: got %+v", f)
	}
}
