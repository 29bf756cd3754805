package registry_test

import (
	"context"
	"encoding/json"
	"fmt"
	"net"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brolga-io/brolga/internal/base/sched/waittest"
	"github.com/brolga-io/brolga/internal/service/registry"
)

func (k *cluster) createTopic(partitions int32, policy string) {
	must(k.admin.CreateTopic(k.t.Context(), partitions, 1, map[string]*string{"cleanup.policy": &policy}, registry.Topic))
}

func (k *cluster) configure(settings ...string) {
	var changes []kadm.AlterConfig
	for _, setting := range settings {
		name, value, _ := strings.Cut(setting, "=")
		changes = append(changes, kadm.AlterConfig{Name: name, Value: &value})
	}
	if err := must(k.admin.AlterTopicConfigs(k.t.Context(), changes, registry.Topic))[0].Err; err != nil {
		k.t.Fatal(err)
	}
}

// produce writes keys and values as another registry would. An empty value is a tombstone.
func (k *cluster) produce(pairs ...string) {
	for pair := range slices.Chunk(pairs, 2) {
		r := &kgo.Record{Key: []byte(pair[0])}
		if pair[1] != "" {
			r.Value = []byte(pair[1])
		}
		must(k.client.ProduceSync(k.t.Context(), r).First())
	}
}

// records returns the contents of the topic.
func (k *cluster) records() (all []*kgo.Record) {
	end, _ := must(k.admin.ListEndOffsets(k.t.Context(), registry.Topic)).Lookup(registry.Topic, 0)
	client := must(kgo.NewClient(kgo.SeedBrokers(k.address), kgo.ConsumeTopics(registry.Topic)))
	defer client.Close()
	for len(all) == 0 || all[len(all)-1].Offset < end.Offset-1 {
		all = append(all, client.PollFetches(k.t.Context()).Records()...)
	}
	return all
}

// live returns the value of each key as compaction would leave it.
func (k *cluster) live() map[string]string {
	values := map[string]string{}
	for _, r := range k.records() {
		if values[string(r.Key)] = string(r.Value); r.Value == nil {
			delete(values, string(r.Key))
		}
	}
	return values
}

func schemaKey(subject string, version int) string {
	return fmt.Sprintf(`{"keytype":"SCHEMA","subject":%q,"version":%d,"magic":1}`, subject, version)
}

func schemaValue(subject string, version, id int, text string) string {
	return fmt.Sprintf(`{"subject":%q,"version":%d,"id":%d,"schema":%s,"deleted":false}`, subject, version, id, quote(text))
}

const noopKey = `{"keytype":"NOOP","magic":0}`

func TestTopicIsCreatedByTheFirstRegistrationInConfluentsFormat(t *testing.T) {
	t.Parallel()
	k := startCluster(t)
	r := k.registry()
	r.is("GET /subjects", "", "[]")
	r.fails("GET /schemas/ids/1", "", 40403)
	r.fails("POST /subjects/s/versions", body("{"), 42201)
	r.has("POST /brolga/take-over", "", `"exists":false`)
	if topics := must(k.admin.ListTopicsWithInternal(t.Context())); len(topics) > 0 {
		t.Fatalf("topics before the first registration: %v", topics.Names())
	}
	r.register("s", avro("a"), 1, 1)
	r.register(":.c:s", avro("a"), 1, 1)
	r.has("PUT /config", `{"compatibility":"FULL"}`)
	r.has("PUT /config/s", `{"compatibility":"NONE"}`)
	r.has("PUT /mode/m", `{"mode":"IMPORT"}`)
	r.has("DELETE /subjects/s", "")
	live := k.live()
	for key, want := range map[string]string{
		schemaKey("s", 1):                                                   schemaValue("s", 1, 1, record("a")),
		`{"keytype":"CONFIG","magic":0}`:                                    `{"compatibilityLevel":"FULL"}`,
		`{"keytype":"CONFIG","subject":"s","magic":0}`:                      `{"compatibilityLevel":"NONE","subject":"s"}`,
		`{"keytype":"MODE","subject":"m","magic":0}`:                        `{"subject":"m","mode":"IMPORT"}`,
		`{"keytype":"DELETE_SUBJECT","subject":"s","magic":0}`:              `{"subject":"s","version":1}`,
		`{"keytype":"CONTEXT","tenant":"default","context":".c","magic":0}`: `{"context":".c","tenant":"default"}`,
	} {
		if live[key] != want {
			t.Errorf("%s: got %s, want %s", key, live[key], want)
		}
	}
	if topics := must(k.admin.ListTopicsWithInternal(t.Context())); len(topics) != 1 {
		t.Errorf("topics: %v", topics.Names())
	}
}

