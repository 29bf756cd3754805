package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"time"
)

// keyTable lists the tests of configuration keys other than the subtests of everyKey, one
// "KEY PACKAGE TEST" per line.
const keyTable = "internal/broker/node/testdata/key_tests.txt"

// everyKey is the test that has one subtest per configuration key, named after the key.
var everyKey = target{pkg: "./internal/broker/node", name: "TestEveryKey"}

// ignoreKey makes package config ignore the static and dynamic values of the key in
// BROLGA_IGNORE_KEY, with or without a listener prefix. Static values are validated first, unless
// BROLGA_IGNORE_INVALID is set.
var ignoreKey = mutant{edits: []edit{
	{"internal/model/config/static.go", `"slices"`, `"os"; "slices"`},
	{"internal/model/config/static.go", "merged, err := merged.Resolve(from)", `
	if os.Getenv("BROLGA_IGNORE_INVALID") == "" {
		if _, err := loadMerged(maps.Clone(merged), from); err != nil {
			return nil, err
		}
	}
	if ignoredKey == "log.dirs" {
		merged["log.dir"] = os.TempDir() + "/kafka-logs" // the real default may belong to a real broker
	}
	return loadMerged(withoutIgnoredKey(merged), from)
}

var ignoredKey = os.Getenv("BROLGA_IGNORE_KEY")

func withoutIgnoredKey(all map[string]string) map[string]string {
	all = maps.Clone(all)
	maps.DeleteFunc(all, func(name, _ string) bool {
		_, _, base := SplitListenerPrefix(name)
		return base == ignoredKey
	})
	return all
}

func loadMerged(merged Properties, from Sources) (*Static, error) {
	merged, err := merged.Resolve(from)`},
	{"internal/model/config/effective.go", "{e.PerBroker, Source", "{withoutIgnoredKey(e.PerBroker), Source"},
	{"internal/model/config/effective.go", "{e.Cluster, Source", "{withoutIgnoredKey(e.Cluster), Source"},
}}

// keyTest is a test that must fail when a key is ignored.
type keyTest struct {
	key  string
	test target
}

