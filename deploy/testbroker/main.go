// Command testbroker packages a brolga binary as a Python wheel, an npm package and a jar for the binary's platform. `make dist`
// runs it for every platform, and `make packages` for this machine's.
package main

import (
	"debug/buildinfo"
	"embed"
	"errors"
	"flag"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"time"
)

//go:embed README.md python/brolga/*.py python/brolga/py.typed node/index.* node/package.json java
var sources embed.FS

// file is a member of an archive.
type file struct {
	name string
	mode fs.FileMode
	data []byte
}

// contents is what all packages are built from.
type contents struct {
	version, goos, goarch            string
	binary, license, notices, readme []byte
}

// modified returns the time of all members. It is fixed, so that the packages are reproducible.
func modified() time.Time { return time.Date(2000, time.January, 1, 0, 0, 0, 0, time.UTC) }

func main() {
	if err := run(); err != nil {
		fmt.Fprintln(os.Stderr, "testbroker:", err)
		os.Exit(1)
	}
}

func run() error {
	var c contents
	flag.StringVar(&c.version, "version", "", "the version of the packages, such as 1.2.3 or 1.2.3-rc.1")
	binary := flag.String("binary", "bin/brolga", "the binary to package")
	license := flag.String("license", "LICENSE", "brolga's license")
	notices := flag.String("notices", "bin/release/THIRD_PARTY_LICENSES", "the output of scripts/licenses.sh")
	out := flag.String("out", "dist", "the directory for the packages")
	flag.Parse()

	var errs [4]error
	c.binary, errs[0] = os.ReadFile(*binary)
	c.license, errs[1] = os.ReadFile(*license)
	c.notices, errs[2] = os.ReadFile(*notices)
	c.readme, errs[3] = sources.ReadFile("README.md")
	if err := errors.Join(errs[:]...); err != nil {
		return err
	}
	if err := c.readPlatform(*binary); err != nil {
		return err
	}
	if err := c.writeWheel(*out); err != nil {
		return err
	}
	if err := c.writeNPM(*out); err != nil {
		return err
	}
	return c.writeJar(*out)
}

// readPlatform takes the platform from the binary, so that a package cannot be labeled with the wrong one.
func (c *contents) readPlatform(binary string) error {
	info, err := buildinfo.ReadFile(binary)
	if err != nil {
		return err
	}
	settings := map[string]string{}
	for _, s := range info.Settings {
		settings[s.Key] = s.Value
	}
	if settings["CGO_ENABLED"] != "0" {
		return fmt.Errorf("%s may depend on this machine's C library; build it with CGO_ENABLED=0", binary)
	}
	c.goos, c.goarch = settings["GOOS"], settings["GOARCH"]
	return nil
}

// sourceFiles returns the embedded files that match a pattern, as members of the directory dir.
func sourceFiles(pattern, dir string) ([]file, error) { return readFiles(sources, pattern, dir) }

func readFiles(from fs.FS, pattern, dir string) ([]file, error) {
	names, err := fs.Glob(from, pattern)
	if err != nil {
		return nil, err
	}
	var files []file
	for _, name := range names {
		data, err := fs.ReadFile(from, name)
		if err != nil {
			return nil, err
		}
		files = append(files, file{path.Join(dir, path.Base(name)), 0o644, data})
	}
	return files, nil
}

// create writes an archive, and leaves no file if that fails.
func create(dir, name string, files []file, write func(io.Writer, []file) error) error {
	if err := os.MkdirAll(dir, 0o755); err != nil {
		return err
	}
	f, err := os.Create(filepath.Join(dir, name))
	if err != nil {
		return err
	}
	if err := errors.Join(write(f, files), f.Close()); err != nil {
		return errors.Join(err, os.Remove(f.Name()))
	}
	return nil
}
