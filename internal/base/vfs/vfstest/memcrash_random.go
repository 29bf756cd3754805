package vfstest

import "math/rand/v2"

// RandomCrash returns options that keep a random subset of the unsynced state. Depending on the seed, either every file keeps its
// changes up to a random one, which is torn if it is a write, or every file loses random sectors. Each directory change survives
// independently.
func RandomCrash(seed uint64) CrashOptions {
	r := rand.New(rand.NewPCG(seed, 5))
	coin := func() bool { return r.IntN(2) == 0 }
	o := CrashOptions{KeepChange: func(Change) bool { return coin() }}

	// Once a file has reached its cutoff, KeepTruncate and KeepWrite drop all its later changes.
	over := map[string]bool{}
	ends := func(name string) bool {
		over[name] = over[name] || r.IntN(6) == 0
		return over[name]
	}
	o.KeepTruncate = func(name string, _ int64) bool { return !ends(name) }

	if coin() {
		o.KeepSector = keepSectors(coin)
		return o
	}

	o.KeepWrite = func(name string, _ int64, n int) int {
		switch {
		case over[name]:
			return 0
		case ends(name):
			return r.IntN(n + 1)
		}
		return n
	}
	return o
}

// keepSectors makes one decision per sector of each file, because all unsynced writes to a sector share a page, which
// either reached the disk or did not.
func keepSectors(coin func() bool) func(name string, sector int64) bool {
	type place struct {
		name   string
		sector int64
	}
	kept := map[place]bool{}
	return func(name string, sector int64) bool {
		at := place{name, sector}
		if _, known := kept[at]; !known {
			kept[at] = coin()
		}
		return kept[at]
	}
}
