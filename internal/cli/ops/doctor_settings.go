package ops

import (
	"fmt"
	"net"
	"slices"
	"strconv"
	"strings"

	"github.com/brolga-io/brolga/internal/config"
)

// nodeSettings is a node's configuration, with what doctor needs to know to check it.
type nodeSettings struct {
	get             func(key string) string // "" for null
	brokerCount     int                     // in the cluster, 0 if unknown
	hasOffsetsTopic bool                    // __consumer_offsets exists
	brokerIDs       []int32                 // this node; nil if there is no other
	// set returns the commands that set a key, for all brokers if possible.
	set func(key, value string) []string
	// setAtStart returns the commands that set a key which is only read at start, for this node or
	// for all.
	setAtStart func(key, value string, all bool) []string
	// inContainer reports whether a data directory is in a container, where its name does not tell
	// whether the data lasts.
	inContainer func(dir string) bool
}

func (j *nodeSettings) number(key string) int {
	n, _ := strconv.Atoi(j.get(key)) // validated when it was set
	return n
}

// checkSettings reports unsafe settings.
func (d *doctor) checkSettings(j *nodeSettings) {
	if j.get("unclean.leader.election.enable") == "true" {
		d.addFinding(serious, j.brokerIDs,
			"unclean.leader.election.enable=true: a broker that lacks records may lead, and they are lost for good",
			j.set("unclean.leader.election.enable", "false")...)
	}
	d.checkReplication(j)
	d.checkControllers(j)
	d.checkTemporaryDirs(j)
}

// checkTemporaryDirs reports data directories that the system deletes, going by their names.
func (d *doctor) checkTemporaryDirs(j *nodeSettings) {
	dirs := j.get("log.dirs")
	if dirs == "" {
		dirs = j.get("log.dir")
	}
	var emptied, moves, kept []string
	for i, dir := range config.SplitList(dirs) {
		if !j.inContainer(dir) && slices.ContainsFunc([]string{"/tmp/", "/var/tmp/", "/dev/shm/", "/run/"}, func(t string) bool {
			return strings.HasPrefix(dir+"/", t)
		}) {
			safe := fmt.Sprintf("/var/lib/kafka-%s-%d", j.get("node.id"), i)
			emptied, moves = append(emptied, dir), append(moves, fmt.Sprintf("sudo mv %s %s", dir, safe))
			dir = safe
		}
		kept = append(kept, dir)
	}
	if len(emptied) > 0 {
		fix := append([]string{"# stop the broker, then:"}, moves...)
		d.addFinding(serious, j.brokerIDs, fmt.Sprintf("The data is in %s, which the system empties, at the latest when it starts anew",
			strings.Join(emptied, ", ")),
			append(fix, j.setAtStart("log.dirs", strings.Join(kept, ","), false)...)...)
	}
}

// checkReplication checks the number of replicas that new topics get.
func (d *doctor) checkReplication(j *nodeSettings) {
	if key := "offsets.topic.replication.factor"; j.brokerCount == 1 && !j.hasOffsetsTopic && j.number(key) > 1 {
		d.addFinding(serious, j.brokerIDs, key+"="+j.get(key)+
			", but there is one broker: until __consumer_offsets exists no consumer group works",
			withRestart(j.setAtStart(key, "1", true)...)...)
	}
	if j.brokerCount == 1 {
		fix := []string{"# start two more brokers; until then, have records synced before they are acknowledged:"}
		key, value := "log.durability", "fsync"
		if j.get(key) == "" { // a Kafka
			key, value = "log.flush.interval.messages", "1"
		}
		if j.get(key) != value {
			d.addFinding(warning, nil, "The cluster is one broker: with its disk all records are lost, and while it is away nobody works",
				append(fix, j.set(key, value)...)...)
		}
		return
	}
	want := 3
	if j.brokerCount > 0 {
		want = min(want, j.brokerCount)
	}
	for _, key := range []string{
		"default.replication.factor", "offsets.topic.replication.factor", "transaction.state.log.replication.factor",
	} {
		switch n := j.number(key); {
		case j.brokerCount > 0 && n > j.brokerCount && !j.hasOffsetsTopic && key == "offsets.topic.replication.factor":
			d.addFinding(serious, j.brokerIDs,
				fmt.Sprintf("%s=%d, but there are %d brokers: until __consumer_offsets exists no consumer group works", key, n, j.brokerCount),
				withRestart(j.setAtStart(key, fmt.Sprint(j.brokerCount), true)...)...)
		case n == 1 && want > 1:
			d.addFinding(warning, j.brokerIDs, key+"=1: topics made by it are on one broker only, and lost with it",
				withRestart(j.setAtStart(key, fmt.Sprint(want), true)...)...)
		}
	}
	if want > 2 && j.number("min.insync.replicas") == 1 {
		d.addFinding(warning, j.brokerIDs, "min.insync.replicas=1: a record counts as written, also with acks=all, when one broker has it",
			j.set("min.insync.replicas", "2")...)
	}
}

