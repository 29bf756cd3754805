package table

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"os"
	"regexp"
	"strconv"
	"strings"
	"syscall"

	"github.com/spf13/cobra"
	"github.com/twmb/franz-go/pkg/kadm"

	"github.com/brolga-io/brolga/internal/base/textfile"
	"github.com/brolga-io/brolga/internal/base/wording"
	"github.com/brolga-io/brolga/internal/cli/native"
	"github.com/brolga-io/brolga/internal/cli/native/action"
	"github.com/brolga-io/brolga/internal/cli/native/flagtype"
	"github.com/brolga-io/brolga/internal/cli/process"
	"github.com/brolga-io/brolga/internal/client/manage"
	"github.com/brolga-io/brolga/internal/model/adminapi"
	"github.com/brolga-io/brolga/internal/model/config"
	"github.com/brolga-io/brolga/internal/service/tables"
	"github.com/brolga-io/brolga/internal/service/tables/iceberg"
)

// stateUnknown is the state of a standalone writer's table, which only that writer's log and metrics report.
const stateUnknown adminapi.TableState = "unknown"

const credentialsHelp = "\n\nThe command accesses the store itself, with the credentials in your environment or in --config."

func withConfigFlag(cmd *cobra.Command) *cobra.Command {
	cmd.Flags().String("config", "", "properties `file` of a broker or a standalone writer, or one with only credentials")
	return cmd
}

// locate describes a table, and returns the settings with which to open it. It is the brokers' table unless --config names another.
func locate(c action.Call, topic string) (described manage.TableDescription, settings map[string]string, err error) {
	described, err = manage.DescribeTable(c.Context(), c.Cluster.Kafka(), topic)
	file, _ := c.Cmd.Flags().GetString("config")
	if file == "" || (err != nil && !adminapi.IsUnsupported(err)) {
		return described, described.Settings.Configs, err
	}

	own, err := readSettings(file)
	if err != nil {
		return described, nil, fmt.Errorf("failed to read %s: %w", file, err)
	}
	servers := own["bootstrap.servers"]
	otherCluster := servers != "" && servers != native.DefaultServer && servers != c.Target.Servers
	if c.Defaulted && otherCluster {
		return described, nil, native.Usagef("%s is for the cluster at %s; select it with --bootstrap-server or --profile", file, servers)
	}

	// A file that names no store (such as one with only credentials) is merged into the brokers' settings, and takes precedence.
	if own["tables.url"] == "" {
		settings = map[string]string{}
		maps.Copy(settings, described.Settings.Configs)
		maps.Copy(settings, own)
		own = settings
	}
	own["tables.namespace"] = tables.Namespace(own)
	if identify(own) == identify(described.Settings.Configs) {
		return described, own, nil
	}

	// The file names another table than the brokers', so it is described from its store.
	described = manage.TableDescription{}
	described.Settings = adminapi.TableSettings{Configs: own, CatalogURL: own["tables.catalog.url"]}
	warehouse, err := tables.OpenSettings(own)
	if err != nil {
		return described, nil, err
	}
	if contents, err := warehouse.Describe(c.Context(), topic); err == nil {
		contents.Retention = contents.Retention || cmp.Or(own["table.retention.ms"], "-1") != "-1"
		described.Table = &adminapi.Table{
			Topic: topic, TableContents: contents, TableProgress: adminapi.TableProgress{State: stateUnknown, Lag: -1},
		}
	} else if !errors.Is(err, iceberg.ErrNoTable) {
		described.StoreError = err.Error()
	}
	return described, own, nil
}

// readSettings ignores the other keys of a file, whose secrets the caller may be unable to resolve.
func readSettings(name string) (config.Properties, error) {
	props, err := config.ParseFile(name)
	if err != nil {
		return nil, err
	}
	wanted := regexp.MustCompile(`^(tables?\.|storage\.|config\.providers|bootstrap\.servers)`)
	maps.DeleteFunc(props, func(key, _ string) bool { return !wanted.MatchString(key) })
	return props.Resolve(config.Sources{Env: os.LookupEnv, File: textfile.Read})
}

// identify returns the settings that decide which table a name denotes.
func identify(settings map[string]string) [3]string {
	return [3]string{strings.TrimRight(settings["tables.url"], "/"), settings["tables.namespace"], settings["tables.catalog.url"]}
}

// openWarehouse returns the store of a table, after checking that this process sees the table that locate has described. The check
// is skipped if neither can read the table.
func openWarehouse(c action.Call, topic string) (described manage.TableDescription, _ *tables.Warehouse, _ error) {
	described, settings, err := locate(c, topic)
	if err != nil {
		return described, nil, err
	}
	url := settings["tables.url"]
	if url == "" {
		return described, nil, errors.New("the brokers have no tables.url; pass the properties of the table's writer with --config")
	}

	if info, err := os.Stat(strings.TrimPrefix(url, "file://") + "/" + tables.Namespace(settings)); err == nil && os.Geteuid() == 0 {
		if owner := info.Sys().(*syscall.Stat_t).Uid; owner != 0 {
			return described, nil, fmt.Errorf("the writer could not read files that root creates in %s; use sudo -u '#%d'", url, owner)
		}
	}

	warehouse, err := tables.OpenSettings(settings)
	if err != nil {
		return described, nil, err
	}

	var known string
	if described.Table != nil {
		known = described.Table.UUID
	}
	contents, err := warehouse.Describe(c.Context(), topic)
	damaged := described.StoreError != "" && err != nil && !errors.Is(err, iceberg.ErrNoTable) // such a table can still be deleted
	if contents.UUID != known && !damaged {
		return described, nil, fmt.Errorf("failed to find the brokers' table in %s: %w. Run the command where that store is accessible, with "+
			"your credentials in the environment or in --config", url, cmp.Or(err, errors.New("the table there is another")))
	}
	return described, warehouse, nil
}

