package messages

import (
	"cmp"
	"fmt"
	"regexp"
	"strings"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brolga-io/brolga/internal/cli/connection"
	"github.com/brolga-io/brolga/internal/cli/java"
)

// lineReader parses lines like Kafka's LineMessageReader:
// "headers<delimiter>key<separator>value", where headers and key are optional.
type lineReader struct {
	topic                           string
	parseKey, parseHeaders, lenient bool
	keySeparator, headersDelimiter  string
	headersSeparator                *regexp.Regexp
	headerKeySeparator              string
	nullMarker                      *string // nil if null.marker is not set
	line                            int     // number of the last line read
}

func newLineReader(topic string, props connection.Props) (*lineReader, error) {
	text := func(key, fallback string) string {
		if v, ok := props[key]; ok {
			return v
		}
		return fallback
	}

	reader := &lineReader{
		topic:              topic,
		parseKey:           isTrue(props["parse.key"]),
		parseHeaders:       isTrue(props["parse.headers"]),
		lenient:            isTrue(props["ignore.error"]),
		keySeparator:       text("key.separator", "\t"),
		headersDelimiter:   text("headers.delimiter", "\t"),
		headerKeySeparator: text("headers.key.separator", ":"),
	}

	separator := text("headers.separator", ",")
	var err error
	if reader.headersSeparator, err = regexp.Compile(separator); err != nil {
		return nil, &java.Exception{Class: "java.util.regex.PatternSyntaxException", Text: err.Error()}
	}
	if marker, ok := props["null.marker"]; ok {
		reader.nullMarker = &marker
	}
	return reader, reader.checkSeparators(separator)
}

func isTrue(s string) bool { return strings.EqualFold(strings.TrimSpace(s), "true") }

// checkSeparators rejects settings that would make a line ambiguous. headers is the text of headers.separator.
func (r *lineReader) checkSeparators(headers string) error {
	mustDiffer := func(name, otherName string, value, otherValue string) error {
		if value == otherValue {
			return readerError(name + " and " + otherName + " may not be equal")
		}
		return nil
	}
	err := cmp.Or(
		mustDiffer("headers.delimiter", "headers.separator", r.headersDelimiter, headers),
		mustDiffer("headers.delimiter", "headers.key.separator", r.headersDelimiter, r.headerKeySeparator),
		mustDiffer("headers.separator", "headers.key.separator", headers, r.headerKeySeparator))
	if err != nil || r.nullMarker == nil {
		return err
	}
	return cmp.Or(
		mustDiffer("null.marker", "key.separator", *r.nullMarker, r.keySeparator),
		mustDiffer("null.marker", "headers.separator", *r.nullMarker, headers),
		mustDiffer("null.marker", "headers.delimiter", *r.nullMarker, r.headersDelimiter),
		mustDiffer("null.marker", "headers.key.separator", *r.nullMarker, r.headerKeySeparator))
}

func readerError(text string) error {
	return &java.Exception{Class: "org.apache.kafka.common.KafkaException", Text: text}
}

// record parses the next line into a record.
func (r *lineReader) record(line string) (*kgo.Record, error) {
	r.line++
	rest := line
	record := &kgo.Record{Topic: r.topic}

	if r.parseHeaders {
		headers, after, err := r.cut(line, rest, r.headersDelimiter, "headers delimiter")
		if err != nil {
			return nil, err
		}
		rest = after
		if headers != nil && !r.isNull(*headers) {
			if record.Headers, err = r.headers(*headers); err != nil {
				return nil, err
			}
		}
	}

	if r.parseKey {
		key, after, err := r.cut(line, rest, r.keySeparator, "key separator")
		if err != nil {
			return nil, err
		}
		rest = after
		if key != nil && !r.isNull(*key) {
			record.Key = []byte(*key)
		}
	}

	if !r.isNull(rest) {
		record.Value = []byte(rest)
	}
	return record, nil
}

// cut splits rest, the unparsed part of line, at the separator. If there is no separator and errors are ignored, it returns nil
// and all of rest. line and name are for the error message.
func (r *lineReader) cut(line, rest, separator, name string) (*string, string, error) {
	before, after, found := strings.Cut(rest, separator)
	switch {
	case found:
		return &before, after, nil
	case r.lenient:
		return nil, rest, nil
	}
	return nil, "", readerError(fmt.Sprintf("No %s found on line number %d: '%s'", name, r.line, line))
}

func (r *lineReader) isNull(s string) bool { return r.nullMarker != nil && s == *r.nullMarker }

func (r *lineReader) headers(text string) ([]kgo.RecordHeader, error) {
	var headers []kgo.RecordHeader
	for _, pair := range java.Split(r.headersSeparator, text) {
		key, value, found := strings.Cut(pair, r.headerKeySeparator)
		switch {
		case !found && r.lenient:
			headers = append(headers, kgo.RecordHeader{Key: pair})
			continue
		case !found:
			return nil, readerError(fmt.Sprintf("No header key separator found in pair '%s' on line number %d", pair, r.line))
		case r.isNull(key):
			return nil, readerError("Header keys should not be equal to the null marker '" + key + "' as they can't be null")
		}

		h := kgo.RecordHeader{Key: key}
		if !r.isNull(value) {
			h.Value = []byte(value)
		}
		headers = append(headers, h)
	}
	return headers, nil
}
