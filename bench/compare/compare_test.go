package compare

import (
	"context"
	"errors"
	"slices"
	"strings"
	"testing"
)

// recordingRow returns a row that logs its steps, and in which the runs of the broker named failing fail.
func recordingRow(log *[]string, failing string) row {
	return row{use: func(_ context.Context, process string, f func(runner) error) error {
		*log = append(*log, "start "+process)
		defer func() { *log = append(*log, "stop "+process) }()
		return f(func(broker string) (sample, error) {
			*log = append(*log, broker)
			if broker == failing {
				return nil, errors.New("the run failed")
			}
			return sample{recordRate: 1}, nil
		})
	}}
}

func TestRunsAlternateAndKafkaStartsOnce(t *testing.T) {
	t.Parallel()
	var log []string
	if _, err := recordingRow(&log, "").measure(t.Context(), []string{brolgaFsync, kafka, kafkaFlush}, 2); err != nil {
		t.Fatal(err)
	}

	want := []string{"start brolga-fsync", "start kafka", brolgaFsync, kafka, kafkaFlush, brolgaFsync, kafka, kafkaFlush,
		"stop kafka", "stop brolga-fsync"}
	if !slices.Equal(log, want) {
		t.Errorf("got the steps %q, want %q", log, want)
	}
}

func TestAFailedRunEndsItsRow(t *testing.T) {
	t.Parallel()
	var log []string
	if _, err := recordingRow(&log, brolgaFsync).measure(t.Context(), []string{brolgaFsync, brolgaOS}, 2); err == nil {
		t.Error("got no error")
	}

	want := []string{"start brolga-fsync", "start brolga-os", brolgaFsync, "stop brolga-os", "stop brolga-fsync"}
	if !slices.Equal(log, want) {
		t.Errorf("got the steps %q, want %q", log, want)
	}
}

func TestRatiosAreOfMediansAndOmitSkippedBrokers(t *testing.T) {
	t.Parallel()
	produce := (&config{}).durableRows()[0]
	got := ratioTable([]result{{produce, map[string][]sample{
		brolgaFsync: {{recordRate: 10, cpuPerRecord: 9}, {recordRate: 120, cpuPerRecord: 9}, {recordRate: 130, cpuPerRecord: 1}},
		kafka:       {{recordRate: 100, cpuPerRecord: 10}},
	}}})

	const want = "| produce | brolga-fsync ÷ kafka | 1.2 (≥ 1, met) | 0.9 (≤ 0.8, **missed**) |\n"
	if !strings.HasSuffix(got, "---|\n"+want) {
		t.Errorf("got:\n%s\nwant these rows:\n%s", got, want)
	}
}

func TestGuardFailsOnlyIfEveryAttemptMisses(t *testing.T) {
	t.Parallel()
	for slowRuns, wantError := range []bool{false, false, false, true} {
		r := row{targets: []target{{metric: recordRate, to: earlierFsync, atLeast: 0.8}}}
		r.use = func(_ context.Context, _ string, f func(runner) error) error {
			return f(func(broker string) (sample, error) {
				if broker == brolgaFsync && slowRuns > 0 {
					slowRuns--
					return sample{recordRate: 70}, nil
				}
				return sample{recordRate: 100}, nil
			})
		}
		if _, err := r.attempt(t.Context(), []string{brolgaFsync, earlierFsync}, 1, 3); (err != nil) != wantError {
			t.Errorf("got the error %v, want one: %t", err, wantError)
		}
	}
}

func TestBulkRunCountsOnlyIfTheLimitApplied(t *testing.T) {
	t.Parallel()
	for name, test := range map[string]struct {
		sustained, disk float64
		valid           bool
	}{
		"written once":       {120, 124, true},
		"written twice":      {61, 124, true},
		"not limited":        {120, 240, false},
		"left in the memory": {400, 124, false},
	} {
		if err := checkLimit(sample{sustainedRate: test.sustained, diskRate: test.disk}); (err == nil) != test.valid {
			t.Errorf("%s: got the error %v, want a valid run: %t", name, err, test.valid)
		}
	}
}

func TestTheGuardFailsWithoutItsBaseline(t *testing.T) {
	t.Parallel()
	var log []string
	r := recordingRow(&log, "")
	r.targets = []target{{metric: recordRate, to: earlierOS, atLeast: 1}}
	if _, err := r.attempt(t.Context(), []string{brolgaOS}, 1, 3); err == nil {
		t.Error("the row passed without a comparison")
	}
	if _, err := r.attempt(t.Context(), []string{brolgaOS, earlierOS}, 1, 3); err != nil {
		t.Error(err)
	}
}
