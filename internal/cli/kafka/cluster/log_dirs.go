package cluster

import (
	"slices"
	"strconv"

	"github.com/brolga-io/brolga/internal/cli/adminclient"
	"github.com/brolga-io/brolga/internal/cli/connection"
	"github.com/brolga-io/brolga/internal/cli/java"
	"github.com/brolga-io/brolga/internal/cli/joptsimple"
	"github.com/brolga-io/brolga/internal/cli/process"
)

// logDirsOptions are the options of kafka-log-dirs.
type logDirsOptions struct {
	parser *joptsimple.Parser
	set    *joptsimple.OptionSet

	bootstrap, commandConfig, describe *joptsimple.Option
	topics, brokers                    *joptsimple.Option
}

func newLogDirsOptions() *logDirsOptions {
	p := joptsimple.NewParser()
	o := &logDirsOptions{parser: p}
	o.bootstrap = p.Accepts("bootstrap-server",
		"REQUIRED: the server(s) to use for bootstrapping").WithRequired("The server(s) to use for bootstrapping")
	o.commandConfig = p.Accepts("command-config",
		"Property file containing configs to be passed to Admin Client.").WithRequired("Admin client property file")
	o.describe = p.Accepts("describe", "Describe the specified log directories on the specified brokers.")
	o.topics = p.Accepts("topic-list", "The list of topics to be queried in the form \"topic1,topic2,topic3\". "+
		"All topics will be queried if no topic list is specified (default: )").WithRequired("Topic list")
	o.brokers = p.Accepts("broker-list", "The list of brokers to be queried in the form \"0,1,2\". "+
		"All brokers in the cluster will be queried if no broker list is specified (default: )").WithRequired("Broker list")
	return o
}

// RunLogDirs runs kafka-log-dirs, which lists the replicas in the log directories of brokers.
func RunLogDirs(env *process.Env, args []string) int {
	opts := newLogDirsOptions()
	var err error
	opts.set, err = opts.parser.Read(env, args, "This tool helps to query log directory usage on the specified brokers.")
	if err == nil {
		err = joptsimple.RequireOptions(opts.set, opts.bootstrap, opts.describe)
	}
	if err == nil {
		err = opts.run(env)
	}
	if err != nil {
		return opts.parser.End(env, err)
	}
	return 0
}

func (o *logDirsOptions) run(env *process.Env) error {
	props, err := connection.LoadPropsOption(o.set, o.commandConfig)
	if err != nil {
		return err
	}
	props.OrDefault("client.id", "log-dirs-tool")

	servers, err := o.set.Value(o.bootstrap)
	if err != nil {
		return err
	}
	admin, err := adminclient.New(env, props, servers)
	if err != nil {
		return err
	}
	defer admin.Close()

	topics, err := o.set.List(o.topics)
	if err != nil {
		return err
	}
	brokers, err := o.existingBrokers(admin)
	if err != nil {
		return err
	}

	env.Outln("Querying brokers for log directories information")
	dirs, err := admin.DescribeLogDirs(brokers)
	if err != nil {
		return java.ExecutionFailed(err)
	}
	env.Outln("Received log directory information from brokers " + adminclient.JoinIDs(brokers, ","))
	env.Outln(logDirsJSON(brokers, dirs, topics))
	return nil
}

// existingBrokers returns the brokers given with --broker-list, or all brokers.
func (o *logDirsOptions) existingBrokers(a *adminclient.Client) ([]int32, error) {
	cluster, err := a.DescribeCluster(adminclient.ClusterQuery{})
	if err != nil {
		return nil, java.ExecutionFailed(err)
	}
	known := cluster.IDs()

	requested, err := o.set.List(o.brokers)
	if err != nil || len(requested) == 0 {
		return known, err
	}

	var existing, missing []int32
	for _, word := range requested {
		id, err := strconv.ParseInt(word, 10, 32)
		if err != nil {
			return nil, java.NumberFormat(word)
		}
		if slices.Contains(known, int32(id)) {
			existing = append(existing, int32(id))
		} else {
			missing = append(missing, int32(id))
		}
	}

	existing, missing = adminclient.SortedIDs(existing), adminclient.SortedIDs(missing)
	if len(missing) > 0 {
		return nil, process.Terse("ERROR: The given brokers do not exist from --broker-list: " + adminclient.JoinIDs(missing, ",") +
			". Current existent brokers: " + adminclient.JoinIDs(known, ","))
	}
	return existing, nil
}
