package replica

import (
	"sync/atomic"

	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/metrics"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// Topic is a topic with at least one partition on this broker.
type Topic struct {
	Name string
	ID   wire.UUID
	// Internal topics accept no records from clients.
	Internal bool

	set    *Set
	counts *metrics.Topic
	// parts is indexed by partition number, with nil entries for partitions on other brokers. A published slice is
	// immutable.
	parts atomic.Pointer[[]*Partition]
}

// Partition returns this broker's replica of a partition, or nil.
func (t *Topic) Partition(number int32) *Partition {
	parts := *t.parts.Load()
	if number < 0 || int(number) >= len(parts) {
		return nil
	}
	return parts[number]
}

// IsInternal reports whether clients may not write to the topic.
func IsInternal(name string) bool {
	return metadata.InternalTopic(name) || name == metadata.ClusterMetadataTopic
}
