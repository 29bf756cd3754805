package secure

import (
	"fmt"
	"strings"
	"time"

	"github.com/brolga-io/brolga/internal/cli/native"
	"github.com/brolga-io/brolga/internal/cli/nodeinfo"
	"github.com/brolga-io/brolga/internal/cli/process"
	"github.com/brolga-io/brolga/internal/model/exposure"
)

// accessReport is the output of `brolga secure --check`.
type accessReport struct {
	OK    bool         `json:"ok"` // no unprotected endpoint is exposed to other hosts
	Nodes []nodeReport `json:"nodes"`
}

type nodeReport struct {
	About         string              `json:"about"`
	Endpoints     []exposure.Endpoint `json:"endpoints"`
	Authorization string              `json:"authorization"`
	Warnings      []string            `json:"warnings,omitempty"`
}

// runCheck reports who can access the locally configured node or, with --bootstrap-server, each running broker. The
// exit code is 1 if an unprotected endpoint is exposed to other hosts.
func (a *secureArgs) runCheck(env *process.Env) error {
	nodes, err := a.nodes(env)
	if err != nil {
		return err
	}

	report := accessReport{OK: true}
	for _, n := range nodes {
		r := nodeReport{About: n.About, Endpoints: n.Endpoints(), Authorization: n.AuthorizationSummary()}
		for _, e := range r.Endpoints {
			report.OK = report.OK && e.Open == ""
			if problem := certificateWarning(&n, e, env.Now()); problem != "" {
				r.Warnings = append(r.Warnings, e.Name+": "+problem)
			}
		}
		report.Nodes = append(report.Nodes, r)
	}

	if a.cli.JSON {
		err = a.cli.Result(report)
	} else {
		report.print(env)
	}
	if !report.OK {
		return native.Exit(native.ExitFailure)
	}
	return err
}

// nodes returns the access settings of each running broker if a cluster is selected, and otherwise those of the local configuration.
func (a *secureArgs) nodes(env *process.Env) ([]nodeinfo.NodeAccess, error) {
	if !a.cli.Target.Given() {
		if len(a.cli.Target.Props) > 0 || a.cli.Target.CommandConfig != "" {
			return nil, native.Usagef("the connection flags require --bootstrap-server or --profile")
		}
		cfg, err := nodeinfo.LoadLocal(env, &a.local)
		if err != nil {
			return nil, err
		}
		return []nodeinfo.NodeAccess{nodeinfo.NewLocalAccess(cfg)}, nil
	}

	view, err := a.cli.Open()
	if err != nil {
		return nil, err
	}

	var all []nodeinfo.NodeAccess
	for _, broker := range view.Cluster.Nodes {
		entries, err := view.BrokerConfigs(broker.ID)
		if err != nil {
			return nil, fmt.Errorf("Failed to describe the configuration of broker %d: %w", broker.ID, err)
		}

		values := map[string]string{}
		for _, e := range entries {
			if e.Value != nil {
				values[e.Name] = *e.Value
			} else if e.Name == exposure.AllowEveryoneKey {
				values[e.Name] = describeAllowEveryone(view, broker.ID)
			}
		}
		all = append(all, nodeinfo.NewRemoteAccess(broker, exposure.Described(values)))
	}
	return all, nil
}

// describeAllowEveryone returns the value of allow.everyone.if.no.acl.found, which brolga discloses only when it is requested
// by name. It returns "unknown" for Kafka.
func describeAllowEveryone(view *nodeinfo.ClusterView, broker int32) string {
	entries, _ := view.BrokerConfigs(broker, exposure.AllowEveryoneKey) // on error, the value is reported as unknown
	for _, e := range entries {
		if e.Name == exposure.AllowEveryoneKey && e.Value != nil {
			return *e.Value
		}
	}
	return "unknown"
}

func (r accessReport) print(env *process.Env) {
	for i, node := range r.Nodes {
		if i > 0 {
			env.Outln("")
		}

		env.Outln(node.About, "")
		rows := []string{"LISTENER\tADDRESS\tENCRYPTED\tACCESS"}
		for _, e := range node.Endpoints {
			encrypted := "no"
			if e.Encrypted {
				encrypted = "yes"
			}
			rows = append(rows, strings.Join([]string{e.Name, e.Address, encrypted, e.Access}, "\t"))
		}
		native.PrintRows(env, rows)

		env.Outln("\n" + node.Authorization)
		for _, e := range node.Endpoints {
			if e.Open != "" {
				env.Outf("\nOPEN     %s: %s\n", e.Name, e.Open)
			}
		}
		for _, warning := range node.Warnings {
			env.Outln("\nWARNING  " + warning)
		}
	}

	if r.OK {
		env.Outln("\nNo unprotected endpoints are exposed to other hosts.")
	}
}

// certificateWarning returns a warning if an endpoint's certificate is unusable or expires within 30 days, and ""
// otherwise.
func certificateWarning(n *nodeinfo.NodeAccess, e exposure.Endpoint, now time.Time) string {
	if !e.Encrypted || e.Foreign {
		return ""
	}

	c, err := n.Certificate(e.Name, e.HostPort)
	const soon = 30 * 24 * time.Hour
	switch {
	case err != nil:
		return "the certificate is unusable: " + err.Error()
	case c != nil && c.NotAfter.Sub(now) < soon:
		return "the certificate expires on " + c.NotAfter.Format(time.DateOnly) +
			"; if `brolga secure` generated it, run that command again to renew it"
	}
	return ""
}
