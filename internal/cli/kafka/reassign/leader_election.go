package reassign

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brolga-io/brolga/internal/cli/adminclient"
	"github.com/brolga-io/brolga/internal/cli/connection"
	"github.com/brolga-io/brolga/internal/cli/java"
	"github.com/brolga-io/brolga/internal/cli/joptsimple"
	"github.com/brolga-io/brolga/internal/cli/process"
	"github.com/brolga-io/brolga/internal/client/clusterinfo"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// RunLeaderElection runs kafka-leader-election.
func RunLeaderElection(env *process.Env, args []string) int {
	opts := newLeaderElectionOptions()
	var err error
	opts.set, err = opts.parser.Read(env, args, leaderElectionAbout)
	switch err.(type) {
	case nil:
	case *joptsimple.UsageError, *process.ExitError:
		return opts.parser.Stop(env, err)
	default:
		return env.Fail(err)
	}

	err = opts.check()
	var usageErr *joptsimple.UsageError
	if errors.As(err, &usageErr) {
		return opts.parser.Stop(env, err)
	}
	if err == nil {
		err = opts.elect(env)
	}
	if err == nil {
		return 0
	}

	code := env.FailCaused(err)
	var partial *electionError
	if errors.As(err, &partial) {
		for _, tp := range partial.failed {
			env.Errln("\tSuppressed: " + java.ExceptionLine(partial.reasons[tp]))
		}
	}
	return code
}

func (o *leaderElectionOptions) elect(env *process.Env) error {
	kind, err := o.givenElectionType()
	if err != nil {
		return err
	}
	partitions, err := o.partitions()
	if err != nil {
		return err
	}

	if o.set.Has(o.adminConfig) {
		env.Outln("Option --admin.config has been deprecated and will be removed in a future version. Use --command-config instead.")
		o.commandConfig = o.adminConfig
	}
	props, err := connection.LoadPropsOption(o.set, o.commandConfig)
	if err != nil {
		return err
	}
	props.OrDefault("default.api.timeout.ms", fmt.Sprint(electionTimeout.Milliseconds()))

	servers, err := o.set.Value(o.bootstrap)
	if err != nil {
		return err
	}
	admin, err := adminclient.New(env, props, servers)
	if err != nil {
		return err
	}
	defer admin.Close()

	results, err := electLeaders(admin, kind, partitions)
	if err != nil {
		return electionFailed(env, err)
	}
	return printElection(env, kind, results)
}

// electLeaders returns the result for each partition. A nil list selects all partitions, and an empty one selects none.
func electLeaders(
	admin *adminclient.Client, kind int8, partitions []clusterinfo.TopicPartition,
) (map[clusterinfo.TopicPartition]error, error) {
	req := kmsg.NewPtrElectLeadersRequest()
	req.ElectionType, req.TimeoutMillis = kind, int32(admin.Timeout.Milliseconds())
	if partitions != nil {
		req.Topics = []kmsg.ElectLeadersRequestTopic{}
	}
	for _, tp := range partitions {
		i := slices.IndexFunc(req.Topics, func(t kmsg.ElectLeadersRequestTopic) bool { return t.Topic == tp.Topic })
		if i < 0 {
			t := kmsg.NewElectLeadersRequestTopic()
			t.Topic = tp.Topic
			req.Topics = append(req.Topics, t)
			i = len(req.Topics) - 1
		}
		req.Topics[i].Partitions = append(req.Topics[i].Partitions, tp.Partition)
	}

	resp, err := adminclient.Call[*kmsg.ElectLeadersResponse](admin, "electLeaders", req)
	if err != nil {
		return nil, err
	}
	if err := java.BrokerError(resp.ErrorCode, nil); err != nil {
		return nil, err
	}

	results := map[clusterinfo.TopicPartition]error{}
	for _, t := range resp.Topics {
		for _, p := range t.Partitions {
			results[clusterinfo.TopicPartition{Topic: t.Topic, Partition: p.Partition}] = java.BrokerError(p.ErrorCode, p.ErrorMessage)
		}
	}
	return results, nil
}

// electionFailed returns Kafka's error for a request that failed as a whole. For a timeout or a lack of authorization, it also
// prints the message.
func electionFailed(env *process.Env, err error) error {
	text := ""
	switch {
	case java.HasCode(err, wire.RequestTimedOut):
		text = "Timeout waiting for election results"
	case java.HasCode(err, wire.ClusterAuthorizationFailed):
		text = "Not authorized to perform leader election"
	default:
		failed := java.ExecutionFailed(err)
		return &java.Exception{Class: "java.lang.RuntimeException", Text: java.ExceptionLine(failed), Cause: failed}
	}
	env.Outln(text)
	return &java.Exception{Class: "org.apache.kafka.tools.AdminCommandFailedException", Text: text, Cause: err}
}

// printElection prints the results, and returns an electionError if an election failed. One that was not needed is no failure.
func printElection(env *process.Env, kind int8, results map[clusterinfo.TopicPartition]error) error {
	name := "PREFERRED"
	if kind == electUnclean {
		name = "UNCLEAN"
	}

	var succeeded, notNeeded, failed []clusterinfo.TopicPartition
	for tp, err := range results {
		switch {
		case err == nil:
			succeeded = append(succeeded, tp)
		case java.HasCode(err, wire.ElectionNotNeeded):
			notNeeded = append(notNeeded, tp)
		default:
			failed = append(failed, tp)
		}
	}

	if len(succeeded) > 0 {
		env.Outf("Successfully completed leader election (%s) for partitions %s\n", name, joinPartitions(succeeded, ", "))
	}
	if len(notNeeded) > 0 {
		env.Outf("Valid replica already elected for partitions %s\n", joinPartitions(notNeeded, ", "))
	}
	if len(failed) == 0 {
		return nil
	}

	slices.SortFunc(failed, clusterinfo.ComparePartitions)
	for _, tp := range failed {
		env.Outf("Error completing leader election (%s) for partition: %s: %s\n", name, tp, java.ExceptionLine(results[tp]))
	}
	return &electionError{
		error:   adminCommandFailed(fmt.Sprintf("%d replica(s) could not be elected", len(failed))),
		failed:  failed,
		reasons: results,
	}
}

// electionError reports how many partitions did not get a leader, with the reason for each.
type electionError struct {
	error
	failed  []clusterinfo.TopicPartition
	reasons map[clusterinfo.TopicPartition]error
}

func (e *electionError) Unwrap() error { return e.error }

// joinPartitions sorts partitions in place and formats them as a list.
func joinPartitions(partitions []clusterinfo.TopicPartition, separator string) string {
	slices.SortFunc(partitions, clusterinfo.ComparePartitions)
	names := make([]string, len(partitions))
	for i, tp := range partitions {
		names[i] = tp.String()
	}
	return strings.Join(names, separator)
}
