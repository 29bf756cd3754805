package messages

import (
	"context"
	"errors"
	"fmt"
	"math"
	"regexp"
	"slices"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brolga-io/brolga/internal/cli/adminclient"
	"github.com/brolga-io/brolga/internal/cli/connection"
	"github.com/brolga-io/brolga/internal/cli/java"
	"github.com/brolga-io/brolga/internal/cli/process"
	"github.com/brolga-io/brolga/internal/client/clusterinfo"
)

// consoleConsumer consumes records for kafka-console-consumer.
type consoleConsumer struct {
	env       *process.Env
	plan      *consumerPlan
	conf      *consumerConfig
	client    *connection.Client
	opened    chan struct{} // closed once client is set, because callbacks may run earlier
	positions *positions

	stop       context.CancelFunc // stops the background goroutines
	background sync.WaitGroup
}

// openConsoleConsumer creates the client, which starts to consume at once. The caller must call close.
func openConsoleConsumer(env *process.Env, plan *consumerPlan) (*consoleConsumer, error) {
	stopped := env.UntilStopped()
	consumer := &consoleConsumer{env: env, plan: plan, opened: make(chan struct{}), positions: newPositions()}
	var err error
	if consumer.conf, err = newConsumerConfig(env, plan.props); err != nil {
		return nil, err
	}
	if n := len(plan.topic); n > math.MaxInt16 { // the limit of a string in Kafka's protocol
		return nil, connection.FieldTooLong("The topic name", n)
	}

	opts, err := consumer.subscription()
	if err != nil {
		return nil, err
	}
	consumer.client, err = connection.New(env, "Consumer", plan.props, append(consumer.conf.opts, opts...)...)
	if err != nil {
		return nil, &java.Exception{
			Class: "org.apache.kafka.common.KafkaException", Text: "Failed to construct kafka consumer\n" + err.Error(), Cause: err,
		}
	}
	close(consumer.opened)

	var ctx context.Context
	ctx, consumer.stop = context.WithCancel(stopped)
	if plan.topic != "" && plan.partition == nil {
		consumer.background.Add(1)
		go consumer.runTopicWatch(ctx)
	}
	return consumer, nil
}

// runTopicWatch logs warnings while the topic does not exist. Its Metadata requests create the topic if the cluster
// allows auto-creation.
func (c *consoleConsumer) runTopicWatch(ctx context.Context) {
	defer c.background.Done()
	w := &topicWaiter{Client: c.client, create: c.conf.autoCreate}
	_ = w.wait(ctx, c.plan.topic) // only its warnings are needed
}

// subscription returns the options for consuming either a single partition without a group, or topics in a group.
func (c *consoleConsumer) subscription() ([]kgo.Opt, error) {
	if c.plan.partition != nil {
		at := kgo.NewOffset().At(c.plan.startOffset)
		switch c.plan.startOffset {
		case adminclient.EarliestOffset:
			at = kgo.NewOffset().AtStart()
		case adminclient.LatestOffset:
			at = kgo.NewOffset().AtEnd()
		}
		return []kgo.Opt{kgo.ConsumePartitions(map[string]map[int32]kgo.Offset{c.plan.topic: {*c.plan.partition: at}})}, nil
	}

	opts, err := groupOptions(c.plan.props)
	if err != nil {
		return nil, err
	}
	if c.conf.autoCommit {
		opts = append(opts, kgo.AdjustFetchOffsetsFn(c.startPositions),
			kgo.OnPartitionsRevoked(c.onRevoked), kgo.OnPartitionsLost(c.onLost))
	}

	if c.plan.topic != "" {
		return append(opts, kgo.ConsumeTopics(c.plan.topic)), nil
	}

	if _, err := regexp.Compile(c.plan.include); err != nil {
		return nil, &java.Exception{Class: "java.util.regex.PatternSyntaxException", Text: err.Error()}
	}
	// Like a Java pattern subscription, the expression must match the whole name, and internal topics are left out.
	return append(opts, kgo.ConsumeRegex(), kgo.ConsumeTopics("^(?:"+c.plan.include+")$"),
		kgo.ConsumeExcludeTopics("^__consumer_offsets$", "^__transaction_state$", "^__share_group_state$")), nil
}

