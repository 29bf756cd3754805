package version

import (
	"regexp"
	"runtime/debug"
	"testing"
)

func TestSourceIsASemanticVersion(t *testing.T) {
	if !regexp.MustCompile(`^(0|[1-9]\d*)\.(0|[1-9]\d*)\.(0|[1-9]\d*)(-[0-9A-Za-z.]+)?$`).MatchString(Source) {
		t.Errorf("Source = %q", Source)
	}
}

func TestResolve(t *testing.T) {
	const (
		full   = "0123456789abcdef0123456789abcdef01234567"
		short  = "0123456789ab"
		pseudo = "v0.0.0-20260102030405-" + short
	)
	own := func(version, revision, modified string) *debug.BuildInfo {
		info := &debug.BuildInfo{Main: debug.Module{Path: modulePath, Version: version}}
		if revision != "" {
			info.Settings = []debug.BuildSetting{{Key: "vcs.revision", Value: revision}, {Key: "vcs.modified", Value: modified}}
		}
		return info
	}
	application := func(version string, replace *debug.Module) *debug.BuildInfo {
		return &debug.BuildInfo{
			Main:     debug.Module{Path: "example.com/app", Version: "v9.9.9"},
			Deps:     []*debug.Module{{Path: modulePath, Version: version, Replace: replace}},
			Settings: []debug.BuildSetting{{Key: "vcs.revision", Value: "ffffffffffffffff"}},
		}
	}
	for name, c := range map[string]struct {
		linked   Build
		info     *debug.BuildInfo
		archived string
		want     Build
	}{
		"no information":              {archived: "$placeholder$", want: Build{Source, "unknown"}},
		"go build without Git":        {info: own("(devel)", "", ""), want: Build{Source, "unknown"}},
		"go build in a checkout":      {info: own(pseudo, full, "false"), want: Build{Source, short}},
		"go build with changes":       {info: own(pseudo+"+dirty", full, "true"), want: Build{Source, short + "-dirty"}},
		"go build at a tag":           {info: own("v1.2.0-rc.1", full, "false"), want: Build{"1.2.0-rc.1", short}},
		"go install after a tag":      {info: own("v1.2.1-0.20260102030405-"+short, "", ""), want: Build{Source, short}},
		"git archive":                 {info: own("(devel)", "", ""), archived: full, want: Build{Source, short}},
		"linker":                      {linked: Build{"v2.0.0", full}, info: own("v1.2.0", "f", ""), want: Build{"2.0.0", short}},
		"dependency at a tag":         {info: application("v1.2.0", nil), want: Build{"1.2.0", "unknown"}},
		"dependency at a commit":      {info: application(pseudo, nil), want: Build{Source, short}},
		"dependency with replacement": {info: application("v0.0.0", &debug.Module{Version: "(devel)"}), want: Build{Source, "unknown"}},
	} {
		if got := resolve(c.linked, c.info, c.archived); got != c.want {
			t.Errorf("%s: got %v, want %v", name, got, c.want)
		}
	}
}
