package node

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/brolga-io/brolga/internal/model/config"
	"github.com/brolga-io/brolga/internal/model/health"
	"github.com/brolga-io/brolga/internal/model/metadata"
)

// usualReplicas is the replication factor of most topics.
const usualReplicas = 3

// storedKeyFacts explains why one of config.StoredKeys differs from a file or from its default. Each broker reports the files of all
// nodes, since those of controllers and of stopped brokers count too.
func storedKeyFacts(image *metadata.Image, self int32) (facts []health.BrokerFact) {
	for _, key := range config.StoredKeys {
		stored, files := image.Config(metadata.BrokerResource, "")[key], image.Files().Values(key)
		awaitsUpgrade := key == durabilityKey && files.Safest != "os" && files.Unknown != nil && image.HasOwnFormats()
		if stored == "" && awaitsUpgrade {
			slices.Sort(files.Unknown)
			facts = append(facts, health.BrokerFact{Name: health.FsyncPending, Broker: self, Detail: fmt.Sprintf(
				"It switches to fsync once these nodes are upgraded: %s.", strings.Join(files.Unknown, ", "))})
		}

		agree := len(files.Owners) == 0 || (len(files.Owners) == 1 && files.Safest == stored)
		if stored == "" || agree {
			continue
		}

		fact := health.BrokerFact{Name: health.OverriddenSetting, Broker: self}
		fact.Detail = fmt.Sprintf("The cluster uses %s=%s, and the files name %s.", key, stored, files)
		if key == durabilityKey && image.FollowsFiles(key) && files.Silent != nil {
			slices.Sort(files.Silent)
			fact.Detail += fmt.Sprintf(" A broker whose file does not name the key asks for fsync: %s.", strings.Join(files.Silent, ", "))
		}
		if !image.FollowsFiles(key) {
			fact.Detail += fmt.Sprintf(" Its %s was set with a command, or its origin is unknown.", key)
			if !image.HasOwnFormats() {
				fact.Detail += " While the data stays readable by Apache Kafka, a deletion applies the files once, but not their later edits."
			}

			// A min.insync.replicas that needs every broker would stop producers at each restart. For log.durability, replicas is 0.
			replicas, _ := strconv.Atoi(files.Safest)
			if config.CompareSafety(files.Safest, stored) > 0 && replicas < min(usualReplicas, image.BrokerCount()) {
				fact.Key = key
			}
		}
		facts = append(facts, fact)
	}
	return facts
}