// startPositions records where the assigned partitions start, so that this position can be committed before the first record
// arrives. For a partition without a committed offset, it does so only with the policies earliest and latest.
func (c *consoleConsumer) startPositions(
	ctx context.Context, offsets map[string]map[int32]kgo.Offset,
) (map[string]map[int32]kgo.Offset, error) {
	<-c.opened

	// The library takes only one function that adjusts offsets, so this one replaces the one from groupOptions.
	if _, err := requireCommitted(ctx, offsets); err != nil {
		return nil, err
	}

	var unknown []clusterinfo.TopicPartition
	for topic, partitions := range offsets {
		for id, at := range partitions {
			// A partition without a committed offset has the reset policy, which for by_duration holds a timestamp.
			if o := at.EpochOffset(); o.Offset >= 0 && at != c.conf.reset {
				c.positions.set(topic, id, o)
			} else {
				unknown = append(unknown, clusterinfo.TopicPartition{Topic: topic, Partition: id})
			}
		}
	}

	var timestamp int64
	switch {
	case len(unknown) == 0:
		return offsets, nil
	case c.conf.reset == kgo.NewOffset().AtStart():
		timestamp = adminclient.EarliestOffset
	case c.conf.reset == kgo.NewOffset().AtEnd():
		timestamp = adminclient.LatestOffset
	default:
		return offsets, nil // the client library applies by_duration
	}

	admin := &adminclient.Client{Client: c.client, Timeout: adminclient.DefaultAPITimeout}
	listed, err := admin.ListOffsetsAt(unknown, timestamp, c.conf.isolation)
	if err != nil {
		// Leave the lookup to the client library, which performs it later.
		return offsets, nil
	}

	for _, tp := range unknown {
		if o := listed[tp]; o.Err == nil && o.Offset >= 0 {
			offsets[tp.Topic][tp.Partition] = kgo.NewOffset().At(o.Offset)
			c.positions.set(tp.Topic, tp.Partition, kgo.EpochOffset{Epoch: -1, Offset: o.Offset})
		}
	}
	return offsets, nil
}

// onRevoked commits the positions before the partitions move to another member.
func (c *consoleConsumer) onRevoked(ctx context.Context, cl *kgo.Client, partitions map[string][]int32) {
	<-c.opened
	c.positions.commit(ctx, cl, c.env, c.client.Name)
	c.positions.forget(partitions)
}

// onLost drops the partitions without committing, because they may already belong to another member.
func (c *consoleConsumer) onLost(_ context.Context, _ *kgo.Client, partitions map[string][]int32) {
	<-c.opened
	c.positions.forget(partitions)
}

// noMessageLimit is the value of --max-messages with which the console consumers do not stop.
const noMessageLimit = -1

// consume prints records until a stop condition is reached. It returns their number, including those that could not be formatted,
// and an error that affects the exit code.
func (c *consoleConsumer) consume(opts *consumerOptions) (int, error) {
	limit := int64(noMessageLimit)
	if opts.set.Has(opts.maxMessages) {
		n, err := opts.set.Number(opts.maxMessages)
		if err != nil {
			return 0, err
		}
		limit = n
	}

	lastCommit := c.env.Now()
	idleSince := lastCommit
	for count := 0; ; {
		if limit != noMessageLimit && int64(count) >= limit {
			return count, nil
		}

		records, err := c.poll(lastCommit.Add(c.conf.commitInterval), idleSince.Add(c.plan.timeout))
		if err != nil {
			return count, c.reportPollError(err)
		}
		if len(records) > 0 {
			idleSince = c.env.Now()
		}

		for i, r := range records {
			if err = c.print(r); err != nil || int64(count+i+1) == limit {
				records = records[:i+1]
				break
			}
		}

		// The output is buffered, so a record can be committed only after a flush. As in Kafka, that includes one that could not be formatted.
		if outputClosed(c.env) {
			return count, err
		}
		for _, r := range records {
			c.positions.advance(r)
		}
		count += len(records)
		if err != nil {
			return count, err
		}

		if now := c.env.Now(); c.autoCommits() && now.Sub(lastCommit) >= c.conf.commitInterval {
			c.positions.commit(c.env.UntilGraceExpires(), c.client.Client, c.env, c.client.Name)
			lastCommit = now
		}
		// A poll blocks rebalances (see groupOptions), so that the positions include its records before partitions are revoked.
		if c.plan.partition == nil {
			c.client.AllowRebalance()
		}
	}
}

// autoCommits reports whether offsets are committed, which requires a group.
func (c *consoleConsumer) autoCommits() bool { return c.conf.autoCommit && c.plan.partition == nil }