func resetCommand(env *process.Env) *cobra.Command {
	var to tables.ResetTarget
	var offsets map[string]int64
	cmd := withConfigFlag(topicCommand(env, native.Spec{
		Use: "reset TOPIC", Short: "Set the offsets from which a table continues", Effect: native.Destroys,
		Long: "Set the offsets from which a table continues, and acknowledge its gaps. No rows are removed. Use --to earliest after the " +
			"topic was re-created, and --to current after a gap, a lost table or a diverged log." + credentialsHelp,
		Example: "brolga table reset orders --to earliest\nbrolga table reset orders --to current --offset 0=1500",
	}, func(c action.Call, topic string) error { return reset(c, topic, to, offsets) }, action.AtLeastOne("to")))
	flagtype.ChoiceFlag(env, cmd, &to, "to", "where each partition continues", "earliest", "latest", "current")
	cmd.Flags().StringToInt64Var(&offsets, "offset", nil, "exception to --to, as `partition=offset`; can be repeated")
	return cmd
}

func reset(c action.Call, topic string, to tables.ResetTarget, given map[string]int64) error {
	offsets := map[int32]int64{}
	for text, offset := range given {
		partition, err := strconv.ParseInt(text, 10, 32)
		if err != nil {
			return native.Usagef("invalid partition %q in --offset", text)
		}
		offsets[int32(partition)] = offset
	}

	_, warehouse, err := openWarehouse(c, topic)
	if err != nil {
		return err
	}
	plan, err := warehouse.PlanReset(c.Context(), c.Cluster.Kafka(), topic, to, offsets)
	if err != nil {
		return err
	}

	return c.Execute("Reset table "+topic+"?", func(dryRun bool) (*action.Change, error) {
		change := &action.Change{DryRun: dryRun, Changed: true, Header: []string{"PARTITION", "BEFORE", "AFTER", "LOG START", "LOG END"}}
		change.Say(fmt.Sprintf("The offsets of table %s %s set.", topic, action.Tense(dryRun, "will be", "were")))
		change.Warnings = plan.Warnings()
		for _, p := range plan.Partitions {
			change.Add(p, p.Partition, p.From, p.To, p.Start, p.End)
		}

		if dryRun {
			return change, nil
		}
		if err := plan.Apply(c.Context()); err != nil {
			return nil, fmt.Errorf("the reset may not have taken effect: %w. Stop the table, and check its offsets with --dry-run", err)
		}
		return change, nil
	})
}

func deleteCommand(env *process.Env) *cobra.Command {
	var force bool
	cmd := withConfigFlag(topicCommand(env, native.Spec{
		Use: "delete TOPIC", Short: "Stop a table and delete its files", Effect: native.Destroys,
		Long: "Stop a table and delete its files. The topic and its records are kept, but the rows of expired records will not " +
			"return. A standalone writer creates the table again, unless you first remove the topic from its configuration." + credentialsHelp,
		Example: "brolga table delete orders",
	}, func(c action.Call, topic string) error { return remove(c, topic, force) }))
	cmd.Flags().BoolVar(&force, "force", false, "delete the table even if another cluster has written it")
	return cmd
}

func remove(c action.Call, topic string, force bool) error {
	described, warehouse, err := openWarehouse(c, topic)
	if err != nil {
		return err
	}

	what := "Any files of table " + topic // it is damaged, or an earlier deletion was interrupted
	if described.Table != nil && described.Table.UUID != "" {
		cluster, err := kadm.NewClient(c.Cluster.Kafka()).BrokerMetadata(c.Context())
		if err != nil {
			return err
		}
		if cluster.Cluster != described.Table.ClusterID && !force {
			return errors.New(adminapi.OtherClustersTable(topic, described.Table.ClusterID))
		}
		what = fmt.Sprintf("Table %s and its %s in %s", topic, wording.Count(int(described.Table.Rows), "row"), described.Table.Location)
	}

	return c.Execute("Delete table "+topic+"?", func(dryRun bool) (*action.Change, error) {
		change := &action.Change{DryRun: dryRun, Changed: true}
		change.Say(what + action.Tense(dryRun, " will be deleted.", " were deleted."))

		if isEnabled(described.Table) && !dryRun { // so that a deletion without permission does not stop the table
			if err := warehouse.Probe(c.Context()); err != nil {
				return nil, err
			}
		}
		if isEnabled(described.Table) {
			if err := disable(c, topic); err != nil {
				return nil, err
			}
		}

		if dryRun {
			change.Warnings = []string{"Rows whose records have left the topic cannot be copied again."}
			return change, nil
		}

		if err := warehouse.Delete(c.Context(), topic); errors.Is(err, iceberg.ErrNoTable) {
			return nil, errNoTable(topic)
		} else if err != nil {
			return nil, fmt.Errorf("the brokers have stopped the table, but it was not deleted completely: %w", err)
		}
		forgetOffsets(c, topic)
		return change, nil
	})
}
