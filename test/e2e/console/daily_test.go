//go:build integration

package console

import (
	"encoding/binary"
	"fmt"
	"testing"

	"github.com/brolga-io/brolga/test/framework/harness"
	"github.com/twmb/franz-go/pkg/kgo"
)

func TestDailyWork(t *testing.T) {
	t.Parallel()
	w := newWorld(t, withMetrics(t)...)
	w.fill()
	runBrowser(t, "daily.test.mjs", w.env()...)
}

func TestTenTasks(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	w.fill()
	w.deadLetters()
	w.manyOrders()
	for _, topic := range []string{"old.1", "old.2"} {
		harness.CreateTopic(t, w.broker.Address, topic, 1)
	}
	runBrowser(t, "tasks.test.mjs", w.env()...)
}

// manyOrders produces 5,000 orders that the group Pizza has not consumed.
func (w *world) manyOrders() {
	w.t.Helper()
	var records []*kgo.Record
	for i := range 5000 {
		records = append(records, &kgo.Record{
			Topic: "orders", Key: fmt.Appendf(nil, "order-%d", 200+i), Value: fmt.Appendf(nil, `{"id":%d,"customer":"c-%d"}`, 200+i, i%50),
		})
	}
	if err := harness.NewFranz(w.t, w.broker.Address).ProduceSync(w.t.Context(), records...).FirstErr(); err != nil {
		w.t.Fatal(err)
	}
}

func TestRedrive(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	w.deadLetters()
	runBrowser(t, "redrive.test.mjs", w.env()...)
}

// deadLetters produces six failed records of the topic payments, in the format of Spring Kafka's
// DeadLetterPublishingRecoverer.
func (w *world) deadLetters() {
	w.t.Helper()
	harness.CreateTopic(w.t, w.broker.Address, "payments", 2)
	harness.CreateTopic(w.t, w.broker.Address, "payments-dlt", 2)
	var records []*kgo.Record
	for i := range 6 {
		records = append(records, &kgo.Record{Topic: "payments-dlt", Key: fmt.Appendf(nil, "key-%d", i), Value: fmt.Appendf(nil, "value-%d", i),
			Headers: []kgo.RecordHeader{
				{Key: "trace", Value: fmt.Appendf(nil, "t-%d", i)},
				{Key: "kafka_dlt-original-topic", Value: []byte("payments")},
				{Key: "kafka_dlt-original-partition", Value: binary.BigEndian.AppendUint32(nil, uint32(i%2))},
				{Key: "kafka_dlt-original-offset", Value: binary.BigEndian.AppendUint64(nil, uint64(i))},
				{Key: "kafka_dlt-original-consumer-group", Value: []byte("billing")},
				{Key: "kafka_dlt-exception-fqcn", Value: []byte("org.springframework.kafka.listener.ListenerExecutionFailedException")},
				{Key: "kafka_dlt-exception-cause-fqcn", Value: []byte("java.lang.IllegalStateException")},
				{Key: "kafka_dlt-exception-message", Value: fmt.Appendf(nil, "no such account %d", i)},
				{Key: "kafka_dlt-exception-stacktrace",
					Value: []byte("java.lang.IllegalStateException: no such account\n\tat com.example.Payments.book(Payments.java:42)")},
			}})
	}
	if err := harness.NewFranz(w.t, w.broker.Address).ProduceSync(w.t.Context(), records...).FirstErr(); err != nil {
		w.t.Fatal(err)
	}
}
