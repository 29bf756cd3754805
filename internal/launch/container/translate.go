package container

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"

	"github.com/brolga-io/brolga/internal/model/config"
	"github.com/brolga-io/brolga/internal/model/config/kafkaui"
)

// containerHost provides facts about the container's environment.
type containerHost interface {
	// address returns the container's address, which is reachable from its network and its host.
	address() string
	// names returns the container's names in its network and its host name.
	names() []string
	// evaluate runs a shell command and returns its output.
	evaluate(command string) (string, error)
	// published returns the host port that a container port is published on.
	published(port string) (string, error)
}

// translation converts the variables of other images into Confluent's, which all later steps use. It remembers the
// original variables, so that error messages can name them.
type translation struct {
	env           Environ
	originalNames map[string]string // variable → the original variable that set it
	defaulted     map[string]bool   // variables that have an image's default value
	kindFromName  Kind              // the result of kindByName
	bitnami       bool              // the variables are those of Bitnami's image
	// defaultListeners is set if the image needs no configured listeners. Such an image also has the defaults of fromSample.
	defaultListeners bool
	// controllerListener is the controller listener that an image without prefixes adds to its default listeners, or "".
	controllerListener string
	notes              []string // messages to log
}

// translate converts the variables of the Bitnami, Debezium, wurstmeister, Spotify, Landoop and ZooKeeper images.
// Variables of Confluent's image take precedence.
func translate(env Environ, host containerHost) (*translation, error) {
	t := &translation{env: maps.Clone(env), originalNames: map[string]string{}, defaulted: map[string]bool{}}
	// Kubernetes injects variables for each Service, such as KAFKA_PORT=tcp://…, which are not settings.
	maps.DeleteFunc(t.env, func(name, value string) bool { return kafkaui.Injected().MatchString(name + "=" + value) })
	t.noteLowerCase()

	// A conflict matters only to a broker or a KRaft controller, so it is reported once the kind is known.
	conflict := t.fromBitnami()
	t.kindFromName = kindByName(t.env, host)
	t.fromZooKeeper(host)

	if t.kind().isClient() { // names such as NODE_ID and KAFKA_PORT are too common to turn it into a broker
		return t, nil
	}
	if t.kind() == ZooKeeperReplacement {
		return t, t.readVariableFiles(bitnamiZooKeeperFiles)
	}

	// fromBitnami runs again for the variables that have just been read from files, such as KAFKA_KRAFT_CLUSTER_ID.
	if err := errors.Join(conflict, t.readVariableFiles(bitnamiKafkaFiles), t.fromBitnami()); err != nil {
		return nil, err
	}
	if err := t.fromCommands(host); err != nil {
		return nil, err
	}
	t.fromUnprefixed()
	if err := t.fromHostAndPort(host); err != nil {
		return nil, err
	}

	t.rename("KAFKA_CONSOLE_READONLY", "KAFKA_CONSOLE_READ_ONLY") // a separate console accepts Spring's spellings
	t.rename("KAFKA_CONSOLE_USERSFILE", "KAFKA_CONSOLE_USERS_FILE")
	const maxDifference = "KAFKA_LOG_MESSAGE_TIMESTAMP_DIFFERENCE_MAX_MS" // replaced by KIP-937
	t.set("KAFKA_LOG_MESSAGE_TIMESTAMP_BEFORE_MAX_MS", t.env[maxDifference], maxDifference)
	t.set("KAFKA_LOG_MESSAGE_TIMESTAMP_AFTER_MAX_MS", t.env[maxDifference], maxDifference)
	return t, nil
}

func (t *translation) kind() Kind { return cmp.Or(t.kindFromName, KindOf(t.env)) }

// noteLowerCase adds a note for each variable that would be a property if it were in upper case. No image reads such
// variables.
func (t *translation) noteLowerCase() {
	for _, name := range t.env.names() {
		upper := strings.ToUpper(name)
		key, ok := propertyOf(upper)
		if _, known := config.Broker(key); ok && known && upper != name {
			t.notes = append(t.notes, name+" has no effect because variable names must be upper case: "+upper)
		}
	}
}

// set sets a variable unless it already has a value, or value is empty. from is the original variable, or "" for an image's default.
func (t *translation) set(variable, value, from string) {
	if value == "" || t.env.has(variable) {
		return
	}

	t.env[variable] = value
	t.defaulted[variable] = from == ""
	if from != "" && from != variable {
		t.originalNames[variable] = t.nameOf(from)
	}
}

// rename moves the value of a variable to another one. If that already has a value, the moved one is dropped.
func (t *translation) rename(from, to string) {
	if value, there := t.env[from]; there && from != to {
		t.set(to, value, from)
		delete(t.env, from)
	}
}

