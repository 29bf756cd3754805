package mirror

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/brolga-io/brolga/internal/base/wording"
	"github.com/brolga-io/brolga/internal/cli/native"
	"github.com/brolga-io/brolga/internal/model/adminapi"
	"github.com/brolga-io/brolga/internal/model/config"
)

// returnedTopic is what copy-back reports about a topic.
type returnedTopic struct {
	Topic   string `json:"topic"`
	Records int    `json:"records"`
	// LostOffsets were deleted in the destination before they could be copied.
	LostOffsets int64    `json:"lostOffsets"`
	Groups      []string `json:"groups"`
	Notes       []string `json:"notes,omitempty"`
}

// returningTopic copies a stopped topic back to the source.
type returningTopic struct {
	*tool
	mirrored       adminapi.MirrorTopic
	original, copy kadm.TopicDetail
	groups         map[string]map[int32]kadm.Offset // their offsets in the destination
	ends           map[int32]bounds                 // of the destination, before anything was copied
	compacted      bool
	result         returnedTopic
}

// copyBack copies the records that were committed in the destination since the promotion to the source, and moves the groups' offsets.
func (t *tool) copyBack([]string) error {
	topics, err := t.returningTopics()
	if err != nil {
		return err
	}

	// Every topic is checked before any is written, because an application's topics belong together.
	var rejected []error
	for _, r := range topics {
		rejected = append(rejected, r.withPartitions(r.preview))
	}
	if err := errors.Join(rejected...); err != nil {
		return fmt.Errorf("%w\nNothing was copied.", err)
	}

	if err := t.warnOfLostOrder(); err != nil {
		t.env.Errln("Warning: Share groups with share.delivery.order=key may lose their order in the source. " +
			"They could not be listed: " + err.Error())
	}

	if !t.cli.DryRun {
		if err := t.confirmLosses(topics); err != nil {
			return err
		}
		if err := t.copyTopics(topics); err != nil {
			return fmt.Errorf("%w\nThe copy is incomplete; keep the applications stopped. If you repeat the command, it continues.", err)
		}
	}

	var results []returnedTopic
	for _, r := range topics {
		if r.result.LostOffsets > 0 {
			r.notef("%s", r.lossText())
		}
		results = append(results, r.result)
	}
	if t.cli.JSON {
		return t.cli.Result(results)
	}

	rows := []string{"TOPIC\tRECORDS\tGROUPS"}
	var notes []string
	for _, r := range results {
		rows = append(rows, fmt.Sprintf("%s\t%d\t%s", r.Topic, r.Records, wording.Escape(cmp.Or(strings.Join(r.Groups, ", "), "-"))))
		notes = append(notes, r.Notes...)
	}
	native.PrintRows(t.env, rows)
	t.printLines(notes)

	if t.cli.DryRun {
		t.env.Outln(dryRunText)
	} else {
		t.env.Outln("The copied records have new offsets, so delete any local Kafka Streams state.")
	}
	return nil
}

// warnOfLostOrder names the groups that keep each key in order in the destination, and would not in the source.
func (t *tool) warnOfLostOrder() error {
	listed, err := t.destination.groups()
	if err != nil {
		return err
	}

	for _, group := range where(listed.Sorted(), isShareGroup) {
		name := group.Group
		local, err := t.destination.groupConfigs(name)
		if err != nil {
			return err
		}
		if !config.KeepsKeyOrder(local[name].Effective) {
			continue
		}

		// A source that is too old for group configs fails the request, and has no order either.
		if remote, _ := t.source.groupConfigs(name); !config.KeepsKeyOrder(remote[name].Effective) {
			t.env.Errln("Warning: Share group " + name + " keeps each key in order, and that order would be lost in the source. " +
				"It needs share.delivery.order=key there, which Apache Kafka does not support.")
		}
	}
	return nil
}

func (r *returningTopic) lossText() string {
	return fmt.Sprintf("%s: %s cannot be copied, because the destination has deleted the records.", r.copy.Topic,
		wording.Count(int(r.result.LostOffsets), "offset"))
}

