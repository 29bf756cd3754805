package dumplog

import (
	"math"
	"strings"

	"github.com/brolga-io/brolga/internal/cli/joptsimple"
	"github.com/brolga-io/brolga/internal/cli/process"
)

const defaultDecoder = "org.apache.kafka.tools.api.StringDecoder"

// dumpOptions are the options of kafka-dump-log.
type dumpOptions struct {
	parser *joptsimple.Parser
	set    *joptsimple.OptionSet

	files, printData, deep, skipMetadata *joptsimple.Option
	verifyOnly, sanityCheck              *joptsimple.Option
	maxMessageSize, maxBytes             *joptsimple.Option
	keyDecoder, valueDecoder             *joptsimple.Option
	offsets, transactions, metadata      *joptsimple.Option
	remoteLog, shareState                *joptsimple.Option
}

func newDumpOptions() *dumpOptions {
	p := joptsimple.NewParser()
	o := &dumpOptions{parser: p}
	o.printData = p.Accepts("print-data-log",
		"If set, printing the messages content when dumping data logs. Automatically set if any decoder option is specified.")
	o.verifyOnly = p.Accepts("verify-index-only", "If set, just verify the index log without printing its content.")
	o.sanityCheck = p.Accepts("index-sanity-check", "If set, just checks the index sanity without printing its content. "+
		"This is the same check that is executed on broker startup to determine if an index needs rebuilding or not.")
	o.files = p.Accepts("files", "REQUIRED: The comma separated list of data and index log files to be dumped.").
		WithRequired("file1, file2, ...")
	o.maxMessageSize = p.Accepts("max-message-size", "Size of largest message.").WithRequired("size").OfType("Integer").DefaultsTo("5242880")
	o.maxBytes = p.Accepts("max-bytes", "Limit the amount of total batches read in bytes avoiding reading the whole .log file(s).").
		WithRequired("size").OfType("Integer").DefaultsTo("2147483647")
	o.deep = p.Accepts("deep-iteration", "If set, uses deep instead of shallow iteration. Automatically set if print-data-log is enabled.")
	o.acceptDecoders(p)
	o.skipMetadata = p.Accepts("skip-record-metadata", "Skip metadata when printing records. This flag also skips control records.")
	return o
}

func (o *dumpOptions) acceptDecoders(p *joptsimple.Parser) {
	const custom = " This class should implement org.apache.kafka.tools.api.Decoder trait. " +
		"Custom jar should be available in kafka/libs directory."
	o.valueDecoder = p.Accepts("value-decoder-class",
		"If set, used to deserialize the messages."+custom).WithOptional("").DefaultsTo(defaultDecoder)
	o.keyDecoder = p.Accepts("key-decoder-class", "If set, used to deserialize the keys."+custom).WithOptional("").DefaultsTo(defaultDecoder)
	o.offsets = p.Accepts("offsets-decoder", "If set, log data will be parsed as offset data from the __consumer_offsets topic.")
	o.transactions = p.Accepts("transaction-log-decoder",
		"If set, log data will be parsed as transaction metadata from the __transaction_state topic.")
	o.metadata = p.Accepts("cluster-metadata-decoder", "If set, log data will be parsed as cluster metadata records.")
	o.remoteLog = p.Accepts("remote-log-metadata-decoder",
		"If set, log data will be parsed as TopicBasedRemoteLogMetadataManager (RLMM) metadata records. "+
			"Instead, the value-decoder-class option can be used if a custom RLMM implementation is configured.")
	o.shareState = p.Accepts("share-group-state-decoder",
		"If set, log data will be parsed as share group state data from the __share_group_state topic.")
}

// dumpRequest is a parsed command line of kafka-dump-log.
type dumpRequest struct {
	files              []string
	records, contents  bool // print a line per record; include its key and value
	skipMetadata       bool
	verifyOnly, sanity bool
}

func (o *dumpOptions) parse(env *process.Env, args []string) (*dumpRequest, error) {
	var err error
	o.set, err = o.parser.Read(env, args,
		"This tool helps to parse a log file and dump its contents to the console, useful for debugging a seemingly corrupt log segment.")
	if err == nil {
		err = joptsimple.RequireOptions(o.set, o.files)
	}
	if err != nil {
		return nil, err
	}

	files, err := o.set.Value(o.files)
	if err != nil {
		return nil, err
	}

	req := &dumpRequest{
		files:        strings.Split(strings.TrimRight(files, ","), ","),
		skipMetadata: o.set.Has(o.skipMetadata),
		verifyOnly:   o.set.Has(o.verifyOnly),
		sanity:       o.set.Has(o.sanityCheck),
	}
	req.contents = joptsimple.CountGiven(o.set, o.printData, o.offsets, o.transactions, o.metadata, o.remoteLog,
		o.shareState, o.valueDecoder, o.keyDecoder) > 0
	req.records = req.contents || o.set.Has(o.deep)
	return req, nil
}

// parseSegmentOptions parses the options that apply only to segments. As in Kafka's tool, they are parsed when the first
// segment is reached.
func (d *dump) parseSegmentOptions() (err error) {
	if d.parser, err = d.options.recordParser(); err != nil {
		return err
	}
	d.maxBytes, err = d.options.set.Number(d.options.maxBytes)
	return err
}

// limited reports whether --max-bytes limits how much of a file is read.
func (d *dump) limited() bool { return d.maxBytes != math.MaxInt32 }

func (o *dumpOptions) recordParser() (recordParser, error) {
	switch {
	case o.set.Has(o.offsets):
		return parseGroupRecord, nil
	case o.set.Has(o.transactions):
		return parseTransactionRecord, nil
	case o.set.Has(o.metadata):
		return parseMetadataRecord, nil
	case o.set.Has(o.remoteLog):
		return parseRemoteLogRecord, nil
	case o.set.Has(o.shareState):
		return parseShareRecord, nil
	}

	valueClass, err := o.set.Value(o.valueDecoder)
	if err != nil {
		return nil, err
	}
	keyClass, err := o.set.Value(o.keyDecoder)
	if err != nil {
		return nil, err
	}
	value, err := decoderOf(valueClass)
	if err != nil {
		return nil, err
	}
	key, err := decoderOf(keyClass)
	return plainRecord(key, value), err
}
