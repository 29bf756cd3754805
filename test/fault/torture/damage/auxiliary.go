package damage

import (
	"errors"
	"os"
	"path/filepath"
)

// fileType is a type of file other than a log segment.
type fileType struct {
	name    string // used to build Kind names
	pattern string // file name pattern in partition directories; either this or top is set
	top     string // file name in the data directory
	promise Promise
}

// fileTypes returns the file types that a broker can rebuild from its logs or does not require.
func fileTypes() []fileType {
	return []fileType{
		{"index", "*.index", "", Harmless},
		{"timeindex", "*.timeindex", "", Harmless},
		{"txnindex", "*.txnindex", "", Harmless},
		{"snapshot", "*.snapshot", "", Harmless},
		{"epochs", "leader-epoch-checkpoint", "", Harmless},
		{"partition-metadata", "partition.metadata", "", Replicated},
		{"recovery-points", "", "recovery-point-offset-checkpoint", Harmless},
		{"high-watermarks", "", "replication-offset-checkpoint", Harmless},
		{"log-starts", "", "log-start-offset-checkpoint", Harmless},
		{"cleaner-offsets", "", "cleaner-offset-checkpoint", Harmless},
		{"clean-mark", "", ".kafka_cleanshutdown", Harmless},
		{"incarnation", "", ".brolga_incarnation", Harmless},
	}
}

func auxiliaries() []kind {
	var all []kind
	for _, p := range fileTypes() {
		for _, s := range fileDamages() {
			all = append(all, kind{Kind(p.name + "-" + s.name), Auxiliary, p.promise,
				func(d *directory) (string, error) { return d.damageFile(p, s) }})
		}
	}
	return append(all, kind{"pair", Auxiliary, Replicated, damageTwo})
}

// damageFile damages a file of this type.
func (d *directory) damageFile(p fileType, s fileDamage) (string, error) {
	names := []string{filepath.Join(d.path, p.top)}
	if p.top == "" {
		var err error
		if names, err = d.files(p.pattern); err != nil {
			return "", err
		}
	}
	var some []string
	for _, name := range names {
		if st, err := os.Stat(name); err == nil && (st.Size() > 0 || s.name == "deleted") && !isTemporary(name) {
			some = append(some, name)
		}
	}
	// The damage may not apply to a given file, in which case try the next file.
	for _, i := range d.rng.Perm(len(some)) {
		what, err := s.apply(d, some[i])
		if !errors.Is(err, ErrNothing) {
			return what, err
		}
	}
	return "", ErrNothing
}

// damageTwo damages two files of different types in different ways.
func damageTwo(d *directory) (string, error) {
	parts, ways := fileTypes(), fileDamages()
	var did []string
	for _, i := range d.rng.Perm(len(parts)) {
		what, err := d.damageFile(parts[i], ways[d.rng.IntN(len(ways))])
		if errors.Is(err, ErrNothing) {
			continue
		}
		if err != nil {
			return "", err
		}
		if did = append(did, what); len(did) == 2 {
			return did[0] + "; " + did[1], nil
		}
	}
	return "", ErrNothing
}
