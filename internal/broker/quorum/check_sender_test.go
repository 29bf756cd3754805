package quorum

import (
	"encoding/hex"
	"testing"

	"github.com/brolga-io/brolga/internal/model/wire"
)

func TestSenderMustSupportTheFinalizedLevel(t *testing.T) {
	current := Envelope{To: wire.UUID{1}, Replicated: 2, MaxLevel: 1}.encode()
	if got := hex.EncodeToString(current); got != "01000000000000000000000000000000"+"0000000000000002"+"0001" {
		t.Fatalf("the encoding has changed to %s", got)
	}
	for finalized := range int16(3) {
		if err := CheckSender(&wire.RaftMessagesRequest{Context: current}, finalized); (err == nil) != (finalized <= 1) {
			t.Errorf("at level %d: %v", finalized, err)
		}
	}
}