// confirmLosses asks before an incomplete copy. It ignores repartition topics, whose records Kafka Streams deletes after processing them.
func (t *tool) confirmLosses(topics []*returningTopic) error {
	topics = where(topics, func(r *returningTopic) bool {
		return r.result.LostOffsets > 0 && !isRepartitionTopic(r.copy.Topic)
	})
	if len(topics) == 0 || t.cli.Yes {
		return nil
	}

	for _, r := range topics {
		t.env.Errln(r.lossText())
	}
	_, err := t.cli.Confirm("Copy the remaining records?") // this is not a dry run, so a "no" is an error
	return err
}

// copyTopics copies each topic, and then verifies that no application has used any of them in the meantime.
func (t *tool) copyTopics(topics []*returningTopic) error {
	for _, r := range topics {
		if err := r.withPartitions(r.run); err != nil {
			return err
		}
	}

	again, err := t.returningTopics()
	if err != nil {
		return err
	}
	sameOffsets := func(a, b *returningTopic) bool { return maps.EqualFunc(a.groups, b.groups, maps.Equal) }
	if !slices.EqualFunc(topics, again, sameOffsets) {
		return errors.New("A consumer is still committing offsets in the destination. Stop it and run the command again.")
	}

	// withPartitions itself checks both logs for new records, so the callback has nothing to do.
	for _, r := range topics {
		if err := r.withPartitions(func(*transactionWriter, []*returningPartition) error { return nil }); err != nil {
			return err
		}
	}
	return nil
}

// returningTopics returns the selected topics, all of which must have been promoted and be unused.
func (t *tool) returningTopics() ([]*returningTopic, error) {
	if len(t.topics) == 0 {
		return nil, errors.New("--topics is required. To select all topics, use --topics '.*'.")
	}

	_, mirrored, err := t.copies()
	if err != nil {
		return nil, err
	}

	originals, sourceErr := t.source.topics()
	copies, localErr := t.destination.topics()
	if err := cmp.Or(sourceErr, localErr); err != nil {
		return nil, err
	}
	if unmatched := t.unmatchedTopics(copies.Names()); len(unmatched) > 0 {
		return nil, fmt.Errorf("No topic in the destination matches %q. Check --topics.", unmatched[0])
	}

	var topics []*returningTopic
	var rejected []error
	for _, local := range t.selectedTopics().matchingTopics(copies) {
		r := &returningTopic{
			tool:     t,
			mirrored: mirrored[local.Topic],
			original: originals[local.Topic],
			copy:     local,
			groups:   map[string]map[int32]kadm.Offset{},
			result:   returnedTopic{Topic: local.Topic, Groups: []string{}},
		}
		topics = append(topics, r)
		rejected = append(rejected, r.checkIdentity())
	}
	if err := errors.Join(rejected...); err != nil {
		return nil, err
	}

	return topics, t.findGroups(topics)
}

// checkIdentity returns an error unless the topic has stopped, and the source still has its original with as many partitions.
func (r *returningTopic) checkIdentity() error {
	switch name, partitions := r.copy.Topic, len(r.copy.Partitions); {
	case r.mirrored.Topic == "":
		return fmt.Errorf("Topic %s was not mirrored from this source. Narrow --topics, and copy it with MirrorMaker if you need it.", name)
	case r.mirrored.State != adminapi.MirrorStopped:
		return fmt.Errorf("Topic %s has not been promoted, so it has no new records. Narrow --topics.", name)
	case r.original.Topic == "":
		return fmt.Errorf("Topic %s does not exist in the source, or the principal may not describe it. Check its ACLs.", name)
	case wasRecreated(r.original, r.mirrored):
		return fmt.Errorf("Topic %s was deleted and re-created in the source. Copy all its records with MirrorMaker instead.", name)
	case len(r.original.Partitions) != partitions:
		return fmt.Errorf("Topic %s has %s in the source and %d in the destination. Add the missing ones with kafka-topics --alter "+
			"--partitions %d.", name, wording.Count(len(r.original.Partitions), "partition"), partitions,
			max(partitions, len(r.original.Partitions)))
	}
	return nil
}

