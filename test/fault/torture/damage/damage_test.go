package damage

import (
	"errors"
	"io/fs"
	"maps"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/brolga-io/brolga/internal/model/batch"
)

// example creates a data directory with all types of files that can be damaged.
func example(t *testing.T) string {
	t.Helper()
	dir := filepath.Join(t.TempDir(), "data")
	for _, p := range []string{"a-0", "a-1", quorumName} {
		for segment, base := range []int64{0, 30} {
			name := filepath.Join(dir, p, []string{"00000000000000000000", "00000000000000000030"}[segment])
			put(t, name+".log", batches(base, 10))
			for _, suffix := range []string{".index", ".timeindex", ".txnindex", ".snapshot"} {
				put(t, name+suffix, []byte("some bytes of an auxiliary file"))
			}
		}
		put(t, filepath.Join(dir, p, "leader-epoch-checkpoint"), []byte("0\n1\n3 0\n"))
		put(t, filepath.Join(dir, p, "partition.metadata"), []byte("version: 0\ntopic_id: x\n"))
	}
	put(t, filepath.Join(dir, quorumName, "raft-state"), []byte("promises"))
	put(t, filepath.Join(dir, quorumName, "00000000000000000020-0000000003.checkpoint"), []byte("a snapshot"))
	for _, p := range fileTypes() {
		if p.top != "" {
			put(t, filepath.Join(dir, p.top), []byte("0\n1\na 0 12\n"))
		}
	}
	put(t, filepath.Join(dir, "meta.properties"), []byte("version=1\n"))
	return dir
}

func put(t *testing.T, name string, b []byte) {
	t.Helper()
	if err := os.MkdirAll(filepath.Dir(name), 0o755); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(name, b, 0o644); err != nil {
		t.Fatal(err)
	}
}

// batches returns n batches with three records each.
func batches(base int64, n int) []byte {
	var b []byte
	for range n {
		opts := batch.NoProducer()
		opts.BaseOffset, opts.LeaderEpoch = base, 3
		one := batch.NewBuilder(opts)
		for range 3 {
			one.Append(1, nil, []byte("value"))
			base++
		}
		b = one.Build(b)
	}
	return b
}

// content returns the content of all files in a directory.
func content(t *testing.T, dir string) map[string]string {
	t.Helper()
	all := map[string]string{}
	err := filepath.WalkDir(dir, func(name string, e fs.DirEntry, err error) error {
		if err != nil || e.IsDir() {
			return err
		}
		b, err := os.ReadFile(name)
		all[strings.TrimPrefix(name, dir)] = string(b)
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	return all
}

// TestApplyAndRestore verifies that each kind changes files deterministically and describes the change, that
// only the quorum kinds touch the metadata log, and that Restore undoes the damage.
func TestApplyAndRestore(t *testing.T) {
	dir := example(t)
	if err := Save(dir); err != nil {
		t.Fatal(err)
	}
	before := content(t, dir)
	for _, k := range Kinds() {
		for seed := range uint64(2) {
			if k == "rollback" {
				put(t, filepath.Join(dir, "a-0", "00000000000000000090.log"), batches(90, 1))
			}
			what, err := Apply(dir, k, rand.New(rand.NewPCG(seed, 0)))
			if err != nil || what == "" {
				t.Fatalf("%s: %q, %v", k, what, err)
			}
			after := content(t, dir)
			if maps.Equal(before, after) != (k == "rollback") {
				t.Errorf("%s: %s; files unchanged: %v", k, what, k != "rollback")
			}
			if k.Family() != Quorum && k.Family() != Identity && k != "wiped" {
				for name := range before {
					if strings.Contains(name, quorumName) && before[name] != after[name] {
						t.Errorf("%s: %s, and changed %s", k, what, name)
					}
				}
			}
			if err := Restore(dir); err != nil {
				t.Fatal(err)
			}
			again, err := Apply(dir, k, rand.New(rand.NewPCG(seed, 0)))
			if err != nil || again != what {
				t.Errorf("%s: second run returned %q, %v; want %q", k, again, err, what)
			} else if !maps.Equal(content(t, dir), after) {
				t.Errorf("%s: second run left other files than the first", k)
			}
			if err := Restore(dir); err != nil {
				t.Fatal(err)
			}
			if !maps.Equal(content(t, dir), before) {
				t.Fatalf("Restore did not undo %s", k)
			}
		}
	}
}

// TestNothingToDamage verifies that no kind applies to an empty directory.
func TestNothingToDamage(t *testing.T) {
	for _, k := range Kinds() {
		if what, err := Apply(t.TempDir(), k, rand.New(rand.NewPCG(1, 0))); !errors.Is(err, ErrNothing) {
			t.Errorf("%s: %q, %v", k, what, err)
		}
	}
	if _, err := Apply(filepath.Join(t.TempDir(), "none"), "tail-cut", rand.New(rand.NewPCG(1, 0))); err == nil {
		t.Error("got no error for a missing directory")
	}
	if _, err := Apply(t.TempDir(), "no such kind", rand.New(rand.NewPCG(1, 0))); err == nil {
		t.Error("got no error for an unknown kind")
	}
}

// TestTable verifies that kind names are unique and that no family is empty.
func TestTable(t *testing.T) {
	seen := map[Kind]bool{}
	for _, k := range Kinds() {
		if seen[k] {
			t.Errorf("%s is duplicated", k)
		}
		if k.Family() == "" {
			t.Errorf("%s lacks a family", k)
		}
		if k.Promise() == "" {
			t.Errorf("%s lacks a promise", k)
		}
		seen[k] = true
	}
	for _, f := range []Family{Tail, Auxiliary, Flip, Loss, Identity, Quorum} {
		if len(InFamily(f)) == 0 {
			t.Errorf("family %s has no kinds", f)
		}
	}
}

// TestTailDamagePreservesEarlierBatches verifies that tail damage affects only the active segment and preserves all batches but the
// last.
func TestTailDamagePreservesEarlierBatches(t *testing.T) {
	for _, k := range InFamily(Tail) {
		dir := example(t)
		if _, err := Apply(dir, k, rand.New(rand.NewPCG(7, 0))); err != nil {
			t.Fatal(err)
		}
		for _, p := range []string{"a-0", "a-1"} {
			old, err := readBatches(filepath.Join(dir, p, "00000000000000000000.log"))
			if err != nil || len(old) != 10 {
				t.Errorf("%s: %d batches in the previous segment, %v", k, len(old), err)
			}
			last, err := readBatches(filepath.Join(dir, p, "00000000000000000030.log"))
			if err != nil || len(last) < 9 {
				t.Errorf("%s: %d batches in the active segment, %v", k, len(last), err)
			}
		}
	}
}
