package node

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"

	"github.com/brolga-io/brolga/internal/base/logging"
	"github.com/brolga-io/brolga/internal/base/sched/waittest"
	"github.com/brolga-io/brolga/internal/base/vfs"
	"github.com/brolga-io/brolga/internal/base/vfs/vfstest"
	"github.com/brolga-io/brolga/internal/model/batch"
	"github.com/brolga-io/brolga/internal/model/config"
	"github.com/brolga-io/brolga/internal/model/wire"
	"github.com/brolga-io/brolga/internal/storage/commitlog"
)

// brokenDir is a node with one working data directory and one that breaks.
type brokenDir struct {
	*testNode
	good, bad string
	topics    []string // spread across both directories, with one record each
	inBad     map[string]bool
}

func newBrokenDir(t *testing.T) *brokenDir {
	b := &brokenDir{good: filepath.Join(t.TempDir(), "good"), bad: filepath.Join(t.TempDir(), "bad"), inBad: map[string]bool{}}
	b.start(t, vfs.OS)
	for i := range 4 {
		topic := fmt.Sprint("t", i)
		b.create(topic)
		if code := b.produceRaw(topic, recordsAt(batch.None, 10, time.Now().UnixMilli())).ErrorCode; code != wire.None {
			t.Fatal(code.Name())
		}
		place, _ := b.dirs.Describe(commitlog.TopicPartition{Topic: topic})
		b.topics, b.inBad[topic] = append(b.topics, topic), place.Dir == b.bad
	}
	waittest.Until(t, "the controller knows the directories", func() bool {
		for _, topic := range b.topics {
			if dir := b.Image().TopicByName(topic).Partition(0).Directory(1); dir == (wire.UUID{15: 1}) {
				return false
			}
		}
		return true
	})
	b.stop()
	return b
}

func (b *brokenDir) start(t *testing.T, fs vfs.FS, more ...string) {
	t.Helper()
	cfg := must(config.Load(config.Standalone(), settings(b.good, append(more, "log.dirs="+b.good+","+b.bad)...)))(t)
	text := &logText{}
	n, err := Start(t.Context(), cfg, Options{Log: logging.New(text, logging.Options{}), FS: fs})
	if err != nil {
		t.Fatalf("%v\n%s", err, text)
	}
	b.testNode = newTestNode(t, n, b.good, text)
}

// ends returns the end offsets of the topics, or -1 if a topic is not available.
func (b *brokenDir) ends() map[string]int64 {
	listed, err := b.client().ListEndOffsets(limit(b.t), b.topics...)
	if err != nil && len(listed) == 0 {
		b.t.Fatal(err)
	}
	ends := map[string]int64{}
	listed.Each(func(o kadm.ListedOffset) {
		if ends[o.Topic] = o.Offset; o.Err != nil {
			ends[o.Topic] = -1
		}
	})
	return ends
}

