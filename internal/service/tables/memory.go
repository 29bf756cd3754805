package tables

import "fmt"

// maxTarget is the memory beyond which a writer's limits stop growing, in bytes.
const maxTarget = 4 << 30

// limits divides a writer's memory. They decide when a file ends, which files are merged and whether a table pauses, but never the
// content of a row. All are in bytes.
type limits struct {
	file     int64 // compressed, and up to 2 MiB of unfinished pages
	merged   int64 // the files of one merge
	row      int64 // a record, and its decoded values; see datafile.NewWriter
	decoding int64 // the structures that decoding one record builds
	schemas  int64 // the cache of one round
	metadata int64 // the metadata file of a table that is still appended to; maintenance can load a larger one, and shrink it
}

// limitsFor returns the limits for a target of the garbage collector.
func limitsFor(target int64) limits {
	target = min(target, maxTarget)
	return limits{
		file: target/64 + 2<<20, merged: target / 32, row: target / 10, decoding: target / 2,
		schemas: min(target/8, 32<<20), metadata: target / 16,
	}
}

// pausedRecord identifies a record that did not fit in memory, and the circumstances that decided so.
type pausedRecord struct {
	fingerprint
	tableUUID string
	rawJSON   bool
	limits    limits
}

// pausedError says what does not fit in the writer's memory. Unlike after a blockedError, the table is still maintained.
type pausedError string

func (e pausedError) Error() string { return string(e) }

const errMetadataMemory = pausedError("Copying is paused, because the table's metadata does not fit in the writer's memory. Raise the " +
	"memory limit. If the table has thousands of snapshots, raise tables.interval.ms instead, and wait for maintenance to expire them.")

func pausedAt(topic string, partition int32, offset int64) pausedError {
	return pausedError(fmt.Sprintf("Copying of partition %d is paused, because the record at offset %d does not fit in the writer's "+
		"memory. Raise the memory limit, or leave the record out of the table with brolga table reset %s --to current --offset %d=%d.",
		partition, offset, topic, partition, offset+1))
}
