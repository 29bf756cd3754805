package reassign

import (
	"slices"
	"strings"

	"github.com/brolga-io/brolga/internal/cli/joptsimple"
	"github.com/brolga-io/brolga/internal/cli/process"
)

const reassignAbout = "This tool helps to move topic partitions between replicas."

// reassignOptions are the options of kafka-reassign-partitions.
type reassignOptions struct {
	parser *joptsimple.Parser
	set    *joptsimple.OptionSet
	action *joptsimple.Option

	generate, execute, verify, cancel, list             *joptsimple.Option
	bootstrap, controller, commandConfig                *joptsimple.Option
	file, topicsFile, brokers, noRacks                  *joptsimple.Option
	throttle, dirsThrottle, timeout                     *joptsimple.Option
	additional, preserveThrottles, disallowFactorChange *joptsimple.Option
}

func newReassignOptions() *reassignOptions {
	p := joptsimple.NewParser()
	o := &reassignOptions{parser: p}
	o.verify = p.Accepts("verify", "Verify if the reassignment completed as specified by the --reassignment-json-file option. "+
		"If there is a throttle engaged for the replicas specified, and the rebalance has completed, the throttle will be removed")
	o.generate = p.Accepts("generate", "Generate a candidate partition reassignment configuration. "+
		"Note that this only generates a candidate assignment, it does not execute it.")
	o.execute = p.Accepts("execute", "Kick off the reassignment as specified by the --reassignment-json-file option.")
	o.cancel = p.Accepts("cancel", "Cancel an active reassignment.")
	o.list = p.Accepts("list", "List all active partition reassignments.")

	o.bootstrap = p.Accepts("bootstrap-server", "the server(s) to use for bootstrapping.").WithOptional("Server(s) to use for bootstrapping")
	o.controller = p.Accepts("bootstrap-controller",
		"The controller to use for reassignment. By default, the tool will get the quorum controller. "+
			"This option supports the actions --cancel and --list.").WithOptional("bootstrap controller to connect to")
	o.commandConfig = p.Accepts("command-config",
		"Property file containing configs to be passed to Admin Client.").WithRequired("Admin client property file")

	o.addFiles(p)
	o.noRacks = p.Accepts("disable-rack-aware", "Disable rack aware replica assignment")

	const limit = "will be throttled to this value (bytes/sec). This option can be included with --execute when a reassignment is started, " +
		"and it can be altered by resubmitting the current reassignment along with the --additional flag. " +
		"The throttle rate should be at least 1 KB/s."
	o.throttle = p.Accepts("throttle", "The movement of partitions between brokers "+limit).WithRequired("throttle").
		OfType("Long").DefaultsTo("-1")
	o.dirsThrottle = p.Accepts("replica-alter-log-dirs-throttle",
		"The movement of replicas between log directories on the same broker "+limit).
		WithRequired("replicaAlterLogDirsThrottle").OfType("Long").DefaultsTo("-1")
	o.timeout = p.Accepts("timeout", "The maximum time in ms to wait for log directory replica assignment to begin.").
		WithRequired("timeout").OfType("Long").DefaultsTo("10000")

	o.additional = p.Accepts("additional", "Execute this reassignment in addition to any other ongoing ones. "+
		"This option can also be used to change the throttle of an ongoing reassignment.")
	o.preserveThrottles = p.Accepts("preserve-throttles", "Do not modify broker or topic throttles.")
	o.disallowFactorChange = p.Accepts("disallow-replication-factor-change", "Denies the ability to change a partition's replication factor "+
		"as part of this reassignment through adding validation against it.")
	return o
}

func (o *reassignOptions) addFiles(p *joptsimple.Parser) {
	o.file = p.Accepts("reassignment-json-file", "The JSON file with the partition reassignment configuration"+
		"The format to use is - \n{\"partitions\":\n\t[{\"topic\": \"foo\",\n\t  \"partition\": 1,\n\t  \"replicas\": [1,2,3],\n"+
		"\t  \"log_dirs\": [\"dir1\",\"dir2\",\"dir3\"]  }],\n\"version\":1\n}\n"+
		"Note that \"log_dirs\" is optional. When it is specified, its length must equal the length of the replicas list. "+
		"The value in this list can be either \"any\" or the absolution path of the log directory on the broker. "+
		"If absolute log directory path is specified, the replica will be moved to the specified log directory on the broker.").
		WithRequired("manual assignment json file path")
	o.topicsFile = p.Accepts("topics-to-move-json-file",
		"Generate a reassignment configuration to move the partitions of the specified topics "+
			"to the list of brokers specified by the --broker-list option. The format to use is - \n"+
			"{\"topics\":\n\t[{\"topic\": \"foo\"},{\"topic\": \"foo1\"}],\n\"version\":1\n}").WithRequired("topics to reassign json file path")
	o.brokers = p.Accepts("broker-list", "The list of brokers to which the partitions need to be reassigned in the form \"0,1,2\". "+
		"This is required if --topics-to-move-json-file is used to generate reassignment configuration").WithRequired("brokerlist")
}

// check returns an error unless there is exactly one action with valid options. It sets o.action.
func (o *reassignOptions) check(env *process.Env, args []string) error {
	if err := o.parser.HelpOrVersion(env, args, o.set, reassignAbout); err != nil {
		return err
	}

	actions := []*joptsimple.Option{o.generate, o.execute, o.verify, o.cancel, o.list}
	if joptsimple.CountGiven(o.set, actions...) != 1 {
		return joptsimple.Usage("Command must include exactly one action: --generate, --execute, --verify, --cancel, --list")
	}
	o.action = actions[slices.IndexFunc(actions, o.set.Has)]

	switch servers, controllers := o.set.Has(o.bootstrap), o.set.Has(o.controller); {
	case servers && controllers:
		return joptsimple.Usage("Please don't specify both --bootstrap-server and --bootstrap-controller")
	case !servers && !controllers:
		return joptsimple.Usage("Please specify either --bootstrap-server or --bootstrap-controller")
	}

	required := map[*joptsimple.Option][]*joptsimple.Option{
		o.verify: {o.file}, o.generate: {o.topicsFile, o.brokers}, o.execute: {o.file}, o.cancel: {o.file},
	}[o.action]
	if err := joptsimple.RequireOptions(o.set, required...); err != nil {
		return err
	}

	permitted := map[*joptsimple.Option][]*joptsimple.Option{
		o.verify:   {o.preserveThrottles},
		o.generate: {o.noRacks},
		o.execute:  {o.additional, o.throttle, o.dirsThrottle, o.timeout, o.disallowFactorChange},
		o.cancel:   {o.controller, o.preserveThrottles, o.timeout},
		o.list:     {o.controller},
	}[o.action]
	allowed := slices.Concat(required, permitted, []*joptsimple.Option{o.action, o.bootstrap, o.commandConfig})
	for _, given := range o.set.Order {
		if !slices.Contains(allowed, given) {
			return joptsimple.Usage("Option \"%s\" can't be used with action \"%s\"", given, o.action)
		}
	}
	return nil
}

// readFile reads the file that an option names.
func (o *reassignOptions) readFile(opt *joptsimple.Option) (string, error) {
	path, err := o.set.Value(opt)
	if err != nil {
		return "", err
	}
	return readText(strings.TrimSpace(path))
}