// findGroups assigns the destination's committed offsets to the topics. It fails if such a group has members in either cluster.
func (t *tool) findGroups(topics []*returningTopic) error {
	local, localErr := t.destination.groups()
	remote, sourceErr := t.source.groups()
	if err := cmp.Or(localErr, sourceErr); err != nil {
		return err
	}

	for _, group := range local.Sorted() {
		if isShareGroup(group) || strings.HasPrefix(group.Group, adminapi.CopyBackGroupPrefix) {
			continue
		}

		offsets, err := t.destination.committed(group.Group, !hasMembers(group))
		if err != nil {
			return err
		}

		for _, topic := range where(topics, func(topic *returningTopic) bool { return len(offsets[topic.copy.Topic]) > 0 }) {
			for c, listed := range map[*cluster]kadm.ListedGroups{t.destination: local, t.source: remote} {
				if hasMembers(listed[group.Group]) {
					return fmt.Errorf("Group %s has offsets for %s and members in the %s. Stop them, and wait until their sessions have expired.",
						group.Group, topic.copy.Topic, c.role)
				}
			}
			topic.groups[group.Group] = offsets[topic.copy.Topic]
			topic.result.Groups = append(topic.result.Groups, group.Group)
		}
	}
	return nil
}

// withPartitions ends the transaction of an interrupted run, loads its progress, checks both logs and calls use. A dry run has no writer.
func (r *returningTopic) withPartitions(use func(*transactionWriter, []*returningPartition) error) error {
	progressGroup := adminapi.CopyBackGroupPrefix + r.mirrored.TopicID
	configs, err := r.source.configs(r.copy.Topic)
	if err != nil {
		return err
	}
	r.compacted = configs.hasPolicy("compact")

	var writer *transactionWriter
	if !r.cli.DryRun {
		if writer, err = newTransactionWriter(r.source, progressGroup, configs.number("max.message.bytes")); err != nil {
			return err
		}
		defer writer.close()
	}

	stored, storedErr := r.source.committed(progressGroup, !r.cli.DryRun)
	sourceBounds, sourceErr := r.source.fullBounds(r.copy.Topic)
	localBounds, localErr := r.destination.fullBounds(r.copy.Topic)
	if err := cmp.Or(storedErr, sourceErr, localErr); err != nil {
		return err
	}
	if r.ends == nil {
		r.ends = localBounds
	}

	var partitions []*returningPartition
	for _, id := range sortedKeys(localBounds) {
		partition := &returningPartition{
			source:      partitionLog{r.source, r.original, id},
			destination: partitionLog{r.destination, r.copy, id},
			span:        localBounds[id],
		}

		if partition.span.stable < partition.span.end {
			return fmt.Errorf("%s has an open transaction in the destination. Stop its producer and wait until it ends.", partition.destination)
		}
		if partition.span.end != r.ends[id].end {
			return partition.stillWritten()
		}
		if err := cmp.Or(partition.destination.checkReplicated(localBounds[id]), partition.source.checkReplicated(sourceBounds[id])); err != nil {
			return fmt.Errorf("%s: %w Stop its producers, and bring its followers back in sync.", partition.destination, err)
		}

		for _, offsets := range r.groups {
			if o, ok := offsets[id]; ok {
				partition.groupOffsets = append(partition.groupOffsets, o.At)
			}
		}
		if partition.stop, err = stopOffset(r.mirrored, id); err != nil {
			return err
		}

		if err := partition.resume(stored); err != nil {
			return err
		}
		if err := partition.checkSource(sourceBounds[id]); err != nil {
			return err
		}
		partitions = append(partitions, partition)
	}

	return use(writer, partitions)
}

func (r *returningTopic) notef(format string, args ...any) {
	r.result.Notes = append(r.result.Notes, fmt.Sprintf(format, args...))
}

// preview compares the histories and finds the losses. For a dry run, it also counts the records.
func (r *returningTopic) preview(_ *transactionWriter, partitions []*returningPartition) error {
	for _, p := range partitions {
		if err := p.checkHistory(); err != nil {
			return err
		}
		r.result.LostOffsets += p.lost()

		if !r.cli.DryRun {
			continue
		}
		n, err := p.destination.read(p.Next, p.span.end, committedData).count()
		if err != nil {
			return err
		}
		r.result.Records += n
	}
	return nil
}

// capOffsets lowers a group's offsets that are beyond the source's end. After the copy, they would look like progress.
func (r *returningTopic) capOffsets(group string, partitions []*returningPartition) error {
	current, err := r.source.committed(group, true)
	if err != nil {
		return err
	}

	var capped kadm.Offsets
	for _, p := range partitions {
		if current[r.copy.Topic][p.source.partition].At > p.sourceEnd {
			capped.AddOffset(r.copy.Topic, p.source.partition, p.sourceEnd, -1) // no leader epoch
		}
	}
	return r.commit(group, capped)
}

