package harness

import (
	"slices"
	"testing"
	"time"
)

// Client is a client library that can produce and consume. Props are client settings as
// key=value, with the library's own names.
type Client interface {
	Name() string
	// Produce sends the records to each target in turn. It returns an Ack for each record or, if the library reports
	// less detail, for each batch or failed target.
	Produce(t testing.TB, address string, to []Target, records []Record, props ...string) []Ack
	// Consume reads count records from the start of all partitions. It joins group unless that is empty.
	Consume(t testing.TB, address, group string, topics []string, count int, props ...string) []Record
	// Transform copies records from one topic to another exactly once.
	Transform(t testing.TB, address string, w Transformation, props ...string)
}

// Transformation describes how records are copied to the same partitions of another topic, in
// transactions that include the group's offsets. Each transaction is aborted once, with the
// value "aborted", before it is committed.
type Transformation struct {
	Count                            int
	Group, From, To, TransactionalID string
}

// Target is a topic and the codec to use (none, gzip, snappy, lz4, zstd).
type Target struct{ Topic, Codec string }

// To returns a target without compression.
func To(topic string) []Target { return []Target{{topic, "none"}} }

// Codecs lists all codecs.
func Codecs() []string { return []string{"none", "gzip", "snappy", "lz4", "zstd"} }

// Ack is the result of producing a record.
type Ack struct {
	Topic     string
	Partition int32
	Offset    int64
	Err       string // the library's name for the error
}

// clientTimeout is the timeout for a client operation.
const clientTimeout = 90 * time.Second

// Clients returns a Sample of franz-go, the Java clients, librdkafka, kafkajs, and the Java
// clients of Kafka 3.1.
func Clients() []Client { return Sample(Franz{}, Java(), Librdkafka(), KafkaJS(), OldJava()) }

// Sample returns the clients for a test matrix. Unless Full is true, it omits the Kafka 3.1 Java clients, because JVM
// startup dominates the cost of these tests.
func Sample(clients ...Client) []Client {
	return slices.DeleteFunc(clients, func(c Client) bool { return !Full() && c.Name() == OldJava().Name() })
}

// Send produces records and fails the test unless all are accepted.
func Send(t testing.TB, c Client, address string, to []Target, records []Record, props ...string) []Ack {
	t.Helper()
	acks := c.Produce(t, address, to, records, props...)
	for _, a := range acks {
		if a.Err != "" {
			t.Fatalf("%s: produce failed: %s", c.Name(), a.Err)
		}
	}
	if len(acks) == 0 {
		t.Fatalf("%s: no acknowledgement", c.Name())
	}
	return acks
}
