package ops

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/brolga-io/brolga/internal/cli/admin"
	"github.com/brolga-io/brolga/internal/cli/process"
)

// The severity of a finding. A serious one loses data or keeps clients from working.
const (
	serious = "serious"
	warning = "warning"
)

// finding is a problem, present or foreseeable, with the commands that fix it.
type finding struct {
	Level   string   `json:"level"`
	What    string   `json:"what"`
	Brokers []int32  `json:"brokers,omitempty"` // affected brokers; empty means all
	Fix     []string `json:"fix"`               // commands to copy; lines that begin with # are comments
}

// doctor is one run of `brolga doctor`.
type doctor struct {
	env        *process.Env
	local      localArgs
	connection connectionArgs
	json       bool

	topics      []*partitionView
	names       []string      // of topics
	connections map[int32]int // max.connections by broker

	report struct {
		About     string         `json:"about"`
		Listeners []*clientRoute `json:"listeners"`
		Findings  []*finding     `json:"findings"`
	}
}

// RunDoctor runs `brolga doctor`.
func RunDoctor(env *process.Env, args []string) int {
	d := doctor{env: env, connections: map[int32]int{}}
	d.report.Listeners, d.report.Findings = []*clientRoute{}, []*finding{}
	cmd := &cobra.Command{
		Use:   "doctor [server.properties]",
		Short: "Tell what clients will be told, what is unsafe and what is about to run out",
		Long: `Looks at a running cluster, brolga's or Kafka's, or at a configuration before a server is
started with it, and tells:

  where clients of each listener are sent, and whether they can follow from this machine
  what is unsafe: replicas, elections, controllers, data directories, clocks, security
  what is about to run out: disk, memory, file descriptors, partitions, connections

Each finding comes with the command that mends it. The exit code is 0 if nothing is serious.`,
		Example: `  brolga doctor --bootstrap-server localhost:9092
  brolga doctor server.properties`,
		RunE: func(_ *cobra.Command, args []string) error {
			if err := d.local.parse(args); err != nil {
				return err
			}
			return d.run()
		},
	}
	d.connection.flags(cmd)
	d.local.flags(cmd)
	cmd.Flags().BoolVar(&d.json, "json", false, "print JSON")
	return runCobra(env, cmd, args)
}

func (d *doctor) run() error {
	examine := d.examineLocal
	if d.connection.given() {
		examine = d.examineCluster
	}
	if err := examine(); err != nil {
		return err
	}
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
		out := json.NewEncoder(d.env.Stdout)
		out.SetEscapeHTML(false)
		out.SetIndent("", "  ")
		return out.Encode(d.report)
	}
	d.env.Outln(d.report.About)
	d.printRoutes()
	if len(d.report.Findings) == 0 {
		d.env.Outln("\nNothing is wrong that can be seen from here.")
		return nil
	}
	for _, f := range d.report.Findings {
		d.env.Outf("\n%-8s %s", strings.ToUpper(f.Level), f.What)
		if len(f.Brokers) > 0 {
			d.env.Outf(" (%s)", brokersText(f.Brokers))
		}
		d.env.Outln("")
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

// ownTool returns the beginning of a command that runs one of our tools, using the path that
// this program was started with.
func ownTool(name string) string {
	if self := os.Args[0]; filepath.Base(self) == "brolga" {
		return self + " " + name
	}
	return "brolga " + name
}

// tool is like ownTool, and adds the options that connect to the same cluster.
func (d *doctor) tool(name string) string {
	command := ownTool(name) + " --bootstrap-server " + d.connection.servers
	if d.connection.commandConfig != "" {
		command += " --command-config " + d.connection.commandConfig
	}
	return command
}

// setInFile returns the command that sets a key in a properties file by appending a line,
// since the last value of a key wins.
func setInFile(file, key, value string) string {
	if file == "" {
		file = "server.properties"
	}
	return `printf '\n` + key + "=" + strings.ReplaceAll(value, "%", "%%") + `\n' >> ` + file
}
