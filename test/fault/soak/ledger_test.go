package main

import (
	"strings"
	"testing"
)

func TestLedgerKept(t *testing.T) {
	l := newLedger()
	l.keep(position{0, 1}, "a")
	l.keep(position{1, 1}, "b")
	for name, test := range map[string]struct {
		found map[position]string
		want  string
	}{
		"complete":    {map[position]string{{0, 1}: "a", {1, 1}: "b", {0, 2}: "not acknowledged"}, ""},
		"one missing": {map[position]string{{0, 1}: "a"}, "1 of 2 acknowledged records: 1@1 is missing"},
		"wrong value": {map[position]string{{0, 1}: "a", {1, 1}: "c"}, `1@1 is "c", not "b"`},
		"all missing": {nil, "2 of 2"},
	} {
		err := l.checkKept(test.found)
		if test.want == "" && err != nil {
			t.Errorf("%s: got %v, want no error", name, err)
		}
		if test.want != "" && (err == nil || !strings.Contains(err.Error(), test.want)) {
			t.Errorf("%s: got %v, want an error with %q", name, err, test.want)
		}
	}
}

// TestLedgerAudit verifies that audited records need not exist at the end, but that mismatches found by the audit are
// reported.
func TestLedgerAudit(t *testing.T) {
	l := newLedger()
	l.keep(position{0, 1}, "a")
	l.keep(position{0, 2}, "b")
	l.audit(position{0, 1}, "a")
	l.audit(position{0, 7}, "never acknowledged")
	if err := l.checkKept(map[position]string{{0, 2}: "b"}); err != nil {
		t.Error(err)
	}
	if kept, audited, _ := l.counts(); kept != 2 || audited != 1 {
		t.Errorf("%d kept, %d audited", kept, audited)
	}
	l.audit(position{0, 2}, "c")
	if err := l.checkKept(nil); err == nil || !strings.Contains(err.Error(), `0@2 is "c", not "b"`) {
		t.Errorf("got %v, want the mismatch found by the audit", err)
	}
}

func TestLedgerKeys(t *testing.T) {
	l := newLedger()
	write := func(key, value string, acked bool) {
		l.send(key, value)
		if acked {
			l.acknowledge(key, value)
		}
	}
	write("k", "1", true)
	write("k", "2", true)
	write("gone", "1", true)
	write("gone", "", true)
	write("open", "1", true)
	write("open", "2", false)
	good := map[string]string{"k": "2", "open": "1"}
	with := func(key, value string) map[string]string {
		m := map[string]string{}
		for k, v := range good {
			m[k] = v
		}
		m[key] = value
		return m
	}
	for name, test := range map[string]struct {
		found map[string]string
		want  string
	}{
		"complete":                    {good, ""},
		"unacknowledged write":        {with("open", "2"), ""},
		"an older value":              {with("k", "1"), `k is "1", not "2"`},
		"deleted key present":         {with("gone", "1"), `gone is "1", not ""`},
		"unknown key":                 {with("other", "1"), "other was never written"},
		"a value that was never sent": {with("open", "3"), `open is "3"`},
		"a key is lost":               {map[string]string{"k": "2"}, `open is "", not "1"`},
	} {
		err := l.checkKeys(test.found)
		if test.want == "" && err != nil {
			t.Errorf("%s: got %v, want no error", name, err)
		}
		if test.want != "" && (err == nil || !strings.Contains(err.Error(), test.want)) {
			t.Errorf("%s: got %v, want an error with %q", name, err, test.want)
		}
	}
}
