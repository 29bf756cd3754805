package damage

import (
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"regexp"
	"strings"

	"github.com/brolga-io/brolga/internal/model/batch"
)

// directory is the data directory of a stopped broker.
type directory struct {
	path string
	rng  *rand.Rand
}

const quorumName = "__cluster_metadata-0"

var partitionName = regexp.MustCompile(`^[a-zA-Z0-9._-]+-[0-9]+$`)

// files returns the files in partition directories that match a pattern, sorted by name. It omits the metadata log, and
// also empty files, which most kinds of damage do not apply to.
func (d *directory) files(pattern string) ([]string, error) {
	all, err := filepath.Glob(filepath.Join(d.path, "*", pattern))
	if err != nil {
		return nil, err
	}
	var of []string
	for _, name := range all {
		dir := filepath.Base(filepath.Dir(name))
		if partitionName.MatchString(dir) && dir != quorumName {
			of = append(of, name)
		}
	}
	return of, nil
}

// pick returns a random name.
func (d *directory) pick(names []string) (string, error) {
	if len(names) == 0 {
		return "", ErrNothing
	}
	return names[d.rng.IntN(len(names))], nil
}

// relative returns a file's path relative to the data directory.
func (d *directory) relative(name string) string {
	rel, err := filepath.Rel(d.path, name)
	if err != nil {
		return name
	}
	return rel
}

// locatedBatch is a batch and its position in the file.
type locatedBatch struct {
	pos    int64
	header batch.Header
	raw    []byte
}

// readBatches returns the batches of a segment that precede the first incomplete batch.
func readBatches(name string) ([]locatedBatch, error) {
	b, err := os.ReadFile(name)
	if err != nil {
		return nil, err
	}
	var all []locatedBatch
	for pos := int64(0); len(b) > 0; {
		h, raw, rest, err := batch.Next(b)
		if err != nil {
			break
		}
		all = append(all, locatedBatch{pos, h, raw})
		pos, b = pos+int64(len(raw)), rest
	}
	return all, nil
}

// withBatches returns the non-empty segments among names, and the batches of each.
func withBatches(names []string) ([]string, map[string][]locatedBatch, error) {
	var some []string
	batches := map[string][]locatedBatch{}
	for _, name := range names {
		all, err := readBatches(name)
		if err != nil {
			return nil, nil, err
		}
		if len(all) > 0 {
			some = append(some, name)
			batches[name] = all
		}
	}
	return some, batches, nil
}

// active returns the newest segment of each partition.
func active(logs []string) []string {
	newest := map[string]string{}
	var dirs []string
	for _, name := range logs {
		dir := filepath.Dir(name)
		if _, ok := newest[dir]; !ok {
			dirs = append(dirs, dir)
		}
		newest[dir] = max(newest[dir], name)
	}
	var all []string
	for _, dir := range dirs {
		all = append(all, newest[dir])
	}
	return all
}

func (d *directory) random(n int) []byte {
	b := make([]byte, n)
	for i := range b {
		b[i] = byte(d.rng.Uint32())
	}
	return b
}

func (p locatedBatch) String() string {
	return fmt.Sprintf("the batch at offsets %d-%d", p.header.BaseOffset, p.header.LastOffset())
}

// rewrite overwrites part of a file.
func rewrite(name string, b []byte, at int64) error {
	f, err := os.OpenFile(name, os.O_WRONLY, 0)
	if err != nil {
		return err
	}
	if _, err := f.WriteAt(b, at); err != nil {
		_ = f.Close() // report the write error instead
		return err
	}
	return f.Close()
}

// isTemporary reports whether a file is left over from an atomic replacement.
func isTemporary(name string) bool {
	return strings.HasSuffix(name, ".tmp") || strings.HasSuffix(name, ".deleted")
}
