package main

import (
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kadm"
)

func TestLedgerDetectsViolations(t *testing.T) {
	at := func(offset int64) map[int32]kadm.OffsetResponse {
		return map[int32]kadm.OffsetResponse{1: {Offset: kadm.Offset{At: offset}}}
	}
	for name, c := range map[string]struct {
		do   func(l *ledger)
		want string
	}{
		"nothing": {func(l *ledger) { l.checkRead(1, 10); l.compare(l.snapshot(), at(12)) }, ""},
		"lost":    {func(l *ledger) { l.compare(l.snapshot(), nil) }, "was lost"},
		"old":     {func(l *ledger) { l.compare(l.snapshot(), at(9)) }, "after 10 was acknowledged"},
		"fallen":  {func(l *ledger) { l.compare(l.snapshot(), at(12)); l.compare(l.snapshot(), at(11)) }, "decreased from 12 to 11"},
		"again":   {func(l *ledger) { l.checkRead(1, 9) }, "was consumed again"},
	} {
		t.Run(name, func(t *testing.T) {
			l := newLedger()
			l.committed(1, 10)
			c.do(l)
			err := l.err()
			if (err == nil) != (c.want == "") || (err != nil && !strings.Contains(err.Error(), c.want)) {
				t.Errorf("found %v, want %q", err, c.want)
			}
		})
	}
}
