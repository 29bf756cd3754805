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
	t, err := c.Open()
	if err != nil {
		return err
	}

	brokers := map[int32]kmsg.Requestor{}
	for _, id := range append(t.Cluster.IDs(), t.Fenced...) {
		brokers[id] = t.Broker(int(id))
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
		for _, d := range all {
			printClientError(c.Env, d)
		}
	})
}

// printClientError prints a block, because the advice is too long for a table.
func printClientError(env *process.Env, d adminapi.ClientError) {
	line := func(label string, words ...string) {
		env.Outf("%-8s %s\n", label, native.Escape(strings.Join(words, " ")))
	}
	at := func(ms int64) string { return time.UnixMilli(ms).Format(time.DateTime) }

	resource := "listener " + d.ResourceName
	if d.ResourceType != 0 {
		resource = manage.DescribeResource(auth.ResourceType(d.ResourceType), d.ResourceName, auth.Literal)
	}

	line("Error:", strings.TrimSuffix(d.Error+", "+d.PrintedAs, ", "), "on", resource)
	line("Client:", strings.TrimSpace(d.ClientID+" "+d.Principal), "from", d.Host)
	line("Seen:", wording.Count(int(d.Count), "time"), "from", at(d.FirstMs), "to", at(d.LastMs))
	if d.Failing() {
		line("State:", "failing")
	}
	line("Cause:", d.Advice)
	env.Outln("")
}
