package mirror

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brolga-io/brolga/internal/base/sched"
	"github.com/brolga-io/brolga/internal/base/wording"
	"github.com/brolga-io/brolga/internal/cli/process"
	"github.com/brolga-io/brolga/internal/client/clusterinfo"
	"github.com/brolga-io/brolga/internal/model/adminapi"
	"github.com/brolga-io/brolga/internal/model/config"
	"github.com/brolga-io/brolga/internal/model/health"
)

// The exit codes of verify.
const (
	exitDifferent  = 1
	exitIncomplete = 2
)

// verification is a run of verify.
type verification struct {
	*tool
	findings
	mirrors *adminapi.MirrorStatus
	copied  map[string]*copiedTopic
	groups  []string // those with offsets for the topics
	records atomic.Int64
}

// copiedTopic is a topic that exists in both clusters.
type copiedTopic struct {
	adminapi.MirrorTopic
	original, copy kadm.TopicDetail
	configs        topicConfigs     // of the source
	source, local  map[int32]bounds // source holds the fixed ends
	equal          atomic.Int64     // partitions whose records were all compared and are equal
}

func (c *copiedTopic) mirroring() bool { return c.State == adminapi.MirrorMirroring }

// behind reports whether a partition of the copy has yet to reach the fixed ends of the source.
func (c *copiedTopic) behind() bool {
	for p, wanted := range c.source {
		if got, ok := c.local[p]; ok && (got.end < wanted.logEnd || got.stable < wanted.stable) {
			return true
		}
	}
	return false
}

// verify compares the destination's copies with the source, and marks the unverified topics whose records are equal as verified.
func (t *tool) verify([]string) error {
	run := &verification{tool: t}
	if err := run.awaitAgreement(run.compareTopics); err != nil {
		return err
	}
	if len(run.copied) == 0 && len(run.all) == 0 {
		return errors.New("The mirror has no topics, so nothing was compared. Run brolga mirror status.")
	}

	run.compareRecords()
	run.addError("group offsets", run.compareGroups())
	if !t.skipACLs {
		run.compareACLs()
	}
	run.compareUnmirrored()
	run.markVerified()
	return run.conclude()
}

// awaitAgreement repeats a comparison for up to --timeout while it finds something that the mirror may still copy, and keeps its last
// findings.
func (v *verification) awaitAgreement(compare func(*findings) (pending bool, err error)) error {
	ctx, cancel := context.WithTimeout(context.Background(), v.timeout)
	defer cancel()
	notice := time.AfterFunc(8*time.Second, func() { v.env.Errf("Waiting for up to %s for the mirror to catch up.\n", v.timeout) })
	defer notice.Stop()

	backoff := sched.Backoff{Min: 100 * time.Millisecond, Max: 2 * time.Second}
	for {
		var found findings
		pending, err := compare(&found)
		if err != nil || !pending || sched.Sleep(ctx, backoff.Next()) != nil {
			v.all = append(v.all, found.all...)
			return err
		}
	}
}

// addError records the outcome of a comparison, unless it is nil.
func (f *findings) addError(subject string, err error) {
	switch {
	case errors.As(err, new(mismatch)):
		f.add(health.Critical, subject, err.Error(), "")
	case err != nil:
		f.add(health.Unknown, subject, err.Error(), "")
	}
}

