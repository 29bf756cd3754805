package inprocess

import (
	"encoding/binary"
	"fmt"
	"os"
	"path"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/brolga-io/brolga/internal/base/vfs"
	"github.com/brolga-io/brolga/internal/model/batch"
	"github.com/brolga-io/brolga/internal/model/metadata"
)

// TestNATS7549DamagedLog covers a NATS bug in which a server with corrupt data could become leader with the remaining
// data. It damages the logs of one stopped broker at a time, in ways that recovery can detect, both before and after
// the recovery point.
func TestNATS7549DamagedLog(t *testing.T) {
	type corruption struct {
		name    string
		corrupt func(c *Cluster, b []byte) []byte
	}
	for _, k := range sample([]corruption{
		{"cut short", func(c *Cluster, b []byte) []byte { return b[:c.rng.IntN(len(b)/4)] }},
		{"a bit of a header", flipHeaderBit},
		{"emptied", func(*Cluster, []byte) []byte { return nil }},
		{"the last batch", flipLastByte},
	}, 4) {
		t.Run(k.name, func(t *testing.T) {
			runScenario(t, scenario{want: []string{"damaged"}, inject: func(w *Workload, did faultCounts) {
				for range 3 {
					m := w.c.randomMember()
					time.Sleep(w.c.randomDuration(6*time.Second, 12*time.Second)) // wait until the checkpoints cover the data
					m.Kill()
					for p := range w.partitions {
						if m.corruptLog(fmt.Sprintf("%s-%d", w.topic, p), k.corrupt) {
							did["damaged"]++
						}
					}
					w.c.logf("node %d has damaged logs", m.ID)
					time.Sleep(w.c.randomDuration(0, 2*time.Second))
					m.Start()
					w.c.Heal(w.topic) // only one replica may lose data at a time
				}
			}})
		})
	}
}

// flipHeaderBit changes the magic byte of one of the last batches, because recovery does not
// read anything before the last checkpoint.
func flipHeaderBit(c *Cluster, b []byte) []byte {
	const magicAt = 16
	var starts []int
	for at := 0; at+batch.HeaderSize <= len(b); at += 12 + int(binary.BigEndian.Uint32(b[at+8:])) {
		starts = append(starts, at)
	}
	if len(starts) > 10 {
		b[starts[len(starts)-1-c.rng.IntN(10)]+magicAt] ^= 1 << 6
	}
	return b
}

func flipLastByte(_ *Cluster, b []byte) []byte {
	if len(b) > 0 {
		b[len(b)-1] ^= 1
	}
	return b
}

// corruptLog modifies the last segment of a log. The member must be stopped.
func (m *Member) corruptLog(dir string, corrupt func(c *Cluster, b []byte) []byte) bool {
	dir = path.Join(dataDir, dir)
	entries, err := m.files.ReadDir(dir)
	if err != nil {
		m.c.T.Fatal(err)
	}
	last := ""
	for _, e := range entries {
		if strings.HasSuffix(e.Name(), ".log") {
			last = path.Join(dir, e.Name())
		}
	}
	return m.corrupt(last, corrupt)
}

// corrupt modifies a file durably. An empty file stays unchanged.
func (m *Member) corrupt(name string, corrupt func(c *Cluster, b []byte) []byte) bool {
	b, err := vfs.ReadFile(m.files, name, maxDumpBytes)
	if err != nil {
		m.c.T.Fatal(err)
	}
	if len(b) == 0 {
		return false
	}
	b = corrupt(m.c, slices.Clone(b))
	f, err := m.files.Open(name, os.O_RDWR|os.O_TRUNC, 0o644)
	if err != nil {
		m.c.T.Fatal(err)
	}
	defer f.Close()
	if _, err := f.WriteAt(b, 0); err != nil {
		m.c.T.Fatal(err)
	}
	if err := f.Sync(); err != nil {
		m.c.T.Fatal(err)
	}
	return true
}

// TestNATS7556DamagedSnapshot covers a NATS bug in which a server with a damaged snapshot became metadata leader,
// considered all streams orphaned and deleted them. It damages all metadata snapshots of a stopped node, which may then
// become the active controller. No replica may be deleted.
func TestNATS7556DamagedSnapshot(t *testing.T) {
	// No snapshot may exist before all nodes have joined. A node that received one could not start without it.
	runScenario(t, scenario{overrides: []string{"metadata.log.max.record.bytes.between.snapshots=3000"},
		want: []string{"damaged"}, inject: func(w *Workload, did faultCounts) {
			c := w.c
			for i := range 6 {
				c.CreateTopic(fmt.Sprint("more", i), 3) // add metadata so that snapshots are written
			}
			time.Sleep(2 * time.Second)
			for range 3 {
				m := c.randomMember()
				before := m.directories(w.topic)
				m.Kill()
				for _, name := range m.snapshotFiles() {
					m.corrupt(name, func(c *Cluster, b []byte) []byte {
						b[c.rng.IntN(len(b))] ^= 1 << c.rng.IntN(8)
						return b
					})
					did["damaged"]++
				}
				m.Start()
				c.Heal(w.topic)
				if after := m.directories(w.topic); !slices.Equal(before, after) {
					c.failf("node %d had %v and has %v", m.ID, before, after)
				}
				time.Sleep(c.randomDuration(0, 2*time.Second))
			}
		}})
}

// snapshotFiles returns the snapshots of the metadata log.
func (m *Member) snapshotFiles() []string {
	dir := path.Join(dataDir, metadata.ClusterMetadataTopic+"-0")
	entries, err := m.files.ReadDir(dir)
	if err != nil {
		m.c.T.Fatal(err)
	}
	var all []string
	for _, e := range entries {
		if strings.HasSuffix(e.Name(), ".checkpoint") {
			all = append(all, path.Join(dir, e.Name()))
		}
	}
	return all
}

// TestNATS7567PowerLossAndPauses covers a NATS bug in which a server lost a vote and part of its log in a power
// failure, and then formed a second majority with servers that had been paused.
func TestNATS7567PowerLossAndPauses(t *testing.T) {
	runScenario(t, scenario{want: []string{"lost power"}, inject: func(w *Workload, did faultCounts) {
		c := w.c
		for range 4 {
			m, other := c.randomMember(), c.randomMember()
			if other != m {
				other.Pause()
				time.Sleep(c.randomDuration(100*time.Millisecond, 4*time.Second))
			}
			w.losePower(m, did)
			did["lost power"]++
			time.Sleep(c.randomDuration(0, 2*time.Second))
			m.Start()
			if other != m {
				time.Sleep(c.randomDuration(0, 2*time.Second))
				other.Resume()
			}
			c.Heal(w.topic)
			time.Sleep(c.randomDuration(0, 2*time.Second))
		}
	}})
}
