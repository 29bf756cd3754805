package quorum

import (
	"encoding/hex"
	"testing"

	"github.com/brolga-io/brolga/internal/wire"
)

func TestSenderMustSupportTheFinalizedLevel(t *testing.T) {
	current := Envelope{To: wire.UUID{1}, Replicated: 2, MaxLevel: 1}.encode()
	if got := hex.EncodeToString(current); got != "01000000000000000000000000000000"+"0000000000000002"+"0001" {
		t.Fatalf("the encoding has changed to %s", got)
	}
	for name, c := range map[string]struct {
		envelope []byte
		maxLevel int16
	}{"this build": {current, 1}, "055cb387": {current[:24], 0}, "unsupported": {nil, -1}} {
		for finalized := range int16(3) {
			if err := CheckSender(&wire.RaftMessagesRequest{Context: c.envelope}, finalized); (err == nil) != (finalized <= c.maxLevel) {
				t.Errorf("%s at level %d: %v", name, finalized, err)
			}
		}
	}
}
