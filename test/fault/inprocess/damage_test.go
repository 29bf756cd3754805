package inprocess

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/brolga-io/brolga/internal/base/vfs"
	"github.com/brolga-io/brolga/internal/base/vfs/vfstest"
	"github.com/brolga-io/brolga/test/fault/torture/damage"
)

// damage damages files of a stopped member. It returns a description, or "" if there was
// nothing to damage.
func (m *Member) damage(k damage.Kind) string {
	t := m.c.T
	t.Helper()
	dir := t.TempDir()
	if err := errors.Join(exportDir(m.files, dataDir, dir), m.files.RemoveAll(dataDir)); err != nil {
		t.Fatal(err)
	}
	what, err := damage.Apply(dir, k, m.c.rng)
	if err != nil && !errors.Is(err, damage.ErrNothing) {
		t.Fatal(err)
	}
	if err := load(m.files, dataDir, dir); err != nil {
		t.Fatal(err)
	}
	if what != "" {
		m.c.logf("node %d is damaged: %s: %s", m.ID, k, what)
		t.Logf("%s: %s", k, what)
	}
	return what
}

// exportDir copies a directory out of a member's file system.
func exportDir(files *vfstest.Mem, from, to string) error {
	entries, err := files.ReadDir(from)
	if err != nil {
		return err
	}
	if err := os.MkdirAll(to, 0o755); err != nil {
		return err
	}
	for _, e := range entries {
		name := from + "/" + e.Name()
		if e.IsDir() {
			err = exportDir(files, name, filepath.Join(to, e.Name()))
		} else {
			var b []byte
			if b, err = vfs.ReadFile(files, name, maxDumpBytes); err == nil {
				err = os.WriteFile(filepath.Join(to, e.Name()), b, 0o644)
			}
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// load copies a directory into a member's file system, durably.
func load(files *vfstest.Mem, to, from string) error {
	return filepath.WalkDir(from, func(path string, e fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		name := to + filepath.ToSlash(path[len(from):])
		if e.IsDir() {
			return errors.Join(files.MkdirAll(name, 0o755), files.SyncDir(filepath.Dir(name)))
		}
		b, err := os.ReadFile(path)
		if err != nil {
			return err
		}
		return writeDurably(files, name, b)
	})
}

func writeDurably(files *vfstest.Mem, name string, b []byte) error {
	f, err := files.Open(name, os.O_CREATE|os.O_RDWR, 0o644)
	if err != nil {
		return err
	}
	if _, err = f.WriteAt(b, 0); err == nil {
		err = f.Sync()
	}
	return errors.Join(err, f.Close(), files.SyncDir(filepath.Dir(name)))
}

// runDamageScenario runs a scenario in which each member in turn is stopped, damaged and started again,
// while the others continue. Unless the run is full, it applies every nth kind of the family.
func runDamageScenario(t *testing.T, f damage.Family, n int) {
	kinds := slices.DeleteFunc(damage.InFamily(f), func(k damage.Kind) bool { return k.Promise() == damage.Refuses })
	runScenario(t, scenario{want: []string{"damaged"}, inject: func(w *Workload, did faultCounts) {
		c := w.c
		for i, k := range sample(kinds, n) {
			m := c.randomMember()
			if i%2 == 0 {
				m.Kill()
			} else {
				m.Stop()
			}
			c.Within(30*time.Second, "an ISR without the one that is down", func() error { return w.without(m) })
			if m.damage(k) != "" {
				did["damaged"]++
			}
			m.Start()
			c.Heal(w.topic)
			time.Sleep(c.randomDuration(2*time.Second, 3*time.Second)) // the member may now detect the damage and restart
			c.Heal(w.topic)
		}
	}})
}

// without returns an error if the member is still in the ISR of any partition of the topic.
func (w *Workload) without(m *Member) error {
	for number, p := range w.c.newestImage().TopicByName(w.topic).Partitions() {
		for _, id := range p.ISR {
			if id == m.ID {
				return fmt.Errorf("the ISR of %d is %v", number, p.ISR)
			}
		}
	}
	return nil
}

// TestDamagedTails verifies that everything after the last valid batch is truncated, and the lost records are copied
// from the other replicas.
func TestDamagedTails(t *testing.T) { runDamageScenario(t, damage.Tail, 2) }

// TestDamagedFiles verifies that damaged auxiliary files are rebuilt.
func TestDamagedFiles(t *testing.T) { runDamageScenario(t, damage.Auxiliary, 7) }

// TestDamagedBatches flips bits in old data that was flushed and replicated long ago, which recovery does not read.
func TestDamagedBatches(t *testing.T) { runDamageScenario(t, damage.Flip, 2) }

// TestLostFiles removes partitions, logs or the whole content of a disk, or resets them to an earlier state.
func TestLostFiles(t *testing.T) { runDamageScenario(t, damage.Loss, 1) }

// TestDamagedQuorum applies repairable damage to the metadata log's directory.
func TestDamagedQuorum(t *testing.T) { runDamageScenario(t, damage.Quorum, 2) }

// TestUnrecoverableDamageAbortsStart verifies that a node with a damaged identity or quorum state fails to start with a clear error, and
// rejoins the cluster once its files are restored. The other nodes keep running.
func TestUnrecoverableDamageAbortsStart(t *testing.T) {
	kinds := slices.Concat(damage.InFamily(damage.Identity), damage.InFamily(damage.Quorum), damage.InFamily(damage.Loss))
	kinds = slices.DeleteFunc(kinds, func(k damage.Kind) bool { return k.Promise() != damage.Refuses })
	for _, k := range sample(kinds, 5) {
		t.Run(string(k), func(t *testing.T) {
			runScenario(t, scenario{want: []string{"refused"}, inject: func(w *Workload, did faultCounts) {
				t := w.c.T // the subtest for this seed
				m := w.c.randomMember()
				m.Stop()
				good := m.files.CrashClone(vfstest.CrashOptions{})
				if m.damage(k) == "" {
					return
				}
				err := m.startupError()
				if err == nil {
					t.Fatalf("%s: the node starts, or says nothing", k)
				}
				t.Logf("%s: %v", k, err)
				if text := err.Error(); len(text) < 20 {
					t.Errorf("%s: the error is too short to be a sentence for people: %v", k, err)
				} else if strings.Contains(text, "panic") || strings.Contains(text, "BUG:") {
					t.Errorf("%s: the error reports a bug instead of the damage: %v", k, err)
				}
				did["refused"]++
				time.Sleep(w.c.randomDuration(0, time.Second))
				m.files = good
				m.Start()
			}})
		})
	}
}

// startupError starts a process that is expected to fail. It returns the error with which the process exited or, if it waits
// for operator action, the error that it logged. The latter happens if the other nodes do not know a controller's new
// directory. It returns nil if the node started.
func (m *Member) startupError() error {
	logged := len(m.c.log.errorsOf(m.ID))
	m.start(true)
	p := m.proc
	select {
	case <-p.started:
	case <-time.After(formTimeout):
		lines := m.c.log.errorsOf(m.ID)[logged:]
		m.Kill()
		if len(lines) == 0 {
			return nil // the process is waiting but has not logged a reason
		}
		return errors.New(lines[0])
	}
	p.mu.Lock()
	err := p.err
	p.mu.Unlock()
	if err != nil {
		<-p.ended
		m.proc = nil
	}
	return err
}