// run copies the records of a topic, and then commits the translated offsets of its groups in the source.
func (r *returningTopic) run(writer *transactionWriter, partitions []*returningPartition) error {
	for _, group := range r.result.Groups {
		if err := r.capOffsets(group, partitions); err != nil {
			return err
		}
	}

	// The losses that preview has found are counted again, because the destination may have deleted more records since.
	r.result.LostOffsets = 0
	for _, p := range partitions {
		n, err := p.copyRecords(writer)
		if err != nil {
			return err
		}
		r.result.Records += n
		r.result.LostOffsets += p.lost()
	}
	if err := r.checkUnchanged(partitions); err != nil {
		return err
	}

	if r.compacted {
		if err := r.restoreTombstones(writer, partitions); err != nil {
			return err
		}
	}

	var failed []error
	for _, group := range r.result.Groups {
		failed = append(failed, r.moveGroup(group, partitions))
	}
	return errors.Join(failed...)
}

// restoreTombstones restores the tombstones of each partition, and notes how many it has written.
func (r *returningTopic) restoreTombstones(w *transactionWriter, partitions []*returningPartition) error {
	for _, p := range partitions {
		n, err := p.restoreTombstones(w)
		if err != nil {
			return err
		}
		if n > 0 {
			r.notef("%s: wrote %s that compaction had removed from the destination.", p.source, wording.Count(n, "tombstone"))
		}
	}
	return r.checkUnchanged(partitions)
}

// checkUnchanged waits for the markers of the copy, and verifies that no one else has written to either cluster meanwhile.
func (r *returningTopic) checkUnchanged(partitions []*returningPartition) error {
	sourceBounds, sourceErr := call(r.source, "wait for the transactions in "+r.copy.Topic, func(context.Context) (map[int32]bounds, error) {
		all, err := r.source.bounds(r.copy.Topic)
		open := func(p *returningPartition) bool { return all[p.source.partition].stable < p.sourceEnd }
		if err == nil && slices.ContainsFunc(partitions, open) {
			err = kerr.RequestTimedOut // makes call try again
		}
		return all, err
	})
	localBounds, localErr := r.destination.bounds(r.copy.Topic)
	if err := cmp.Or(sourceErr, localErr); err != nil {
		return err
	}

	for _, p := range partitions {
		if err := p.checkSource(sourceBounds[p.source.partition]); err != nil {
			return err
		}
		if localBounds[p.destination.partition].end != p.span.end {
			return p.stillWritten()
		}
	}
	return nil
}

// moveGroup commits a group's translated offsets in the source, except where it has already consumed copied records beyond them.
func (r *returningTopic) moveGroup(group string, partitions []*returningPartition) error {
	current, err := r.source.committed(group, true)
	if err != nil {
		return err
	}

	var offsets kadm.Offsets
	for _, partition := range partitions {
		committed, ok := r.groups[group][partition.source.partition]
		if !ok {
			continue
		}

		translated, err := partition.translate(committed.At)
		if errors.Is(err, errUntranslatable) {
			translated = partition.translateDown(committed.At)
			r.notef("%s: group %s may repeat records, because %v.", partition.source, group, err)
		} else if err != nil {
			return err
		}

		switch old := current[committed.Topic][committed.Partition].At; {
		case old > max(translated, partition.stop):
			r.notef("%s: group %s keeps offset %d, which is ahead of its translated offset %d.", partition.source, group, old, translated)
			continue
		case old > translated: // it was either reset in the destination, or kept consuming in the source
			r.notef("%s: group %s was moved back from offset %d to %d, and will repeat those records.",
				partition.source, group, old, translated)
		}
		offsets.Add(kadm.Offset{
			Topic: committed.Topic, Partition: committed.Partition, At: translated, LeaderEpoch: -1, Metadata: committed.Metadata,
		})
	}
	return r.commit(group, offsets)
}

// commit commits a group's offsets in the source.
func (r *returningTopic) commit(group string, offsets kadm.Offsets) error {
	if len(offsets) == 0 {
		return nil
	}
	return r.source.do("commit the offsets of group "+group, func(ctx context.Context) error {
		err := r.source.admin.CommitAllOffsets(ctx, group, offsets)
		if errors.Is(err, kerr.UnknownMemberID) {
			return errors.New("it has members; stop them")
		}
		return err
	})
}
