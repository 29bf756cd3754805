package kafkaimport

import (
	"fmt"
	"testing"

	"github.com/brolga-io/brolga/internal/base/vfs"
	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/wire"
	"github.com/brolga-io/brolga/internal/storage/commitlog"
	"github.com/brolga-io/brolga/internal/storage/logdir"
)

// writeCompactedLog writes the partition t-0 as a killed Kafka leaves it soon after a compaction. It ends at offset 31.
func (f *fixture) writeCompactedLog() {
	for base, data := range map[int][]byte{0: nil, 10: dataBatch(10, nil), 20: nil, 25: dataBatch(29, nil), 30: dataBatch(30, nil)} {
		f.write(fmt.Sprintf("/b/t-0/%020d.log", base), string(data))
	}
	f.write("/b/recovery-point-offset-checkpoint", "0\n1\nt 0 12\n")
}

// recoverLog recovers t-0 from the checkpointed recovery point, and returns its offsets or the error.
func recoverLog(fsys vfs.FS) string {
	o := commitlog.Options{Config: new(commitlog.DefaultConfig()), LogStartOffset: commitlog.Unknown}
	o.Env = &commitlog.Env{FS: fsys, Now: func() int64 { return 1 }, FDs: commitlog.NewFDCache(16)}
	err := logdir.RaiseRecoveryPoints(fsys, "/b", func(_ commitlog.TopicPartition, point int64, _ bool) (int64, error) {
		o.RecoveryPoint = point
		return point, nil
	})
	if err != nil {
		return err.Error()
	}
	log, err := commitlog.Open("/b/t-0", o)
	if err != nil {
		return err.Error()
	}
	defer log.Close(false)
	return fmt.Sprint(log.StartOffset(), log.EndOffset(), log.Verify(func(int) bool { return true }))
}

func TestCompactedLogSurvivesRecovery(t *testing.T) {
	policy := func(resource int8, name, key string) func(*fixture) {
		return func(f *fixture) {
			f.append(&wire.ConfigRecord{ResourceType: resource, ResourceName: name, Name: key, Value: new("compact")})
		}
	}
	for name, prepare := range map[string]func(*fixture){
		"topic config":       policy(metadata.TopicResource, "t", "cleanup.policy"),
		"cluster config":     policy(metadata.BrokerResource, "", "log.cleanup.policy"),
		"static config":      func(f *fixture) { f.settings = []string{"log.cleanup.policy=compact"} },
		"formerly compacted": func(f *fixture) { f.write("/b/cleaner-offset-checkpoint", "0\n1\nt 0 30\n") },
		"interrupted swap, no checkpoint": func(f *fixture) {
			f.settings = []string{"log.cleanup.policy=compact"}
			f.write("/b/recovery-point-offset-checkpoint", "")
			f.write("/b/t-0/00000000000000000010.log.swap", "")
		},
	} {
		t.Run(name, func(t *testing.T) {
			f := newFixture(t)
			f.writeCompactedLog()
			prepare(f)
			f.check(f.start(f.fs))
			if got := recoverLog(f.fs); got != "0 31 <nil>" {
				t.Errorf("got %s, want the offsets 0 to 31", got)
			}
		})
	}
}

func TestGapInUncompactedLogIsLeftToRecovery(t *testing.T) {
	f := newFixture(t)
	f.writeCompactedLog()
	before := fmt.Sprint(files(t, f.fs, "/b/t-0"), f.read("/b/recovery-point-offset-checkpoint"))
	if f.check(f.start(f.fs)); before != fmt.Sprint(files(t, f.fs, "/b/t-0"), f.read("/b/recovery-point-offset-checkpoint")) {
		t.Error("the import changed the partition")
	}
}
