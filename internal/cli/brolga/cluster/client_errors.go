package cluster

import (
	"context"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brolga-io/brolga/internal/base/wording"
	"github.com/brolga-io/brolga/internal/cli/native"
	"github.com/brolga-io/brolga/internal/cli/process"
	"github.com/brolga-io/brolga/internal/client/manage"
	"github.com/brolga-io/brolga/internal/model/adminapi"
	"github.com/brolga-io/brolga/internal/model/auth"
)

// ClientErrorsCommand returns `brolga client-errors`.
func ClientErrorsCommand(env *process.Env) *cobra.Command {
	return native.New(env, native.Spec{
		Use: "client-errors", Short: "List the recent errors of clients, and what to change", Example: "brolga client-errors",
		Connect: native.Cluster, Run: listClientErrors,
	})
}

func listClientErrors(c *native.Call, _ []string) error {
	view, err := c.Open()
	if err != nil {
		return err
	}

	brokers := map[int32]kmsg.Requestor{}
	for _, id := range append(view.Cluster.IDs(), view.Fenced...) {
		brokers[id] = view.Broker(int(id))
	}

	collector := adminapi.ClientErrorCollector{Query: adminapi.ClientErrorsQuery{AllErrors: true, Controller: true}, Timeout: 5 * time.Second}
	all, err := collector.Collect(context.Background(), brokers)
	if err != nil {
		return err
	}
	for node, problem := range collector.Missing {
		c.Env.Errf("Warning: entries of %s are missing: %v\n", node, problem)
	}

	return c.Print(map[string]any{"errors": all, "complete": len(collector.Missing) == 0}, func() {
		if len(all) == 0 {
			c.Env.Outln("No recent client errors were reported.")
		}
		for _, entry := range all {
			printClientError(c.Env, entry)
		}
	})
}

// printClientError prints a block, because the advice is too long for a table.
func printClientError(env *process.Env, entry adminapi.ClientError) {
	line := func(label string, words ...string) {
		env.Outf("%-8s %s\n", label, strings.Join(words, " "))
	}
	at := func(ms int64) string { return time.UnixMilli(ms).Format(time.DateTime) }

	resource := "listener " + entry.ResourceName
	if entry.ResourceType != 0 {
		resource = manage.DescribeResource(auth.ResourceType(entry.ResourceType), entry.ResourceName, auth.Literal)
	}

	line("Error:", strings.TrimSuffix(entry.Error+", "+entry.PrintedAs, ", "), "on", resource)
	line("Client:", strings.TrimSpace(entry.ClientID+" "+entry.Principal), "from", entry.Host)
	line("Seen:", wording.Count(int(entry.Count), "time"), "from", at(entry.FirstMs), "to", at(entry.LastMs))
	if entry.Failing() {
		line("State:", "failing")
	}
	line("Cause:", entry.Advice)
	env.Outln("")
}
