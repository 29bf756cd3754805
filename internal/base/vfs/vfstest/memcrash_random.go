package vfstest

import "math/rand/v2"

// RandomCrash returns options that keep a random subset of the unsynced state. Depending on the seed, either every file keeps its
// changes up to a random one, which is torn if it is a write, or every file loses random sectors. Each directory change survives
// independently.
func RandomCrash(seed uint64) CrashOptions {
	random := rand.New(rand.NewPCG(seed, 5))
	coin := func() bool { return random.IntN(2) == 0 }
	opts := CrashOptions{KeepChange: func(Change) bool { return coin() }}

	// Once a file has reached its cutoff, KeepTruncate and KeepWrite drop all its later changes.
	pastCutoff := map[string]bool{}
	drawCutoff := func(name string) bool {
		pastCutoff[name] = pastCutoff[name] || random.IntN(6) == 0
		return pastCutoff[name]
	}
	opts.KeepTruncate = func(name string, _ int64) bool { return !drawCutoff(name) }

	if coin() {
		opts.KeepSector = randomSectors(coin)
		return opts
	}

	opts.KeepWrite = func(name string, _ int64, n int) int {
		switch {
		case pastCutoff[name]:
			return 0
		case drawCutoff(name):
			return random.IntN(n + 1)
		}
		return n
	}
	return opts
}

// randomSectors makes one decision per sector of each file, because all unsynced writes to a sector share a page, which
// either reached the disk or did not.
func randomSectors(coin func() bool) func(name string, sector int64) bool {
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