// Confluent 893: each registry here is new, and is asked to register before it has read anything.
func TestIDsAreAssignedOnlyAfterReadingTheTopic(t *testing.T) {
	t.Parallel()
	k := startCluster(t)
	for i := 1; i <= 5; i++ {
		k.registry(asOnKafka).register(fmt.Sprint("s", i), avro(fmt.Sprint("f", i)), 1, i)
	}
}

func TestANodeCatchesUpBeforeItReportsNotFound(t *testing.T) {
	t.Parallel()
	k := startCluster(t)
	writer, reader := k.registry(), k.registry()
	reader.is("GET /subjects", "", "[]") // it now believes that there is no topic, and is not watching it
	for i := 1; i <= 20; i++ {
		writer.register(fmt.Sprint("s", i), avro(fmt.Sprint("f", i)), 1, i)
		reader.has(fmt.Sprint("GET /schemas/ids/", i), "")
	}
}

func TestConcurrentWritersNeverShareAnIDOrAVersion(t *testing.T) {
	t.Parallel()
	k := startCluster(t)
	const nodes, each = 4, 25
	var writers sync.WaitGroup
	var mu sync.Mutex
	acknowledged := map[[2]int]string{}
	for n := range nodes {
		r := k.registry(asOnKafka)
		writers.Go(func() {
			for i := range each {
				text := record(fmt.Sprintf("f%d_%d?", n, i))
				var got struct{ ID, Version int }
				if status, response := r.do("POST /subjects/s/versions", body(text)); status != 200 || json.Unmarshal([]byte(response), &got) != nil {
					t.Errorf("got %d %s", status, response)
				}
				mu.Lock()
				acknowledged[[2]int{got.Version, got.ID}] = text
				mu.Unlock()
			}
		})
	}
	writers.Wait()
	live := k.live()
	for at, text := range acknowledged {
		if got := live[schemaKey("s", at[0])]; got != schemaValue("s", at[0], at[1], text) || at[0] != at[1] {
			t.Errorf("version %d with id %d was acknowledged for %s, but the topic has %s", at[0], at[1], text, got)
		}
	}
	// A write that lost must leave nothing behind, for the sake of other readers of the topic.
	if records := len(k.records()); len(acknowledged) != nodes*each || records != nodes*each+1 {
		t.Errorf("%d distinct registrations and %d records, want %d and one more", len(acknowledged), records, nodes*each)
	}
}

// heldConn holds back the next Produce request, like a process that is paused just before it sends.
type heldConn struct {
	net.Conn
	armed         *atomic.Bool
	held, release chan struct{}
}

func (c heldConn) Write(b []byte) (int, error) {
	if len(b) > 6 && b[4] == 0 && b[5] == 0 && c.armed.Swap(false) {
		c.held <- struct{}{}
		<-c.release
	}
	return c.Conn.Write(b)
}

