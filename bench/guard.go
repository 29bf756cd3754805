package main

import (
	_ "embed"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"math"
	"os"
	"os/exec"
	"slices"
	"strings"
)

// baseline holds the ratios to the floor that were measured last when they
// changed for a reason; `bench guard -record` prints new ones.
//
//go:embed baseline.json
var baseline []byte

const (
	guardRounds    = 3
	guardPairs     = 1
	guardTolerance = 0.25
	guardFailures  = 2 // rounds that must be worse
	// slowerMachine is how much slower than the recorded machine one may be whose ratios
	// are compared with it.
	slowerMachine = 1.5
	// guardAttempts is how often a row must fail before it counts: what is slower
	// stays so, what the machine did to one series of rounds passes.
	guardAttempts = 3
)

// guarded are the rows that make bench-guard checks. Each is compared as a ratio to the floor in the
// same run, which hardly depends on the speed of the machine.
var guarded = []string{"a1", "a4", "a5", "a6", "b1", "b2", "d", "e1"}

// guard fails when a row got clearly worse than its baseline.
func guard(args []string) error {
	o := &options{flags: flag.NewFlagSet("guard", flag.ContinueOnError)}
	record := o.flags.Bool("record", false, "measure the guarded rows and print a new baseline.json")
	if err := o.parse(args); err != nil {
		return err
	}
	recorded := map[string]float64{}
	if err := json.Unmarshal(baseline, &recorded); err != nil {
		return fmt.Errorf("baseline.json: %w", err)
	}
	a, b, err := o.kinds()
	if err != nil {
		return err
	}
	now, err := calibrate()
	if err != nil {
		return err
	}
	if *record {
		return printBaseline(a, b, o, now)
	}
	// On a machine that is much slower the parts of the work have other shares, and the
	// same binary another ratio to the floor: 1.05 became 1.4. There the last release is a
	// second yardstick.
	slow := now.EchoMicros > recorded["echo"]*slowerMachine
	if slow {
		fmt.Printf("a TCP echo takes %.0f µs here and %.0f where the ratios were recorded: what looks worse is compared with the last release\n",
			now.EchoMicros, recorded["echo"])
	}
	var failed []error
	for _, r := range rows() {
		if !slices.Contains(guarded, r.name) {
			continue
		}
		limit := recorded[r.name] * (1 + guardTolerance)
		for attempt := 1; ; attempt++ {
			worse, rounds, err := r.guard(a, b, o.dir, limit)
			if err != nil {
				return err
			}
			fmt.Printf("%-4s %-42s ratios %.2f, recorded %.2f, limit %.2f: %d of %d worse\n",
				r.name, r.what, rounds, recorded[r.name], limit, worse, len(rounds))
			if worse < guardFailures {
				break
			}
			if slow {
				before, err := lastRelease()
				if err != nil {
					return err
				}
				const limit = 1 + guardTolerance
				if worse, rounds, err = r.guard(before, b, o.dir, limit); err != nil {
					return err
				}
				fmt.Printf("%-4s … to the last release %22s ratios %.2f, limit %.2f: %d of %d worse\n", r.name, "", rounds, limit, worse, len(rounds))
				if worse < guardFailures {
					break
				}
			}
			if attempt == guardAttempts {
				failed = append(failed, fmt.Errorf("%s (%s) is clearly slower than recorded", r.name, r.what))
				break
			}
		}
	}
	return errors.Join(failed...)
}

// printBaseline measures the guarded rows and prints their median ratios in the format of baseline.json.
func printBaseline(a, b kind, o *options, c calibration) error {
	ratios := map[string]float64{"echo": math.Round(c.EchoMicros)}
	for _, r := range rows() {
		if !slices.Contains(guarded, r.name) {
			continue
		}
		res, err := r.run(a, b, o.dir, o.pairs)
		if err != nil {
			return err
		}
		if res.unsteady {
			fmt.Fprintf(os.Stderr, "%s: the speed of the machine changed during the measurement\n", r.name)
		}
		ratios[r.name] = math.Round(100*res.median(ratioOf)) / 100
	}
	return json.NewEncoder(os.Stdout).Encode(ratios)
}

// lastRelease builds the newest release in test/upgrade, once.
func lastRelease() (kind, error) {
	text, err := os.ReadFile("test/upgrade/releases.txt")
	if err != nil {
		return kind{}, err
	}
	names := strings.Fields(string(text))
	build := exec.Command("scripts/build-commit.sh", names[len(names)-1])
	build.Stderr = os.Stderr
	path, err := build.Output()
	return brolgaKind(strings.TrimSpace(string(path))), err
}

// guard runs the rounds of a row, as many as it takes to decide, and counts those that are
// above the limit. Rounds on an unsteady machine count too, or the guard could not fail there;
// guardAttempts absorbs the noise.
func (r row) guard(a, b kind, dir string, limit float64) (worse int, ratios []float64, err error) {
	for worse < guardFailures && len(ratios)-worse <= guardRounds-guardFailures {
		res, err := r.run(a, b, dir, guardPairs)
		if err != nil {
			return 0, nil, err
		}
		ratio := res.median(ratioOf)
		ratios = append(ratios, ratio)
		// The yardstick of an absolute row is a few milliseconds or MiB, whose noise
		// is as large as itself: such a row is only worse beyond its goal.
		harmless := r.absolute && res.median(brolgaOf) <= r.goal
		if ratio > limit && !harmless {
			worse++
		}
	}
	return worse, ratios, nil
}
