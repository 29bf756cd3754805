package topicrestore

import (
	"fmt"
	"strings"
	"testing"

	"github.com/brolga-io/brolga/internal/model/adminapi"
	"github.com/brolga-io/brolga/internal/model/config"
	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/wire"
	"github.com/brolga-io/brolga/internal/storage/remote/catalog"
)

func TestOperatorChoosesBetweenTopicIDs(t *testing.T) {
	f := newFixture(t)
	f.topic("t", 1)
	f.produce("t", "original")
	f.backup("first")
	f.deleteTopic("t")
	f.topic("t", 1)
	f.backup("second")
	f.rejects(adminapi.RestoreTopic{Topic: "t", As: "new"}, "first, taken 1970")
	f.rejects(adminapi.RestoreTopic{Topic: "t", As: "new", At: "2030-01-01"}, "2 different topics")
	if f.restore(adminapi.RestoreTopic{Topic: "t", As: "new", Deleted: true}); f.content(0) != "original reset" {
		t.Errorf("restored %q", f.content(0))
	}
	f.deleteTopic("t")
	f.rejects(adminapi.RestoreTopic{Topic: "t", Deleted: true}, "first, taken 1970")
}

func TestOperatorChoosesBetweenHistories(t *testing.T) {
	f := newFixture(t)
	f.topic("t", 1)
	f.backup("kept")
	forgotten := f.backup("")
	must(t, catalog.Publish(t.Context(), f.store, forgotten))
	f.apply(&wire.RemoveBackupRecord{Id: forgotten.ID})
	f.rejects(adminapi.RestoreTopic{Topic: "t", As: "new"}, catalog.ListedName(forgotten.Backup)+" from another history")
	f.restore(adminapi.RestoreTopic{Topic: "t", As: "new", At: "kept"})
}

func TestRestoreChecksDiskSpace(t *testing.T) {
	f := newFixture(t)
	f.topic("t", 2)
	f.produce("t", "a")
	f.append("t", 1, record(0, nil, []byte("b")))
	f.room = f.backup("").Bytes()
	q := adminapi.RestoreTopic{Topic: "t", As: "new"}
	plan, err := f.r.Plan(q)
	if err != nil {
		t.Fatal(err)
	}
	if plan.Blocked != "" {
		t.Errorf("a plan that just fits is blocked: %s", plan.Blocked)
	}
	if plan.DiskBytes != f.room {
		t.Errorf("the plan needs %d bytes, want %d", plan.DiskBytes, f.room)
	}
	if len(f.created) > 0 {
		t.Errorf("planning created %d topics, want 0", len(f.created))
	}
	f.room--
	f.rejects(q, "do not fit")
	q.SkipDiskCheck = true
	if warnings := fmt.Sprint(f.restore(q).Warnings); !strings.Contains(warnings, "may pause on broker 1") {
		t.Errorf("warnings: %s", warnings)
	}
}

func TestRestoreKeepsInheritedRetention(t *testing.T) {
	f := newFixture(t)
	f.topic("t", 1)
	f.apply(&wire.ConfigRecord{ResourceType: metadata.BrokerResource, Name: "log.retention.bytes", Value: new("7")})
	f.backup("old-format")
	source, err := config.Load(config.Standalone(), []string{"log.retention.hours=-1", "log.cleanup.policy=compact"})
	must(t, err)
	f.backup("new-format", func(d *catalog.Descriptor) { d.Defaults = config.RetentionDefaults(source.Lookup) })
	for at, want := range map[string]string{"old-format": "retention.bytes=7", "new-format": "cleanup.policy=compact, retention.ms=-1"} {
		f.restore(adminapi.RestoreTopic{Topic: "t", As: at, At: at})
		if got := config.JoinSettings(f.created[len(f.created)-1].Configs); got != want {
			t.Errorf("%s: got %s, want %s", at, got, want)
		}
	}
}

func TestRestoreFollowsOnlyTheDefaultsThatAllBrokersShare(t *testing.T) {
	f := newFixture(t)
	f.topic("t", 1)
	f.backup("", func(d *catalog.Descriptor) { d.Defaults = config.RetentionDefaults(f.r.o.Config().Lookup) })
	expect := func(name, want string) {
		t.Helper()
		warnings := f.restore(adminapi.RestoreTopic{Topic: "t", As: name}).Warnings
		if configs := f.created[len(f.created)-1].Configs; config.JoinSettings(configs) != want || len(warnings) != len(configs) {
			t.Errorf("%s: got %v with the warnings %q, want %s", name, configs, warnings, want)
		}
	}
	expect("equal", "")
	delete(f.defaults, "retention.ms")
	expect("different", "retention.ms=604800000")
	f.defaults = nil
	expect("unknown", "cleanup.policy=delete, retention.bytes=-1, retention.ms=604800000")
}