// nameOf returns the original name of a variable in the user's file.
func (t *translation) nameOf(variable string) string {
	if name := t.originalNames[variable]; name != "" {
		return name
	}
	if t.bitnami && variable == clusterIDVariable {
		return "KAFKA_KRAFT_CLUSTER_ID"
	}
	if rest, ok := strings.CutPrefix(variable, prefix); ok && t.bitnami && !t.env.has(variable) {
		return bitnamiPrefix + rest
	}
	return variable
}

const (
	bitnamiPrefix     = "KAFKA_CFG_"
	clusterIDVariable = "CLUSTER_ID"
)

// dataKeys are the properties that protect data, for which fromBitnami does not choose between two values.
var dataKeys = []string{"min.insync.replicas", "default.replication.factor", "delete.topic.enable", "unclean.leader.election.enable"}

// fromBitnami removes Bitnami's prefix KAFKA_CFG_ from the properties, and renames the cluster
// id. It returns an error if a security key or one of dataKeys has a different value without the prefix.
func (t *translation) fromBitnami() (conflict error) {
	for _, name := range t.env.names() {
		switch {
		case strings.HasPrefix(name, bitnamiPrefix):
			t.bitnami = true
			// Bitnami's image cannot express an underscore in a key, except in these listener names.
			escape := strings.NewReplacer("_SASL_SSL_", "_SASL__SSL_", "_SASL_PLAINTEXT_", "_SASL__PLAINTEXT_")
			variable := prefix + escape.Replace(strings.TrimPrefix(name, bitnamiPrefix))

			key, _ := propertyOf(variable)
			_, _, key = config.SplitListenerPrefix(key)
			value, other := t.env[name], t.env[variable]
			differs := value != "" && other != "" && value != other
			if differs && (config.IsSecurityKey(key) || slices.Contains(dataKeys, key)) {
				conflict = fmt.Errorf("%s and %s have different values; remove one of them", name, t.nameOf(variable))
			}

			if key == "ssl.endpoint.identification.algorithm" { // an empty value has a meaning
				t.env[variable] = other
			}
			t.rename(name, variable)
		case name == bitnamiConfigVariable && filepath.Clean(t.env[name]) == bitnamiConfig:
			delete(t.env, name)
		case name == "KAFKA_KRAFT_CLUSTER_ID", name == "KAFKA_CLUSTER_ID":
			t.rename(name, clusterIDVariable)
		case name == "KAFKA_ENABLE_KRAFT", name == "ALLOW_PLAINTEXT_LISTENER", name == "KAFKA_CLIENT_USERS", name == "KAFKA_TLS_CLIENT_AUTH":
			t.bitnami = true
		}
	}
	t.defaultListeners = t.bitnami
	return conflict
}

// commandVariables contain commands whose output is the value of another variable.
var commandVariables = []struct{ command, variable string }{
	{"HOSTNAME_COMMAND", "KAFKA_ADVERTISED_HOST_NAME"},
	{"PORT_COMMAND", "KAFKA_ADVERTISED_PORT"},
	{"BROKER_ID_COMMAND", "KAFKA_BROKER_ID"},
	{"RACK_COMMAND", "KAFKA_BROKER_RACK"},
	{"KAFKA_BROKER_ID_COMMAND", "KAFKA_BROKER_ID"},
	{"KAFKA_NODE_ID_COMMAND", "KAFKA_NODE_ID"},
	{"KAFKA_CONTROLLER_QUORUM_VOTERS_COMMAND", "KAFKA_CONTROLLER_QUORUM_VOTERS"},
}

// fromCommands runs the commands of wurstmeister's and Bitnami's images.
// _{NAME_OF_THE_COMMAND} in other variables is replaced by the output.
func (t *translation) fromCommands(host containerHost) error {
	for _, entry := range commandVariables {
		command := t.env[entry.command]
		if command == "" {
			continue
		}

		value, err := host.evaluate(command)
		value = strings.TrimSpace(value)
		if err == nil && value == "" {
			err = errors.New("no output")
		}
		if err != nil {
			return fmt.Errorf("Failed to evaluate %s=%s: %w", entry.command, command, err)
		}

		for name, text := range t.env {
			t.env[name] = strings.ReplaceAll(text, "_{"+entry.command+"}", value)
		}
		t.set(entry.variable, value, entry.command)
		delete(t.env, entry.command)
	}
	return nil
}

