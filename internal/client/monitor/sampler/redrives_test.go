package sampler

import (
	"testing"

	"github.com/twmb/franz-go/pkg/kadm"
)

func TestRedriveCoversTopic(t *testing.T) {
	three := redriveProgress{committed: map[int32]kadm.OffsetResponse{0: {Offset: kadm.Offset{At: 3}}}}
	for _, c := range []struct {
		name       string
		progress   redriveProgress
		partitions []PartitionEnds
		want       bool
	}{
		{"all redriven", three, []PartitionEnds{{End: 3}}, true},
		{"a later letter", three, []PartitionEnds{{End: 4}}, false},
		{"a letter in another partition", three, []PartitionEnds{{End: 3}, {End: 1}}, false},
		{"an empty partition", three, []PartitionEnds{{End: 3}, {Start: 5, End: 5}}, true},
		{"an unknown end", three, []PartitionEnds{{Start: -1, End: -1}}, false},
		{"an unknown topic", three, nil, false},
		{"no redrive", redriveProgress{}, []PartitionEnds{{}}, false},
	} {
		if got := c.progress.covers(c.partitions); got != c.want {
			t.Errorf("%s: got %v, want %v", c.name, got, c.want)
		}
	}
}
