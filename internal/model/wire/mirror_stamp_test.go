package wire

import (
	"encoding/hex"
	"strings"
	"testing"
)

func FuzzMirrorStamp(f *testing.F) {
	f.Add([]byte("metadata"), int64(7), int64(9))
	f.Fuzz(func(t *testing.T, b []byte, version, snapshot int64) {
		MirrorStampOf(b)
		var want, got OffsetCommitValue
		want.SetDefaults()
		want.Offset, want.Metadata, want.TopicId = 5, hex.EncodeToString(b[:min(len(b), 100)]), UUID{1}
		stamp := MirrorStamp{version, snapshot}
		value := want.AppendStamped(nil, stamp)
		r := NewReader(value)
		got.Decode(r, r.Int16())
		if err := r.Err(); err != nil {
			t.Fatal(err)
		}
		if got != want {
			t.Fatalf("decoded %+v, want %+v", got, want)
		}
		if back := MirrorStampOf(value); back != stamp {
			t.Fatalf("got stamp %+v, want %+v", back, stamp)
		}
		if MirrorStampOf(want.Append([]byte{0, 4}, 4)) != (MirrorStamp{}) {
			t.Fatal("a local commit has a stamp")
		}
	})
}

func TestMirrorStampEncodingIsStable(t *testing.T) {
	value := hex.EncodeToString(new(OffsetCommitValue).AppendStamped(nil, MirrorStamp{7, 9}))
	if !strings.HasSuffix(value, "904e10"+"0000000000000007"+"0000000000000009") {
		t.Fatal(value)
	}
}
