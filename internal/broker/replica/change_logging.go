package replica

import (
	"fmt"
	"log/slog"
	"maps"
	"slices"
	"strings"

	"github.com/brolga-io/brolga/internal/model/metadata"
)

// replicaChanges summarizes the ISR and leader changes in a metadata delta.
type replicaChanges struct {
	left, joined map[int32][]string // partitions, keyed by the broker that left or joined their ISR
	leaderless   []string
}

// LogChanges logs the ISR changes in delta for the partitions that broker self leads, one line per affected broker. On the
// active controller, it also logs the partitions that have lost their leader.
func LogChanges(log *slog.Logger, image *metadata.Image, delta *metadata.Delta, self int32, active bool) {
	replicaChangesOf(image, delta, self, active).log(log)
}

// replicaChangesOf collects the changes to log. Leaderless partitions are omitted if no broker is active, for example
// because the last one is shutting down.
func replicaChangesOf(image *metadata.Image, delta *metadata.Delta, self int32, active bool) *replicaChanges {
	active = active && slices.ContainsFunc(slices.Collect(image.Brokers()), (*metadata.Broker).Active)
	changes := &replicaChanges{left: map[int32][]string{}, joined: map[int32][]string{}}

	for _, topic := range delta.ChangedTopics {
		for _, number := range topic.Partitions {
			before, after := topic.Old.Partition(number), topic.New.Partition(number)
			if before == nil || after == nil {
				continue
			}

			name := fmt.Sprintf("%s-%d", topic.New.Name, number)
			if active && after.Leader == metadata.NoLeader && before.Leader != metadata.NoLeader {
				changes.leaderless = append(changes.leaderless, name)
			}

			if after.Leader != self {
				continue
			}
			for _, id := range before.ISR {
				if !slices.Contains(after.ISR, id) {
					changes.left[id] = append(changes.left[id], name)
				}
			}
			for _, id := range after.ISR {
				if !slices.Contains(before.ISR, id) {
					changes.joined[id] = append(changes.joined[id], name)
				}
			}
		}
	}
	return changes
}

func (changes *replicaChanges) log(log *slog.Logger) {
	for _, id := range slices.Sorted(maps.Keys(changes.left)) {
		log.Info("Shrinking ISR", "removedBroker", id, "count", len(changes.left[id]), "partitions", joinFirstNames(changes.left[id]))
	}
	for _, id := range slices.Sorted(maps.Keys(changes.joined)) {
		log.Info("Expanding ISR", "addedBroker", id, "count", len(changes.joined[id]), "partitions", joinFirstNames(changes.joined[id]))
	}
	if len(changes.leaderless) > 0 {
		log.Warn("Partitions are offline: no in-sync replica is available. They cannot be read or written until one returns",
			"count", len(changes.leaderless), "partitions", joinFirstNames(changes.leaderless))
	}
}

// joinFirstNames joins the first few names for a log message.
func joinFirstNames(names []string) string {
	const shown = 5
	text := strings.Join(names[:min(shown, len(names))], ", ")
	if len(names) > shown {
		text += ", …"
	}
	return text
}
