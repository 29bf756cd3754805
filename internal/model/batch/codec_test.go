package batch

import (
	"bytes"
	"encoding/binary"
	"errors"
	"runtime"
	"testing"

	"github.com/klauspost/compress/s2"
	"github.com/klauspost/compress/zstd"
	"github.com/pierrec/lz4/v4"
)

func TestCodecNames(t *testing.T) {
	for _, c := range allCodecs {
		if got, ok := ParseCodec(c.String()); !ok || got != c {
			t.Errorf("%s: %v %v", c, got, ok)
		}
	}
	if c, ok := ParseCodec("uncompressed"); !ok || c != None {
		t.Error("uncompressed")
	}
	if _, ok := ParseCodec("brotli"); ok {
		t.Error("brotli")
	}
}

// packed replaces the records of an uncompressed batch with a compressed stream.
func packed(codec Codec, b, stream []byte) []byte {
	return edit(b, func(h *Header, records *[]byte) {
		h.Attributes |= int16(codec)
		*records = stream
	})
}

// TestSnappyFramings covers the xerial framing (Java, librdkafka) and raw blocks (other clients), with one or several
// blocks.
func TestSnappyFramings(t *testing.T) {
	plain := sample(None, 500, 200)
	records := plain[HeaderSize:]
	raw := packed(Snappy, plain, s2.EncodeSnappy(nil, records))
	if _, err := Validate(raw, lenient); err != nil {
		t.Errorf("raw: %v", err)
	}
	xerial := packed(Snappy, plain, appendCompressed(nil, records, Snappy, DefaultLevel))
	if !bytes.HasPrefix(xerial[HeaderSize:], xerialHeader) {
		t.Error("no xerial header")
	}
	for _, b := range [][]byte{raw, xerial} {
		if got := readAll(t, b); len(got) != 500 {
			t.Error(len(got))
		}
	}
}

// TestDecompressionBombsUseBoundedMemory verifies that memory use is bounded for streams that decompress to a huge
// size, or whose headers claim to.
func TestDecompressionBombsUseBoundedMemory(t *testing.T) {
	plain := sample(None, 1, 1)
	zeros := make([]byte, 1<<20)
	bomb := func(codec Codec, mib int) []byte {
		var src []byte
		switch codec {
		case Zstd:
			w, _ := zstd.NewWriter(nil)
			block := bytes.Repeat(zeros, mib)
			src = w.EncodeAll(block, nil)
		default:
			src = appendCompressed(nil, bytes.Repeat(zeros, mib), codec, DefaultLevel)
		}
		return packed(codec, plain, src)
	}
	for _, codec := range []Codec{Gzip, LZ4, Zstd} {
		b := bomb(codec, 80)
		before := allocated()
		wantKind(t, "46 "+codec.String(), b, lenient, InvalidRecord)
		if used := allocated() - before; used > 16<<20 {
			t.Errorf("%s: validation of a bomb of %d bytes allocated %d", codec, len(b), used)
		}
		if _, err := Decompress(codec, b[HeaderSize:], 1<<20); err == nil {
			t.Errorf("%s: no cap", codec)
		}
	}
	claim := binary.AppendUvarint(nil, 2<<30-1)
	before := allocated()
	wantKind(t, "46 snappy claims 2 GB", packed(Snappy, plain, append(claim, 0, 0, 0)), lenient, InvalidRecord)
	block := append([]byte{}, xerialHeader...)
	block = binary.BigEndian.AppendUint32(block, 1<<31-1)
	wantKind(t, "46 xerial block of 2 GB", packed(Snappy, plain, block), lenient, InvalidRecord)
	if used := allocated() - before; used > 1<<20 {
		t.Errorf("snappy: allocated %d", used)
	}
}

func allocated() uint64 {
	var m runtime.MemStats
	runtime.ReadMemStats(&m)
	return m.TotalAlloc
}

// TestCorruptCompressedStreamsAreRejected verifies that damaged streams are rejected for every codec.
func TestCorruptCompressedStreamsAreRejected(t *testing.T) {
	plain := sample(None, 50, 100)
	for _, codec := range allCodecs[1:] {
		stream := appendCompressed(nil, plain[HeaderSize:], codec, DefaultLevel)
		for _, cut := range []int{1, len(stream) / 2, len(stream) - 1} {
			wantKind(t, "47 cut "+codec.String(), packed(codec, plain, stream[:len(stream)-cut]), lenient, InvalidRecord)
		}
		wantKind(t, "47 nothing "+codec.String(), packed(codec, plain, nil), lenient, InvalidRecord)
		flipped := bytes.Clone(stream)
		flipped[0] ^= 0xff
		wantKind(t, "47 bad magic "+codec.String(), packed(codec, plain, flipped), lenient, InvalidRecord)
		more := appendCompressed(nil, append(bytes.Clone(plain[HeaderSize:]), 1, 2, 3), codec, DefaultLevel)
		wantKind(t, "47 trailing "+codec.String(), packed(codec, plain, more), lenient, InvalidRecord)
	}
	short := append([]byte{}, xerialHeader[:10]...)
	wantKind(t, "47 truncated xerial header", packed(Snappy, plain, short), lenient, InvalidRecord)
}

