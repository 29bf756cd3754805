package damage

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
)

// identities returns the kinds that damage a node's identity and quorum state, which cannot be rebuilt from other
// files.
func identities() []kind {
	var all []kind
	for _, s := range fileDamages() {
		all = append(all,
			kind{Kind("meta-" + s.name), Identity, Refuses, func(d *directory) (string, error) {
				return d.damageFile(fileType{top: "meta.properties"}, s)
			}},
			kind{Kind("raft-state-" + s.name), Quorum, Refuses, func(d *directory) (string, error) {
				return d.damageFile(fileType{top: filepath.Join(quorumName, "raft-state")}, s)
			}})
	}
	return append(all,
		kind{"quorum-flip", Quorum, Refuses, flipQuorum},
		kind{"quorum-cut", Quorum, Refuses, truncateQuorum},
		kind{"quorum-index-deleted", Quorum, Harmless, func(d *directory) (string, error) { return d.quorumFile("*.index", remove) }},
		kind{"quorum-index-corrupt", Quorum, Harmless, func(d *directory) (string, error) { return d.quorumFile("*.index", corrupt) }},
		kind{"quorum-epochs-deleted", Quorum, Harmless, func(d *directory) (string, error) {
			return d.quorumFile("leader-epoch-checkpoint", remove)
		}},
		kind{"quorum-epochs-corrupt", Quorum, Harmless, func(d *directory) (string, error) {
			return d.quorumFile("leader-epoch-checkpoint", corrupt)
		}},
		kind{"quorum-snapshot-corrupt", Quorum, Harmless, func(d *directory) (string, error) { return d.quorumFile("*.checkpoint", corrupt) }},
	)
}

// quorumFile damages the newest file that matches pattern in the metadata log directory.
func (d *directory) quorumFile(pattern string, apply func(d *directory, name string) (string, error)) (string, error) {
	names, err := filepath.Glob(filepath.Join(d.path, quorumName, pattern))
	if err != nil {
		return "", err
	}
	for i := len(names) - 1; i >= 0; i-- {
		what, err := apply(d, names[i])
		if !errors.Is(err, ErrNothing) {
			return what, err
		}
	}
	return "", ErrNothing
}

// quorumBatch returns a random batch of the metadata log.
func (d *directory) quorumBatch() (name string, all []locatedBatch, err error) {
	names, err := filepath.Glob(filepath.Join(d.path, quorumName, "*.log"))
	if err != nil {
		return "", nil, err
	}
	some, batches, err := withBatches(names)
	if err != nil {
		return "", nil, err
	}
	name, err = d.pick(some)
	return name, batches[name], err
}

// flipQuorum flips a bit in the committed part of the metadata log.
func flipQuorum(d *directory) (string, error) {
	name, all, err := d.quorumBatch()
	if err != nil {
		return "", err
	}
	b := all[d.rng.IntN(1+len(all)/2)%len(all)] // the older half, which is synced and committed
	at := flipIn(b.raw, 1, d.rng)
	return fmt.Sprintf("flipped a bit of %s in %v at position %d", d.relative(name), b, b.pos+int64(at)), rewrite(name, b.raw, b.pos)
}

// truncateQuorum truncates the metadata log within its synced and committed part.
func truncateQuorum(d *directory) (string, error) {
	name, all, err := d.quorumBatch()
	if err != nil {
		return "", err
	}
	b := all[len(all)/2]
	return fmt.Sprintf("truncated %s at position %d, before %v", d.relative(name), b.pos, b), os.Truncate(name, b.pos)
}
