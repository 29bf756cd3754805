package messages

import (
	"context"
	"fmt"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brolga-io/brolga/internal/base/sched"
	"github.com/brolga-io/brolga/internal/cli/connection"
	"github.com/brolga-io/brolga/internal/cli/java"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// topicWaiter requests a topic's metadata until it exists. The request creates the topic if
// the cluster allows that. Meanwhile it logs the same warnings as Java's clients.
type topicWaiter struct {
	*connection.Client
	create      bool // allow the broker to create the topic
	correlation int  // counts the requests, and stands in for the correlation ID in warnings
}

// wait returns nil once the topic exists. It returns the error of Java's producer if the topic cannot be used, and the context's
// error if that ends.
func (w *topicWaiter) wait(ctx context.Context, topic string) error {
	backoff := sched.Backoff{Min: 100 * time.Millisecond, Max: time.Second}
	for {
		err := w.fetchMetadata(ctx, topic)
		unusable := java.HasCode(err, wire.InvalidTopicException) || java.HasCode(err, wire.TopicAuthorizationFailed)
		clientFailed := java.HasCode(err, wire.None) // an exception that has no error code of a broker
		if err == nil || unusable || clientFailed {
			return err
		}

		if sched.Sleep(ctx, backoff.Next()) != nil {
			return ctx.Err()
		}
	}
}

// fetchMetadata requests the topic's metadata once. It logs the topic's error, if any, and returns it.
func (w *topicWaiter) fetchMetadata(ctx context.Context, topic string) error {
	w.correlation++
	req := kmsg.NewPtrMetadataRequest()
	req.AllowAutoTopicCreation = w.create
	reqTopic := kmsg.NewMetadataRequestTopic()
	reqTopic.Topic = kmsg.StringPtr(topic)
	req.Topics = append(req.Topics, reqTopic)

	resp, err := w.Request(ctx, req)
	if err != nil {
		return err
	}

	code := wire.None
	for _, t := range resp.(*kmsg.MetadataResponse).Topics {
		code = wire.ErrorCode(t.ErrorCode)
	}
	if code == wire.None {
		return nil
	}

	w.Env.Log("WARN", fmt.Sprintf("%s The metadata response from the cluster reported a recoverable issue with correlation id %d : {%s=%s}",
		w.Name, w.correlation, topic, code.Name()), "org.apache.kafka.clients.NetworkClient")
	err = java.BrokerError(int16(code), nil)
	switch exception := err.(*java.Exception); code {
	case wire.InvalidTopicException:
		w.Env.Log("ERROR", fmt.Sprintf("%s Metadata response reported invalid topics [%s]", w.Name, topic), "org.apache.kafka.clients.Metadata")
		exception.Text = "Invalid topics: [" + topic + "]"
	case wire.TopicAuthorizationFailed:
		w.Env.Log("ERROR", fmt.Sprintf("%s Topic authorization failed for topics [%s]", w.Name, topic), "org.apache.kafka.clients.Metadata")
		exception.Text = "Not authorized to access topics: [" + strings.TrimSpace(topic) + "]"
	}
	return err
}