// TestDirectoryBrokenAtStart verifies that a node starts without a broken directory. Its partitions are offline and are
// not created again in the other directory. After the repair they come back online with all their data (Kafka's
// LogManager and KIP-858).
func TestDirectoryBrokenAtStart(t *testing.T) {
	t.Parallel()
	meta := func(b *brokenDir) string { return filepath.Join(b.bad, "meta.properties") }
	rename := func(t *testing.T, from, to string) {
		t.Helper()
		if err := os.Rename(from, to); err != nil {
			t.Fatal(err)
		}
	}
	write := func(t *testing.T, path, text string) {
		t.Helper()
		if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	errIO := errors.New("input/output error")
	for what, c := range map[string]struct {
		breaks, repairs func(t *testing.T, b *brokenDir)
		fails           vfstest.Op
		of              string // the failing files and their error
	}{
		"a file in its place": {
			breaks:  func(t *testing.T, b *brokenDir) { rename(t, b.bad, b.bad+"2"); write(t, b.bad, "") },
			repairs: func(t *testing.T, b *brokenDir) { os.Remove(b.bad); rename(t, b.bad+"2", b.bad) },
		},
		"meta.properties is missing": {
			breaks:  func(t *testing.T, b *brokenDir) { rename(t, meta(b), meta(b)+"2") },
			repairs: func(t *testing.T, b *brokenDir) { rename(t, meta(b)+"2", meta(b)) },
		},
		"meta.properties is damaged": {
			breaks:  func(t *testing.T, b *brokenDir) { rename(t, meta(b), meta(b)+"2"); write(t, meta(b), "vers") },
			repairs: func(t *testing.T, b *brokenDir) { rename(t, meta(b)+"2", meta(b)) },
		},
		"its identity cannot be read": {fails: vfstest.OpOpen, of: "meta.properties"},
		"it cannot be locked":         {fails: vfstest.OpLock},
		"it cannot be listed":         {fails: vfstest.OpReadDir},
		"a checkpoint cannot be read": {fails: vfstest.OpOpen, of: "recovery-point-offset-checkpoint"},
	} {
		t.Run(what, func(t *testing.T) {
			t.Parallel()
			b := newBrokenDir(t)
			fs := vfs.FS(vfs.OS)
			if c.breaks != nil {
				c.breaks(t, b)
			} else {
				fs = vfstest.NewErrorFS(vfs.OS, func(op vfstest.Op, name string) error {
					if op == c.fails && strings.HasPrefix(name, b.bad) && strings.Contains(name, c.of) {
						return errIO
					}
					return nil
				})
			}
			b.start(t, fs)
			for topic, end := range b.ends() {
				if b.inBad[topic] && end != -1 {
					t.Errorf("%s ends at %d, want -1 because it was in the broken directory", topic, end)
				}
				if !b.inBad[topic] && end != 1 {
					t.Errorf("%s ends at %d, want 1 because it was not in the broken directory", topic, end)
				}
				if place, ok := b.dirs.Describe(commitlog.TopicPartition{Topic: topic}); ok && b.inBad[topic] && place.Dir != b.bad {
					t.Errorf("%s was made in %s", topic, place.Dir)
				}
			}
			failed := 0
			must(b.client().DescribeAllLogDirs(limit(t), nil))(t).Each(func(d kadm.DescribedLogDir) {
				if d.Err != nil {
					failed++
				}
			})
			if failed != 1 {
				t.Errorf("%d directories are told to have failed", failed)
			}
			b.create("new")
			if code := b.produceRaw("new", recordsAt(batch.None, 1, time.Now().UnixMilli())).ErrorCode; code != wire.None {
				t.Errorf("a new topic: %s", code.Name())
			}
			b.stop()
			if c.repairs != nil {
				c.repairs(t, b)
			}
			b.start(t, vfs.OS)
			defer b.stop()
			waittest.Until(t, "all topics are back", func() bool {
				for _, end := range b.ends() {
					if end != 1 {
						return false
					}
				}
				return true
			})
		})
	}
}

// TestRequiredDirectoryFailureAbortsStart verifies that startup fails if the metadata log directory is broken. It also fails if
// one directory is empty while others have data, because its disk may not be mounted.
func TestRequiredDirectoryFailureAbortsStart(t *testing.T) {
	t.Parallel()
	for what, c := range map[string]struct {
		metadata string
		breaks   func(b *brokenDir) error
		want     string
	}{
		"the metadata's is damaged": {"$bad", func(b *brokenDir) error {
			return os.WriteFile(filepath.Join(b.bad, "meta.properties"), []byte("vers"), 0o600)
		}, "The metadata log is in "},
		"one is empty": {"", func(b *brokenDir) error { return os.RemoveAll(b.bad) }, "mount its disk"},
		"all are damaged": {"", func(b *brokenDir) error {
			return errors.Join(os.WriteFile(filepath.Join(b.bad, "meta.properties"), []byte("vers"), 0o600),
				os.WriteFile(filepath.Join(b.good, "meta.properties"), []byte("vers"), 0o600))
		}, "No readable meta.properties files found: "},
		"none has an identity": {"", func(b *brokenDir) error {
			return errors.Join(os.Remove(filepath.Join(b.bad, "meta.properties")), os.Remove(filepath.Join(b.good, "meta.properties")))
		}, "contains logs"},
	} {
		t.Run(what, func(t *testing.T) {
			t.Parallel()
			b := newBrokenDir(t)
			if err := c.breaks(b); err != nil {
				t.Fatal(err)
			}
			_, err := tryStart(t, b.good, "log.dirs="+b.good+","+b.bad, "metadata.log.dir="+strings.ReplaceAll(c.metadata, "$bad", b.bad))
			if err == nil {
				t.Fatal("it starts")
			}
			mustBeOneLine(t, err.Error(), c.want)
		})
	}
}

// TestInterruptedFormatIsResumed verifies that a node finishes formatting its directories if the previous process exited
// partway through.
func TestInterruptedFormatIsResumed(t *testing.T) {
	t.Parallel()
	a, b := t.TempDir(), t.TempDir()
	n := start(t, a+","+b)
	n.stop()
	for _, path := range []string{filepath.Join(a, "__cluster_metadata-0"), filepath.Join(b, "meta.properties")} {
		if err := os.RemoveAll(path); err != nil {
			t.Fatal(err)
		}
	}
	start(t, a+","+b).stop()
}
