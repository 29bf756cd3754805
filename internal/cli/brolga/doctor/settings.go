package doctor

import (
	"cmp"
	"fmt"
	"net"
	"slices"
	"strconv"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brolga-io/brolga/internal/cli/adminclient"
	"github.com/brolga-io/brolga/internal/cli/nodeinfo"
	"github.com/brolga-io/brolga/internal/model/config"
	"github.com/brolga-io/brolga/internal/model/health"
)

// nodeSettings is a node's configuration, with the context that doctor needs to check it.
type nodeSettings struct {
	get             func(key string) string // "" for null
	brokerCount     int                     // number of brokers in the cluster, 0 if unknown
	hasOffsetsTopic bool                    // __consumer_offsets exists
	brokerIDs       []int32                 // this node's ID; nil if it is the only broker
	// set returns the commands that set a key, for all brokers if possible.
	set func(key, value string) []string
	// setStatic returns the commands that set a static key, for this node or for all nodes.
	setStatic func(key, value string, all bool) []string
	// inContainer reports whether a data directory is in a container, where its path does not show
	// whether it is persistent.
	inContainer func(dir string) bool
}

func (s *nodeSettings) number(key string) int {
	n, _ := strconv.Atoi(s.get(key)) // the value was validated when it was set
	return n
}

const uncleanRisk = "an out-of-sync replica can become leader, which loses committed records"

// checkSettings reports unsafe settings.
func (d *doctor) checkSettings(s *nodeSettings) {
	if s.get("unclean.leader.election.enable") == "true" {
		d.addFinding(serious, s.brokerIDs, "unclean.leader.election.enable=true: "+uncleanRisk,
			s.set("unclean.leader.election.enable", "false")...)
	}
	d.checkReplication(s)
	d.checkControllers(s)
	d.checkTemporaryDirs(s)
}

// checkOverridden reports the values in a broker's file that have no effect because the cluster has another default. A cluster stores
// some defaults automatically, so the operator may not know about them.
func (d *doctor) checkOverridden(s *nodeSettings, entries []kmsg.DescribeConfigsResponseResourceConfig) {
	for _, e := range entries {
		if e.Source != kmsg.ConfigSourceDynamicDefaultBrokerConfig || e.Value == nil {
			continue
		}
		for _, own := range e.ConfigSynonyms {
			if own.Source != kmsg.ConfigSourceStaticBrokerConfig || own.Name != e.Name || own.Value == nil || *own.Value == *e.Value {
				continue
			}
			what := fmt.Sprintf("%s=%s in the broker's configuration has no effect, because the cluster uses %s", e.Name, *own.Value, *e.Value)
			fix := append([]string{"# Correct the configuration, or apply its value to all brokers:"}, s.set(e.Name, *own.Value)...)
			d.addFinding(warning, s.brokerIDs, what, fix...)
		}
	}
}

// checkTemporaryDirs reports data directories whose path is in a temporary directory.
func (d *doctor) checkTemporaryDirs(s *nodeSettings) {
	dirs := s.get("log.dirs")
	if dirs == "" {
		dirs = s.get("log.dir")
	}
	var temporary, moves, kept []string
	for i, dir := range config.SplitList(dirs) {
		if !s.inContainer(dir) && slices.ContainsFunc([]string{"/tmp/", "/var/tmp/", "/dev/shm/", "/run/"}, func(t string) bool {
			return strings.HasPrefix(dir+"/", t)
		}) {
			safe := fmt.Sprintf("/var/lib/kafka-%s-%d", s.get("node.id"), i)
			temporary, moves = append(temporary, dir), append(moves, fmt.Sprintf("sudo mv %s %s", dir, safe))
			dir = safe
		}
		kept = append(kept, dir)
	}
	if len(temporary) > 0 {
		fix := append([]string{"# Stop the broker, then run:"}, moves...)
		d.addFinding(serious, s.brokerIDs, fmt.Sprintf("Data is stored in a temporary directory (%s), which the system may clear at any time",
			strings.Join(temporary, ", ")),
			append(fix, s.setStatic("log.dirs", strings.Join(kept, ","), false)...)...)
	}
}

