package console

import (
	"maps"
	"slices"
	"strings"

	"github.com/brolga-io/brolga/internal/manage"
)

// alterConfigsCommand returns the kafka-configs command that makes the same change.
func (k *cluster) alterConfigsCommand(in manage.ConfigChange, entity ...string) *manage.Command {
	line := k.ToolCommand("kafka-configs", "--alter").Add(entity...)
	if len(in.Set) > 0 {
		var pairs []string
		for _, key := range slices.Sorted(maps.Keys(in.Set)) {
			value := in.Set[key]
			if strings.Contains(value, ",") {
				value = "[" + value + "]"
			}
			pairs = append(pairs, key+"="+value)
		}
		line.Add("--add-config", strings.Join(pairs, ","))
	}
	if len(in.Unset) > 0 {
		line.Add("--delete-config", strings.Join(in.Unset, ","))
	}
	return line
}
