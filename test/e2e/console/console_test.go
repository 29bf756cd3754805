//go:build integration

package console

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/brolga-io/brolga/test/framework/harness"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
)

// javaPartition returns the partition that Java's default partitioner selects for a key.
// test/e2e/compat compares franz-go's with Java's.
func javaPartition(key string, partitions int) int {
	return kgo.StickyKeyPartitioner(nil).ForTopic("t").Partition(&kgo.Record{Key: []byte(key)}, partitions)
}

func TestPartBOfTheLab(t *testing.T) {
	harness.NotInProfile(t, "the lab shows one replica")
	w := newWorld(t)
	runBrowser(t, "lab_b.test.mjs", w.env(fmt.Sprintf("KEY_PARTITION=%d", javaPartition("my key", 5)))...)
}

func TestPages(t *testing.T) {
	harness.NotInProfile(t, "it runs its own cluster")
	runBrowser(t, "pages.test.mjs", startDemo(t, 1)...)
}

// withMetrics returns the overrides that enable the metrics listener. Apache Kafka has no such listener.
func withMetrics(t *testing.T) []string {
	if harness.Kafka() {
		return nil
	}
	return []string{fmt.Sprintf("metrics.listener=http://127.0.0.1:%d", harness.FreePort(t))}
}

// screenshots returns the directory in CONSOLE_SCREENSHOTS, if any.
func screenshots(t *testing.T) string {
	dir := os.Getenv("CONSOLE_SCREENSHOTS")
	if dir != "" && !filepath.IsAbs(dir) {
		dir = filepath.Join(harness.Root(t), dir)
	}
	return dir
}

func TestTour(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	runBrowser(t, "learn.test.mjs", w.env(fmt.Sprintf("KEY_PARTITION=%d", javaPartition("my key", 5)))...)
}

func TestLab(t *testing.T) {
	t.Parallel()
	runBrowser(t, "lab.test.mjs", startLab(t)...)
}

func TestKeyboard(t *testing.T) {
	t.Parallel()
	runBrowser(t, "keyboard.test.mjs", startDemo(t, 1)...)
}

func TestChanges(t *testing.T) {
	harness.NotInProfile(t, "it expects no topic configs from the broker's settings")
	t.Parallel()
	w := newWorld(t)
	w.fill()
	runBrowser(t, "changes.test.mjs", w.env()...)
}

func TestProduce(t *testing.T) {
	harness.NotInProfile(t, "its records of several megabytes exceed the quota")
	t.Parallel()
	runBrowser(t, "produce.test.mjs", newWorld(t).env()...)
}

func TestScreensOfTheLab(t *testing.T) {
	harness.NotInProfile(t, "it expects one replica and its own defaults")
	t.Parallel()
	runBrowser(t, "screens.test.mjs", newWorld(t, "log.retention.hours=72", "log.cleanup.policy=delete,compact").env()...)
}

func TestTabs(t *testing.T) {
	t.Parallel()
	runBrowser(t, "tabs.test.mjs", newWorld(t).env()...)
}

func TestFaults(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	w.fill()
	runBrowser(t, "faults.test.mjs", w.env()...)
}

func TestOverview(t *testing.T) {
	harness.NotInProfile(t, "it runs its own cluster")
	t.Parallel()
	env := startDemo(t, 1)
	// The tests need a recommendation.
	bootstrap := strings.TrimPrefix(env[1], "BOOTSTRAP=")
	alter := "--alter --entity-type brokers --entity-default --add-config log.durability=os --bootstrap-server " + bootstrap
	if r := harness.BrolgaTools().Run(t, "", "kafka-configs", strings.Fields(alter)...); r.Code != 0 {
		t.Fatalf("kafka-configs: %s%s", r.Stdout, r.Stderr)
	}
	runBrowser(t, "overview.test.mjs", env...)
}

func TestFirstScreen(t *testing.T) {
	harness.NotInProfile(t, "it needs a cluster that uses no feature")
	if harness.Kafka() {
		t.Skip("Kafka has no tables")
	}
	t.Parallel()
	runBrowser(t, "first_screen.test.mjs", newWorld(t, "tables.url=").env()...)
}

func TestList(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	w.fill()
	harness.CreateTopic(t, w.broker.Address, "packed", 1)
	packed := &kgo.Record{Topic: "packed", Value: []byte("\x82\xa7compact\xc3\xa6schema\x00")} // the example of msgpack.org
	if err := harness.NewFranz(t, w.broker.Address).ProduceSync(t.Context(), packed).FirstErr(); err != nil {
		t.Fatal(err)
	}
	runBrowser(t, "list.test.mjs", w.env()...)
}

func TestLive(t *testing.T) {
	w := newWorld(t)
	w.fill()
	seconds := "20"
	if os.Getenv("CONSOLE_LONG") != "" {
		seconds = "60"
	}
	runBrowser(t, "live.test.mjs", w.env("TAIL_SECONDS="+seconds)...)
}

func TestManyTopics(t *testing.T) {
	w := newWorld(t)
	admin := harness.Admin(t, w.broker.Address)
	const topics, perRequest = 10_000, 1000
	for first := 0; first < topics; first += perRequest {
		var names []string
		for i := range perRequest {
			names = append(names, fmt.Sprintf("many-%d", first+i))
		}
		createAll(t, admin, names)
	}
	runBrowser(t, "many_topics.test.mjs", w.env()...)
}

func createAll(t *testing.T, admin *kadm.Client, names []string) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	answers, err := admin.CreateTopics(ctx, 1, 1, nil, names...)
	if err == nil {
		err = answers.Error()
	}
	if err != nil {
		t.Fatal(err)
	}
}
