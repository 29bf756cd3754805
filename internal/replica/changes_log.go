package replica

import (
	"fmt"
	"log/slog"
	"maps"
	"slices"
	"strings"

	"github.com/brolga-io/brolga/internal/metadata"
)

// replicaChanges are the changes of ISRs and leaders in a metadata change.
type replicaChanges struct {
	left, joined map[int32][]string // partitions by the broker that left or joined their ISR
	leaderless   []string
}

// LogChanges logs how a delta changes the ISRs of the partitions that broker self leads, with one line per broker, and,
// if this node is the active controller, which partitions have lost their leader.
func LogChanges(log *slog.Logger, image *metadata.Image, d *metadata.Delta, self int32, active bool) {
	replicaChangesOf(image, d, self, active).log(log)
}

// replicaChangesOf finds the changes that are worth a log line. If no broker is left, for
// example because the last one is being stopped, partitions without a leader are not worth
// one.
func replicaChangesOf(image *metadata.Image, d *metadata.Delta, self int32, active bool) *replicaChanges {
	active = active && slices.ContainsFunc(slices.Collect(image.Brokers()), (*metadata.Broker).Active)
	news := &replicaChanges{left: map[int32][]string{}, joined: map[int32][]string{}}
	for _, c := range d.ChangedTopics {
		for _, number := range c.Partitions {
			was, is := c.Old.Partition(number), c.New.Partition(number)
			if was == nil || is == nil {
				continue
			}
			name := fmt.Sprintf("%s-%d", c.New.Name, number)
			if active && is.Leader == metadata.NoLeader && was.Leader != metadata.NoLeader {
				news.leaderless = append(news.leaderless, name)
			}
			if is.Leader != self {
				continue
			}
			for _, id := range was.ISR {
				if !slices.Contains(is.ISR, id) {
					news.left[id] = append(news.left[id], name)
				}
			}
			for _, id := range is.ISR {
				if !slices.Contains(was.ISR, id) {
					news.joined[id] = append(news.joined[id], name)
				}
			}
		}
	}
	return news
}

func (news *replicaChanges) log(log *slog.Logger) {
	for _, id := range slices.Sorted(maps.Keys(news.left)) {
		log.Info("Shrinking ISR", "without", id, "count", len(news.left[id]), "partitions", firstOf(news.left[id]))
	}
	for _, id := range slices.Sorted(maps.Keys(news.joined)) {
		log.Info("Expanding ISR", "with", id, "count", len(news.joined[id]), "partitions", firstOf(news.joined[id]))
	}
	if len(news.leaderless) > 0 {
		log.Warn("Partitions have no leader: no replica in sync is there, and nobody can write or read them until one is",
			"count", len(news.leaderless), "partitions", firstOf(news.leaderless))
	}
}

// firstOf lists the first of many names.
func firstOf(names []string) string {
	const shown = 5
	text := strings.Join(names[:min(shown, len(names))], ", ")
	if len(names) > shown {
		text += ", …"
	}
	return text
}
