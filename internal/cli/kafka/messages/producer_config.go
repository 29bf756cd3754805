package messages

import (
	"math"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brolga-io/brolga/internal/cli/connection"
)

// producerConfig is a set of Java producer properties, converted to client options and to the
// limits that the tools enforce themselves.
type producerConfig struct {
	opts       []kgo.Opt
	maxBlock   time.Duration
	maxRequest int64 // in bytes (max.request.size)
}

// newProducerConfig converts Java's producer properties.
func newProducerConfig(props connection.Props) (*producerConfig, error) {
	acks, err := props.OneOf("acks", "all", "all", "-1", "0", "1")
	if err != nil {
		return nil, err
	}
	codec, err := producerCodec(props)
	if err != nil {
		return nil, err
	}

	numbers := connection.Numbers{Props: props}
	linger := numbers.Millis("linger.ms", 5)
	requestTimeout := numbers.Millis("request.timeout.ms", 30_000)
	deliveryTimeout := numbers.Millis("delivery.timeout.ms", 120_000)
	metadataAge := numbers.Millis("metadata.max.age.ms", 300_000)
	transactionTimeout := numbers.Millis("transaction.timeout.ms", 60_000)
	conf := &producerConfig{maxBlock: numbers.Millis("max.block.ms", 60_000)}
	retries := numbers.Int("retries", math.MaxInt32, 0)
	memory := numbers.Number("buffer.memory", 32<<20)
	batchSize := numbers.Int("batch.size", 16<<10, 0)
	conf.maxRequest = numbers.Int("max.request.size", 1<<20, 0)
	inFlight := numbers.Int("max.in.flight.requests.per.connection", 5, 1)
	ignoreKeys := numbers.Boolean("partitioner.ignore.keys", false)
	idempotent := numbers.Boolean("enable.idempotence", true)
	if numbers.Err != nil {
		return nil, numbers.Err
	}

	// Like Java's default partitioner, this one moves records without a key to another partition after batch.size bytes.
	partitioner := kgo.UniformBytesPartitioner(int(max(batchSize, 1)), true, !ignoreKeys, nil)
	switch class := props["partitioner.class"]; class {
	case "", "org.apache.kafka.clients.producer.internals.DefaultPartitioner": // the default before Kafka 3.3
	case "org.apache.kafka.clients.producer.RoundRobinPartitioner":
		partitioner = kgo.RoundRobinPartitioner()
	default:
		return nil, connection.ConfigError("Invalid value " + class + " for configuration partitioner.class: Java classes cannot be " +
			"loaded. Remove the property, or use org.apache.kafka.clients.producer.RoundRobinPartitioner.")
	}

	conf.opts = []kgo.Opt{
		kgo.ProducerBatchCompression(codec),
		kgo.ProducerLinger(linger),
		kgo.RecordRetries(int(retries)),
		kgo.RecordDeliveryTimeout(max(deliveryTimeout, time.Second)),
		// The library requires at least 100 ms.
		kgo.ProduceRequestTimeout(max(requestTimeout, 100*time.Millisecond)),
		// Like Java's producer, close a connection after request.timeout.ms without a response. Otherwise a hung broker
		// would delay a record by more than ten seconds.
		kgo.RequestTimeoutOverhead(max(requestTimeout, 100*time.Millisecond)),
		kgo.MetadataMaxAge(max(metadataAge, time.Second)),
		kgo.TransactionTimeout(transactionTimeout),
		kgo.MaxBufferedBytes(int(memory)),
		// In Java, batch.size only determines when a batch is full. A larger record gets a batch
		// of its own, up to max.request.size. The library accepts 512 B to 1 GiB; checkRecordSize
		// handles all sizes.
		kgo.ProducerBatchMaxBytes(int32(min(max(conf.maxRequest, 512), 1<<30))),
		kgo.BrokerMaxWriteBytes(int32(min(max(conf.maxRequest, 100<<20), 1<<30))),
		kgo.RecordPartitioner(partitioner),
		kgo.AllowAutoTopicCreation(),
	}

	switch acks {
	case "0":
		conf.opts = append(conf.opts, kgo.RequiredAcks(kgo.NoAck()))
		idempotent = false
	case "1":
		conf.opts = append(conf.opts, kgo.RequiredAcks(kgo.LeaderAck()))
		idempotent = false
	default:
		conf.opts = append(conf.opts, kgo.RequiredAcks(kgo.AllISRAcks()))
	}

	// As in Java, idempotence requires retries.
	if !idempotent || retries == 0 {
		conf.opts = append(conf.opts, kgo.DisableIdempotentWrite(), kgo.MaxProduceRequestsInflightPerBroker(int(max(inFlight, 1))))
	}
	return conf, nil
}

func producerCodec(props connection.Props) (kgo.CompressionCodec, error) {
	name, err := props.OneOf("compression.type", "none", "none", "gzip", "snappy", "lz4", "zstd")
	if err != nil {
		return kgo.NoCompression(), err
	}
	switch name {
	case "gzip":
		return kgo.GzipCompression(), nil
	case "snappy":
		return kgo.SnappyCompression(), nil
	case "lz4":
		return kgo.Lz4Compression(), nil
	case "zstd":
		return kgo.ZstdCompression(), nil
	}
	return kgo.NoCompression(), nil
}
