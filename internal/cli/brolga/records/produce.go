package records

import (
	"cmp"
	"errors"
	"fmt"
	"math"
	"strconv"
	"strings"
	"sync/atomic"

	json "github.com/go-json-experiment/json/v1"
	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brolga-io/brolga/internal/base/wording"
	"github.com/brolga-io/brolga/internal/cli/native"
	"github.com/brolga-io/brolga/internal/cli/native/action"
	"github.com/brolga-io/brolga/internal/cli/native/flagtype"
	"github.com/brolga-io/brolga/internal/cli/process"
	"github.com/brolga-io/brolga/internal/client/records"
	"github.com/brolga-io/brolga/internal/client/records/codec"
)

// The formats of the input.
const (
	inputLines = "lines"
	inputJSON  = "json"
	inputArray = "array"
)

// producer is an invocation of brolga produce.
type producer struct {
	input, separator, keyField                   string
	key, value                                   []byte // nil unless given
	valueFile                                    string
	headers                                      []kgo.RecordHeader
	partition                                    *int64
	keys, values                                 serializer
	named                                        namedType
	options                                      records.StreamOptions
	tombstone, repartition, newTimestamps, force bool
	raw                                          bool

	action.Call
	writer     *records.Producer
	warnedKeys bool
	blankLines atomic.Int64 // skipped so far; the input may still be being read when a write fails
}

// ProduceCommand returns brolga produce.
func ProduceCommand(env *process.Env) *cobra.Command {
	p := &producer{keys: serializer{part: "key"}, values: serializer{part: "value"}}
	p.options.Compression, p.options.Acks = "none", "all"

	cmd := native.New(env, native.Spec{
		Use: "produce TOPIC", Short: "Write records to a topic", Connect: native.ClusterAndRegistry, Effect: native.Changes,
		Args: cobra.ExactArgs(1), Complete: []native.Names{native.Topics},
		Long: "Write one record for each line of standard input to an existing topic. Keys are assigned to partitions as by the Java " +
			"producer. A file is checked before the first write. A stream stops at the first line that is invalid or rejected, and the " +
			"command says how to continue. A record that is already past the topic's retention is refused.\n\n" +
			"The input is UTF-8, or UTF-16 with a byte order mark, and blank lines are skipped. With --raw, plain lines are bytes, " +
			"and an empty line is an empty record. With --input array, each element of a JSON array is a value.\n\n" +
			"If the schema registry has the subject TOPIC-value, each value must be JSON that matches its latest version, and is serialized " +
			"with it. The same applies to keys and TOPIC-key. --raw writes the bytes as they are. A Protobuf schema's first " +
			"message is the default. With --proto or --proto-subject, JSON values are serialized as --value-message, without a schema ID.\n\n" +
			`With --input json, each line is a record such as {"key": "k", "value": "v"}, optionally with headers, a partition and a ` +
			"timestamp. The output of brolga consume --json, the console's NDJSON export and the output of kcat -J are recognized " +
			"without that flag. The first two are reproduced byte for byte, unless they have to be serialized with the topic's schema. " +
			"A schema ID is kept only if it stands for the same schema in this cluster's registry.",
		Example: "brolga produce orders --key alice --value paid --header source=cli\n\n# Lines of the form key:value\n" +
			"brolga produce orders --key-separator : < orders.txt\n\n# The elements of a JSON array, each with its field id as the key\n" +
			"brolga produce orders --input array --key-field id < orders.json\n\n# Serialize JSON with an earlier schema\n" +
			"brolga produce orders --value-schema orders-value:1 < orders.jsonl\n\n# Delete a key from a compacted topic\n" +
			"brolga produce customers --key alice --tombstone",
		Run: action.Connected(p.run, action.AtMostOne("key", "key-separator", "key-field"), action.Excludes("key-field", "tombstone"),
			action.AtMostOne("value", "value-file", "tombstone", "key-separator"),
			action.AtMostOne("partition", "repartition"), action.Excludes("value-schema", "proto", "proto-subject"), p.checkFlags, p.readValueFile),
	})

	literal := func(into *[]byte) pflag.Value {
		return &flagtype.ParsedFlag{Parse: func(text string) error {
			if *into != nil {
				return errors.New("it can be given only once")
			}
			*into = []byte(text)
			return nil
		}}
	}

	flags := cmd.Flags()
	flags.VarP(literal(&p.key), "key", "k", "`key` of all records")
	flags.Var(literal(&p.value), "value", "write one record with this `value` instead of reading standard input")
	flags.StringVar(&p.valueFile, "value-file", "", "write one record whose value is this whole `file`, or - for standard input")
	flags.StringVar(&p.separator, "key-separator", "", "`text` between the key and the value in each line; \\t is a tab")
	flags.StringVar(&p.keyField, "key-field", "", "take each key from the top-level field of the JSON value that has this `name`")
	flags.BoolVar(&p.tombstone, "tombstone", false, "write a null value for --key, or else for each key on standard input")
	flags.VarP(&flagtype.ParsedFlag{Parse: p.addHeader}, "header", "H",
		"header for all records as `name=value` or name:value; can be repeated")
	flags.VarP(flagtype.Number(&p.partition, 0, math.MaxInt32), "partition", "p", "write all records to this `partition`")
	flagtype.ChoiceFlag(env, cmd, &p.input, "input", "`format` of standard input", inputLines, inputJSON, inputArray)
	flags.BoolVar(&p.repartition, "repartition", false, "ignore the partitions in JSON records")
	flags.BoolVar(&p.newTimestamps, "new-timestamps", false, "ignore the timestamps in JSON records")
	flags.BoolVar(&p.options.AllowExpired, "allow-expired", false, "write records that are already past the topic's retention")
	flags.BoolVar(&p.raw, "raw", false, "write keys and values as they are, unless another flag selects a schema")
	flags.Var(schemaFlag(&p.values.selected), "value-schema", "serialize JSON values with this `schema`: latest, an ID, or SUBJECT[:VERSION]")
	flags.Var(schemaFlag(&p.keys.selected), "key-schema", "serialize JSON keys with this `schema`")
	p.named.addFlags(flags)
	flags.StringVar(&p.keys.message, "key-message", "", "full `name` of the Protobuf message of the keys")
	flagtype.ChoiceFlag(env, cmd, &p.options.Compression, "compression", "compression `codec`", records.Compression("").Values()...)
	flagtype.ChoiceFlag(env, cmd, &p.options.Acks, "acks", "the `replicas` that must have a record", "all", "leader")
	flags.BoolVar(&p.force, "force", false, "allow writing to the schema registry's topic")
	native.CompleteFlag(env, cmd, "value-schema", native.Subjects)
	native.CompleteFlag(env, cmd, "key-schema", native.Subjects)
	return cmd
}