// compareTopics compares which topics exist, their partition counts and their configs. It sets v.mirrors and v.copied.
func (v *verification) compareTopics(found *findings) (pending bool, err error) {
	status, mirrored, err := v.copies()
	if err != nil {
		return false, err
	}

	originals, sourceErr := v.source.topics()
	copies, localErr := v.destination.topics()
	if err := cmp.Or(sourceErr, localErr); err != nil {
		return false, err
	}
	found.addList(health.Unknown, "--topics", "No topic of the mirror matches ", v.unmatchedTopics(sortedKeys(mirrored)), "")

	v.mirrors, v.copied = status, map[string]*copiedTopic{}
	for _, mirror := range status.Mirrors {
		var absent []string
		for _, topic := range v.selectedTopics().matchingTopics(originals) {
			if _, ok := mirrored[topic.Topic]; !ok {
				absent = append(absent, topic.Topic)
			}
		}
		unselected, err := v.unselected(mirror.Name, absent)
		if err != nil {
			return false, err
		}

		for _, name := range without(absent, unselected.Topics) {
			i := slices.IndexFunc(mirror.Conflicts, func(c adminapi.MirrorIssue) bool { return c.Topic == name })
			if i >= 0 && mirror.Conflicts[i].Reason != adminapi.MirrorNotCreated {
				found.add(health.Critical, "topic "+name,
					"It matches mirror "+mirror.Name+", but is not being copied: "+mirror.Conflicts[i].Reason+".", "")
				continue
			}
			found.add(health.Critical, "topic "+name, "It matches mirror "+mirror.Name+", but the destination lists no copy.",
				"Check brolga mirror status for a conflict, and that both you and the mirror's principal may describe the topic.")
			pending = pending || mirror.State == adminapi.MirrorMirroring
		}
	}

	for name, topic := range mirrored {
		c := &copiedTopic{MirrorTopic: topic, original: originals[name], copy: copies[name]}
		before := len(found.all)
		err := v.compareTopic(c, found)
		if err == nil {
			v.copied[name] = c
		}
		found.addError("topic "+name, err)

		// A running mirror may still create the topic, add partitions or copy configs.
		differs := err == nil && slices.ContainsFunc(found.all[before:], func(f health.Finding) bool { return f.Severity != health.Notice })
		notListed := c.copy.Topic == ""
		pending = pending || (c.mirroring() && (differs || notListed))
	}
	return pending, nil
}

// unselected returns those names that a mirror is not meant to copy. Only the brokers know all its filters.
func (t *tool) unselected(mirror string, names []string) (all adminapi.MirrorNames, _ error) {
	for part := range slices.Chunk(names, adminapi.MaxMirrorCandidates) {
		status, err := t.query(adminapi.MirrorQuery{Name: mirror, CoordinatorOnly: true, Candidates: part})
		if err != nil {
			return all, err
		}
		all.Topics = append(all.Topics, status.Unselected.Topics...)
		all.Groups = append(all.Groups, status.Unselected.Groups...)
	}
	return all, nil
}

// compareTopic returns an error if the topic's records cannot be compared.
func (v *verification) compareTopic(topic *copiedTopic, found *findings) error {
	switch {
	case topic.original.Topic == "":
		if _, err := v.source.topics(topic.Topic); err != nil { // only a request by name reveals a missing permission
			return err
		}
		return mismatch("It does not exist in the source.")
	case topic.copy.Topic == "":
		return errors.New("The destination does not list it. Check its ACLs.")
	case wasRecreated(topic.original, topic.MirrorTopic):
		return mismatch("It was deleted and re-created in the source.")
	}

	subject := "topic " + topic.Topic
	if topic.Cause != "" && topic.State != adminapi.MirrorStopped {
		found.add(health.Unknown, subject, "Mirroring has failed: "+topic.Cause, "")
	}
	if topic.State == adminapi.MirrorPaused {
		found.add(health.Notice, subject, "It is paused, so new records are not being copied.", "")
	}
	if there, here := len(topic.original.Partitions), len(topic.copy.Partitions); there != here {
		found.addError(subject, mismatchf("It has %s in the source and %d in the destination.", wording.Count(there, "partition"), here))
	}

	original, sourceErr := v.source.configs(topic.Topic)
	local, localErr := v.destination.configs(topic.Topic)
	if err := cmp.Or(sourceErr, localErr); err != nil {
		return err
	}

	if config.IsDeletionProtected(local.values) && !config.IsDeletionProtected(original.values) {
		found.add(health.Notice, subject, "Only the destination protects it from deletion.", "")
	}

	topic.configs = original
	mirrored := config.MirroredValues(original.values)
	for _, key := range sortedKeys(mirrored) {
		if there, here := mirrored[key], local.values[key]; there != here {
			found.addError(subject, mismatchf("%s is %s in the source and %s in the destination.", key, there, here))
		}
	}
	return nil
}

