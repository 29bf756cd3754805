package health

import (
	"slices"
)

// MirrorProblem is a problem of a mirror, as its coordinator sees it.
type MirrorProblem struct {
	// Name is one of the findings that start with Mirror.
	Name   Name   `json:"name"`
	Mirror string `json:"mirror"`
	// Topic is empty if the problem affects the whole mirror. Detail names no other topic.
	Topic  string `json:"topic,omitempty"`
	Detail string `json:"detail"`
}

// checkMirrors adds one finding for each kind of problem. The names of the affected mirrors complete its summary.
func (e *evaluation) checkMirrors(reported []MirrorProblem) {
	for _, finding := range []Finding{
		{
			Name:    MirrorFailed,
			Summary: "a topic has failed in ",
			Remedy:  "The copied records remain readable, and may be the only ones left. Run brolga mirror status NAME for the choices.",
		},
		{
			Name:    MirrorSourceWritten,
			Summary: "the source has new records after the promotion of ",
			Remedy:  "Those records are not copied. Run brolga mirror status NAME for the choices.",
		},
		{
			Name:    MirrorStalled,
			Summary: "copying is interrupted in ",
			Remedy:  "The brokers keep retrying. Run brolga mirror status, and check the source cluster and the mirror's connection file.",
		},
		{
			Name:    MirrorIncomplete,
			Summary: "a topic is missing or unverified in ",
			Remedy:  "A failover may lack its records. Run brolga mirror status NAME for the choices.",
		},
		{
			Name:    MirrorLagging,
			Summary: "a topic is far behind in ",
			Remedy:  "Resume paused topics, raise the throttle with brolga mirror update, and check the source's quotas.",
		},
		{
			Name:    MirrorOffsetsStale,
			Summary: "group offsets are outdated in ",
			Remedy:  "After a failover, consumers would repeat more work. Run brolga mirror status NAME for the obstacle and its remedy.",
		},
	} {
		var mirrors []string
		var causes errorSet
		for _, p := range reported {
			if p.Name != finding.Name {
				continue
			}
			if p.Topic != "" {
				causes.add("topic", p.Topic, noBroker, p.Detail)
			} else {
				causes.add("mirror", p.Mirror, noBroker, p.Detail)
			}
			if !slices.Contains(mirrors, p.Mirror) {
				mirrors = append(mirrors, p.Mirror)
			}
		}

		if causes.count > 0 {
			causes.fillIn(&finding)
			finding.Mirror = mirrors[0]
			finding.Summary += pluralize(len(mirrors), "mirror ", "mirrors ") + shortList(mirrors)
			e.add(finding)
		}
	}
}