// reportPollError logs an error that ends the loop and returns nil, because it does not make the tool fail. A signal is returned
// instead.
func (c *consoleConsumer) reportPollError(err error) error {
	var stopped *process.SignalError
	if errors.As(err, &stopped) {
		return err
	}
	c.env.LogException("ERROR", "Error processing message, terminating consumer process: ", consoleConsumerLogger, err)
	return nil
}

// errCommitDue means that poll returned because it is time to commit.
var errCommitDue = errors.New("time to commit")

// poll returns when records arrive, a signal is received, the timeout expires or the next commit is due.
func (c *consoleConsumer) poll(nextCommit, deadline time.Time) ([]*kgo.Record, error) {
	ctx, cancel := context.WithCancelCause(c.env.UntilStopped())
	defer cancel(nil)
	watched := make(chan struct{})
	go func() {
		defer close(watched)
		c.runPollWatch(ctx, cancel, nextCommit, deadline)
	}()

	fetches := c.client.PollRecords(ctx, c.conf.pollRecords)
	cause := context.Cause(ctx) // read before cancel sets a cause
	cancel(nil)
	<-watched

	if records := fetches.Records(); len(records) > 0 {
		return records, nil
	}
	if cause == nil || errors.Is(cause, errCommitDue) {
		return nil, pollError(fetches)
	}
	return nil, cause
}

// pollError returns the first error of a poll that should end a tool, converted to a Java exception, or nil if there is none.
func pollError(fetches kgo.Fetches) error {
	for _, fetchErr := range fetches.Errors() {
		var kafkaErr *kerr.Error
		var session *kgo.ErrGroupSession
		var lost *kgo.ErrDataLoss
		var rejected *java.Exception
		switch {
		case errors.As(fetchErr.Err, &rejected):
			return rejected
		case errors.Is(fetchErr.Err, context.Canceled), errors.Is(fetchErr.Err, context.DeadlineExceeded), errors.As(fetchErr.Err, &lost):
			// The poll was interrupted, or the library has already moved past the lost records.
		case errors.As(fetchErr.Err, &kafkaErr):
			willRejoin := errors.As(fetchErr.Err, &session) && !endsMembership(kafkaErr)
			if !kafkaErr.Retriable && !willRejoin {
				return java.BrokerError(kafkaErr.Code, nil)
			}
		case errors.As(fetchErr.Err, &session):
			// The library rejoins the group.
		default:
			return &java.Exception{
				Class: "org.apache.kafka.common.KafkaException",
				Text:  fmt.Sprintf("%s-%d: %v", fetchErr.Topic, fetchErr.Partition, fetchErr.Err),
				Cause: fetchErr.Err,
			}
		}
	}
	return nil
}

// endsMembership reports whether an error is fatal to group membership. After any other error, the library rejoins
// automatically.
func endsMembership(k *kerr.Error) bool {
	return slices.Contains([]*kerr.Error{kerr.GroupAuthorizationFailed, kerr.TopicAuthorizationFailed, kerr.InvalidGroupID,
		kerr.FencedInstanceID, kerr.GroupMaxSizeReached, kerr.InconsistentGroupProtocol, kerr.UnsupportedVersion,
		kerr.InvalidSessionTimeout, kerr.UnsupportedAssignor, kerr.SaslAuthenticationFailed}, k)
}

// runPollWatch cancels a poll when the next commit is due or, with --timeout-ms, at the deadline.
func (c *consoleConsumer) runPollWatch(ctx context.Context, cancel context.CancelCauseFunc, nextCommit, deadline time.Time) {
	var idle, commit <-chan time.Time
	if c.plan.timeout > 0 {
		timer := time.NewTimer(max(deadline.Sub(c.env.Now()), 0))
		defer timer.Stop()
		idle = timer.C
	}

	if c.autoCommits() {
		timer := time.NewTimer(max(nextCommit.Sub(c.env.Now()), 0))
		defer timer.Stop()
		commit = timer.C
	}

	select {
	case <-ctx.Done():
	case <-idle:
		cancel(java.TimedOut(""))
	case <-commit:
		cancel(errCommitDue)
	}
}

// close commits, leaves the group and stops the background goroutines.
func (c *consoleConsumer) close() {
	c.stop()
	if c.autoCommits() {
		ctx, cancel := context.WithTimeout(c.env.UntilGraceExpires(), 5*time.Second)
		c.positions.commit(ctx, c.client.Client, c.env, c.client.Name)
		cancel()
	}

	c.client.Close()
	c.background.Wait()
}
