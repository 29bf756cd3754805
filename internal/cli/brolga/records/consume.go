package records

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"math"
	"runtime"
	"strings"
	"syscall"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brolga-io/brolga/internal/base/wording"
	"github.com/brolga-io/brolga/internal/cli/native"
	"github.com/brolga-io/brolga/internal/cli/native/action"
	"github.com/brolga-io/brolga/internal/cli/native/flagtype"
	"github.com/brolga-io/brolga/internal/cli/process"
	"github.com/brolga-io/brolga/internal/client/records"
	"github.com/brolga-io/brolga/internal/client/records/filter"
)

// selectionFlags adds the flags that consume and redrive share.
func selectionFlags(env *process.Env, cmd *cobra.Command, selection *records.Selection, named *namedType) {
	flags := cmd.Flags()
	named.addFlags(flags)
	flags.Var(&flagtype.ParsedFlag{Parse: func(text string) error {
		_, err := filter.Compile(text)
		if selection.Filter != "" { // a record must match each --filter
			text = "(" + selection.Filter + ") && (" + text + ")"
		}
		selection.Filter = text
		return err
	}}, "filter", "only records that match this `expression` in the console's filter language")
	flags.StringVar(&selection.Search, "search", "", "only records with this `text` in the key, the value or a header, ignoring case")
	flags.VarP(flagtype.PartitionList(&selection.Partitions), "partition", "p", "only these `partitions`, such as 0,2")
	flags.VarP(offsetFlag(&selection.Offset), "offset", "o", "start at this `offset` in each partition; -5 is five before its end")
	flags.Var(flagtype.Offset(&selection.UntilOffset), "until-offset", "stop before this `offset` in each partition")
	flags.Var(flagtype.Instant(env, &selection.Since), "since", "only records with a timestamp at or after this `time`")
	flags.Var(flagtype.Instant(env, &selection.Until), "until", "only records with a timestamp before this `time`")
	flags.BoolVar(&selection.Raw, "raw", false, "use the stored bytes of keys and values instead of decoding them")
	flagtype.ChoiceFlag(env, cmd, &selection.KeyDeserializer, "key-deserializer", "`format` of the keys",
		selection.KeyDeserializer.Values()...)
	flagtype.ChoiceFlag(env, cmd, &selection.ValueDeserializer, "value-deserializer", "`format` of the values",
		selection.ValueDeserializer.Values()...)
}

// offsetFlag accepts a number, and explains what to use instead of the other forms that rpk has.
func offsetFlag(into **int64) pflag.Value {
	number := flagtype.Number(into, -math.MaxInt64, math.MaxInt64)
	return &flagtype.ParsedFlag{Parse: func(text string) error {
		if err := number.Set(text); err != nil {
			return fmt.Errorf("%w. The default is to read from the start to the current end. For new records only, use "+
				"--tail 0 --follow; for a time, --since; for a range, add --until-offset", err)
		}
		return nil
	}}
}

// newReader checks the selection flags, and returns a reader for a topic.
func newReader(c action.Call, topic string, selection records.Selection) (*records.Reader, error) {
	timesReversed := selection.Since != nil && selection.Until != nil && *selection.Since > *selection.Until
	offsetsReversed := flagtype.ValueOr(selection.Offset, 0) > flagtype.ValueOr(selection.UntilOffset, math.MaxInt64)
	if timesReversed || offsetsReversed {
		return nil, native.Usagef("the range ends before it starts")
	}
	if err := action.Excludes("raw", "key-deserializer", "value-deserializer", "value-message")(c.Call); err != nil {
		return nil, err
	}

	if filter.IsExpression(selection.Search) {
		c.Warn("--search looks for this text as it is. If it is meant as a filter, use --filter.")
	}

	selection.Topic = topic
	if selection.Warn == nil {
		selection.Warn = c.Warn
	}
	r, err := c.Cluster.Reader(selection)
	return r, nameOfflineBrokers(c, err, topic)
}

// consumer is an invocation of brolga consume.
type consumer struct {
	selection        records.Selection
	named            namedType
	selector         action.Selector
	count, tail      *int64
	follow, nested   bool
	group, isolation string
	format           *kgo.RecordFormatter // nil for the default

	action.Call
	topics      []string
	readers     []*records.Reader // in the order of topics
	readerOf    map[string]*records.Reader
	table       *table // nil unless the records are shown as a table
	encoder     *json.Encoder
	line        []byte
	printed     int64
	undecodable int
	subjects    map[string]string // the results of resolveSubject
	noRegistry  bool
	lacking     map[string]int // the number of records that were not written with each subject
}

