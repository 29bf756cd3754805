package node

import (
	"strconv"
	"time"

	"github.com/brolga-io/brolga/internal/model/config"
	"github.com/brolga-io/brolga/internal/storage/logdir"
)

// cleanerConfig returns the log.cleaner.* settings. The values are already validated. log.cleaner.enable is read
// only at startup.
func cleanerConfig(static *config.Static, effective *config.Effective) logdir.CleanerConfig {
	number := func(name string) float64 {
		text, ok := effective.Lookup(name)
		if !ok {
			text = static.String(name)
		}
		v, err := strconv.ParseFloat(text, 64)
		if err != nil {
			panic("BUG: " + name + " is not a number: " + text)
		}
		return v
	}

	ioBufferBytes := 0
	if key := "log.cleaner.io.buffer.size"; effective.IsSet(key) {
		ioBufferBytes = int(max(number(key), 1))
	}

	return logdir.CleanerConfig{
		BufferBytes:       ioBufferBytes,
		Enable:            static.Bool("log.cleaner.enable"),
		Threads:           int(number("log.cleaner.threads")),
		Backoff:           time.Duration(number("log.cleaner.backoff.ms")) * time.Millisecond,
		DedupeBufferBytes: int64(number("log.cleaner.dedupe.buffer.size")),
		LoadFactor:        number("log.cleaner.io.buffer.load.factor"),
		MaxBytesPerSecond: number("log.cleaner.io.max.bytes.per.second"),
	}
}
