package container

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"

	"github.com/brolga-io/brolga/internal/model/config"
)

// zooVariables maps the variables of ZooKeeper's official image and of Bitnami's to
// Confluent's.
var zooVariables = []struct{ variable, target string }{
	{"ZOO_PORT_NUMBER", "ZOOKEEPER_CLIENT_PORT"},
	{"ZOO_MY_ID", "ZOOKEEPER_SERVER_ID"},
	{"ZOO_SERVER_ID", "ZOOKEEPER_SERVER_ID"},
}

const zooKeeperClientPort = "2181"

// likeZooKeeper matches the usual names of ZooKeeper containers.
var likeZooKeeper = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(`(^|[-_])(zookeeper|zoo|zk)[-_]?\d*($|[-_.])`) })

// fromZooKeeper determines whether the container replaces ZooKeeper. In some Compose files the service name is the only
// indication.
func (t *translation) fromZooKeeper(host containerHost) {
	detected := len(t.env.matching(zooKeeperVariables)) > 0
	otherBroker := t.env.matching("ZOOKEEPER_CONNECT$|(KAFKA_)?ADV(ERTISED)?_HOST|HOSTNAME_COMMAND$")
	// Unless its name has already selected ZooKeeper, a container is left alone if it already has a kind other than Single, or has a
	// broker's properties or addresses.
	if t.kindFromName != ZooKeeperReplacement && (t.kind() != Single || configuresBroker(t.env) || len(otherBroker) > 0) {
		return
	}

	hasBrokerSettings := t.defaultListeners || t.env.has(clusterIDVariable) || t.env.has("BROLGA_TOPICS") || t.env.has("BROLGA_APPLY")
	if !detected && !hasBrokerSettings {
		detected = slices.ContainsFunc(host.names(), likeZooKeeper().MatchString)
	}
	if !detected {
		return
	}

	if servers := t.env["ZOO_SERVERS"]; servers != "" {
		t.set("ZOOKEEPER_SERVERS", zooServers(servers), "ZOO_SERVERS")
	}
	for _, v := range zooVariables {
		t.rename(v.variable, v.target)
	}
	t.set("ZOOKEEPER_CLIENT_PORT", zooKeeperClientPort, "")
}

// zooServer matches an entry of the official image, `server.1=zoo1:2888:3888;2181`, or of
// Bitnami's, `zoo1:2888:3888`, followed by `::1` if the ID is not the position.
var zooServer = sync.OnceValue(func() *regexp.Regexp {
	return regexp.MustCompile(`^(?:server\.(\d+)=)?([^:;]+(?::\d+){0,2})(?:::(\d+))?(?::(?:participant|observer))?(?:;.*)?$`)
})

// zooServers converts ZOO_SERVERS into the form of ZOOKEEPER_SERVERS, sorted by ID. Entries that it cannot parse are
// kept unchanged, so that the error message shows them.
func zooServers(list string) string {
	type server struct {
		id      int
		address string
	}

	var servers []server
	for i, entry := range strings.FieldsFunc(list, func(r rune) bool { return r == ' ' || r == ',' }) {
		s := server{id: i + 1, address: entry}
		if match := zooServer().FindStringSubmatch(entry); match != nil {
			s.address = match[2]
			// An entry normally has its ID in one of the two places. Without an ID, its position counts.
			if id, err := strconv.Atoi(match[1] + match[3]); err == nil {
				s.id = id
			}
		}
		servers = append(servers, s)
	}

	slices.SortStableFunc(servers, func(a, b server) int { return a.id - b.id })
	text := make([]string, len(servers))
	for i, s := range servers {
		text[i] = s.address
	}
	return strings.Join(text, ";")
}

// newEnsembleMember returns the container for `zookeeper-server-start zookeeper.properties`: a
// controller for the broker that another process in the same container will start.
func newEnsembleMember(args []string, host Host, signals chan os.Signal) (*container, error) {
	if len(args) != 1 {
		return nil, errors.New("USAGE: zookeeper-server-start zookeeper.properties")
	}
	props, err := config.ParseFile(args[0])
	if err != nil {
		return nil, err
	}

	for key := range props {
		if strings.HasPrefix(key, "server.") {
			return nil, fmt.Errorf("Unsupported key %s in %s: to run several servers, start one container for each and set "+
				"ZOOKEEPER_SERVERS", key, args[0])
		}
	}

	// The environment is meant for the broker, so the controller gets just a few of its variables.
	env := ParseEnviron(host.Environ)
	controllerEnv := Environ{
		"ZOOKEEPER_CLIENT_PORT":  zooKeeperClientPort,
		clusterIDVariable:        env[clusterIDVariable],
		"KAFKA_METRICS_LISTENER": "none",
		"KAFKA_OPTS":             env["KAFKA_OPTS"],
		"EXTRA_ARGS":             env["EXTRA_ARGS"],
	}
	c := &container{Host: host, env: controllerEnv, kind: ZooKeeperReplacement, signals: signals, arguments: args, translation: &translation{}}
	if port := props["clientPort"]; port != "" {
		c.env["ZOOKEEPER_CLIENT_PORT"] = port
	}
	if dir := props["dataDir"]; dir != "" {
		c.zooKeeperDir = filepath.Join(dir, "brolga")
	}

	c.hostname, err = os.Hostname()
	return c, err
}