// whileHeld runs meanwhile after a new registry has decided on a registration, but before that reaches the broker.
func (k *cluster) whileHeld(meanwhile func(), register func(*instance)) {
	hold := heldConn{armed: new(atomic.Bool), held: make(chan struct{}), release: make(chan struct{})}
	hold.armed.Store(true)
	paused := k.registry(asOnKafka, func(o *registry.Options) {
		o.Client = append(o.Client, kgo.Dialer(func(ctx context.Context, network, address string) (nc net.Conn, err error) {
			c := hold
			c.Conn, err = new(net.Dialer).DialContext(ctx, network, address)
			return c, err
		}))
	})
	var done sync.WaitGroup
	done.Go(func() { register(paused) })
	<-hold.held
	meanwhile()
	close(hold.release)
	done.Wait()
}

func TestAPausedWriterIsFenced(t *testing.T) {
	t.Parallel()
	k := startCluster(t)
	active, next := k.registry(asOnKafka), 1
	add := func() {
		active.register("s", avro(fmt.Sprint("f", next, "?")), next, next)
		next++
	}
	add()
	for _, missed := range []int{1, 3} { // the broker takes the first for a duplicate, and the second for an old epoch
		want := next + missed
		k.whileHeld(func() {
			for range missed {
				add()
			}
		}, func(paused *instance) { paused.register("s", avro(fmt.Sprint("late", missed, "?")), want, want) })
		next++
	}
	if got := len(k.records()); got != next {
		t.Errorf("%d records, want %d", got, next)
	}
}

func TestAWriteThatRacesWithAForeignOneIsNotAcknowledged(t *testing.T) {
	t.Parallel()
	k := startCluster(t)
	// The foreign record precedes even the record that marks the new topic as ours.
	k.whileHeld(func() { k.produce(schemaKey("theirs", 1), schemaValue("theirs", 1, 1, record("t"))) }, func(paused *instance) {
		paused.fails("POST /subjects/ours/versions", avro("o"), 42205)
	})
	r := k.registry()
	r.has("GET /brolga/status", "", `"readOnly":true`)
	r.is("GET /schemas/ids/1/schema", "", record("t"))
	r.has("POST /brolga/take-over", "")
	r.register("ours", avro("o"), 2, 2)
}

func TestADeletedIDIsNotReusedAfterCompactionAndRestart(t *testing.T) {
	t.Parallel()
	k := startCluster(t, "log.cleaner.backoff.ms=20")
	r := k.registry()
	r.register("kept", avro("a"), 1, 1)
	r.register("gone", avro("b"), 1, 2)
	r.purge("gone")
	k.configure("segment.ms=1", "min.cleanable.dirty.ratio=0", "delete.retention.ms=0")
	waittest.Until(t, "compaction has removed the schema and its tombstone", func() bool {
		r.has("PUT /config", `{"compatibility":"FULL"}`)
		return !slices.ContainsFunc(k.records(), func(r *kgo.Record) bool { return string(r.Key) == schemaKey("gone", 1) })
	})
	restarted := k.registry(asOnKafka)
	restarted.register("new", avro("c"), 1, 3)
	restarted.has("PUT /mode/i", `{"mode":"IMPORT"}`)
	restarted.fails("POST /subjects/i/versions", body(record("d"), `"id":2`), 42205)
}

