//go:build integration

package models

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

var option = regexp.MustCompile(`WITHOUT_\w+`)

func TestModels(t *testing.T) {
	paths, err := filepath.Glob("../../../internal/broker/replica/models/*.pml")
	if err != nil || len(paths) == 0 {
		t.Fatalf("no models found: %v", err)
	}
	for _, path := range paths {
		model, err := os.ReadFile(path)
		if err != nil {
			t.Fatal(err)
		}
		t.Run(filepath.Base(path), func(t *testing.T) {
			t.Parallel()
			out := verify(t, model)
			// Spin reports no errors after an incomplete search too.
			if !strings.Contains(out, "errors: 0") || strings.Contains(out, "too small") || strings.Contains(out, "Search not completed") {
				t.Fatal(out)
			}
			t.Log(regexp.MustCompile(`\d\S* states, stored`).FindString(out))
		})
		rules := option.FindAllString(string(model), -1)
		slices.Sort(rules)
		for _, rule := range slices.Compact(rules) {
			t.Run(filepath.Base(path)+"/"+rule, func(t *testing.T) {
				t.Parallel()
				if out := verify(t, model, "-D"+rule); !strings.Contains(out, "pan:1: assertion violated") {
					t.Fatalf("there is no counterexample:\n%s", out)
				}
			})
		}
	}
}

// verify searches all states of a model, and returns the report.
func verify(t *testing.T, model []byte, options ...string) string {
	dir := t.TempDir()
	if err := os.WriteFile(filepath.Join(dir, "model.pml"), model, 0o644); err != nil {
		t.Fatal(err)
	}
	run := func(name string, args ...string) string {
		cmd := exec.CommandContext(t.Context(), name, args...)
		cmd.Dir = dir
		out, err := cmd.CombinedOutput()
		if err != nil {
			t.Fatalf("%s: %v (run make deps DEPS=spin)\n%s", name, err, out)
		}
		return string(out)
	}
	run("spin", append(options, "-a", "model.pml")...)
	run("gcc", "-O2", "-w", "-DSAFETY", "-DNOREDUCE", "-DMEMLIM=4096", "-o", "pan", "pan.c")
	return run("./pan", "-m100000", "-w25", "-E") // -E: a model may run out of steps
}
