package records

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"golang.org/x/sync/semaphore"

	"github.com/brolga-io/brolga/internal/base/sched"
	"github.com/brolga-io/brolga/internal/cli/native"
	"github.com/brolga-io/brolga/internal/client/records"
)

const (
	// readAheadBytes and readAheadRecords limit the records that have been read, but not written.
	readAheadBytes   = 4 << 20
	readAheadRecords = 20_000
	// writeInterval is the least time between the starts of two writes. Without it, a broker that answers faster than lines are parsed
	// would get a request for every few records.
	writeInterval = 10 * time.Millisecond
)

// inputRecord is a record with the number of its line, and its share of readAheadBytes.
type inputRecord struct {
	*kgo.Record
	line  int
	bytes int64
}

// checkFile prepares every record of standard input and rewinds it, if it is a regular file. It keeps none of them.
func (p *producer) checkFile() error {
	file, ok := p.Env.Stdin.(*os.File)
	if !ok || p.DryRun {
		return nil
	}
	if info, err := file.Stat(); err != nil || !info.Mode().IsRegular() {
		return nil
	}

	start, err := file.Seek(0, io.SeekCurrent) // a script may have read a header
	if err != nil {
		return err
	}
	if err := p.readRecords(func(inputRecord) error { return p.Context().Err() }); err != nil {
		return fmt.Errorf("%w\nNothing was written.", err)
	}

	p.blankLines.Store(0)
	_, err = file.Seek(start, io.SeekStart)
	return err
}

// readRecords passes on the prepared records of standard input.
func (p *producer) readRecords(each func(inputRecord) error) error {
	return p.readInput(func(line int, text []byte) error {
		record, err := p.parse(text)
		if err == nil {
			err = p.prepare(record)
		}
		if err != nil {
			return fmt.Errorf("line %d: %w", line, p.suggestArray(err, text))
		}

		// Acquire would block forever for more than the semaphore's size.
		return each(inputRecord{record.Record, line, int64(min(len(text), readAheadBytes))})
	})
}

// copyInput writes the records of standard input, while another goroutine reads ahead.
func (p *producer) copyInput(result *records.Produced) error {
	if p.Env.Console {
		p.Env.Errln("Type one record per line. Press Ctrl-D to finish.")
	}

	ctx, cancel := context.WithCancel(p.Context())
	defer cancel()
	queue := make(chan inputRecord, readAheadRecords)
	memory := semaphore.NewWeighted(readAheadBytes)
	written := progress{isArray: p.input == inputArray}
	var readErr error // valid once queue is closed
	go func() {
		defer close(queue)
		readErr = p.readRecords(func(record inputRecord) error {
			if err := memory.Acquire(ctx, record.bytes); err != nil {
				return err
			}
			select {
			case queue <- record:
				return nil
			case <-ctx.Done():
				return ctx.Err()
			}
		})
	}()

	err := drain(ctx, queue, func(batch []*kgo.Record, lines []int, size int64) error {
		failed, err := p.writer.Write(p.Env.UntilGraceExpires(), batch, result)
		for i, r := range batch {
			written.add(lines[i], failed[r] == nil)
		}
		if i := slices.IndexFunc(batch, func(r *kgo.Record) bool { return failed[r] != nil }); i >= 0 {
			return fmt.Errorf("line %d is the first that was not acknowledged: %w", lines[i], p.suggestArray(err, batch[i].Value))
		}
		memory.Release(size)
		return nil
	})
	if err == nil {
		err = cmp.Or(readErr, ctx.Err()) // Ctrl-C also ends the command that feeds the pipe
	}
	if err != nil && result.Written > 0 && !p.Env.StdinIsTerminal {
		return fmt.Errorf("%w\n%s", err, written.advice())
	}
	return err
}

// drain passes on whatever is in a queue whenever the previous write has finished and writeInterval has passed. A typed line is therefore
// sent at once, and a file in large batches. It returns nil only if the queue is closed.
func drain(ctx context.Context, queue <-chan inputRecord, write func(batch []*kgo.Record, lines []int, size int64) error) error {
	for ctx.Err() == nil {
		select {
		case <-ctx.Done():
		case first, more := <-queue:
			if !more {
				return nil
			}

			batch := []*kgo.Record{first.Record}
			lines := []int{first.line}
			size := first.bytes
			for range len(queue) {
				next := <-queue
				batch = append(batch, next.Record)
				lines = append(lines, next.line)
				size += next.bytes
			}

			start := time.Now()
			if err := write(batch, lines, size); err != nil {
				return err
			}
			sched.SleepUnless(ctx.Done(), writeInterval-time.Since(start))
		}
	}
	return ctx.Err()
}

// suggestArray adds advice to the error for a line that is a whole JSON array, as many programs save one.
func (p *producer) suggestArray(err error, line []byte) error {
	if bytes.HasPrefix(line, []byte("[")) && json.Valid(line) && p.input == inputLines {
		return fmt.Errorf("%w\nThe line is a JSON array. To write its elements, use --input array.", err)
	}
	return err
}

// chooseInput determines the format from the first line that is not blank.
func (p *producer) chooseInput(line []byte) (err error) {
	if p.input, err = detectInput(line, p.keyField != ""); err != nil {
		return err
	}
	if p.input == inputJSON {
		p.Env.Errln("Reading each line as a whole record, as with --input json.")
	}
	return p.checkFlags(p.Call.Call)
}

// parse turns a line, or an element of an array, into a record.
func (p *producer) parse(line []byte) (*parsedRecord, error) {
	if p.input == "" && !isBlank(line) {
		if err := p.chooseInput(line); err != nil {
			return nil, err
		}
	}

	if p.input == inputJSON {
		return fromJSON(line)
	}

	record := &kgo.Record{Value: append([]byte{}, line...), Partition: records.AnyPartition} // not nil, because an empty line is no tombstone
	switch {
	case p.tombstone && len(line) == 0:
		return nil, errors.New("the key is empty")
	case p.tombstone:
		record.Key, record.Value = record.Value, nil
	case p.separator != "":
		var found bool
		if record.Key, record.Value, found = bytes.Cut(record.Value, []byte(p.separator)); !found {
			return nil, fmt.Errorf("the key separator %q is missing", p.separator)
		}
	}
	return &parsedRecord{Record: record}, nil
}

// readValueFile reads --value-file before the command connects, so that Ctrl-C still ends it at once.
func (p *producer) readValueFile(c *native.Call) (err error) {
	if p.valueFile == "" {
		return nil
	}

	in := c.Env.Stdin
	if p.valueFile != "-" {
		file, err := os.Open(p.valueFile)
		if err != nil {
			return err
		}
		defer file.Close()
		in = file
	}

	p.value, err = io.ReadAll(io.LimitReader(in, records.MaxBatchBytes+1))
	if len(p.value) > records.MaxBatchBytes {
		return fmt.Errorf("the value is larger than %d MiB", records.MaxBatchBytes>>20)
	}
	return err
}
