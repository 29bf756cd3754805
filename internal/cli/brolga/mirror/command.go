package mirror

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"github.com/twmb/franz-go/pkg/kadm"

	"github.com/brolga-io/brolga/internal/cli/native"
	"github.com/brolga-io/brolga/internal/cli/nodeinfo"
	"github.com/brolga-io/brolga/internal/cli/process"
	"github.com/brolga-io/brolga/internal/model/adminapi"
	"github.com/brolga-io/brolga/internal/model/config"
	"github.com/brolga-io/brolga/internal/model/metadata"
)

// tool holds the options and connections of one command.
type tool struct {
	env                 *process.Env
	cli                 *native.Call
	view                *nodeinfo.ClusterView // of the destination
	source, destination *cluster

	topics     []string
	groups     []string
	sourceFile string
	settings   adminapi.MirrorSettings
	configs    []string
	throttle   string
	replicas   int16
	timeout    time.Duration

	prune, reverse, partitions, skipACLs, acceptDeleted bool
}

const dryRunText = "This was a dry run; nothing was changed."

// Command returns `brolga mirror`.
func Command(env *process.Env) *cobra.Command {
	t := &tool{env: env}
	cmd := native.Family("mirror", "Migrate from Kafka, or fail over between clusters",
		slices.Concat(t.definingCommands(), t.operatingCommands(), t.clientCommands())...)
	cmd.Long = "Copies topics and group offsets from Kafka or another brolga cluster, the source, and keeps their offsets. " +
		"The connection flags always select the destination. A FILE is a Kafka client configuration for the source."
	return cmd
}

// definingCommands returns the subcommands that create, update and delete a mirror.
func (t *tool) definingCommands() []*cobra.Command {
	create := t.command(t.create, native.Spec{
		Use: "create NAME", Short: "Start mirroring a cluster",
		Long: "Starts a mirror. Every broker must have NAME.properties in its mirror.config.dir. Matching topics appear\n" +
			"read-only once its principal may describe them. By default, it copies all topics and groups that the file permits.",
		Example: "brolga mirror create old --topics 'orders.*'",
		Effect:  native.Destroys,
	})
	create.Flags().BoolVar(&t.reverse, "reverse", false, "reuse the local topics that the source once mirrored from this cluster")
	t.timeoutFlag(create, "local transactions to end when reversing")

	update := t.command(t.update, native.Spec{
		Use: "update NAME", Short: "Change a mirror's filters or throttle",
		Long:    "Replaces the settings that you give, and keeps the others. An empty value clears a list.",
		Example: "brolga mirror update old --throttle 50MiB",
		Effect:  native.Destroys,
	})

	for _, cmd := range []*cobra.Command{create, update} {
		flags := cmd.Flags()
		flags.StringArrayVar(&t.settings.Topics, "topics", nil, "copy the topics whose whole name matches these comma-separated `regexes`")
		flags.StringArrayVar(&t.settings.ExcludeTopics, "exclude-topics", nil, "omit the topics that match these comma-separated `regexes`")
		flags.StringArrayVar(&t.settings.Groups, "groups", nil, "copy the offsets of the groups that match these comma-separated `regexes`")
		flags.StringArrayVar(&t.settings.ExcludeGroups, "exclude-groups", nil, "omit the groups that match these comma-separated `regexes`")
		flags.StringVar(&t.throttle, "throttle", "", "`bytes` per second for the whole mirror, such as 50MiB, or none")
		flags.StringArrayVar(&t.configs, "config", nil, "local `key=value` for new topics, such as remote.storage.enable=true; repeatable")
		flags.Int16Var(&t.replicas, "replication-factor", 0, "`replicas` of new topics; 0 derives the number from the source")
		cmd.Flag("yes").Usage = "proceed without asking if there is a warning about who can read the copies"
		// An explicit 0 must be told apart from an absent flag, which leaves the setting nil.
		cmd.PreRun = func(*cobra.Command, []string) {
			if flags.Changed("replication-factor") {
				t.settings.ReplicationFactor = &t.replicas
			}
		}
	}

	return []*cobra.Command{create, update, t.command(t.delete, native.Spec{
		Use: "delete NAME", Short: "Delete a mirror whose topics have stopped",
		Long:    "Deletes a mirror, but no records. Its topics must have stopped or been deleted.",
		Example: "brolga mirror delete old --dry-run",
		Effect:  native.Destroys,
	})}
}

