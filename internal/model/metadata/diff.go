package metadata

import (
	"bytes"
	"cmp"
	"iter"
	"maps"
	"reflect"
	"slices"
)

// Diff returns the differences between any two images. It is used when a broker loads a snapshot instead of the
// intervening records, and it scans both images completely. Unlike an Editor's delta, it never lists unchanged keys.
func Diff(from, to *Image) *Delta {
	delta := &Delta{From: from, To: to, ProducerIDs: from.producerIDs != to.producerIDs}
	delta.diffTopics()
	delta.diffMirrors()

	delta.Configs = diffKeys(treeAll(&from.configs), treeAll(&to.configs), compareResources, func(a, b *overrides) bool {
		return a == b || maps.Equal(a.values, b.values)
	})

	delta.Brokers = diffKeys(keyed(from.brokers, brokerID), keyed(to.brokers, brokerID), cmp.Compare, equalDeep)
	delta.Controllers = diffKeys(keyed(from.controllers, controllerID), keyed(to.controllers, controllerID), cmp.Compare, equalDeep)
	delta.Features = diffFeatures(from.features, to.features)

	delta.ACLs = diffKeys(treeAll(&from.acls), treeAll(&to.acls), compareUUIDs, func(a, b *ACL) bool { return *a == *b })
	delta.ScramCredentials = diffKeys(treeAll(&from.scram), treeAll(&to.scram), compareScramKeys, func(a, b *ScramCredential) bool {
		return a == b || (a.Iterations == b.Iterations && bytes.Equal(a.Salt, b.Salt) &&
			bytes.Equal(a.StoredKey, b.StoredKey) && bytes.Equal(a.ServerKey, b.ServerKey))
	})
	changedQuotas := diffKeys(treeAll(&from.quotas), treeAll(&to.quotas), cmp.Compare, func(a, b *ClientQuota) bool {
		return a == b || maps.Equal(a.Values, b.Values)
	})
	delta.ClientQuotas = len(changedQuotas) > 0
	delta.DelegationTokens = len(diffKeys(treeAll(&from.tokens), treeAll(&to.tokens), cmp.Compare, equalDeep)) > 0

	delta.Backups = diffKeys(treeAll(&from.backups), treeAll(&to.backups), compareUUIDs, func(a, b *Backup) bool { return *a == *b })
	delta.RestoredTopics = diffKeys(treeAll(&from.restored), treeAll(&to.restored), compareUUIDs, slices.Equal)
	delta.Restore = from.restore != to.restore
	delta.RemoteLogs = diffKeys(treeAll(&from.remoteLogs), treeAll(&to.remoteLogs), comparePartitionIDs, func(a, b *RemoteLog) bool {
		return *a == *b
	})
	delta.Storage = !equalDeep(from.storage, to.storage)
	return delta
}

// diffTopics compares topics by ID, so a recreated topic counts as deleted and created.
func (d *Delta) diffTopics() {
	for old := range d.From.Topics() {
		now := d.To.TopicByID(old.ID)
		switch {
		case now == nil:
			d.DeletedTopics = append(d.DeletedTopics, old)
		case !old.equal(now):
			d.ChangedTopics = append(d.ChangedTopics, TopicChange{old, now, changedPartitions(old, now)})
		}
	}

	for now := range d.To.Topics() {
		if d.From.TopicByID(now.ID) == nil {
			d.CreatedTopics = append(d.CreatedTopics, now)
		}
	}
	d.sortTopics()
}

// changedPartitions returns the partitions of now that are new or differ from those of old.
func changedPartitions(old, now *Topic) []int32 {
	var changed []int32
	for p, part := range now.Partitions() {
		if was := old.Partition(p); was == nil || !was.equal(part) {
			changed = append(changed, p)
		}
	}
	return changed
}

func diffFeatures(from, to map[string]int16) []string {
	var changed []string
	for name, level := range from {
		if to[name] != level {
			changed = append(changed, name)
		}
	}
	for name := range to {
		if _, ok := from[name]; !ok {
			changed = append(changed, name)
		}
	}
	slices.Sort(changed)
	return changed
}

// diffKeys returns the keys that only one side has, or whose values differ. Both sides are
// sorted by compare.
func diffKeys[K, V any](from, to iter.Seq2[K, V], compare func(a, b K) int, equal func(a, b V) bool) []K {
	var changed []K
	next, stop := iter.Pull2(to)
	defer stop()

	toKey, toValue, ok := next()
	// Walk both sides in step, as in a merge.
	for fromKey, fromValue := range from {
		for ok && compare(toKey, fromKey) < 0 {
			changed = append(changed, toKey)
			toKey, toValue, ok = next()
		}
		if !ok || compare(fromKey, toKey) != 0 {
			changed = append(changed, fromKey)
			continue
		}
		if !equal(fromValue, toValue) {
			changed = append(changed, fromKey)
		}
		toKey, toValue, ok = next()
	}

	for ; ok; toKey, _, ok = next() {
		changed = append(changed, toKey)
	}
	return changed
}

// keyed yields the elements of a list with their IDs.
func keyed[V any](list []V, id func(V) int32) iter.Seq2[int32, V] {
	return func(yield func(int32, V) bool) {
		for _, v := range list {
			if !yield(id(v), v) {
				return
			}
		}
	}
}

// equalDeep compares by reflection. It is slow, so it is only used for small collections.
func equalDeep[V any](a, b V) bool { return reflect.DeepEqual(a, b) }
