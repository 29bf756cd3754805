package logdir

import (
	"fmt"
	"math/rand/v2"
	"runtime"
	"testing"

	"github.com/brolga-io/brolga/internal/base/vfs"
	"github.com/brolga-io/brolga/internal/storage/commitlog"
)

const benchPartitions = 2_000

// onDisk returns a test environment on the real file system.
func onDisk(b *testing.B) *testEnv {
	w := newTestEnv(b, b.TempDir())
	w.fs = vfs.OS
	r := rand.New(rand.NewPCG(1, 2))
	w.cfg.NewID = func() (id UUID) {
		for i := range id {
			id[i] = byte(r.Uint32())
		}
		return id
	}
	return w
}

func createMany(w *testEnv, d *Dirs) {
	for i := range int32(benchPartitions) {
		w.create(d, tp("topic", i), id(1))
	}
}

func heap() uint64 {
	runtime.GC()
	runtime.GC()
	var m runtime.MemStats
	runtime.ReadMemStats(&m)
	return m.HeapAlloc
}

func BenchmarkCreatePartitions(b *testing.B) {
	for range b.N {
		b.StopTimer()
		w := onDisk(b)
		d := w.open()
		before := heap()
		b.StartTimer()
		createMany(w, d)
		b.StopTimer()
		b.ReportMetric(float64(heap()-before)/benchPartitions, "heap-B/partition")
		d.Close(false)
	}
	b.ReportMetric(float64(b.Elapsed().Microseconds())/float64(b.N)/benchPartitions, "µs/partition")
}

// BenchmarkOpen opens partitions with a few records, after a clean shutdown and after kill -9, and queries the end
// offset of each.
func BenchmarkOpen(b *testing.B) {
	for _, clean := range []bool{true, false} {
		name := "killed"
		if clean {
			name = "clean"
		}
		b.Run(name, func(b *testing.B) {
			w := onDisk(b)
			d := w.open()
			createMany(w, d)
			for _, p := range d.All() {
				w.fill(w.get(d, p), 3)
			}
			d.Flush()
			if clean {
				d.Close(true)
			} else {
				w.abandon(d)
			}
			b.ResetTimer()
			for range b.N {
				b.StopTimer()
				before := heap()
				b.StartTimer()
				d := w.open()
				for _, p := range d.All() {
					w.get(d, p).EndOffset()
				}
				b.StopTimer()
				b.ReportMetric(float64(heap()-before)/benchPartitions, "heap-B/partition")
				if clean {
					d.Close(true)
				} else {
					w.abandon(d)
				}
				b.StartTimer()
			}
			b.ReportMetric(float64(b.Elapsed().Microseconds())/float64(b.N)/benchPartitions, "µs/partition")
		})
	}
}

// BenchmarkGroupCommit measures a round that makes one small append to each of 300 logs durable, on the real file system.
func BenchmarkGroupCommit(b *testing.B) {
	w := newTestEnv(b, b.TempDir())
	w.fs, w.cfg.Stepped = vfs.OS, true
	w.cfg.JournalBytes = func(string) int64 { return 128 << 20 }
	d := w.open()
	defer w.close(d, false)
	var logs []*commitlog.Log
	for i := range int32(300) {
		logs = append(logs, w.create(d, tp("t", i), id(1)))
	}
	for _, journaled := range []bool{false, true} {
		d.SetJournal(journaled)
		b.Run(fmt.Sprint("journal=", journaled), func(b *testing.B) {
			for b.Loop() {
				b.StopTimer()
				d.StepJournals()
				for _, l := range logs {
					w.fill(l, 1)
				}
				b.StartTimer()
				w.commit(d, logs...)
			}
		})
	}
}
