//go:build integration

package release

import (
	"debug/buildinfo"
	"encoding/json"
	"os"
	"path/filepath"
	"runtime"
	"runtime/debug"
	"strings"
	"testing"

	"github.com/brolga-io/brolga/test/framework/harness"
)

// artifact returns the path of the file in a dist directory whose name ends in suffix.
func artifact(t *testing.T, dist, suffix string) string {
	t.Helper()
	found, _ := filepath.Glob(filepath.Join(dist, "brolga_*_"+suffix))
	if len(found) != 1 {
		t.Fatalf("%s has %d files named brolga_*_%s; run make dist", dist, len(found), suffix)
	}
	return found[0]
}

func distDir(t *testing.T) string { return filepath.Join(harness.Root(t), "dist") }

// identity returns the version and the commit that the files in dist must report.
func identity(t *testing.T) (version, commit string) {
	return shell(t, harness.Root(t), "scripts/version.sh version"), shell(t, harness.Root(t), "scripts/version.sh commit | cut -c 1-12")
}

func TestChecksumsCoverEveryFile(t *testing.T) {
	t.Parallel()
	verified := shell(t, distDir(t), "LC_ALL=C sha256sum --check SHA256SUMS")
	for _, arch := range []string{"amd64", "arm64"} {
		for _, suffix := range []string{"linux_%.tar.gz", "darwin_%.tar.gz", "linux_%.deb", "linux_%.rpm",
			"linux_%.spdx.json", "darwin_%.spdx.json"} {
			name := filepath.Base(artifact(t, distDir(t), strings.Replace(suffix, "%", arch, 1)))
			if !strings.Contains(verified, name+": OK") {
				t.Errorf("SHA256SUMS does not list %s", name)
			}
		}
	}
}

func TestArchives(t *testing.T) {
	t.Parallel()
	for _, platform := range []string{"linux_amd64", "linux_arm64", "darwin_amd64", "darwin_arm64"} {
		t.Run(platform, func(t *testing.T) {
			dir := t.TempDir()
			shell(t, dir, "tar --strip-components 1 -xzf "+artifact(t, distDir(t), platform+".tar.gz"))
			shell(t, dir, "ls -L LICENSE README.md bin/kafka-topics bin/kafka-topics.sh completions/bash/kafka-topics completions/zsh/_brolga")
			if strings.HasPrefix(platform, "linux") {
				shell(t, dir, "ls docker-compose.yml deploy/package/brolga.service; test -x deploy/image/install.sh; grep BINARY Dockerfile")
			}
			info, err := buildinfo.ReadFile(filepath.Join(dir, "bin", "brolga"))
			if err != nil {
				t.Fatal(err)
			}
			goos, goarch, _ := strings.Cut(platform, "_")
			for _, want := range []string{"GOOS=" + goos, "GOARCH=" + goarch, "CGO_ENABLED=0", "-trimpath=true"} {
				if !strings.Contains(info.String(), want) {
					t.Errorf("the binary was not built with %s", want)
				}
			}
			licenses, err := os.ReadFile(filepath.Join(dir, "THIRD_PARTY_LICENSES"))
			if err != nil {
				t.Fatal(err)
			}
			components := []string{"Go " + info.GoVersion, "react-dom ", "SIL OPEN FONT LICENSE"}
			for _, m := range info.Deps {
				components = append(components, m.Path+" "+m.Version)
			}
			for _, name := range components {
				if !strings.Contains(string(licenses), "\n"+name) {
					t.Errorf("THIRD_PARTY_LICENSES lacks %s", name)
				}
			}
			checkSBOM(t, artifact(t, distDir(t), platform+".spdx.json"), info)
			if goos != runtime.GOOS || goarch != runtime.GOARCH {
				return
			}
			version, commit := identity(t)
			if got := shell(t, dir, "bin/brolga version"); !strings.HasPrefix(got, "brolga "+version+" (commit "+commit) {
				t.Errorf("brolga version printed %q, want %s and %s", got, version, commit)
			}
			if got, want := shell(t, dir, "bin/kafka-topics.sh --version"), shell(t, harness.Root(t), "cat KAFKA_VERSION"); got != want {
				t.Errorf("kafka-topics.sh --version printed %q, want %q", got, want)
			}
		})
	}
}

// checkSBOM verifies that an SBOM lists what a binary contains, and not the tools that built its console.
func checkSBOM(t *testing.T, file string, info *buildinfo.BuildInfo) {
	var sbom struct {
		Packages []struct{ Name, VersionInfo string }
	}
	if err := json.Unmarshal([]byte(shell(t, ".", "cat "+file)), &sbom); err != nil {
		t.Fatal(err)
	}
	versions := map[string]string{}
	for _, p := range sbom.Packages {
		versions[p.Name] = p.VersionInfo
	}
	for _, m := range append(info.Deps, &debug.Module{Path: "stdlib", Version: info.GoVersion}) {
		if versions[m.Path] != m.Version {
			t.Errorf("the SBOM has %s %q, want %s", m.Path, versions[m.Path], m.Version)
		}
	}
	if versions["react-dom"] == "" || versions["typescript"] != "" {
		t.Errorf("the SBOM does not list exactly the console's runtime packages: %v", versions)
	}
}