// checkReplication checks the default replication factors.
func (d *doctor) checkReplication(s *nodeSettings) {
	if key := "offsets.topic.replication.factor"; s.brokerCount == 1 && !s.hasOffsetsTopic && s.number(key) > 1 {
		d.addFinding(serious, s.brokerIDs, key+"="+s.get(key)+
			", but there is only one broker: __consumer_offsets cannot be created, so consumer groups will not work",
			withRestart(s.setStatic(key, "1", true)...)...)
	}
	if s.brokerCount == 1 {
		fix := []string{"# Add two more brokers. Until then, sync records to disk before acknowledging them:"}
		key, value := "log.durability", "fsync"
		if s.get(key) == "" { // Apache Kafka does not have this key
			key, value = "log.flush.interval.messages", "1"
		}
		if s.get(key) != value {
			d.addFinding(warning, nil, "The cluster has only one broker. A broker failure causes an outage; a disk failure loses data",
				append(fix, s.set(key, value)...)...)
		}
		return
	}
	if s.brokerCount == 0 && strings.Count(s.get("controller.quorum.voters"), ",") == 0 {
		return // a configuration with one controller does not show whether there are other brokers
	}
	want := 3
	if s.brokerCount > 0 {
		want = min(want, s.brokerCount)
	}
	for _, key := range []string{
		"default.replication.factor", "offsets.topic.replication.factor", "transaction.state.log.replication.factor",
	} {
		switch n := s.number(key); {
		case s.brokerCount > 0 && n > s.brokerCount && !s.hasOffsetsTopic && key == "offsets.topic.replication.factor":
			d.addFinding(serious, s.brokerIDs,
				fmt.Sprintf("%s=%d, but there are only %d brokers: __consumer_offsets cannot be created, so consumer groups will not work",
					key, n, s.brokerCount),
				withRestart(s.setStatic(key, fmt.Sprint(s.brokerCount), true)...)...)
		case n == 1 && want > 1:
			d.addFinding(warning, s.brokerIDs, key+"=1: topics created with this default are not replicated",
				withRestart(s.setStatic(key, fmt.Sprint(want), true)...)...)
		}
	}
	if want > 2 && s.number("min.insync.replicas") == 1 {
		d.addFinding(warning, s.brokerIDs, "min.insync.replicas=1: even with acks=all, a record can be acknowledged while only one broker has it",
			s.set("min.insync.replicas", "2")...)
	}
}

// withRestart adds the instruction to restart the brokers, which static keys require.
func withRestart(commands ...string) []string {
	return append([]string{"# Run on every broker, then perform a rolling restart:"}, commands...)
}

func (d *doctor) checkControllers(s *nodeSettings) {
	if s.brokerCount == 1 {
		return
	}
	voters := 0
	if v := s.get("controller.quorum.voters"); v != "" {
		voters = len(strings.Split(v, ","))
	}
	d.checkVoters(voters)
}

// checkVoters reports a quorum that cannot tolerate a failure. voters is 0 if unknown.
func (d *doctor) checkVoters(voters int) {
	add := "# Make the quorum dynamic and start a new controller, as docs/operate/quorum.md describes. Then run on its machine:"
	tool, _, _ := strings.Cut(d.tool("kafka-metadata-quorum"), " --command-config") // add-controller reads the controller's own file
	fix := []string{add, tool + " --command-config controller.properties add-controller"}
	switch {
	case voters == 1:
		d.addFinding(warning, nil,
			"The quorum has only one controller. Its failure stops leader elections; a disk failure loses the metadata", fix...)
	case voters == 2:
		d.addFinding(warning, nil,
			"The quorum has two controllers and cannot tolerate the failure of either; use three", fix...)
	}
}

// containerExposure is the advice for an open port in a container.
const containerExposure = "# A container cannot see how its ports are published. If other machines can reach it, " +
	"follow docs/operate/security.md."

// checkSecurity reports unauthenticated access. open lists the PLAINTEXT addresses that are
// reachable from other machines.
func (d *doctor) checkSecurity(brokers []int32, open []string) {
	if len(open) == 0 {
		return
	}
	_, port, _ := strings.Cut(open[0][strings.LastIndex(open[0], ":"):], ":")
	fix := []string{"# Restrict access to your own network, for example:",
		fmt.Sprintf("sudo ufw deny %[1]s/tcp && sudo ufw insert 1 allow from 10.0.0.0/8 to any port %[1]s proto tcp", port)}
	if d.env.ContainerConfig != nil { // because Docker's published ports bypass such a firewall
		fix = []string{containerExposure}
	}
	d.addFinding(warning, brokers, "No authentication or encryption on "+strings.Join(open, ", ")+
		": any client that can reach it can read, write and delete all data", fix...)
}

// checkEndpoints reports a console that is open to other machines and certificates that cannot be
// loaded. It passes the other certificates to the health model. checkSecurity covers client listeners.
func (d *doctor) checkEndpoints(node int32, brokers []int32, n *nodeinfo.NodeAccess, set func(key, value string) []string) {
	for _, e := range n.Endpoints() {
		if e.Name == nodeinfo.ConsoleEndpoint && e.Open != "" {
			_, port, _ := net.SplitHostPort(e.HostPort)
			port = cmp.Or(port, "8080") // an invalid address has no port
			fix := set("console.listener", "http://localhost:"+port)
			if d.env.ContainerConfig != nil {
				fix = []string{containerExposure}
			}
			d.addFinding(warning, brokers, fmt.Sprintf("The console at %s is not secured: %s", e.Address, e.Open), fix...)
		}
		if !e.Encrypted || e.Foreign {
			continue
		}
		switch c, err := n.Certificate(e.Name, e.HostPort); {
		case err != nil:
			d.addFinding(warning, brokers, fmt.Sprintf("Failed to read the certificate of listener %s: %v", e.Name, err),
				adminclient.BrolgaCommand("secure")+" # renews the certificates that it created")
		case c != nil:
			d.addCertificate(health.Certificate{Broker: node, Listener: "listener " + e.Name, NotAfter: c.NotAfter})
		}
	}
}
