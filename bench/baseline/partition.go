package baseline

import (
	"os"
	"sort"
	"sync"
	"syscall"
	"unsafe"
)

// indexInterval is the number of bytes between two index entries.
const indexInterval = 4096

type entry struct{ offset, pos int64 }

// partition is a log file with an offset index.
type partition struct {
	fd int

	mu      sync.Mutex
	next    int64 // log end offset
	size    int64
	index   []entry
	waiters []chan struct{}

	// The following fields are used only by a leader with followers.
	followers []int64 // next fetch offset of each follower
	watermark int64   // high watermark
	held      []*conn // connections waiting for the high watermark to advance
}

func openPartition(name string) (*partition, error) {
	fd, err := syscall.Open(name, syscall.O_CREAT|syscall.O_RDWR|syscall.O_TRUNC, 0o644)
	if err != nil {
		return nil, &os.PathError{Op: "open", Path: name, Err: err}
	}
	return &partition{fd: fd}, nil
}

// append assigns offsets to the batches and writes them with a single system call. vec is a
// reusable buffer.
func (p *partition) append(staged []staged, vec []syscall.Iovec, out []byte) []syscall.Iovec {
	p.mu.Lock()
	pos := p.size
	vec = vec[:0]
	for i := range staged {
		s := &staged[i]
		be.PutUint64(s.batch, uint64(p.next))
		be.PutUint32(s.batch[12:], 0)
		be.PutUint64(out[s.offsetAt:], uint64(p.next))
		if n := len(p.index); n == 0 || pos-p.index[n-1].pos >= indexInterval {
			p.index = append(p.index, entry{p.next, pos})
		}
		p.next += s.count
		pos += int64(len(s.batch))
		vec = append(vec, syscall.Iovec{Base: &s.batch[0], Len: uint64(len(s.batch))})
	}
	p.write(vec, pos-p.size)
	p.size = pos
	waiters := p.waiters
	p.waiters = nil
	p.mu.Unlock()
	for _, w := range waiters {
		close(w)
	}
	return vec
}

func (p *partition) write(vec []syscall.Iovec, want int64) {
	n, _, errno := syscall.Syscall6(syscall.SYS_PWRITEV, uintptr(p.fd), uintptr(unsafe.Pointer(&vec[0])), uintptr(len(vec)),
		uintptr(p.size), 0, 0)
	if errno != 0 || int64(n) != want {
		fail("pwritev: %d of %d bytes, %v", n, want, errno)
	}
}

// end returns the next offset and the size of the file.
func (p *partition) end() (next, size int64) {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.next, p.size
}

// wait returns a channel that the next append closes, or nil if offset already exists.
func (p *partition) wait(offset int64) chan struct{} {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.next > offset {
		return nil
	}
	w := make(chan struct{})
	p.waiters = append(p.waiters, w)
	return w
}

// locate returns the position of the batch that contains offset.
func (p *partition) locate(offset int64) int64 {
	p.mu.Lock()
	index, size := p.index, p.size
	p.mu.Unlock()
	i := sort.Search(len(index), func(i int) bool { return index[i].offset > offset })
	pos := int64(0)
	if i > 0 {
		pos = index[i-1].pos
	}
	var head [27]byte
	for pos < size {
		if n, err := syscall.Pread(p.fd, head[:], pos); err != nil || n < len(head) {
			fail("pread at %d: %d bytes, %v", pos, n, err)
		}
		if int64(be.Uint64(head[:]))+int64(be.Uint32(head[23:])) >= offset {
			return pos
		}
		pos += int64(be.Uint32(head[8:])) + 12
	}
	return size
}

// cut returns the last index entry that is at most max bytes after pos, or the end.
func (p *partition) cut(pos int64, max int64) (to, next int64) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.size-pos <= max {
		return p.size, p.next
	}
	i := sort.Search(len(p.index), func(i int) bool { return p.index[i].pos > pos+max })
	if i > 0 && p.index[i-1].pos > pos {
		return p.index[i-1].pos, p.index[i-1].offset
	}
	i = sort.Search(len(p.index), func(i int) bool { return p.index[i].pos > pos })
	if i == len(p.index) {
		return p.size, p.next
	}
	return p.index[i].pos, p.index[i].offset
}
