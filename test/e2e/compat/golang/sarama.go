//go:build ignore

package main

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"slices"
	"strings"

	"github.com/IBM/sarama"
)

func saramaConfig() *sarama.Config {
	c := sarama.NewConfig()
	c.Version = sarama.V2_8_0_0
	c.Producer.Return.Successes = true
	c.Producer.RequiredAcks = sarama.WaitForAll
	c.Consumer.Offsets.Initial = sarama.OffsetOldest
	return c
}

func produceSarama(address, topic, codec string, values [][]byte) error {
	c := saramaConfig()
	if err := c.Producer.Compression.UnmarshalText([]byte(codec)); err != nil {
		return err
	}
	p, err := sarama.NewSyncProducer([]string{address}, c)
	if err != nil {
		return err
	}
	for _, v := range values {
		partition, offset, err := p.SendMessage(&sarama.ProducerMessage{Topic: topic, Value: sarama.ByteEncoder(v)})
		if err != nil {
			return err
		}
		printFields(topic, partition, offset)
	}
	return p.Close()
}

func sendSarama(address, topic string) error {
	c := saramaConfig()
	c.Producer.Idempotent, c.Net.MaxOpenRequests = true, 1
	p, err := sarama.NewSyncProducer([]string{address}, c)
	if err != nil {
		return err
	}
	for in := bufio.NewScanner(os.Stdin); in.Scan(); {
		if _, offset, err := p.SendMessage(&sarama.ProducerMessage{Topic: topic, Value: sarama.StringEncoder(in.Text())}); err != nil {
			printFields(err)
		} else {
			printFields(offset)
		}
	}
	return p.Close()
}

func joinSarama(address, group string, topics []string, done <-chan struct{}) error {
	g, err := sarama.NewConsumerGroup([]string{address}, group, saramaConfig())
	if err != nil {
		return err
	}
	ctx, cancel := context.WithCancel(context.Background())
	go func() {
		<-done
		cancel()
	}()
	for ctx.Err() == nil { // a session ends with each rebalance
		// The other libraries wait for an unreachable cluster themselves.
		err := g.Consume(ctx, topics, saramaMember{})
		if errors.Is(err, sarama.ErrConsumerCoordinatorNotAvailable) || errors.Is(err, sarama.ErrNotCoordinatorForConsumer) ||
			errors.Is(err, sarama.ErrLeaderNotAvailable) {
			continue
		}
		if err != nil && !errors.Is(err, sarama.ErrOutOfBrokers) && !errors.As(err, new(net.Error)) {
			return err
		}
	}
	return g.Close()
}

type saramaMember struct{}

func (saramaMember) Setup(s sarama.ConsumerGroupSession) error {
	var names []string
	for topic, partitions := range s.Claims() {
		for _, p := range partitions {
			names = append(names, fmt.Sprintf("%s-%d", topic, p))
		}
	}
	slices.Sort(names)
	printFields("assigned", strings.Join(names, ","))
	return nil
}

func (saramaMember) Cleanup(sarama.ConsumerGroupSession) error { return nil }

func (saramaMember) ConsumeClaim(s sarama.ConsumerGroupSession, c sarama.ConsumerGroupClaim) error {
	for m := range c.Messages() {
		printRecord(m.Topic, m.Partition, m.Offset, m.Timestamp.UnixMilli(), m.Key, m.Value)
		s.MarkMessage(m, "")
	}
	return nil
}
