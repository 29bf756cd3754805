package tables

import (
	"encoding/json"
	"fmt"
	"maps"
	"slices"

	"github.com/brolga-io/brolga/internal/model/adminapi"
	"github.com/brolga-io/brolga/internal/service/tables/iceberg"
)

// progressProperty is the table property that holds the progress. Snapshot summaries cannot, because other engines expire them.
const progressProperty = "brolga.offsets"

const maxGaps = 20

// progress says which records a table has. It is committed together with their rows.
type progress struct {
	history
	ClusterID string `json:"clusterId"`
	TopicID   string `json:"topicId"`
	// Positions is indexed by partition. A partition that was added later starts at 0.
	Positions []position `json:"partitions"`
	// LastRecords identifies the last copied record of each partition, unless a reset has moved its position.
	LastRecords map[int32]fingerprint `json:"lastRecords,omitempty"`
	// Diverged has, for each partition that has lost records that were copied, the offset from which its log differs. It is
	// stored because the log may grow until the loss can no longer be seen.
	Diverged map[int32]divergence `json:"diverged,omitempty"`
	// Lost is set, until a reset, if the table replaces one that has vanished. LossUnknown is set until the group has been asked.
	Lost        bool `json:"lost,omitempty"`
	LossUnknown bool `json:"lossUnknown,omitempty"`
	// CaughtUpMs is the time from which delete.retention.ms protects the tombstones that the table still needs: the start of the last
	// round that is known to have reached all ends or, before that, the end of firstCopyGrace.
	CaughtUpMs int64 `json:"caughtUpMs,omitempty"`

	AppendedMs    int64               `json:"appendedMs,omitempty"`
	ErrorRows     int64               `json:"errorRows,omitempty"`
	LastError     string              `json:"lastError,omitempty"`
	MissedOffsets int64               `json:"missedOffsets,omitempty"`
	Gaps          []adminapi.TableGap `json:"gaps,omitempty"`

	// KeyForms describes the first maxKeyForms forms that keys have had, such as "text" or `shop.Key("id" number)`.
	KeyForms []string `json:"keyForms,omitempty"`
	// InferredColumns counts the columns that were added for JSON without a schema, and OverflowRows the rows with a field for
	// which there was no room. RawJSONRows counts the values that start like a JSON object, but have neither columns nor an error.
	// JSONColumns is set once such a value was copied with table.json.columns.
	JSONColumns     bool  `json:"jsonColumns,omitempty"`
	InferredColumns int   `json:"inferredColumns,omitempty"`
	OverflowRows    int64 `json:"overflowRows,omitempty"`
	RawJSONRows     int64 `json:"rawJsonRows,omitempty"`
	// OpenSiblings has the IDs of the columns with a suffix that no record with a schema ID has used as a sibling yet.
	OpenSiblings []int `json:"openSiblings,omitempty"`
}

// position is the next offset to copy, and the leader epoch of the batch before it.
type position struct {
	Offset int64 `json:"offset"`
	Epoch  int32 `json:"epoch"`
}

const unknownEpoch = -1

func progressOf(t *iceberg.Table) (*progress, error) {
	text, ok := t.Properties[progressProperty]
	if !ok {
		return nil, iceberg.ErrForeign
	}

	p := &progress{}
	if err := json.Unmarshal([]byte(text), p); err != nil {
		return nil, fmt.Errorf("invalid table property %s: %w", progressProperty, err)
	}
	if len(p.Positions) == 0 {
		return nil, fmt.Errorf("invalid table property %s: it has no partitions", progressProperty)
	}

	if p.LastRecords == nil {
		p.LastRecords = map[int32]fingerprint{}
	}
	return p, nil
}

func (p *progress) properties() map[string]string {
	text, _ := json.Marshal(p) // cannot fail
	return map[string]string{progressProperty: string(text)}
}

// extend adds the positions of new partitions.
func (p *progress) extend(partitions int) {
	for len(p.Positions) < partitions {
		p.Positions = append(p.Positions, position{Epoch: unknownEpoch})
	}
}

// skipTo records that a partition's records below an offset were deleted before they were copied.
func (p *progress) skipTo(partition int32, offset int64) {
	gap := adminapi.TableGap{Partition: partition, From: p.Positions[partition].Offset, To: offset}
	p.MissedOffsets += gap.To - gap.From
	p.Gaps = append(p.Gaps, gap)
	p.Gaps = p.Gaps[max(len(p.Gaps)-maxGaps, 0):]
	p.Positions[partition] = position{Offset: offset, Epoch: unknownEpoch}
}

// blockedError says why a table needs the operator's decision.
type blockedError string

func (e blockedError) Error() string { return string(e) }

// checkSource returns a blockedError unless the positions belong to the source's log.
func (p *progress) checkSource(s *source) error {
	switch {
	case p.ClusterID != s.clusterID:
		return blockedError(adminapi.OtherClustersTable(s.name, p.ClusterID))
	case p.TopicID != s.topicID():
		return blockedError(fmt.Sprintf("The topic was re-created, and the table has the rows of the old one. Continue the table with "+
			"brolga table reset %[1]s --to earliest (or --to current after a restore), or remove it with brolga table delete %[1]s; "+
			"the rows of the old topic and of expired records will not return.", s.name))
	case len(p.Diverged) > 0:
		partition := slices.Min(slices.Collect(maps.Keys(p.Diverged)))
		return blockedError(fmt.Sprintf("The log of partition %d %v, so the table may have rows that the topic has lost. To keep them "+
			"and copy the new records, run brolga table reset %s --to current.", partition, p.Diverged[partition], s.name))
	}
	return nil
}
