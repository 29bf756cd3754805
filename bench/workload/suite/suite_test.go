package suite

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kgo"
)

func TestWorkloadOptions(t *testing.T) {
	o, err := parseWorkloadOptions([]string{"-cases", "300x10,6x20,300x10"})
	if err != nil || fmt.Sprint(o.cases) != "[6x20 300x10]" {
		t.Errorf("got %+v, %v", o, err)
	}
	for _, args := range []string{"-cases 2x10", "-cases 6", "-cases 6x5k", "-compression zip", "-runs 0", "startup",
		"-bootstrap-server a:1 -tls", "-command-config file"} {
		if _, err := parseWorkloadOptions(strings.Fields(args)); err == nil {
			t.Errorf("%q was accepted", args)
		}
	}
}

func TestWorkloadReportHasNoRatioForAnOverloadedRun(t *testing.T) {
	o, err := parseWorkloadOptions([]string{"-cases", "6x10,6x20", "-report", t.TempDir()})
	if err != nil {
		t.Fatal(err)
	}
	r := &workloadReport{o: o, Setup: o.describe(), KafkaVersion: "4.4.0"}
	for _, c := range o.cases {
		for _, ms := range []float64{12, 10, 19} {
			err = errors.Join(err, r.add(workloadRun{"brolga-os", c, false, map[metric]float64{p99Ms: ms}}),
				r.add(workloadRun{"kafka", c, c.Rate == 20 && ms == 19, map[metric]float64{p99Ms: 2 * ms}}))
		}
	}
	saved, openErr := openWorkloadReport(o, "")
	if err != nil || openErr != nil {
		t.Fatal(err, openErr)
	}
	for _, want := range []string{
		"| 6 | 10 | brolga with os | 3 | – | 12 (10–19) | – | – | 0.50 | – |",
		"| 6 | 20 | brolga with os | 3 | – | 12 (10–19) | – | – | – | – |",
		"| 6 | 20 | Kafka 4.4.0 | Overloaded | – | – | – | – | – | – |",
	} {
		if !strings.Contains(saved.String(), want) {
			t.Errorf("%q is not in\n%s", want, saved)
		}
	}
	if points := strings.Count(saved.chart(), "<circle"); points != 3 {
		t.Errorf("the chart has %d points, want 3", points)
	}
	o.duration /= 2
	if _, err := openWorkloadReport(o, ""); err == nil {
		t.Error("results for different settings were combined")
	}
}

func TestWorkloadOnAnExistingCluster(t *testing.T) {
	cluster := kfake.MustCluster()
	defer cluster.Close()
	address := cluster.ListenAddrs()[0]
	if err := Run(strings.Fields("-cases 3x100 -runs 1 -duration 100ms -warm 0s -bootstrap-server " + address)); err != nil {
		t.Fatal(err)
	}
	admin, err := kadm.NewOptClient(kgo.SeedBrokers(address))
	if err != nil {
		t.Fatal(err)
	}
	defer admin.Close()
	if topics, err := admin.ListTopics(t.Context()); err != nil || len(topics) > 0 {
		t.Errorf("topics left behind: %v, %v", topics.Names(), err)
	}
}

func TestMeasureP99ReturnsALatencyForEachRun(t *testing.T) {
	cluster := kfake.MustCluster()
	defer cluster.Close()

	p99, err := MeasureP99(strings.Fields("-cases 3x100 -runs 1 -duration 100ms -warm 0s -bootstrap-server " + cluster.ListenAddrs()[0]))
	if err != nil {
		t.Fatal(err)
	}
	if len(p99) != 1 || p99[0] <= 0 {
		t.Errorf("got the latencies %v, want a positive one", p99)
	}
}
