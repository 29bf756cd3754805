package doctor

import (
	"os/exec"
	"slices"
	"strings"
	"testing"

	"github.com/brolga-io/brolga/internal/cli/clitest"
)

// TestRemediesRepairWithoutWeakening makes mistakes on running clusters, and then runs all of doctor's commands in order, except for those
// that change the machine.
func TestRemediesRepairWithoutWeakening(t *testing.T) {
	t.Parallel()
	const defaults = "configs --alter --entity-type brokers --entity-default --add-config "
	for name, test := range map[string]struct {
		brokers  int
		settings []string
		mistakes []string          // arguments of brolga
		repaired []string          // the checks that the commands must satisfy
		want     map[string]string // a part of the output of each command afterwards
	}{
		"too few replicas": {
			brokers:  3,
			settings: []string{"default.replication.factor=3"},
			mistakes: []string{
				"topic create payments --partitions 2 --replication-factor 1 --config min.insync.replicas=2",
				"topic create --partitions 1 --replication-factor 1 -- -single",
				"topic create pair --partitions 1 --replication-factor 2",
				"topic create strict --partitions 1 --replication-factor 2 --config min.insync.replicas=3",
				"topic create impossible --partitions 1 --replication-factor 1 --config min.insync.replicas=5",
			},
			repaired: []string{"min_isr_above_factor", "single_replica", "default_min_isr"},
			want: map[string]string{
				"topics --describe --topic payments":   "ReplicationFactor: 3\tConfigs: min.insync.replicas=2",
				"topics --describe --topic pair":       "ReplicationFactor: 3\tConfigs: min.insync.replicas=2",
				"topics --describe --topic strict":     "ReplicationFactor: 3\tConfigs: min.insync.replicas=3",
				"topics --describe --topic impossible": "ReplicationFactor: 3\tConfigs: min.insync.replicas=3",
			},
		},
		"one broker": {
			brokers: 1,
			mistakes: []string{
				defaults + "unclean.leader.election.enable=true",
				"configs --alter --entity-type brokers --entity-name 1 --add-config unclean.leader.election.enable=true",
				"topic create strict --config min.insync.replicas=2",
				"topic create --config unclean.leader.election.enable=true -- -lax",
			},
			repaired: []string{"unclean_election", "unclean_election_on_topic", "min_isr_above_factor"},
			want: map[string]string{
				"topics --describe --topic strict":                          "min.insync.replicas=1",
				"configs --describe --entity-type brokers --entity-default": "unclean.leader.election.enable=false",
			},
		},
		"the cluster overrides the file of several brokers": {
			brokers:  3,
			settings: []string{"log.durability=fsync", "min.insync.replicas=2"},
			mistakes: []string{defaults + "log.durability=os,min.insync.replicas=1"},
			repaired: []string{"overridden_setting"},
			want: map[string]string{
				"configs --describe --entity-type brokers --entity-default":  "log.durability=fsync",
				"configs --describe --entity-type brokers --entity-default ": "min.insync.replicas=2",
			},
		},
		"the cluster overrides the file": {
			brokers:  1,
			settings: []string{"log.durability=fsync", "log.retention.ms=1000000"},
			mistakes: []string{defaults + "log.durability=os,log.retention.ms=9000000"},
			repaired: []string{"single_broker"},
			want: map[string]string{
				"configs --describe --entity-type brokers --entity-default":  "log.durability=fsync",
				"configs --describe --entity-type brokers --entity-default ": "log.retention.ms=9000000",
			},
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			bootstrap := clitest.StartBroker(t, test.brokers, test.settings...).Bootstrap
			brolga := func(line string) string {
				options, operands, _ := strings.Cut(line, " -- ")
				args := append(strings.Fields(options), "--bootstrap-server", bootstrap)
				if operands != "" {
					args = append(args, "--", operands)
				}
				return clitest.RunBrolga(t, args...)
			}
			for _, mistake := range test.mistakes {
				brolga(mistake)
			}

			_, before := runDoctor(t, "--bootstrap-server", bootstrap)
			for _, f := range before.Findings {
				runRemedy(t, f.Fix)
			}
			_, after := runDoctor(t, "--bootstrap-server", bootstrap)

			for _, check := range test.repaired {
				isCheck := func(f result) bool { return string(f.Check) == check || string(f.Name) == check }
				if !slices.ContainsFunc(before.Findings, isCheck) {
					t.Errorf("%s was not reported: %+v", check, before.Findings)
				}
				if i := slices.IndexFunc(after.Findings, isCheck); i >= 0 {
					t.Errorf("%s remains after its remedy: %+v", check, after.Findings[i])
				}
			}
			for line, want := range test.want {
				if got := brolga(line); !strings.Contains(got, want) {
					t.Errorf("brolga %s printed %q, want %q", line, got, want)
				}
			}
		})
	}
}

// runRemedy runs the commands of a remedy, unless any of them changes the machine.
func runRemedy(t *testing.T, commands []string) {
	t.Helper()
	commands = slices.DeleteFunc(slices.Clone(commands), func(line string) bool { return strings.HasPrefix(line, "#") })
	changesMachine := func(line string) bool {
		return !strings.HasPrefix(line, "brolga ") || strings.HasPrefix(line, "brolga server")
	}
	if slices.ContainsFunc(commands, changesMachine) {
		return
	}

	for _, line := range commands {
		if strings.Contains(line, "replication-factor") {
			line += " --yes"
		}
		if out, err := exec.Command("sh", "-c", clitest.Binary(t)+strings.TrimPrefix(line, "brolga")).CombinedOutput(); err != nil {
			t.Fatalf("%s: %v\n%s", line, err, out)
		}
	}
}
