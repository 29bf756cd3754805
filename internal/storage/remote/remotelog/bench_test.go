package remotelog

import (
	"context"
	"fmt"
	"os"
	"runtime"
	"runtime/debug"
	runtimemetrics "runtime/metrics"
	"sync/atomic"
	"testing"
	"time"

	"github.com/brolga-io/brolga/internal/base/vfs"
	"github.com/brolga-io/brolga/internal/storage/remote/objstore"
)

// The benchmarks use a directory store. If BROLGA_BENCH_STORAGE_URL is set to s3://bucket/prefix, they also use that store,
// with the endpoint, region and credentials in the AWS environment variables. They delete what they write.
//
//	make test PKG=internal/storage/remote/remotelog RUN='^$' ARGS='-bench . -benchtime 3x'

// benchStore adds latency to a store and removes the objects afterwards.
type benchStore struct {
	objstore.Store
	latency time.Duration
	written []string
}

func (s *benchStore) Put(ctx context.Context, name string, data []byte) error {
	time.Sleep(s.latency)
	s.written = append(s.written, name)
	return s.Store.Put(ctx, name, data)
}

func (s *benchStore) Get(ctx context.Context, name string, off int64, buf []byte) error {
	time.Sleep(s.latency)
	return s.Store.Get(ctx, name, off, buf)
}

func (s *benchStore) clear(b *testing.B) {
	for _, name := range s.written {
		must(b, s.Delete(context.Background(), name))
	}
	s.written = nil
}

// eachStore runs a benchmark on each store, with a local log of the given size in batches of 16 KiB.
func eachStore(b *testing.B, size int, latencies []time.Duration, run func(*testing.B, *partition, *benchStore)) {
	p := newPartitionIn(b, vfs.OS, b.TempDir(), 1<<30)
	for range size >> 14 {
		p.produce(0, 1000, make([]int64, 16)...)
		p.batches = nil
	}
	must(b, p.src.Sync())
	empty := p.pointer
	for _, kind := range [][2]string{{"dir", "file://" + b.TempDir()}, {"s3", os.Getenv("BROLGA_BENCH_STORAGE_URL")}} {
		for _, latency := range latencies {
			b.Run(fmt.Sprintf("%s/latency=%v", kind[0], latency), func(b *testing.B) {
				if kind[1] == "" {
					b.Skip("BROLGA_BENCH_STORAGE_URL is not set")
				}
				store := &benchStore{Store: openStore(b, "storage.url="+kind[1]), latency: latency}
				defer store.clear(b)
				p.t, p.pointer = b, empty
				p.leader = p.broker(Options{Store: store})
				run(b, p, store)
			})
		}
	}
}

func timed(total *time.Duration, f func()) {
	runtime.GC()
	start := time.Now()
	f()
	*total += time.Since(start)
}

func reportThroughput(b *testing.B, bytes int64, own, bare time.Duration) {
	b.ReportMetric(0, "ns/op")
	b.ReportMetric(float64(bytes)*float64(b.N)/1e6/own.Seconds(), "MB/s")
	b.ReportMetric(bare.Seconds()/own.Seconds(), "x-bare")
}

// BenchmarkUpload compares the upload of one partition with a client that stores 64 MiB objects from memory. The targets
// are x-bare ≥ 0.7 and uploaded/produced ≤ 1.05.
func BenchmarkUpload(b *testing.B) {
	eachStore(b, 256<<20, []time.Duration{0, 50 * time.Millisecond}, func(b *testing.B, p *partition, store *benchStore) {
		data, empty := make([]byte, MaxSegmentBytes), p.pointer
		p.random.Read(data)
		var own, bare time.Duration
		for b.Loop() {
			p.pointer = empty
			timed(&own, func() { p.upload(p.next) })
			store.clear(b)
			timed(&bare, func() {
				for left := p.pointer.Bytes; left > 0; left -= MaxSegmentBytes {
					must(b, store.Put(b.Context(), fmt.Sprint("bare/", left), data[:min(left, MaxSegmentBytes)]))
				}
			})
			store.clear(b)
		}
		reportThroughput(b, p.pointer.Bytes, own, bare)
		b.ReportMetric(float64(p.leader.opts.Metrics.Put.Bytes.Value())/float64(p.pointer.Bytes)/float64(b.N), "uploaded/produced")
	})
}

