package messages

import (
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brolga-io/brolga/internal/cli/process"
)

// TestStartPositionsKeepsOtherPolicies verifies that a partition without a committed offset is left to the client library if the
// reset policy is neither earliest nor latest. The library represents by_duration by a timestamp, which must not be committed as
// an offset, and none by the same number as latest.
func TestStartPositionsKeepsOtherPolicies(t *testing.T) {
	for _, policy := range []string{"by_duration:PT1H", "none"} {
		t.Run(policy, func(t *testing.T) {
			reset, err := resetOffset(&process.Env{Now: time.Now}, policy)
			if err != nil {
				t.Fatal(err)
			}
			consumer := &consoleConsumer{conf: &consumerConfig{reset: reset}, opened: make(chan struct{}), positions: newPositions()}
			close(consumer.opened)

			offsets, err := consumer.startPositions(t.Context(), map[string]map[int32]kgo.Offset{"t": {0: reset, 1: kgo.NewOffset().At(7)}})
			if err != nil {
				t.Fatal(err)
			}

			if got := offsets["t"][0]; got != reset {
				t.Errorf("partition 0 starts at %v, want %v", got, reset)
			}
			toCommit := consumer.positions.takeChanged()["t"]
			if got, ok := toCommit[0]; ok {
				t.Errorf("partition 0 would commit offset %d, want no commit", got.Offset)
			}
			if got := toCommit[1].Offset; got != 7 {
				t.Errorf("partition 1 would commit offset %d, want 7", got)
			}
		})
	}
}
