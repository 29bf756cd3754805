package main

import (
	"context"
	"encoding/json"
	"flag"
	"fmt"
	"io"
	"os"
	"os/signal"
	"path/filepath"
	"strconv"
	"time"
)

func main() {
	keys := flag.Bool("keys", false, "ignore configuration keys instead of applying mutants")
	flag.Parse()
	check := run
	if *keys {
		check = runKeys
	}
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt)
	err := check(ctx, ".", flag.Args(), os.Stdout)
	stop()
	if err != nil {
		fmt.Fprintln(os.Stderr, "mutation:", err)
		os.Exit(1)
	}
}

// run checks the named mutants, or all, and prints the result of each and a total. It returns an
// error unless all are caught.
func run(ctx context.Context, root string, names []string, out io.Writer) error {
	root, err := filepath.Abs(root)
	if err != nil {
		return err
	}
	mutants, err := load(root, names)
	if err != nil {
		return err
	}
	r := runner{root: root, baselines: map[target]error{}}
	start := time.Now()
	var caught, survived, failed int
	for _, m := range mutants {
		if ctx.Err() != nil {
			return ctx.Err()
		}
		begin := time.Now()
		ok, err := r.check(ctx, m)
		switch {
		case err != nil:
			failed++
			fmt.Fprintf(out, "ERROR    %s: %s %s: %v\n", m.name, m.test.pkg, m.test.name, err)
		case ok:
			caught++
			fmt.Fprintf(out, "caught   %s: %s %s (%.1fs)\n", m.name, m.test.pkg, m.test.name, time.Since(begin).Seconds())
		default:
			survived++
			fmt.Fprintf(out, "SURVIVED %s: %s %s passes with this bug: %s\n", m.name, m.test.pkg, m.test.name, m.bug)
		}
	}
	fmt.Fprintf(out, "%d mutants: %d caught, %d survived, %d errors in %v\n",
		len(mutants), caught, survived, failed, time.Since(start).Round(time.Second))
	if caught != len(mutants) {
		return fmt.Errorf("%d of %d mutants were not caught", len(mutants)-caught, len(mutants))
	}
	return nil
}

// runner checks mutants against the module at root, an absolute path.
type runner struct {
	root      string
	baselines map[target]error // the result of each test that has run without a mutant
}

// check reports whether the test of m catches it.
func (r runner) check(ctx context.Context, m mutant) (caught bool, err error) {
	dir, err := os.MkdirTemp("", "mutant-")
	if err != nil {
		return false, err
	}
	defer os.RemoveAll(dir)
	overlay, err := r.writeOverlay(dir, m)
	if err != nil {
		return false, err
	}
	if err := r.baseline(ctx, m.test); err != nil {
		return false, fmt.Errorf("without the mutant, %w", err)
	}
	passed, output, err := goTest(ctx, r.root, m.test, overlay)
	if err != nil {
		return false, fmt.Errorf("%w\n%s", err, output)
	}
	return !passed, nil
}

// baseline returns an error unless the test passes on the unchanged code. Each test runs once.
func (r runner) baseline(ctx context.Context, t target) error {
	if err, ok := r.baselines[t]; ok {
		return err
	}
	passed, output, err := goTest(ctx, r.root, t, "")
	if err != nil {
		err = fmt.Errorf("%w\n%s", err, output)
	} else if !passed {
		err = fmt.Errorf("the test fails\n%s", output)
	}
	r.baselines[t] = err
	return err
}

// writeOverlay writes the mutated files to dir and returns the path of an overlay file for them.
func (r runner) writeOverlay(dir string, m mutant) (string, error) {
	files, err := m.apply(r.root)
	if err != nil {
		return "", err
	}
	replace := map[string]string{}
	for file, text := range files {
		path := filepath.Join(dir, strconv.Itoa(len(replace))+"-"+filepath.Base(file))
		if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
			return "", err
		}
		replace[filepath.Join(r.root, file)] = path
	}
	b, err := json.Marshal(map[string]any{"Replace": replace})
	if err != nil {
		return "", err
	}
	overlay := filepath.Join(dir, "overlay.json")
	return overlay, os.WriteFile(overlay, b, 0o600)
}