func TestAForeignTopicIsReadOnlyUntilItIsTakenOver(t *testing.T) {
	t.Parallel()
	k := startCluster(t)
	k.createTopic(1, "compact")
	r := k.registry()
	r.fails("POST /subjects/s/versions", avro("a"), 42205, "not created by brolga", "brolga schema take-over")
	const unknownKey, configKey = `{"keytype":"ASSOC","subject":"s","magic":0}`, `{"keytype":"CONFIG","subject":"s","magic":0}`
	k.produce(noopKey, "", "not json", "x", unknownKey, `{"a":1}`, schemaKey("broken", 1), `{"id":3}`,
		schemaKey("s", 1), `{"subject":"s","version":1,"id":1,"future":[1],"schema":`+quote(`{ "type": "int" }`)+`,"deleted":false}`,
		configKey, `{"compatibilityLevel":"NONE","future":true}`,
		`{"keytype":"CONFIG","subject":null,"magic":0}`, `{"compatibilityLevel":"FULL"}`,
		schemaKey("soft", 1), schemaValue("soft", 1, 2, `"long"`),
		`{"keytype":"DELETE_SUBJECT","subject":"soft","magic":0}`, `{"subject":"soft","version":1}`,
		schemaKey("hard", 1), schemaValue("hard", 1, 9, `"bytes"`), schemaKey("hard", 1), "")
	r.is("GET /subjects?deleted=true", "", `["s","soft"]`)
	r.is("GET /config", "", `{"compatibilityLevel":"FULL"}`)
	r.is("GET /mode", "", `{"mode":"READONLY"}`)
	r.register("s", body(`"int"`), 1, 1)
	r.fails("DELETE /subjects/s", "", 42205)
	r.fails("PUT /mode", `{"mode":"READWRITE"}`, 42205)
	k.produce(`{"keytype":"CLEAR_SUBJECT","subject":"soft","magic":0}`, `{"subject":"soft"}`)
	r.is("GET /subjects?deleted=true", "", `["s"]`)
	if got := len(k.records()); got != 12 {
		t.Fatalf("the topic has %d records, but the other registry wrote 12", got)
	}

	r.has("POST /brolga/take-over", "", `"readOnly":false`)
	if _, ok := k.live()[`{"keytype":"NOOP","context":".","id":9,"magic":0}`]; !ok {
		t.Error("compaction could remove the highest id")
	}
	k.registry().register("new", avro("a"), 1, 10)
	r.has("DELETE /subjects/s/versions/1", "")
	r.has("PUT /config/s", `{"normalize":true}`)
	live := k.live()
	for _, key := range []string{schemaKey("s", 1), configKey} {
		if !strings.Contains(live[key], `"future":`) {
			t.Errorf("%s lost a field: %s", key, live[key])
		}
	}
	if live[unknownKey] == "" || live[schemaKey("broken", 1)] == "" {
		t.Error("a record that we do not understand was removed")
	}
}

func TestAForeignWriterMakesTheRegistryReadOnly(t *testing.T) {
	t.Parallel()
	k := startCluster(t)
	r := k.registry()
	r.register("s", avro("a"), 1, 1)
	k.produce(noopKey, "") // what Confluent's registry writes when it starts
	waittest.Until(t, "the metric changes without a request", func() bool { return r.Counts().ReadOnly })
	r.fails("POST /subjects/t/versions", avro("b"), 42205, "another schema registry has written")
	k.registry().fails("POST /subjects/t/versions", avro("b"), 42205)
	r.has("GET /schemas/ids/1", "")
	k.registry().has("POST /brolga/take-over", "")
	r.register("t", avro("b"), 1, 2)
}

// Confluent 4420.
func TestTombstonesHaveTheKeyBytesOfTheirRecords(t *testing.T) {
	t.Parallel()
	k := startCluster(t)
	k.createTopic(1, "compact")
	k.produce(`{"subject":"s","version":1,"magic":0,"keytype":"SCHEMA"}`, schemaValue("s", 1, 1, `"int"`),
		schemaKey("s", 2), schemaValue("s", 2, 2, `"long"`),
		`{"keytype": "SCHEMA", "subject": "s", "version": 2, "magic": 1}`, schemaValue("s", 2, 2, `"long"`),
		`{"subject":"s","magic":0,"keytype":"CONFIG"}`, `{"compatibilityLevel":"NONE"}`,
		// The other registry made this very mistake, so compaction would bring the version back.
		`{"magic":1,"keytype":"SCHEMA","subject":"old","version":1}`, schemaValue("old", 1, 3, `"float"`), schemaKey("old", 1), "")
	r := k.registry()
	r.has("POST /brolga/take-over", "")
	r.has("DELETE /subjects/s/versions/1", "")
	r.purge("s")
	for key := range k.live() {
		if strings.Contains(key, `"SCHEMA"`) || strings.Contains(key, `"CONFIG"`) {
			t.Errorf("compaction would keep %s", key)
		}
	}
}

