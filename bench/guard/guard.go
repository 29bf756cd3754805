package guard

import (
	_ "embed"
	"encoding/json"
	"errors"
	"fmt"
	"math"
	"os"
	"os/exec"
	"regexp"
	"slices"
	"strings"

	"github.com/brolga-io/brolga/bench/brokers"
	"github.com/brolga-io/brolga/bench/machine"
	"github.com/brolga-io/brolga/bench/operation"
	"github.com/brolga-io/brolga/bench/options"
)

// recordedRatios holds the expected ratios of brolga to each row's reference. After an intended change in performance,
// regenerate the file with `bench guard -record`.
//
//go:embed baseline.json
var recordedRatios []byte

// echoKey is the entry of baseline.json that holds the TCP echo time of the recording machine, in µs.
const echoKey = "tcp-echo-microseconds"

const (
	guardRounds    = 3
	guardPairs     = 1
	guardTolerance = 0.25
	guardFailures  = 2 // number of rounds over the limit that fail an attempt
	// slowerMachine is the slowdown, relative to the recording machine, beyond which the recorded ratios are
	// unreliable.
	slowerMachine = 1.5
	// guardAttempts is the number of failed attempts after which a row is reported. A real regression persists across
	// attempts, whereas machine noise does not.
	guardAttempts = 3
)

// guarded lists the rows that make bench NAME=guard checks. Each is measured as a ratio to the baseline broker in the same
// run, which is largely independent of the machine's speed.
var guarded = []string{
	"produce-100b", "produce-unbatched", "produce-sequential", "replicated-100b", "fetch-catch-up", "fetch-tail", "startup", "idle-memory",
}

// check is a guarded row and the two brokers that it compares.
type check struct {
	operation.Row
	reference, brolga brokers.Kind
	durability        brokers.Durability // of brolga
}

// checksOf returns the checks that the arguments select.
func checksOf(o *options.Common) ([]check, error) {
	baseline, withOS, err := o.Kinds()
	if err != nil {
		return nil, err
	}

	var checks []check
	for _, r := range operation.Rows() {
		if slices.Contains(guarded, r.Name) {
			checks = append(checks, check{r, baseline, withOS, brokers.OS})
		}
	}
	for _, r := range durableRows() {
		checks = append(checks, check{r, withOS, brokers.Brolga(o.Brolga, brokers.Fsync), brokers.Fsync})
	}

	names := []string{fsyncP99}
	for _, c := range checks {
		names = append(names, c.Name)
	}
	checks = slices.DeleteFunc(checks, func(c check) bool { return !options.Selects(o.Flags.Args(), c.Name) })
	return checks, options.CheckNames(o.Flags.Args(), names)
}

