package records

import (
	"fmt"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brolga-io/brolga/internal/wire"
	"github.com/brolga-io/brolga/internal/wording"
)

// describeInternal returns a summary of a __consumer_offsets record. It returns "" for other records and for those it
// cannot decode.
func describeInternal(r *kgo.Record) string {
	if r.Topic != "__consumer_offsets" || r.Attrs.IsControl() {
		return ""
	}
	key, err := wire.DecodeGroupRecordKey(r.Key)
	if err != nil {
		return ""
	}
	switch k := key.(type) {
	case *wire.OffsetCommitKey:
		if r.Value == nil {
			return fmt.Sprintf("Group %s: committed offset for %s-%d deleted.", k.Group, k.Topic, k.Partition)
		}
		value, _, err := wire.DecodeGroupRecordValue(key.RecordType(), r.Value)
		if v, ok := value.(*wire.OffsetCommitValue); ok && err == nil {
			return fmt.Sprintf("Group %s: committed offset for %s-%d is %d.", k.Group, k.Topic, k.Partition, v.Offset)
		}
	case *wire.GroupMetadataKey:
		if r.Value == nil {
			return fmt.Sprintf("Group %s deleted.", k.Group)
		}
		value, _, err := wire.DecodeGroupRecordValue(key.RecordType(), r.Value)
		if v, ok := value.(*wire.GroupMetadataValue); ok && err == nil {
			return fmt.Sprintf("Group %s: generation %d with %s.", k.Group, v.Generation, wording.Count(len(v.Members), "member"))
		}
	}
	return ""
}
