package faultsweep

import (
	"bytes"
	"maps"
	"path"
	"regexp"
	"slices"

	"github.com/brolga-io/brolga/internal/base/vfs"
	"github.com/brolga-io/brolga/internal/model/batch"
)

// Faults returns the names of the changes that Damage can make to a file or a kind of file.
func Faults(name string) []string {
	faults := []string{"delete", "truncate", "flip", "zeros", "stale"}
	if path.Ext(name) == ".log" {
		faults = append(faults, "flip-offset", "flip-epoch") // the fields that the CRC does not cover
	}
	return faults
}

// Versions holds a node's files after each round, and finally their current state.
type Versions []Files

// Damage returns a function that applies a fault to a file or directory, or nil if the fault would change nothing.
func (v Versions) Damage(name, fault string) func(vfs.FS) error {
	intact, isFile := v[len(v)-1][name]
	data := bytes.Clone(intact)
	switch {
	case fault == "delete":
		return func(fsys vfs.FS) error { return fsys.RemoveAll(name) }
	case fault == "stale" && !isFile:
		return func(fsys vfs.FS) error { return v[RestartRound].Restore(fsys, name) }
	case len(data) == 0:
	case fault == "truncate":
		data = data[:len(data)/2]
	case fault == "zeros":
		clear(data[:min(len(data), 4096)])
	case fault == "stale":
		data = v.stale(name, intact)
	default:
		at, mask := flipTarget(name, data, fault)
		data[at] ^= mask
	}
	if bytes.Equal(data, intact) {
		return nil
	}
	return func(fsys vfs.FS) error { return vfs.WriteFile(fsys, name, data) }
}

// stale returns an earlier content of a file or, if it never changed, that of an earlier file in its series.
func (v Versions) stale(name string, current []byte) []byte {
	var own, others [][]byte
	for _, files := range v {
		for _, other := range slices.Sorted(maps.Keys(files)) {
			switch data := files[other]; {
			case len(data) == 0 || bytes.Equal(data, current):
			case other == name:
				own = append(own, data)
			case other < name && path.Dir(other) == path.Dir(name) && series(other) == series(name):
				others = append(others, data)
			}
		}
	}
	for _, older := range [][][]byte{own, others} {
		if len(older) > 0 {
			return older[(len(older)-1)/2]
		}
	}
	return current
}

// textFields match a character of a text file that is still valid with its third bit flipped.
var textFields = []*regexp.Regexp{
	regexp.MustCompile(`(?m)^(?:plain|solo)\S* 0 \d*([0-7])\d$`),
	regexp.MustCompile(`(?m)^\S+(?: 0)? \d*([0-7])\d$`),
	regexp.MustCompile(`(?:topic_id: |directory.id=)\S*?([a-ce-wA-CE-W0-7])`),
	regexp.MustCompile(`Epoch":(\d)`),
}

// flipTarget chooses the bit to flip. Where possible, the file stays well formed, which is the harder case.
func flipTarget(name string, data []byte, fault string) (at int, mask byte) {
	switch path.Ext(name) {
	case ".log":
		bounds := []int{0}
		for _, _, rest, err := batch.Next(data); err == nil; _, _, rest, err = batch.Next(rest) {
			bounds = append(bounds, len(data)-len(rest))
		}
		middle := (len(bounds) - 1) / 2
		return map[string]int{"flip": bounds[middle+1] - 3, "flip-offset": bounds[middle] + 7, "flip-epoch": bounds[middle] + 15}[fault], 64
	case ".txnindex":
		return 9, 64 // the first producer ID
	case ".timeindex": // lower the largest timestamp
		at = len(data) - 10
		return at + 1, data[at+1] & -data[at+1]
	}
	for _, field := range textFields {
		if m := field.FindSubmatchIndex(data); m != nil {
			return m[2], 4
		}
	}
	return len(data) / 2, 1
}
