//go:build integration

package backup

import (
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brolga-io/brolga/internal/base/sched/waittest"
	"github.com/brolga-io/brolga/test/framework/fleet"
	"github.com/brolga-io/brolga/test/framework/harness"
	"github.com/brolga-io/brolga/test/framework/s3"
)

func registry(t *testing.T) (url string) { return fmt.Sprint("http://127.0.0.1:", harness.FreePort(t)) }

// callRegistry returns the body of the first successful response.
func callRegistry(t *testing.T, method, url, body string) (result string) {
	t.Helper()
	waittest.Eventually(t, func() error {
		req, _ := http.NewRequestWithContext(t.Context(), method, url, strings.NewReader(body))
		req.Header.Set("Content-Type", "application/json")
		resp, err := http.DefaultClient.Do(req)
		if err != nil {
			return err
		}
		defer resp.Body.Close()
		text, err := io.ReadAll(resp.Body)
		if result = string(text); resp.StatusCode != http.StatusOK {
			return fmt.Errorf("%s: %s", resp.Status, text)
		}
		return err
	})
	return result
}

// TestRestoredClusterHasEverything restores three brokers as two, into the same bucket, and then deletes the original's objects.
func TestRestoredClusterHasEverything(t *testing.T) {
	t.Parallel()
	store, schemas := fleet.StartS3(t), registry(t)
	settings := append(store.Properties(), "authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer",
		"super.users=User:ANONYMOUS", "console.allow.anonymous=true")
	c := start(t, 3, settings...)
	c.Node(1).Stop(t)
	c.Node(1).Set("schema.registry.listener=" + schemas)
	c.Node(1).Start(t)
	c.AwaitBrokers(t, 3)
	c.create("plain", 3, "min.insync.replicas=3", "max.message.bytes=2000000")
	c.create("tiered", 2, "remote.storage.enable=true", "segment.bytes=1048576", "local.retention.bytes=1")
	c.create("compacted", 1, "cleanup.policy=compact")
	c.create("queue", 1)
	counts := map[string]int{"plain": 300, "tiered": 3000, "compacted": 50, "queue": 10}
	for topic, n := range counts {
		c.produce(topic, n, 2000)
	}
	c.run("configs --alter --entity-type groups --entity-name workers --add-config share.auto.offset.reset=earliest")
	c.run("configs --alter --entity-type users --entity-name alice --add-config SCRAM-SHA-256=[password=secret]")
	c.run("configs --alter --entity-type clients --entity-name shop --add-config producer_byte_rate=123456")
	c.run("acls --add --allow-principal User:alice --operation Read --topic plain")
	c.run("consumer-groups --group billing --topic plain --reset-offsets --to-offset 42 --execute")
	worker := c.Client(t, kgo.ShareGroup("workers"), kgo.ConsumeTopics("queue"))
	for _, r := range poll(t, worker, counts["queue"]) {
		r.Ack(kgo.AckAccept)
	}
	if err := worker.FlushAcks(t.Context()); err != nil {
		t.Fatal(err)
	}
	worker.Close()
	callRegistry(t, http.MethodPost, schemas+"/subjects/plain-value/versions", `{"schema":"\"string\""}`)
	describe := []string{
		"acls --list", "configs --describe --entity-type users", "configs --describe --entity-type clients",
		"configs --describe --entity-type groups --entity-name workers", "configs --describe --entity-type topics --entity-name compacted",
		"consumer-groups --describe --group billing",
	}
	records, described := map[string]map[string]string{}, map[string]string{}
	for topic, n := range counts {
		records[topic] = c.contents(topic, n)
	}
	for _, command := range describe {
		described[command] = c.run(command)
	}
	schema := callRegistry(t, http.MethodGet, schemas+"/subjects/plain-value/versions/1", "")
	c.run("backup create")
	c.kill()
	original, err := filepath.Glob(filepath.Join(store.Dir, "data", s3.Bucket, "test", "*"))
	if err != nil {
		t.Fatal(err)
	}

	f := fleet.New(t, 2, withDefaults(settings)...)
	f.Node(1).Set("schema.registry.listener=" + schemas)
	f.Restore(t, "--from", s3.URL)
	c = cluster{t, f, f.Admin(t)}
	check := func() {
		t.Helper()
		for topic, want := range records {
			c.expect(topic, want)
		}
		for command, want := range described {
			c.await(command, want)
		}
		if got := callRegistry(t, http.MethodGet, schemas+"/subjects/plain-value/versions/1", ""); got != schema {
			t.Errorf("got schema %s, want %s", got, schema)
		}
	}
	check()

	c.awaitDownload()
	c.kill()
	store.Kill()
	for _, dir := range original {
		if err := os.RemoveAll(dir); err != nil {
			t.Fatal(err)
		}
	}
	if err := store.Start(t.Context()); err != nil {
		t.Fatal(err)
	}
	for _, n := range c.Nodes {
		n.Start(t)
	}
	c.AwaitBrokers(t, 2)
	check()
	c.produce("plain", 3, 1) // needs a lower min.insync.replicas
	c.produce("queue", 1, 1)
	if r := poll(t, c.Client(t, kgo.ShareGroup("workers"), kgo.ConsumeTopics("queue")), 1)[0]; r.Offset != 10 {
		t.Errorf("the share group continues at %d, want 10", r.Offset)
	}
	c.run("restore finish --yes")
	c.run("backup create")
	c.run("backup verify --config " + c.Node(1).Config(t))
}

