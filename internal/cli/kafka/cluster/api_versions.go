package cluster

import (
	"fmt"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brolga-io/brolga/internal/model/wire"
)

// apiVersionsText formats a node's API versions as Kafka's NodeApiVersions does: one per line, ordered by key,
// including the broker APIs that the node does not support.
func apiVersionsText(keys []kmsg.ApiVersionsResponseApiKey) string {
	has := map[int16]bool{}
	for _, k := range keys {
		has[k.ApiKey] = true
	}
	for api := range wire.APIs() {
		if api.Listeners.Has(wire.BrokerListener) && !has[api.Key] {
			// apiVersionText prints a negative version as UNSUPPORTED.
			keys = append(keys, kmsg.ApiVersionsResponseApiKey{ApiKey: api.Key, MinVersion: -1, MaxVersion: -1})
		}
	}

	slices.SortFunc(keys, func(a, b kmsg.ApiVersionsResponseApiKey) int { return int(a.ApiKey) - int(b.ApiKey) })
	lines := make([]string, len(keys))
	for i, k := range keys {
		lines[i] = "\t" + apiVersionText(k)
	}
	return "(\n" + strings.Join(lines, ",\n") + "\n)"
}

// apiVersionText formats a node's range of versions for one API, and the highest of them that brolga supports too.
func apiVersionText(versions kmsg.ApiVersionsResponseApiKey) string {
	api, known := wire.LookupAPI(versions.ApiKey)
	name := api.Name
	if !known {
		name = "UNKNOWN"
	}

	text := fmt.Sprintf("%s(%d): ", name, versions.ApiKey)
	if versions.MaxVersion < 0 {
		return text + "UNSUPPORTED"
	}

	text += fmt.Sprint(versions.MinVersion)
	if versions.MinVersion != versions.MaxVersion {
		text += fmt.Sprintf(" to %d", versions.MaxVersion)
	}

	switch {
	case !known:
		return text
	case api.MaxVersion < versions.MinVersion:
		return text + " [unusable: node too new]"
	case api.MinVersion > versions.MaxVersion:
		return text + " [unusable: node too old]"
	}
	return text + fmt.Sprintf(" [usable: %d]", min(api.MaxVersion, versions.MaxVersion))
}
