package baseline

import (
	"encoding/binary"
	"fmt"
	"hash/crc32"
	"net"
	"os"
	"path/filepath"
	"syscall"
)

var (
	be         = binary.BigEndian
	castagnoli = crc32.MakeTable(crc32.Castagnoli)
)

// openPartitions creates the partitions' files in dir.
func openPartitions(dir string, partitions int) ([]*partition, error) {
	if err := os.MkdirAll(dir, 0o755); err != nil {
		return nil, err
	}
	parts := make([]*partition, partitions)
	for i := range parts {
		var err error
		if parts[i], err = openPartition(filepath.Join(dir, fmt.Sprint("bench-", i))); err != nil {
			return nil, err
		}
	}
	return parts, nil
}

// Serve runs a broker with the given number of partitions in dir until the listener fails. Requests with acks=all wait
// for the given number of followers.
func Serve(l net.Listener, dir string, partitions, followers int) error {
	parts, err := openPartitions(dir, partitions)
	if err != nil {
		return err
	}
	for _, p := range parts {
		p.followers = make([]int64, followers)
	}
	for {
		c, err := l.Accept()
		if err != nil {
			return err
		}
		k := &conn{c: c, parts: parts, buf: make([]byte, 64<<10), hintOffset: -1}
		go k.run()
	}
}

// staged is a batch whose response is complete except for the offset.
type staged struct {
	p        *partition
	batch    []byte
	count    int64
	offsetAt int // position of the base offset in the response buffer
	size     int // response size
	all      bool
}

// conn is a connection with its reusable buffers.
type conn struct {
	c      net.Conn
	parts  []*partition
	buf    []byte
	out    []byte
	staged []staged
	vec    []syscall.Iovec

	hintPart              *partition // partition of the previous fetch
	hintOffset, hintStart int64

	waiting waiting // pending acks=all responses
}

func (k *conn) run() {
	defer k.c.Close()
	have := 0
	for {
		n, err := k.c.Read(k.buf[have:])
		if err != nil {
			return
		}
		have += n
		at, need := k.process(have)
		copy(k.buf, k.buf[at:have])
		have -= at
		if need > len(k.buf) {
			bigger := make([]byte, need+need/4)
			copy(bigger, k.buf[:have])
			k.buf = bigger
		}
	}
}

// process handles all complete frames in the buffer. It returns the position of the remaining bytes and the size of the
// incomplete frame.
func (k *conn) process(have int) (at, need int) {
	for have-at >= 4 {
		size := 4 + int(be.Uint32(k.buf[at:]))
		if have-at < size {
			need = size
			break
		}
		frame := k.buf[at+4 : at+size]
		if be.Uint16(frame) == 0 {
			k.produce(frame)
		} else {
			k.flush()
			k.fetch(frame)
		}
		at += size
	}
	k.flush()
	return at, need
}

// flush appends the staged batches, coalescing consecutive batches for the same partition, and sends the responses.
func (k *conn) flush() {
	for i := 0; i < len(k.staged); {
		j := i + 1
		for j < len(k.staged) && k.staged[j].p == k.staged[i].p && j-i < 1000 {
			j++
		}
		k.vec = k.staged[i].p.append(k.staged[i:j], k.vec, k.out)
		i = j
	}
	if len(k.staged) > 0 && k.staged[0].all && len(k.staged[0].p.followers) > 0 {
		k.hold()
	}
	k.staged = k.staged[:0]
	k.send()
}

func (k *conn) send() {
	if len(k.out) > 0 {
		_, _ = k.c.Write(k.out) // a write error also fails the next read
		k.out = k.out[:0]
	}
}

// fail exits the process, because any error invalidates the measurement.
func fail(format string, args ...any) {
	fmt.Fprintf(os.Stderr, "baseline: "+format+"\n", args...)
	os.Exit(1)
}