// compareRecords fixes the source's end offsets, waits until they have been copied, and compares every partition.
func (v *verification) compareRecords() {
	topics := slices.Collect(maps.Values(v.copied))
	inParallel(topics, func(topic *copiedTopic) {
		var err error
		topic.source, err = v.source.fullBounds(topic.Topic)
		v.addError("topic "+topic.Topic, err)
	})

	awaited := func(topic *copiedTopic) bool { return topic.mirroring() && topic.behind() }
	v.addError("records", v.awaitAgreement(func(found *findings) (bool, error) {
		inParallel(where(topics, func(topic *copiedTopic) bool { return topic.local == nil || awaited(topic) }), func(topic *copiedTopic) {
			var err error
			topic.local, err = v.destination.bounds(topic.Topic)
			found.addError("topic "+topic.Topic, err)
		})
		return slices.ContainsFunc(topics, awaited), nil
	}))

	var partitions []clusterinfo.TopicPartition
	for _, topic := range topics {
		for p := range topic.source {
			if _, ok := topic.local[p]; ok {
				partitions = append(partitions, clusterinfo.TopicPartition{Topic: topic.Topic, Partition: p})
			}
		}
	}

	inParallel(partitions, func(p clusterinfo.TopicPartition) {
		err := v.comparePartition(v.copied[p.Topic], p.Partition)
		if err == nil {
			v.copied[p.Topic].equal.Add(1)
		}
		v.addError("partition "+p.String(), err)
	})
}

// comparePartition compares the records that both logs have. It returns an error if they differ, or if the copy lags, is too long
// or must stay unverified. A source that has grown beyond a stopped copy is added to the findings instead of being returned.
func (v *verification) comparePartition(topic *copiedTopic, partition int32) error {
	source, local := topic.source[partition], topic.local[partition]
	compare := comparison{
		source:  partitionLog{v.source, topic.original, partition},
		copy:    partitionLog{v.destination, topic.copy, partition},
		configs: topic.configs, now: v.env.Now, maxKeys: maxKeys,
	}
	subject := "partition " + compare.source.String()

	stopped := topic.State == adminapi.MirrorStopped || topic.State == adminapi.MirrorStopping
	if stopped {
		stop, err := stopOffset(topic.MirrorTopic, partition)
		if err != nil {
			return err
		}
		local.end, local.stable = stop, stop // later records were written in the destination
		if source.logEnd > stop {
			v.addError(subject, mismatchf("The source has offsets %d to %d, which come after the mirror stopped.", stop, source.logEnd-1))
		}
	}

	compare.span = bounds{start: source.start, stable: min(source.stable, local.stable), end: min(source.logEnd, local.end)}
	err := compare.run()
	v.records.Add(compare.compared)

	uncompared := local.start < min(compare.span.start, local.end)
	if uncompared && (stopped || topic.Unverified != "") {
		v.add(health.Notice, subject,
			fmt.Sprintf("The source no longer has the offsets below %d, so they were not compared.", compare.span.start), "")
	}
	if compare.expired {
		v.add(health.Notice, subject,
			"The destination has already deleted some of the source's oldest records, as the retention settings allow.", "")
	}

	lagging := local.end < source.logEnd || local.stable < source.stable
	deletionAccepted := v.acceptDeleted || isRepartitionTopic(topic.Topic)
	switch {
	case err != nil:
		return err
	case !stopped && lagging:
		return explainLag(compare.source, source, local, topic.State)
	case uncompared && !stopped && topic.Unverified != "" && !deletionAccepted:
		return errors.New("It stays unverified, because the copy has records that the source has deleted or lost. To keep them, stop " +
			"its clients in the source and run brolga mirror failover NAME --topics TOPIC. " +
			"If the source was meant to delete them, add --accept-deleted, and the mirror deletes them too.")
	case source.stable < source.end && local.stable < source.end:
		v.add(health.Notice, subject,
			fmt.Sprintf("A transaction is open, so committed records were compared up to offset %d.", source.stable), "")
	}

	// The source may have grown since its ends were fixed, so the copy is too long only if it also exceeds the current end.
	if local.end <= source.end {
		return nil
	}
	current, err := compare.source.bounds()
	if err == nil && current.end < local.end {
		return mismatchf("The source ends at offset %d, but the copy at %d.", current.end, local.end)
	}
	return err
}

