//go:build integration

package compat

import (
	"fmt"
	"maps"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brolga-io/brolga/internal/base/sched/waittest"
	"github.com/brolga-io/brolga/test/framework/harness"
)

// registry is a running SchemaStore together with its expected contents.
type registry struct {
	*harness.Process
	schemas map[string]string // stored values by key
	dumps   int
}

func openRegistry(t *testing.T, b *harness.Broker, schemas map[string]string) *registry {
	t.Helper()
	r := &registry{Process: harness.SchemaStore(t, b.Address, "_schemas"), schemas: schemas}
	r.Stdout.Until(t, waittest.Timeout, "readiness", func(text string) bool { return strings.HasPrefix(text, "ready\n") })
	return r
}

func schemaKey(subject string, version int) string {
	return fmt.Sprintf(`{"keytype":"SCHEMA","subject":"%s","version":%d,"magic":1}`, subject, version)
}

func (r *registry) put(subject string, version int, schema string) {
	fmt.Fprintf(r.Stdin, "put %s %d %s\n", subject, version, schema)
	r.schemas[schemaKey(subject, version)] = fmt.Sprintf(`{"subject":"%s","version":%d,"id":1,"schema":"%s","deleted":false}`,
		subject, version, schema)
}

func (r *registry) delete(subject string, version int) {
	fmt.Fprintf(r.Stdin, "delete %s %d\n", subject, version)
	delete(r.schemas, schemaKey(subject, version))
}

// check compares the store's in-memory contents with the expected schemas.
func (r *registry) check(t *testing.T) {
	t.Helper()
	r.dumps++
	fmt.Fprintln(r.Stdin, "dump")
	r.Stdout.Until(t, waittest.Timeout, "dump", func(text string) bool { return strings.Count(text, "\nend ") == r.dumps })
	text := r.Stdout.String()
	if r.dumps > 1 {
		text = text[strings.LastIndex(text[:strings.LastIndex(text, "\nend ")], "\nend ")+1:]
	}
	got := map[string]string{}
	for line := range strings.Lines(text) {
		if f := strings.SplitN(strings.TrimSpace(line), " ", 3); f[0] == "schema" {
			got[f[1]] = f[2]
		}
	}
	if !maps.Equal(got, r.schemas) {
		t.Fatalf("the store holds %v, want %v", got, r.schemas)
	}
}

func (r *registry) close(t *testing.T) {
	t.Helper()
	r.Stdin.Close()
	if code := r.Wait(t, waittest.Timeout); code != 0 {
		t.Fatalf("the store exited with %d: %s", code, r.Stderr)
	}
}

// TestSchemaStore exercises the storage layer of a Schema Registry: one instance writes, all instances read, the topic
// is compacted to the latest record of each key, and every restart reads it to the end.
func TestSchemaStore(t *testing.T) {
	harness.FullOnly(t)
	t.Parallel()
	b := harness.Start(t, "log.roll.ms=300", "log.cleaner.backoff.ms=100", "log.cleaner.min.cleanable.ratio=0.001",
		"log.cleaner.delete.retention.ms=100")
	r := openRegistry(t, b, map[string]string{})
	for i := range 50 {
		r.put("birds", 1, fmt.Sprint("edition ", i))
		r.put(fmt.Sprint("subject-", i%5), 1, fmt.Sprint("edition ", i))
	}
	r.put("gone", 1, "short lived")
	r.delete("gone", 1)
	r.check(t)
	other := openRegistry(t, b, maps.Clone(r.schemas)) // reads what another instance has written
	other.check(t)
	other.close(t)

	compacted(t, b, r)
	r.check(t)
	r.close(t)

	for _, end := range []func(){b.Kill, func() { b.Stop(t) }} {
		end()
		b.Restart(t)
		r = openRegistry(t, b, r.schemas)
		r.check(t)
		r.put("birds", 2, "written later")
		r.delete("subject-4", 1)
		r.check(t)
		r.close(t)
	}
}

