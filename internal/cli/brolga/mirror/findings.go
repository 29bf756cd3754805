package mirror

import (
	"cmp"
	"slices"
	"strings"
	"sync"

	"github.com/brolga-io/brolga/internal/cli/process"
	"github.com/brolga-io/brolga/internal/model/health"
)

// findings collects a report. It is safe for concurrent use.
type findings struct {
	mu  sync.Mutex
	all []health.Finding
}

func (f *findings) add(severity health.Severity, subject, summary, remedy string) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.all = append(f.all, health.Finding{Severity: severity, Subject: subject, Summary: summary, Remedy: remedy})
}

// addList adds a finding that ends with a list of names, unless there are none.
func (f *findings) addList(severity health.Severity, subject, intro string, names []string, remedy string) {
	if len(names) > 0 {
		f.add(severity, subject, intro+strings.Join(names, ", ")+".", remedy)
	}
}

func (f *findings) count(severity health.Severity) (n int) {
	f.mu.Lock()
	defer f.mu.Unlock()
	for _, one := range f.all {
		if one.Severity == severity {
			n++
		}
	}
	return n
}

// entry is a finding in the report of assess or verify.
type entry struct {
	Severity string `json:"severity"`
	Subject  string `json:"subject"`
	Summary  string `json:"summary"`
	Remedy   string `json:"remedy,omitempty"`
}

// report returns the findings, the most severe first. critical is the command's word for health.Critical.
func (f *findings) report(critical string) []entry {
	f.mu.Lock()
	defer f.mu.Unlock()

	words := map[health.Severity]string{
		health.Critical: critical, health.Warning: "warning", health.Unknown: "incomplete", health.Notice: "note",
	}
	entries := []entry{}
	for _, one := range f.all {
		entries = append(entries, entry{words[one.Severity], one.Subject, one.Summary, one.Remedy})
	}

	order := []string{critical, "warning", "incomplete", "note"}
	slices.SortStableFunc(entries, func(a, b entry) int {
		return cmp.Or(slices.Index(order, a.Severity)-slices.Index(order, b.Severity), strings.Compare(a.Subject, b.Subject))
	})
	return entries
}

func printReport(env *process.Env, entries []entry) {
	for _, one := range entries {
		env.Outf("%s  %s: %s\n", strings.ToUpper(one.Severity), one.Subject, one.Summary)
		if one.Remedy != "" {
			env.Outf("    %s\n", one.Remedy)
		}
	}
}