// explainLag returns the reason why a copy has not reached the offsets that its source had when the comparison began.
func explainLag(log partitionLog, source, local bounds, state string) error {
	all, err := log.cluster.fullBounds(log.topic.Topic)
	switch current := all[log.partition]; {
	case err != nil: // the lag is reported without a cause
	case current.logEnd < source.logEnd:
		return fmt.Errorf("The source has lost the offsets %d to %d during the comparison. Run verify again.", current.logEnd, source.logEnd-1)
	case current.end < source.logEnd:
		return fmt.Errorf("%w Bring its followers back in sync.", log.checkReplicated(current))
	}
	return fmt.Errorf("The copy has only reached offset %d of %d, and is %s. Run brolga mirror status.", local.stable, source.logEnd, state)
}

// compareGroups compares the offsets that mirrored groups have for the topics.
func (v *verification) compareGroups() error {
	listed, sourceErr := v.source.groups()
	local, localErr := v.destination.groups()
	if err := cmp.Or(sourceErr, localErr); err != nil {
		return err
	}

	if slices.ContainsFunc(v.mirrors.Detached, func(t adminapi.MirrorTopic) bool { return v.copied[t.Topic] != nil }) {
		v.add(health.Notice, "group offsets", "They were not compared for the topics of deleted mirrors.", "")
	}

	awaited := map[string]kadm.Offsets{} // a group's topics can belong to several mirrors
	maps.Copy(listed, local)             // the source does not list a group that the principal may not describe
	names := where(listed.Groups(), func(name string) bool { return !isShareGroup(listed[name]) })
	for _, mirror := range v.mirrors.Mirrors {
		v.addList(health.Warning, "mirror "+mirror.Name, "", describeEach("", mirror.Warnings), "")
		unselected, err := v.unselected(mirror.Name, names)
		if err != nil {
			return err
		}
		for _, group := range without(names, unselected.Groups) {
			offsets, err := v.sourceOffsets(mirror, group)
			v.addError("group "+group, err)
			if len(offsets) > 0 {
				maps.Copy(offsets, awaited[group])
				awaited[group] = offsets
			}
		}
	}

	v.groups = sortedKeys(awaited)
	for _, group := range where(v.groups, func(group string) bool { return hasMembers(local[group]) }) {
		v.add(health.Notice, "group "+group, "It has members in the destination, so its offsets were not compared.", "")
		delete(awaited, group)
	}

	return v.awaitAgreement(func(found *findings) (pending bool, err error) {
		for group, offsets := range awaited {
			found.addError("group "+group, v.compareGroup(group, offsets, found))
			if len(offsets) == 0 {
				delete(awaited, group)
			}
			// What is left in offsets does not match yet. It is waited for only if its topic is mirroring and has caught up.
			offsets.Each(func(o kadm.Offset) {
				pending = pending || (v.copied[o.Topic].mirroring() && !v.copied[o.Topic].behind())
			})
		}
		return pending, nil
	})
}

// sourceOffsets returns a group's offsets for the compared topics of a mirror, and reports any that only the destination has.
func (v *verification) sourceOffsets(m adminapi.Mirror, group string) (kadm.Offsets, error) {
	local, localErr := v.destination.committed(group, false)
	offsets, sourceErr := v.source.committed(group, false)
	if err := cmp.Or(localErr, sourceErr); err != nil {
		return nil, err
	}

	unrelated := func(name string, _ map[int32]kadm.Offset) bool {
		return v.copied[name] == nil || !slices.ContainsFunc(m.Topics, func(t adminapi.MirrorTopic) bool { return t.Topic == name })
	}
	maps.DeleteFunc(offsets, unrelated)
	maps.DeleteFunc(local, unrelated)

	offsets.Each(func(o kadm.Offset) { local.Delete(o.Topic, o.Partition) })
	if len(local) > 0 {
		v.add(health.Notice, "group "+group, "It has offsets for "+listTopics(sortedKeys(local))+" that the source does not have.",
			"They have expired there, or were committed in the destination. Check that its consumers should resume at them.")
	}
	return offsets, nil
}

