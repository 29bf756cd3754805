// Package cleanup describes when the oldest records of a topic will be deleted or compacted, or what prevents that.
//
// It has no rules of its own. The code that deletes, compacts or uploads a partition's segments explains its decision to a Note. A broker
// collects the notes of the partitions that it leads in an Outlook, and a client merges the outlooks of all leaders.
package cleanup

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/brolga-io/brolga/internal/base/wording"
)

// ClockSkewMs is how far a producer's clock may run ahead before its timestamps are considered to be in the future.
const ClockSkewMs = 5_000

// Reason is one explanation, and the partitions to which it applies.
type Reason struct {
	// Text consists of sentences that name the relevant settings. It may contain "{time}", which stands for the times below.
	Text       string  `json:"text"`
	Partitions []int32 `json:"partitions"`
	// FirstMs and LastMs are the earliest and the latest Unix time among the partitions.
	FirstMs int64 `json:"firstMs"`
	LastMs  int64 `json:"lastMs"`
}

// Outlook has the reasons of a topic's partitions. It is not safe for concurrent use.
type Outlook struct {
	Reasons []Reason `json:"reasons"`
}

// Add adds a reason, or merges it with the one that has the same text.
func (o *Outlook) Add(reason Reason) {
	for i, known := range o.Reasons {
		if known.Text == reason.Text {
			o.Reasons[i] = Reason{
				known.Text, append(known.Partitions, reason.Partitions...), min(known.FirstMs, reason.FirstMs), max(known.LastMs, reason.LastMs),
			}
			return
		}
	}
	o.Reasons = append(o.Reasons, reason)
}

// Lines returns a line for people for each reason. It sorts the reasons by their partitions.
func (o *Outlook) Lines() (lines []string) {
	for i, reason := range o.Reasons {
		slices.Sort(reason.Partitions)
		o.Reasons[i].Partitions = slices.Compact(reason.Partitions)
	}
	// The order in which the leaders have responded must not matter.
	slices.SortStableFunc(o.Reasons, func(a, b Reason) int { return slices.Compare(a.Partitions, b.Partitions) })

	const layout, maxListBytes = "2006-01-02 15:04:05 UTC", 40
	for _, reason := range o.Reasons {
		when := time.UnixMilli(reason.FirstMs).UTC().Format(layout)
		if last := time.UnixMilli(reason.LastMs).UTC().Format(layout); last != when {
			when += " (latest: " + last + ")"
		}

		lines = append(lines, fmt.Sprintf("%s (%s): %s", wording.Count(len(reason.Partitions), "partition"),
			wording.Clip(wording.IDs(reason.Partitions), maxListBytes), strings.ReplaceAll(reason.Text, "{time}", when)))
	}
	return lines
}

// Note records a reason for one partition. atMs is the Unix time for "{time}" in the format, or 0. The arguments must be the same for
// all partitions of a topic, such as its settings, so that the reasons can be merged.
type Note func(atMs int64, format string, args ...any)

// For returns the Note of a partition.
func (o *Outlook) For(partition int32) Note {
	return func(atMs int64, format string, args ...any) {
		o.Add(Reason{fmt.Sprintf(format, args...), []int32{partition}, atMs, atMs})
	}
}

// After returns the time that is delayMs after another. It does not overflow for a setting of math.MaxInt64.
func After(timeMs, delayMs int64) int64 {
	const far = 1 << 61
	return min(timeMs, far) + min(delayMs, far)
}

// Limits notes when the oldest segment, whose largest timestamp is largestMs, exceeds retention.ms or retention.bytes. A negative limit
// is none. prefix is "local." for the local copy of a tiered segment, and otherwise empty.
func (note Note) Limits(prefix string, limitMs, limitBytes, largestMs, nowMs int64) {
	oldest := "The oldest " + strings.ReplaceAll(prefix, ".", " ") + "segment"
	const millennium = 1000 * 365 * 24 * 3_600_000
	if limitMs > millennium {
		limitMs = -1 // such as the largest number, with which people mean "forever"
	}

	if limitMs >= 0 {
		note(After(largestMs, limitMs), "%s expires at {time}, when its newest record is older than %sretention.ms=%d.", oldest, prefix, limitMs)
		note.IfFuture(largestMs, nowMs)
	}
	if limitBytes >= 0 {
		note(0, "%s expires when the later ones hold %sretention.bytes=%d, which is a limit for each partition.", oldest, prefix, limitBytes)
	}
	if limitMs < 0 && limitBytes < 0 {
		note(0, "%s does not expire, because neither %sretention.ms nor %[2]sretention.bytes limits it.", oldest, prefix)
	}
}

// IfFuture notes the timestamp from which a segment's age is counted, if it lies in the future.
func (note Note) IfFuture(timestampMs, nowMs int64) {
	if timestampMs > nowMs+ClockSkewMs {
		note(timestampMs, "A record has a timestamp in the future, {time}, which holds up its segment and all later ones. "+
			"Set message.timestamp.after.max.ms to reject such records.")
	}
}

// OpenTransaction is the text for a transaction that keeps a closed segment from being compacted, or its local copy from being deleted.
const OpenTransaction = "An open transaction holds up its segment and all later ones, until it ends or exceeds its producer's " +
	"transaction.timeout.ms. To find it, run kafka-transactions list or find-hanging."