// unprefixed maps the variables of the Debezium, Spotify and Landoop images to Confluent's. Only distinctive variables
// identify such an image; the other names are too common.
var unprefixed = []struct {
	variable, target string
	distinctive      bool
}{
	{"ZOOKEEPER_CONNECT", zooKeeperConnect, true},
	{"NODE_ID", "KAFKA_BROKER_ID", true},
	{"BROKER_ID", "KAFKA_BROKER_ID", true},
	{"ADVERTISED_HOST_NAME", "KAFKA_ADVERTISED_HOST_NAME", true},
	{"ADVERTISED_PORT", "KAFKA_ADVERTISED_PORT", true},
	{"CREATE_TOPICS", "KAFKA_CREATE_TOPICS", true},
	{"NODE_ROLE", "", true},
	{"HOST_NAME", "KAFKA_HOST_NAME", false},
	{"PORT", "KAFKA_PORT", false},
	{"LOG_LEVEL", rootLevelVariable, false},
	{"ADVERTISED_HOST", "KAFKA_ADVERTISED_HOST_NAME", true},
	{"LOG_RETENTION_HOURS", "KAFKA_LOG_RETENTION_HOURS", false},
	{"LOG_RETENTION_BYTES", "KAFKA_LOG_RETENTION_BYTES", false},
	{"NUM_PARTITIONS", "KAFKA_NUM_PARTITIONS", false},
	{"AUTO_CREATE_TOPICS", "KAFKA_AUTO_CREATE_TOPICS_ENABLE", false},
	{landoopHost, "KAFKA_ADVERTISED_HOST_NAME", true},
	{"BROKER_PORT", "KAFKA_PORT", false},
}

const landoopHost = "ADV_HOST"

// fromUnprefixed converts the variables of images whose variables have no prefix.
func (t *translation) fromUnprefixed() {
	detected := false
	if t.env.has(landoopHost) {
		t.notes = append(t.notes, "Unlike images that use "+landoopHost+", this one does not contain Kafka Connect. The schema "+
			"registry and the HTTP proxy run only with KAFKA_SCHEMA_REGISTRY_LISTENER and KAFKA_HTTP_PROXY_LISTENER. It does not "+
			"open the ports that PASSWORD and ENABLE_SSL protect, and ignores them")
	}

	if t.env.has("KAFKA_NODE_ID") { // the standard variable takes precedence
		delete(t.env, "NODE_ID")
		delete(t.env, "BROKER_ID")
	}

	// The order of the table matters: a common name counts only if a distinctive variable above it is set.
	for _, entry := range unprefixed {
		if entry.distinctive && t.env.has(entry.variable) {
			detected = true
		}
		if detected && entry.target != "" {
			t.rename(entry.variable, entry.target)
		}
	}
	if !detected {
		return
	}

	if !t.env.has("KAFKA_NODE_ID") {
		t.set("KAFKA_BROKER_ID", "1", "")
	}
	t.defaultListeners = true

	// A cluster ID without ZooKeeper selects KRaft, with the roles that NODE_ROLE names.
	if !t.env.has(clusterIDVariable) || t.env.has(zooKeeperConnect) {
		return
	}
	t.set("KAFKA_CONTROLLER_LISTENER_NAMES", controllers, "")
	if role := t.env["NODE_ROLE"]; role == "broker" {
		t.set("KAFKA_PROCESS_ROLES", role, "NODE_ROLE")
		return
	}

	port := t.env.or("CONTROLLER_PORT", "9093")
	t.controllerListener = controllers + "://:" + port
	t.set("KAFKA_CONTROLLER_QUORUM_VOTERS", t.env.or("KAFKA_NODE_ID", t.env["KAFKA_BROKER_ID"])+"@localhost:"+port, "")
	if role := t.env["NODE_ROLE"]; role == "controller" {
		t.set("KAFKA_PROCESS_ROLES", role, "NODE_ROLE")
		t.set("KAFKA_LISTENERS", t.controllerListener, "CONTROLLER_PORT")
	}
	t.set("KAFKA_PROCESS_ROLES", "broker,controller", "") // has no effect if the role has just been set
}

// portOf returns the validated port in a variable, or "" if it is not set.
func (t *translation) portOf(variable string) (string, error) {
	text := t.env[variable]
	if text == "" {
		return "", nil
	}
	if n, err := strconv.ParseUint(text, 10, 16); err != nil || n == 0 {
		return "", fmt.Errorf("Invalid port in %s: %s", t.nameOf(variable), text)
	}
	return text, nil
}

// withUserNames replaces properties and Confluent's variables in an error with the variable names that the user set.
// Properties of a mounted file keep their names.
func (t *translation) withUserNames(err error) error {
	return errors.New(settingNames().ReplaceAllStringFunc(err.Error(), func(name string) string {
		if strings.ToUpper(name) == name {
			return t.nameOf(name)
		}
		if _, known := config.Broker(name); known || config.IsAuthorizerKey(name) {
			return t.nameOf(variableOf(name))
		}
		return name
	}))
}

// settingNames matches variable and property names. Single-word properties are excluded, because they could be ordinary words.
var settingNames = sync.OnceValue(func() *regexp.Regexp {
	return regexp.MustCompile(`\bKAFKA_[A-Z0-9_]+\b|\b[a-z][a-z0-9]*(\.[a-z0-9]+)+\b`)
})
