package history

import (
	"bufio"
	"bytes"
	"cmp"
	"encoding/binary"
	"encoding/json"
	"fmt"
	"hash/crc32"
	"io"
	"maps"
	"math"
	"slices"
	"strconv"
	"time"

	"github.com/brolga-io/brolga/internal/client/jsontype"
)

// A file has one record per line: the CRC-32 of a JSON object in hex, a space, and the object. The first record is the
// header. A later event replaces an earlier one with the same ID.
type record struct {
	Header  *header              `json:"header,omitempty"`
	Series  map[uint32]seriesKey `json:"series,omitempty"` // numbers are never reused within a file
	Point   *pointRecord         `json:"point,omitempty"`
	Event   *event               `json:"event,omitempty"`
	Removed []jsontype.Int64     `json:"removed,omitempty"`
}

type header struct {
	Version   int    `json:"version"`
	ClusterID string `json:"clusterId"`
}

type pointRecord struct {
	Since   jsontype.Millis `json:"since"`
	At      jsontype.Millis `json:"at"`
	Known   Known           `json:"known"`
	Brokers BrokerValues    `json:"brokers"`
	Topics  []byte          `json:"topics,omitempty"` // rows of rowBytes each
	Groups  []byte          `json:"groups,omitempty"`
}

const (
	formatVersion = 1
	// rowBytes is the size of an encoded row: series number (uint32), members (uint16), rate and value (float32), all big-endian.
	rowBytes     = 14
	maxLineBytes = 4 << 20
)

// changes is a copy of the part of a store that has to be written.
type changes struct {
	header  *header // only in a snapshot
	rewrite bool
	series  []series
	points  []point
	events  []*event
	removed []jsontype.Int64
}

// takeChanges returns everything or only what is unsaved, and marks it as saved.
func (s *Store) takeChanges(everything bool) *changes {
	s.mu.Lock()
	defer s.mu.Unlock()

	taken := &changes{rewrite: s.rewrite, series: slices.Clone(s.charts.series)}
	if everything {
		taken.header = &header{Version: formatVersion, ClusterID: s.clusterID}
		taken.points = slices.Concat(s.charts.merged, s.charts.recent)
	} else {
		taken.removed = s.events.removed
		taken.points = slices.Clone(s.charts.recent[len(s.charts.recent)-s.charts.unsaved:])
	}

	// The events are copied, because they are encoded after the lock has been released, and may change meanwhile.
	for _, e := range s.events.all {
		if everything || !e.saved {
			e.saved = true
			copied := *e
			copied.Details = slices.Clone(e.Details)
			copied.Counts = make(map[string]*counts, len(e.Counts))
			for topic, n := range e.Counts {
				value := *n
				copied.Counts[topic] = &value
			}
			taken.events = append(taken.events, &copied)
		}
	}

	s.rewrite, s.charts.unsaved, s.events.removed = false, 0, nil
	return taken
}

// encoder remembers the series that a file defines.
type encoder struct{ numbers map[seriesKey]uint32 }

// encode writes changes as records. It stops writing at the first error.
func (e *encoder) encode(w io.Writer, c *changes) (written int64, err error) {
	write := func(r record) {
		if err != nil {
			return
		}
		var text []byte
		if text, err = json.Marshal(r); err == nil {
			var n int
			n, err = fmt.Fprintf(w, "%08x %s\n", crc32.ChecksumIEEE(text), text)
			written += int64(n)
		}
	}

	if c.header != nil {
		e.numbers = map[seriesKey]uint32{}
		write(record{Header: c.header})
	}
	for _, p := range c.points {
		added := map[uint32]seriesKey{}
		topics, groups := e.encodeRows(p.topics, c.series, added), e.encodeRows(p.groups, c.series, added)
		write(record{Series: added, Point: &pointRecord{p.since, p.at, p.known, p.brokers, topics, groups}})
	}
	for _, event := range c.events {
		write(record{Event: event})
	}
	if len(c.removed) > 0 {
		write(record{Removed: c.removed})
	}
	return written, err
}

