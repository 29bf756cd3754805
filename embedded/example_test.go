package embedded_test

import (
	"context"
	"fmt"
	"log"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brolga-io/brolga/embedded"
)

// This example produces and consumes a record. In a test, embedded.New(t) replaces Start and Close.
func Example() {
	ctx := context.Background()
	kafka, err := embedded.Start(ctx)
	if err != nil {
		log.Fatal(err)
	}
	defer kafka.Close()

	client, err := kgo.NewClient(kgo.SeedBrokers(kafka.Addrs()...), kgo.AllowAutoTopicCreation(), kgo.ConsumeTopics("orders"))
	if err != nil {
		log.Fatal(err)
	}
	defer client.Close()
	if err := client.ProduceSync(ctx, &kgo.Record{Topic: "orders", Value: []byte("pizza")}).FirstErr(); err != nil {
		log.Fatal(err)
	}
	for _, record := range client.PollFetches(ctx).Records() {
		fmt.Println(record.Offset, string(record.Value))
	}
	// Output: 0 pizza
}

func ExampleWithConfig() {
	ctx := context.Background()
	kafka, err := embedded.Start(ctx, embedded.WithConfig("num.partitions", "6"))
	if err != nil {
		log.Fatal(err)
	}
	defer kafka.Close()

	client, err := kgo.NewClient(kgo.SeedBrokers(kafka.Addrs()...))
	if err != nil {
		log.Fatal(err)
	}
	defer client.Close()
	topic, err := kadm.NewClient(client).CreateTopic(ctx, -1, -1, nil, "orders") // -1 selects the broker's default
	if err != nil {
		log.Fatal(err)
	}
	fmt.Println(topic.NumPartitions, "partitions")
	// Output: 6 partitions
}

// This example writes to a replicated topic while one of three brokers is down.
func ExampleCluster_StopNode() {
	ctx := context.Background()
	kafka, err := embedded.Start(ctx, embedded.WithNodes(3), embedded.WithConfig("min.insync.replicas", "2"))
	if err != nil {
		log.Fatal(err)
	}
	defer kafka.Close()

	client, err := kgo.NewClient(kgo.SeedBrokers(kafka.Addrs()...))
	if err != nil {
		log.Fatal(err)
	}
	defer client.Close()
	if _, err := kadm.NewClient(client).CreateTopic(ctx, 1, 3, nil, "orders"); err != nil {
		log.Fatal(err)
	}

	if err := kafka.StopNode(2); err != nil {
		log.Fatal(err)
	}
	err = client.ProduceSync(ctx, &kgo.Record{Topic: "orders", Value: []byte("pizza")}).FirstErr()
	fmt.Println("produce with two brokers:", err)
	fmt.Println("start node 2:", kafka.StartNode(ctx, 2))
	// Output:
	// produce with two brokers: <nil>
	// start node 2: <nil>
}

// A producer that gets no response cannot know whether its record was written, so it sends the record again. Only with
// idempotence does the broker recognize the second copy.
func ExampleCluster_Inject() {
	ctx := context.Background()
	kafka, err := embedded.Start(ctx, embedded.WithTopic("plain", 1), embedded.WithTopic("idempotent", 1))
	if err != nil {
		log.Fatal(err)
	}
	defer kafka.Close()

	sendTwo := func(topic string, opts ...kgo.Opt) {
		client, err := kgo.NewClient(append(opts, kgo.SeedBrokers(kafka.Addrs()...), kgo.MetadataMinAge(100*time.Millisecond))...)
		if err != nil {
			log.Fatal(err)
		}
		defer client.Close()
		if err := client.ProduceSync(ctx, &kgo.Record{Topic: topic, Value: []byte("order")}).FirstErr(); err != nil {
			log.Fatal(err)
		}
		fault, err := kafka.Inject(embedded.Fault{API: "Produce", Topic: topic, DropResponse: true})
		if err != nil {
			log.Fatal(err)
		}
		if err := client.ProduceSync(ctx, &kgo.Record{Topic: topic, Value: []byte("payment")}).FirstErr(); err != nil {
			log.Fatal(err)
		}
		client.AddConsumeTopics(topic)
		var stored []string
		client.PollFetches(ctx).EachRecord(func(r *kgo.Record) { stored = append(stored, string(r.Value)) })
		fmt.Printf("%s: %d response lost, stored %v\n", topic, fault.Hits(), stored)
	}
	sendTwo("plain", kgo.DisableIdempotentWrite())
	sendTwo("idempotent")
	// Output:
	// plain: 1 response lost, stored [order payment payment]
	// idempotent: 1 response lost, stored [order payment]
}
