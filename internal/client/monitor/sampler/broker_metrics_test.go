package sampler

import (
	"io"
	"math"
	"strings"
	"testing"
	"time"

	"github.com/brolga-io/brolga/internal/client/monitor/history"
)

func TestParseSamplesAndRates(t *testing.T) {
	samples, err := parseSamples(strings.NewReader(`# HELP bytes_total Bytes.
bytes_total 5
bytes_total{topic="a"} 5
time{request="Produce",quantile="0.99"} 1.5
odd{note="a } b"} 1e+03
none NaN
`))
	if err != nil {
		t.Fatal(err)
	}
	want := Samples{"bytes_total": 5, `time{request="Produce",quantile="0.99"}`: 1.5, `odd{note="a } b"}`: 1000}
	for name, value := range want {
		if samples[name] != value {
			t.Errorf("%s is %v, want %v", name, samples[name], value)
		}
	}
	if len(samples) != 4 {
		t.Errorf("got samples %v, want 4", samples)
	}
	now := &BrokerMetrics{
		At: time.Unix(10, 0), Brokers: map[int32]Samples{1: samples, 2: {"bytes_total": 1}, 3: {"bytes_total": 100, "none": math.NaN()}},
	}
	was := &BrokerMetrics{At: time.Unix(8, 0), Brokers: map[int32]Samples{1: {"bytes_total": 1}, 2: {"bytes_total": 9}}}
	if rate := now.rate(was, "bytes_total"); rate != 2 {
		t.Errorf("got %v bytes/s, want new and restarted brokers to be ignored", rate)
	}
	if rate := (&BrokerMetrics{At: now.At, Brokers: now.Brokers, Missing: true}).rate(was, "bytes_total"); rate != history.Unknown {
		t.Errorf("got %v bytes/s although a broker is missing", rate)
	}
	if limit := now.largest("none"); limit != history.Unknown {
		t.Errorf("got %v for a metric without observations", limit)
	}
	if _, err := parseSamples(io.LimitReader(strings.NewReader(strings.Repeat("x", 1<<20)), 1<<20)); err == nil {
		t.Error("an oversized line was accepted")
	}
}

func TestMetricsAddress(t *testing.T) {
	for _, c := range []struct {
		listener string
		local    bool
		want     string
	}{
		{"http://localhost:9404", true, "http://localhost:9404/metrics"},
		{"http://localhost:9404", false, ""}, // localhost would be the console's machine
		{"http://0.0.0.0:9404", false, "http://broker:9404/metrics"},
		{"https://[::]:9404", true, "https://localhost:9404/metrics"},
		{"http://10.0.0.1:9404", false, "http://broker:9404/metrics"},
		{"none", true, ""},
	} {
		if got := metricsAddress(c.listener, "broker", c.local); got != c.want {
			t.Errorf("%s, local %v: got %s, want %s", c.listener, c.local, got, c.want)
		}
	}
}