// withRestart adds the instruction to restart the brokers, for keys that are only read at
// start.
func withRestart(commands ...string) []string {
	return append([]string{"# on every broker, then restart one after the other:"}, commands...)
}

func (d *doctor) checkControllers(j *nodeSettings) {
	if j.brokerCount == 1 {
		return
	}
	voters := 0
	if v := j.get("controller.quorum.voters"); v != "" {
		voters = len(strings.Split(v, ","))
	}
	d.checkVoters(voters)
}

// checkVoters reports whether the loss of one controller is fatal. voters is 0 if unknown.
func (d *doctor) checkVoters(voters int) {
	add := "# on another machine, whose controller.properties names this cluster in controller.quorum.bootstrap.servers:"
	fix := []string{add, d.tool("metadata-quorum") + " --command-config controller.properties add-controller"}
	switch {
	case voters == 1:
		d.addFinding(warning, nil,
			"There is one controller: while it is away no leader is elected and no topic created, and with its disk the metadata is lost", fix...)
	case voters == 2:
		d.addFinding(warning, nil,
			"There are two controllers: when either is away no leader is elected and no topic created; one more lets any of them be away", fix...)
	}
}

// checkSecurity reports unprotected access. open lists addresses without security that other
// machines can reach.
func (d *doctor) checkSecurity(of []int32, open []string) {
	if len(open) == 0 {
		return
	}
	_, port, _ := strings.Cut(open[0][strings.LastIndex(open[0], ":"):], ":")
	fix := []string{"# let only your own network in, for example:",
		fmt.Sprintf("sudo ufw deny %[1]s/tcp && sudo ufw insert 1 allow from 10.0.0.0/8 to any port %[1]s proto tcp", port)}
	if d.env.ContainerConfig != nil { // because Docker's published ports bypass such a firewall
		fix = []string{
			"# publish the port to the container's own machine only, behind docker run:", fmt.Sprintf("-p 127.0.0.1:%[1]s:%[1]s", port),
		}
	}
	d.addFinding(warning, of, "Whoever reaches "+strings.Join(open, ", ")+
		" may read, write and delete everything: the listener has no security", fix...)
}

// checkEntrances reports a console that is open to other machines, and certificates that cannot be
// used or end soon. Listeners for clients are checked by checkSecurity.
func (d *doctor) checkEntrances(of []int32, n *nodeAccess, set func(key, value string) []string) {
	for _, e := range n.endpoints() {
		if e.name == consoleEndpoint && e.open != "" {
			_, port, _ := net.SplitHostPort(e.hostPort)
			fix := set("console.listener", "http://localhost:"+port)
			if d.env.ContainerConfig != nil {
				fix = []string{
					"# publish the port to the container's own machine only, behind docker run:", fmt.Sprintf("-p 127.0.0.1:%[1]s:%[1]s", port),
				}
			}
			d.addFinding(warning, of, fmt.Sprintf("The console at %s: %s", e.address, e.open), fix...)
		}
		if trouble := n.certificateWarning(e, d.env.Now()); trouble != "" {
			d.addFinding(warning, of, fmt.Sprintf("Listener %s: %s", e.name, trouble), ownTool("secure")+" # renews what it has made")
		}
	}
}
