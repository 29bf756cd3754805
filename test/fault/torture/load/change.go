package load

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brolga-io/brolga/test/framework/history"
)

// scratchTopics are repeatedly created and deleted. No records are produced to them.
var scratchTopics = [...]string{"made-0", "made-1", "made-2"}

// registerConfig is a config that has no effect here, so that its value can be used as a register.
const registerConfig = "file.delete.delay.ms"

const adminTimeout = 10 * time.Second

// runChanges sequentially creates and deletes topics and alters a config. Requests are not retried, so each result
// corresponds to a single operation.
func (l *Load) runChanges() {
	client := l.client(kgo.RequestRetries(0))
	defer client.Close()
	admin := kadm.NewClient(client)
	admin.SetTimeoutMillis(5000)
	for i := 0; pause(l.halt, 600*time.Millisecond); i++ {
		switch name := scratchTopics[i/2%len(scratchTopics)]; {
		case i%5 == 4:
			l.set(admin, fmt.Sprint(60_000+i))
		case i/6%2 == 0:
			l.create(admin, name)
		default:
			l.remove(admin, name)
		}
	}
}

// change records the operations of one request, all with the same timestamps.
func (l *Load) change(resource string, invoked time.Duration, ops ...history.Change) {
	ended := l.now()
	l.H.Record(func(h *history.History) {
		for _, c := range ops {
			c.Resource, c.Client, c.Invoked, c.Ended = resource, "admin client", invoked, ended
			h.Changes = append(h.Changes, c)
		}
	})
}

const there = "there"

func (l *Load) create(admin *kadm.Client, name string) {
	ctx, cancel := context.WithTimeout(context.Background(), adminTimeout)
	defer cancel()
	invoked := l.now()
	resp, err := admin.CreateTopic(ctx, 1, 3, nil, name)
	if err == nil {
		err = resp.Err
	}
	one := history.Change{Op: history.Create, Value: there}
	switch {
	case err == nil:
		one.Outcome = history.OK
	case errors.Is(err, kerr.InvalidReplicationFactor):
		one.Outcome = history.Failed
	case errors.Is(err, kerr.TopicAlreadyExists):
		// The broker may have forwarded the request twice, and the first attempt may have caused
		// this error.
		l.change("topic "+name, invoked, one, history.Change{Op: history.Exists, Outcome: history.OK})
		return
	}
	l.change("topic "+name, invoked, one)
}

func (l *Load) remove(admin *kadm.Client, name string) {
	ctx, cancel := context.WithTimeout(context.Background(), adminTimeout)
	defer cancel()
	invoked := l.now()
	resp, err := admin.DeleteTopic(ctx, name)
	if err == nil {
		err = resp.Err
	}
	one := history.Change{Op: history.Remove}
	switch {
	case err == nil:
		one.Outcome = history.OK
	case errors.Is(err, kerr.UnknownTopicOrPartition):
		l.change("topic "+name, invoked, one, history.Change{Op: history.Read, Outcome: history.OK})
		return
	}
	l.change("topic "+name, invoked, one)
}

func (l *Load) set(admin *kadm.Client, value string) {
	ctx, cancel := context.WithTimeout(context.Background(), adminTimeout)
	defer cancel()
	invoked := l.now()
	resp, err := admin.AlterTopicConfigs(ctx, []kadm.AlterConfig{{Op: kadm.SetConfig, Name: registerConfig, Value: &value}}, l.Topic)
	if err == nil && len(resp) == 1 {
		err = resp[0].Err
	}
	one := history.Change{Op: history.Write, Value: value}
	if err == nil {
		one.Outcome = history.OK
	}
	l.change("config "+registerConfig, invoked, one)
}

// recordFinalState records the final state, once all nodes agree.
func (l *Load) recordFinalState(admin *kadm.Client) error {
	ctx, cancel := context.WithTimeout(context.Background(), finishTimeout)
	defer cancel()
	invoked := l.now()
	topics, err := admin.ListTopics(ctx)
	if err != nil {
		return fmt.Errorf("failed to read the final topic list: %w", err)
	}
	for _, name := range scratchTopics {
		one := history.Change{Op: history.Read, Outcome: history.OK}
		if topics.Has(name) {
			one.Value = there
		}
		l.change("topic "+name, invoked, one)
	}
	invoked = l.now()
	configs, err := admin.DescribeTopicConfigs(ctx, l.Topic)
	if err != nil || len(configs) != 1 || configs[0].Err != nil {
		return fmt.Errorf("failed to read the final config: %w", err)
	}
	for _, c := range configs[0].Configs {
		if c.Key == registerConfig && c.Source == kmsg.ConfigSourceDynamicTopicConfig {
			l.change("config "+registerConfig, invoked, history.Change{Op: history.Read, Outcome: history.OK, Value: c.MaybeValue()})
		}
	}
	return nil
}