// operatingCommands returns the subcommands that show and control an existing mirror.
func (t *tool) operatingCommands() []*cobra.Command {
	list := t.command(t.list, native.Spec{
		Use: "list", Short: "List the mirrors",
		Long:    "Lists the mirrors with their state and lag.",
		Example: "brolga mirror list",
	})

	status := t.command(t.status, native.Spec{
		Use: "status NAME", Short: "Show a mirror's progress",
		Long:    "Shows the state and lag of each topic, the age of the group offsets, and what would delay a promotion.",
		Example: "brolga mirror status old --partitions",
	})
	status.Flags().BoolVar(&t.partitions, "partitions", false, "also show each partition")

	pause := t.command(t.operationRunner(adminapi.MirrorPauseOperation, "Paused", "pause"), native.Spec{
		Use: "pause NAME", Short: "Pause a mirror or some of its topics",
		Long:    "Stops copying until resume. The topics stay read-only, and no longer delay the group offsets of other topics.",
		Example: "brolga mirror pause old --topics orders",
		Effect:  native.Changes,
	})

	resume := t.command(t.operationRunner(adminapi.MirrorResumeOperation, "Resumed", "resume"), native.Spec{
		Use: "resume NAME", Short: "Resume a mirror or some of its topics",
		Long: "Continues copying after pause. A topic that was promoted or failed over, and then deleted, is copied again\n" +
			"if --topics is exactly its name.",
		Example: "brolga mirror resume old",
		Effect:  native.Changes,
	})

	syncGroup := t.command(t.syncGroup, native.Spec{
		Use: "sync-group NAME GROUP", Short: "Copy the final offsets of a stopped group",
		Long: "Returns once the destination has the group's final offsets and its configs. Stop its consumers first.\n" +
			"A share group gets only its start offsets, so later records may be delivered again.",
		Example: "brolga mirror sync-group old billing",
		Effect:  native.Changes,
	})
	t.timeoutFlag(syncGroup, "the offsets")

	promote := t.command(t.promote, native.Spec{
		Use: "promote NAME", Short: "Make topics writable without losing records",
		Long: "Shows each topic with its last write and its groups, and asks. It then waits until the source is idle and\n" +
			"everything has been copied, and makes the topics writable, which cannot be undone. Otherwise it names the\n" +
			"obstacle. Stop the topics' producers and consumers in the source first.",
		Example: "brolga mirror promote old --topics orders --group billing --source admin.properties",
		Effect:  native.Destroys,
	})
	promote.Flags().StringSliceVar(&t.groups, "group", nil, "also store these comma-separated `groups`' offsets for topics that stay mirrored")
	promote.Flags().StringVar(&t.sourceFile, "source", "", "find writers, and names hidden from the mirror, with this administrator's `file`")
	native.CompleteFlag(t.env, promote, "group", native.Groups)
	native.CompleteFlag(t.env, promote, "source", native.Files)
	t.timeoutFlag(promote, "obstacles to disappear")

	failover := t.command(t.failover, native.Spec{
		Use: "failover NAME", Short: "Make topics writable without the source",
		Long:    "Makes the topics writable in any state, without contacting the source.\n" + failoverRisks,
		Example: "brolga mirror failover old --dry-run",
		Effect:  native.Destroys,
	})
	t.timeoutFlag(failover, "the partitions to become writable")

	t.topicsFlag(status, pause, resume, promote, failover)
	return []*cobra.Command{list, status, pause, resume, syncGroup, promote, failover}
}