// compareGroup removes the offsets that have been copied from awaited, and reports the others. The group may be running, so any offset
// from the awaited one to the source's current one counts.
func (v *verification) compareGroup(group string, awaited kadm.Offsets, found *findings) error {
	copied, localErr := v.destination.committed(group, false)
	current, sourceErr := v.source.committed(group, false)
	if err := cmp.Or(localErr, sourceErr); err != nil {
		return err
	}

	for _, awaitedOffset := range awaited.Sorted() {
		topic := v.copied[awaitedOffset.Topic]
		latest, remains := current.Lookup(awaitedOffset.Topic, awaitedOffset.Partition)
		got, exists := copied.Lookup(awaitedOffset.Topic, awaitedOffset.Partition)

		lowest := min(awaitedOffset.At, latest.At)
		if exists && got.At < lowest && got.At >= topic.source[awaitedOffset.Partition].end { // the mirror caps offsets beyond the end
			ends, err := v.source.bounds(awaitedOffset.Topic)
			if err != nil {
				return err
			}
			lowest = min(lowest, ends[awaitedOffset.Partition].end)
		}

		settled := exists && awaitedOffset == latest && got.At == latest.At
		if settled && got.Metadata != latest.Metadata {
			found.addError("group "+group, mismatchf("The offsets for %s-%d have different metadata.", awaitedOffset.Topic, awaitedOffset.Partition))
			continue
		}
		inRange := lowest <= got.At && got.At <= max(awaitedOffset.At, latest.At)
		if !remains || (exists && inRange) {
			awaited.Delete(awaitedOffset.Topic, awaitedOffset.Partition)
			continue
		}

		kind, here := health.Critical, "missing"
		if exists {
			here = fmt.Sprint(got.At)
		}
		// An offset that lags is inconclusive while the group is moving or the mirror is catching up.
		if topic.mirroring() && (awaitedOffset.At != latest.At || topic.behind()) && got.At <= lowest {
			kind = health.Unknown
		}
		found.add(kind, "group "+group,
			fmt.Sprintf("The offset for %s-%d is %d in the source and %s in the destination.",
				awaitedOffset.Topic, awaitedOffset.Partition, latest.At, here),
			"This is expected if the group has moved. Otherwise, see brolga mirror status. It omits groups that the mirror may not describe.")
	}
	return nil
}

// compareACLs compares the entries for the topics and their groups. Without --topics, the source's other entries must also exist,
// except those for other topics.
func (v *verification) compareACLs() {
	const subject = "ACLs"
	originals, sourceErr := v.source.acls()
	copies, localErr := v.destination.acls()
	switch {
	case errors.Is(sourceErr, kerr.SecurityDisabled) && errors.Is(localErr, kerr.SecurityDisabled):
		return
	case errors.Is(sourceErr, kerr.SecurityDisabled) && localErr == nil:
		v.add(health.Critical, subject, onlyLocalAuthorizer, "If that is intended, add --skip-acls.")
		return
	case sourceErr == nil && errors.Is(localErr, kerr.SecurityDisabled):
		v.add(health.Critical, subject, "The source has an authorizer, but the destination has none.",
			"Set authorizer.class.name. Its clients then need ACLs.")
		return
	case sourceErr != nil || localErr != nil:
		v.add(health.Unknown, subject, cmp.Or(sourceErr, localErr).Error(), "Run verify as an administrator, or add --skip-acls.")
		return
	}

	topics := sortedKeys(v.copied)
	applies := func(a acl) bool {
		return a.covers(kmsg.ACLResourceTypeTopic, topics) || a.covers(kmsg.ACLResourceTypeGroup, v.groups)
	}
	wanted := where(originals, func(a acl) bool { return applies(a) || (len(v.topics) == 0 && a.Resource != kmsg.ACLResourceTypeTopic) })
	for _, a := range without(wanted, copies) {
		v.add(health.Critical, subject, "Only the source has "+a.String()+".",
			"Unless it only keeps moved clients away from the source, run brolga mirror copy-access.")
	}

	_, err := v.compareRoles(health.Critical, v.source, v.destination, wanted)
	v.addError("roles", err)
	sourceSettings, _ := v.source.settings() // after a failure, the values are reported as unknown
	localSettings, _ := v.destination.settings()
	v.compareAuthorizers(health.Critical, health.Notice, sourceSettings, localSettings)

	stopped := where(topics, func(name string) bool { return v.copied[name].State == adminapi.MirrorStopped })
	for _, a := range where(without(copies, originals), applies) {
		if a.allows() && a.Operation == kmsg.ACLOperationWrite && a.covers(kmsg.ACLResourceTypeTopic, stopped) {
			v.add(health.Notice, subject, "Only the destination has "+a.String()+", as is usual once producers have moved.", "")
			continue
		}
		v.add(health.Critical, subject, "Only the destination has "+a.String()+".", "If that is intended, add --skip-acls.")
	}
}

