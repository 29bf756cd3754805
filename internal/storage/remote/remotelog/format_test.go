package remotelog

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"testing"

	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/wire"
	"github.com/brolga-io/brolga/internal/storage/commitlog"
)

func sampleSections() (identity, *manifest, *footer) {
	id := identity{metadata.PartitionID{TopicID: wire.UUID{1}, Partition: 2}, wire.UUID{3}}
	m := &manifest{
		firstUnstable: 19, epochs: []commitlog.EpochEntry{{Epoch: 4, StartOffset: 5}},
		pages:   []page{{span{5, 10, 700, 1000, noAborts}, location{Object{wire.UUID{4}, 6}, 800, 900}}},
		entries: []entry{{span{10, 20, 300, 2000, 8}, Object{id.object, 7}, 0, 102, 150, 230, 3000}},
	}
	f := &footer{base: 10, end: 20, blocks: []block{{0, 100, 11, 15, 1500}, {100, 200, 12, 20, 2000}},
		aborted: []commitlog.AbortedTxn{{ProducerID: 9, FirstOffset: 8, LastOffset: 18, LastStableOffset: 19}}}
	return id, m, f
}

// Stored objects outlive releases. A change to these bytes needs a new format version.
func TestFormatIsStable(t *testing.T) {
	id, m, f := sampleSections()
	for _, c := range []struct {
		section []byte
		want    string
	}{
		{m.append(nil, id), "BRMF, 230 bytes, CRC 9ceddc05"},
		{f.append(nil, id), "BRFT, 150 bytes, CRC 57631e8a"},
		{appendSnapshot(nil, id, commitlog.EmptyProducerSnapshot()), "BRSN, 56 bytes, CRC a00b6807"},
	} {
		if got := fmt.Sprintf("%s, %d bytes, CRC %x", c.section[:4], len(c.section), c.section[len(c.section)-4:]); got != c.want {
			t.Errorf("got %q, want %q", got, c.want)
		}
	}
}

// A newer format must not be mistaken for damage, which operators can abandon.
func TestUnknownVersionIsNotCorruption(t *testing.T) {
	id, m, _ := sampleSections()
	b := m.append(nil, id)
	b[5]++
	if _, err := decodeManifest(seal(b), id); !errors.Is(err, ErrVersion) || errors.Is(err, ErrCorrupt) {
		t.Error(err)
	}
}

func TestSectionsMustAgree(t *testing.T) {
	for name, change := range map[string]func(*manifest){
		"gap":     func(m *manifest) { m.pages[0].end-- },
		"overlap": func(m *manifest) { m.pages[0].end++ },
	} {
		id, m, _ := sampleSections()
		change(m)
		if _, err := decodeManifest(m.append(nil, id), id); !errors.Is(err, ErrCorrupt) {
			t.Errorf("%s: %v", name, err)
		}
	}
	id, m, f := sampleSections()
	f.base++
	if _, err := decodeFooter(f.append(nil, id), id, m.last()); !errors.Is(err, ErrCorrupt) {
		t.Errorf("footer of other offsets: %v", err)
	}
}

// seal returns a copy of a section with a correct CRC, so that fuzzing reaches the decoder behind the check.
func seal(b []byte) []byte {
	body := bytes.Clone(b[:max(len(b)-4, 0)])
	return binary.BigEndian.AppendUint32(body, checksum(body))
}

// writtenFor returns id with the topic ID in a section, which the decoders accept.
func writtenFor(id identity, section []byte) identity {
	id.log.TopicID = topicOf(section)
	return id
}

func FuzzManifest(f *testing.F) {
	id, m, _ := sampleSections()
	f.Add(m.append(nil, id))
	f.Fuzz(func(t *testing.T, b []byte) {
		m, err := decodeManifest(seal(b), id)
		if err != nil {
			return
		}
		id := writtenFor(id, b)
		m.successor(m.base() + 1) // must neither panic nor change m
		if got, want := m.append(nil, id), seal(b); !bytes.Equal(got, want) {
			t.Errorf("the manifest %+v encodes as %x, want %x", m, got, want)
		}
		if m.size() != len(b) {
			t.Errorf("the manifest %+v has the size %d, want %d", m, m.size(), len(b))
		}
		if position := m.last().manifest().position; position < 0 {
			t.Errorf("the manifest %+v has the negative position %d", m, position)
		}
	})
}

func FuzzFooter(f *testing.F) {
	id, m, sample := sampleSections()
	f.Add(sample.append(nil, id))
	f.Fuzz(func(t *testing.T, b []byte) {
		got, err := decodeFooter(seal(b), id, m.last())
		if err != nil {
			return
		}
		if len(extent{data: make([]byte, 300)}.slice(got.blocks)) != 300 || !bytes.Equal(got.append(nil, writtenFor(id, b)), seal(b)) {
			t.Errorf("accepted %+v", got)
		}
	})
}

func FuzzSnapshot(f *testing.F) {
	id, _, _ := sampleSections()
	f.Add(appendSnapshot(nil, id, commitlog.EmptyProducerSnapshot()))
	f.Fuzz(func(t *testing.T, b []byte) {
		if got, err := decodeSnapshot(seal(b), id); err == nil && !bytes.Equal(appendSnapshot(nil, writtenFor(id, b), got), seal(b)) {
			t.Errorf("accepted %x", got)
		}
	})
}

func FuzzObjectName(f *testing.F) {
	name := Object{wire.UUID{0xab}, 12}.Name(testStorageID)
	for _, seed := range []string{name, name + ".tmp", name[1:], name[:len(name)-2] + "012", name[:len(name)-2] + "-12"} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, s string) {
		switch o, ok := ParseObject(testStorageID, s); {
		case !ok && s == name:
			t.Errorf("the valid name %q was rejected", s)
		case ok && o.Name(testStorageID) != s:
			t.Errorf("parsed %q as %+v, whose name is %q", s, o, o.Name(testStorageID))
		case ok && o.Generation < 0:
			t.Errorf("parsed %q with the negative generation %d", s, o.Generation)
		}
	})
}
