package doctor

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/brolga-io/brolga/internal/base/wording"
	"github.com/brolga-io/brolga/internal/cli/adminclient"
	"github.com/brolga-io/brolga/internal/cli/native"
	"github.com/brolga-io/brolga/internal/cli/nodeinfo"
	"github.com/brolga-io/brolga/internal/cli/process"
	"github.com/brolga-io/brolga/internal/model/health"
)

// Kinds of results. Only a finding says that something is failing or about to; a recommendation is about a risky setting.
const (
	kindFinding        = "finding"
	kindRecommendation = "recommendation"
)

// serious is how the report spells health.Critical, which means that records can be lost or that clients are failing.
const serious = "serious"

// result is a finding or a recommendation in the report. Cause, Remedy and either Name or Check are set for those that the console
// also shows.
type result struct {
	Kind    string      `json:"kind"`
	Name    health.Name `json:"name,omitempty"`  // of a finding
	Check   health.Name `json:"check,omitempty"` // the name of a recommendation
	Level   string      `json:"level"`
	What    string      `json:"what"`
	Cause   string      `json:"cause,omitempty"`
	Remedy  string      `json:"remedy,omitempty"`
	Brokers []int32     `json:"brokers,omitempty"` // affected brokers; empty means all
	Fix     []string    `json:"fix"`               // shell commands; lines that start with # are comments
}

// doctor holds the state of one invocation of `brolga doctor`.
type doctor struct {
	env         *process.Env
	cli         *native.Call
	local       nodeinfo.LocalArgs
	connection  nodeinfo.ConnectionArgs
	connectURLs string

	findings, recommendations findingList

	observed   health.Observations
	extraFixes map[health.Name][]string // commands to add to findings of the health model

	report struct {
		About     string         `json:"about"`
		Health    string         `json:"health,omitempty"`
		Backup    string         `json:"backup,omitempty"`
		Listeners []*clientRoute `json:"listeners"`
		Findings  []result       `json:"findings"`
		Unchecked []string       `json:"unchecked,omitempty"`
	}
}

// Command returns `brolga doctor`. The exit code is 1 if there is a serious finding.
func Command(env *process.Env) *cobra.Command {
	d := doctor{env: env, extraFixes: map[health.Name][]string{}}
	d.report.Listeners, d.report.Findings = []*clientRoute{}, []result{}
	cmd := native.New(env, native.Spec{
		Use:   "doctor [server.properties]",
		Short: "Diagnose outages, connection problems, unsafe settings and resource limits",
		Long: `Checks a running brolga or Apache Kafka cluster, or a configuration file before startup:

  health        brokers, controller quorum, partitions, disks, backups, certificates, blocked groups
  connectivity  whether the advertised listeners are reachable from this machine, and
                with a configuration file, whether the controllers accept the node
  safety        replication, leader election, controllers, data directories, clocks, security
  capacity      memory, file descriptors, connections, partitions

Without arguments, it checks the cluster of the current profile or at localhost:9092. If there is
neither, it checks whether brolga server could start with its defaults.
In the container of a running broker, it checks both the configuration and the cluster.
Findings are about failures, and recommendations about risky settings. Each includes a remedy.
The exit code is 1 if one of either kind is serious.`,
		Example: `brolga doctor --bootstrap-server localhost:9092
brolga doctor server.properties`,
		Args: d.local.Args, Complete: []native.Names{native.Files}, Connect: native.Cluster,
		ReportsOutages: true,
		Local: func(c *native.Call, args []string) bool {
			selected := c.Getenv("BROLGA_BOOTSTRAP_SERVER")+c.Getenv("BROLGA_PROFILE") != ""
			return len(args)+len(d.local.Overrides) > 0 || (env.ContainerConfig != nil && !selected)
		},
		Run: func(c *native.Call, _ []string) error {
			d.cli, d.env, d.connection = c, c.Env, c.Target
			// Any property besides the address shows that the user means a cluster.
			if c.Defaulted && len(c.Target.Props) == 1 && !nodeinfo.Reach(context.Background(), native.DefaultServer).Connected {
				c.Env.Errln("No broker responds at " + native.DefaultServer + ", so this checks the default configuration instead.")
				d.connection.Servers = ""
			}
			return d.run()
		},
	})
	d.local.Register(cmd)
	cmd.Flags().StringVar(&d.connectURLs, "connect-url", "", "comma-separated `URLs` of Kafka Connect clusters to check")
	return cmd
}