// compacted waits until only the latest record of each key remains. It keeps writing records, because earlier segments
// are compacted only after they roll.
func compacted(t *testing.T, b *harness.Broker, r *registry) {
	t.Helper()
	ends, err := harness.Admin(t, b.Address).ListEndOffsets(t.Context(), "_schemas")
	if err != nil {
		t.Fatal(err)
	}
	soFar, _ := ends.Lookup("_schemas", 0)
	waittest.Eventually(t, func() error {
		r.put("clock", 1, fmt.Sprint(time.Now().UnixNano()))
		r.check(t)
		newest, times := map[string]string{}, map[string]int{}
		for _, record := range harness.AllRecords(t, b.Address, "_schemas") {
			newest[string(record.Key)] = string(record.Value)
			if record.Offset < soFar.Offset {
				times[string(record.Key)]++
			}
		}
		for key, value := range r.schemas {
			if newest[key] != value {
				t.Fatalf("the newest record of %s is %q, want %q", key, newest[key], value)
			}
		}
		for key, n := range times {
			if n > 1 || key == schemaKey("gone", 1) {
				return fmt.Errorf("%d records of %s", n, key)
			}
		}
		return nil
	})
}

// TestSchemaRegistryElection verifies the registry's leader election, which uses a group with a custom protocol type
// and JSON metadata that the broker must pass through unchanged.
func TestSchemaRegistryElection(t *testing.T) {
	t.Parallel()
	b := harness.Start(t)
	client := harness.NewFranz(t, b.Address)
	identity := []byte(`{"version":1,"host":"localhost","port":8081,"scheme":"http","master_eligibility":true}`)
	join := kmsg.NewPtrJoinGroupRequest()
	join.Group, join.ProtocolType = "schema-registry", "sr"
	join.SessionTimeoutMillis, join.RebalanceTimeoutMillis = 10_000, 300_000
	join.Protocols = []kmsg.JoinGroupRequestProtocol{{Name: "v0", Metadata: identity}}
	joined, err := join.RequestWith(t.Context(), client)
	if err == nil && joined.ErrorCode == memberIDRequired {
		join.MemberID = joined.MemberID
		joined, err = join.RequestWith(t.Context(), client)
	}
	if err != nil || joined.ErrorCode != 0 {
		t.Fatalf("join: %v, code %d", err, joined.ErrorCode)
	}
	if len(joined.Members) != 1 {
		t.Errorf("got the members %+v, want one", joined.Members)
	} else if got := joined.Members[0].ProtocolMetadata; string(got) != string(identity) {
		t.Errorf("the member's metadata is %s, want %s", got, identity)
	}
	if joined.LeaderID != joined.MemberID {
		t.Errorf("the leader is %q, want the only member %q", joined.LeaderID, joined.MemberID)
	}
	elected := []byte(`{"version":1,"error":0,"master":"` + joined.MemberID + `","master_identity":` + string(identity) + `}`)
	sync := kmsg.NewPtrSyncGroupRequest()
	sync.Group, sync.Generation, sync.MemberID = join.Group, joined.Generation, joined.MemberID
	sync.ProtocolType, sync.Protocol = kmsg.StringPtr("sr"), kmsg.StringPtr("v0")
	sync.GroupAssignment = []kmsg.SyncGroupRequestGroupAssignment{{MemberID: joined.MemberID, MemberAssignment: elected}}
	synced, err := sync.RequestWith(t.Context(), client)
	if err != nil {
		t.Fatalf("sync: %v", err)
	}
	if synced.ErrorCode != 0 {
		t.Errorf("sync: got the error code %d, want 0", synced.ErrorCode)
	}
	if string(synced.MemberAssignment) != string(elected) {
		t.Errorf("the assignment is %s, want %s", synced.MemberAssignment, elected)
	}
	groups, err := harness.Admin(t, b.Address).DescribeGroups(t.Context(), "schema-registry")
	if err != nil {
		t.Fatal(err)
	}
	g := groups["schema-registry"]
	if g.State != "Stable" {
		t.Errorf("the state is %s, want Stable", g.State)
	}
	if g.ProtocolType != "sr" {
		t.Errorf("the protocol type is %q, want sr", g.ProtocolType)
	}
	if g.Protocol != "v0" {
		t.Errorf("the protocol is %q, want v0", g.Protocol)
	}
}

// memberIDRequired is the response to a member's first JoinGroup.
const memberIDRequired = 79
