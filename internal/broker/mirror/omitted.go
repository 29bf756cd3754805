package mirror

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/brolga-io/brolga/internal/base/wording"
	"github.com/brolga-io/brolga/internal/broker/controller"
	"github.com/brolga-io/brolga/internal/model/adminapi"
	"github.com/brolga-io/brolga/internal/model/metadata"
)

// replaces reports whether the source's topic is known to be another one than that from which the copy was made.
func (s *sourceTopic) replaces(mirrored *metadata.MirrorTopic) bool {
	return s.err == nil && !mirrored.SourceID.IsZero() && s.id != mirrored.SourceID
}

// recordOmitted finds the matching source topics that the mirror does not have, whatever the reason. Together with the mirror's own
// topics, they cover everything that its filters select.
func (c *coordinator) recordOmitted(meta *sourceMetadata) error {
	image, def, err := c.current()
	if err != nil || def.Ended {
		return err
	}

	names := slices.DeleteFunc(sortedKeys(meta.topics), func(name string) bool {
		source := meta.topics[name]
		if source.internal || !c.client.topics.matches(name) || !def.MatchesTopic(name) {
			return true
		}

		_, mirrored := localTopic(image, name)
		sameSource := !mirrored.SourceLost && !source.replaces(&mirrored)
		return mirrored.Mirror == c.name && (sameSource || mirrored.State == metadata.MirrorReversing)
	})

	// Count the offsets in each topic, so that a failover can report how much is missing.
	starts, ends := c.client.offsets(meta, names, logStart), c.client.offsets(meta, names, logEnd)
	omitted := map[string]int64{}
	for _, name := range names {
		for i, end := range ends[name] {
			omitted[name] += end.offset - starts[name][i].offset
		}
		if cmp.Or(meta.topic(name).err, firstError(starts[name]), firstError(ends[name])) != nil {
			omitted[name] = -1
		}
	}
	c.withFindings(func(f *Findings) { f.Omitted = omitted })

	stored := append([]string{}, names[:min(len(names), metadata.MaxOmittedTopics)]...) // null would mean no change
	if slices.Equal(stored, def.Omitted) {
		return nil
	}
	return c.recordProgress(controller.MirrorProgress{Omitted: &stored})
}

// omissions returns the value for adminapi.Mirror.Conflicts. In a reason, a semicolon precedes the remedy.
func (r *leaderReports) omissions(image *metadata.Image, def *metadata.Mirror, only filter) (issues []issue) {
	names := append(sortedKeys(r.findings.Omitted), def.Omitted...)
	slices.Sort(names)

	for _, name := range slices.Compact(names) {
		add := func(reason string) { issues = append(issues, issue{Topic: name, Reason: reason}) }
		local, mirrored := localTopic(image, name)
		_, released := image.MirrorRelease(def.Name, name)
		own := mirrored.Mirror == def.Name

		switch {
		case !only.selects(name) || !def.MatchesTopic(name):
		case own && mirrored.State.Attached() && !mirrored.SourceLost && !mirrored.Unreachable: // it has just been created
		case def.Ended:
			add("it was not being copied when the mirror failed over")
		case own && !released:
			add("it has replaced the one that was copied; " + recopyAdvice)
		case released && local != nil:
			add("this cluster's topic with this name has been made writable, and is not a copy of the source's; " +
				"exclude it from the mirror, or to replace it, " + adminapi.SecondAttemptAdvice)
		case released:
			add("it was promoted or failed over, and then deleted here; " +
				"exclude it from the mirror, or to copy it again, run brolga mirror resume " + def.Name + " --topics " + name)
		case local != nil:
			add(nameConflict)
		case def.Paused:
			add("the mirror is paused; run brolga mirror resume " + def.Name)
		default:
			add(cmp.Or(r.findings.Unsynced[name], adminapi.MirrorNotCreated))
		}
	}
	return issues
}

// omissionLosses describes the source topics that a failover lacks. image and def are from before the failover.
func (r *leaderReports) omissionLosses(image *metadata.Image, def *metadata.Mirror, only filter) (losses []issue) {
	for _, i := range r.omissions(image, def, only) {
		amount := "all records"
		if n, known := r.findings.Omitted[i.Topic]; known && n >= 0 {
			amount = fmt.Sprintf("all records (%s)", wording.Count(int(n), "offset"))
		}

		reason, _, _ := strings.Cut(i.Reason, "; ") // no remedy applies after a failover
		losses = append(losses, topicIssue(i.Topic, "%s of the source's topic are missing: %s", amount, reason))
	}

	// Without the coordinator's findings, only the stored names are known, and their number is limited.
	if r.findings.Omitted == nil && len(def.Omitted) == metadata.MaxOmittedTopics {
		losses = append(losses, issue{Reason: "more source topics than these may be missing"})
	}
	return losses
}

// readmitRecreated lets the mirror copy the new source topics whose predecessors were failed over and then deleted here.
func (c *coordinator) readmitRecreated(image *metadata.Image, def *metadata.Mirror, meta *sourceMetadata) error {
	names := slices.DeleteFunc(sortedKeys(meta.topics), func(name string) bool {
		release, _ := image.MirrorRelease(c.name, name)
		if !release.UntilRecreated || image.TopicByName(name) != nil || !def.MatchesTopic(name) {
			return true
		}
		recreated := func(s *sourceTopic) bool {
			// A release without an ID is for a source topic that had already been deleted, so any topic with the name is a new one.
			return s.err == nil && (release.SourceID.IsZero() || (!s.id.IsZero() && s.id != release.SourceID))
		}
		return !recreated(meta.topics[name]) || !c.client.unanimous(name, recreated)
	})

	if len(names) == 0 {
		return nil
	}
	return c.m.awaitApplied(c.m.o.Controller.Readmit(controller.MirrorSelection{Mirror: c.name, Topics: names}))
}

// Resume implements adminapi.MirrorResumeOperation. Released topics must be named exactly, so that no pattern readmits one by accident.
func (m *Manager) Resume(_ context.Context, req adminapi.MirrorChange) (adminapi.MirrorResult, error) {
	image := m.image.Load()
	isPattern := func(name string) bool {
		_, released := image.MirrorRelease(req.Name, name)
		return !released
	}

	if len(req.Topics) == 0 || slices.ContainsFunc(req.Topics, isPattern) {
		return m.change(&req, m.o.Controller.Resume)
	}

	err := m.awaitPublished(m.o.Controller.Readmit(selectionOf(&req, req.Topics)))
	return commandResult{Done: err == nil, Topics: req.Topics}, err
}
