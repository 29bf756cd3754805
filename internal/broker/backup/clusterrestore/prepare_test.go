package clusterrestore

import (
	"context"
	"errors"
	"fmt"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/brolga-io/brolga/internal/base/vfs"
	"github.com/brolga-io/brolga/internal/base/vfs/vfstest"
	"github.com/brolga-io/brolga/internal/model/config"
	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/wire"
	"github.com/brolga-io/brolga/internal/storage/remote/catalog"
	"github.com/brolga-io/brolga/internal/storage/remote/objstore"
)

func nodeConfig(t *testing.T, settings ...string) *config.Static {
	t.Helper()
	cfg, err := config.Load(config.Standalone(), append([]string{"log.dirs=/a,/b", "storage.url=s3://bucket"}, settings...))
	if err != nil {
		t.Fatal(err)
	}
	return cfg
}

// member returns the settings of a node whose quorum has the voters 4 to 6 on the given host.
func member(id int, roles, host string) []string {
	listeners := map[string]string{
		"broker": "PLAINTEXT://:9092", "controller": "CONTROLLER://:9093", "broker,controller": "PLAINTEXT://:9092,CONTROLLER://:9093",
	}
	return []string{
		fmt.Sprint("node.id=", id), "process.roles=" + roles, "listeners=" + listeners[roles], "controller.listener.names=CONTROLLER",
		fmt.Sprintf("controller.quorum.voters=4@%s:1,5@%[1]s:2,6@%[1]s:3", host),
	}
}

// testRequest publishes a backup and returns the request of a standalone node with empty disks.
func testRequest(t *testing.T, d *catalog.Descriptor) Request {
	t.Helper()
	store := objstore.NewDir(t.TempDir(), time.Minute)
	if err := catalog.Publish(t.Context(), store, d); err != nil {
		t.Fatal(err)
	}
	entries, err := catalog.List(t.Context(), store)
	if err != nil {
		t.Fatal(err)
	}
	var last wire.UUID
	return Request{
		Config: nodeConfig(t), FS: vfstest.NewMem(), Store: store, SourceURL: "s3://bucket/", Entry: entries[0], Backup: d,
		NewUUID: func() wire.UUID { last[0]++; return last },
	}
}

func mustPrepare(t *testing.T, r Request) Result {
	t.Helper()
	result, err := Prepare(t.Context(), r)
	if err != nil {
		t.Fatal(err)
	}
	stored, err := ReadPlan(r.FS, "/a")
	switch {
	case err != nil:
		t.Fatalf("reading the stored plan: %v", err)
	case stored == nil:
		t.Fatal("no plan was stored")
	case *stored.State() != *result.State():
		t.Fatalf("the stored plan has the state %+v, want %+v", *stored.State(), *result.State())
	}
	return result
}

func holds(t *testing.T, r Request) int {
	t.Helper()
	objects, err := catalog.Objects(t.Context(), r.Store, catalog.HoldsPrefix(r.Entry.StorageID))
	if err != nil {
		t.Fatal(err)
	}
	return len(objects)
}

// mustFail checks that Prepare fails without leaving a plan or a hold.
func mustFail(t *testing.T, r Request, text string) {
	t.Helper()
	if _, err := Prepare(t.Context(), r); err == nil || !strings.Contains(err.Error(), text) {
		t.Errorf("got %v, want an error with %q", err, text)
	}
	if plan, _ := ReadPlan(r.FS, "/a"); plan != nil || holds(t, r) > 0 {
		t.Errorf("%q: a plan or a hold was written", text)
	}
}

func TestPrepareCanBeRepeated(t *testing.T) {
	r := testRequest(t, testBackup(t))
	if err := errors.Join(r.FS.MkdirAll("/b/lost+found", 0o750), r.FS.MkdirAll("/a", 0o750),
		vfs.WriteFile(r.FS, "/a/"+FileName+vfs.TempSuffix, []byte("interrupted"))); err != nil {
		t.Fatal(err)
	}
	first, second := mustPrepare(t, r), mustPrepare(t, r)
	want(t, "plans", second.State(), fmt.Sprint(first.State()))
	want(t, "brokers, URL and holds", []any{second.Brokers, second.State().SourceUrl, holds(t, r)}, "[[1] s3://bucket 1]")
	wantWarnings(t, second.Plan, "authorizer.class.name is not set")
	r.NoSecurity = true
	wantWarnings(t, mustPrepare(t, r).Plan, "This replaces a restore", "delete its hold: s3://bucket/"+catalog.HoldsPrefix(r.Entry.StorageID))
}

func TestPrepareNeverOverwrites(t *testing.T) {
	r := testRequest(t, testBackup(t))
	r.Config = nodeConfig(t, "metadata.log.dir=/m")
	for _, path := range []string{"/a/meta.properties", "/b/orders-0", "/m/__cluster_metadata-0", "/b/notes"} {
		r.FS = vfstest.NewMem()
		if err := r.FS.MkdirAll(path, 0o750); err != nil {
			t.Fatal(err)
		}
		mustFail(t, r, "the directory "+path[:2]+" is not empty")
	}
}

func TestPrepareRejectsADamagedBackup(t *testing.T) {
	d := testBackup(t)
	d.Partitions[2].Log = metadata.RemoteLog{Manifest: metadata.ManifestLocation{Object: wire.UUID{3}, Length: 100}, EndOffset: 10}
	r := testRequest(t, d)
	mustFail(t, r, "orders-2")
	r.Topics = regexp.MustCompile("payments") // the other topics are intact
	mustPrepare(t, r)
}

