//go:build ignore

package main

import (
	"context"
	"fmt"
	"os"
	"time"

	"github.com/segmentio/kafka-go"
)

func produceKafkaGo(address, topic, codec string, values [][]byte) error {
	w := kafka.Writer{Addr: kafka.TCP(address), Topic: topic, RequiredAcks: kafka.RequireAll, AllowAutoTopicCreation: true,
		BatchTimeout: time.Millisecond,
		Completion: func(written []kafka.Message, err error) {
			for _, m := range written {
				if err == nil {
					printFields(m.Topic, m.Partition, m.Offset)
				}
			}
		}}
	if err := w.Compression.UnmarshalText([]byte(codec)); err != nil {
		return err
	}
	messages := make([]kafka.Message, len(values))
	for i, v := range values {
		messages[i].Value = v
	}
	if err := w.WriteMessages(context.Background(), messages...); err != nil {
		return err
	}
	return w.Close()
}

func joinKafkaGo(address, group string, topics []string, done <-chan struct{}) error {
	r := kafka.NewReader(kafka.ReaderConfig{
		Brokers: []string{address}, GroupID: group, GroupTopics: topics, StartOffset: kafka.FirstOffset,
		WatchPartitionChanges: true, PartitionWatchInterval: 100 * time.Millisecond, MaxWait: 200 * time.Millisecond,
	})
	ctx, cancel := context.WithCancel(context.Background())
	go func() {
		<-done
		cancel()
	}()
	for started := false; ; started = true {
		m, err := r.ReadMessage(ctx)
		if ctx.Err() != nil {
			return r.Close()
		}
		if err != nil && started { // the reader reports an outage to the application, and keeps trying
			fmt.Fprintln(os.Stderr, err)
			continue
		}
		if err != nil {
			return err
		}
		printRecord(m.Topic, int32(m.Partition), m.Offset, m.Time.UnixMilli(), m.Key, m.Value)
	}
}
