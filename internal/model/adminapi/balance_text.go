package adminapi

import (
	"fmt"
	"strconv"
	"strings"
)

// BrokersText names brokers in a sentence: "broker 1" or "brokers 1, 2".
func BrokersText(ids []int32) string {
	names := make([]string, len(ids))
	for i, id := range ids {
		names[i] = strconv.Itoa(int(id))
	}
	if len(ids) == 1 {
		return "broker " + names[0]
	}
	return "brokers " + strings.Join(names, ", ")
}

// Title names the job in a sentence, as in "the decommission of broker 4".
func (j *BalanceJob) Title() string {
	if j.Kind == ReplicationFactor {
		return fmt.Sprintf("change to replication factor %d", j.Factor)
	}

	title := string(j.Kind)
	if j.StartedBy == "" {
		title = "automatic " + title
	}
	if len(j.Targets) > 0 {
		title += " of " + BrokersText(j.Targets)
	}
	return title
}