func (d *doctor) run() error {
	diagnose := d.diagnoseLocal
	if d.connection.Given() {
		diagnose = d.diagnoseCluster
	}
	if err := diagnose(); err != nil {
		return err
	}

	d.addHealthFindings()
	d.report.Unchecked = slices.Compact(slices.Sorted(slices.Values(d.report.Unchecked)))
	d.addResults(kindFinding, d.findings)
	d.addResults(kindRecommendation, d.recommendations)

	if err := d.print(); err != nil {
		return err
	}
	if slices.ContainsFunc(d.report.Findings, func(f result) bool { return f.Level == serious }) {
		return native.Exit(native.ExitFailure)
	}
	return nil
}

// addResults adds findings to the report, the most severe first.
func (d *doctor) addResults(kind string, all []health.Finding) {
	order := []health.Severity{health.Critical, health.Unknown, health.Warning, health.Notice}
	slices.SortStableFunc(all, func(a, b health.Finding) int {
		return slices.Index(order, a.Severity) - slices.Index(order, b.Severity)
	})

	for _, f := range all {
		shown := result{
			Kind: kind, Name: f.Name, Level: string(f.Severity), What: f.Summary, Cause: f.Cause, Remedy: f.Remedy, Brokers: f.Brokers,
			Fix: append([]string{}, f.Steps...),
		}
		if f.Severity == health.Critical {
			shown.Level = serious
		}
		if kind == kindRecommendation {
			shown.Name, shown.Check = "", f.Name
		}
		d.report.Findings = append(d.report.Findings, shown)
	}
}

// findingList collects the findings or the recommendations of a report.
type findingList []health.Finding

// add adds the result of one of doctor's own checks. If several brokers have the same problem, it is listed once.
func (l *findingList) add(severity health.Severity, brokers []int32, summary string, steps ...string) {
	for i, f := range *l {
		if f.Summary == summary {
			(*l)[i].Brokers = append(f.Brokers, brokers...)
			return
		}
	}
	*l = append(*l, health.Finding{Severity: severity, Summary: summary, Brokers: brokers, Steps: steps})
}

func (d *doctor) print() error {
	if d.cli.JSON {
		return d.cli.Result(d.report)
	}

	d.env.Outln(d.report.About)
	if d.report.Health != "" {
		d.env.Outln(d.report.Health)
	}
	if d.report.Backup != "" && !strings.Contains(d.report.Health, strings.TrimSuffix(d.report.Backup[1:], ".")) {
		d.env.Outln(d.report.Backup) // unless the summary has it as a finding
	}
	if rest := slices.DeleteFunc(d.report.Unchecked, func(s string) bool { return strings.Contains(d.report.Health, s) }); len(rest) > 0 {
		d.env.Outln("Hidden from this user, and not checked: " + strings.Join(rest, ", ") + ".")
	}
	d.printRoutes()

	if len(d.report.Findings) == 0 {
		d.env.Outln("\nNo problems found.")
	}
	firstRecommendation := slices.IndexFunc(d.report.Findings, func(f result) bool { return f.Kind == kindRecommendation })
	for i, f := range d.report.Findings {
		if i == firstRecommendation {
			d.env.Outln("\nRecommendations:")
		}
		d.printFinding(f)
	}
	return nil
}

func (d *doctor) printFinding(f result) {
	title, causeLabel := f.What, "Cause:"
	if f.Kind == kindRecommendation {
		causeLabel = "Risk:"
	}
	causeNamesBrokers := f.Kind == kindFinding && f.Cause != ""
	if len(f.Brokers) > 0 && !causeNamesBrokers {
		title += " (" + wording.Nodes("broker", f.Brokers) + ")"
	}

	d.env.Outf("\n%-8s %s\n", strings.ToUpper(f.Level), title)
	if f.Cause != "" {
		d.env.Outf("         %-7s %s\n         Remedy: %s\n", causeLabel, f.Cause, f.Remedy)
	}
	for _, command := range f.Fix {
		d.env.Outln("         " + command)
	}
}

// command returns one of brolga's own commands, with the flags that connect to the same cluster.
func (d *doctor) command(name string) string {
	if d.cli.Target.Given() {
		return adminclient.BrolgaCommand(name) + " " + d.cli.ConnectionFlags()
	}
	return d.tool(name)
}

// tool is like command for one of Kafka's tools. It is for remedies that brolga has no command of its own for.
func (d *doctor) tool(name string) string {
	command := adminclient.BrolgaCommand(name) + " --bootstrap-server " + cmp.Or(d.connection.Servers, "HOST:PORT")
	if d.connection.CommandConfig != "" {
		command += " --command-config " + wording.ShellQuote(d.connection.CommandConfig)
	} else if d.connection.Props.Protocol() != "PLAINTEXT" {
		command += " --command-config client.properties" // Kafka's tools do not read profiles
	}
	return command
}
