package controller

import (
	"slices"

	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// completeReassignment ends a reassignment once its new replicas are in sync (KIP-455). If it removes more replicas than it adds,
// those that stay must be in sync too, because the ISR could otherwise end up smaller (KAFKA-19975).
func (c *partitionChange) completeReassignment() {
	if len(c.adding) == 0 && len(c.removing) == 0 {
		return
	}

	isr, replicas := c.isr, c.replicas
	if len(c.removing) > 0 {
		isr, replicas = difference(isr, c.removing), difference(replicas, c.removing)
	}

	required := difference(c.adding, c.removing) // a replica of an earlier target is in both lists
	if len(required) < len(c.removing) {
		required = replicas
	}
	if len(isr) == 0 || len(replicas) == 0 || containsOther(required, isr) {
		return
	}

	c.isr = isr
	c.replicas = replicas
	c.adding = nil
	c.removing = nil
}

// setAssignment adds any changes to the replicas and their directories to the record.
func (c *partitionChange) setAssignment(record *wire.PartitionChangeRecord) {
	if !slices.Equal(c.replicas, c.from.Replicas) {
		record.Replicas = c.replicas
	}
	if !slices.Equal(c.adding, c.from.AddingReplicas) {
		record.AddingReplicas = notNull(c.adding)
	}
	if !slices.Equal(c.removing, c.from.RemovingReplicas) {
		record.RemovingReplicas = notNull(c.removing)
	}

	// The directories are listed in the order of the replicas, so they can change with that list as well as by a move.
	if !c.d.recordsDirectories() || (record.Replicas == nil && c.moved == metadata.NoLeader) {
		return
	}
	dirs := make([]wire.UUID, len(c.replicas))
	for i, b := range c.replicas {
		dirs[i] = c.directory(b)
	}
	if !slices.Equal(dirs, c.from.Directories) {
		record.Directories = dirs
	}
}

// directory returns the log directory of a replica after the change.
func (c *partitionChange) directory(id int32) wire.UUID {
	switch {
	case id == c.moved:
		return c.dir
	case slices.Contains(c.from.Replicas, id):
		return c.from.Directory(id)
	}
	return c.d.newReplicaDir(id)
}

// containsOther reports whether list has an element that is not in of.
func containsOther(list, of []int32) bool {
	return slices.ContainsFunc(list, func(id int32) bool { return !slices.Contains(of, id) })
}

// difference returns the elements of a that are not in b, in the order of a.
func difference(a, b []int32) []int32 {
	return slices.DeleteFunc(slices.Clone(a), func(id int32) bool { return slices.Contains(b, id) })
}
