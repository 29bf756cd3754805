package recovery

import (
	"slices"
	"testing"

	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/wire"
)

func TestRecoveredISRWithoutELR(t *testing.T) {
	lost := []int32{1, 2}
	for _, c := range []struct {
		name                     string
		replicas, isr, elr, want []int32
	}{
		{name: "single replica", replicas: []int32{1}, isr: []int32{1}, want: []int32{1}},
		{name: "sole survivor in sync", replicas: []int32{1, 2, 3}, isr: []int32{1, 3}, want: []int32{3}},
		{name: "sole survivor behind", replicas: []int32{1, 2, 3}, isr: []int32{1, 2}},
		{name: "sole survivor in a leftover ELR", replicas: []int32{1, 2, 3}, isr: []int32{1}, elr: []int32{3}},
		{name: "several survivors", replicas: []int32{1, 3, 4}, isr: []int32{1, 3, 4}},
		{name: "no survivor", replicas: []int32{1, 2}, isr: []int32{1, 2}},
	} {
		t.Run(c.name, func(t *testing.T) {
			r := &wire.PartitionRecord{Replicas: c.replicas, Isr: c.isr, EligibleLeaderReplicas: c.elr, Leader: 1}
			recoverPartition(r, lost, false)
			if r.Leader != metadata.NoLeader {
				t.Errorf("the leader is %d, want none", r.Leader)
			}
			if !slices.Equal(r.Isr, c.want) {
				t.Errorf("the ISR is %v, want %v", r.Isr, c.want)
			}
			if len(r.EligibleLeaderReplicas) > 0 {
				t.Errorf("the ELR is %v, want none", r.EligibleLeaderReplicas)
			}
		})
	}
}
