package balancer

import (
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/brolga-io/brolga/internal/broker/controller"
	"github.com/brolga-io/brolga/internal/model/config"
	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// The configs that a job overrides: the replication throttle (KIP-73), and in one case min.insync.replicas.
const (
	leaderRate       = "leader.replication.throttled.rate"
	followerRate     = "follower.replication.throttled.rate"
	leaderReplicas   = "leader.replication.throttled.replicas"
	followerReplicas = "follower.replication.throttled.replicas"
	minISRKey        = "min.insync.replicas"
)

// An override is keyed by "<config> <broker or topic ID>" in overridesTable. For a list, the value holds the entries
// that the job has added. For a number, it holds the job's value and, after a space, the previous one.
func overrideKey(name, owner string) string { return name + " " + owner }

// wantedOverrides returns the overrides for the moves in progress.
func (b *Balancer) wantedOverrides(image *metadata.Image, j *job, moving []move) map[string]string {
	wanted, stored := map[string]string{}, overridesTable.read(image)
	if len(moving) > 0 || len(stored) > 0 { // once set, the rates stay until the job ends
		rate := strconv.FormatInt(j.Throttle, 10)
		for broker := range image.Brokers() {
			wanted[overrideKey(leaderRate, idText(broker.ID))] = rate
			wanted[overrideKey(followerRate, idText(broker.ID))] = rate
		}
	}

	// A move is throttled as a leader on each of its old replicas, any of which may lead, and as a follower on the new ones.
	lists := map[string][]string{}
	smallestFactors := map[wire.UUID]int{} // among the moving partitions of each topic
	for _, m := range moving {
		add := func(name string, brokers []int32) {
			key := overrideKey(name, m.TopicID.String())
			for _, id := range brokers {
				lists[key] = append(lists[key], idText(m.Partition)+":"+idText(id))
			}
		}
		add(leaderReplicas, m.from)
		add(followerReplicas, m.added())
		if factor, seen := smallestFactors[m.TopicID]; !seen || len(m.from) < factor {
			smallestFactors[m.TopicID] = len(m.from)
		}
	}
	for key, entries := range lists {
		slices.Sort(entries) // a stable order keeps the config from being rewritten
		wanted[key] = strings.Join(entries, ",")
	}

	// The effective min.insync.replicas is capped at the number of replicas, including those that are being added. A topic
	// with fewer replicas than that would reject writes during a move, so it is pinned to the value that was in effect before.
	for id, factor := range smallestFactors {
		key, t := overrideKey(minISRKey, id.String()), image.TopicByID(id)
		if b.configuredMinISR(image, t, stored[key]) > factor {
			wanted[key] = strconv.Itoa(factor)
		}
	}
	return wanted
}

// configuredMinISR returns the min.insync.replicas that a topic would have without the job's override. record is the stored override, or
// empty.
func (b *Balancer) configuredMinISR(image *metadata.Image, t *metadata.Topic, record string) int {
	configs := map[string]string{}
	// This computes the value that undoing the override would leave.
	if value, _ := overrideNumber(image.Config(metadata.TopicResource, t.Name)[minISRKey], record, ""); value != "" {
		configs[minISRKey] = value
	}
	minISR, _ := config.ElectionSettings(configs, b.clusterConfig(image).Lookup)
	return minISR
}

// largestFactor returns the highest replication factor among a topic's partitions.
func largestFactor(t *metadata.Topic) (factor int) {
	for _, p := range t.Partitions() {
		factor = max(factor, len(p.Replicas)-len(p.RemovingReplicas))
	}
	return factor
}

// applyOverrides sets the wanted overrides, and undoes all others.
func applyOverrides(edit controller.Edit, wanted map[string]string) {
	stored := overridesTable.read(edit.Image())
	keys := slices.AppendSeq(slices.Collect(maps.Keys(wanted)), maps.Keys(stored))
	slices.Sort(keys)

	for _, key := range slices.Compact(keys) {
		name, owner, _ := strings.Cut(key, " ")
		resource := metadata.Resource{Type: metadata.BrokerResource, Name: owner}
		if name != leaderRate && name != followerRate {
			id, _ := wire.ParseUUID(owner) // an invalid ID matches no topic
			t := edit.Image().TopicByID(id)
			if t == nil {
				// The topic has been deleted, and its configs with it.
				overridesTable.set(edit, key, "")
				continue
			}
			resource = metadata.Resource{Type: metadata.TopicResource, Name: t.Name}
		}

		override := overrideNumber
		if name == leaderReplicas || name == followerReplicas {
			override = overrideList
		}

		current := edit.Image().Config(resource.Type, resource.Name)[name]
		value, record := override(current, stored[key], wanted[key])
		if value != current {
			edit.SetConfig(resource, name, value)
		}
		overridesTable.set(edit, key, record)
	}
}

// overrideNumber returns the next value of a config and of its override. wanted is empty to undo the override. A value
// that someone else sets during the job takes effect and outlasts the job; one that they delete is set again.
func overrideNumber(current, record, wanted string) (nextValue, nextRecord string) {
	ours, previous, _ := strings.Cut(record, " ")
	if current != ours {
		// The override is new, or someone else has changed the config. Their value stays until the job wants another one, and is the one to
		// restore in any case.
		if current != "" && wanted == ours {
			return current, record
		}
		previous = current
	}

	if wanted == "" {
		return previous, ""
	}
	return wanted, wanted + " " + previous
}

// overrideList is like overrideNumber for a list of throttled replicas, of which it changes only its own entries.
func overrideList(current, record, wanted string) (nextValue, nextRecord string) {
	without := func(list, other []string) []string {
		drop := make(map[string]bool, len(other))
		for _, entry := range other {
			drop[entry] = true
		}
		return slices.DeleteFunc(list, func(entry string) bool { return entry == "" || drop[entry] })
	}

	theirs := without(config.SplitList(current), config.SplitList(record))
	ours := without(config.SplitList(wanted), theirs)
	value := strings.Join(slices.Concat(theirs, ours), ",")
	// The wildcard already throttles every replica, and a longer value could not be stored.
	if slices.Contains(theirs, "*") || len(value) > wire.MaxStringLength {
		return strings.Join(theirs, ","), ""
	}
	return value, strings.Join(ours, ",")
}
