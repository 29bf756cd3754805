package main

import (
	"archive/tar"
	"bytes"
	"errors"
	"fmt"
	"io"
	"strings"

	"github.com/klauspost/compress/gzip"
)

func (c *contents) writeNPM(dir string) error {
	files, err := sourceFiles("node/index.*", "package")
	if err != nil {
		return err
	}
	// The placeholders are replaced in the text because the order of the keys in "exports" matters.
	manifest, err := sources.ReadFile("node/package.json")
	if err != nil {
		return err
	}
	cpu := strings.Replace(c.goarch, "amd64", "x64", 1)
	for placeholder, value := range map[string]string{"$VERSION": c.version, "$OS": c.goos, "$CPU": cpu} {
		manifest = bytes.ReplaceAll(manifest, []byte(placeholder), []byte(value))
	}
	files = append(files,
		file{"package/package.json", 0o644, manifest},
		file{"package/README.md", 0o644, c.readme},
		file{"package/LICENSE", 0o644, c.license},
		file{"package/THIRD_PARTY_LICENSES", 0o644, c.notices},
		file{"package/bin/brolga", 0o755, c.binary})
	return create(dir, fmt.Sprintf("brolga-%s-%s-%s.tgz", c.version, c.goos, cpu), files, writeTarball)
}

func writeTarball(to io.Writer, files []file) error {
	compressed := gzip.NewWriter(to)
	archive := tar.NewWriter(compressed)
	for _, f := range files {
		if err := archive.WriteHeader(&tar.Header{Name: f.name, Mode: int64(f.mode), Size: int64(len(f.data)), ModTime: modified()}); err != nil {
			return err
		}
		if _, err := archive.Write(f.data); err != nil {
			return err
		}
	}
	return errors.Join(archive.Close(), compressed.Close())
}