// TestLazyRestoreOnlyReads gives the copy the original's storage.url, as a developer who copies its configuration would.
func TestLazyRestoreOnlyReads(t *testing.T) {
	t.Parallel()
	store := fleet.StartS3(t)
	c := start(t, 1, store.Properties()...)
	c.create("small", 1)
	c.create("large", 1)
	c.produce("small", 10, 10)
	c.produce("large", 400, 50_000)
	want := c.contents("small", 10)
	c.run("backup create")

	p := startProxy(t, store, true)
	settings := append(store.Properties(), p.endpoint, "storage.gc.interval.ms=100")
	copied := restore(t, 1, settings, "--from", s3.URL, "--lazy")
	copied.expect("small", want)
	copied.produce("small", 5, 10)
	copied.Node(1).Stop(t)
	copied.Node(1).Start(t)
	copied.contents("small", 15)
	brolga(t, 1, "lazy", copied.args("backup create")...)
	if writes, _, received := p.counts(); writes > 0 || received > 2<<20 {
		t.Errorf("the copy sent %d writes and downloaded %d bytes", writes, received)
	}
	copied.contents("large", 400)

	f := fleet.New(t, 1, settings...)
	brolga(t, 1, "--lazy", "restore", "cluster", f.Node(1).Config(t), "--from", s3.URL)
}

func TestDeletedTopicIsRestored(t *testing.T) {
	t.Parallel()
	c := start(t, 3, "storage.url=file://"+t.TempDir())
	c.create("orders", 3, "retention.ms=3600000")
	c.produce("orders", 90, 100)
	c.run("consumer-groups --group billing --topic orders --reset-offsets --to-offset 7 --execute")
	want := c.contents("orders", 90)
	open := c.Client(t, kgo.TransactionalID("open"))
	if err := open.BeginTransaction(); err != nil {
		t.Fatal(err)
	}
	if err := open.ProduceSync(t.Context(), &kgo.Record{Topic: "orders", Value: []byte("uncommitted")}).FirstErr(); err != nil {
		t.Fatal(err)
	}
	c.run("backup create")

	brolga(t, 1, "--as", c.args("restore topic orders")...)
	c.run("restore topic orders --as copy")
	c.expect("copy", want)
	c.run("topics --delete --topic orders")
	c.run("backup create")
	c.run("restore topic orders --deleted --with-offsets")
	c.expect("orders", want)
	c.await("topics --describe --topic orders", "retention.ms=3600000")
	offsets, err := c.admin.FetchOffsets(t.Context(), "billing")
	if err != nil || offsets["orders"][2].At != 7 {
		t.Errorf("got offsets %v, %v, want 7", offsets, err)
	}
	c.awaitDownload()
	c.produce("orders", 3, 100)
	for at, r := range c.contents("orders", 93) {
		if strings.Contains(r, "uncommitted") {
			t.Errorf("the transaction that was open is visible at %s", at)
		}
	}
}

