package server

import (
	"bytes"
	"encoding/binary"
	"testing"

	"pgregory.net/rapid"

	"github.com/brolga-io/brolga/internal/broker/memory"
)

// largestParked returns the largest buffer that a parked connection may hold. An announced length alone must take no memory.
func largestParked(in *frameBuffer) int {
	if in.pending() < smallBytes {
		return 4 * sizeFor(in.pending())
	}
	return 2 * sizeFor(max(in.pending(), in.frameBytes()))
}

// TestFrameBufferSplitsAnyStream verifies that frames fed in arbitrary pieces come out complete, and that large buffers are
// charged and no larger than necessary.
func TestFrameBufferSplitsAnyStream(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		var stream []byte
		var want [][]byte
		for range rapid.IntRange(1, 6).Draw(t, "frames") {
			size := rapid.OneOf(rapid.IntRange(8, 300), rapid.IntRange(4000, 20_000), rapid.IntRange(60_000, 70_000),
				rapid.IntRange(200_000, 400_000)).Draw(t, "size")
			frame := bytes.Repeat([]byte{byte(len(want) + 1)}, size)
			want = append(want, frame)
			stream = append(binary.BigEndian.AppendUint32(stream, uint32(size)), frame...)
		}
		limit := rapid.SampledFrom([]int64{0, 1}).Draw(t, "limit") // with 1, the buffers are as small as possible
		meter := memory.New(memory.Limits{Requests: limit}).Open(memory.Owner{}, nil)
		in := frameBuffer{pool: &bufferPool{}, mem: meter, minBytes: minFrameBytes, maxBytes: 1 << 20}
		got := 0
		for len(stream) > 0 {
			space := in.free()
			if len(space) == 0 {
				t.Fatalf("none of %d bytes are free", len(in.buf.b))
			}
			if len(in.buf.b) > smallBytes && in.mem.Held() != int64(len(in.buf.b)) {
				t.Fatalf("%d bytes are charged, want the buffer's %d", in.mem.Held(), len(in.buf.b))
			}
			n := min(rapid.IntRange(1, 100_000).Draw(t, "read"), len(space), len(stream))
			in.received(copy(space[:n], stream))
			stream = stream[n:]
			for {
				frame, err := in.next()
				if err != nil {
					t.Fatal(err)
				}
				if frame == nil {
					break
				}
				if rapid.Bool().Draw(t, "detach") {
					request, own, held := in.detach(frame)
					frame = bytes.Clone(request)
					in.pool.put(own)
					in.mem.Release(int64(held))
				}
				if !bytes.Equal(frame, want[got]) {
					t.Fatalf("frame %d has %d bytes, want %d", got, len(frame), len(want[got]))
				}
				got++
			}
			if size := in.prepareRead(); size > 0 {
				in.move(size)
				in.hold(size)
			}
			if rapid.Bool().Draw(t, "park") {
				in.park()
				rest := in.pending()
				if (in.buf == nil) != (rest == 0) {
					t.Fatalf("%d bytes pending, buffer %v", rest, in.buf != nil)
				}
				if in.buf != nil && len(in.buf.b) > largestParked(&in) {
					t.Fatalf("a buffer of %d bytes for %d", len(in.buf.b), rest)
				}
			}
		}
		in.release()
		if n := in.mem.Held(); n != 0 {
			t.Fatalf("%d bytes are counted for an empty inbox", n)
		}
		if got != len(want) || in.pending() != 0 {
			t.Fatalf("%d frames of %d, %d bytes left", got, len(want), in.pending())
		}
	})
}

func TestBufferClasses(t *testing.T) {
	var p bufferPool
	for _, n := range []int{0, 1, 512, 513, 4096, readBufBytes, readBufBytes + 1, 1 << 20, maxPooledBytes, maxPooledBytes + 1} {
		b := p.get(n)
		if len(b.b) < n {
			t.Errorf("got %d bytes, want at least %d", len(b.b), n)
		}
		if pooled := n > 512 && n <= maxPooledBytes; pooled && len(b.b) >= 2*n {
			t.Errorf("got %d bytes, want less than twice the requested %d", len(b.b), n)
		}
		b.b = b.b[:0]
		p.put(b)
	}
	// A buffer that append has enlarged is put into the pool for its capacity.
	p.put(&buffer{b: make([]byte, 0, 5000)})
	if b := p.get(5000); len(b.b) < 5000 {
		t.Errorf("%d of 5000 bytes granted", len(b.b))
	}
}
