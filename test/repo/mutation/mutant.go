package main

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
)

// mutantDir holds the mutant files, relative to the root of the repository.
const mutantDir = "test/repo/mutation/testdata"

// mutant is a deliberate bug and the test that must catch it.
type mutant struct {
	name  string
	bug   string
	test  target
	edits []edit
}

// target identifies one test or subtest.
type target struct {
	pkg  string // such as ./internal/model/auth
	name string // such as TestPlain or TestPlain/empty_name
	tags string // comma-separated build tags
}

// edit replaces the only occurrence of old in a file.
type edit struct{ file, old, new string }

// load reads the named mutants, or all of them if names is empty.
func load(root string, names []string) ([]mutant, error) {
	dir := filepath.Join(root, mutantDir)
	if len(names) == 0 {
		entries, err := os.ReadDir(dir)
		if err != nil {
			return nil, err
		}
		for _, e := range entries {
			names = append(names, strings.TrimSuffix(e.Name(), ".txt"))
		}
	}
	if len(names) == 0 {
		return nil, fmt.Errorf("no mutants in %s", dir)
	}
	var mutants []mutant
	for _, name := range names {
		text, err := os.ReadFile(filepath.Join(dir, name+".txt"))
		if err != nil {
			return nil, err
		}
		m, err := parse(name, string(text))
		if err != nil {
			return nil, fmt.Errorf("mutant %s: %w", name, err)
		}
		mutants = append(mutants, m)
	}
	return mutants, nil
}

var sectionMarker = regexp.MustCompile(`(?m)^-- (.+) --$\n?`)

// parse parses a mutant file. The package comment describes the format.
func parse(name, text string) (mutant, error) {
	m := mutant{name: name}
	bodies := sectionMarker.Split(text, -1)
	var file string
	for line := range strings.Lines(bodies[0]) {
		switch key, value, _ := strings.Cut(strings.TrimSpace(line), ": "); key {
		case "":
		case "bug":
			m.bug = value
		case "file":
			file = value
		case "test":
			m.test.pkg, m.test.name, _ = strings.Cut(value, " ")
		case "tags":
			m.test.tags = value
		default:
			return m, fmt.Errorf("unknown header %q", key)
		}
	}
	if m.bug == "" || file == "" || m.test.name == "" {
		return m, errors.New(`the headers "bug: TEXT", "file: PATH" and "test: PACKAGE NAME" are required`)
	}
	var old string // set between an old section and its new section
	for i, marker := range sectionMarker.FindAllStringSubmatch(text, -1) {
		body := strings.TrimSuffix(bodies[i+1], "\n")
		path, isFile := strings.CutPrefix(marker[1], "file: ")
		switch {
		case old == "" && isFile && body == "":
			file = path
		case old == "" && marker[1] == "old" && body != "":
			old = body
		case old != "" && marker[1] == "new":
			m.edits = append(m.edits, edit{file, old, body})
			old = ""
		default:
			return m, fmt.Errorf("section %d (%s) is unknown, misplaced or empty", i+1, marker[1])
		}
	}
	if old != "" || len(m.edits) == 0 {
		return m, errors.New("want one or more pairs of old and new sections")
	}
	return m, nil
}

// apply returns the mutated content of each file that m changes, by path relative to root.
func (m mutant) apply(root string) (map[string]string, error) {
	files := map[string]string{}
	for _, e := range m.edits {
		text, ok := files[e.file]
		if !ok {
			b, err := os.ReadFile(filepath.Join(root, e.file))
			if err != nil {
				return nil, err
			}
			text = string(b)
		}
		if n := strings.Count(text, e.old); n != 1 {
			return nil, fmt.Errorf("%s contains %q %d times, want once", e.file, e.old, n)
		}
		files[e.file] = strings.Replace(text, e.old, e.new, 1)
	}
	return files, nil
}
