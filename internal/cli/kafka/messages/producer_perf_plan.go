package messages

import (
	cryptorand "crypto/rand"
	"math/rand/v2"
	"strconv"
	"strings"
	"time"

	"github.com/brolga-io/brolga/internal/cli/argparse"
	"github.com/brolga-io/brolga/internal/cli/connection"
	"github.com/brolga-io/brolga/internal/cli/java"
	"github.com/brolga-io/brolga/internal/cli/process"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// producerPerfPlan is a parsed command line of kafka-producer-perf-test.
type producerPerfPlan struct {
	topic               string
	numRecords          int64
	warmupRecords       int64
	perSecond           float64 // records per second; negative means no limit
	payload             payloadSource
	key                 payloadSource
	props               connection.Props
	printMetrics        bool
	interval            time.Duration
	transactionDuration time.Duration // 0 without transactions
	transactionalID     string
}

func (p *producerPerfArgs) plan(env *process.Env, given *argparse.Result) (*producerPerfPlan, error) {
	number := given.Number
	perSecond, _ := strconv.ParseFloat(given.Value(p.throughput), 64) // the parser has validated it
	plan := &producerPerfPlan{
		topic:         given.Value(p.topic),
		numRecords:    number(p.numRecords),
		warmupRecords: max(number(p.warmupRecords), 0),
		perSecond:     perSecond,
		printMetrics:  given.Has(p.printMetrics),
		interval:      time.Duration(number(p.reportingIntervalMs)) * time.Millisecond,
	}
	if err := p.check(given, plan, number); err != nil {
		return nil, err
	}

	var err error
	random := rand.New(rand.NewPCG(uint64(number(p.randomSeed)), 0))
	if plan.payload, err = p.payload(env, given, random); err != nil {
		return nil, err
	}
	plan.key = keys(given.Value(p.keyDistribution), number(p.keyRange), random)

	if plan.props, err = p.props(env, given); err != nil {
		return nil, err
	}
	p.planTransactions(given, plan, number(p.transactionDurationMs))
	return plan, nil
}

// check validates the options, reporting the same errors as Kafka's tool in the same order.
func (p *producerPerfArgs) check(given *argparse.Result, plan *producerPerfPlan, number func(*argparse.Argument) int64) error {
	hasProps := given.Has(p.properties) || given.Has(p.oldProps)
	hasConfigFile := given.Has(p.commandConfig) || given.Has(p.oldConfig)
	switch {
	case plan.numRecords <= 0:
		return p.UsageError("--num-records should be greater than zero.")
	case plan.warmupRecords >= plan.numRecords:
		return p.UsageError("The value for --warmup-records must be strictly fewer than the number of records in the test, --num-records.")
	case given.Has(p.recordSize) && number(p.recordSize) <= 0:
		return p.UsageError("--record-size should be greater than zero.")
	case !given.Has(p.bootstrap) && !hasProps && !hasConfigFile:
		return p.UsageError("At least one of --bootstrap-server, --command-property, --producer-props, --producer.config " +
			"or --command-config must be specified.")
	case given.Has(p.properties) && given.Has(p.oldProps):
		return p.UsageError("--command-property and --producer-props cannot be specified together.")
	case given.Has(p.commandConfig) && given.Has(p.oldConfig):
		return p.UsageError("--command-config and --producer.config cannot be specified together.")
	case given.Has(p.transactionDurationMs) && number(p.transactionDurationMs) <= 0:
		return p.UsageError("--transaction-duration-ms should be greater than zero.")
	case plan.interval <= 0:
		return p.UsageError("--reporting-interval should be greater than zero.")
	}
	return p.checkKeys(given)
}

func (p *producerPerfArgs) checkKeys(given *argparse.Result) error {
	switch keyed := given.Value(p.keyDistribution) != "none"; {
	case given.Has(p.keyRange) && given.Number(p.keyRange) <= 0:
		return p.UsageError("--record-key-range should be greater than zero.")
	case keyed && !given.Has(p.keyRange):
		return p.UsageError("--record-key-range is required when --key-distribution is 'range' or 'random'.")
	case !keyed && given.Has(p.keyRange):
		return p.UsageError("--key-distribution must be 'range' or 'random' when --record-key-range is specified.")
	}
	return nil
}

func (p *producerPerfArgs) props(env *process.Env, given *argparse.Result) (connection.Props, error) {
	properties, path := given.Values[p.properties], given.Value(p.commandConfig)
	if given.Has(p.oldProps) {
		env.Outln("Option --producer-props has been deprecated and will be removed in a future version. Use --command-property instead.")
		properties = given.Values[p.oldProps]
	}
	if given.Has(p.oldConfig) {
		env.Outln("Option --producer.config has been deprecated and will be removed in a future version. Use --command-config instead.")
		path = given.Value(p.oldConfig)
	}

	props := connection.Props{}
	if path != "" {
		var err error
		if props, err = connection.LoadProps(path); err != nil {
			return nil, err
		}
	}

	for _, property := range properties {
		key, value, ok := strings.Cut(property, "=")
		// A value must not be empty or contain "=", because Kafka's tool splits at every "=" and requires two parts.
		if !ok || value == "" || strings.Contains(value, "=") {
			return nil, java.IllegalArgument("Invalid property: " + property)
		}
		props[key] = value
	}

	props.OrDefault("client.id", "perf-producer-client")
	if given.Has(p.bootstrap) {
		props["bootstrap.servers"] = given.Value(p.bootstrap)
	}
	return props, nil
}

const defaultTransactionMs = 3000

// planTransactions determines whether to use transactions, which any of three options enables.
func (p *producerPerfArgs) planTransactions(given *argparse.Result, plan *producerPerfPlan, durationMs int64) {
	inProps, hasID := plan.props["transactional.id"]
	if !hasID && !given.Has(p.transactionDurationMs) && !given.Has(p.transactionalID) {
		return
	}

	switch {
	case given.Has(p.transactionalID):
		plan.transactionalID = given.Value(p.transactionalID)
	case hasID:
		plan.transactionalID = inProps
	default:
		var id wire.UUID
		_, _ = cryptorand.Read(id[:]) // crypto/rand.Read never returns an error
		plan.transactionalID = "performance-producer-" + id.String()
	}

	if durationMs == 0 {
		durationMs = defaultTransactionMs
	}
	plan.transactionDuration = time.Duration(durationMs) * time.Millisecond
}
