package mirror

import (
	"cmp"
	"crypto/sha256"
	"encoding/hex"
	"slices"

	"github.com/brolga-io/brolga/internal/model/adminapi"
	"github.com/brolga-io/brolga/internal/model/metadata"
)

// planID identifies a sorted list of topics. It changes if one of them is re-created.
func planID(image *metadata.Image, names []string) string {
	hash := sha256.New()
	for _, name := range names {
		if t := image.TopicByName(name); t != nil {
			hash.Write(t.ID[:])
		}
	}
	return hex.EncodeToString(hash.Sum(nil))
}

// plan adds what the operator must review to the result of a dry run.
func (p *promotion) plan(def *metadata.Mirror, result *commandResult) {
	reports := p.m.gather(PeerRequest{Mirror: p.name, Topics: p.request.Topics, LastWrites: true})

	snap := cmp.Or(p.quiet, new(snapshot)) // there is none if all topics have begun to stop
	groups := snap.groupsByTopic()
	topics := map[string]*metadata.Topic{}
	for _, name := range p.names {
		t, mirrored := localTopic(reports.image, name)
		planned := adminapi.PlannedTopic{Topic: name, State: mirrored.State.String(), Groups: groups[name]}
		if t != nil && snap.topics[name] != nil {
			topics[name] = t
			planned.LastWriteMs = reports.lastWrite(t, snap.topics[name])
		}
		result.Plan = append(result.Plan, planned)
	}

	result.PlanID = planID(reports.image, p.names)

	result.Warnings = slices.Concat(result.Warnings, reports.findings.SkippedGroups, reports.omissions(reports.image, def, p.only),
		inventoryOf(def).Unmatched, keptDefaults(reports.image, p.names, p.m.TopicDefaults()))
	if p.quiet != nil {
		handed := p.handOver(def, snap, topics) // the promotion waits until they have reached the snapshot
		warnings, failed := p.carryFinishedJobs(handed.queues, snap)
		result.Warnings = slices.Concat(result.Warnings, handed.warnings, handed.failed, warnings, failed)
	}
}

// lastWrite returns adminapi.PlannedTopic.LastWriteMs. It is nil unless every partition has been copied up to the source's high watermark.
func (r *leaderReports) lastWrite(t *metadata.Topic, source *topicSnapshot) *int64 {
	var last int64
	for _, watermark := range source.watermarks {
		p := r.partitions[metadata.PartitionID{TopicID: t.ID, Partition: watermark.Partition}]
		if p == nil || p.End < watermark.offset {
			return nil
		}
		last = max(last, p.LastWriteMs)
	}
	return &last
}

// groupsByTopic returns, for each topic, the sorted names of the groups that have members or offsets for it.
func (s *snapshot) groupsByTopic() map[string][]string {
	groups := map[string][]string{}
	for _, g := range s.groups {
		topics := g.consumed()
		for _, o := range g.offsets {
			topics = append(topics, o.Topic)
		}
		for _, topic := range slices.Compact(slices.Sorted(slices.Values(topics))) {
			groups[topic] = append(groups[topic], g.name)
		}
	}
	return groups
}
