package table

import (
	"errors"
	"fmt"
	"time"

	"github.com/spf13/cobra"
	"github.com/twmb/franz-go/pkg/kadm"

	"github.com/brolga-io/brolga/internal/base/sched"
	"github.com/brolga-io/brolga/internal/base/wording"
	"github.com/brolga-io/brolga/internal/cli/native"
	"github.com/brolga-io/brolga/internal/cli/native/action"
	"github.com/brolga-io/brolga/internal/cli/process"
	"github.com/brolga-io/brolga/internal/client/manage"
	"github.com/brolga-io/brolga/internal/model/adminapi"
)

const enableKey = "table.enable"

// isEnabled reports whether the brokers have a table that has not been stopped. t may be nil.
func isEnabled(t *adminapi.Table) bool {
	return t != nil && t.State != adminapi.TableStopped && t.State != stateUnknown
}

// await returns a table's description once it satisfies a condition, or after the command's timeout.
func await(c action.Call, topic string, done func(*adminapi.Table) bool) (manage.TableDescription, error) {
	deadline := time.Now().Add(c.TimeoutOr(20 * time.Second))
	backoff := sched.Backoff{Min: 50 * time.Millisecond, Max: time.Second}
	for {
		d, err := manage.DescribeTable(c.Context(), c.Cluster.Kafka(), topic)
		if err != nil || done(d.Table) || time.Now().After(deadline) {
			return d, err
		}
		if err := sched.Sleep(c.Context(), backoff.Next()); err != nil {
			return d, err
		}
	}
}

func createCommand(env *process.Env) *cobra.Command {
	return topicCommand(env, native.Spec{
		Use: "create TOPIC", Short: "Copy a topic to a table, or resume a stopped table", Effect: native.Changes,
		Long: "Copy a topic's existing and future records to an Apache Iceberg table, by setting table.enable. Wait up to 20 seconds " +
			"for the existing records.\n\nAnyone with access to the table's files can read them, regardless of the topic's ACLs.",
		Example: "brolga table create orders",
	}, create)
}

func create(c action.Call, topic string) error {
	described, err := manage.DescribeTable(c.Context(), c.Cluster.Kafka(), topic)
	if err != nil {
		return err
	}
	if described.Refusal != "" {
		return errors.New(described.Refusal)
	}

	change := &action.Change{DryRun: c.DryRun, Changed: !isEnabled(described.Table)}
	c.Cluster.DryRun = c.DryRun
	if _, err := c.Cluster.ChangeTopicConfigs(topic, manage.ConfigChange{Set: map[string]string{enableKey: "true"}}); err != nil {
		return err
	}
	if c.DryRun {
		change.Say("Topic " + topic + " will be copied to a table in " + described.Settings.Configs["tables.url"] + ".")
		return c.Report(change)
	}

	described, err = await(c, topic, func(t *adminapi.Table) bool {
		return t != nil && (t.State == adminapi.TableCurrent || t.State == adminapi.TableBlocked)
	})
	switch t := described.Table; {
	case err != nil:
		return fmt.Errorf("the table is enabled, but its status is unknown: %w", err)
	case t != nil && t.Problem != "":
		return errors.New("the table is enabled, but records are not being copied: " + t.Problem)
	case t != nil && t.State == adminapi.TableCurrent:
		change.Say(fmt.Sprintf("Table %s has %s. New records are added automatically.", topic, wording.Count(int(t.Rows), "row")))
	default:
		change.Say("Table " + topic + " is still being filled. Follow its progress with brolga table list.")
	}

	change.Warnings = described.Warnings()
	if t := described.Table; t != nil && t.ErrorRows > 0 {
		change.Warnings = append(change.Warnings,
			wording.Count(int(t.ErrorRows), "record")+" could not be converted; see the column kafka_error.")
	}

	queries := described.Queries()
	change.Add(description{described.Table, queries, described.Views()})
	if err = c.Report(change); err == nil && !c.JSON && len(queries) > 0 {
		printQuery(c, queries[0])
	}
	return err
}

func stopCommand(env *process.Env) *cobra.Command {
	return topicCommand(env, native.Spec{
		Use: "stop TOPIC", Short: "Stop adding records to a table, and keep its rows", Effect: native.Changes,
		Long: "Stop adding records to a table, by removing table.enable. It can still be queried, and brolga table create resumes it. " +
			"Records that expire in the meantime will be missing.",
		Example: "brolga table stop orders",
	}, stop)
}

func stop(c action.Call, topic string) error {
	described, err := manage.DescribeTable(c.Context(), c.Cluster.Kafka(), topic)
	if err != nil {
		return err
	}
	if !isEnabled(described.Table) {
		return c.Report(&action.Change{DryRun: c.DryRun, Message: "The brokers are not copying " + topic + " to a table."})
	}

	c.Cluster.DryRun = c.DryRun
	if err := disable(c, topic); err != nil {
		return err
	}
	message := fmt.Sprintf("Table %s %s stopped, and keeps its rows.", topic, action.Tense(c.DryRun, "will be", "was"))
	return c.Report(&action.Change{DryRun: c.DryRun, Changed: true, Message: message})
}

// disable removes table.enable, and waits until the table's writer knows.
func disable(c action.Call, topic string) error {
	_, err := c.Cluster.ChangeTopicConfigs(topic, manage.ConfigChange{Unset: []string{enableKey}})
	if err != nil || c.Cluster.DryRun {
		return err
	}

	d, err := await(c, topic, func(t *adminapi.Table) bool { return !isEnabled(t) })
	if err == nil && isEnabled(d.Table) {
		return errors.New("table.enable was removed, but the table's broker has not noticed yet; try again")
	}
	return err
}

// forgetOffsets removes a deleted table from the lag views. If that fails, for example for lack of permission, the offsets expire.
func forgetOffsets(c action.Call, topic string) {
	ctx, cancel := c.RequestContext()
	defer cancel()
	admin := kadm.NewClient(c.Cluster.Kafka())
	if details, err := admin.ListTopics(ctx, topic); err == nil {
		_, _ = admin.DeleteOffsets(ctx, adminapi.TableGroup, details.TopicsSet())
	}
}