// ConsumeCommand returns brolga consume.
func ConsumeCommand(env *process.Env) *cobra.Command {
	s := &consumer{
		isolation: "read_committed", selector: action.Selector{List: action.MatchableTopics},
		readerOf: map[string]*records.Reader{}, subjects: map[string]string{}, lacking: map[string]int{},
	}

	cmd := native.New(env, native.Spec{
		Use: "consume TOPIC...", Short: "Print, search or follow the records of topics", Connect: native.ClusterAndRegistry, Stream: true,
		Args: cobra.MinimumNArgs(1), Complete: []native.Names{native.Topics},
		Long: "Print the records of a topic, from the oldest to the newest, and exit. A terminal shows the position, time, key and value " +
			"of each, and a pipe or a file gets only the values. Avro, Protobuf, JSON Schema and other formats are decoded as in the " +
			"console. --json prints whole records, which brolga produce can write back exactly.\n\n" +
			"Several topics are read one after the other. In a TOPIC, * stands for any characters and ? for one. Patterns are matched " +
			"once, at the start, and do not match internal topics or _schemas.\n\n" +
			"Without --group, no offsets are committed. With --group, reading continues at the group's offsets and commits new ones, " +
			"also for records that the filter skips. The group must have no members, unless --follow is given, which joins it. " +
			"A record is committed once it has been written to standard output, so use --count instead of a pipe to head.\n\n" + flagtype.TimeHelp,
		Example: "brolga consume orders\n\n# The last ten records, and then new ones\nbrolga consume orders --tail 10 --follow\n\n" +
			"brolga consume orders --since 2h --filter 'value.total > 100' --json\nbrolga consume orders -p 0 --offset 42 --count 1\n" +
			"brolga consume payments 'orders-*' --follow\nbrolga consume orders --json --nested | jq .value.total\n" +
			`brolga consume orders --format '%p:%o %k %v\n'`,
		Run: action.Connected(s.run, checkNested, action.AtMostOne("json", "format"), action.Excludes("follow", "until", "until-offset"),
			action.Excludes("group", "partition", "offset", "until-offset", "since", "until", "tail")),
	})

	flags := cmd.Flags()
	flags.BoolVarP(&s.follow, "follow", "f", false, "wait for new records instead of exiting at the end")
	flags.VarP(flagtype.Number(&s.count, 1, math.MaxInt64), "count", "n", "exit after this `number` of records")
	flags.Var(flagtype.Offset(&s.tail), "tail",
		"start with this `number` of each topic's newest records; 0 with --follow prints only new ones")
	s.selector.AddFlag(cmd)
	flags.BoolVar(&s.nested, "nested", false, "with --json, print keys and values that are JSON objects or arrays as such, not as strings")
	selectionFlags(env, cmd, &s.selection, &s.named)
	flags.Var(&flagtype.ParsedFlag{Parse: s.setFormat}, "format",
		"`template` for each record: %k key, %v value, %p partition, %o offset, %d timestamp, %h{%k=%v } headers, \\n line break")
	flags.StringVarP(&s.group, "group", "g", "", "continue at the offsets of this consumer `group`, and commit new ones")
	flagtype.ChoiceFlag(env, cmd, &s.isolation, "isolation", "isolation `level`", "read_committed", "read_uncommitted")
	native.CompleteFlag(env, cmd, "group", native.Groups)
	return cmd
}

func checkNested(c *native.Call) error {
	if len(action.Given(c, "nested")) > 0 && !c.JSON {
		return native.Usagef("--nested requires --json")
	}
	return nil
}

func (s *consumer) setFormat(template string) (err error) {
	if !strings.Contains(template, "%") {
		return errors.New(`expected a template such as '%k %v\n'; for JSON, use --json`)
	}
	s.format, err = kgo.NewRecordFormatter(template)
	return err
}

// open creates a reader for each topic.
func (s *consumer) open() (err error) {
	if s.selection.ValueType, err = s.named.load(s.Call); err != nil {
		return err
	}

	for _, topic := range s.topics {
		selection := s.selection
		if len(s.topics) > 1 {
			selection.Warn = func(text string) { s.Warn(topic + ": " + text) }
		}

		r, err := newReader(s.Call, topic, selection)
		if err == nil && s.tail != nil {
			err = r.KeepLast(s.Context(), *s.tail)
		}
		if err != nil {
			return err
		}

		s.readers = append(s.readers, r)
		s.readerOf[topic] = r
	}
	return nil
}

