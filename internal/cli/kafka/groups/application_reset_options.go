package groups

import (
	"cmp"
	"slices"
	"strings"

	"github.com/brolga-io/brolga/internal/cli/joptsimple"
	"github.com/brolga-io/brolga/internal/cli/process"
)

// applicationResetOptions are the options of kafka-streams-application-reset.
type applicationResetOptions struct {
	parser *joptsimple.Parser
	set    *joptsimple.OptionSet

	application, bootstrap, configFile, commandConfig *joptsimple.Option
	input, intermediate, internal, force, dryRun      *joptsimple.Option
	toOffset, toDatetime, byDuration                  *joptsimple.Option
	toEarliest, toLatest, fromFile, shiftBy           *joptsimple.Option
}

func newApplicationResetOptions() *applicationResetOptions {
	p := joptsimple.NewParser()
	o := &applicationResetOptions{parser: p}
	o.application = p.Accepts("application-id", "REQUIRED: The Kafka Streams application ID (application.id).").WithRequired("id").Mandatory()
	o.bootstrap = p.Accepts("bootstrap-server", "The server(s) to connect to. The broker list string in the form "+
		"HOST1:PORT1,HOST2:PORT2. (default: localhost:9092)").WithRequired("server to connect to")
	o.input = p.Accepts("input-topics", "Comma-separated list of user input topics. For these topics, the tool by default will reset the "+
		"offset to the earliest available offset. Reset to other offset position by appending other reset offset option, "+
		"ex: --input-topics foo --shift-by 5").WithRequired("list")
	o.intermediate = p.Accepts("intermediate-topics", "[deprecated] Comma-separated list of intermediate user topics "+
		"(topics that are input and output topics). For these topics, the tool will skip to the end.").WithRequired("list")
	o.internal = p.Accepts("internal-topics", "Comma-separated list of internal topics to delete. Must be a subset of the internal topics "+
		"marked for deletion by the default behaviour (do a dry-run without this option to view these topics).").WithRequired("list")
	o.toOffset = p.Accepts("to-offset", "Reset offsets to a specific offset.").WithRequired("").OfType("Long")
	o.toDatetime = p.Accepts("to-datetime", "Reset offsets to offset from datetime. Format: 'YYYY-MM-DDThh:mm:ss.sss'").WithRequired("")
	o.byDuration = p.Accepts("by-duration",
		"Reset offsets to offset by duration from current timestamp. Format: 'PnDTnHnMnS'").WithRequired("")
	o.toEarliest = p.Accepts("to-earliest", "Reset offsets to earliest offset.")
	o.toLatest = p.Accepts("to-latest", "Reset offsets to latest offset.")
	o.fromFile = p.Accepts("from-file", "Reset offsets to values defined in CSV file.").WithRequired("")
	o.shiftBy = p.Accepts("shift-by", "Reset offsets shifting current offset by 'n', where 'n' can be positive or negative").
		WithRequired("number-of-offsets").OfType("Long")
	o.configFile = p.Accepts("config-file", "(DEPRECATED) Property file containing configs to be passed to admin clients and embedded "+
		"consumer. This option will be removed in a future version. Use --command-config instead.").WithRequired("file name")
	o.commandConfig = p.Accepts("command-config",
		"Config properties file to be passed to admin clients and embedded consumer.").WithRequired("file name")
	o.force = p.Accepts("force", "Force the removal of members of the consumer group (intended to remove stopped members if a long "+
		"session timeout was used). Make sure to shut down all stream applications when this option is specified to avoid unexpected "+
		"rebalances.")
	o.dryRun = p.Accepts("dry-run", "Display the actions that would be performed without executing the reset commands.")
	return o
}

const applicationResetAbout = "This tool helps to quickly reset an application in order to reprocess its data from scratch.\n" +
	"* This tool resets offsets of input topics to the earliest available offset (by default), or to a specific defined position" +
	"* This tool deletes the internal topics that were created by Kafka Streams (topics starting with \"<application.id>-\").\n" +
	"The tool finds these internal topics automatically. If the topics flagged automatically for deletion by the dry-run are " +
	"unsuitable, you can specify a subset with the \"--internal-topics\" option.\n" +
	"* This tool will not delete output topics (if you want to delete them, you need to do it yourself with the " +
	"bin/kafka-topics.sh command).\n" +
	"* This tool will not clean up the local state on the stream application instances (the persisted stores used to cache " +
	"aggregation results).\n" +
	"You need to call KafkaStreams#cleanUp() in your application or manually delete them from the directory specified by " +
	"\"state.dir\" configuration (${java.io.tmpdir}/kafka-streams/<application.id> by default).\n" +
	"* When long session timeout has been configured, active members could take longer to get expired on the broker thus blocking " +
	"the reset job to complete. Use the \"--force\" option could remove those left-over members immediately. Make sure to stop all " +
	"stream applications when this option is specified to avoid unexpected disruptions.\n\n" +
	"*** Important! You will get wrong output if you don't clean up the local stores after running the reset tool!\n\n" +
	"*** Warning! This tool makes irreversible changes to your application. It is strongly recommended that you run this once with " +
	"\"--dry-run\" to preview your changes before making them.\n\n"

func (o *applicationResetOptions) parse(env *process.Env, args []string) (err error) {
	if o.set, err = o.parser.Read(env, args, applicationResetAbout); err != nil {
		return err
	}
	return cmp.Or(rejectCombinations(o.set, o.toOffset, o.toDatetime, o.byDuration, o.toEarliest, o.toLatest, o.fromFile, o.shiftBy),
		joptsimple.RejectOptions(o.set, o.configFile, o.commandConfig))
}

// topics returns the topics of a comma-separated option, which may be repeated.
func (o *applicationResetOptions) topics(option *joptsimple.Option) []string {
	return slices.DeleteFunc(strings.Split(strings.Join(o.set.All(option), ","), ","), func(topic string) bool { return topic == "" })
}
