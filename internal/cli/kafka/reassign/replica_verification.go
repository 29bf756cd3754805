package reassign

import (
	"cmp"
	"context"
	"errors"
	"math"
	"slices"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brolga-io/brolga/internal/cli/adminclient"
	"github.com/brolga-io/brolga/internal/cli/connection"
	"github.com/brolga-io/brolga/internal/cli/java"
	"github.com/brolga-io/brolga/internal/cli/joptsimple"
	"github.com/brolga-io/brolga/internal/cli/process"
	"github.com/brolga-io/brolga/internal/client/clusterinfo"
)

const (
	replicaVerificationAbout  = "Validate that all replicas for a set of topics have the same data."
	replicaVerificationLogger = "org.apache.kafka.tools.ReplicaVerificationTool"
)

// replicaVerificationOptions are the options of kafka-replica-verification.
type replicaVerificationOptions struct {
	parser *joptsimple.Parser
	set    *joptsimple.OptionSet

	brokers, fetchSize, maxWait, topics, time, interval *joptsimple.Option
}

func newReplicaVerificationOptions() *replicaVerificationOptions {
	p := joptsimple.NewParser()
	o := &replicaVerificationOptions{parser: p}
	o.brokers = p.Accepts("broker-list",
		"REQUIRED: The list of hostname and port of the server to connect to.").WithRequired("hostname:port,...,hostname:port")
	o.fetchSize = p.Accepts("fetch-size", "The fetch size of each request.").WithRequired("bytes").OfType("Integer").DefaultsTo("1048576")
	o.maxWait = p.Accepts("max-wait-ms",
		"The max amount of time each fetch request waits.").WithRequired("ms").OfType("Integer").DefaultsTo("1000")
	o.topics = p.Accepts("topics-include",
		"List of topics to verify replica consistency.").WithRequired("Java regex (String)").DefaultsTo(".*")
	o.time = p.Accepts("time", "Timestamp for getting the initial offsets.").WithRequired("timestamp/-1(latest)/-2(earliest)").
		OfType("Long").DefaultsTo("-1")
	o.interval = p.Accepts("report-interval-ms", "The reporting interval.").WithRequired("ms").OfType("Long").DefaultsTo("30000")
	return o
}

// RunReplicaVerification runs kafka-replica-verification.
func RunReplicaVerification(env *process.Env, args []string) int {
	env.Log("WARN", "This tool is deprecated and may be removed in a future major release.", replicaVerificationLogger)
	opts := newReplicaVerificationOptions()
	var err error
	opts.set, err = opts.parser.Read(env, args, replicaVerificationAbout)
	if err == nil {
		err = joptsimple.RequireOptions(opts.set, opts.brokers)
	}
	if err == nil {
		err = opts.verify(env)
	}

	var usageErr *joptsimple.UsageError
	var exit *process.ExitError
	switch {
	case err == nil:
		return 0
	case errors.As(err, &usageErr), errors.As(err, &exit):
		return opts.parser.Stop(env, err)
	}
	return env.FailCaused(err)
}

func (o *replicaVerificationOptions) verify(env *process.Env) error {
	servers, err := o.set.Value(o.brokers)
	if err == nil {
		err = connection.ValidateBootstrap(servers)
	}
	if err != nil {
		return err
	}

	verifier := &replicaVerifier{
		env:        env,
		topicIDs:   map[string][16]byte{},
		replicas:   map[int32][]clusterinfo.TopicPartition{},
		offsets:    map[clusterinfo.TopicPartition]int64{},
		lastReport: env.Now(),
	}
	for opt, n := range map[*joptsimple.Option]*int64{
		o.fetchSize: &verifier.fetchBytes, o.maxWait: &verifier.maxWaitMs, o.interval: &verifier.intervalMs,
	} {
		if *n, err = o.set.Number(opt); err != nil {
			return err
		}
	}

	if verifier.admin, err = adminclient.New(env, connection.Props{}, servers); err != nil {
		return err
	}
	defer verifier.admin.Close()

	if err := o.selectReplicas(verifier); err != nil {
		return err
	}

	env.Outf("%s: verification process is started\n", verifier.formatTime(env.Now()))
	_ = env.Flush()
	return verifier.run()
}

