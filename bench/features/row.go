package features

// sizeRatio is how many times larger the second input of a suite is than the first.
const sizeRatio = 100

// A suite is a kind of input, and the rows that use it.
type suite struct {
	unit     string   // what the size counts
	small    int      // the first size
	settings []string // of the brokers
	setup    step
	rows     []row
}

// A row is one feature through one interface. Only run is timed. Its check sees what it printed.
type row struct {
	feature string
	via     via
	before  step // may be nil
	run     step
	check   step
}

// via is an interface of brolga, or another program that does the same job.
type via string

const (
	command  via = "command"
	tool     via = "kafka-* tool"
	console  via = "console"
	proxy    via = "proxy"
	registry via = "registry"
	metrics  via = "metrics"

	kcat       via = "kcat"
	duckDB     via = "DuckDB"
	librdkafka via = "librdkafka"
	javaTool   via = "Kafka's tool"
)

// isPeer reports whether v is another program.
func (v via) isPeer() bool { return v == kcat || v == duckDB || v == librdkafka || v == javaTool }

func suites() []suite {
	return []suite{
		recordSuite(), topicSuite(), partitionSuite(), groupSuite(), accessSuite(), schemaSuite(), queueSuite(), backlogSuite(), copySuite(),
	}
}
