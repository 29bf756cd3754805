package store

import (
	"crypto/md5"
	"encoding/json"
	"fmt"
	"runtime"
	"slices"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kgo"
	"pgregory.net/rapid"

	"github.com/brolga-io/brolga/internal/client/schema"
)

func TestGUIDFollowsConfluentsDerivation(t *testing.T) {
	c := Content{
		Text: `"int"`, References: []Reference{{"n", "s", 258}},
		Metadata: &Metadata{
			Tags: map[string][]string{"p": {"y", "x"}}, Properties: map[string]string{"b": "2", "a": "1"}, Sensitive: []string{"b"},
		},
		RuleSet: &RuleSet{DomainRules: []Rule{{Name: "r", Kind: "CONDITION", Mode: "WRITE", Type: "CEL", Expr: "e", Disabled: true}}},
	}
	want := GUID(md5.Sum([]byte("\"int\"ns\x00\x00\x01\x02\x01pxya1b2b\x01rCONDITIONWRITECELe\x01")))
	s := New()
	s.Apply(toLog(s.Register("s", 1, 1, c)))
	if got := c.GUID(); got != want {
		t.Errorf("GUID is %v, want %v", got, want)
	}
	if got := s.Version("s", 1).GUID; got != want {
		t.Errorf("GUID after loading is %v, want %v", got, want)
	}
	if got, _ := ParseGUID(want.String()); got != want {
		t.Errorf("parsed GUID is %v, want %v", got, want)
	}
}

func toLog(records Records) (log []*kgo.Record) {
	for _, r := range records {
		log = append(log, &kgo.Record{Key: r.Key, Value: r.Value})
	}
	return log
}

// compact keeps the last record of each key, unless that is a tombstone.
func compact(log []*kgo.Record) (kept []*kgo.Record) {
	for i, r := range log {
		if r.Value != nil && !slices.ContainsFunc(log[i+1:], func(later *kgo.Record) bool { return string(later.Key) == string(r.Key) }) {
			kept = append(kept, r)
		}
	}
	return kept
}

func (s *Store) dump() string {
	var b strings.Builder
	for _, subject := range s.Subjects() {
		for _, v := range s.Versions(subject) {
			fmt.Fprintln(&b, v.Subject, v.Number, v.ID, v.Deleted, v.Text(), len(s.ByID(ContextOf(subject), v.ID)))
		}
	}
	fmt.Fprintln(&b, s.MaxID("."), s.MaxID(".c"))
	return b.String()
}

func TestCompactionDoesNotChangeTheState(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		s := New()
		var log []*kgo.Record
		for range rapid.IntRange(1, 40).Draw(t, "steps") {
			subject := rapid.SampledFrom([]string{"a", "<é\u2028>", ":.c:a"}).Draw(t, "subject")
			versions := s.Versions(subject)
			var records Records
			switch op := rapid.IntRange(0, 5).Draw(t, "op"); {
			case op < 2 || len(versions) == 0:
				number, id := int32(1), s.MaxID(ContextOf(subject))+1
				if len(versions) > 0 {
					number = versions[len(versions)-1].Number + 1
				}
				if op == 1 && len(s.ByID(ContextOf(subject), id-1)) > 0 {
					id--
				}
				records = s.Register(subject, number, id, Content{Type: schema.Avro, Text: fmt.Sprint("\"\n", id)})
			case op == 2:
				records = s.SoftDelete(rapid.SampledFrom(versions).Draw(t, "version"))
			case op == 3:
				records = s.SoftDeleteSubject(versions[len(versions)-1])
			case op == 4:
				records = s.Purge(rapid.SampledFrom(versions).Draw(t, "version"))
			default:
				records = s.Purge(versions...)
			}
			s.Apply(toLog(records))
			log = append(log, toLog(records)...)
		}
		restarted := New()
		restarted.Apply(compact(log))
		if restarted.dump() != s.dump() {
			t.Fatalf("before compaction:\n%safter:\n%s", s.dump(), restarted.dump())
		}
	})
}

func FuzzApply(f *testing.F) {
	const key = `{"keytype":"SCHEMA","subject":"s","version":1,"magic":1}`
	f.Add(key, `{"id":1,"schema":"\"int\"","references":[{"name":"n","subject":"s","version":1}],"md5":"AA=="}`, key, "")
	f.Add(key, `{"id":1,"schema":"x","deleted":true}`, `{"keytype":"CLEAR_SUBJECT"}`, "{}")
	f.Add(key, `{"id":1,"schema":"x"}`, `{"keytype":"DELETE_SUBJECT","subject":"s"}`, `{"version":1}`)
	f.Add(`{"keytype":"CONFIG"}`, `{"alias":"a"}`, `{"keytype":"NOOP","context":".","id":3}`, strings.Repeat("[", 20_000))
	f.Fuzz(func(t *testing.T, key1, value1, key2, value2 string) {
		s := New()
		for _, pair := range [][2]string{{key1, value1}, {key2, value2}, {key1, value2}, {key2, value1}} {
			r := &kgo.Record{Key: []byte(pair[0])}
			if pair[1] != "" {
				r.Value = []byte(pair[1])
			}
			s.Apply([]*kgo.Record{r})
		}
		s.Apply(toLog(s.Repairs()))
		for _, subject := range s.Subjects() {
			v := s.Versions(subject)[0]
			if !json.Valid([]byte(v.Literal)) {
				t.Errorf("a response would contain %s", v.Literal)
			}
			s.Apply(toLog(s.SoftDelete(v)))
			if s.Apply(toLog(s.Purge(s.Versions(subject)...))); len(s.Versions(subject)) > 0 {
				t.Errorf("subject %q cannot be deleted", subject)
			}
		}
	})
}

func TestSizeCoversTheHeap(t *testing.T) {
	metadata := &Metadata{Tags: map[string][]string{}}
	for i := range 100 {
		metadata.Tags[fmt.Sprint(i)] = []string{}
	}
	heap := func() int64 {
		var stats runtime.MemStats
		runtime.GC()
		runtime.ReadMemStats(&stats)
		return int64(stats.HeapAlloc)
	}
	for name, change := range map[string]func(s *Store, subject string, id int32) Records{
		"metadata": func(s *Store, subject string, id int32) Records {
			return s.Register(subject, 1, id, Content{Metadata: metadata})
		},
		"contexts": func(s *Store, subject string, id int32) Records {
			return s.Register(":."+subject+":s", 1, id, Content{})
		},
		"references": func(s *Store, subject string, id int32) Records {
			return s.Register(subject, 1, id, Content{Text: subject, References: []Reference{{"a", "a", id}, {"b", "b", id}, {"c", "c", id}}})
		},
		"modes":       func(s *Store, subject string, _ int32) Records { return s.SetMode(subject, "READONLY") },
		"retired IDs": func(s *Store, _ string, id int32) Records { return s.retire(".", id, GUID{}) },
		"configurations": func(s *Store, subject string, _ int32) Records {
			records, _ := s.UpdateConfig(subject, Fields{"defaultMetadata": Marshal(metadata)})
			return records
		},
	} {
		before, s := heap(), New()
		for id := range int32(1000) {
			s.Apply(toLog(OwnedBy("User:a", change(s, fmt.Sprint(id), id))))
		}
		retained := heap() - before
		_, size := s.Size()
		if retained > size || size > 4*retained {
			t.Errorf("%s: %d bytes are counted, want 1 to 4 times the %d that are retained", name, size, retained)
		}
		if got := s.UsageOf("User:a").Bytes; got != size {
			t.Errorf("%s: got %d bytes for the owner, want %d", name, got, size)
		}
	}
}