// Run implements `bench guard`. It returns an error if a row is significantly worse than its recorded ratio.
func Run(args []string) error {
	o := options.New("guard")
	record := o.Flags.Bool("record", false, "measure the guarded rows and print a new baseline.json")
	if err := o.Parse(args); err != nil {
		return err
	}
	recorded := map[string]float64{}
	if err := json.Unmarshal(recordedRatios, &recorded); err != nil {
		return fmt.Errorf("failed to parse baseline.json: %w", err)
	}
	checks, err := checksOf(o)
	if err != nil {
		return err
	}
	now, err := machine.Calibrate()
	if err != nil {
		return err
	}
	if *record {
		return printBaseline(checks, recorded, o, now)
	}
	// On a much slower machine, the same binary can have a different ratio to the baseline broker (for example, 1.4
	// instead of 1.05). In that case, use the last release as a second reference.
	slow := now.EchoMicros > recorded[echoKey]*slowerMachine
	if slow {
		fmt.Printf("a TCP echo takes %.0f µs here but took %.0f µs on the recording machine; apparent regressions will be compared with "+
			"the last release\n",
			now.EchoMicros, recorded[echoKey])
	}
	var failed []error
	for _, r := range checks {
		limit := recorded[r.Name] * (1 + guardTolerance)
		for attempt := 1; ; attempt++ {
			worse, rounds, err := checkRow(r.Row, r.reference, r.brolga, o.Dir, limit)
			if err != nil {
				return err
			}
			fmt.Printf("%-18s %-42s ratios %.2f, recorded %.2f, limit %.2f: %d of %d worse\n",
				r.Name, r.Desc, rounds, recorded[r.Name], limit, worse, len(rounds))
			if worse < guardFailures {
				break
			}
			// For an absolute row, the baseline value is a few milliseconds or MiB and is dominated by noise.
			if slow || r.Absolute {
				before, err := lastRelease(r.durability)
				if err != nil {
					return err
				}
				const limit = 1 + guardTolerance
				if worse, rounds, err = checkRow(r.Row, before, r.brolga, o.Dir, limit); err != nil {
					return err
				}
				fmt.Printf("%-18s %-42s ratios %.2f, limit %.2f: %d of %d worse\n",
					r.Name, "… compared with the last release", rounds, limit, worse, len(rounds))
				if worse < guardFailures {
					break
				}
			}
			if attempt == guardAttempts {
				failed = append(failed, fmt.Errorf("%s (%s) is significantly slower than the recorded ratio", r.Name, r.Desc))
				break
			}
		}
	}
	if options.Selects(o.Flags.Args(), fsyncP99) {
		failed = append(failed, guardFsync(o))
	}
	return errors.Join(failed...)
}

// printBaseline prints baseline.json with the median ratios of the checks. Rows that are not selected keep their recorded ratios.
func printBaseline(checks []check, ratios map[string]float64, o *options.Common, c machine.Calibration) error {
	if o.Flags.NArg() == 0 { // otherwise, most rows are still from the earlier machine
		ratios = map[string]float64{echoKey: math.Round(c.EchoMicros)}
	}
	for _, r := range checks {
		res, err := r.Compare(r.reference, r.brolga, o.Dir, o.Pairs)
		if err != nil {
			return err
		}
		if res.Unsteady {
			fmt.Fprintf(os.Stderr, "%s: the machine's speed changed during the measurement\n", r.Name)
		}
		ratios[r.Name] = math.Round(100*res.Median(operation.RatioOf)) / 100
	}
	encoder := json.NewEncoder(os.Stdout)
	encoder.SetIndent("", "  ")
	return encoder.Encode(ratios)
}

// lastRelease builds the newest release in test/e2e/upgrade on first use.
func lastRelease(durability brokers.Durability) (brokers.Kind, error) {
	text, err := os.ReadFile("test/e2e/upgrade/releases.txt")
	if err != nil {
		return brokers.Kind{}, err
	}
	names := regexp.MustCompile(`(?m)^[^#\s]+`).FindAllString(string(text), -1)
	if len(names) == 0 {
		return brokers.Kind{}, errors.New("test/e2e/upgrade/releases.txt lists no release")
	}
	build := exec.Command("scripts/build-commit.sh", names[len(names)-1])
	build.Stderr = os.Stderr
	path, err := build.Output()
	return brokers.Brolga(strings.TrimSpace(string(path)), durability), err
}

// checkRow runs rounds of a row until the result is decided, and counts those above the limit. Unsteady rounds count too,
// because otherwise the guard could never fail on a noisy machine; guardAttempts compensates for the noise.
func checkRow(r operation.Row, a, b brokers.Kind, dir string, limit float64) (worse int, ratios []float64, err error) {
	for worse < guardFailures && len(ratios)-worse <= guardRounds-guardFailures {
		res, err := r.Compare(a, b, dir, guardPairs)
		if err != nil {
			return 0, nil, err
		}
		ratio := res.Median(operation.RatioOf)
		ratios = append(ratios, ratio)
		if ratio > limit {
			worse++
		}
	}
	return worse, ratios, nil
}
