package ops

import (
	"fmt"
	"text/tabwriter"
	"time"

	"github.com/brolga-io/brolga/internal/cli/inspect"
	"github.com/brolga-io/brolga/internal/cli/process"
)

// runCheck reports who can access the locally configured node or, with --bootstrap-server, each running broker. The
// exit code is 1 if any endpoint is exposed to other hosts.
func (a *secureArgs) runCheck(env *process.Env) error {
	nodes, err := a.nodes(env)
	if err != nil {
		return err
	}
	open := false
	for i, n := range nodes {
		if i > 0 {
			env.Outln("")
		}
		open = printAccess(env, &n) || open
	}
	if open {
		return &process.ExitError{Code: 1}
	}
	env.Outln("\nNo unprotected endpoints are exposed to other hosts.")
	return nil
}

func (a *secureArgs) nodes(env *process.Env) ([]inspect.NodeAccess, error) {
	if !a.connection.Given() {
		cfg, err := inspect.LoadLocal(env, &a.local)
		if err != nil {
			return nil, err
		}
		return []inspect.NodeAccess{inspect.NewLocalAccess(cfg)}, nil
	}
	t, err := a.connection.Open(env)
	if err != nil {
		return nil, err
	}
	defer t.Close()
	var all []inspect.NodeAccess
	for _, broker := range t.Cluster.Nodes {
		entries, err := t.BrokerConfigs(broker.ID)
		if err != nil {
			return nil, fmt.Errorf("Failed to describe the configuration of broker %d: %w", broker.ID, err)
		}
		values := map[string]string{}
		for _, e := range entries {
			if e.Value != nil {
				values[e.Name] = *e.Value
			} else if e.Name == inspect.AllowEveryoneKey {
				values[e.Name] = describeAllowEveryone(t, broker.ID)
			}
		}
		all = append(all, inspect.NewRemoteAccess(broker, values))
	}
	return all, nil
}

// describeAllowEveryone returns the value of allow.everyone.if.no.acl.found, which brolga discloses only when it is requested
// by name. It returns "unknown" for Kafka.
func describeAllowEveryone(t *inspect.ClusterView, broker int32) string {
	entries, _ := t.BrokerConfigs(broker, inspect.AllowEveryoneKey) // on error, the value is reported as unknown
	for _, e := range entries {
		if e.Name == inspect.AllowEveryoneKey && e.Value != nil {
			return *e.Value
		}
	}
	return "unknown"
}

// printAccess prints the report for a node and reports whether any endpoint is exposed to other hosts.
func printAccess(env *process.Env, n *inspect.NodeAccess) bool {
	env.Outln(n.About + "\n")
	all := n.Endpoints()
	table := tabwriter.NewWriter(env.Stdout, 0, 0, 3, ' ', 0)
	fmt.Fprintln(table, "LISTENER\tADDRESS\tENCRYPTED\tACCESS")
	for _, e := range all {
		encrypted := "no"
		if e.Encrypted {
			encrypted = "yes"
		}
		fmt.Fprintf(table, "%s\t%s\t%s\t%s\n", e.Name, e.Address, encrypted, e.Access)
	}
	_ = table.Flush() // the output is a buffer
	env.Outln("\n" + n.AuthorizationSummary())
	open := false
	for _, e := range all {
		if e.Open != "" {
			env.Outf("\nOPEN     %s: %s\n", e.Name, e.Open)
			open = true
		}
	}
	for _, e := range all {
		if problem := certificateWarning(n, e, env.Now()); problem != "" {
			env.Outf("\nWARNING  %s: %s\n", e.Name, problem)
		}
	}
	return open
}

// certificateWarning returns a warning if an endpoint's certificate is unusable or expires within 30 days, and ""
// otherwise.
func certificateWarning(n *inspect.NodeAccess, e inspect.Endpoint, now time.Time) string {
	if !e.Encrypted || e.Foreign {
		return ""
	}
	c, err := n.Certificate(e.Name, e.HostPort)
	const soon = 30 * 24 * time.Hour
	switch {
	case err != nil:
		return "the certificate is unusable: " + err.Error()
	case c != nil && c.NotAfter.Sub(now) < soon:
		return "the certificate expires on " + c.NotAfter.Format(time.DateOnly) + "; if `brolga secure` generated it, run that command " +
			"again to renew it"
	}
	return ""
}
