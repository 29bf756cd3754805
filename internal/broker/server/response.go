package server

import (
	"encoding/binary"
	"time"

	"github.com/brolga-io/brolga/internal/model/metrics"
)

// Response is an encoded response: the bytes in B, interleaved with file slices. The server reuses it, so a handler
// must not retain it or B after Serve returns.
type Response struct {
	// B holds the encoded response, and the handler appends to it. It starts with lengthBytes bytes for the frame
	// length, which the server fills in.
	B []byte

	// CloseAfter closes the connection after the response is sent.
	CloseAfter bool

	// Owner, if not nil, is released after the response has been sent or dropped.
	Owner Releaser

	measured *metrics.API // may be nil
	began    time.Time

	fileParts []filePart
	fileBytes int
}

// filePart is a file slice that is sent before byte at of B.
type filePart struct {
	at    int
	slice FileSlice
}

const lengthBytes = 4

// Measure arranges for the response's send time, and its total time since begin, to be recorded in m.
func (r *Response) Measure(m *metrics.API, begin time.Time) { r.measured, r.began = m, begin }

// sent records the response's timings. since is when sending started.
func (r *Response) sent(since time.Time) {
	if r.measured == nil {
		return
	}
	now := time.Now()
	r.measured.Send.Observe(now.Sub(since))
	r.measured.Total.Observe(now.Sub(r.began))
}

// AddFile inserts a file slice before byte at of B. Add slices in the order in which they are
// to be sent.
func (r *Response) AddFile(at int, s FileSlice) {
	r.fileParts = append(r.fileParts, filePart{at: at, slice: s})
	r.fileBytes += s.Len()
}

// Len returns the size of the response, including its length prefix.
func (r *Response) Len() int { return len(r.B) + r.fileBytes }

// begin empties r for a new response.
func (r *Response) begin(b []byte) {
	r.B = append(b[:0], 0, 0, 0, 0)
	r.CloseAfter = false
	r.measured = nil
}

// seal fills in the frame length.
func (r *Response) seal() {
	binary.BigEndian.PutUint32(r.B, uint32(r.Len()-lengthBytes))
}

// release releases the response's owner and drops its file slices.
func (r *Response) release() {
	clear(r.fileParts)
	r.fileParts, r.fileBytes = r.fileParts[:0], 0
	if r.Owner != nil {
		r.Owner.Release()
		r.Owner = nil
	}
}
