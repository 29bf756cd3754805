package mirror

import (
	"cmp"
	"errors"
	"fmt"
	"slices"

	"github.com/brolga-io/brolga/internal/broker/controller"
	"github.com/brolga-io/brolga/internal/broker/replica"
	"github.com/brolga-io/brolga/internal/model/adminapi"
	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/wire"
	"github.com/brolga-io/brolga/internal/storage/commitlog"
)

// origin asks a brolga source from where it has mirrored a topic.
func (c *client) origin(topic string) (origin adminapi.MirrorTopic, err error) {
	err = c.withAny(func(l *link) error {
		return l.admin(adminapi.MirrorOriginOperation, adminapi.TopicQuery{Topic: topic}, &origin)
	})
	origin.Topic = topic
	return origin, err
}

// reversible returns the source's view of the named local topics that it has mirrored and stopped, and obstacles for the other ones.
func (c *client) reversible(image *metadata.Image, names []string) (candidates []adminapi.MirrorTopic, obstacles []issue, _ error) {
	for _, name := range names {
		local, mirrored := localTopic(image, name)
		if local == nil || (mirrored.Mirror == c.name && mirrored.State.Copy()) {
			continue
		}

		origin, err := c.origin(name)
		switch {
		case adminapi.IsUnsupported(err):
			return nil, nil, wire.Errorf(wire.InvalidRequest, "A reverse mirror needs a brolga source that has mirrored this cluster. "+
				"To return to Kafka, use brolga mirror copy-back.")
		case err != nil:
			return nil, nil, unusable(c.m.o.BrokerID, err)
		case mirrored.State.Attached() && (mirrored.Mirror != c.name || mirrored.State != metadata.MirrorReversing):
			obstacles = append(obstacles,
				topicIssue(name, "it is %v in mirror %s; promote it there first, or exclude it", mirrored.State, mirrored.Mirror))
		case origin.SourceClusterID != c.m.o.ClusterID || origin.SourceTopicID != local.ID.String():
			obstacles = append(obstacles, topicIssue(name, "the other cluster's topic is not a copy of this one; "+recopyAdvice))
		case origin.State != adminapi.MirrorStopped:
			obstacles = append(obstacles, topicIssue(name, "it is %.20s in the other cluster; stop its clients here, and run "+
				"brolga mirror promote NAME --topics TOPIC there first", origin.State))
		case mirrored.State == metadata.MirrorStopped && mirrored.SourceID.String() == origin.TopicID && stoppedLater(image, local, &origin):
			obstacles = append(obstacles, topicIssue(name, "it has already moved back to this cluster; create the reverse mirror on the other one"))
		default:
			candidates = append(candidates, origin)
		}
	}
	return candidates, obstacles, nil
}

// stoppedLater reports whether a local topic has copied the markers with which the other cluster's copy stopped.
func stoppedLater(image *metadata.Image, t *metadata.Topic, origin *adminapi.MirrorTopic) bool {
	local, _ := image.MirrorPartition(t.ID, 0)
	stop, _ := stopOf(origin, 0)
	return local.StopOffset > stop
}

// stopOf returns where the other cluster's copy of a partition ends, and how many transactions it aborted. Both are 0 for a partition
// without a stop offset.
func stopOf(origin *adminapi.MirrorTopic, number int32) (offset, aborted int64) {
	if int(number) >= len(origin.Partitions) || origin.Partitions[number].StopOffset == nil {
		return 0, 0
	}
	return *origin.Partitions[number].StopOffset, origin.Partitions[number].AbortedTransactions
}

// previewReverse compares the ends of topics that are still writable with the stop offsets.
func (c *client) previewReverse(candidates []adminapi.MirrorTopic) (obstacles []issue) {
	for i := range candidates {
		found, _ := c.compareEnds(&candidates[i], true)
		obstacles = append(obstacles, found...)
	}
	return obstacles
}

