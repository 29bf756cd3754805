package main

import (
	"errors"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"

	"github.com/brolga-io/brolga/test/fault/torture/disk"
	"github.com/brolga-io/brolga/test/fault/torture/load"
	"github.com/brolga-io/brolga/test/fault/torture/schedule"
)

// options are the command line flags.
type options struct {
	seconds    int
	seed       uint64
	faults     string
	nodes      int
	roles      string
	rate       int
	durability string
	secured    bool
	members    bool
	library    string
	binary     string
	tagged     string
	dir        string
	results    string
	rounds     int
	parallel   int
	tries      int
	keep       bool
	noDisks    func() error // reports why disk faults are unavailable, or nil
}

func parse(args []string) (*options, error) {
	o := &options{noDisks: sync.OnceValue(disk.Available)}
	flags := flag.NewFlagSet("torture", flag.ContinueOnError)
	flags.IntVar(&o.seconds, "seconds", 60, "duration of fault injection, in seconds")
	flags.Uint64Var(&o.seed, "seed", 1, "random seed that determines the faults and their timing")
	flags.StringVar(&o.faults, "faults", "", "comma-separated fault families: "+strings.Join(schedule.Families(), ", ")+
		"; separate alternative lists with / to let the seed select one (default: chosen by the seed)")
	flags.StringVar(&o.roles, "roles", "",
		"node roles: combined (every node is a broker and a controller) or dedicated (3 of each) (default: chosen by the seed)")
	flags.IntVar(&o.nodes, "nodes", 0, "number of nodes, 3 to 7 (default: 3 or 5, chosen by the seed)")
	flags.IntVar(&o.rate, "rate", 2500, "records to produce per second")
	flags.StringVar(&o.durability, "durability", "", "value of log.durability: os or fsync (default: chosen by the seed)")
	flags.BoolVar(&o.secured, "secured", false, "enable TLS and SCRAM on all listeners, and an authorizer")
	flags.BoolVar(&o.members, "members", false, "add a KIP-848 consumer group and a share group with changing membership")
	flags.StringVar(&o.library, "library", "", "producer client library: franz-go, librdkafka or java (default: chosen by the seed)")
	flags.StringVar(&o.binary, "binary", "bin/brolga", "path to the brolga binary")
	flags.StringVar(&o.tagged, "tagged", "", "path to a brolga binary built with -tags faults, for clock and file I/O faults")
	flags.StringVar(&o.dir, "dir", os.TempDir(), "parent directory for the data of each round")
	flags.StringVar(&o.results, "results", "", "file to which each round appends its result as a line of JSON")
	flags.IntVar(&o.rounds, "rounds", 1, "number of rounds, run with consecutive seeds")
	flags.IntVar(&o.parallel, "parallel", 1, "number of rounds to run in parallel")
	flags.IntVar(&o.tries, "tries", 1, "maximum number of attempts for an inconclusive round")
	flags.BoolVar(&o.keep, "keep", false, "also keep the data of rounds that pass")
	if err := flags.Parse(args); err != nil {
		return nil, err
	}
	if flags.NArg() > 0 {
		return nil, fmt.Errorf("unknown argument %s", flags.Arg(0))
	}
	var err error
	if o.binary, err = absBinary(o.binary); err != nil {
		return nil, fmt.Errorf("%w (run make build)", err)
	}
	if o.tagged != "" {
		if o.tagged, err = absBinary(o.tagged); err != nil {
			return nil, err
		}
	}
	return o, o.check()
}

// absBinary returns the absolute path of an executable, because nodes run in other directories.
func absBinary(name string) (string, error) {
	path, err := exec.LookPath(name)
	if err != nil {
		return "", err
	}
	return filepath.Abs(path)
}

func (o *options) check() error {
	if o.seconds < 5 || (o.nodes != 0 && (o.nodes < 3 || o.nodes > 7)) || o.rounds < 1 || o.parallel < 1 {
		return errors.New("invalid flags: at least 5 seconds, 3 to 7 nodes and at least 1 round are required")
	}
	if o.durability != "" && o.durability != "os" && o.durability != "fsync" {
		return fmt.Errorf("invalid -durability %s: must be os or fsync", o.durability)
	}
	if o.roles != "" && o.roles != combined && o.roles != dedicated {
		return fmt.Errorf("invalid -roles %s: must be combined or dedicated", o.roles)
	}
	for _, f := range strings.FieldsFunc(o.faults, func(r rune) bool { return strings.ContainsRune(", /", r) }) {
		if !slices.Contains(schedule.Families(), f) {
			return fmt.Errorf("unknown fault family %s", f)
		}
	}
	if o.secured && o.library != "" && o.library != load.Franz {
		return fmt.Errorf("-secured supports only the %s library", load.Franz)
	}
	return load.CheckForeign(o.library)
}

// families returns the fault families selected by -faults, or nil if the seed should choose them.
func (o *options) families() []string {
	rounds := strings.Split(o.faults, "/")
	return strings.FieldsFunc(rounds[int(o.seed)%len(rounds)], func(r rune) bool { return r == ',' || r == ' ' })
}

// args returns the flags for the process that runs one round.
func (o *options) args(seed uint64, dir string) []string {
	return []string{"-seconds", fmt.Sprint(o.seconds), "-seed", fmt.Sprint(seed), "-faults", o.faults,
		"-nodes", fmt.Sprint(o.nodes), "-roles", o.roles,
		"-rate", fmt.Sprint(o.rate), "-durability", o.durability, fmt.Sprint("-secured=", o.secured),
		fmt.Sprint("-members=", o.members), "-library", o.library, "-binary", o.binary, "-tagged", o.tagged, "-dir", dir,
		"-results", o.results}
}