// encodeRows encodes the rows of a point. It numbers the series that the file does not define yet, and puts them in added.
func (e *encoder) encodeRows(rows []row, series []series, added map[uint32]seriesKey) []byte {
	b := make([]byte, 0, len(rows)*rowBytes)
	for _, r := range rows {
		var number uint32
		if r.id != 0 {
			key := series[r.id].key
			if number = e.numbers[key]; number == 0 {
				number = uint32(len(e.numbers) + 1)
				e.numbers[key], added[number] = number, key
			}
		}

		b = binary.BigEndian.AppendUint32(b, number)
		b = binary.BigEndian.AppendUint16(b, r.members)
		b = binary.BigEndian.AppendUint32(b, math.Float32bits(r.rate))
		b = binary.BigEndian.AppendUint32(b, math.Float32bits(r.value))
	}
	return b
}

// decode adds the records of a file to the store, and returns how many it skipped.
func (s *Store) decode(r io.Reader, now time.Time) (damaged int, err error) {
	s.mu.Lock()
	defer s.mu.Unlock()

	keys, events := map[uint32]seriesKey{}, map[jsontype.Int64]*event{}
	lines := bufio.NewScanner(r)
	lines.Buffer(nil, maxLineBytes)
	for first := true; lines.Scan(); first = false {
		rec, ok := parseRecord(lines.Bytes())
		if first && (!ok || rec.Header == nil || rec.Header.Version != formatVersion) {
			return 0, fmt.Errorf("missing header of format version %d", formatVersion)
		}

		maps.Copy(keys, rec.Series)
		switch {
		case !ok:
			damaged++
		case first:
			s.clusterID = rec.Header.ClusterID
		case rec.Point != nil && rec.Point.At >= millis(now.Add(-Retention)):
			p := rec.Point
			topics, groups := decodeRows(p.Topics, keys), decodeRows(p.Groups, keys)
			s.charts.add(point{since: p.Since, at: p.At, known: p.Known, brokers: p.Brokers}, topics, groups)
		case rec.Event != nil:
			events[rec.Event.ID] = rec.Event
		}
		for _, id := range rec.Removed {
			delete(events, id)
		}
	}

	s.events.all = slices.SortedFunc(maps.Values(events), func(a, b *event) int { return cmp.Compare(a.ID, b.ID) })
	if n := len(s.events.all); n > 0 {
		s.events.lastID = s.events.all[n-1].ID
	}
	s.events.trim(millis(now))
	return damaged, lines.Err()
}

// parseRecord parses a line. It returns false if the checksum is wrong, or the record is malformed or inconsistent.
func parseRecord(line []byte) (record, bool) {
	checksum, text, _ := bytes.Cut(line, []byte(" "))
	want, err := strconv.ParseUint(string(checksum), 16, 32)
	var r record
	if err != nil || uint32(want) != crc32.ChecksumIEEE(text) || json.Unmarshal(text, &r) != nil {
		return record{}, false
	}

	if r.Point != nil && (r.Point.Since < 0 || r.Point.Since > r.Point.At) {
		return record{}, false
	}
	if r.Event != nil && slices.Contains(slices.Collect(maps.Values(r.Event.Counts)), nil) {
		return record{}, false
	}
	return r, true
}

// decodeRows decodes the rows of a point. A row becomes unnamed if the definition of its series was damaged.
func decodeRows(b []byte, keys map[uint32]seriesKey) []namedRow {
	value := func(b []byte) float32 {
		if v := math.Float32frombits(binary.BigEndian.Uint32(b)); v >= 0 && v <= math.MaxInt64 {
			return v
		}
		return Unknown
	}

	rows := make([]namedRow, 0, len(b)/rowBytes)
	for ; len(b) >= rowBytes; b = b[rowBytes:] {
		r := row{members: binary.BigEndian.Uint16(b[4:]), rate: value(b[6:]), value: value(b[10:])}
		rows = append(rows, namedRow{keys[binary.BigEndian.Uint32(b)], r})
	}
	return rows
}
