package mirror

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brolga-io/brolga/internal/base/wording"
	"github.com/brolga-io/brolga/internal/client/clusterinfo"
	"github.com/brolga-io/brolga/internal/model/adminapi"
	"github.com/brolga-io/brolga/internal/model/health"
	"github.com/brolga-io/brolga/internal/model/metadata"
)

// checkDestination looks for name conflicts, missing capacity and weaker access control.
func (a *assessment) checkDestination() {
	const subject = "destination"
	status, mirrored, err := a.copies()
	if adminapi.IsUnsupported(err) {
		a.add(health.Critical, subject, "It does not support mirroring.", "Check --bootstrap-server, or upgrade brolga.")
		return
	}

	existing, topicsErr := a.destination.topics()
	if errors.Is(err, errNoMirror) {
		err = nil // the first mirror may not have been created yet
	}
	if err := cmp.Or(err, topicsErr, a.checkFeatureLevel()); err != nil {
		a.blockOnError(subject, err, "Run assess as an administrator of the destination.")
		return
	}

	// A topic whose mirror has been deleted is an ordinary topic of the destination, and can conflict like any other.
	for _, topic := range status.Detached {
		delete(mirrored, topic.Topic)
	}

	taken := map[string]string{} // names that differ only in periods and underscores also collide
	for name := range existing {
		taken[strings.ReplaceAll(name, ".", "_")] = name
	}
	uncopied := where(a.selected, func(topic *assessedTopic) bool { return mirrored[topic.Topic].Topic == "" })
	for _, topic := range uncopied {
		if other, ok := taken[strings.ReplaceAll(topic.Topic, ".", "_")]; ok {
			a.add(health.Critical, "topic "+topic.Topic, "It conflicts with the destination's topic "+other+".",
				"Exclude this topic. To replace that one, stop its clients, save its records and group offsets, and delete it.")
		}
	}

	for name, topic := range mirrored {
		if topic.State == adminapi.MirrorStopped {
			a.add(health.Warning, "topic "+name, "It has already been promoted or failed over, and is no longer copied.",
				"If the migration was rolled back, "+adminapi.SecondAttemptAdvice+".")
		}
	}

	a.warnOnError("capacity", a.checkCapacity(uncopied))
	a.warnOnError("access", a.checkAccess())
}

func (a *assessment) checkFeatureLevel() error {
	disabled, err := call(a.destination, "read the feature levels", func(ctx context.Context) (bool, error) {
		features, err := clusterinfo.ReadFeatures(ctx, a.destination.conn)
		return features.OwnFormatsDisabled, err
	})
	if disabled {
		a.add(health.Critical, "destination", "Mirroring is disabled.", metadata.OwnFormatsRequired("mirroring"))
	}
	return err
}

// checkCapacity compares the replicas of the topics that have yet to be copied with the destination's brokers and free space.
func (a *assessment) checkCapacity(topics []*assessedTopic) error {
	const subject = "capacity"
	brokers, mostReplicas := len(a.destination.brokers), 0
	var needed, free int64
	for _, topic := range topics {
		if topic.Bytes == nil {
			a.add(health.Warning, subject, "Not checked, because the sizes are unknown.",
				"Compare the disk usage of the source with the free space.")
			return nil
		}
		replicas := topic.detail.Partitions.NumReplicas()
		mostReplicas = max(mostReplicas, replicas)
		needed += *topic.Bytes * int64(min(replicas, brokers))
	}

	if mostReplicas > brokers {
		a.add(health.Warning, subject, fmt.Sprintf("Topics have up to %d replicas, but the destination has %s.", mostReplicas,
			wording.Count(brokers, "broker")), "Add brokers to keep the same durability.")
	}

	dirs, err := a.destination.logDirs()
	if err != nil {
		return err
	}
	dirs.Each(func(d kadm.DescribedLogDir) { free += max(0, d.UsableBytes) })

	summary := fmt.Sprintf("The replicas need %s, and the destination has %s free.", wording.FormatBytes(needed), wording.FormatBytes(free))
	const remedy = "Add disks or brokers, or create the mirror with --config remote.storage.enable=true."
	switch {
	case needed > free:
		a.add(health.Critical, subject, summary, remedy)
	case needed > free/5*4:
		a.add(health.Warning, subject, summary, remedy)
	default:
		a.add(health.Notice, subject, summary, "")
	}
	return nil
}

// checkAccess warns where the destination would protect the selected topics differently from the source.
func (a *assessment) checkAccess() error {
	const subject = "access"
	originals, sourceErr := a.source.acls()
	copies, err := a.destination.acls()
	switch {
	case errors.Is(err, kerr.SecurityDisabled) && errors.Is(sourceErr, kerr.SecurityDisabled):
		return nil
	case errors.Is(err, kerr.SecurityDisabled):
		a.add(health.Warning, subject, "The destination has no authorizer, so every client could read the copies.",
			"Before any client uses it, set authorizer.class.name on its nodes, and run brolga mirror copy-access.")
		return nil
	case err == nil && errors.Is(sourceErr, kerr.SecurityDisabled):
		a.add(health.Warning, subject, onlyLocalAuthorizer, "Give each application a login and ACLs in the destination before you move it.")
		return nil
	case err != nil || sourceErr != nil:
		return cmp.Or(err, sourceErr)
	}

	var names []string
	for _, topic := range a.selected {
		names = append(names, topic.Topic)
	}
	applies := func(entry acl) bool { return entry.covers(kmsg.ACLResourceTypeTopic, names) }
	for _, entry := range where(without(where(copies, acl.allows), originals), applies) {
		a.add(health.Warning, subject, "The destination's ACL "+entry.String()+" would apply to the copies.",
			"Delete it unless that is intended.")
	}
	for _, entry := range where(without(where(originals, acl.denies), copies), applies) {
		a.add(health.Warning, subject, "The destination lacks the ACL "+entry.String()+".", "Run brolga mirror copy-access before create.")
	}

	_, err = a.compareRoles(health.Warning, a.source, a.destination, originals)
	return err
}
