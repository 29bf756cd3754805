package health

import (
	"fmt"
	"slices"
	"strings"

	"github.com/brolga-io/brolga/internal/base/wording"
)

// MemoryProblem is a memory limit of a node that is nearly reached, or that has recently rejected requests. Sizes are in bytes.
type MemoryProblem struct {
	Node     int32  `json:"node"`
	Limit    string `json:"limit"` // the label of the limit's metrics
	Setting  string `json:"setting"`
	Remedy   string `json:"remedy"`
	Used     int64  `json:"used"`
	Capacity int64  `json:"capacity"`
	// Largest describes the user, host, topic or kind of state that uses the most. It may be empty.
	Largest     string `json:"largest,omitempty"`
	LargestUsed int64  `json:"largestUsed,omitempty"`
	// Failover is what the node would take over if another broker stopped.
	Failover int64 `json:"failover,omitempty"`
	// Rejected is set if the limit has rejected requests. The sizes are then from that time.
	Rejected bool `json:"rejected,omitempty"`
}

// Cause describes the problem in one sentence.
func (p MemoryProblem) Cause() string {
	state := "is near"
	if p.Rejected {
		state = "has rejected requests because of"
	} else if p.Used >= p.Capacity {
		state = "has reached"
	}

	cause := fmt.Sprintf("Node %d %s %s, with %s of %s in use",
		p.Node, state, p.Setting, wording.FormatBytes(p.Used), wording.FormatBytes(p.Capacity))
	if p.Largest != "" {
		cause += fmt.Sprintf(", most (%s) by %s", wording.FormatBytes(p.LargestUsed), p.Largest)
	}
	if p.Failover > 0 && !p.Rejected {
		cause += fmt.Sprintf(", and would take over about %s more if another broker stopped", wording.FormatBytes(p.Failover))
	}
	return cause + "."
}

func (e *evaluation) checkMemory(problems []MemoryProblem) {
	if len(problems) == 0 {
		return
	}

	var ids []int32
	var causes, remedies []string
	state := " near a memory limit"
	for _, problem := range problems {
		if !slices.Contains(ids, problem.Node) {
			ids = append(ids, problem.Node)
		}
		if problem.Rejected || problem.Used >= problem.Capacity {
			state = " at a memory limit"
		}
		causes = append(causes, problem.Cause())
		remedies = append(remedies, problem.Remedy)
	}

	e.add(Finding{
		Name:    MemoryLimit,
		Count:   len(problems),
		Brokers: ids,
		Summary: nodesAre("node", ids) + state,
		Cause:   joinSentences(causes),
		Remedy:  strings.Join(distinct(remedies), " "),
	})
}
