package console

import (
	"cmp"
	"encoding/json"
	"fmt"
	"strings"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brolga-io/brolga/internal/client/jsontype"
	"github.com/brolga-io/brolga/internal/client/manage"
	"github.com/brolga-io/brolga/internal/client/records"
	"github.com/brolga-io/brolga/internal/service/console/view"
)

// maxCommandText is the maximum length of the records embedded in a command line.
const maxCommandText = 4000

// produceCommand returns a command that writes the same bytes, or "" if they are too long for a command line.
func produceCommand(cluster *cluster, topic string, in view.Produce, batch []*kgo.Record) string {
	copies := max(1, in.Copies)
	var lines []string
	size := 0
	for i, m := range in.Messages {
		line := recordLine(m, batch[i*copies]) // the copies of each record are adjacent
		if size += len(line); size > maxCommandText {
			return "" // formatting the rest would cost more than writing it
		}
		lines = append(lines, line)
	}

	source := `printf '%s\n' ` + manage.CommandLine(lines...)
	if len(source) > maxCommandText {
		return ""
	}
	if copies > 1 {
		source += fmt.Sprintf(" | awk '{ for (i = 0; i < %d; i++) print }'", copies)
	}
	return source + " | " + cluster.rawProducer(topic, string(in.Compression)).AddIf(in.AllowExpired, "--allow-expired").String()
}

// rawProducer returns a command that writes the JSON records on its standard input without applying a schema.
func (k *cluster) rawProducer(topic, compression string) *manage.Command {
	line := k.BrolgaCommand("produce").On(topic).Add("--input", "json", "--raw")
	return line.AddIf(compression != "" && compression != "none", "--compression", compression)
}

// recordLine formats the record r, which was made from m, for brolga produce --input json.
func recordLine(m view.NewMessage, r *kgo.Record) string {
	set := func(object map[string]any, name string, b []byte) map[string]any {
		text, encoding := records.EncodeBytes(b)
		object[name] = text
		if encoding != "" {
			object[name+"Encoding"] = encoding
		}
		return object
	}

	record := set(set(map[string]any{}, "key", r.Key), "value", r.Value)
	var headers []any
	for _, h := range r.Headers {
		headers = append(headers, set(set(map[string]any{}, "name", []byte(h.Key)), "value", h.Value))
		record["headers"] = headers
	}

	if m.Partition != nil {
		record["partition"] = r.Partition
	}
	if m.Timestamp != nil {
		record["timestamp"] = r.Timestamp.UnixMilli()
	}

	line, _ := json.Marshal(record) // strings and numbers can always be encoded
	return string(line)
}

// consumeCommand returns a command that prints the records of a query, whatever its limit.
func (k *cluster) consumeCommand(topic string, q records.MessageQuery) *manage.Command {
	line := k.RegistryCommand("consume").On(topic).AddIf(len(q.Partitions) > 0, "--partition", manage.CommaList(q.Partitions))
	if q.Position == records.PositionOffset && q.Offset != nil {
		line.Add("--offset", text(*q.Offset))
	}
	if q.Position == records.PositionTime && q.Timestamp != nil {
		line.Add("--since", manage.TimeFlag(*q.Timestamp))
	}
	if q.Until != nil {
		line.Add("--until", manage.TimeFlag(*q.Until))
	}

	k.addType(line, topic, q.Deserializers)
	return line.AddSearch(q.Filter, q.Search, q.Deserializers).AddIf(q.Isolation != records.ReadCommitted, "--isolation", "read_uncommitted")
}

// addType adds the type that is configured for a topic. The command runs elsewhere, so it looks for the files in its own directory.
func (k *cluster) addType(line *manage.Command, topic string, d records.Deserializers) {
	if named := k.Records.TypeOf(topic); named != nil && d.ProtoSubject == "" {
		line.Add("--value-message", named.Message(), "--proto", ".")
	}
}

// messagesCommand returns the command that prints what the Records tab shows.
func (c *call) messagesCommand(q view.CommandQuery) (jsontype.Done, error) {
	line := c.cluster.consumeCommand(c.pathValue("topic"), q.MessageQuery)
	switch limit := fmt.Sprint(cmp.Or(q.Limit, 50)); {
	case q.Follow:
		line.Add("--tail", "0", "--follow")
	case cmp.Or(q.Position, records.PositionNewest) != records.PositionNewest:
		line.Add("--count", limit)
	case q.Filter == "" && q.Search == "": // --tail counts records before they are filtered, and would miss matches
		line.Add("--tail", limit)
	}
	return jsontype.Done{Command: line.String()}, nil
}

// recordsFilter returns a filter expression that selects records, or "" if there are none.
func recordsFilter(refs []records.RecordRef) string {
	var terms []string
	for _, ref := range refs {
		terms = append(terms, fmt.Sprintf("partition == %d && offset == %d", ref.Partition, ref.Offset))
	}
	return strings.Join(terms, " || ")
}

// redriveCommand returns the command line of a redrive, or "" if it would be too long.
func (k *cluster) redriveCommand(topic string, in records.Redrive) string {
	filter := recordsFilter(in.Records)
	if len(filter) > maxCommandText {
		return ""
	}
	line := k.RegistryCommand("redrive").On(topic).AddSearch(filter, in.Search, in.Deserializers)
	k.addType(line, topic, in.Deserializers)
	line.AddIf(in.Again, "--again").AddIf(in.ByKey, "--repartition").AddIf(in.IgnoreTimestamps, "--ignore-timestamps")
	return line.Add("--yes").String()
}