// Confluent 299.
func TestATopicWithoutCompactionIsRejected(t *testing.T) {
	t.Parallel()
	k := startCluster(t)
	k.createTopic(1, "delete")
	r := k.registry()
	r.fails("POST /subjects/s/versions", avro("a"), 42205, "--add-config cleanup.policy=compact")
	r.fails("POST /brolga/take-over", "", 42205, "cleanup.policy=delete")
	k.configure("cleanup.policy=compact")
	r.has("POST /brolga/take-over", "")
	r.register("s", avro("a"), 1, 1)
	k.configure("cleanup.policy=compact,delete")
	r.fails("POST /subjects/t/versions", avro("b"), 42205, "cleanup.policy=compact,delete")
	k.configure("cleanup.policy=compact")
	r.register("t", avro("b"), 1, 2)
	must(k.admin.CreatePartitions(t.Context(), 1, registry.Topic))
	r.fails("POST /subjects/u/versions", avro("c"), 42205, "2 partitions")
}

func TestSchemasOutliveTheDeletionOfTheTopicInMemory(t *testing.T) {
	t.Parallel()
	k := startCluster(t)
	r := k.registry()
	r.register("s", avro("a"), 1, 1)
	must(k.admin.DeleteTopic(t.Context(), registry.Topic))
	r.fails("POST /subjects/t/versions", avro("b"), 42205, "has been deleted", "brolga schema export")
	r.has("GET /schemas", "", quote(record("a")))
	r.has("POST /brolga/take-over", "", `"readOnly":false`)
	r.is("GET /subjects", "", "[]")
	k.registry().register("t", avro("b"), 1, 2)
	r.has("PUT /mode/s", `{"mode":"IMPORT"}`)
	r.register("s", body(record("a"), `"id":1`), 1, 1)
}

func TestSchemasOutliveTheAutomaticRecreationOfTheTopic(t *testing.T) {
	t.Parallel()
	k := startCluster(t)
	r, other := k.registry(), k.registry()
	r.register("s", avro("a"), 1, 1)
	other.is("GET /subjects", "", `["s"]`)
	must(k.admin.DeleteTopic(t.Context(), registry.Topic))
	k.createTopic(1, "delete")
	r.fails("POST /subjects/t/versions", avro("b"), 42205, "has been deleted", "brolga schema export")
	r.has("GET /schemas", "", quote(record("a")))
	other.has("GET /brolga/status", "", "has been deleted")
	r.fails("POST /brolga/take-over", "", 42205, "cleanup.policy=compact")
	r.has("GET /schemas", "", quote(record("a")))
	k.configure("cleanup.policy=compact")
	r.has("POST /brolga/take-over", "", `"readOnly":false`)
	k.registry().register("t", avro("b"), 1, 2)
	other.is("GET /subjects", "", `["t"]`)
}

func TestALargeSubjectIsDeletedInOneWrite(t *testing.T) {
	t.Parallel()
	k := startCluster(t)
	k.fill(1, 10_000)
	r := k.registry()
	r.has("POST /brolga/take-over", "")
	r.purge("subject-0")
	k.registry().register("s", avro("a"), 1, 10_001)
}

// fill creates the topic with versions of a record with eight fields, of about 550 bytes each.
func (k *cluster) fill(subjects, versions int) {
	k.createTopic(1, "compact")
	var records []*kgo.Record
	for i := range subjects * versions {
		subject, version := fmt.Sprint("subject-", i%subjects), i/subjects+1
		text := record(fmt.Sprint("field_", i, "?"), "customer?", "quantity?", "price?", "discount?", "created?", "updated?", "status?")
		records = append(records, kgo.KeyStringRecord(schemaKey(subject, version), schemaValue(subject, version, i+1, text)))
	}
	if err := k.client.ProduceSync(k.t.Context(), records...).FirstErr(); err != nil {
		k.t.Fatal(err)
	}
}
