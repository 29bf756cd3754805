package registry_test

import (
	"io"
	"net/http"
	"net/http/httptest"
	"runtime"
	"strconv"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brolga-io/brolga/internal/base/web"
	"github.com/brolga-io/brolga/internal/service/registry"
)

// BenchmarkLookupByID compares lookups over HTTP with a handler that writes the same response from a byte slice. The
// target for the ratio of the rates is at least 0.5.
func BenchmarkLookupByID(b *testing.B) {
	const schemas = 1000
	k := startCluster(b)
	k.fill(100, schemas/100)
	r := k.registry()
	response, url := []byte(r.has("GET /schemas/ids/1", "")), must(r.Listen(web.Address{Host: "127.0.0.1", Port: "0"}))
	bare := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Content-Type", "application/json")
		w.Write(response)
	}))
	defer bare.Close()
	var elapsed [2]time.Duration
	for b.Loop() {
		for i, base := range []string{url, bare.URL} {
			start := time.Now()
			for id := 1; id <= schemas; id++ {
				resp := must(bare.Client().Get(base + "/schemas/ids/" + strconv.Itoa(id)))
				must(io.Copy(io.Discard, resp.Body))
				if resp.Body.Close(); resp.StatusCode != http.StatusOK {
					b.Fatal(resp.Status)
				}
			}
			elapsed[i] += time.Since(start)
		}
	}
	ratio := float64(elapsed[1]) / float64(elapsed[0])
	b.ReportMetric(float64(b.N*schemas)/elapsed[0].Seconds(), "lookups/s")
	if b.ReportMetric(ratio, "rate/bare"); ratio < 0.5 {
		b.Errorf("the rate is %.2f of a bare handler's, want at least 0.5", ratio)
	}
}

// BenchmarkLoad compares loading 100,000 versions with consuming their topic. As in a real registry's topic, each record
// is a batch of its own. The targets are at most 5 times as long, and at most 200 MB.
func BenchmarkLoad(b *testing.B) {
	const versions = 100_000
	k := startCluster(b)
	k.client = must(kgo.NewClient(kgo.SeedBrokers(k.address), kgo.DefaultProduceTopic(registry.Topic), kgo.ProducerBatchMaxBytes(1024),
		kgo.ProducerBatchCompression(kgo.NoCompression()), kgo.DisableIdempotentWrite(), kgo.MaxProduceRequestsInflightPerBroker(50)))
	defer k.client.Close()
	k.fill(versions/10, 10)
	heap := func() float64 {
		var m runtime.MemStats
		runtime.GC()
		runtime.ReadMemStats(&m)
		return float64(m.HeapInuse) / 1e6
	}
	var consuming, loading time.Duration
	var memory float64
	for b.Loop() {
		start := time.Now()
		consumer := must(kgo.NewClient(kgo.SeedBrokers(k.address), kgo.ConsumeTopics(registry.Topic)))
		for n := 0; n < versions; {
			n += consumer.PollFetches(b.Context()).NumRecords()
		}
		consuming += time.Since(start)
		consumer.Close()

		before := heap()
		start = time.Now()
		r := &instance{Server: must(registry.New(registry.Options{Client: []kgo.Opt{kgo.SeedBrokers(k.address)}})), t: b}
		r.has("GET /schemas/ids/"+strconv.Itoa(versions), "")
		loading += time.Since(start)
		memory = max(memory, heap()-before)
		r.Close()
	}
	ratio := float64(loading) / float64(consuming)
	b.ReportMetric(loading.Seconds()*1000/float64(b.N), "load-ms")
	b.ReportMetric(memory, "heap-MB")
	if b.ReportMetric(ratio, "load/consume"); ratio > 5 || memory > 200 {
		b.Errorf("loading takes %.1f times as long as consuming and %.0f MB, want at most 5 and 200", ratio, memory)
	}
}
