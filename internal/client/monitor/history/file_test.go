package history

import (
	"bytes"
	"fmt"
	"hash/crc32"
	"log/slog"
	"os"
	"path/filepath"
	"reflect"
	"strings"
	"testing"
	"time"
)

var discard = slog.New(slog.DiscardHandler)

// fill adds samples and events to a store, and calls flush after each change.
func fill(s *Store, flush func() bool) {
	s.SetClusterID("one")
	for i := 1; i <= 4; i++ {
		s.AddSample(sample(5*i, []TopicValues{{"a1", float64(i), 1}, {"secret", 10, 1}}, GroupValues{"ag", "a1", 30_000, 1, 2}))
		flush()
		b := &Batch{At: at(5 * i)}
		b.AddGroup(MembersChanged, "ag", fmt.Sprint(i))
		b.AddEffect(Effect{Change: LeaderChanged, Topic: "a1", Sentence: fmt.Sprint(i)})
		s.AddBatch(b)
		flush()
	}
}

func contents(s *Store, v *Viewer) []any {
	return []any{s.Cluster(v, at(20), Retention), s.Groups(v, at(20), Retention, "ag"), s.Events(v, at(20), EventQuery{Limit: 99})}
}

func reopen(path string) *Store {
	s := New()
	s.Open(path, at(20), discard)
	return s
}

// writtenFile returns a store and its file, which was never closed, as after kill -9.
func writtenFile(t testing.TB) (*Store, *File, []byte) {
	s := New()
	f := s.Open(filepath.Join(t.TempDir(), "history"), at(0), discard)
	fill(s, f.flush)
	b, err := os.ReadFile(f.path)
	if err != nil {
		t.Fatal(err)
	}
	return s, f, b
}

func TestHistorySurvivesACrash(t *testing.T) {
	s, f, _ := writtenFile(t)
	loaded := reopen(f.path)
	for _, v := range []*Viewer{admin(), alice()} {
		if got, want := contents(loaded, v), contents(s, v); !reflect.DeepEqual(got, want) {
			t.Errorf("got\n%+v\nwant\n%+v", got, want)
		}
	}
	if info, _ := os.Stat(f.path); info.Mode().Perm() != 0o600 {
		t.Errorf("the file has mode %s", info.Mode())
	}
}

func TestHistoryOfAnotherClusterIsDiscarded(t *testing.T) {
	s, f, _ := writtenFile(t)
	s.SetClusterID("two")
	f.flush()
	if got, want := contents(reopen(f.path), admin()), contents(New(), admin()); !reflect.DeepEqual(got, want) {
		t.Errorf("got %+v", got)
	}
}

// Damage loses only the affected record, and never moves a value to another topic.
func TestDamagedRecordsAreSkipped(t *testing.T) {
	_, _, intact := writtenFile(t)
	for i := bytes.IndexByte(intact, '\n') + 1; i < len(intact); i += 7 {
		flipped := bytes.Clone(intact)
		flipped[i] ^= 1
		for _, damaged := range [][]byte{flipped, intact[:i]} {
			s := New()
			if _, err := s.decode(bytes.NewReader(damaged), at(20)); err != nil {
				t.Fatal(err)
			}
			h := s.Cluster(alice(), at(20), time.Hour)
			for j, rate := range h.RecordsIn {
				if want := float64(h.Times[j]-millis(epoch)) / 5000; rate != Unknown && rate != want {
					t.Fatalf("damage at byte %d: rate %d is %v, want %v or unknown", i, j, rate, want)
				}
				if len(damaged) == len(intact) && len(h.Times) < 2 {
					t.Fatalf("a flipped bit at byte %d leaves %d samples, want at least 2", i, len(h.Times))
				}
			}
		}
	}
}

func TestUnusableFileIsReplacedOrRetried(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "missing")
	path := filepath.Join(dir, "history")
	var log bytes.Buffer
	s := New()
	f := s.Open(path, at(0), slog.New(slog.NewTextHandler(&log, nil)))
	fill(s, f.flush)
	if _, err := os.Stat(dir); err == nil || strings.Count(log.String(), "\n") != 1 {
		t.Errorf("want no directory and one warning, got %v and\n%s", err, &log)
	}
	if err := os.Mkdir(dir, 0o700); err != nil {
		t.Fatal(err)
	}
	for range 2 { // first while writes are failing, then behind the writer's back
		if err := os.WriteFile(path, []byte("garbage"), 0o600); err != nil {
			t.Fatal(err)
		}
		if got := reopen(path).LastSample(); !got.IsZero() {
			t.Errorf("garbage contains a sample of %s", got)
		}
		if !f.flush() || !reflect.DeepEqual(contents(reopen(path), admin()), contents(s, admin())) {
			t.Error("the file was not rewritten")
		}
	}
}

func TestFileIsCompacted(t *testing.T) {
	s, f, _ := writtenFile(t)
	for i := range 100 { // each replaces the previous event, and takes 50 KB
		b := &Batch{At: at(20)}
		b.AddGroup(MembersChanged, "ag", strings.Repeat(fmt.Sprint(i%10), maxSentenceBytes))
		s.AddBatch(b)
		f.flush()
	}
	if info, err := os.Stat(f.path); err != nil || info.Size() > 2*minCompactBytes {
		t.Errorf("got %d bytes, error %v", info.Size(), err)
	}
}

// The fuzzer's lines get valid checksums, so that it reaches the code behind them.
func FuzzDecode(f *testing.F) {
	_, _, intact := writtenFile(f)
	var seed []byte
	for line := range bytes.Lines(intact) {
		seed = append(seed, line[len("01234567 "):]...)
	}
	f.Add(seed)
	f.Add([]byte(`{"header":{"version":1}}` + "\n" + `{"event":{"id":"1","at":1800000000000,"counts":{"t":null}}}`))
	f.Fuzz(func(t *testing.T, data []byte) {
		var file []byte
		for line := range bytes.SplitSeq(data, []byte("\n")) {
			file = fmt.Appendf(file, "%08x %s\n", crc32.ChecksumIEEE(line), line)
		}
		s := New()
		s.decode(bytes.NewReader(file), at(20))
		fill(s, func() bool { return true })
		contents(s, admin())
		if _, err := new(encoder).encode(new(bytes.Buffer), s.takeChanges(true)); err != nil {
			t.Error(err)
		}
	})
}