// clientCommands returns the subcommands that are Kafka clients of both clusters.
func (t *tool) clientCommands() []*cobra.Command {
	assess := t.command(t.assess, native.Spec{
		Use: "assess FILE", Short: "Report what would block a migration",
		Long: "Reads the source and reports its size and problems, with remedies. If you select a destination, it also checks\n" +
			"that, and compares settings and permissions. It changes nothing, and exits with 1 if it finds a blocker.",
		Example: "brolga mirror assess source.properties",
	})

	verify := t.command(t.verify, native.Spec{
		Use: "verify FILE", Short: "Compare the copy with its source",
		Long: "Compares records up to the current end offsets, configs, group offsets, ACLs and roles. Producers may keep running.\n" +
			"It exits with 1 if it finds a difference, and with 2 if the comparison is incomplete.",
		Example:     "brolga mirror verify source.properties --topics orders",
		FailureCode: exitIncomplete, // a failure must not be mistaken for a difference
	})
	verify.Flags().BoolVar(&t.skipACLs, "skip-acls", false, "do not compare ACLs, roles and authorizer settings")
	verify.Flags().BoolVar(&t.acceptDeleted, "accept-deleted", false, "pass unverified topics whose oldest records the source has deleted")
	t.timeoutFlag(verify, "the mirror to catch up")

	copyAccess := t.command(t.copyAccess, native.Spec{
		Use: "copy-access FILE", Short: "Copy ACLs and quotas from the source",
		Long: "Shows the ACLs and quotas that the destination lacks, and creates them once you confirm. It omits cluster ACLs.\n" +
			"Do not run it unattended: whoever controls the source's ACLs would control the destination's.",
		Example: "brolga mirror copy-access source.properties --dry-run",
		Effect:  native.Destroys,
	})
	copyAccess.Flags().BoolVar(&t.prune, "prune", false, "also delete the ACLs and quotas that only the destination has")

	copyBack := t.command(t.copyBack, native.Spec{
		Use: "copy-back FILE", Short: "Copy new records of promoted topics back to the source",
		Long: "Produces the records that were committed since the promotion to the source, and translates group offsets.\n" +
			"Stop the applications first. --topics is required. If the command is interrupted, run it again.",
		Example: "brolga mirror copy-back source.properties --topics orders --dry-run",
		Effect:  native.Destroys,
	})
	copyBack.Flag("yes").Usage = "proceed without asking if the destination has deleted some of the new records"

	t.topicsFlag(assess, verify, copyBack)
	return []*cobra.Command{assess, verify, copyAccess, copyBack}
}

// command returns a subcommand that takes the arguments named in spec.Use, and connects to the clusters before it runs.
func (t *tool) command(run func(args []string) error, spec native.Spec) *cobra.Command {
	words := strings.Fields(spec.Use)
	for _, argument := range words[1:] {
		names := map[string]native.Names{"NAME": native.Mirrors, "GROUP": native.Groups, "FILE": native.Files}
		spec.Complete = append(spec.Complete, names[argument])
	}
	if len(words) > 1 {
		spec.Args = cobra.ExactArgs(len(words) - 1)
	}

	spec.Connect = native.Cluster
	spec.Run = func(c *native.Call, args []string) error {
		t.cli, t.env = c, c.Env
		if t.timeout < 0 {
			return native.Usagef("Use a --timeout that is not negative.")
		}
		t.topics = config.SplitPatterns(t.topics...)

		if words[0] != "assess" || !c.Defaulted { // a source can be assessed before the destination exists
			if err := t.connectToDestination(); err != nil {
				return err
			}
		}
		if slices.Contains(words, "FILE") {
			if err := t.connectToSource(args[0]); err != nil {
				return err
			}
			defer t.source.conn.Close()
		}

		return run(args)
	}
	return native.New(t.env, spec)
}