// addHeader parses name=value or, if there is no equals sign, rpk's name:value.
func (p *producer) addHeader(text string) error {
	name, value, found := strings.Cut(text, "=")
	if !found {
		name, value, found = strings.Cut(text, ":")
	}
	if !found || name == "" {
		return errors.New("expected name=value or name:value")
	}
	p.headers = append(p.headers, kgo.RecordHeader{Key: name, Value: []byte(value)})
	return nil
}

// schemaFlag parses latest, an ID, or SUBJECT[:VERSION].
func schemaFlag(into **codec.RecordSchema) pflag.Value {
	return &flagtype.ParsedFlag{Parse: func(text string) error {
		colon := strings.LastIndexByte(text, ':') // the name of a subject in a context also has colons
		subject, last := text[:max(0, colon)], text[colon+1:]
		switch n, err := strconv.Atoi(last); {
		case last == "latest":
			*into = &codec.RecordSchema{Subject: subject}
		case err != nil:
			*into = &codec.RecordSchema{Subject: text}
		case n < 1:
			return errors.New("IDs and versions start at 1")
		case colon < 0:
			*into = &codec.RecordSchema{ID: n}
		default:
			*into = &codec.RecordSchema{Subject: subject, Version: n}
		}
		return nil
	}}
}

// checkFlags rejects the flags that do not apply to the input format. chooseInput calls it again once it has detected the format.
func (p *producer) checkFlags(c *native.Call) error {
	if p.input == "" {
		return nil
	}

	if forLines := action.Given(c, "value", "value-file", "key-separator", "tombstone"); p.input != inputLines && len(forLines) > 0 {
		return native.Usagef("--%s cannot be combined with JSON records; to treat them as text, add --input lines", forLines[0])
	}
	if forJSON := action.Given(c, "repartition", "new-timestamps"); p.input != inputJSON && len(forJSON) > 0 {
		return native.Usagef("--%s requires --input json", forJSON[0])
	}
	return nil
}

type writtenRange struct {
	Partition int32 `json:"partition"`
	Records   int64 `json:"records"`
	// The offsets are nil in a dry run.
	First *int64 `json:"firstOffset"`
	Last  *int64 `json:"lastOffset"`
}

