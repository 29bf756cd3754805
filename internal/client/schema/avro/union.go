package avro

import (
	"bytes"
	"slices"

	"github.com/brolga-io/brolga/internal/client/schema/jsontree"
)

// branchNamed returns the index of the branch with a label, or of the only one with that short name, or -1.
func (n *node) branchNamed(name string) int {
	found, matches := -1, 0
	for i, branch := range n.branches {
		if branch.label() == name {
			return i
		}
		if _, short := splitName(branch.label()); short == name {
			found, matches = i, matches+1
		}
	}
	if matches > 1 {
		return -1
	}
	return found
}

// tagger names the branches of unions in the plain JSON of one record, where that is necessary.
type tagger struct {
	tagged bool
	// Nested unions are encoded once for each level, so all trials share one budget. Beyond it, a tag is the safe answer.
	steps int
}

// tag wraps out[start:], the plain JSON of a branch, in an object with the branch's name if it needs that.
func (t *tagger) tag(out []byte, start int, union, branch *node) []byte {
	if !t.needsTag(union, branch, out[start:]) {
		return out
	}
	t.tagged = true
	return append(slices.Insert(out, start, jsontree.AppendKey([]byte{'{'}, branch.label())...), '}')
}

// needsTag reports whether the encoder would refuse text or take it for anything else.
func (t *tagger) needsTag(union, branch *node, text []byte) bool {
	trial := encoder{plain: true}
	trial.budget.Spend(t.steps)
	defer func() { t.steps = trial.budget.Spent() }()

	// A trial is slow, and most values clearly need none: they are optional, or no other record has all of their fields.
	hasRival := slices.ContainsFunc(union.branches, func(other *node) bool {
		lacks := func(f *field) bool {
			return other.kind == "record" && trial.budget.Spend(1) && other.index[f.name] == 0
		}
		return other != branch && other.kind != "null" && !slices.ContainsFunc(branch.fields, lacks)
	})
	firstKey, _, _ := bytes.Cut(bytes.TrimPrefix(text, []byte(`{"`)), []byte(`"`))
	if !hasRival && union.branchNamed(string(firstKey)) < 0 {
		return false
	}

	if !trial.budget.Spend(len(text) / 16) {
		return true
	}
	value, err := jsontree.Parse(string(text))
	return err != nil || trial.union(union, value) != nil || trial.guessed != branch
}