// runKeys checks the tests of the named configuration keys, or of all, and prints the result of
// each and a total. It returns an error unless each test fails when its key is ignored.
func runKeys(ctx context.Context, root string, keys []string, out io.Writer) error {
	root, err := filepath.Abs(root)
	if err != nil {
		return err
	}
	dir, err := os.MkdirTemp("", "mutant-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(dir)
	r := keyRunner{root: root, dir: dir}
	start := time.Now()
	tests, err := r.prepare(ctx, keys)
	if err != nil {
		return err
	}
	var (
		running sync.WaitGroup
		slots   = make(chan struct{}, 8) // many failing tests only wait for a timeout
		mu      sync.Mutex
		counts  = map[string]int{}
	)
	for _, t := range tests {
		slots <- struct{}{}
		running.Go(func() {
			defer func() { <-slots }()
			result, err := r.check(ctx, t)
			mu.Lock()
			defer mu.Unlock()
			counts[result]++
			fmt.Fprintf(out, "%-9s %s: %s %s\n", result, t.key, t.test.pkg, t.test.name)
			if err != nil {
				fmt.Fprintln(out, err)
			}
		})
	}
	running.Wait()
	fmt.Fprintf(out, "%d key tests: %d caught, %d validated only, %d survived, %d errors in %v\n", len(tests),
		counts["caught"], counts["validated"], counts["SURVIVED"], counts["ERROR"], time.Since(start).Round(time.Second))
	if missed := counts["SURVIVED"] + counts["ERROR"]; missed > 0 {
		return fmt.Errorf("%d of %d tests do not detect that their key is ignored", missed, len(tests))
	}
	return nil
}

// keyRunner runs test binaries that were built with ignoreKey. They are in dir.
type keyRunner struct{ root, dir string }

// prepare builds the test binaries and returns the tests of the given keys, or of all.
func (r keyRunner) prepare(ctx context.Context, keys []string) ([]keyTest, error) {
	table, err := os.ReadFile(filepath.Join(r.root, keyTable))
	if err != nil {
		return nil, err
	}
	overlay, err := runner{root: r.root}.writeOverlay(r.dir, ignoreKey)
	if err != nil {
		return nil, err
	}
	var tests []keyTest
	args := []string{"test", "-c", "-vet=off", "-overlay", overlay, "-o", r.dir, everyKey.pkg}
	for line := range strings.Lines(string(table)) {
		if f := strings.Fields(line); len(f) == 3 && f[0] != "#" && (len(keys) == 0 || slices.Contains(keys, f[0])) {
			tests = append(tests, keyTest{f[0], target{pkg: f[1], name: f[2]}})
			args = append(args, f[1])
		}
	}
	build := exec.CommandContext(ctx, "go", args...)
	build.Dir = r.root
	if output, err := build.CombinedOutput(); err != nil {
		return nil, fmt.Errorf("failed to build the tests: %w\n%s", err, output)
	}
	output, err := r.baseline(ctx, everyKey)
	if err != nil {
		return nil, err
	}
	passing := map[target]bool{}
	for _, t := range tests {
		if !passing[t.test] {
			if _, err := r.baseline(ctx, t.test); err != nil {
				return nil, err
			}
			passing[t.test] = true
		}
	}
	for _, m := range regexp.MustCompile(`--- PASS: (`+everyKey.name+`/(\S+))`).FindAllStringSubmatch(output, -1) {
		if len(keys) == 0 || slices.Contains(keys, m[2]) {
			tests = append(tests, keyTest{m[2], target{pkg: everyKey.pkg, name: m[1]}})
		}
	}
	for _, key := range keys {
		if !slices.ContainsFunc(tests, func(t keyTest) bool { return t.key == key }) {
			return nil, fmt.Errorf("%s has no test", key)
		}
	}
	slices.SortStableFunc(tests, func(a, b keyTest) int { return strings.Compare(a.key, b.key) })
	return tests, nil
}

// baseline returns the output of a test, and an error unless it passes while no key is ignored.
func (r keyRunner) baseline(ctx context.Context, t target) (string, error) {
	passed, output, err := r.run(ctx, t)
	if err == nil && !passed {
		err = fmt.Errorf("the test fails\n%s", output)
	}
	if err != nil {
		return "", fmt.Errorf("%s %s without an ignored key: %w", t.pkg, t.name, err)
	}
	return output, nil
}

// check returns "caught" if the test fails when a valid value is ignored, "validated" if it fails
// only when invalid values are ignored too, and otherwise "SURVIVED" or "ERROR".
func (r keyRunner) check(ctx context.Context, t keyTest) (string, error) {
	for _, mode := range []struct{ result, ignoreInvalid string }{{"caught", ""}, {"validated", "1"}} {
		passed, _, err := r.run(ctx, t.test, "BROLGA_IGNORE_KEY="+t.key, "BROLGA_IGNORE_INVALID="+mode.ignoreInvalid)
		if err != nil {
			return "ERROR", err
		}
		if !passed {
			return mode.result, nil
		}
	}
	return "SURVIVED", nil
}

// run runs one test with additional environment variables. It returns an error if the run shows
// neither that the test passes nor that it fails.
func (r keyRunner) run(ctx context.Context, t target, env ...string) (passed bool, output string, err error) {
	binary := filepath.Join(r.dir, filepath.Base(t.pkg)+".test")
	cmd := exec.CommandContext(ctx, binary, "-test.v", "-test.timeout", testTimeout, "-test.run", t.pattern())
	cmd.Dir = filepath.Join(r.root, t.pkg)
	cmd.Env = append(append(cmd.Environ(), "TMPDIR="+r.dir), env...)
	b, err := cmd.CombinedOutput()
	switch output = string(b); {
	case err == nil && strings.Contains(output, "--- PASS: "+t.name+" "):
		return true, output, nil
	case strings.Contains(output, "--- FAIL: "+t.name+" "):
		return false, output, nil
	}
	return false, output, errors.Join(fmt.Errorf("the test neither passed nor failed\n%s", output), err)
}
