package balancer

import (
	"reflect"
	"strings"
	"testing"

	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/wire"
)

func someMoves(n int) (moves []move) {
	for i := range int32(n) {
		id := metadata.PartitionID{TopicID: wire.UUID{1, byte(i)}, Partition: i}
		moves = append(moves, move{id, []int32{1, 2, 3}, []int32{2, i, 3}, int64(i) << 30})
	}
	return moves
}

func TestChunksHoldAllMovesAndFitIntoConfigValues(t *testing.T) {
	moves := someMoves(5000)
	chunks := chunk(moves)
	for _, text := range chunks {
		if len(text) > wire.MaxStringLength {
			t.Fatalf("a chunk has %d bytes", len(text))
		}
	}
	if !reflect.DeepEqual(decodeMoves(strings.Join(chunks, "")), moves) {
		t.Error("the moves have changed")
	}
}

func FuzzDecodeMoves(f *testing.F) {
	f.Add(chunk(someMoves(3))[0])
	f.Fuzz(func(t *testing.T, text string) {
		moves := decodeMoves(text)
		if again := decodeMoves(strings.Join(chunk(moves), "")); !reflect.DeepEqual(moves, again) {
			t.Errorf("%v became %v", moves, again)
		}
	})
}
