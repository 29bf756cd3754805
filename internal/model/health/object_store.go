package health

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/brolga-io/brolga/internal/base/wording"
)

// ObjectStore is one broker's view of tiered storage, backups and restores.
type ObjectStore struct {
	Broker int32
	// Error describes why requests to the store have been failing for FailingFor. It is empty if they succeed.
	Error      string
	FailingFor time.Duration
	// Lag is how long the oldest segment that is due for upload has been waiting.
	Lag time.Duration
	// BacklogBytes is the size of the closed segments on this broker that are not yet in the store.
	BacklogBytes int64
	// Stalled lists the replicas that cannot upload or evict, and Damaged those whose remote data is missing or corrupt.
	Stalled, Damaged []PartitionProblem
	// CollectionError describes why the last garbage collection failed. Contested is set while deletion is suspended
	// because another cluster has written to the same directory.
	CollectionError string
	Contested       bool
	// Backups is set by the storage coordinator, or by every broker if there is none.
	Backups *Backups
	Restore Restore
}

// PartitionProblem is a problem of a partition, which is named as TOPIC-N.
type PartitionProblem struct{ Partition, Problem string }

// MaxUploadLag is how long a segment may wait for its upload before it is reported.
const MaxUploadLag = 10 * time.Minute

// SkippedObjects begins the CollectionError of a run that has completed, but could not delete some objects.
const SkippedObjects = "skipped objects that cannot be deleted, and deleted the others: "

// checkObjectStores reports the problems of tiered storage. dirs is needed only to forecast when an outage will fill the disks.
func (e *evaluation) checkObjectStores(stores []ObjectStore, dirs []LogDir) {
	// add reports the brokers for which collect adds something. Their IDs are appended to summary, and effect to the cause.
	add := func(name Name, summary, effect, remedy string, collect func(ObjectStore, *errorSet)) {
		finding := Finding{Name: name, Remedy: remedy}
		var errs errorSet
		for _, store := range stores {
			before := errs.count
			collect(store, &errs)
			if errs.count > before {
				finding.Brokers = append(finding.Brokers, store.Broker)
			}
		}

		if errs.count > 0 {
			errs.fillIn(&finding)
			finding.Summary = summary + wording.Nodes("broker", finding.Brokers)
			finding.Cause += effect
			e.add(finding)
		}
	}

	add(StorageUnavailable,
		"the object store is unavailable on ",
		" Producing continues, but local disks are not freed and remote records cannot be read."+diskForecast(stores, dirs),
		"Run brolga storage check, and repair the store or correct the setting that it names.",
		func(store ObjectStore, errs *errorSet) {
			if store.Error != "" {
				entry := errs.add("", "", store.Broker, store.Error)
				entry.period = max(entry.period, store.FailingFor)
			}
		})

	add(RemoteDataLost,
		"remote data is missing or corrupt according to ",
		" Consumers that reach these records wait.",
		"Run brolga storage repair, which shows what can be recovered. Check that no lifecycle rule expires current objects.",
		func(store ObjectStore, errs *errorSet) { store.collect(errs, store.Damaged) })

	add(UploadsLagging,
		"tiered storage is lagging on ",
		" Local segments are kept until they are safely in the store.",
		"Run brolga storage status, and check the bandwidth to the store and remote.log.manager.copy.max.bytes.per.second.",
		func(store ObjectStore, errs *errorSet) {
			switch {
			case store.Error != "": // the outage is reported as StorageUnavailable
			case store.Lag > MaxUploadLag:
				store.collect(errs, store.Stalled)
				entry := errs.add("", "", store.Broker, "an upload is overdue")
				entry.period = max(entry.period, store.Lag)
			case store.Restore.Error == "": // replicas that cannot download are reported as RestoreFailing
				store.collect(errs, store.Stalled)
			}
		})

	summary, outcome := "garbage collection of the object store has stopped on ", "The last run failed: "
	remedy := "Resolve the error. The next run starts within storage.gc.interval.ms."
	if slices.ContainsFunc(stores, func(store ObjectStore) bool { return store.Contested }) {
		remedy = "Shut down the copy of this cluster, if there is one. Then run brolga storage claim."
	} else if slices.ContainsFunc(stores, func(store ObjectStore) bool { return strings.HasPrefix(store.CollectionError, SkippedObjects) }) {
		summary, outcome = "garbage collection of the object store has skipped objects on ", "The last run "
	}
	add(StorageGCSuspended, summary, " Expired and deleted records stay in the store until their objects are deleted.", remedy,
		func(store ObjectStore, errs *errorSet) {
			switch {
			case store.Contested:
				errs.add("", "", noBroker,
					"The store has an unknown ownership token: a copy of this cluster uses it, or the metadata was rolled back.")
			case store.CollectionError != "" && store.Error == "":
				errs.add("", "", noBroker, outcome+store.CollectionError+".")
			}
		})
}

// collect adds problems that this broker has with partitions.
func (s ObjectStore) collect(errs *errorSet, partitions []PartitionProblem) {
	for _, p := range partitions {
		errs.add("partition", p.Partition, s.Broker, p.Problem)
	}
}

// diskForecast returns a sentence that names the broker whose disks an outage of the store will fill first, or "" if
// the data for an estimate is missing. It assumes that each backlog keeps growing at its average rate.
func diskForecast(stores []ObjectStore, dirs []LogDir) string {
	const minPeriod, horizon = 10 * time.Second, 365 * 24 * time.Hour

	// The backlogs are taken to have built up during the longest delay that any broker reports.
	var period time.Duration
	for _, store := range stores {
		period = max(period, store.Lag, store.FailingFor)
	}

	broker, soonest := int32(-1), horizon.Seconds()
	for _, store := range stores {
		free, known := int64(0), false
		for _, dir := range dirs {
			if dir.Broker == store.Broker && !dir.Offline && dir.Total > 0 {
				free += max(0, dir.Usable-dir.Reserve)
				known = true
			}
		}
		if !known || store.BacklogBytes == 0 || period < minPeriod {
			continue
		}

		secondsLeft := float64(free) / float64(store.BacklogBytes) * period.Seconds()
		if secondsLeft < soonest {
			broker, soonest = store.Broker, secondsLeft
		}
	}

	if broker < 0 {
		return ""
	}
	return fmt.Sprintf(" At the current rate, the disks of broker %d will be full in about %s.",
		broker, wording.FormatDuration(time.Duration(soonest*float64(time.Second))))
}
