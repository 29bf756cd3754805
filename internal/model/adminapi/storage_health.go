package adminapi

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/brolga-io/brolga/internal/model/health"
)

// InUse reports whether the broker has an object store or needs one.
func (s *StorageStatus) InUse() bool { return s.URL != "" || s.StorageID != "" }

// Observe converts the status of a broker to the input of the health model.
func (s *StorageStatus) Observe(broker int32, now time.Time) health.ObjectStore {
	store := health.ObjectStore{Broker: broker, Error: s.Error, BacklogBytes: s.BacklogBytes}
	if s.ErrorSinceMs > 0 {
		store.FailingFor = now.Sub(time.UnixMilli(s.ErrorSinceMs))
	}
	for _, t := range s.Topics {
		store.Lag = max(store.Lag, time.Duration(t.LagMs)*time.Millisecond)
	}

	for _, p := range s.Partitions {
		problem := health.PartitionProblem{Partition: fmt.Sprintf("%s-%d", p.Topic, p.Partition), Problem: p.Problem}
		if p.Damaged {
			store.Damaged = append(store.Damaged, problem)
		} else if p.Problem != "" {
			store.Stalled = append(store.Stalled, problem)
		}
	}

	if collection := s.Collection; collection != nil {
		store.CollectionError, store.Contested = collection.Error, collection.Contested
		for _, name := range collection.Damaged {
			if strings.Contains(name, " ") { // a backup, which is reported through its flag, or another cluster's hold
				continue
			}
			listed := slices.ContainsFunc(store.Damaged, func(p health.PartitionProblem) bool { return p.Partition == name })
			if !listed {
				store.Damaged = append(store.Damaged, health.PartitionProblem{Partition: name, Problem: "a referenced object is missing or corrupt"})
			}
		}
	}
	return store
}

// ReportsBackups reports whether the health model needs this broker's BackupStatus.
func (s *StorageStatus) ReportsBackups(broker int32) bool {
	return s.Coordinator == broker || s.Coordinator < 0
}

// LastGood returns the newest complete, undamaged backup, or nil.
func (s *BackupStatus) LastGood() *Backup {
	for i, b := range slices.Backward(s.Backups) {
		if b.Complete && !b.Damaged {
			return &s.Backups[i]
		}
	}
	return nil
}

// Observe converts the status of a broker to the input of the health model. restore is from the same broker. It returns nil if
// the cluster does not use backups.
func (s *BackupStatus) Observe(restore *RestoreStatus, now time.Time) *health.Backups {
	if s.IntervalMs == 0 && len(s.Backups) == 0 {
		return nil
	}

	backups := &health.Backups{Interval: time.Duration(s.IntervalMs) * time.Millisecond, Obstacle: s.Unavailable}
	if b := s.LastGood(); b != nil {
		backups.Last = time.UnixMilli(b.TimeMs)
	}
	if s.ScheduledSinceMs > 0 {
		backups.ScheduledFor = now.Sub(time.UnixMilli(s.ScheduledSinceMs))
	}

	switch {
	case restore.SourceURL != "" && s.Unavailable != "":
		backups.Interval = 0 // the schedule starts when the cluster no longer depends on the backup that it was restored from
	case s.Coordinator < 0 && s.URL != "":
		// This broker will be the coordinator once it is unfenced. In a new cluster, no backup has been missed yet.
		backups.Obstacle = ""
		if len(s.Backups) > 0 {
			backups.Obstacle = "There is no storage coordinator, because every broker that has an object store is fenced."
		}
	}

	// The jobs are oldest first, so the last finished one determines the error.
	for _, job := range s.Jobs {
		if job.Done {
			backups.Error = job.Error
		}
	}
	for _, b := range s.Backups {
		if b.Damaged {
			backups.Damaged = append(backups.Damaged, b.Name)
		}
	}
	return backups
}

// Observe converts the status of a broker to the input of the health model.
func (r *RestoreStatus) Observe() health.Restore {
	return health.Restore{
		Source: r.SourceURL, Lazy: r.Lazy, SuspendedTopics: r.SuspendedTopics, Downloading: r.Partitions, Error: r.Error,
		WithheldSchedule: r.WithheldSchedule, WithheldTables: strings.Join(r.WithheldTables, ", "),
	}
}

// SumTopics combines the totals that the leaders report for each topic. The result is sorted by name.
func SumTopics(statuses []*StorageStatus) []TieredTopic {
	var all []TieredTopic
	for _, s := range statuses {
		all = append(all, s.Topics...)
	}
	slices.SortFunc(all, func(a, b TieredTopic) int { return strings.Compare(a.Topic, b.Topic) })

	// The entries of each topic are now adjacent, and are merged in place.
	sums := all[:0]
	for _, topic := range all {
		if len(sums) == 0 || sums[len(sums)-1].Topic != topic.Topic {
			sums = append(sums, topic)
			continue
		}
		sum := &sums[len(sums)-1]
		sum.Partitions += topic.Partitions
		sum.LocalBytes += topic.LocalBytes
		sum.RemoteBytes += topic.RemoteBytes
		sum.LagBytes += topic.LagBytes
		sum.LagMs = max(sum.LagMs, topic.LagMs)
	}
	return sums
}
