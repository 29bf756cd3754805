package logdir

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"hash/crc32"
	"io/fs"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/brolga-io/brolga/internal/base/vfs"
	"github.com/brolga-io/brolga/internal/storage/commitlog"
)

// offsets is the content of a checkpoint file.
type offsets map[commitlog.TopicPartition]int64

var errBadCheckpoint = errors.New("malformed checkpoint file")

const maxCheckpointFile = 256 << 20

// readCheckpoint reads a checkpoint file of dir. It returns nil if there is none, and errBadCheckpoint if it is malformed.
// foreign is set if the file has no checksum, which is Kafka's format.
func readCheckpoint(fsys vfs.FS, dir, name string) (rows offsets, foreign bool, err error) {
	path := filepath.Join(dir, name)
	b, err := vfs.ReadFile(fsys, path, maxCheckpointFile)
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return nil, false, nil
	case errors.Is(err, vfs.ErrTooLarge):
		return nil, false, fmt.Errorf("%s: %w", path, errBadCheckpoint)
	case err != nil, len(b) == 0: // Kafka's file is empty until its first checkpoint
		return nil, false, err
	}

	rows, err = parseCheckpoint(b)
	if err != nil {
		return nil, false, fmt.Errorf("%s: %w", path, err)
	}
	return rows, !hasChecksum(b), nil
}

// checksumRow returns the last row of a checkpoint file whose other rows are text. To Kafka it is an unknown partition without
// records, which it drops when it rewrites the file.
func checksumRow(text []byte) []byte {
	return fmt.Appendf(nil, "brolga:crc:%08x 0 0\n", crc32.ChecksumIEEE(text))
}

// hasChecksum reports whether a file has a checksum row, even a damaged one. Topic names cannot contain a colon.
func hasChecksum(b []byte) bool { return bytes.IndexByte(b, ':') >= 0 }

// parseCheckpoint parses a checkpoint file: a version, a count, and one "topic partition offset" line per entry.
func parseCheckpoint(b []byte) (offsets, error) {
	version, b, _ := bytes.Cut(b, newline)
	count, b, _ := bytes.Cut(b, newline)
	rowCount, err := strconv.Atoi(string(bytes.TrimSpace(count)))
	if err != nil || string(bytes.TrimSpace(version)) != "0" || rowCount != countLines(b) {
		return nil, errBadCheckpoint
	}

	if hasChecksum(b) {
		// The checksum row is the last one. The search skips the newline that ends it.
		last := bytes.LastIndexByte(b[:len(b)-1], '\n') + 1
		if !bytes.Equal(b[last:], checksumRow(b[:last])) {
			return nil, errBadCheckpoint
		}
		b = b[:last]
	}

	rows := make(offsets, rowCount)
	topic := ""
	for len(b) > 0 {
		var line []byte
		line, b, _ = bytes.Cut(b, newline)
		fields := bytes.Fields(line)
		if len(fields) != 3 {
			return nil, errBadCheckpoint
		}

		partition, partitionErr := strconv.ParseInt(string(fields[1]), 10, 32)
		offset, offsetErr := strconv.ParseInt(string(fields[2]), 10, 64)
		if partitionErr != nil || offsetErr != nil || partition < 0 || offset < 0 {
			return nil, errBadCheckpoint
		}

		if topic != string(fields[0]) {
			topic = string(fields[0]) // share one string among a topic's entries
		}
		rows[commitlog.TopicPartition{Topic: topic, Partition: int32(partition)}] = offset
	}
	return rows, nil
}

var newline = []byte{'\n'}

// countLines returns the number of lines in b. The last line need not end with a newline.
func countLines(b []byte) int {
	n := bytes.Count(b, newline)
	if len(b) > 0 && b[len(b)-1] != '\n' {
		n++
	}
	return n
}

// checkpoint builds the contents of a checkpoint file. Entries are added in partition order, so that equal checkpoints
// produce identical files.
type checkpoint struct {
	rows int
	text []byte
}

func (c *checkpoint) add(tp commitlog.TopicPartition, offset int64) {
	c.rows++
	c.text = append(append(c.text, tp.Topic...), ' ')
	c.text = append(strconv.AppendInt(c.text, int64(tp.Partition), 10), ' ')
	c.text = append(strconv.AppendInt(c.text, offset, 10), '\n')
}

// bytes returns the content of the file.
func (c *checkpoint) bytes() []byte {
	return slices.Concat(fmt.Appendf(nil, "0\n%d\n", c.rows+1), c.text, checksumRow(c.text)) // the count includes the checksum row
}

// foreignBytes returns the content of the file as Kafka would write it.
func (c *checkpoint) foreignBytes() []byte {
	return append(fmt.Appendf(nil, "0\n%d\n", c.rows), c.text...)
}

// comparePartitions orders partitions by topic and partition number.
func comparePartitions(a, b *partition) int {
	return cmp.Or(strings.Compare(a.tp.Topic, b.tp.Topic), cmp.Compare(a.tp.Partition, b.tp.Partition))
}
