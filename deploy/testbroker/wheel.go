package main

import (
	"archive/zip"
	"cmp"
	"crypto/sha256"
	"encoding/base64"
	"fmt"
	"io"
	"regexp"
	"strings"

	"github.com/klauspost/compress/flate"
)

const wheelMetadata = `Metadata-Version: 2.4
Name: brolga
Version: %s
Summary: A Kafka-compatible broker for tests, with pytest fixtures and fault injection
License-Expression: Apache-2.0
License-File: LICENSE
License-File: THIRD_PARTY_LICENSES
Classifier: Framework :: Pytest
Classifier: Typing :: Typed
Requires-Python: >=3.9
Description-Content-Type: text/markdown

%s`

const entryPoints = `[console_scripts]
brolga = brolga.__main__:main

[pytest11]
brolga = brolga.pytest_plugin
`

// pythonVersion converts a semantic version to the normalized form of PEP 440.
func pythonVersion(version string) (string, error) {
	m := regexp.MustCompile(`^(\d+\.\d+\.\d+)(?:-(dev|alpha|beta|rc)(?:\.?(0|[1-9]\d*))?)?$`).FindStringSubmatch(version)
	switch {
	case m == nil:
		return "", fmt.Errorf("invalid version %q: expected 1.2.3, optionally followed by -dev, -alpha, -beta or -rc and a number", version)
	case m[2] == "":
		return m[1], nil
	}
	return m[1] + map[string]string{"dev": ".dev", "alpha": "a", "beta": "b", "rc": "rc"}[m[2]] + cmp.Or(m[3], "0"), nil
}

func (c *contents) writeWheel(dir string) error {
	version, err := pythonVersion(c.version)
	if err != nil {
		return err
	}
	// The Linux binary is static, so it runs with any C library. Go requires macOS 12.
	platforms := map[string]string{
		"linux/amd64":  "manylinux2014_x86_64.manylinux_2_17_x86_64.musllinux_1_1_x86_64",
		"linux/arm64":  "manylinux2014_aarch64.manylinux_2_17_aarch64.musllinux_1_1_aarch64",
		"darwin/amd64": "macosx_12_0_x86_64",
		"darwin/arm64": "macosx_12_0_arm64",
	}[c.goos+"/"+c.goarch]
	if platforms == "" {
		return fmt.Errorf("unsupported platform %s/%s", c.goos, c.goarch)
	}
	wheel := []byte("Wheel-Version: 1.0\nGenerator: brolga\nRoot-Is-Purelib: false\n")
	for platform := range strings.SplitSeq(platforms, ".") {
		wheel = fmt.Appendf(wheel, "Tag: py3-none-%s\n", platform)
	}
	files, err := sourceFiles("python/brolga/*", "brolga")
	if err != nil {
		return err
	}
	info := "brolga-" + version + ".dist-info/"
	files = append(files,
		file{"brolga/bin/brolga", 0o755, c.binary},
		file{info + "METADATA", 0o644, fmt.Appendf(nil, wheelMetadata, version, c.readme)},
		file{info + "WHEEL", 0o644, wheel},
		file{info + "entry_points.txt", 0o644, []byte(entryPoints)},
		file{info + "licenses/LICENSE", 0o644, c.license},
		file{info + "licenses/THIRD_PARTY_LICENSES", 0o644, c.notices})
	var record []byte
	for _, f := range files {
		sum := sha256.Sum256(f.data)
		record = fmt.Appendf(record, "%s,sha256=%s,%d\n", f.name, base64.RawURLEncoding.EncodeToString(sum[:]), len(f.data))
	}
	files = append(files, file{info + "RECORD", 0o644, fmt.Appendf(record, "%sRECORD,,\n", info)})
	return create(dir, fmt.Sprintf("brolga-%s-py3-none-%s.whl", version, platforms), files, writeZip)
}

func writeZip(to io.Writer, files []file) error {
	archive := zip.NewWriter(to)
	archive.RegisterCompressor(zip.Deflate, func(w io.Writer) (io.WriteCloser, error) { return flate.NewWriter(w, flate.DefaultCompression) })
	for _, f := range files {
		header := &zip.FileHeader{Name: f.name, Method: zip.Deflate, Modified: modified()}
		header.SetMode(f.mode)
		w, err := archive.CreateHeader(header)
		if err != nil {
			return err
		}
		if _, err := w.Write(f.data); err != nil {
			return err
		}
	}
	return archive.Close()
}
