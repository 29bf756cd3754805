package doctor

import (
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/brolga-io/brolga/internal/cli/admin"
	"github.com/brolga-io/brolga/internal/cli/inspect"
	"github.com/brolga-io/brolga/internal/cli/process"
	"github.com/brolga-io/brolga/internal/health"
)

// Severities of findings. A serious finding means that records can be lost or that clients are failing.
const (
	serious = "serious"
	warning = "warning"
	unknown = "unknown"
)

// finding is a current or imminent problem. Name, Cause and Remedy are set for findings of the health model.
type finding struct {
	Name    health.Name `json:"name,omitempty"`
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
	local       inspect.LocalArgs
	connection  inspect.ConnectionArgs
	connectURLs string
	json        bool

	observed       health.Observations
	extraFixes     map[health.Name][]string // commands to add to findings of the health model
	partitions     []*partitionView
	topics         []string
	maxConnections map[int32]int // max.connections by broker

	report struct {
		About     string         `json:"about"`
		Health    string         `json:"health,omitempty"`
		Backup    string         `json:"backup,omitempty"`
		Listeners []*clientRoute `json:"listeners"`
		Findings  []*finding     `json:"findings"`
	}
}

// Run runs `brolga doctor`. The exit code is 1 if there is a serious finding.
func Run(env *process.Env, args []string) int {
	d := doctor{env: env, maxConnections: map[int32]int{}, extraFixes: map[health.Name][]string{}}
	d.report.Listeners, d.report.Findings = []*clientRoute{}, []*finding{}
	cmd := &cobra.Command{
		Use:   "doctor [server.properties]",
		Short: "Diagnose outages, connection problems, unsafe settings and resource limits",
		Long: `Checks a running brolga or Apache Kafka cluster, or a configuration file before startup:

  health        brokers, controller quorum, partitions, disks, backups, certificates, blocked groups
  connectivity  whether the advertised listeners are reachable from this machine
  safety        replication, leader election, controllers, data directories, clocks, security
  capacity      memory, file descriptors, connections, partitions

In the container of a running broker, it checks both the configuration and the cluster.
Each finding includes a remedy. The exit code is 1 if any finding is serious.`,
		Example: `  brolga doctor --bootstrap-server localhost:9092
  brolga doctor server.properties`,
		RunE: func(_ *cobra.Command, args []string) error {
			if err := d.local.Parse(args); err != nil {
				return err
			}
			return d.run()
		},
	}
	d.connection.Register(cmd)
	d.local.Register(cmd)
	cmd.Flags().BoolVar(&d.json, "json", false, "print the report as JSON")
	cmd.Flags().StringVar(&d.connectURLs, "connect-url", "", "comma-separated `URLs` of Kafka Connect clusters to check")
	return admin.RunCommand(env, cmd, args)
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
	slices.SortStableFunc(d.report.Findings, func(a, b *finding) int { return strings.Compare(a.Level, b.Level) })
	if err := d.print(); err != nil {
		return err
	}
	if slices.ContainsFunc(d.report.Findings, func(f *finding) bool { return f.Level == serious }) {
		return &process.ExitError{Code: 1}
	}
	return nil
}

// addFinding adds a finding to the report. If several brokers have the same problem, it is
// reported once.
func (d *doctor) addFinding(level string, brokers []int32, what string, fix ...string) {
	for _, f := range d.report.Findings {
		if f.What == what {
			f.Brokers = append(f.Brokers, brokers...)
			return
		}
	}
	d.report.Findings = append(d.report.Findings, &finding{Level: level, What: what, Brokers: brokers, Fix: fix})
}

func (d *doctor) print() error {
	if d.json {
		return admin.PrintJSON(d.env, d.report)
	}
	d.env.Outln(d.report.About)
	if d.report.Health != "" {
		d.env.Outln(d.report.Health)
	}
	if d.report.Backup != "" && !strings.Contains(d.report.Health, strings.TrimSuffix(d.report.Backup[1:], ".")) {
		d.env.Outln(d.report.Backup) // unless the summary has it as a finding
	}
	d.printRoutes()
	if len(d.report.Findings) == 0 {
		d.env.Outln("\nNo problems found.")
		return nil
	}
	for _, f := range d.report.Findings {
		d.env.Outf("\n%-8s %s", strings.ToUpper(f.Level), f.What)
		if len(f.Brokers) > 0 && f.Cause == "" {
			d.env.Outf(" (%s)", brokersText(f.Brokers))
		}
		d.env.Outln("")
		if f.Cause != "" {
			d.env.Outf("         Cause:  %s\n         Remedy: %s\n", f.Cause, f.Remedy)
		}
		for _, command := range f.Fix {
			d.env.Outln("         " + command)
		}
	}
	return nil
}

func brokersText(ids []int32) string {
	if len(ids) == 1 {
		return fmt.Sprintf("broker %d", ids[0])
	}
	return "brokers " + admin.JoinIDs(ids, ", ")
}

// tool is like brolgaCommand, and adds the options that connect to the same cluster.
func (d *doctor) tool(name string) string {
	command := admin.BrolgaCommand(name) + " --bootstrap-server " + d.connection.Servers
	if d.connection.CommandConfig != "" {
		command += " --command-config " + d.connection.CommandConfig
	}
	return command
}
