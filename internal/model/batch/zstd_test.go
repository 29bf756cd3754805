package batch

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"math/rand/v2"
	"runtime"
	"runtime/debug"
	"testing"

	"github.com/klauspost/compress/zstd"
)

// javaZstd compresses data as the Java client does: the frame declares a window of 2^windowLog bytes, and no size.
func javaZstd(windowLog byte, data []byte) []byte {
	w, _ := zstd.NewWriter(nil, zstd.WithEncoderLevel(zstd.SpeedFastest), zstd.WithEncoderCRC(false), zstd.WithEncoderConcurrency(1))
	frame := w.EncodeAll(data, nil)
	blocks, _ := new(zstd.Header).DecodeAndStrip(frame)
	return append([]byte{0x28, 0xb5, 0x2f, 0xfd, 0, (windowLog - 10) << 3}, blocks...)
}

func TestZstdMemoryFollowsTheOutput(t *testing.T) {
	plain := sample(None, 1, 1)
	for _, windowLog := range []byte{23, 24, 27} {
		b := packed(Zstd, plain, javaZstd(windowLog, plain[HeaderSize:]))
		runtime.GC() // two collections empty the pools
		runtime.GC()
		before := allocated()
		if _, err := Validate(b, lenient); err != nil || allocated()-before > 1<<20 {
			t.Errorf("window 2^%d: %v after allocating %d bytes", windowLog, err, allocated()-before)
		}
	}
	claim := binary.LittleEndian.AppendUint32([]byte{0x28, 0xb5, 0x2f, 0xfd, 0xa0}, 60<<20)
	before := allocated()
	wantKind(t, "an empty frame that claims 60 MiB", packed(Zstd, plain, append(claim, 1, 0, 0)), lenient, InvalidRecord)
	if used := allocated() - before; used > 2<<20 {
		t.Errorf("a false size: allocated %d bytes", used)
	}
}

func TestZstdOutputOfEverySize(t *testing.T) {
	var text []byte
	for i := 0; len(text) <= 4*OrdinaryOutput; i++ {
		text = fmt.Appendf(text, "%1000d", i)
	}
	oneSegment, _ := zstd.NewWriter(nil, zstd.WithSingleSegment(true), zstd.WithEncoderConcurrency(1))
	for _, size := range []int{100, OrdinaryOutput/16 + 1, OrdinaryOutput, OrdinaryOutput + 1, 4*OrdinaryOutput + 1} {
		want := text[:size]
		for name, src := range map[string][]byte{
			"usual window":       javaZstd(23, want),
			"large window":       javaZstd(27, want),
			"large window later": append(javaZstd(23, want[:size/2]), javaZstd(27, want[size/2:])...),
			"single segment":     oneSegment.EncodeAll(want, nil),
		} {
			for _, limit := range []int64{int64(size), 1 << 30} {
				if got, err := Decompress(Zstd, src, limit); !bytes.Equal(got, want) {
					t.Errorf("%s, %d bytes of at most %d: got %d, %v", name, size, limit, len(got), err)
				}
			}
			_, err := Decompress(Zstd, src, int64(size-1))
			if e, ok := errors.AsType[*Error](err); !ok || !e.OverLimit {
				t.Errorf("%s, %d bytes, above the limit: %v", name, size, err)
			}
		}
	}
}

func TestLargeZstdBatchesShareOneBuffer(t *testing.T) {
	plain := sample(None, 17, 1<<20)
	large := packed(Zstd, plain, javaZstd(27, plain[HeaderSize:]))
	defer debug.SetGCPercent(debug.SetGCPercent(-1))
	before := allocated()
	for range 3 {
		if _, err := Validate(large, lenient); err != nil {
			t.Fatal(err)
		}
	}
	if used := allocated() - before; used > 2*minOutputCap {
		t.Errorf("allocated %d bytes", used)
	}

	// An ordinary check does not wait for that buffer.
	largeZstd.Lock()
	defer largeZstd.Unlock()
	ordinary := lenient
	ordinary.MaxOutput = OrdinaryOutput
	if e := wantKind(t, "large", large, ordinary, TooLarge); !e.OverLimit {
		t.Error(e)
	}
	plain = sample(None, 3, 1<<20)
	if _, err := Validate(packed(Zstd, plain, javaZstd(27, plain[HeaderSize:])), ordinary); err != nil {
		t.Error(err)
	}
}

func TestLargeZstdBufferDoesNotFollowTheLimit(t *testing.T) {
	plain := sample(None, 17, 1<<20)
	large, rules := packed(Zstd, plain, javaZstd(27, plain[HeaderSize:])), lenient
	defer debug.SetGCPercent(debug.SetGCPercent(-1))
	before := allocated()
	for _, rules.MaxOutput = range []int64{90 << 20, 100 << 20, 150 << 20} {
		if _, err := Validate(large, rules); err != nil || allocated()-before > 2*minOutputCap {
			t.Fatalf("%v after allocating %d bytes", err, allocated()-before)
		}
	}
	plain = sample(None, 65, 1<<20)
	huge := javaZstd(27, plain[HeaderSize:])
	wantKind(t, "larger than the buffer", packed(Zstd, plain, huge), rules, TooLarge)
	if _, err := Decompress(Zstd, huge, rules.MaxOutput); err != nil {
		t.Errorf("a stored batch is unreadable: %v", err)
	}
}

func TestZstdWindowThatJavaCannotReadIsRejected(t *testing.T) {
	plain := sample(None, 1, 1)
	wantKind(t, "256 MiB", packed(Zstd, plain, javaZstd(28, plain[HeaderSize:])), lenient, InvalidRecord)
}

// A full buffer must not be taken for damage, in whichever kind of block it happens.
func TestZstdBufferMayFillAnywhere(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	z := zstdReader{decoder: newZstdDecoder(maxZstdWindow), maxOutput: minOutputCap}
	for _, alphabet := range []int{1, 2, 64, 256} {
		data := make([]byte, 300<<10)
		for i := range data {
			data[i] = byte(random.IntN(alphabet))
		}
		z.src = javaZstd(27, data)
		for range 50 {
			size := random.Int64N(int64(len(data)))
			if done, err := z.decodeAll(new([]byte), size, int64(len(data))); !done || err != nil {
				t.Fatalf("%d symbols, a buffer of %d bytes: %v, %v", alphabet, size, done, err)
			}
		}
	}
}