// reverse turns the named local topics into copies. One that has diverged stays read-only, so that its records can be saved.
func (o *operation) reverse(names []string) ([]issue, error) {
	candidates, rejected, err := o.source.reversible(o.m.image.Load(), names)
	if err != nil || len(candidates) == 0 {
		return rejected, err
	}

	selection := controller.MirrorSelection{Mirror: o.name}
	for i := range candidates {
		selection.Topics = append(selection.Topics, candidates[i].Topic)
	}
	if err := o.m.awaitPublished(o.m.o.Controller.BeginReverse(selection)); err != nil {
		return nil, err
	}

	// A topic stays among the candidates until it has been reversed or rejected for good.
	waiting, err := o.retry(func() (waiting []issue, _ bool) {
		candidates = slices.DeleteFunc(candidates, func(origin adminapi.MirrorTopic) bool {
			obstacles, permanent := o.source.compareEnds(&origin, false)
			if len(obstacles) == 0 {
				obstacles, permanent = o.finishReverse(&origin)
			}

			if permanent {
				rejected = append(rejected, obstacles...)
			} else {
				waiting = append(waiting, obstacles...)
			}
			return permanent || len(obstacles) == 0
		})
		return waiting, false
	})
	return append(rejected, waiting...), err
}

// compareEnds returns an obstacle for each range of records that only one cluster has. permanent is set if the list is final. In a dry
// run, the topic need not be reversing yet.
func (c *client) compareEnds(origin *adminapi.MirrorTopic, dryRun bool) (obstacles []issue, permanent bool) {
	reports := c.m.gather(PeerRequest{Topic: origin.Topic})
	topic, mirrored := localTopic(reports.image, origin.Topic)
	sameTopic := topic != nil && topic.ID.String() == origin.SourceTopicID
	expectedState := dryRun || mirrored.State == metadata.MirrorReversing || mirrored.State == metadata.Mirroring
	if !sameTopic || !expectedState {
		return []issue{topicIssue(origin.Topic, "it has been deleted or changed by another command; run the command again")}, true
	}

	if mirrored.State == metadata.Mirroring {
		return nil, false // an attempt with an unknown outcome has succeeded
	}

	add := func(format string, args ...any) {
		obstacles = append(obstacles, topicIssue(topic.Name, format, args...))
	}
	permanent = true
	for number := range topic.Partitions() {
		report := reports.partitions[metadata.PartitionID{TopicID: topic.ID, Partition: number}]
		if report == nil || report.HighWatermark < report.End {
			add("partition %d is waiting for its leader or its followers", number)
			permanent = false
			continue
		}

		if report.OpenTransactions > 0 {
			add("partition %d has an open transaction at offset %d; run the command again when it has ended", number, report.Stable)
			permanent = false
		}

		stop, aborted := stopOf(origin, number)
		switch {
		case report.End > stop:
			add("partition %d: offsets %d to %d exist only here; "+recopyAdvice, number, stop, report.End-1)
		case report.End < stop:
			add("partition %d ends at offset %d, but the other cluster had copied it up to %d; "+recopyAdvice, number, report.End, stop)
		}

		// Transactions that the failover aborted may have committed here afterwards, although they began below the stop offset.
		if report.End <= stop || aborted == 0 {
			continue
		}
		transactions, err := c.abortedAt(commitlog.TopicPartition{Topic: topic.Name, Partition: number}, stop)
		if err != nil || int64(len(transactions)) < aborted {
			add("partition %d: the failover aborted %d transactions that began before offset %d; those that committed exist only here",
				number, aborted, stop)
		}
		for _, txn := range transactions {
			add("partition %d: the failover aborted the records of producer %d at offsets %d to %d; if they committed, they exist only here",
				number, txn.ProducerId, txn.FirstOffset, stop-1)
		}
	}
	return obstacles, permanent
}

// abortedAt returns the source's aborted transactions that were open at an offset.
func (c *client) abortedAt(partition commitlog.TopicPartition, offset int64) (aborted []wire.FetchResponseAbortedTransaction, _ error) {
	meta, err := c.metadata([]string{partition.Topic})
	if err != nil {
		return nil, err
	}

	source := meta.topic(partition.Topic)
	if int(partition.Partition) >= len(source.partitions) {
		return nil, errNotListed
	}

	task := &copyTask{TopicPartition: partition, sourceID: source.id, source: source.partitions[partition.Partition]}
	err = c.withLink(task.source.address, func(l *link) error {
		// Only the list of aborted transactions is of interest, so the fetch asks for one byte.
		req := l.newFetch(true, 1)
		req.IsolationLevel = 1 // read_committed
		req.add(task, offset, 1)
		resp, err := req.send()
		if err == nil && resp.partitions[req.keyOf(task)] != nil {
			aborted = resp.partitions[req.keyOf(task)].AbortedTransactions
		}
		return err
	})

	return slices.DeleteFunc(aborted, func(txn wire.FetchResponseAbortedTransaction) bool { return txn.FirstOffset >= offset }), err
}