func (s *consumer) run(c action.Call, args []string) (err error) {
	// Reading holds only a few megabytes at a time, so garbage would be collected after almost every fetch. This buffer, which is never
	// touched, postpones that. Unlike a higher GOGC, it does not multiply the memory of a large read.
	defer runtime.KeepAlive(make([]byte, 32<<20))

	s.Call = c
	s.selection.Flush = c.Flush
	s.selection.Uncommitted = s.isolation == "read_uncommitted"
	s.selection.KeepUndecodable = s.group != ""     // print stops at them
	s.encoder = json.NewEncoder(jsonOutput{c.Call}) // PrintJSONLine would copy each record
	s.encoder.SetEscapeHTML(false)

	if s.topics, err = s.selector.ExpandInOrder(c, args); err != nil {
		return err
	}

	if s.Env.StdoutIsTerminal && !s.JSON && s.format == nil {
		s.table = &table{}
		for _, topic := range s.topics {
			if topic != args[0] || len(s.topics) > 1 { // the column is omitted for a single topic that was named literally
				s.table.topicWidth = max(s.table.topicWidth, len(topic), len("TOPIC"))
			}
		}
	}

	if err := s.open(); err != nil {
		return err
	}

	switch {
	case s.group == "":
		err = c.Cluster.Read(s.readers, s.follow, s.print)
	case s.follow:
		err = s.joinGroup()
	default:
		err = s.catchUpGroup()
	}

	s.summarizeLacking()
	switch err = cmp.Or(c.Flush(), err); {
	case errors.Is(err, syscall.EPIPE): // as in brolga consume orders | head
		return native.Exit(process.SignalExit(syscall.SIGPIPE))
	case err != nil:
		return nameOfflineBrokers(c, err, s.topics...)
	case s.printed == 0 && c.Env.Console:
		c.Env.Errln("No records were found. To wait for new ones, add --follow.")
	}

	for _, r := range s.readers {
		err = cmp.Or(err, r.Finish())
	}
	return cmp.Or(err, s.decodingError())
}

func (s *consumer) decodingError() error {
	if s.undecodable == 0 {
		return nil
	}
	return fmt.Errorf("failed to decode %s; if the stored bytes are what you want, add --raw", wording.Count(s.undecodable, "record"))
}

// failedToDecode reports whether a key or a value should have been decoded, but was not. Without a registry, data that appears to have a
// schema may well be in some other format, so it is enough that a JSON record says so.
func (s *consumer) failedToDecode(d records.Decoded) bool {
	tolerated := isAbsent(d.NoRegistry) && s.JSON && s.group == ""
	return d.Problem != "" && !tolerated
}

// isAbsent reports whether an error means that there is no schema registry, rather than one that cannot be used.
func isAbsent(err error) bool {
	return errors.Is(err, native.ErrNoRegistry) && !errors.Is(err, native.ErrRegistryUnusable)
}

// print writes a record to standard output, and reports whether --count allows more.
func (s *consumer) print(record *kgo.Record) (more bool, err error) {
	if err := s.Context().Err(); err != nil {
		return false, err
	}

	key, value := records.Decoded{Text: record.Key}, records.Decoded{Text: record.Value}
	// A table shows the keys too, but must not fail where a pipe would succeed.
	needsKey := s.JSON || s.format != nil || (s.group != "" && s.selection.Filter+s.selection.Search != "")
	var keyLacks, valueLacks string
	if !s.selection.Raw {
		value = s.readerOf[record.Topic].Decode(record, false)
		valueLacks = s.lackedSubject(record, value, false)
	}
	if !s.selection.Raw && (needsKey || s.table != nil) {
		key = s.readerOf[record.Topic].Decode(record, true)
		keyLacks = s.lackedSubject(record, key, true)
	}

	if (needsKey && s.failedToDecode(key)) || s.failedToDecode(value) {
		s.undecodable++
		if s.group != "" {
			return false, fmt.Errorf("the group stays at offset %d of partition %d of %s: %w",
				record.Offset, record.Partition, record.Topic, s.decodingError())
		}
	}

	s.printed++
	more = s.printed != flagtype.ValueOr(s.count, 0) // without --count, the limit of 0 is never reached
	switch {
	case s.nested:
		return more, s.encoder.Encode(records.NewJSONRecord(record, key, value, records.NestExact))
	case s.JSON:
		return more, s.encoder.Encode(records.NewJSONRecord(record, key, value, records.NestNone))
	case s.table != nil:
		s.line = s.table.appendRecord(s.line[:0], record, cell(key, keyLacks), cell(value, valueLacks))
	case s.format != nil:
		shown := *record
		shown.Key, shown.Value = orNull(key.Text), orNull(value.Text)
		s.line = s.format.AppendRecord(s.line[:0], &shown)
	default:
		s.line = append(append(s.line[:0], orNull(value.Text)...), '\n')
	}

	if s.Env.StdoutIsTerminal { // a record must not be able to control the terminal
		s.line = []byte(wording.EscapeText(string(s.line)))
	}
	_, err = s.Stdout.Write(s.line)
	return more, err
}

// jsonOutput is standard output for a json.Encoder, which writes each value with one call.
type jsonOutput struct{ *native.Call }

func (o jsonOutput) Write(text []byte) (int, error) { return len(text), o.WriteJSON(text) }

// orNull returns what kafka-console-consumer prints for a key or a value.
func orNull(b []byte) []byte {
	if b == nil {
		return []byte("null")
	}
	return b
}