// selectReplicas determines which replicas to compare and the offsets to start from.
func (o *replicaVerificationOptions) selectReplicas(verifier *replicaVerifier) error {
	pattern, err := o.set.Value(o.topics)
	if err != nil {
		return err
	}
	filter, err := adminclient.NewTopicFilter(pattern)
	if err != nil {
		return err
	}

	resp, err := verifier.admin.Metadata("listTopics", nil)
	if err != nil {
		return java.ExecutionFailed(err)
	}

	var partitions []clusterinfo.TopicPartition
	for _, t := range resp.Topics {
		if t.Topic == nil || !filter.Matches(*t.Topic) {
			continue
		}
		verifier.topicIDs[*t.Topic] = t.TopicID
		for _, p := range t.Partitions {
			tp := clusterinfo.TopicPartition{Topic: *t.Topic, Partition: p.Partition}
			partitions = append(partitions, tp)
			for _, id := range p.Replicas {
				verifier.replicas[id] = append(verifier.replicas[id], tp)
			}
		}
	}
	if len(partitions) == 0 {
		verifier.env.Log("ERROR", "No topics found. [topics-include] if specified, is either filtering out all topics or there is no topic.",
			replicaVerificationLogger)
		return &process.ExitError{Code: 1}
	}

	timestamp, err := o.set.Number(o.time)
	if err != nil {
		return err
	}
	listed, err := verifier.admin.ListOffsets(partitions, timestamp)
	if err != nil {
		return err
	}

	for _, tp := range partitions {
		if err := listed[tp].Err; err != nil {
			return err
		}
		verifier.offsets[tp] = listed[tp].Offset
	}
	return nil
}

// replicaVerifier reads all replicas in parallel and compares them. It fetches from followers
// like a consumer (KIP-392), so it only sees records below their high watermark.
type replicaVerifier struct {
	env                               *process.Env
	admin                             *adminclient.Client
	fetchBytes, maxWaitMs, intervalMs int64
	topicIDs                          map[string][16]byte                    // by name
	replicas                          map[int32][]clusterinfo.TopicPartition // by broker
	offsets                           map[clusterinfo.TopicPartition]int64   // offset up to which the replicas have been compared
	lastReport                        time.Time
}

// formatTime formats the time with which a line of the output begins.
func (v *replicaVerifier) formatTime(at time.Time) string {
	return at.Format("2006-01-02 15:04:05,000")
}

// run fetches and compares until an error or a signal ends the tool.
func (v *replicaVerifier) run() error {
	for {
		fetched, err := v.fetchAll(v.env.UntilStopped())
		if err != nil {
			return err
		}
		if err := v.compare(fetched); err != nil {
			return err
		}
	}
}

// fetchAll sends one fetch request to each broker. A signal ends the wait and the tool.
func (v *replicaVerifier) fetchAll(ctx context.Context) (map[clusterinfo.TopicPartition][]fetchedReplica, error) {
	ctx, cancel := context.WithCancel(ctx)
	fetched := map[clusterinfo.TopicPartition][]fetchedReplica{}
	var mu sync.Mutex
	var requests sync.WaitGroup

	for id, partitions := range v.replicas {
		requests.Go(func() {
			resp, err := v.admin.Broker(int(id)).RetriableRequest(ctx, v.request(partitions))
			mu.Lock()
			defer mu.Unlock()
			if err != nil {
				v.collectError(fetched, id, partitions, err)
			} else {
				v.collect(fetched, id, resp.(*kmsg.FetchResponse))
			}
		})
	}

	// The requests are canceled and awaited before returning, so that no goroutine outlives the call.
	done := make(chan struct{})
	go func() { requests.Wait(); close(done) }()
	defer func() { cancel(); <-done }()
	select {
	case <-ctx.Done():
		return nil, v.env.Stopped()
	case <-done:
		return fetched, nil
	}
}

