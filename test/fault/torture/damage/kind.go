package damage

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
)

// Kind is the name of a kind of damage, such as "tail-cut" or "index-zeroed".
type Kind string

// Promise is the broker behavior expected after the damage, provided that the damage affects a minority of the replicas
// and the other brokers kept running.
type Promise string

// Expected behaviors.
const (
	// Harmless means that the node loses no data and rebuilds any missing files.
	Harmless Promise = "harmless"
	// Replicated means that the node automatically restores lost or suspect data from other replicas, and does not lead
	// the affected partitions until it has done so.
	Replicated Promise = "replicated"
	// Refuses means that the node fails to start and reports the cause.
	Refuses Promise = "refuses"
)

// Family is a group of similar kinds.
type Family string

// Damage families.
const (
	Tail      Family = "tail"      // end of a log's active segment
	Auxiliary Family = "auxiliary" // files that can be rebuilt
	Flip      Family = "flip"      // bits in replicated batches
	Loss      Family = "loss"      // most or all of a directory
	Identity  Family = "identity"  // the node's identity files
	Quorum    Family = "quorum"    // metadata log, snapshots and Raft state
)

// ErrNothing is returned if the directory has no file that the kind of damage applies to.
var ErrNothing = errors.New("nothing to damage")

// kind is an entry in the table of kinds.
type kind struct {
	name    Kind
	family  Family
	promise Promise
	apply   func(d *directory) (string, error)
}

// Kinds returns all kinds.
func Kinds() []Kind {
	var all []Kind
	for _, k := range table() {
		all = append(all, k.name)
	}
	return all
}

// InFamily returns the kinds in a family.
func InFamily(f Family) []Kind {
	var all []Kind
	for _, k := range table() {
		if k.family == f {
			all = append(all, k.name)
		}
	}
	return all
}

func table() []kind {
	all := append(tails(), flips()...)
	all = append(all, auxiliaries()...)
	all = append(all, losses()...)
	return append(all, identities()...)
}

func (k Kind) entry() (kind, error) {
	for _, row := range table() {
		if row.name == k {
			return row, nil
		}
	}
	return kind{}, fmt.Errorf("unknown damage kind %q", string(k))
}

// Family returns the kind's family, or "" if there is no such kind.
func (k Kind) Family() Family {
	row, _ := k.entry()
	return row.family
}

// Promise returns the expected behavior after the damage, or "" if there is no such kind.
func (k Kind) Promise() Promise {
	row, _ := k.entry()
	return row.promise
}

// Apply damages a data directory and returns a description of the damage. It returns
// ErrNothing if the directory has no suitable file.
func Apply(dataDir string, k Kind, rng *rand.Rand) (what string, err error) {
	row, err := k.entry()
	if err != nil {
		return "", err
	}
	if _, err := os.Stat(dataDir); err != nil {
		return "", err
	}
	what, err = row.apply(&directory{path: dataDir, rng: rng})
	if err != nil {
		return "", fmt.Errorf("%s in %s: %w", k, dataDir, err)
	}
	return what, nil
}
