package mirror

import (
	"context"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"github.com/twmb/franz-go/pkg/kadm"

	"github.com/brolga-io/brolga/internal/adminapi"
	"github.com/brolga-io/brolga/internal/cli/admin"
	"github.com/brolga-io/brolga/internal/cli/inspect"
	"github.com/brolga-io/brolga/internal/cli/process"
	"github.com/brolga-io/brolga/internal/config"
	"github.com/brolga-io/brolga/internal/metadata"
)

// tool holds the options and connections of one command.
type tool struct {
	env                 *process.Env
	connection          inspect.ConnectionArgs
	view                *inspect.ClusterView // of the destination
	source, destination *cluster

	topics   []string
	settings adminapi.MirrorSettings
	configs  []string
	throttle string
	replicas int16
	timeout  time.Duration

	json, dryRun, yes, prune, reverse, partitions, skipACLs, acceptDeleted bool
}

const dryRunText = "This was a dry run; nothing was changed."

// Run runs `brolga mirror`.
func Run(env *process.Env, args []string) int {
	t := &tool{env: env}
	defer t.close()
	cmd := &cobra.Command{Use: "mirror", Args: cobra.NoArgs,
		Long: "Copies topics and group offsets from Kafka or another brolga cluster, the source, and keeps their offsets.\n" +
			"--bootstrap-server always names the destination. A FILE is a Kafka client configuration for the source.",
		RunE: func(cmd *cobra.Command, _ []string) error {
			_ = cmd.Help() // it only fails if the output does
			return &process.ExitError{Code: 1}
		}}
	cmd.AddCommand(slices.Concat(t.definingCommands(), t.operatingCommands(), t.clientCommands())...)
	return admin.RunCommand(env, cmd, args)
}

func (t *tool) definingCommands() []*cobra.Command {
	create := t.changing("create NAME", "start mirroring a cluster",
		"Starts a mirror. Every broker must have NAME.properties in its mirror.config.dir. Matching topics, including\n"+
			"future ones, appear read-only. By default, it copies all topics and groups that the file permits.", t.create)
	create.Flags().BoolVar(&t.reverse, "reverse", false, "reuse the local topics that the source once mirrored from this cluster")
	t.timeoutFlag(create, "local transactions to end when reversing")
	update := t.changing("update NAME", "change a mirror's filters or throttle",
		"Replaces the settings that you give, and keeps the others. An empty value clears a list.", t.update)
	for _, cmd := range []*cobra.Command{create, update} {
		f := cmd.Flags()
		f.StringArrayVar(&t.settings.Topics, "topics", nil, "copy the topics whose whole name matches this `regex`; repeatable")
		f.StringArrayVar(&t.settings.ExcludeTopics, "exclude-topics", nil, "omit the topics that match this `regex`; repeatable")
		f.StringArrayVar(&t.settings.Groups, "groups", nil, "copy the offsets of the groups that match this `regex`; repeatable")
		f.StringArrayVar(&t.settings.ExcludeGroups, "exclude-groups", nil, "omit the groups that match this `regex`; repeatable")
		f.StringVar(&t.throttle, "throttle", "", "`bytes` per second for the whole mirror, such as 50MiB, or none")
		f.StringArrayVar(&t.configs, "config", nil, "local `key=value` for new topics, such as remote.storage.enable=true; repeatable")
		f.Int16Var(&t.replicas, "replication-factor", 0, "`replicas` of new topics; 0 derives the number from the source")
		t.yesFlag(cmd)
		cmd.PreRun = func(*cobra.Command, []string) {
			if f.Changed("replication-factor") {
				t.settings.ReplicationFactor = &t.replicas
			}
		}
	}
	return []*cobra.Command{create, update, t.changing("delete NAME", "delete a mirror whose topics have stopped",
		"Deletes a mirror, but no records. First promote, fail over or delete its topics.",
		t.simple(adminapi.MirrorDeleteOperation, "Deleted", "delete"))}
}

func (t *tool) operatingCommands() []*cobra.Command {
	list := t.command("list", "list the mirrors", "Lists the mirrors with their state and lag.", t.list)
	status := t.command("status NAME", "show a mirror's progress",
		"Shows the state and lag of each topic, the age of the group offsets, and what would delay a promotion.", t.status)
	status.Flags().BoolVar(&t.partitions, "partitions", false, "also show each partition")
	pause := t.changing("pause NAME", "pause a mirror or some of its topics",
		"Stops copying until resume. The topics stay read-only, and no longer delay the group offsets of other topics.",
		t.simple(adminapi.MirrorPauseOperation, "Paused", "pause"))
	resume := t.changing("resume NAME", "resume a mirror or some of its topics", "Continues copying after pause.",
		t.simple(adminapi.MirrorResumeOperation, "Resumed", "resume"))
	syncGroup := t.changing("sync-group NAME GROUP", "copy the final offsets of a stopped group",
		"Returns once the destination has the group's final offsets. Stop its consumers first.", t.syncGroup)
	t.timeoutFlag(syncGroup, "the offsets")
	promote := t.changing("promote NAME", "make topics writable without losing records",
		"Waits until the source is idle and everything has been copied, and then makes the topics writable. Otherwise it\n"+
			"names the obstacle and changes nothing. Stop the topics' producers and consumers in the source first.", t.promote)
	t.timeoutFlag(promote, "obstacles to disappear")
	failover := t.changing("failover NAME", "make topics writable without the source",
		"Makes the topics writable in any state, without contacting the source.\n"+failoverRisks, t.failover)
	t.timeoutFlag(failover, "the partitions to become writable")
	t.yesFlag(failover)
	t.topicsFlag(status, pause, resume, promote, failover)
	return []*cobra.Command{list, status, pause, resume, syncGroup, promote, failover}
}