// compareUnmirrored warns about what the mirrors omit, and applications would miss after a failover.
func (v *verification) compareUnmirrored() {
	a := &assessment{tool: v.tool}
	listed, err := v.source.groups()
	a.warnOnError("group configs", cmp.Or(err, a.checkGroupConfigs(listed)))
	if !v.skipACLs {
		a.checkUsers()
		var plan accessPlan
		a.warnOnError("quotas", plan.compareQuotas(v.source, v.destination))
		a.addList(health.Warning, "quotas", "The destination does not enforce ", describeEach("", plan.SetQuotas),
			"Run brolga mirror copy-access.")
	}
	v.all = append(v.all, a.all...)
}

// markVerified allows the promotion of unverified topics whose records are equal.
func (v *verification) markVerified() {
	for _, mirror := range v.mirrors.Mirrors {
		for _, topic := range mirror.Topics {
			copied := v.copied[topic.Topic]
			if copied == nil || copied.Unverified == "" || copied.State == adminapi.MirrorStopped {
				continue
			}
			if int(copied.equal.Load()) != len(copied.copy.Partitions) {
				continue
			}

			result, err := v.change(adminapi.MirrorVerifiedOperation,
				adminapi.VerifiedMirror{Name: mirror.Name, Topics: []string{copied.Topic}, StartedAt: v.mirrors.MetadataOffset})
			if err == nil && !result.Done {
				err = errors.New(strings.Join(describeEach("", result.Obstacles), "; "))
			}
			if err != nil {
				v.add(health.Unknown, "topic "+copied.Topic, "Its records are equal, but it remains unverified: "+err.Error(),
					"Run verify again, as a principal with ALTER on the destination cluster.")
				continue
			}
			v.add(health.Notice, "topic "+copied.Topic, "It is now verified.", "")
		}
	}
}

// conclude prints the report. Unless that fails, it returns an ExitError, whose code is 0 if the clusters are equal.
func (v *verification) conclude() error {
	result, text, code := "equal", "No differences were found.", 0
	if n := v.count(health.Warning); n > 0 {
		text = "No differences were found in them, but see the " + wording.Count(n, "warning") + " above."
	}
	if v.count(health.Unknown) > 0 {
		result, text, code = "incomplete", "The comparison is incomplete.", exitIncomplete
	}
	if n := v.count(health.Critical); n > 0 {
		result, text, code = "different", "Found "+wording.Count(n, "difference")+".", exitDifferent
	}

	report := v.report("difference")
	if v.cli.JSON {
		err := v.cli.Result(map[string]any{
			"result": result, "topics": len(v.copied), "records": v.records.Load(), "groups": len(v.groups), "findings": report,
		})
		if err != nil {
			return err
		}
	} else {
		printReport(v.env, report)
		v.env.Outf("Compared %s in %s, and %s. %s\n", wording.Count(int(v.records.Load()), "record"),
			wording.Count(len(v.copied), "topic"), wording.Count(len(v.groups), "group"), text)
	}
	return &process.ExitError{Code: code}
}