// request returns a fetch request for the partitions, which it sorts in place.
func (v *replicaVerifier) request(partitions []clusterinfo.TopicPartition) kmsg.Request {
	req := kmsg.NewPtrFetchRequest()
	req.MaxWaitMillis = int32(v.maxWaitMs)
	req.MinBytes = 1
	req.MaxBytes = math.MaxInt32
	req.SessionEpoch = -1 // no fetch session

	slices.SortFunc(partitions, clusterinfo.ComparePartitions)
	for _, tp := range partitions {
		if n := len(req.Topics); n == 0 || req.Topics[n-1].Topic != tp.Topic {
			t := kmsg.NewFetchRequestTopic()
			t.Topic, t.TopicID = tp.Topic, v.topicIDs[tp.Topic]
			req.Topics = append(req.Topics, t)
		}
		p := kmsg.NewFetchRequestTopicPartition()
		p.Partition, p.FetchOffset, p.PartitionMaxBytes = tp.Partition, v.offsets[tp], int32(v.fetchBytes)
		t := &req.Topics[len(req.Topics)-1]
		t.Partitions = append(t.Partitions, p)
	}
	return req
}

// collect adds a broker's response to fetched.
func (v *replicaVerifier) collect(fetched map[clusterinfo.TopicPartition][]fetchedReplica, broker int32, resp *kmsg.FetchResponse) {
	for _, t := range resp.Topics {
		// Newer versions of the response identify a topic by its ID instead of its name.
		topic := t.Topic
		for name, id := range v.topicIDs {
			if topic == "" && id == t.TopicID {
				topic = name
			}
		}
		for _, p := range t.Partitions {
			tp := clusterinfo.TopicPartition{Topic: topic, Partition: p.Partition}
			fetched[tp] = append(fetched[tp], fetchedReplica{
				broker: broker, highWatermark: p.HighWatermark, err: java.BrokerError(p.ErrorCode, nil), records: p.RecordBatches,
			})
		}
	}
}

// collectError records the error of a failed request for each of its partitions.
func (v *replicaVerifier) collectError(
	fetched map[clusterinfo.TopicPartition][]fetchedReplica, broker int32, partitions []clusterinfo.TopicPartition, err error,
) {
	for _, tp := range partitions {
		fetched[tp] = append(fetched[tp], fetchedReplica{broker: broker, err: err})
	}
}

// compare advances each partition's offset past the batches that all its replicas have. Once the reporting interval has passed, it
// prints the largest lag.
func (v *replicaVerifier) compare(fetched map[clusterinfo.TopicPartition][]fetchedReplica) error {
	worst, worstLag := clusterinfo.TopicPartition{}, int64(-1)
	for _, tp := range clusterinfo.SortedPartitions(fetched) {
		replicas := fetched[tp]
		slices.SortFunc(replicas, func(a, b fetchedReplica) int { return cmp.Compare(a.broker, b.broker) })
		next, err := v.compareBatches(tp, replicas, v.offsets[tp])
		if err != nil {
			return err
		}
		v.offsets[tp] = next

		highest := int64(-1)
		for _, r := range replicas {
			highest = max(highest, r.highWatermark)
		}
		if lag := highest - next; lag > worstLag {
			worst, worstLag = tp, lag
		}
	}

	now := v.env.Now()
	if now.Sub(v.lastReport).Milliseconds() > v.intervalMs {
		v.env.Outf("%s: max lag is %d for partition %s at offset %d among %d partitions\n",
			v.formatTime(now), worstLag, worst, v.offsets[worst], len(v.offsets))
		_ = v.env.Flush()
		v.lastReport = now
	}
	return nil
}
