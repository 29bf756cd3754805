package proctest

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"sync"

	"github.com/brolga-io/brolga/internal/storage/logdir/diskspace"
)

// built holds the executable that is built on demand if BROLGA is not set.
var built struct {
	dir  string // set by Main
	once sync.Once
	err  error
}

// Main runs the tests of a package that uses Binary, and exits. Call it from TestMain.
//
// Brokers and tools that the tests start, even through a shell, see a fixed amount of free space on the volume of the
// temporary directories.
func Main(m interface{ Run() int }) {
	dir, err := os.MkdirTemp(os.Getenv("GOTMPDIR"), "brolga-bin") // where t.TempDir creates its directories
	if err == nil {
		// The last two hide the user's profiles and state directory.
		err = errors.Join(os.Setenv(diskspace.FakeVariable, dir), os.Setenv("BROLGA_CONFIG_DIR", dir), os.Setenv("XDG_STATE_HOME", dir))
	}
	// A process without AWS keys must find neither the user's nor the machine's.
	err = errors.Join(err, os.Setenv("AWS_EC2_METADATA_DISABLED", "true"),
		os.Setenv("AWS_CONFIG_FILE", os.DevNull), os.Setenv("AWS_SHARED_CREDENTIALS_FILE", os.DevNull))
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}

	built.dir = dir
	code := m.Run()
	os.RemoveAll(dir)
	os.Exit(code)
}

// Binary returns the path of the brolga executable, in a directory that also contains the kafka-* links. Most make
// targets build it once and pass its path in the environment variable BROLGA. Otherwise the first call builds it from
// the checkout.
func Binary() (string, error) {
	preventCaching()
	if built.dir == "" { // the result would depend on the host's free space and the user's profiles
		return "", errors.New("TestMain must call proctest.Main")
	}

	if path := os.Getenv("BROLGA"); path != "" {
		if _, err := os.Stat(path); err != nil {
			return "", fmt.Errorf("invalid BROLGA: %w", err)
		}
		return path, nil
	}

	path := filepath.Join(built.dir, "brolga")
	built.once.Do(func() { built.err = build(path) })
	return path, built.err
}

// preventCaching keeps make test from reusing the result of this test run, because Go cannot see the inputs of another program.
// Go records the variables that a test reads, and scripts/go-test.sh gives each run a different PATH.
func preventCaching() { _ = os.Getenv("PATH") }

// build compiles the checkout to path and creates the links next to it.
func build(path string) error {
	goMod, err := exec.Command("go", "env", "GOMOD").Output()
	if err != nil {
		return fmt.Errorf("failed to find the checkout: %w", err)
	}
	root := filepath.Dir(string(goMod))

	// go test caches a result until a file or directory opened by the test process changes. It does not track the files
	// that the compiler reads, so walk the sources here.
	for _, sources := range []string{"cmd", "internal"} {
		err := filepath.WalkDir(filepath.Join(root, sources), func(_ string, entry fs.DirEntry, err error) error {
			if err == nil && entry.Name() == "node_modules" {
				return fs.SkipDir
			}
			return err
		})
		if err != nil {
			return err
		}
	}

	for _, args := range [][]string{
		{"go", "build", "-buildvcs=false", "-ldflags", "-s -w", "-o", path, "./cmd/brolga"},
		{"sh", "scripts/link-tools.sh", filepath.Dir(path)},
	} {
		cmd := exec.Command(args[0], args[1:]...)
		cmd.Dir = root
		if out, err := cmd.CombinedOutput(); err != nil {
			return fmt.Errorf("%s: %w\n%s", cmd, err, out)
		}
	}
	return nil
}
