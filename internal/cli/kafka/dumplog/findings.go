package dumplog

import (
	"cmp"
	"slices"
)

// offsetPairs collects pairs of offsets or timestamps by file, in the order in which they were found.
type offsetPairs struct {
	files []string
	pairs map[string][]offsetPair
}

type offsetPair struct{ a, b int64 }

func (p *offsetPairs) add(file string, a, b int64) {
	if p.pairs == nil {
		p.pairs = map[string][]offsetPair{}
	}
	if _, known := p.pairs[file]; !known {
		p.files = append(p.files, file)
	}
	p.pairs[file] = append(p.pairs[file], offsetPair{a, b})
}

// pairOrder is the order in which the pairs of a file are printed: as they were found, or sorted by their first number.
type pairOrder int

const (
	fileOrder pairOrder = iota
	ascending
	descending
)

// each calls title for every file and pair for each pair in it.
func (p *offsetPairs) each(order pairOrder, title func(file string), pair func(a, b int64)) {
	for _, file := range p.files {
		title(file)
		found := p.pairs[file]
		if order != fileOrder {
			slices.SortStableFunc(found, func(x, y offsetPair) int { return cmp.Compare(x.a, y.a) })
		}
		if order == descending {
			slices.Reverse(found)
		}
		for _, f := range found {
			pair(f.a, f.b)
		}
	}
}
