package baseline

import (
	"errors"
	"hash/crc32"
	"io"
	"syscall"

	"github.com/brolga-io/brolga/bench/load"
)

// Follower fetch parameters, matching the defaults of Kafka's replica.fetch.max.bytes and replica.fetch.wait.max.ms.
const (
	followMaxBytes = 1 << 20
	followWaitMs   = 500
)

// Follow replicates all partitions from the leader into dir, using one connection per partition. Followers are numbered
// from 1. Follow returns when the leader exits.
func Follow(leader, dir string, partitions, follower int) error {
	parts, err := openPartitions(dir, partitions)
	if err != nil {
		return err
	}
	gone := make(chan error, 1)
	for i, p := range parts {
		go func() { gone <- load.Follow(leader, follower, i, followMaxBytes, followWaitMs, p.copy) }()
	}
	if err := <-gone; !errors.Is(err, io.EOF) && !errors.Is(err, syscall.ECONNRESET) {
		return err
	}
	return nil
}

// copy verifies batches and appends them unchanged.
func (p *partition) copy(records []byte) (next int64) {
	for at := 0; at < len(records); {
		b := records[at:]
		b = b[:12+be.Uint32(b[8:])]
		if crc32.Checksum(b[21:], castagnoli) != be.Uint32(b[17:]) || int64(be.Uint64(b)) != p.next {
			fail("invalid batch from the leader at offset %d", p.next)
		}
		p.next += int64(be.Uint32(b[23:])) + 1
		at += len(b)
	}
	if n, err := syscall.Pwrite(p.fd, records, p.size); err != nil || n != len(records) {
		fail("pwrite: %d of %d bytes, %v", n, len(records), err)
	}
	p.size += int64(len(records))
	return p.next
}
