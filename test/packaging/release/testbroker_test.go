//go:build integration

package release

import (
	"archive/zip"
	"crypto/sha256"
	"encoding/base64"
	"fmt"
	"io/fs"
	"path"
	"path/filepath"
	"strings"
	"testing"
)

// TestTestBrokerPackages compares the packages of every platform with its archive. test/packaging/testbrokers installs and runs them.
func TestTestBrokerPackages(t *testing.T) {
	t.Parallel()
	for _, p := range []struct{ archive, wheel, os, cpu string }{
		{"linux_amd64", "manylinux*musllinux*x86_64", "linux", "x64"}, {"linux_arm64", "manylinux*musllinux*aarch64", "linux", "arm64"},
		{"darwin_amd64", "macosx*x86_64", "darwin", "x64"}, {"darwin_arm64", "macosx*arm64", "darwin", "arm64"},
	} {
		t.Run(p.archive, func(t *testing.T) {
			dir := t.TempDir()
			shell(t, dir, "tar --strip-components 1 -xzf "+artifact(t, distDir(t), p.archive+".tar.gz"))
			shell(t, dir, "tar -xzf "+listedPackage(t, p.os+"-"+p.cpu+".tgz"))
			shell(t, dir, "test -x package/bin/brolga; for f in bin/brolga LICENSE THIRD_PARTY_LICENSES; do cmp $f package/$f; done")
			if got := shell(t, dir, `node -p 'const p = require("./package/package.json"); p.os + " " + p.cpu'`); got != p.os+" "+p.cpu {
				t.Errorf("the npm package is for %s", got)
			}
			platform := strings.Replace(p.archive, "_", "-", 1)
			shell(t, dir, "jar xf "+listedPackage(t, platform+".jar"))
			shell(t, dir, "cmp bin/brolga io/brolga/junit/"+platform+"/brolga; cmp THIRD_PARTY_LICENSES META-INF/THIRD_PARTY_LICENSES")
			sums := verifyWheel(t, listedPackage(t, p.wheel+".whl"))
			for _, name := range []string{"bin/brolga", "LICENSE", "THIRD_PARTY_LICENSES"} {
				if want := strings.Fields(shell(t, dir, "sha256sum "+name))[0]; sums[path.Base(name)] != want {
					t.Errorf("%s differs between the wheel and the archive", name)
				}
			}
			if sums["py.typed"] == "" {
				t.Error("the wheel lacks py.typed")
			}
		})
	}
}

// listedPackage returns the package whose name ends in a pattern, which SHA256SUMS must list.
func listedPackage(t *testing.T, pattern string) string {
	t.Helper()
	found, _ := filepath.Glob(filepath.Join(distDir(t), "brolga-*-"+pattern))
	if len(found) != 1 {
		t.Fatalf("dist has %d files named brolga-*-%s; run make dist", len(found), pattern)
	}
	shell(t, distDir(t), "grep -F "+filepath.Base(found[0])+" SHA256SUMS")
	return found[0]
}

// verifyWheel checks the modes of a wheel's files and its RECORD, and returns their SHA-256 sums by base name.
func verifyWheel(t *testing.T, file string) map[string]string {
	wheel, err := zip.OpenReader(file)
	if err != nil {
		t.Fatal(err)
	}
	defer wheel.Close()
	sums := map[string]string{}
	var record string
	var want []byte
	for _, f := range wheel.File {
		data, err := fs.ReadFile(wheel, f.Name)
		if err != nil {
			t.Fatal(err)
		}
		if executable := f.Mode()&0o111 != 0; executable != (f.Name == "brolga/bin/brolga") {
			t.Errorf("%s has mode %v", f.Name, f.Mode())
		}
		if path.Base(f.Name) == "RECORD" {
			record, want = string(data), fmt.Appendf(want, "%s,,\n", f.Name)
			continue
		}
		sum := sha256.Sum256(data)
		sums[path.Base(f.Name)] = fmt.Sprintf("%x", sum)
		want = fmt.Appendf(want, "%s,sha256=%s,%d\n", f.Name, base64.RawURLEncoding.EncodeToString(sum[:]), len(data))
	}
	if record != string(want) {
		t.Errorf("RECORD is\n%s\nwant\n%s", record, want)
	}
	return sums
}