func (t *tool) clientCommands() []*cobra.Command {
	assess := t.command("assess FILE", "report what would block a migration",
		"Reads the source and reports its size and problems, with remedies. With --bootstrap-server, it also checks the\n"+
			"destination. It changes nothing, and exits with 1 if it finds a blocker.", t.assess)
	verify := t.command("verify FILE", "compare the copy with its source",
		"Compares records up to the current end offsets, configs, group offsets and ACLs. Producers may keep running.\n"+
			"It exits with 1 if it finds a difference, and with 2 if the comparison is incomplete.", t.verify)
	verify.Flags().BoolVar(&t.skipACLs, "skip-acls", false, "do not compare ACLs")
	verify.Flags().BoolVar(&t.acceptDeleted, "accept-deleted", false, "pass unverified topics whose oldest records the source has deleted")
	t.timeoutFlag(verify, "the mirror to catch up")
	run := verify.RunE
	verify.RunE = func(cmd *cobra.Command, args []string) error { return t.asIncomplete(run(cmd, args)) }
	verify.SetFlagErrorFunc(func(_ *cobra.Command, err error) error { return t.asIncomplete(err) })
	copyAccess := t.changing("copy-access FILE", "copy ACLs and quotas from the source",
		"Shows the ACLs and quotas that the destination lacks, and creates them once you confirm. It omits cluster ACLs.\n"+
			"Do not run it unattended: whoever controls the source's ACLs would control the destination's.", t.copyAccess)
	copyAccess.Flags().BoolVar(&t.prune, "prune", false, "also delete the ACLs and quotas that only the destination has")
	t.yesFlag(copyAccess)
	copyBack := t.changing("copy-back FILE", "copy new records of promoted topics back to the source",
		"Produces the records that were committed since the promotion to the source, and translates group offsets.\n"+
			"Stop the applications first. --topics is required. If the command is interrupted, run it again.", t.copyBack)
	copyBack.Flags().BoolVarP(&t.yes, "yes", "y", false, "proceed without asking if the destination has deleted some of the new records")
	t.topicsFlag(assess, verify, copyBack)
	return []*cobra.Command{assess, verify, copyAccess, copyBack}
}

// command returns a subcommand that takes the arguments named in use, and connects to the clusters before it runs.
func (t *tool) command(use, short, about string, run func(args []string) error) *cobra.Command {
	cmd := &cobra.Command{Use: use, Short: short, Long: about, DisableFlagsInUseLine: true}
	cmd.RunE = func(_ *cobra.Command, args []string) error {
		switch {
		case len(args) != strings.Count(use, " "):
			return fmt.Errorf("Usage: brolga mirror %s [options]. Quote regular expressions, and see --help for the options.", use)
		case !t.connection.Given() && cmd.Name() != "assess":
			return errors.New("--bootstrap-server is required and names the destination, for example --bootstrap-server localhost:9092")
		case t.timeout < 0:
			return errors.New("--timeout must not be negative.")
		}
		err := t.connectToDestination()
		if err == nil && strings.HasSuffix(use, " FILE") {
			err = t.connectToSource(args[0])
		}
		if err != nil {
			return err
		}
		return run(args)
	}
	cmd.Flags().SortFlags = false
	t.connection.Register(cmd)
	cmd.Flags().BoolVar(&t.json, "json", false, "print the result as JSON")
	return cmd
}

// changing is command with --dry-run.
func (t *tool) changing(use, short, about string, run func(args []string) error) *cobra.Command {
	cmd := t.command(use, short, about, run)
	cmd.Flags().BoolVar(&t.dryRun, "dry-run", false, "show what would happen, and change nothing")
	return cmd
}

func (t *tool) topicsFlag(commands ...*cobra.Command) {
	for _, cmd := range commands {
		cmd.Flags().StringArrayVar(&t.topics, "topics", nil, "select the topics whose whole name matches this `regex`; repeatable")
	}
}

func (t *tool) timeoutFlag(cmd *cobra.Command, awaited string) {
	cmd.Flags().DurationVar(&t.timeout, "timeout", time.Minute, "how long to wait for "+awaited)
}

func (t *tool) yesFlag(cmd *cobra.Command) {
	cmd.Flags().BoolVarP(&t.yes, "yes", "y", false, "proceed without asking")
}

func (t *tool) confirm(question string) error {
	return admin.Confirm(context.Background(), t.env, t.yes, question)
}

func (t *tool) connectToDestination() error {
	if !t.connection.Given() {
		return nil
	}
	view, err := t.connection.Open(t.env, adminapi.ClientOptions()...)
	if err != nil {
		return err
	}
	t.view = view
	view.Timeout = max(view.Timeout, 30*time.Second) // outlasts the failure of a broker
	t.destination, err = newCluster("destination", view.Client, view.Props)
	return err
}

func (t *tool) connectToSource(file string) (err error) {
	t.source, err = openSource(t.env, file)
	if err == nil && t.destination != nil && t.source.id == t.destination.id {
		return fmt.Errorf("%s and --bootstrap-server lead to the same cluster ID, %s. The file must describe the source, "+
			"and the destination needs an ID of its own.", file, t.source.id)
	}
	return err
}

func (t *tool) close() {
	for _, c := range []*cluster{t.source, t.destination} {
		if c != nil {
			c.conn.Close()
		}
	}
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
		f.require(config.SplitList(list))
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
