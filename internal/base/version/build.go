package version

import (
	"cmp"
	"runtime/debug"
	"slices"
	"strings"
)

// Source is the semantic version of this source tree. It ends in -dev between releases; see RELEASING.md.
// scripts/version.sh reads this line.
const Source = "0.3.0"

// archiveCommit is replaced with the commit by git archive (export-subst in .gitattributes).
const archiveCommit = "$Format:%H$"

const (
	modulePath   = "github.com/brolga-io/brolga"
	commitLength = 12
	dirtySuffix  = "-dirty"
)

// The linker sets these variables to the output of scripts/version.sh. They never change at run time.
var linkedVersion, linkedCommit string

// Build identifies a build of brolga.
type Build struct {
	// Version is a semantic version without a leading v, such as 1.2.0 or 1.3.0-dev.
	Version string
	// Commit is the first 12 digits of the Git commit, followed by -dirty if there were uncommitted changes. It is
	// "unknown" if the build had no access to it.
	Commit string
}

// String returns the form "1.2.0 (commit 0123456789ab)".
func (b Build) String() string { return b.Version + " (commit " + b.Commit + ")" }

// Current returns the build of the running program. It prefers the values given to the linker, then those recorded by
// the go command, and then those in the source.
func Current() Build {
	info, _ := debug.ReadBuildInfo()
	return resolve(Build{linkedVersion, linkedCommit}, info, archiveCommit)
}

// Banner returns the line that brolga version prints and that a server logs at startup.
func Banner() string {
	return "brolga " + Current().String() + ", compatible with Apache Kafka " + Kafka
}

// resolve chooses the version and the commit separately, in the order that Current describes. info may be nil.
func resolve(linked Build, info *debug.BuildInfo, archived string) Build {
	if strings.HasPrefix(archived, "$") {
		archived = "" // the placeholder is intact, so the source is not from git archive
	}

	recorded := fromBuildInfo(info)
	version := cmp.Or(linked.Version, recorded.Version, Source)
	commit := cmp.Or(linked.Commit, recorded.Commit, archived, "unknown")

	commit, dirty := strings.CutSuffix(commit, dirtySuffix)
	commit = commit[:min(len(commit), commitLength)]
	if dirty {
		commit += dirtySuffix
	}

	return Build{Version: strings.TrimPrefix(version, "v"), Commit: commit}
}

// fromBuildInfo returns what the go command recorded about brolga's module, which is a dependency in programs that
// import package embedded. Unknown fields are empty.
func fromBuildInfo(info *debug.BuildInfo) Build {
	if info == nil {
		return Build{}
	}

	if info.Main.Path != modulePath {
		i := slices.IndexFunc(info.Deps, func(m *debug.Module) bool { return m.Path == modulePath })
		if i < 0 {
			return Build{}
		}
		return fromModuleVersion(cmp.Or(info.Deps[i].Replace, info.Deps[i]).Version)
	}

	build := fromModuleVersion(info.Main.Version)
	suffix := ""
	for _, setting := range info.Settings {
		switch {
		case setting.Key == "vcs.revision":
			build.Commit = setting.Value
		case setting.Key == "vcs.modified" && setting.Value == "true":
			suffix = dirtySuffix
		}
	}

	if build.Commit != "" {
		build.Commit += suffix
	}
	return build
}

// fromModuleVersion returns the version of a tag, or the commit of a pseudo-version such as
// v0.0.0-20260102030405-0123456789ab.
func fromModuleVersion(version string) Build {
	const timestampLength = len("20060102150405")
	version, _, _ = strings.Cut(version, "+") // without build metadata, such as +dirty
	if !strings.HasPrefix(version, "v") {
		return Build{} // "(devel)"
	}

	// A pseudo-version has three numbers, possibly a pre-release, and then a timestamp and a commit.
	parts := strings.FieldsFunc(version, func(r rune) bool { return r == '-' || r == '.' })
	if n := len(parts); n >= 5 && len(parts[n-2]) == timestampLength && len(parts[n-1]) == commitLength {
		return Build{Commit: parts[n-1]}
	}
	return Build{Version: version}
}