// finishReverse starts mirroring a topic that ends at the stop offsets, if it passes the continuity check.
func (o *operation) finishReverse(origin *adminapi.MirrorTopic) (obstacles []issue, permanent bool) {
	image, name := o.m.image.Load(), origin.Topic
	topic, mirrored := localTopic(image, name)
	if mirrored.State == metadata.Mirroring {
		return nil, false // an earlier attempt has succeeded
	}

	// Each broker checks the partitions that it leads, so the counts add up unless one has failed or a leader has changed.
	var failure error
	compared := 0
	for _, resp := range o.m.broadcast(image, PeerRequest{Mirror: o.name, MetadataOffset: image.EndOffset(), Compare: name}) {
		if resp.Diverged != "" {
			return []issue{{Topic: name, Reason: resp.Diverged + "; " + recopyAdvice}}, true
		}
		compared += resp.Compared
		failure = cmp.Or(failure, resp.err)
	}
	if topic == nil || compared != topic.PartitionCount() {
		return []issue{topicIssue(name, "the continuity check is incomplete: %s", cmp.Or(textOf(failure), "a leader has changed"))}, false
	}

	// The ID is read after the configs, so that they cannot be those of a re-created topic.
	configs := o.source.configs([]string{name})[name]
	meta, err := o.source.metadata([]string{name})
	if err == nil {
		err = cmp.Or(configs.err, meta.topic(name).err)
	}
	if err == nil && meta.topic(name).id.String() != origin.TopicID {
		err = errRecreated
	}
	if err == nil {
		req := o.topicRequest(name, meta.topic(name), configs)
		req.StoppedMs = origin.StoppedMs
		err = o.m.awaitApplied(o.m.o.Controller.FinishReverse(req))
	}
	if err != nil {
		return []issue{{Topic: name, Reason: textOf(err)}}, errors.Is(err, wire.PolicyViolation)
	}
	return nil, false
}

// compareTopic runs the continuity check for the partitions of a reversing topic that this broker leads.
func (m *Manager) compareTopic(mirror, name string) (resp PeerResponse, _ error) {
	image := m.image.Load()
	local, mirrored := localTopic(image, name)
	if image.Mirror(mirror) == nil || mirrored.Mirror != mirror || mirrored.State != metadata.MirrorReversing {
		return resp, replica.ErrNotMirroring
	}

	source := m.newClient(identityOf(image.Mirror(mirror)))
	defer source.close()
	meta, err := source.metadata([]string{name})
	if err != nil {
		return resp, err
	}
	remote := meta.topic(name)
	if remote.err != nil {
		return resp, remote.err
	}

	if len(remote.partitions) < local.PartitionCount() {
		return PeerResponse{Diverged: "it has more partitions than in the other cluster"}, nil
	}

	byLeader := map[string][]*copyTask{}
	for number, p := range local.Partitions() {
		if p.Leader != m.o.BrokerID {
			continue
		}
		task, err := m.newTask(image, &partitionProgress{id: metadata.PartitionID{TopicID: local.ID, Partition: number}}, remote, nil)
		if err != nil {
			return resp, err
		}
		byLeader[task.source.address] = append(byLeader[task.source.address], task)
	}

	for _, address := range sortedKeys(byLeader) {
		err := source.withLink(address, func(l *link) error {
			_, err := l.compare(byLeader[address])
			return err
		})

		for _, task := range byLeader[address] {
			switch err := cmp.Or(err, task.err); {
			case isFatal(err):
				return PeerResponse{Diverged: fmt.Sprintf("partition %d: %v", task.Partition, err)}, nil
			case err != nil:
				return PeerResponse{}, err
			}
			resp.Compared++
		}
	}
	return resp, nil
}
