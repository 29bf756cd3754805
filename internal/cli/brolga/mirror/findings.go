package mirror

import (
	"cmp"
	"slices"
	"strings"
	"sync"

	"github.com/brolga-io/brolga/internal/cli/process"
)

// severity classifies a finding. assess reports blockers and warnings, and verify differences and incomplete comparisons.
type severity string

const (
	blocker    severity = "blocker"
	warning    severity = "warning"
	difference severity = "difference"
	incomplete severity = "incomplete"
	note       severity = "note"
)

// finding is an entry in the report of assess or verify.
type finding struct {
	Severity severity `json:"severity"`
	Subject  string   `json:"subject"`
	Summary  string   `json:"summary"`
	Remedy   string   `json:"remedy,omitempty"`
}

// findings collects a report. It is safe for concurrent use.
type findings struct {
	mu  sync.Mutex
	all []finding
}

func (f *findings) add(s severity, subject, summary, remedy string) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.all = append(f.all, finding{s, subject, summary, remedy})
}

// addList adds a finding that ends with a list of names, unless there are none.
func (f *findings) addList(s severity, subject, intro string, names []string, remedy string) {
	if len(names) > 0 {
		f.add(s, subject, intro+strings.Join(names, ", ")+".", remedy)
	}
}

// sorted returns the findings, the most severe first.
func (f *findings) sorted() []finding {
	f.mu.Lock()
	defer f.mu.Unlock()

	order := []severity{blocker, difference, warning, incomplete, note}
	all := append([]finding{}, f.all...)
	slices.SortStableFunc(all, func(a, b finding) int {
		return cmp.Or(slices.Index(order, a.Severity)-slices.Index(order, b.Severity), strings.Compare(a.Subject, b.Subject))
	})
	return all
}

func (f *findings) count(s severity) int {
	return len(slices.DeleteFunc(f.sorted(), func(other finding) bool { return other.Severity != s }))
}

func (f *findings) print(env *process.Env) {
	for _, one := range f.sorted() {
		env.Outf("%s  %s: %s\n", strings.ToUpper(string(one.Severity)), one.Subject, one.Summary)
		if one.Remedy != "" {
			env.Outf("    %s\n", one.Remedy)
		}
	}
}
