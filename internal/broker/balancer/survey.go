package balancer

import (
	"crypto/rand"
	"errors"
	"fmt"
	"time"

	"github.com/brolga-io/brolga/internal/broker/controller"
	"github.com/brolga-io/brolga/internal/model/adminapi"
	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/wire"
)

const (
	// surveyTimeout exceeds the default session timeout, so that a broker that has just died is fenced before it ends.
	surveyTimeout = 12 * time.Second
	surveyPoll    = 10 * time.Millisecond
	// maxReplicaBytes bounds a reported size, so that sums cannot overflow.
	maxReplicaBytes = 1 << 48
)

// survey collects the disk usage of all active brokers.
type survey struct {
	id string
	// sizes holds the size of the largest replica of each partition, by topic.
	sizes map[wire.UUID][]int64
	// free holds the free bytes of the brokers that have reported, or -1 for one that does not know them.
	free map[int32]int64
}

// size returns the size of a partition, or 0 if it was created after the survey had begun.
func (s *survey) size(p metadata.PartitionID) int64 {
	if sizes := s.sizes[p.TopicID]; int(p.Partition) < len(sizes) {
		return sizes[p.Partition]
	}
	return 0
}

// progressReport is a broker's latest report during a job.
type progressReport struct {
	free  int64                          // in bytes, or -1 if unknown
	sizes map[metadata.PartitionID]int64 // of the replicas of partitions that are being reassigned
}

// Report records a broker's disk usage. It returns wire.NotController on a standby controller.
func (b *Balancer) Report(req *wire.ReportDiskUsageRequest) error {
	if !b.Controller.IsActive() {
		return wire.NotController
	}
	image := b.image.Load()
	if image.Broker(req.BrokerId) == nil {
		return wire.BrokerIdNotRegistered
	}

	b.mu.Lock()
	defer b.mu.Unlock()
	switch s := b.survey; {
	case req.Survey == "": // a progress report
		r := progressReport{free: req.FreeBytes, sizes: map[metadata.PartitionID]int64{}}
		for _, replica := range req.Replicas {
			id := metadata.PartitionID{TopicID: replica.TopicId, Partition: replica.Partition}
			if _, p := findPartition(image, id); p != nil && p.Reassigning() {
				r.sizes[id] = max(replica.Bytes, 0)
			}
		}
		if b.reports == nil {
			b.reports = map[int32]progressReport{}
		}
		b.reports[req.BrokerId] = r
	case s != nil && s.id == req.Survey: // a report for any other survey is ignored
		s.free[req.BrokerId] = req.FreeBytes
		for _, r := range req.Replicas {
			if sizes := s.sizes[r.TopicId]; r.Partition >= 0 && int(r.Partition) < len(sizes) {
				sizes[r.Partition] = max(sizes[r.Partition], min(r.Bytes, maxReplicaBytes))
			}
		}
	}
	return nil
}

// takeSurvey requests the disk usage of the brokers. It returns metadata in which every active broker has reported it.
func (b *Balancer) takeSurvey(before *metadata.Image) (s *survey, image *metadata.Image, err error) {
	s = &survey{id: rand.Text(), sizes: make(map[wire.UUID][]int64, before.TopicCount()), free: map[int32]int64{}}
	for t := range before.Topics() {
		s.sizes[t.ID] = make([]int64, t.PartitionCount())
	}

	// The brokers learn of a survey from the metadata. It is withdrawn whatever the outcome.
	announce := func(s *survey, id string) error {
		b.mu.Lock()
		b.survey = s
		b.mu.Unlock()
		return b.Controller.Edit(func(e controller.Edit) error {
			stateTable.set(e, surveyKey, id)
			return nil
		})
	}
	err = b.withLock(b.surveying, func() (err error) {
		if err = announce(s, s.id); err == nil {
			image, err = b.awaitReports(s)
		}
		return errors.Join(err, announce(nil, ""))
	})
	return s, image, err
}

// awaitReports polls until every active broker has reported, and returns the metadata of that moment.
func (b *Balancer) awaitReports(s *survey) (*metadata.Image, error) {
	for deadline := b.Sched.Now().Add(surveyTimeout); b.Sched.SleepUnless(b.stop, surveyPoll); {
		image, err := b.latestImage()
		if err != nil {
			return nil, err
		}

		var silent []int32
		b.mu.Lock()
		for broker := range image.Brokers() {
			if _, reported := s.free[broker.ID]; broker.Active() && !reported {
				silent = append(silent, broker.ID)
			}
		}
		b.mu.Unlock()

		switch {
		case len(silent) == 0:
			return image, nil
		case b.Sched.Now().After(deadline):
			return nil, &wire.Error{
				Code: wire.BrokerNotAvailable,
				Message: fmt.Sprintf("There is no disk usage report from %s after %v. Check the broker's log and disks.",
					adminapi.BrokersText(silent), surveyTimeout),
			}
		}
	}
	return nil, wire.NotController
}