func TestPrepareRejectsABackupThatHasJustExpired(t *testing.T) {
	r := testRequest(t, testBackup(t))
	if err := catalog.Unpublish(t.Context(), r.Store, r.Entry.StorageID, r.Backup.Backup); err != nil {
		t.Fatal(err)
	}
	mustFail(t, r, "expired or been deleted")
}

type readOnlyStore struct{ objstore.Store }

func (readOnlyStore) Put(context.Context, string, []byte) error { return objstore.ErrDenied }
func (readOnlyStore) Delete(context.Context, string) error      { return objstore.ErrDenied }

func TestOnlyALazyRestoreWorksWithoutWriteAccess(t *testing.T) {
	r := testRequest(t, testBackup(t))
	r.Store = readOnlyStore{r.Store}
	mustFail(t, r, "use --lazy")
	r.Lazy = true
	state := mustPrepare(t, r).State()
	want(t, "lazy and without a hold", []bool{state.Lazy, state.HoldId.IsZero()}, "[true true]")
}

func TestOnlyTieredTopicsNeedAStore(t *testing.T) {
	r := testRequest(t, testBackup(t, setting(metadata.TopicResource, "orders", "remote.storage.enable", "true")))
	r.Config = nodeConfig(t, "storage.url=")
	mustFail(t, r, "storage.url is not set, but the backup has tiered topics (orders)")
	r.Topics = regexp.MustCompile("payments")
	wantWarnings(t, mustPrepare(t, r).Plan, "cannot take backups")
	r.Topics, r.Lazy = nil, true
	mustPrepare(t, r)
}

func TestAClusterTakesOneHold(t *testing.T) {
	r := testRequest(t, testBackup(t))
	r.Brokers = []int32{4, 5, 6, 7}
	plans := map[wire.UUID]bool{}
	for _, settings := range [][]string{member(4, "broker,controller", "x"), member(5, "broker,controller", "x"), member(7, "broker", "x")} {
		r.FS, r.Config = vfstest.NewMem(), nodeConfig(t, settings...)
		plans[mustPrepare(t, r).State().PlanId] = true
	}
	want(t, "plans and holds", []int{len(plans), holds(t, r)}, "[1 1]")
	r.FS, r.Config = vfstest.NewMem(), nodeConfig(t, member(4, "broker,controller", "y")...)
	mustPrepare(t, r)
	want(t, "holds of two clusters", holds(t, r), "2")
}

func TestChoiceOfBrokers(t *testing.T) {
	for _, c := range []struct {
		settings []string
		given    []int32
		want     string
	}{
		{[]string{"node.id=8"}, nil, "[8]"},
		{nil, []int32{1, 2}, "it is the only broker"},
		{member(5, "broker,controller", "x"), nil, "[4 5 6]"},
		{member(5, "controller", "x"), nil, "[1 2 3]"},
		{member(5, "controller", "x"), []int32{5}, "node 5 is only a controller"},
		{member(2, "broker", "x"), nil, "[1 2 3]"},
		{member(9, "broker", "x"), nil, "broker 9 is not among the brokers of the backup (1,2,3)"},
		{member(9, "broker", "x"), []int32{8, 7}, "[7 8]"},
	} {
		got, err := Request{Config: nodeConfig(t, c.settings...), Brokers: c.given}.chooseBrokers(testBackup(t))
		if !strings.Contains(fmt.Sprint(got, err), c.want) {
			t.Errorf("%v with --brokers %v: %v, %v, want %s", c.settings, c.given, got, err, c.want)
		}
	}
}

// A node refuses to start if its plan is not the cluster's.
func TestAllNodesOfADynamicQuorumHaveOnePlan(t *testing.T) {
	d := testBackup(t)
	d.Defaults = config.RetentionDefaults(nodeConfig(t, "log.retention.ms=1000", "log.retention.bytes=500").Lookup)
	const combined, same, three = "broker,controller", "log.retention.bytes=500", "x:1,x:2,x:3"
	plans := map[wire.UUID]bool{}
	for _, c := range []struct {
		id                          int
		roles, controllers, setting string
	}{
		{4, combined, three, same}, {4, combined, "x:1", same}, {4, combined, three, "log.retention.bytes=1"},
		{5, "broker", three, same}, {7, "controller", three, same},
	} {
		r := testRequest(t, d)
		r.Brokers = []int32{4, 5, 6}
		r.Config = nodeConfig(t, append(member(c.id, c.roles, "x")[:4], "controller.quorum.bootstrap.servers="+c.controllers, c.setting)...)
		plan := mustPrepare(t, r)
		plans[plan.State().PlanId] = true
		if got, want := config.JoinSettings(plan.Summary.Retention), "cleanup.policy=delete, retention.bytes=500"; got != want {
			t.Errorf("%+v: kept %q, want %q", c, got, want)
		}
		if want := "defaults of the new brokers are unknown"; !strings.Contains(fmt.Sprint(plan.Summary.Warnings), want) {
			t.Errorf("%+v: got the warnings %q, want one with %q", c, plan.Summary.Warnings, want)
		}
		if len(plans) > 1 {
			t.Errorf("%+v: got %d different plans, want 1", c, len(plans))
		}
	}
}
