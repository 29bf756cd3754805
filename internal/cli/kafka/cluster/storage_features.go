package cluster

import (
	"crypto/rand"
	"fmt"

	"github.com/brolga-io/brolga/internal/cli/process"
	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// newUUID returns a random UUID that is never one of the reserved IDs. Its text does not start with a dash, which a
// command line would mistake for an option.
func newUUID() wire.UUID {
	for {
		var id wire.UUID
		rand.Read(id[:]) // crypto/rand.Read never returns an error
		// These bits mark a random UUID (version 4, RFC 4122). The reserved IDs do not have them.
		id[6], id[8] = id[6]&0x0f|0x40, id[8]&0x3f|0x80
		if id.String()[0] != '-' {
			return id
		}
	}
}

// printVersionMapping prints the feature levels that belong to a release.
func printVersionMapping(env *process.Env, release string) error {
	if release == "" {
		release = releaseOf(metadata.LastMetadataVersion)
	}
	level, err := parseRelease(release, true)
	if err != nil {
		return err
	}

	env.Outf("metadata.version=%d (%s)\n", level, release)
	for _, f := range features() {
		env.Outf("%s=%d\n", f.Name, f.DefaultLevel(level))
	}
	return nil
}

// printDependencies prints the levels of other features that the given ones require.
func printDependencies(env *process.Env, wanted []string) error {
	for _, text := range wanted {
		name, level, err := parseFeature(text)
		if err != nil {
			return err
		}

		if name == "metadata.version" {
			release := releaseOf(level)
			if release == "" {
				return formatError(fmt.Sprintf("Unknown metadata.version %d", level))
			}
			env.Outf("%s=%d (%s) has no dependencies.\n", name, level, release)
			continue
		}

		f, known := findFeature(name)
		switch {
		case !known:
			return formatError("Unknown feature: " + name)
		case level < 0 || level > f.Max:
			return formatError(fmt.Sprintf("Feature level %d is not supported for feature %s", level, name))
		case level > 0 && f.Needs > 0:
			env.Outf("%s=%d requires:\n    metadata.version=%d (%s)\n", name, level, f.Needs, releaseOf(f.Needs))
		default:
			env.Outf("%s=%d has no dependencies.\n", name, level)
		}
	}
	return nil
}

// findFeature looks up one of the features other than metadata.version.
func findFeature(name string) (metadata.FeatureSpec, bool) {
	for _, f := range features() {
		if f.Name == name {
			return f, true
		}
	}
	return metadata.FeatureSpec{}, false
}
