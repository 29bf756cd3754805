package metadata

import (
	"iter"
	"slices"

	"github.com/brolga-io/brolga/internal/model/wire"
)

// chunkSize is the number of partitions that are copied when one of them changes.
const chunkSize = 64

// Topic is a topic in an Image. It must not be modified.
type Topic struct {
	Name string
	ID   wire.UUID

	owner  *owner
	chunks []*chunk
}

// chunk holds chunkSize consecutive partitions. A topic's last chunk may have fewer.
type chunk struct {
	owner *owner
	parts []Partition
}

// PartitionCount returns the number of partitions. They are numbered from 0 without gaps.
func (t *Topic) PartitionCount() int {
	if len(t.chunks) == 0 {
		return 0
	}
	last := len(t.chunks) - 1
	return last*chunkSize + len(t.chunks[last].parts)
}

// Partition returns a partition, or nil if it does not exist.
func (t *Topic) Partition(p int32) *Partition {
	if p < 0 || int(p) >= t.PartitionCount() {
		return nil
	}
	return &t.chunks[p/chunkSize].parts[p%chunkSize]
}

// Partitions returns the partitions in the order of their numbers.
func (t *Topic) Partitions() iter.Seq2[int32, *Partition] {
	return func(yield func(int32, *Partition) bool) {
		for c, chunk := range t.chunks {
			for i := range chunk.parts {
				if !yield(int32(c*chunkSize+i), &chunk.parts[i]) {
					return
				}
			}
		}
	}
}

// own returns t if o owns it, and otherwise a copy owned by o that shares t's chunks.
func (t *Topic) own(o *owner) *Topic {
	if t.owner == o {
		return t
	}
	return &Topic{Name: t.Name, ID: t.ID, owner: o, chunks: slices.Clone(t.chunks)}
}

// setPartition replaces or appends a partition. t must be owned by o.
func (t *Topic) setPartition(o *owner, p int32, part Partition) {
	chunkIndex, i := int(p/chunkSize), int(p%chunkSize)
	if chunkIndex == len(t.chunks) {
		t.chunks = append(t.chunks, &chunk{owner: o, parts: []Partition{part}})
		return
	}

	target := t.chunks[chunkIndex]
	if target.owner != o {
		target = &chunk{owner: o, parts: slices.Clone(target.parts)}
		t.chunks[chunkIndex] = target
	}

	if i == len(target.parts) {
		target.parts = append(target.parts, part)
		return
	}
	target.parts[i] = part
}

// equal reports whether two topics have the same name, ID and partitions.
func (t *Topic) equal(u *Topic) bool {
	if t == u {
		return true
	}
	if t.Name != u.Name || t.ID != u.ID || t.PartitionCount() != u.PartitionCount() {
		return false
	}

	for p, part := range t.Partitions() {
		if !part.equal(u.Partition(p)) {
			return false
		}
	}
	return true
}