// TestDamageIsNeverRestored also checks that a copy is independent of the original, and that no data is overwritten.
func TestDamageIsNeverRestored(t *testing.T) {
	t.Parallel()
	dir, second := t.TempDir(), "file://"+t.TempDir()
	c := start(t, 1, "storage.url=file://"+dir)
	c.create("orders", 1)
	c.produce("orders", 100, 5000)
	want := c.contents("orders", 100)
	c.run("backup create first")
	c.kill()
	from := "file://" + dir
	brolga(t, 0, "first", "backup", "list", "--from", from)
	brolga(t, 0, "", "backup", "verify", "--from", from)
	brolga(t, 0, "", "backup", "copy", "--from", from, "--to", second)
	brolga(t, 1, c.Node(1).Get("log.dirs"), "restore", "cluster", c.Node(1).Config(t), "--from", from)

	objects, _ := filepath.Glob(filepath.Join(dir, "*", "data", "*"))
	segment := objects[slices.IndexFunc(objects, func(path string) bool {
		info, err := os.Stat(path)
		return err == nil && info.Size() > 400_000
	})]
	data, err := os.ReadFile(segment)
	if err != nil {
		t.Fatal(err)
	}
	data[1000] ^= 1
	if err := os.WriteFile(segment, data, 0o600); err != nil {
		t.Fatal(err)
	}
	brolga(t, 1, "orders-0|"+filepath.Base(segment), "backup", "verify", "--from", from)
	if err := os.Remove(segment); err != nil {
		t.Fatal(err)
	}
	n := fleet.New(t, 1).Node(1)
	brolga(t, 1, "orders-0", "restore", "cluster", n.Config(t), "--from", from)
	if entries, _ := os.ReadDir(n.Get("log.dirs")); len(entries) > 0 {
		t.Errorf("the failed restore left %v", entries)
	}

	restore(t, 1, nil, "--from", second).expect("orders", want)
}

func TestRestoredTopicsFollowTheDefaultsOfADynamicQuorum(t *testing.T) {
	t.Parallel()
	store := "file://" + t.TempDir()
	settings := []string{"storage.url=" + store, "offsets.topic.replication.factor=1"}
	old := start(t, 1, settings...)
	harness.CreateTopic(t, old.Bootstrap(), "orders", 1)
	if err := old.Client(t).ProduceSync(t.Context(), &kgo.Record{Topic: "orders", Value: []byte("kept")}).FirstErr(); err != nil {
		t.Fatal(err)
	}
	harness.CreateTopic(t, old.Bootstrap(), "own", 1)
	brolga(t, 0, "", "topic", "alter", "own", "--set", "retention.ms=604800000", "--yes", "-b", old.Bootstrap())
	brolga(t, 0, "drill", "backup", "create", "drill", "-b", old.Bootstrap())
	old.kill()
	for name, c := range map[string]struct{ secondBroker, retention string }{
		"equal":   {"log.retention.hours=168", "2592000000"},
		"shorter": {"log.retention.hours=1", "604800000"},
	} {
		t.Run(name, func(t *testing.T) {
			f := fleet.New(t, 2, append(withDefaults(settings), "controller.quorum.voters=")...)
			f.Nodes[1].Set(c.secondBroker)
			expect := func(want, line string) {
				t.Helper()
				waittest.Eventually(t, func() error {
					_, err := try(t, 0, want, strings.Fields(line+" --bootstrap-server "+f.Bootstrap())...)
					return err
				})
			}
			for i, n := range f.Nodes {
				n.Set("controller.quorum.bootstrap.servers=" + f.Nodes[0].Controller + "," + f.Nodes[i].Controller)
				brolga(t, 0, `retention.ms=604800000.|brolga restore finish removes|No topic of the backup matches "typo"`,
					"restore", "cluster", n.Config(t), "--from", store, "--at", "drill", "--brokers", "1,2", "--topics", "typo,orders,own")
				quorum := []string{"--standalone", "--no-initial-controllers"}[i]
				format := []string{"format", quorum, "-t", "MkU3OEVBNTcwNTJENDM2Qg", "-c", n.Config(t)}
				if r := harness.BrolgaTools().Run(t, "", "kafka-storage", format...); r.Code != 0 {
					t.Fatal(r)
				}
			}
			f.Nodes[0].Start(t)
			expect("Wait for all brokers", "restore finish --dry-run") // the second has never started
			f.Nodes[1].Start(t)
			f.AwaitBrokers(t, 2)
			const describe = "configs --describe --all --topic "
			f.Nodes[1].Stop(t)
			expect("Wait for all brokers", "restore finish --dry-run")
			f.Nodes[1].Start(t)
			expect(`"allBrokersReported": true`, "restore finish --dry-run --json")
			expect("", "restore finish --yes")
			expect("", "configs --alter --entity-type brokers --entity-default --add-config log.retention.ms=2592000000")
			expect("log.retention.ms=2592000000|  retention.ms="+c.retention, describe+"orders")
			expect("log.retention.ms=2592000000|  retention.ms=604800000", describe+"own")
			expect("", "topic alter orders --unset retention.ms --yes")
			expect("  retention.ms=2592000000", describe+"orders")
			expect("kept", "consume orders")
		})
	}
}