// TestCompressedRecordLargerThanWindow covers a compressed record that is larger than the decompression window.
func TestCompressedRecordLargerThanWindow(t *testing.T) {
	for _, codec := range allCodecs {
		raw := sample(codec, 3, 900_000)
		if _, err := Validate(raw, lenient); err != nil {
			t.Errorf("%s: %v", codec, err)
		}
		if got := readAll(t, raw); len(got) != 3 || len(got[2].Value) != 900_000 {
			t.Errorf("%s: %d records", codec, len(got))
		}
	}
}

func TestOnlyLZ4FramesThatJavaReadsAreAccepted(t *testing.T) {
	plain := sample(None, 50, 100)
	records := plain[HeaderSize:]
	frame := func(data []byte, options ...lz4.Option) []byte {
		var out bytes.Buffer
		w := lz4.NewWriter(&out)
		applyErr := w.Apply(options...)
		_, err := w.Write(data)
		if err = errors.Join(applyErr, err, w.Close()); err != nil {
			t.Fatal(err)
		}
		return out.Bytes()
	}
	for i, option := range []lz4.Option{lz4.ChecksumOption(false), lz4.BlockChecksumOption(true), lz4.SizeOption(uint64(len(records)))} {
		if _, err := Validate(packed(LZ4, plain, frame(records, option)), lenient); err != nil {
			t.Errorf("option %d: %v", i, err)
		}
	}
	blocks := appendCompressed(nil, records, LZ4, DefaultLevel)[7:]
	for name, stream := range map[string][]byte{
		"legacy":        frame(records, lz4.LegacyOption(true)),
		"empty block":   append([]byte("\x04\x22\x4d\x18\x60\x40\x82\x01\x00\x00\x00\x00"), blocks...),
		"two frames":    append(frame(records[:100]), frame(records[100:])...),
		"linked blocks": append([]byte("\x04\x22\x4d\x18\x40\x40\xc0"), blocks...),
	} {
		b := packed(LZ4, plain, stream)
		wantKind(t, name, b, lenient, InvalidRecord)
		if n := len(readAll(t, b)); n != 50 {
			t.Errorf("%s: read %d records of a stored batch", name, n)
		}
	}
}

func TestMaxOutputLimitsARawSnappyBlock(t *testing.T) {
	plain := sample(None, 1, 8<<20)
	b := packed(Snappy, plain, s2.EncodeSnappy(nil, plain[HeaderSize:]))
	o := lenient
	o.MaxOutput = OrdinaryOutput
	before := allocated()
	if e := wantKind(t, "snappy", b, o, TooLarge); !e.OverLimit || allocated()-before > 1<<20 {
		t.Errorf("%v after allocating %d bytes", e, allocated()-before)
	}
}

func TestRecompressKeepsTheRecords(t *testing.T) {
	want := sample(None, 300, 1000)[HeaderSize:]
	for _, from := range allCodecs {
		for _, to := range allCodecs {
			b := sample(from, 300, 1000)
			h, _ := ParseHeader(b)
			b, err := Recompress(&h, b, to, DefaultLevel, 0)
			if err != nil {
				t.Fatalf("%s to %s: %v", from, to, err)
			}
			stored, err := Validate(b, lenient)
			if err != nil {
				t.Fatalf("%s to %s: the result is invalid: %v", from, to, err)
			}
			if stored != h {
				t.Fatalf("%s to %s: the stored header is %+v, want %+v", from, to, stored, h)
			}
			if got, err := Decompress(to, b[HeaderSize:], 1<<20); !bytes.Equal(got, want) {
				t.Errorf("%s to %s: the records differ: %v", from, to, err)
			}
		}
	}
}

func TestRecompressDoesNotBufferTheRecords(t *testing.T) {
	b := sample(LZ4, 32, 1<<20)
	h, _ := ParseHeader(b)
	before := allocated()
	_, err := Recompress(&h, b, None, DefaultLevel, 1<<20)
	if e, ok := errors.AsType[*Error](err); !ok || e.Kind != TooLarge {
		t.Errorf("got error %v, want one of kind TooLarge", err)
	}
	if n := allocated() - before; n > 16<<20 {
		t.Errorf("allocated %d bytes, want at most 16 MiB", n)
	}
}

func TestS2IsNotAcceptedAsSnappy(t *testing.T) {
	plain := sample(None, 50, 100)
	records := plain[HeaderSize:]
	b := packed(Snappy, plain, s2.Encode(nil, records)) //nolint:staticcheck // the test needs this format
	wantKind(t, "s2", b, lenient, InvalidRecord)
	if n := len(readAll(t, b)); n != 50 {
		t.Errorf("read %d records of a stored batch", n)
	}
}
