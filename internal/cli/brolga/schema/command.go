package schema

import (
	"context"
	"net/http/httptrace"

	"github.com/spf13/cobra"

	"github.com/brolga-io/brolga/internal/cli/connection"
	"github.com/brolga-io/brolga/internal/cli/native"
	"github.com/brolga-io/brolga/internal/cli/process"
	"github.com/brolga-io/brolga/internal/client/schema/schemaclient"
)

// tool holds the state of one invocation.
type tool struct {
	env      *process.Env
	cli      *native.Call
	ctx      context.Context
	registry *schemaclient.Client
}

// Command returns `brolga schema`.
func Command(env *process.Env) *cobra.Command {
	t := &tool{env: env}
	return native.Family("schema", "List, register, check, export and import schemas", t.listCommand(), t.getCommand(), t.registerCommand(),
		t.checkCommand(), t.diffCommand(), t.deleteCommand(), t.exportCommand(), t.importCommand(), t.takeOverCommand())
}

// command returns a command that creates the registry client and then calls run.
func (t *tool) command(spec native.Spec, run func(args []string) error) *cobra.Command {
	spec.Connect, spec.ReportsOutages = native.ClusterAndRegistry, true
	spec.Run = func(c *native.Call, args []string) (err error) {
		t.cli, t.env, t.ctx = c, c.Env, context.Background()

		slow := t.env.WarnIfSlow("still waiting for the schema registry. It cannot respond while the cluster has no controller quorum " +
			"or its topic has no leader; run brolga doctor to check.")
		defer slow.Stop()
		if t.registry, err = c.Registry(); err != nil {
			return err
		}

		slow.Stop() // from now on, it runs only during a request
		t.ctx = httptrace.WithClientTrace(schemaclient.RequireCurrent(t.ctx), &httptrace.ClientTrace{
			GetConn:              func(string) { slow.Reset(process.SlowResponse) },
			GotFirstResponseByte: func() { slow.Stop() },
		})
		return connection.ExplainRegistryError(run(args))
	}
	return native.New(t.env, spec)
}
