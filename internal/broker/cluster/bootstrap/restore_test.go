package bootstrap

import (
	"fmt"
	"log/slog"
	"strings"
	"testing"

	"github.com/brolga-io/brolga/internal/base/vfs"
	"github.com/brolga-io/brolga/internal/base/vfs/vfstest"
	"github.com/brolga-io/brolga/internal/broker/backup/clusterrestore"
	"github.com/brolga-io/brolga/internal/broker/quorum"
	"github.com/brolga-io/brolga/internal/model/config"
	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/wire"
	"github.com/brolga-io/brolga/internal/storage/logdir"
)

const sourceClusterID = "MkU3OEVBNTcwNTJENDM2Qg"

// restoringNode returns the options of a node that has the restore plan with ID 1.
func restoringNode(t *testing.T, settings ...string) Options {
	t.Helper()
	cfg, err := config.Load(config.Standalone(), append(settings, "log.dirs=/a"))
	if err != nil {
		t.Fatal(err)
	}
	o := Options{Config: cfg, FS: vfstest.NewMem(), Log: slog.New(slog.DiscardHandler)}
	plan := clusterrestore.Plan{SourceClusterID: sourceClusterID, Records: []wire.Record{&wire.RestoreRecord{PlanId: wire.UUID{1}}}}
	if err := plan.Write(o.FS, "/a"); err != nil {
		t.Fatal(err)
	}
	return o
}

func TestRestoringNodeDoesNotStartWithoutItsPlanOrAsTheSource(t *testing.T) {
	o := restoringNode(t)
	o.ClusterID = sourceClusterID
	if _, err := Identify(t.Context(), o); err == nil || !strings.Contains(err.Error(), "cannot have that cluster's ID") {
		t.Errorf("with the source's cluster ID: %v", err)
	}
	if err := vfs.WriteFile(o.FS, "/a/"+clusterrestore.FileName, []byte("damaged")); err != nil {
		t.Fatal(err)
	}
	if _, err := Identify(t.Context(), o); err == nil || !strings.Contains(err.Error(), "invalid restore plan") {
		t.Errorf("with a damaged plan: %v", err)
	}
}

func TestVotersStartAClusterOnlyWithTheSamePlan(t *testing.T) {
	o := restoringNode(t, "controller.quorum.voters=1@a:1,2@b:1", "listeners=PLAINTEXT://:9092,CONTROLLER://:1",
		"controller.listener.names=CONTROLLER")
	for _, c := range []struct {
		own, other byte
		want       string
	}{{1, 1, ""}, {1, 2, "another backup"}, {1, 0, "controller 2 is not"}, {0, 1, "this node is not"}} {
		o.restorePlan = wire.UUID{c.own}
		other := controller{address: "b:1", PeerState: quorum.PeerState{NodeID: 2, LeaderID: -1, RestorePlan: wire.UUID{c.other}}}
		id, waitsFor := o.chooseClusterID([]controller{other}, new(preClusterHandler))
		if (id != "") != (c.want == "") || !strings.Contains(waitsFor, c.want) {
			t.Errorf("plans %d and %d: cluster ID %q, waiting because %q", c.own, c.other, id, waitsFor)
		}
	}
}

func TestRestoringNodeJoinsOnlyItsOwnRestore(t *testing.T) {
	for want, state := range map[string]wire.RestoreRecord{
		"<nil>":                             {BackupId: wire.UUID{5}, PlanId: wire.UUID{1}},
		"was restored from another backup":  {BackupId: wire.UUID{5}, PlanId: wire.UUID{2}},
		"was started without restoring one": {},
	} {
		o := restoringNode(t)
		id, err := Identify(t.Context(), o)
		if err != nil {
			t.Fatal(err)
		}
		image, _, err := metadata.Empty().Apply([]wire.Record{
			&wire.FeatureLevelRecord{Name: metadata.MetadataVersion, FeatureLevel: metadata.LastMetadataVersion}, &state,
		}, 2, 1)
		if err != nil {
			t.Fatal(err)
		}
		var failure error
		step := RestoreStep(o, id, func(err error) { failure = err })
		step(metadata.Empty(), nil)
		step(image, nil)
		records, err := Records(o.FS, "/a")
		if err != nil {
			t.Fatal(err)
		}
		if !strings.Contains(fmt.Sprint(failure), want) {
			t.Errorf("failure %v, want %s", failure, want)
		}
		if (records == nil) != (failure == nil) {
			t.Errorf("the plan has %d records after failure %v, want a plan only after a failure", len(records), failure)
		}
	}
}

func TestPlanOutsideTheMetadataDirectoryIsNotIgnored(t *testing.T) {
	o := restoringNode(t)
	for _, settings := range [][]string{{"log.dirs=/b,/a"}, {"log.dirs=/a", "metadata.log.dir=/b"}} {
		var err error
		if o.Config, err = config.Load(config.Standalone(), settings); err != nil {
			t.Fatal(err)
		}
		if _, err := Identify(t.Context(), o); !strings.Contains(fmt.Sprint(err), "Move /a/restore.plan to the metadata directory, /b") {
			t.Errorf("%v: %v", settings, err)
		}
	}
}

// Changing CLUSTER_ID does not help a node that has been formatted.
func TestRestoringNodeFormattedAsTheSourceMustStartOver(t *testing.T) {
	o := restoringNode(t)
	if err := logdir.WriteMetaProperties(o.FS, "/a", logdir.MetaProperties{Version: 1, NodeID: 1, ClusterID: sourceClusterID}); err != nil {
		t.Fatal(err)
	}
	if _, err := Identify(t.Context(), o); err == nil || !strings.Contains(err.Error(), "Empty its data directories") {
		t.Error(err)
	}
}
