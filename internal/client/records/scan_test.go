package records

import (
	"encoding/json"
	"strings"
	"testing"
)

// FuzzCursor verifies that an arbitrary cursor is either rejected or harmless.
func FuzzCursor(f *testing.F) {
	f.Add(Cursor{Forward: true, At: map[int32]int64{0: 5}, Stop: map[int32]int64{0: 9}}.Encode())
	f.Add("e30")
	f.Fuzz(func(t *testing.T, text string) {
		c, err := decodeCursor(text)
		if err != nil {
			return
		}
		again, err := decodeCursor(c.Encode())
		if err != nil {
			t.Fatalf("%+v: %v", c, err)
		}
		a, _ := json.Marshal(c)
		b, _ := json.Marshal(again)
		if string(a) != string(b) {
			t.Fatalf("%s became %s", a, b)
		}
	})
}

func TestExhaustedBudgetIsNotSuccess(t *testing.T) {
	s := &Scan{budget: LongBudget, Stopped: "time", readers: []*partitionReader{newPartitionReader(2, true, 40, 100, 1)}}
	if err := s.CheckFinished(); err == nil || !strings.Contains(err.Error(), "offsets 40 to 99 of partition 2") {
		t.Error(err)
	}
}
