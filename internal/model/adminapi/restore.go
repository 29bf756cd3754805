package adminapi

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/brolga-io/brolga/internal/base/wording"
)

// RestoreEpochGap separates a restored topic's leader epochs from the known ones of the original. A deleted topic may have had more
// elections after the backup, and clients that do not track topic IDs ignore a leader whose epoch is lower than the last.
const RestoreEpochGap = 1000

// DescribeBackup returns the name, time and size by which an operator chooses a backup.
func DescribeBackup(name string, timeMs, bytes int64) string {
	return fmt.Sprintf("%s, taken %s, %s", name, time.UnixMilli(timeMs).UTC().Format(time.RFC3339), wording.FormatBytes(bytes))
}

// Choice describes a topic in a backup to an operator who has to choose between several of the same name.
func (t BackupTopic) Choice() string {
	return fmt.Sprintf("%s, topic ID %s", DescribeBackup(t.Backup.Name, t.Backup.TimeMs, t.Bytes), t.TopicID)
}

// RestoreSpace is the disk space that a broker can give to another restore without affecting producers.
type RestoreSpace struct {
	Bytes int64 `json:"bytes"`
	Known bool  `json:"known"`
}

// RestorePlan describes what restoring a topic would do.
type RestorePlan struct {
	Source            BackupTopic `json:"source"`
	As                string      `json:"as"`
	ReplicationFactor int         `json:"replicationFactor"`
	// Retention lists the cleanup policy and retention settings of the new topic.
	Retention string `json:"retention"`
	// DiskBytes is what all replicas will download, and Space the total over the brokers.
	DiskBytes int64        `json:"diskBytes"`
	Space     RestoreSpace `json:"space"`
	// Blocked explains why the restore would be rejected, or is empty.
	Blocked  string   `json:"blocked,omitempty"`
	Warnings []string `json:"warnings,omitempty"`
}

// DescribeDisk compares the space that a restore needs with what is available.
func DescribeDisk(needed int64, space RestoreSpace) string {
	switch {
	case needed == 0:
		return "nothing to download"
	case !space.Known:
		return wording.FormatBytes(needed) + " needed, free space unknown"
	}
	return wording.FormatBytes(needed) + " needed, " + wording.FormatBytes(space.Bytes) + " available"
}

// Facts returns the labels and values that the command and the console show.
func (p *RestorePlan) Facts() [][2]string {
	source := p.Source
	return [][2]string{
		{"Backup", source.Backup.Name},
		{"Taken", time.UnixMilli(source.Backup.TimeMs).UTC().Format(time.RFC3339)},
		{"Topic", fmt.Sprintf("%s (ID %s), %s, %s", source.Topic, source.TopicID,
			wording.Count(source.Partitions, "partition"), wording.FormatBytes(source.Bytes))},
		{"New topic", fmt.Sprintf("%s, replication factor %d", p.As, p.ReplicationFactor)},
		{"Retention", p.Retention},
		{"Disk", DescribeDisk(p.DiskBytes, p.Space)},
	}
}

// RestoreExpiry describes what retention would delete from the partitions that one broker leads if it were resumed now.
type RestoreExpiry struct {
	// Topics has every suspended topic with a retention limit, even if the broker leads none of its partitions.
	Topics []ExpiringTopic `json:"topics"`
}

// ExpiringTopic is one topic of a RestoreExpiry.
type ExpiringTopic struct {
	// Topic is empty if the caller may not describe the topic.
	Topic          string `json:"topic"`
	RetentionMs    int64  `json:"retentionMs"`
	RetentionBytes int64  `json:"retentionBytes"`
	// Partitions is the topic's partition count. Checked counts those for which the following fields are final.
	Partitions int `json:"partitions"`
	Checked    int `json:"checked"`
	// Offsets counts the offsets in the partitions. ExpiredOffsets and ExpiredBytes are what would be deleted.
	Offsets        int64 `json:"offsets"`
	ExpiredOffsets int64 `json:"expiredOffsets"`
	ExpiredBytes   int64 `json:"expiredBytes"`
}

// DescribeExpiry combines the brokers' reports into one sentence for each topic that will or may lose records.
func DescribeExpiry(reports []*RestoreExpiry) (lines []string) {
	if len(reports) == 0 {
		return []string{"No broker has reported what retention will delete."}
	}

	totals := map[string]ExpiringTopic{}
	for _, report := range reports {
		for _, topic := range report.Topics {
			// Each broker reports the topic's own settings and partition count, so only the other fields are summed.
			earlier := totals[topic.Topic]
			topic.Checked += earlier.Checked
			topic.Offsets += earlier.Offsets
			topic.ExpiredOffsets += earlier.ExpiredOffsets
			topic.ExpiredBytes += earlier.ExpiredBytes
			totals[topic.Topic] = topic
		}
	}

	for _, name := range slices.Sorted(maps.Keys(totals)) {
		topic := totals[name]
		var effects []string
		if topic.ExpiredOffsets > 0 {
			effects = append(effects, fmt.Sprintf("will lose the records at %d of its %d offsets (%s)", topic.ExpiredOffsets, topic.Offsets,
				wording.FormatBytes(topic.ExpiredBytes)))
		}
		if topic.Checked < topic.Partitions {
			unchecked := wording.Count(topic.Partitions-topic.Checked, "downloading or unavailable partition")
			effects = append(effects, "may lose uncounted records in "+unchecked)
		}

		if name == "" {
			lines = append(lines, "Topics that you may not describe may lose records.")
		} else if len(effects) > 0 {
			lines = append(lines, fmt.Sprintf("Topic %s (retention.ms=%d, retention.bytes=%d) %s.", name, topic.RetentionMs, topic.RetentionBytes,
				strings.Join(effects, " and ")))
		}
	}

	if len(lines) == 0 {
		return []string{"No records are due for deletion at the moment."}
	}
	return lines
}
