package replica

import (
	"bytes"
	"errors"
	"fmt"
	"testing"

	"github.com/brolga-io/brolga/internal/model/batch"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// batchAt builds a batch with one record for each timestamp.
func batchAt(codec batch.Codec, value []byte, timestamps ...int64) []byte {
	o := batch.NoProducer()
	o.Codec = codec
	b := batch.NewBuilder(o)
	for i, ts := range timestamps {
		b.Append(ts, fmt.Append(nil, "k", i), value)
	}
	return b.Build(nil)
}

// stored returns the single batch in the log at or after offset.
func stored(t *testing.T, p *Partition, offset int64) (batch.Header, []batch.Record) {
	t.Helper()
	s, err := p.Log().Read(offset, 1<<20, p.Log().EndOffset(), true)
	if err != nil {
		t.Fatal(err)
	}
	defer s.Release()
	b, err := s.Bytes()
	if err != nil || !batch.CheckCRC(b) {
		t.Fatalf("stored batch: %v", err)
	}
	r, err := batch.NewReader(b, 1<<20)
	if err != nil {
		t.Fatal(err)
	}
	var recs []batch.Record
	for r.Next() {
		recs = append(recs, r.Record())
	}
	if r.Err() != nil {
		t.Fatal(r.Err())
	}
	return r.Header(), recs
}

func TestTopicCompressionType(t *testing.T) {
	value := bytes.Repeat([]byte("value "), 200)
	codecs := []batch.Codec{batch.None, batch.Gzip, batch.Snappy, batch.LZ4, batch.Zstd}
	for _, from := range codecs {
		for _, to := range append(codecs, 255) {
			name, want := to.String(), to
			switch to {
			case batch.None:
				name = "uncompressed"
			case 255:
				name, want = "producer", from
			}
			t.Run(from.String()+" to "+name, func(t *testing.T) {
				w := newTestEnv(t)
				p := w.topic("t", 1)
				w.config("t", "compression.type", name)
				raw := batchAt(from, value, testNowMs-5, testNowMs)
				sent := bytes.Clone(raw)
				var at Staged
				if err := p.Stage(raw, StageOptions{NowMs: testNowMs}, &at); err != nil {
					t.Fatal(err)
				}
				if err := p.Commit(); err != nil {
					t.Fatal(err)
				}
				h, recs := stored(t, p, 0)
				if h.Codec() != want {
					t.Fatalf("the stored codec is %v, want %v", h.Codec(), want)
				}
				if h.Count != 2 {
					t.Fatalf("the batch has %d records, want 2", h.Count)
				}
				if h.MaxTimestamp != testNowMs {
					t.Fatalf("the maximum timestamp is %d, want %d", h.MaxTimestamp, testNowMs)
				}
				if at.LastOffset != 1 {
					t.Fatalf("the last offset is %d, want 1", at.LastOffset)
				}
				if from == want && h.Size() != len(sent) {
					t.Fatal("compressed again with the same codec")
				}
				for i, r := range recs {
					if r.Offset != int64(i) {
						t.Fatalf("record %d has offset %d, want %d", i, r.Offset, i)
					}
					if !bytes.Equal(r.Value, value) {
						t.Fatalf("record %d has the value %q, want %q", i, r.Value, value)
					}
					if want := fmt.Sprint("k", i); string(r.Key) != want {
						t.Fatalf("record %d has the key %q, want %q", i, r.Key, want)
					}
					if want := testNowMs - 5 + int64(i)*5; r.Timestamp != want {
						t.Fatalf("record %d has timestamp %d, want %d", i, r.Timestamp, want)
					}
				}
			})
		}
	}
}

func TestRecompressedProducerBatchesKeepTheirSequence(t *testing.T) {
	w := newTestEnv(t)
	p := w.topic("t", 1)
	w.config("t", "compression.type", "zstd")
	send := func(seq int32) (Staged, error) {
		o := batch.NoProducer()
		o.ProducerID, o.ProducerEpoch, o.BaseSequence, o.Codec = 7, 0, seq, batch.Gzip
		b := batch.NewBuilder(o)
		b.Append(testNowMs, []byte("k"), []byte("v"))
		var at Staged
		err := p.Stage(b.Build(nil), StageOptions{NowMs: testNowMs}, &at)
		if err == nil {
			err = p.Commit()
		}
		return at, err
	}
	wantStaged := func(seq int32, duplicate bool) {
		t.Helper()
		at, err := send(seq)
		if err != nil {
			t.Fatalf("sequence %d: %v", seq, err)
		}
		if at.BaseOffset != int64(seq) {
			t.Fatalf("sequence %d is at offset %d, want %d", seq, at.BaseOffset, seq)
		}
		if at.Duplicate != duplicate {
			t.Fatalf("sequence %d: duplicate is %t, want %t", seq, at.Duplicate, duplicate)
		}
	}
	for seq := range int32(3) {
		wantStaged(seq, false)
	}
	wantStaged(2, true)
	if _, err := send(9); !errors.Is(err, ErrOutOfOrderSequence) {
		t.Fatal(err)
	}
}

func TestMaxMessageBytesAfterRecompression(t *testing.T) {
	w := newTestEnv(t)
	p := w.topic("t", 1)
	w.config("t", "compression.type", "uncompressed")
	w.config("t", "max.message.bytes", "5000")
	raw := batchAt(batch.Zstd, make([]byte, 10_000), testNowMs)
	err := p.Stage(raw, StageOptions{NowMs: testNowMs}, &Staged{})
	if len(raw) > 5000 {
		t.Fatalf("the compressed batch has %d bytes, want at most 5000", len(raw))
	}
	if e, ok := errors.AsType[*batch.Error](err); !ok || e.Kind != batch.TooLarge {
		t.Fatalf("got %v, want the batch to be too large", err)
	}
	// A batch with damaged records is rejected and not recompressed.
	bad := batchAt(batch.Gzip, []byte("v"), testNowMs)
	h, _ := batch.ParseHeader(bad)
	bad[len(bad)-9] ^= 0xff
	batch.PutHeader(bad, h)
	var rejectedBatches *batch.Error
	if err := p.Stage(bad, StageOptions{NowMs: testNowMs}, &Staged{}); !errors.As(err, &rejectedBatches) {
		t.Fatal(err)
	}
	if p.Log().EndOffset() != 0 {
		t.Fatal("something was appended")
	}
}

func TestLogAppendTimeOfRecompressedBatches(t *testing.T) {
	w := newTestEnv(t)
	p := w.topic("t", 1)
	w.config("t", "message.timestamp.type", "LogAppendTime")
	w.config("t", "compression.type", "lz4")
	var at Staged
	if err := p.Stage(batchAt(batch.None, nil, 5, 1<<60), StageOptions{NowMs: testNowMs}, &at); err != nil {
		t.Fatal(err)
	}
	if err := p.Commit(); err != nil {
		t.Fatal(err)
	}
	h, recs := stored(t, p, 0)
	if !h.LogAppendTime() {
		t.Fatal("the batch is not marked with the log append time")
	}
	if h.MaxTimestamp != testNowMs {
		t.Fatalf("the maximum timestamp is %d, want %d", h.MaxTimestamp, testNowMs)
	}
	if at.LogAppendTimeMs != testNowMs {
		t.Fatalf("the reported log append time is %d, want %d", at.LogAppendTimeMs, testNowMs)
	}
	if recs[1].Timestamp != testNowMs {
		t.Fatalf("the second record has timestamp %d, want %d", recs[1].Timestamp, testNowMs)
	}
	found, ok, err := p.Log().OffsetForTime(testNowMs)
	if err != nil {
		t.Fatal(err)
	}
	if !ok || found.Offset != 0 {
		t.Fatalf("the search by time returned offset %d (found: %t), want 0", found.Offset, ok)
	}
}

func TestTimestampBounds(t *testing.T) {
	w := newTestEnv(t)
	p := w.topic("t", 1)
	w.config("t", "message.timestamp.before.max.ms", "1000")
	w.config("t", "message.timestamp.after.max.ms", "50")
	for _, codec := range []batch.Codec{batch.None, batch.Snappy} {
		for _, tc := range []struct {
			timestamps []int64
			bad        []int32
		}{
			{[]int64{testNowMs, testNowMs - 1000, testNowMs + 50}, nil},
			{[]int64{testNowMs, testNowMs - 1001, testNowMs}, []int32{1}},
			{[]int64{testNowMs + 51, testNowMs, testNowMs - 2000}, []int32{0, 2}},
			{[]int64{batch.NoTimestamp, testNowMs}, nil},
		} {
			err := p.Stage(batchAt(codec, nil, tc.timestamps...), StageOptions{NowMs: testNowMs}, &Staged{})
			var rejectedBatches *batch.Error
			if !errors.As(err, &rejectedBatches) {
				if err != nil || tc.bad != nil {
					t.Errorf("%s %v: %v", codec, tc.timestamps, err)
				}
				continue
			}
			var named []int32
			for _, r := range rejectedBatches.Records {
				named = append(named, r.Index)
			}
			if rejectedBatches.Kind != batch.InvalidTimestamp || fmt.Sprint(named) != fmt.Sprint(tc.bad) {
				t.Errorf("%s %v: kind %d, records %v, want %v", codec, tc.timestamps, rejectedBatches.Kind, named, tc.bad)
			}
		}
	}
}

func TestCompressionLevels(t *testing.T) {
	w := newTestEnv(t)
	p := w.topic("t", 1)
	for _, tc := range []struct {
		codec, key, level string
		want              int
	}{
		{"gzip", "compression.gzip.level", "-1", batch.DefaultLevel}, {"gzip", "compression.gzip.level", "9", 9},
		{"lz4", "compression.lz4.level", "9", batch.DefaultLevel}, {"lz4", "compression.lz4.level", "17", 17},
		{"zstd", "compression.zstd.level", "22", 22}, {"zstd", "compression.zstd.level", "-5", -5},
	} {
		w.config("t", "compression.type", tc.codec)
		w.config("t", tc.key, tc.level)
		switch got := p.lead.Load().compression; {
		case got == nil:
			t.Errorf("%+v: the leader does not compress", tc)
		case got.codec.String() != tc.codec:
			t.Errorf("%+v: the codec is %v, want %s", tc, got.codec, tc.codec)
		case got.level != tc.want:
			t.Errorf("%+v: the level is %d, want %d", tc, got.level, tc.want)
		}
		if err := p.Stage(batchAt(batch.None, make([]byte, 1000), testNowMs), StageOptions{NowMs: testNowMs}, &Staged{}); err != nil {
			t.Errorf("%+v: %v", tc, err)
		}
	}
	w.apply(&wire.ConfigRecord{ResourceType: 2, ResourceName: "t", Name: "compression.type"})
	if p.lead.Load().compression != nil {
		t.Error("producer's compression was not restored")
	}
}

// TestPlainStageDoesNotAllocate verifies that staging does not allocate with compression.type=producer.
func TestPlainStageDoesNotAllocate(t *testing.T) {
	w := newTestEnv(t)
	p := w.topic("t", 1)
	w.config("t", "segment.bytes", "1073741824")
	raw := batchAt(batch.None, make([]byte, 100), testNowMs)
	var at Staged
	n := testing.AllocsPerRun(200, func() {
		batch.SetBaseOffset(raw, 0)
		if err := p.Stage(raw, StageOptions{NowMs: testNowMs}, &at); err != nil {
			t.Fatal(err)
		}
	})
	if n >= 1 {
		t.Errorf("%v allocations", n)
	}
}

// Sarama before 1.45.1 leaves the largest timestamp of a batch at -1.
func TestCompressedRecordsKeepTheirTime(t *testing.T) {
	for _, codec := range []batch.Codec{batch.Gzip, batch.Snappy, batch.LZ4, batch.Zstd} {
		w := newTestEnv(t)
		p := w.topic("t", 1)
		w.config("t", "retention.ms", "1000")
		recent := batchAt(codec, nil, testNowMs)
		h, _ := batch.ParseHeader(recent)
		h.MaxTimestamp = batch.NoTimestamp
		batch.PutHeader(recent, h)
		for _, b := range [][]byte{batchAt(batch.None, nil, testNowMs-2000), recent} {
			if err := errors.Join(p.Stage(b, StageOptions{NowMs: testNowMs}, &Staged{}), p.Commit()); err != nil {
				t.Fatal(err)
			}
		}
		if found, ok, err := p.Log().OffsetForTime(testNowMs - 1); !ok || found.Offset != 1 {
			t.Errorf("%s: a search found %+v, %v", codec, found, err)
		}
		if _, err := p.Log().EnforceRetention(testNowMs, 2); err != nil || p.Log().StartOffset() > 1 {
			t.Errorf("%s: after retention, the log starts at %d: %v", codec, p.Log().StartOffset(), err)
		}
	}
}
