package topicrestore

import (
	"cmp"
	"fmt"
	"maps"
	"slices"

	"github.com/brolga-io/brolga/internal/broker/controller"
	"github.com/brolga-io/brolga/internal/model/adminapi"
	"github.com/brolga-io/brolga/internal/model/config"
	"github.com/brolga-io/brolga/internal/model/metadata"
)

// Plan returns what Restore would do, and changes nothing. It does not check the topic's objects.
func (r *Restorer) Plan(req adminapi.RestoreTopic) (plan adminapi.RestorePlan, _ error) {
	req.As = cmp.Or(req.As, req.Topic)
	if err := checkRequest(&req); err != nil {
		return plan, err
	}

	if err := r.startListing(); err != nil {
		return plan, err
	}
	defer func() { <-r.listing }()

	j, err := r.newJob(&req)
	if err != nil {
		return plan, err
	}
	plan, _, err = j.plan(&req)
	return plan, err
}

// source describes the original.
func (j *job) source() adminapi.BackupTopic {
	return adminapi.BackupTopic{
		Topic:      j.original.Name,
		TopicID:    j.original.ID.String(),
		Partitions: j.result.Partitions,
		Bytes:      j.result.Bytes,
		Deleted:    j.image.TopicByID(j.original.ID) == nil,
		Backup:     j.result.Backup,
	}
}

// plan returns the plan and the request for the controller. The controller has validated the request, unless the topic has already been
// restored.
func (j *job) plan(req *adminapi.RestoreTopic) (adminapi.RestorePlan, controller.TopicRestore, error) {
	first := j.original.Partition(0)
	creation := controller.TopicRestore{
		BackupID:          j.backup.ID,
		Name:              req.As,
		Configs:           j.configs(),
		LeaderEpoch:       j.lastEpoch() + adminapi.RestoreEpochGap,
		ReplicationFactor: len(first.Replicas) - len(first.RemovingReplicas), // the target of a reassignment in progress
		Logs:              controller.RemoteLogDocuments(j.logs),
		ValidateOnly:      true,
	}
	plan := adminapi.RestorePlan{Source: j.source(), As: req.As, Retention: j.keepRetention(creation.Configs)}
	if restored := j.image.TopicByName(req.As); restored != nil { // by an earlier attempt
		plan.ReplicationFactor = len(restored.Partition(0).Replicas)
		return plan, creation, nil
	}

	validated, err := j.callController(req, &creation)
	if err != nil {
		return plan, creation, err
	}
	plan.ReplicationFactor = validated.ReplicationFactor
	if plan.ReplicationFactor < creation.ReplicationFactor {
		j.warnReplicas(plan.ReplicationFactor, creation.ReplicationFactor)
	}

	if t := j.image.TopicByName(req.Topic); t != nil && t.ID != j.original.ID && !req.Deleted {
		j.warn("The backup has an earlier topic named %s, not the current one with ID %v.", req.Topic, t.ID)
	}
	if j.backup.Damaged && !req.AllowDamaged {
		j.warn("The backup is damaged. The restore fails if this topic is affected.")
	}

	// A tiered topic is not downloaded. checkDisks also fills in the plan, so it runs even with SkipDiskCheck.
	fits := config.IsTiered(creation.Configs) || j.checkDisks(&plan)
	if !fits && !req.SkipDiskCheck {
		plan.Blocked = fmt.Sprintf("The replicas of %s do not fit on the brokers' disks (in total, %s). Free up space or add brokers. With "+
			"--skip-disk-check, the records that do not fit are read from the store.", req.As, adminapi.DescribeDisk(plan.DiskBytes, plan.Space))
	}
	plan.Warnings = j.result.Warnings
	return plan, creation, nil
}

func (j *job) warnReplicas(actual, original int) {
	j.warn("The replication factor is %d instead of %d, because the cluster has too few brokers. Check min.insync.replicas.",
		actual, original)
}

// keepRetention adds the retention settings that the original inherited to configs, where the new topic would inherit others. It
// returns a description of the resulting settings.
func (j *job) keepRetention(configs map[string]string) string {
	broker := j.o.Config()
	current, former := config.RetentionDefaults(broker.Lookup), j.backup.Defaults
	if former == nil {
		// The best estimate is the current server.properties with the cluster-wide configs of the backup.
		broker.Cluster = j.backup.Image.Config(metadata.BrokerResource, "")
		former = config.RetentionDefaults(broker.Lookup)
	}

	settings := config.InheritedRetention(configs, former)
	shared := j.o.Defaults()
	for _, key := range slices.Sorted(maps.Keys(current)) {
		if own, ok := configs[key]; ok {
			settings[key] = own
		} else if inherited, ok := settings[key]; ok && (inherited != current[key] || shared[key] == "") {
			// Any broker may host the topic, so this broker's default counts only if all are known to share it.
			configs[key] = inherited
			j.warn("%s=%s becomes a config of the topic, because a broker has another default or has not responded.", key, inherited)
		}
	}

	if j.backup.Defaults == nil {
		return config.JoinSettings(settings) + " (the backup does not record the defaults in server.properties, so the current ones apply)"
	}
	return config.JoinSettings(settings)
}

// checkDisks adds the disk space to the plan, and reports whether the replicas may fit. The controller places them evenly, whatever
// the free space, so it also warns about each broker that lacks space for its share.
func (j *job) checkDisks(plan *adminapi.RestorePlan) bool {
	var brokers []int32
	modes := j.image.BrokerModes()
	for b := range j.image.Brokers() {
		if modes.Of(b.ID) != metadata.Decommissioned {
			brokers = append(brokers, b.ID)
		}
	}

	spaces := make([]adminapi.RestoreSpace, len(brokers))
	_ = j.o.Sched.Parallel(len(brokers), workers, func(i int) error {
		// The space of a fenced broker stays unknown.
		if !j.image.Broker(brokers[i]).Fenced {
			spaces[i] = j.o.Space(brokers[i])
		}
		return nil
	})

	size := plan.Source.Bytes
	plan.DiskBytes = size * int64(plan.ReplicationFactor)
	largest := slices.MaxFunc(j.logs, func(a, b metadata.RemoteLog) int { return cmp.Compare(a.Bytes, b.Bytes) }).Bytes
	brokerCount := int64(max(len(brokers), 1))
	share := max(largest, (plan.DiskBytes+brokerCount-1)/brokerCount) // a replica cannot be divided among brokers

	plan.Space.Known = true
	usable, fitLargest := int64(0), 0
	for i, space := range spaces {
		plan.Space.Bytes += space.Bytes
		if !space.Known {
			// A broker whose space is unknown is assumed to have room for its share, so that it does not block the restore.
			plan.Space.Known, space.Bytes = false, share
		} else if space.Bytes < share {
			j.warn("The download may pause on broker %d for lack of disk space: about %s.", brokers[i], adminapi.DescribeDisk(share, space))
		}
		usable += min(space.Bytes, size) // a broker has at most one replica of each partition
		if space.Bytes >= largest {
			fitLargest++
		}
	}
	return usable >= plan.DiskBytes && fitLargest >= plan.ReplicationFactor
}
