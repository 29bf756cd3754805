package quorum

import (
	"bytes"
	"strings"
	"testing"

	"github.com/brolga-io/brolga/internal/model/batch"
	"github.com/brolga-io/brolga/internal/model/wire"
	"go.etcd.io/raft/v3/raftpb"
)

// dataBatch returns a proposal with these values.
func dataBatch(values ...string) []byte {
	b := batch.NewBuilder(batch.NoProducer())
	for _, v := range values {
		b.Append(1000, nil, []byte(v))
	}
	return b.Build(nil)
}

func entryOf(index, term uint64, typ raftpb.EntryType, data []byte) *raftpb.Entry {
	return &raftpb.Entry{Index: new(index), Term: new(term), Type: typ.Enum(), Data: data}
}

func TestEntriesAreStoredAndReadBack(t *testing.T) {
	change := encodeChange(t, raftpb.ConfChangeAddNode, 4, testMembers(3))
	for name, e := range map[string]*raftpb.Entry{
		"data":   entryOf(7, 3, raftpb.EntryNormal, dataBatch("a", "b")),
		"empty":  entryOf(8, 3, raftpb.EntryNormal, nil),
		"change": entryOf(9, 3, raftpb.EntryConfChangeV2, change),
	} {
		t.Run(name, func(t *testing.T) {
			if err := checkEntry(e); err != nil {
				t.Fatal(err)
			}
			raw, err := appendStored(nil, e, 41)
			if err != nil {
				t.Fatal(err)
			}
			h, _, rest, err := batch.Next(raw)
			if err != nil {
				t.Fatal(err)
			}
			if len(rest) != 0 {
				t.Fatalf("%d bytes follow the batch, want 0", len(rest))
			}
			if h.BaseOffset != 41 {
				t.Fatalf("stored at offset %d, want 41", h.BaseOffset)
			}
			if h.PartitionLeaderEpoch != 3 {
				t.Fatalf("stored in epoch %d, want 3", h.PartitionLeaderEpoch)
			}
			if !batch.CheckCRC(raw) {
				t.Fatal("stored with a wrong CRC")
			}
			back, err := storedEntry(e.GetIndex(), h, raw)
			if err != nil {
				t.Fatal(err)
			}
			if back.GetTerm() != 3 {
				t.Fatalf("read back with the term %d, want 3", back.GetTerm())
			}
			if back.GetIndex() != e.GetIndex() {
				t.Fatalf("read back with the index %d, want %d", back.GetIndex(), e.GetIndex())
			}
			if back.GetType() != e.GetType() {
				t.Fatalf("read back with the type %v, want %v", back.GetType(), e.GetType())
			}
			// An entry that was read and forwarded must be stored as the same bytes.
			again, err := appendStored(nil, back, 41)
			if err != nil || !bytes.Equal(again, raw) {
				t.Fatalf("stored differently the second time (%v)", err)
			}
		})
	}
}

// Metadata records and voters records are stored in the format that Kafka's tools read.
func TestStoredEntriesUseKafkaFormat(t *testing.T) {
	_, value, err := soleRecord(noOpBatch())
	if err != nil {
		t.Fatal(err)
	}
	if rec, _, err := wire.DecodeMetadataRecord(value); err != nil || rec.RecordType() != (&wire.NoOpRecord{}).RecordType() {
		t.Fatalf("an empty entry is %v (%v)", rec, err)
	}
	raw, err := confChangeBatch(encodeChange(t, raftpb.ConfChangeAddNode, 4, testMembers(3)))
	if err != nil {
		t.Fatal(err)
	}
	_, value, err = soleRecord(raw)
	if err != nil {
		t.Fatal(err)
	}
	var voters wire.VotersRecord
	r := wire.NewReader(value)
	if voters.Decode(r, 0); r.Err() != nil {
		t.Fatalf("decoding the voters: %v", r.Err())
	}
	if r.Remaining() != 0 {
		t.Fatalf("%d bytes follow the voters, want 0", r.Remaining())
	}
	if len(voters.Voters) != 3 {
		t.Fatalf("got %d voters, want 3", len(voters.Voters))
	}
}

func TestInvalidEntriesAreRejected(t *testing.T) {
	flipped := dataBatch("a")
	flipped[len(flipped)-1] ^= 1
	two := append(dataBatch("a"), dataBatch("b")...)
	change := encodeChange(t, raftpb.ConfChangeAddNode, 4, testMembers(3))
	for name, e := range map[string]*raftpb.Entry{
		"term 0":          entryOf(1, 0, raftpb.EntryNormal, dataBatch("a")),
		"term too large":  entryOf(1, maxTerm+1, raftpb.EntryNormal, dataBatch("a")),
		"not a batch":     entryOf(1, 1, raftpb.EntryNormal, []byte("x")),
		"checksum":        entryOf(1, 1, raftpb.EntryNormal, flipped),
		"two batches":     entryOf(1, 1, raftpb.EntryNormal, two),
		"control as data": entryOf(1, 1, raftpb.EntryNormal, batch.BuildControl(batch.ControlKRaftVoters, []byte{0}, 0)),
		"old change":      entryOf(1, 1, raftpb.EntryConfChange, change),
		"empty change":    entryOf(1, 1, raftpb.EntryConfChangeV2, nil),
		"data as change":  entryOf(1, 1, raftpb.EntryConfChangeV2, dataBatch("a")),
		"too large":       entryOf(1, 1, raftpb.EntryNormal, dataBatch(strings.Repeat("x", maxEntryBytes))),
	} {
		if checkEntry(e) == nil {
			t.Errorf("%s: accepted", name)
		}
	}
}

// A voters record that does not match its configuration change must be rejected, because another voter would store
// different bytes for it.
func TestMismatchedVotersRecordIsRejected(t *testing.T) {
	change := encodeChange(t, raftpb.ConfChangeAddNode, 4, testMembers(3))
	value := testMembers(2).votersRecord().Append(nil, 0)
	raw := batch.BuildControl(batch.ControlKRaftVoters, appendTag(value, change), batch.NoTimestamp)
	if _, err := confChangeData(raw); err == nil {
		t.Fatal("accepted")
	}
	if _, err := confChangeData(batch.BuildControl(batch.ControlKRaftVoters, value, batch.NoTimestamp)); err == nil {
		t.Fatal("accepted without the change")
	}
}

func FuzzStoredEntry(f *testing.F) {
	change, err := confChangeBatch(encodeChange(f, raftpb.ConfChangeAddNode, 4, testMembers(3)))
	if err != nil {
		f.Fatal(err)
	}
	f.Add(change)
	f.Add(dataBatch("a", "b"))
	f.Add(noOpBatch())
	f.Fuzz(func(t *testing.T, raw []byte) {
		h, raw, _, err := batch.Next(raw)
		if err != nil {
			return
		}
		e, err := storedEntry(1, h, raw)
		if err != nil {
			return
		}
		if e.Term = new(uint64(1)); checkEntry(e) != nil {
			return
		}
		if h := mustHeader(e); h.Size() < batch.HeaderSize || h.Count < 1 {
			t.Fatalf("%d bytes, %d records", h.Size(), h.Count)
		}
	})
}