// BenchmarkColdRead compares a consumer with 1 MiB fetches and an empty cache with a client that downloads the same objects
// whole, one after another, into one buffer. The targets are x-bare ≥ 0.7 and read/consumed ≤ 1.2.
func BenchmarkColdRead(b *testing.B) {
	eachStore(b, 1<<30, []time.Duration{0, 50 * time.Millisecond}, func(b *testing.B, p *partition, store *benchStore) {
		p.upload(p.next)
		buf := make([]byte, MaxSegmentBytes)
		var own, bare time.Duration
		var downloaded, requests int64
		for b.Loop() {
			s := New(Options{Store: store})
			timed(&own, func() {
				_, err := consume(p.on(s), query(0), func(*Records) {})
				must(b, err)
			})
			downloaded, requests = downloaded+s.opts.Metrics.Get.Bytes.Value(), requests+s.opts.Metrics.Get.Requests.Value()
			timed(&bare, func() {
				for _, segment := range p.segments() {
					must(b, store.Get(b.Context(), segment.Object.Name(testStorageID), 0, buf[:segment.Bytes]))
				}
			})
		}
		reportThroughput(b, p.pointer.Bytes, own, bare)
		b.ReportMetric(float64(downloaded)/float64(p.pointer.Bytes)/float64(b.N), "read/consumed")
		b.ReportMetric(float64(requests)/float64(b.N), "GETs/GiB")
	})
}

// resident returns the memory that the Go runtime holds and has not returned to the operating system.
func resident() int64 {
	s := []runtimemetrics.Sample{{Name: "/memory/classes/total:bytes"}, {Name: "/memory/classes/heap/released:bytes"}}
	runtimemetrics.Read(s)
	return int64(s[0].Value.Uint64() - s[1].Value.Uint64())
}

// BenchmarkColdReaders runs 1,000 consumers that each read their own 2 MiB with the default budget, and take 20 ms to
// receive a response. The targets are peak-memory/budget ≤ 2 and read/consumed ≤ 1.2.
func BenchmarkColdReaders(b *testing.B) {
	const readers, budget = 1000, 256 << 20
	eachStore(b, readers*2<<20, []time.Duration{50 * time.Millisecond}, func(b *testing.B, p *partition, store *benchStore) {
		p.upload(p.next)
		var peak, downloaded int64
		var consumed atomic.Int64
		for b.Loop() {
			runtime.GC() // empties the pool of upload buffers
			debug.FreeOSMemory()
			s, before := New(Options{Store: store, CacheBytes: budget}), resident()
			var running atomic.Int32
			running.Store(readers)
			for i := range int64(readers) {
				go func() {
					defer running.Add(-1)
					for q := query(p.next * i / readers); q.Offset < p.next*(i+1)/readers; {
						r, err := read(p.on(s), q)
						if err != nil {
							b.Error(err)
							return
						}
						time.Sleep(20 * time.Millisecond)
						consumed.Add(int64(len(r.Bytes)))
						q.Offset = r.NextOffset
						r.Release()
					}
				}()
			}
			for ; running.Load() > 0; time.Sleep(5 * time.Millisecond) {
				peak = max(peak, resident()-before)
			}
			downloaded += s.opts.Metrics.Get.Bytes.Value()
		}
		b.ReportMetric(0, "ns/op")
		b.ReportMetric(float64(peak)/budget, "peak-memory/budget")
		b.ReportMetric(float64(downloaded)/float64(consumed.Load()), "read/consumed")
	})
}
