package replica

import (
	"cmp"
	"slices"
)

// Turns records the order in which a connection's partitions were served, for fetches without a session. A quota shrinks responses
// and withholds some, which defeats the client's own rotation: librdkafka, for example, advances with every request, so every other
// partition would come first only in withheld responses. The zero value is ready to use.
type Turns struct {
	served map[partKey]int64
	last   int64
}

// readInTurn makes the fetch start with the partitions that have waited longest.
func (f *Fetch) readInTurn() {
	if len(f.turns.served) > 2*len(f.requested)+maxKeptParts {
		f.turns.served = nil // most are no longer requested
	}

	parts := make([]*FetchPart, len(f.requested))
	for i := range f.requested {
		parts[i] = &f.requested[i]
		parts[i].turn = f.turns.served[parts[i].key()]
	}
	slices.SortStableFunc(parts, func(a, b *FetchPart) int { return cmp.Compare(a.turn, b.turn) })

	f.list = partList{}
	for _, part := range parts {
		f.list.pushBack(part)
	}
}

// endTurns moves the partitions that have returned records behind the others, so that a small response limit starves none. Under a
// quota, the last of several keeps its place, because it may have received only the remainder of the limit.
func (f *Fetch) endTurns() {
	var last *FetchPart
	several := false
	for i := range f.Results {
		if r := &f.Results[i]; r.Bytes > 0 {
			if last != nil {
				f.endTurn(last)
				several = true
			}
			last = r.Part
		}
	}

	if last != nil && (f.turns == nil || !several) {
		f.endTurn(last)
	}
}

// endTurn makes a partition the last to be read, in the session if there is one, and otherwise in the connection's Turns.
func (f *Fetch) endTurn(part *FetchPart) {
	if f.session != nil {
		f.session.list.remove(part)
		f.session.pushBack(part)
		return
	}

	if f.turns.served == nil {
		f.turns.served = map[partKey]int64{}
	}

	key := part.key()
	key.name = cloneName(f.img, key.name)
	f.turns.last++
	f.turns.served[key] = f.turns.last
}

// restoreOrder puts the results of a fetch without a session into the order of the request.
func (f *Fetch) restoreOrder() {
	for i := range f.requested {
		f.requested[i].turn = int64(i)
	}
	slices.SortFunc(f.Results, func(a, b FetchResult) int { return cmp.Compare(a.Part.turn, b.Part.turn) })
}