func (p *producer) run(c action.Call, args []string) (err error) {
	p.Call = c
	p.separator = strings.ReplaceAll(p.separator, `\t`, "\t")
	if p.writer, err = c.Cluster.Producer(args[0], p.options); err != nil {
		return nameOfflineBrokers(c, err, args[0])
	}
	defer p.writer.Close()

	if len(p.writer.Warnings) > 0 && !p.force {
		return fmt.Errorf("%s To write to it anyway, add --force.", strings.Join(p.writer.Warnings, " "))
	}
	if err := p.findSchemas(args[0]); err != nil {
		return err
	}

	for _, header := range p.headers {
		if strings.Contains(header.Key, ":") {
			p.Warn(fmt.Sprintf("A header is named %q, because the name ends at the first equals sign.", header.Key))
		}
	}

	var result records.Produced
	if p.value != nil || (p.tombstone && p.key != nil) {
		r := &kgo.Record{Value: p.value, Partition: records.AnyPartition}
		if err = p.prepare(&parsedRecord{Record: r}); err == nil {
			_, err = p.writer.Write(c.Env.UntilGraceExpires(), []*kgo.Record{r}, &result)
		}
	} else if err = p.checkFile(); err == nil {
		err = p.copyInput(&result)
	}

	change := &action.Change{Changed: result.Written > 0}
	total := 0
	for _, w := range result.Partitions {
		change.Add(writtenRange{Partition: w.Partition, Records: int64(w.Count), First: action.Known(w.First), Last: action.Known(w.Last)})
		total += int(w.Count)
	}
	change.Message = fmt.Sprintf("%s %s to %s", wording.Count(total, "record"), action.Tense(c.DryRun, "will be written", "written"), args[0])
	if total == 1 && !c.DryRun {
		change.Message += fmt.Sprintf(" at offset %d of partition %d", result.Partitions[0].First, result.Partitions[0].Partition)
	}
	if skipped := int(p.blankLines.Load()); skipped > 0 {
		change.Message += "; " + wording.Count(skipped, "blank line") + " skipped"
	}
	change.Message += "."
	if err != nil {
		change.Errors = []string{err.Error()}
	}
	return cmp.Or(err, c.Report(change))
}

// prepare applies the flags to a record.
func (p *producer) prepare(record *parsedRecord) (err error) {
	key := p.key
	if p.keyField != "" {
		if key, err = p.keyFrom(record.Value); err != nil {
			return err
		}
	}
	if key != nil {
		record.Key = key
		record.keyOrigin = origin{}
	}

	if p.repartition || p.partition != nil {
		record.Partition = int32(flagtype.ValueOr(p.partition, records.AnyPartition))
	}
	if p.newTimestamps || record.Timestamp.IsZero() {
		record.Timestamp = p.Env.Now()
	}
	record.Headers = append(record.Headers, p.headers...)

	kept := p.partition == nil && record.Partition != records.AnyPartition
	if kept && int(record.Partition) >= p.writer.Partitions() {
		return fmt.Errorf("the topic has no partition %d; to choose partitions by key, add --repartition", record.Partition)
	}

	if err := p.serialize(record); err != nil {
		return err
	}
	if err := p.writer.Prepare(record.Record); err != nil {
		return err
	}

	if kept && !p.warnedKeys && record.Key != nil && records.PartitionOf(record.Key, p.writer.Partitions()) != record.Partition {
		p.warnedKeys = true
		p.Warn("The records keep their partitions, although the Java producer would choose others for their keys. See --repartition.")
	}
	return nil
}

// keyFrom returns the key that --key-field selects in a value.
func (p *producer) keyFrom(value []byte) ([]byte, error) {
	var fields map[string]json.RawMessage
	if err := json.Unmarshal(value, &fields); err != nil {
		return nil, fmt.Errorf("%s; expected a JSON object with the field %q", explainJSON(err), p.keyField)
	}

	switch field := fields[p.keyField]; {
	case field == nil, string(field) == "null":
		return nil, fmt.Errorf("the field %q is missing or null", p.keyField)
	case !records.IsUnicode(field): // decoding would replace characters, and so merge keys
		return nil, fmt.Errorf("the field %q is invalid Unicode; save the file as UTF-8", p.keyField)
	case p.keys.encoder != nil:
		return field, nil // a schema takes JSON, so a string keeps its quotes
	default:
		return partBytes("key", field, "")
	}
}
