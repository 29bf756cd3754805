package metadata

import (
	"encoding/binary"
	"slices"
)

// maxInterned limits the size of the table. A cluster with more distinct placements gains little from sharing.
const maxInterned = 8192

// interner keeps one copy of equal placements.
type interner struct {
	table map[string]*Placement // by the encoded form of the placement
	key   []byte                // buffer that intern reuses
}

// intern returns the shared copy of the placement. The caller may reuse the slices of its own.
func (in *interner) intern(placement *Placement) *Placement {
	// Each list is preceded by its length, so that different placements have different keys. The last one needs none.
	in.key = in.key[:0]
	for _, list := range [][]int32{
		placement.Replicas, placement.ISR, placement.AddingReplicas, placement.RemovingReplicas, placement.ELR, placement.LastKnownELR,
	} {
		in.key = binary.AppendUvarint(in.key, uint64(len(list)))
		for _, v := range list {
			in.key = binary.BigEndian.AppendUint32(in.key, uint32(v))
		}
	}
	for _, dir := range placement.Directories {
		in.key = append(in.key, dir[:]...)
	}

	if shared := in.table[string(in.key)]; shared != nil {
		return shared
	}

	// A full table is simply dropped. Partitions keep the placements that they have.
	if in.table == nil || len(in.table) >= maxInterned {
		in.table = make(map[string]*Placement)
	}

	shared := placement.clone()
	in.table[string(in.key)] = shared
	return shared
}

// clone returns a deep copy. If all replicas are in sync, ISR shares its slice with Replicas.
func (p *Placement) clone() *Placement {
	cloned := &Placement{
		Replicas:         cloneList(p.Replicas),
		AddingReplicas:   cloneList(p.AddingReplicas),
		RemovingReplicas: cloneList(p.RemovingReplicas),
		ELR:              cloneList(p.ELR),
		LastKnownELR:     cloneList(p.LastKnownELR),
		Directories:      cloneList(p.Directories),
	}
	cloned.ISR = cloned.Replicas
	if !slices.Equal(p.ISR, p.Replicas) {
		cloned.ISR = cloneList(p.ISR)
	}
	return cloned
}

// cloneList returns a copy of list, or nil if it is empty.
func cloneList[E any](list []E) []E {
	if len(list) == 0 {
		return nil
	}
	return slices.Clone(list)
}