func (t *tool) topicsFlag(commands ...*cobra.Command) {
	for _, cmd := range commands {
		cmd.Flags().StringArrayVar(&t.topics, "topics", nil, "select the topics whose whole name matches these comma-separated `regexes`")
		native.CompleteFlag(t.env, cmd, "topics", native.Topics)
	}
}

func (t *tool) timeoutFlag(cmd *cobra.Command, awaited string) {
	cmd.Flags().DurationVar(&t.timeout, "timeout", time.Minute, "how long to wait for "+awaited)
}

func (t *tool) connectToDestination() error {
	view, err := t.cli.Open()
	if err != nil {
		return err
	}

	t.view = view
	view.Timeout = t.cli.Timeout // by default, it outlasts the failure of a broker
	t.destination, err = newCluster("destination", view.Client, view.Props)
	return err
}

// connectToSource sets t.source. It rejects a source that has the destination's cluster ID.
func (t *tool) connectToSource(file string) (err error) {
	t.source, err = openSource(t.env, file)
	if err == nil && t.destination != nil && t.source.id == t.destination.id {
		t.source.conn.Close()
		return fmt.Errorf("%s and --bootstrap-server lead to the same cluster ID, %s. Check that the file describes the source, "+
			"and that the destination has an ID of its own.", file, t.source.id)
	}
	return err
}

// filter selects the names that match every expression in required and none in excluded.
type filter struct {
	required, excluded []*regexp.Regexp
	err                error // the first invalid expression
}

// compile returns an expression that matches a whole name if any of the alternatives does.
func (f *filter) compile(alternatives []string) *regexp.Regexp {
	compiled, err := regexp.Compile("^(?:(?:" + strings.Join(alternatives, ")|(?:") + "))$")
	if err != nil && f.err == nil {
		f.err = fmt.Errorf("Invalid regular expression in %q: %w", alternatives, err)
	}
	return compiled
}

func (f *filter) require(alternatives []string) *filter {
	f.required = append(f.required, f.compile(alternatives))
	return f
}

func (f *filter) exclude(alternatives []string) *filter {
	f.excluded = append(f.excluded, f.compile(alternatives))
	return f
}

// permit requires the list under a key of the source's file, if it is a mirror's connection file.
func (f *filter) permit(source *cluster, key string) *filter {
	if list, ok := source.props[key]; ok {
		f.require(config.SplitPatterns(list))
	}
	return f
}

// matches may be called only if f.err is nil.
func (f *filter) matches(name string) bool {
	return !slices.ContainsFunc(f.required, func(r *regexp.Regexp) bool { return !r.MatchString(name) }) &&
		!slices.ContainsFunc(f.excluded, func(r *regexp.Regexp) bool { return r.MatchString(name) })
}

// selectedTopics returns a new filter for --topics.
func (t *tool) selectedTopics() *filter {
	if len(t.topics) == 0 {
		return &filter{}
	}
	return new(filter).require(t.topics)
}

// unmatchedTopics returns the expressions of --topics that match none of the topics.
func (t *tool) unmatchedTopics(topics []string) []string {
	return where(t.topics, func(expr string) bool {
		f := new(filter).require([]string{expr})
		return f.err != nil || !slices.ContainsFunc(topics, f.matches)
	})
}

// permittedGroups returns a new filter for the groups of the source that a mirror may copy.
func (t *tool) permittedGroups() *filter {
	return new(filter).permit(t.source, adminapi.MirrorGroupsKey).exclude([]string{adminapi.CopyBackGroupPrefix + ".*"})
}

// matchingTopics returns the matching topics that are not internal, sorted by name.
func (f *filter) matchingTopics(all kadm.TopicDetails) []kadm.TopicDetail {
	return where(all.Sorted(), func(d kadm.TopicDetail) bool {
		return !d.IsInternal && !metadata.InternalTopic(d.Topic) && f.matches(d.Topic)
	})
}
