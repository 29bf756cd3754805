package console

import (
	"fmt"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brolga-io/brolga/internal/console/view"
)

// maxCommandText is the maximum length of the records embedded in a command line.
const maxCommandText = 4000

// produceCommand returns a kafka-console-producer command that writes the same records, except for partition and
// timestamp, which the tool does not support. It returns "" if a record cannot be expressed as a line of text.
func produceCommand(k *cluster, topic string, in view.Produce, records []*kgo.Record) string {
	copies := max(1, in.Copies)
	l := lineForm{}
	for _, r := range records {
		l.headers = l.headers || len(r.Headers) > 0
		l.key = l.key || r.Key != nil
	}
	l.nulls = slices.ContainsFunc(records, l.needsNull)
	line := k.command("kafka-console-producer", "--topic", topic)
	if in.Compression != "" && in.Compression != "none" {
		line.add("--compression-codec", string(in.Compression))
	}
	line.add(l.properties()...)
	var source strings.Builder
	source.WriteString(`printf '%s\n'`)
	for i := 0; i < len(records); i += copies {
		text, ok := l.text(records[i])
		if !ok {
			return ""
		}
		if source.Len()+len(text) > maxCommandText {
			return line.String() + " < messages.txt"
		}
		source.WriteString(" " + shellQuote(text))
	}
	if in.Copies > 1 {
		return fmt.Sprintf("for i in $(seq %d); do %s; done | %s", in.Copies, source.String(), line)
	}
	return source.String() + " | " + line.String()
}

// lineForm describes which parts of a record appear in an input line for kafka-console-producer.
type lineForm struct{ headers, key, nulls bool }

// needsNull reports whether a record has a null value for a part that the line contains.
func (l lineForm) needsNull(r *kgo.Record) bool {
	return r.Value == nil || l.key && r.Key == nil || l.headers && len(r.Headers) == 0 ||
		slices.ContainsFunc(r.Headers, func(h kgo.RecordHeader) bool { return h.Value == nil })
}

// nullMarker is the text that represents null in an input line.
const nullMarker = "NULL"

func (l lineForm) properties() []string {
	var words []string
	for _, p := range []struct {
		on   bool
		text string
	}{{l.headers, "parse.headers=true"}, {l.key, "parse.key=true"}, {l.nulls, "null.marker=" + nullMarker}} {
		if p.on {
			words = append(words, "--property", p.text)
		}
	}
	return words
}

// text formats a record as a line. ok is false if the tool would parse it differently.
func (l lineForm) text(r *kgo.Record) (text string, ok bool) {
	ok = true
	part := func(b []byte, not string) string {
		if b == nil {
			return nullMarker
		}
		s := string(b)
		ok = ok && utf8.ValidString(s) && !strings.ContainsAny(s, "\n\r\x00"+not) && !(l.nulls && s == nullMarker)
		return s
	}
	var b strings.Builder
	if l.headers {
		for i, h := range r.Headers {
			if i > 0 {
				b.WriteByte(',')
			}
			b.WriteString(part([]byte(h.Key), "\t,:") + ":" + part(h.Value, "\t,"))
		}
		if len(r.Headers) == 0 {
			b.WriteString(nullMarker)
		}
		b.WriteByte('\t')
	}
	if l.key {
		b.WriteString(part(r.Key, "\t") + "\t")
	}
	b.WriteString(part(r.Value, ""))
	return b.String(), ok
}
