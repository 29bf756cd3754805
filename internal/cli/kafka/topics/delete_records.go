package topics

import (
	"context"
	"fmt"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brolga-io/brolga/internal/cli/adminclient"
	"github.com/brolga-io/brolga/internal/cli/java"
	"github.com/brolga-io/brolga/internal/cli/joptsimple"
	"github.com/brolga-io/brolga/internal/cli/process"
	"github.com/brolga-io/brolga/internal/client/clusterinfo"
	"github.com/brolga-io/brolga/internal/model/config"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// deleteRecordsOptions are the options of kafka-delete-records.
type deleteRecordsOptions struct {
	parser *joptsimple.Parser
	set    *joptsimple.OptionSet

	bootstrap, file, commandConfig *joptsimple.Option
}

func newDeleteRecordsOptions() *deleteRecordsOptions {
	p := joptsimple.NewParser()
	return &deleteRecordsOptions{
		parser:    p,
		bootstrap: p.Accepts("bootstrap-server", "REQUIRED: The server to connect to.").WithRequired("server(s) to use for bootstrapping"),
		file: p.Accepts("offset-json-file", "REQUIRED: The JSON file with offset per partition. The format to use is:\n"+
			"{\"partitions\":\n  [{\"topic\": \"foo\", \"partition\": 1, \"offset\": 1}],\n \"version\":1\n}").WithRequired("Offset json file path"),
		commandConfig: p.Accepts("command-config",
			"A property file containing configs to be passed to Admin Client.").WithRequired("command config property file path"),
	}
}

// RunDeleteRecords runs kafka-delete-records, which deletes the records before the given
// offsets.
func RunDeleteRecords(env *process.Env, args []string) int {
	opts := newDeleteRecordsOptions()
	var err error
	opts.set, err = opts.parser.Read(env, args, "This tool helps to delete records of the given partitions down to the specified offset.")
	if err == nil {
		err = joptsimple.RequireOptions(opts.set, opts.bootstrap, opts.file)
	}
	if err == nil {
		err = opts.run(env)
	}
	if err != nil {
		return opts.parser.End(env, err)
	}
	return 0
}

func (o *deleteRecordsOptions) run(env *process.Env) error {
	admin, err := openAdmin(env, o.set, o.bootstrap, o.commandConfig)
	if err != nil {
		return err
	}
	defer admin.Close()

	path, err := o.set.Value(o.file)
	if err != nil {
		return err
	}
	file, err := readRecordsFile(path)
	if err != nil {
		return err
	}

	env.Outln("Executing records delete operation")
	results := deleteRecords(admin, file)
	env.Outln("Records delete operation completed:")
	for _, tp := range file.partitions {
		if result := results[tp]; result.err != nil {
			env.Outf("partition: %s\terror: %s\n", tp, java.ExceptionLine(result.err))
		} else {
			env.Outf("partition: %s\tlow_watermark: %d\n", tp, result.lowWatermark)
		}
	}
	return nil
}

// deletedRecords is the result for one partition.
type deletedRecords struct {
	lowWatermark int64
	err          error
}

// deleteRecords sends a request to the leader of each partition. Retries are harmless.
func deleteRecords(admin *adminclient.Client, file *recordsFile) map[clusterinfo.TopicPartition]deletedRecords {
	var shards []kgo.ResponseShard
	err := admin.Retry("deleteRecords(api=METADATA)", func(ctx context.Context) error {
		shards = admin.RequestSharded(ctx, file.request(admin.Timeout))
		for _, shard := range shards {
			if shard.Err != nil {
				return shard.Err
			}
		}
		return nil
	})

	// The shards are those of the last attempt. Each one that failed gets the error with which Retry gave up.
	results := map[clusterinfo.TopicPartition]deletedRecords{}
	for _, shard := range shards {
		if shard.Err != nil {
			for _, rt := range shard.Req.(*kmsg.DeleteRecordsRequest).Topics {
				for _, rp := range rt.Partitions {
					results[clusterinfo.TopicPartition{Topic: rt.Topic, Partition: rp.Partition}] = deletedRecords{err: err}
				}
			}
			continue
		}

		for _, rt := range shard.Resp.(*kmsg.DeleteRecordsResponse).Topics {
			for _, rp := range rt.Partitions {
				tp := clusterinfo.TopicPartition{Topic: rt.Topic, Partition: rp.Partition}
				results[tp] = deletedRecords{rp.LowWatermark, java.BrokerError(rp.ErrorCode, nil)}
				logDeleteError(admin, tp, wire.ErrorCode(rp.ErrorCode))
			}
		}
	}
	return results
}

func logDeleteError(a *adminclient.Client, tp clusterinfo.TopicPartition, code wire.ErrorCode) {
	if code != wire.None {
		a.Env.Log("ERROR", fmt.Sprintf("%s DeleteRecords request for topic partition %s failed due to an unexpected error %s",
			a.Name, tp, code.Name()),
			"org.apache.kafka.clients.admin.internals.DeleteRecordsHandler")
	}
	if code == wire.PolicyViolation { // Kafka's tool gives no reason
		a.Env.Errln(config.DeleteRecordsPolicyMessage)
	}
}

func (f *recordsFile) request(timeout time.Duration) *kmsg.DeleteRecordsRequest {
	req := kmsg.NewPtrDeleteRecordsRequest()
	req.TimeoutMillis = int32(timeout.Milliseconds())
	for topic, ids := range adminclient.ByTopic(f.partitions) {
		rt := kmsg.NewDeleteRecordsRequestTopic()
		rt.Topic = topic
		for _, id := range ids {
			rp := kmsg.NewDeleteRecordsRequestTopicPartition()
			rp.Partition, rp.Offset = id, f.before[clusterinfo.TopicPartition{Topic: topic, Partition: id}]
			rt.Partitions = append(rt.Partitions, rp)
		}
		req.Topics = append(req.Topics, rt)
	}
	return req
}
