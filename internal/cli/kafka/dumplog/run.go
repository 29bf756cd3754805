package dumplog

import (
	"errors"
	"path/filepath"
	"strconv"
	"strings"

	"github.com/brolga-io/brolga/internal/cli/java"
	"github.com/brolga-io/brolga/internal/cli/joptsimple"
	"github.com/brolga-io/brolga/internal/cli/process"
)

// Run runs kafka-dump-log, which prints the files of a partition's directory.
func Run(env *process.Env, args []string) int {
	opts := newDumpOptions()
	request, err := opts.parse(env, args)
	if err == nil {
		err = (&dump{dumpRequest: request, options: opts, env: env}).run()
	}
	if err == nil {
		return 0
	}

	var exit *process.ExitError
	var usageErr *joptsimple.UsageError
	if errors.As(err, &exit) || errors.As(err, &usageErr) {
		return opts.parser.Stop(env, err)
	}
	env.Errln(err.Error())
	return 1
}

// dump holds the state of one invocation of kafka-dump-log.
type dump struct {
	*dumpRequest
	options  *dumpOptions
	env      *process.Env
	maxBytes int64 // maximum number of bytes to read from a segment
	parser   recordParser

	// Inconsistencies are collected and printed at the end, by file.
	indexMismatches, mismatchedTimes offsetPairs
	unorderedTimes, missingOffsets   offsetPairs
	gaps                             offsetPairs
}

func (d *dump) run() error {
	for _, file := range d.files {
		d.env.Outln("Dumping " + file)
		if err := d.dumpFile(file); err != nil {
			return err
		}
	}
	d.printFindings()
	return nil
}

func (d *dump) dumpFile(file string) error {
	switch filepath.Ext(file) {
	case ".log", ".checkpoint":
		return d.dumpSegment(file)
	case ".index":
		return d.dumpIndex(file)
	case ".timeindex":
		return d.dumpTimeIndex(file)
	case ".snapshot":
		return d.dumpProducerSnapshot(file)
	case ".txnindex":
		return d.dumpTxnIndex(file)
	}
	d.env.Errln("Ignoring unknown file " + file)
	return nil
}

func (d *dump) printFindings() {
	d.indexMismatches.each(descending, func(file string) { d.env.Errln("Mismatches in :" + file) },
		func(index, log int64) { d.env.Errf("  Index offset: %d, log offset: %d\n", index, log) })

	d.mismatchedTimes.each(fileOrder, func(file string) { d.env.Errln("Found timestamp mismatch in :" + file) },
		func(index, log int64) { d.env.Errf("  Index timestamp: %d, log timestamp: %d\n", index, log) })

	d.unorderedTimes.each(fileOrder, func(file string) { d.env.Errln("Found out of order timestamp in :" + file) },
		func(index, before int64) {
			d.env.Errf("  Index timestamp: %d, Previously indexed timestamp: %d\n", index, before)
		})

	d.missingOffsets.each(fileOrder, func(file string) { d.env.Errln("The following indexed offsets are not found in :" + file) },
		func(index, found int64) { d.env.Errf("Indexed offset: %d, found log offset: %d\n", index, found) })

	d.gaps.each(ascending, func(file string) { d.env.Errln("Non-consecutive offsets in " + file) },
		func(offset, next int64) { d.env.Errf("  %d is followed by %d\n", offset, next) })
}

// baseOffset parses the base offset from the name of a segment file.
func baseOffset(file string) (int64, error) {
	name, _, _ := strings.Cut(filepath.Base(file), ".")
	n, err := strconv.ParseInt(name, 10, 64)
	if err != nil {
		return 0, java.NumberFormat(name)
	}
	return n, nil
}

// sibling returns the path of another file of the same segment.
func sibling(file, suffix string) string {
	name, _, _ := strings.Cut(filepath.Base(file), ".")
	return filepath.Join(filepath.Dir(java.AbsolutePath(file)), name+suffix)
}
