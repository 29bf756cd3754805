package embedded

import (
	"fmt"
	"io"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/brolga-io/brolga/internal/base/textfile"
	"github.com/brolga-io/brolga/internal/client/apply"
	"github.com/brolga-io/brolga/internal/client/manage/resources"
	"github.com/brolga-io/brolga/internal/launch/nodeset"
	"github.com/brolga-io/brolga/internal/launch/seed"
	"github.com/brolga-io/brolga/internal/model/config"
)

const clientListener = "CLIENT"

// Option configures a cluster.
type Option func(*options)

type options struct {
	nodes       int
	config      config.Properties
	nodeConfig  map[int]config.Properties
	log         io.Writer
	registry    bool
	files       []string
	plan        seed.Plan
	maxReplicas int
}

// WithNodes sets the number of nodes, from 1 (the default) to 100. Their IDs are 1 to n, and each is a broker. The first
// 1, 3 or 5 nodes, whichever is the largest that fits, are also controllers. A cluster therefore needs three nodes to
// remain available when any one of them stops.
func WithNodes(n int) Option { return func(o *options) { o.nodes = n } }

// WithConfig sets a broker configuration key on all nodes, as in server.properties. Starting fails if the key is unknown,
// if the value is invalid, or if the key is one that this package manages: node IDs, roles, listener addresses, the
// quorum and the data directories.
func WithConfig(key, value string) Option { return func(o *options) { o.config[key] = value } }

// WithNodeConfig is like [WithConfig] for a single node, for keys such as broker.rack. It takes precedence.
func WithNodeConfig(id int, key, value string) Option {
	return func(o *options) {
		if o.nodeConfig[id] == nil {
			o.nodeConfig[id] = config.Properties{}
		}
		o.nodeConfig[id][key] = value
	}
}

// WithLog writes the log of all nodes to w, one line per call. The calls are serialized and end when the cluster is
// closed. By default, [New] shows the log only if the test fails, and [Start] discards it.
func WithLog(w io.Writer) Option { return func(o *options) { o.log = w } }

// WithTopic creates a topic before the cluster is returned. It can be used several times.
func WithTopic(name string, partitions int32) Option {
	return WithConfiguredTopic(name, partitions, nil)
}

// WithConfiguredTopic is [WithTopic] for a topic with configs, such as cleanup.policy.
func WithConfiguredTopic(name string, partitions int32, configs map[string]string) Option {
	return func(o *options) {
		o.plan.Topics = append(o.plan.Topics, resources.NewTopic{Name: name, Partitions: partitions, Configs: configs})
	}
}

// WithMaxReplicationFactor gives n replicas to every topic that asks for more, whether an apply file or a client creates it, so that
// the definitions of a production cluster work with fewer nodes. As always, min.insync.replicas counts as at most the number of
// replicas. The limit does not apply to explicit replica assignments. The default, 0, is no limit.
func WithMaxReplicationFactor(n int) Option { return func(o *options) { o.maxReplicas = n } }

// WithSchemaRegistry starts a schema registry at [Cluster.SchemaRegistryURL], which the brokers also use for schema validation. It
// requires no login, even if the brokers do.
func WithSchemaRegistry() Option { return func(o *options) { o.registry = true } }

// WithApplyFile creates the topics, schemas and other resources in a file for `brolga apply` before the cluster is returned. A file
// with schemas implies [WithSchemaRegistry]. A cluster can have one file.
func WithApplyFile(path string) Option { return func(o *options) { o.files = append(o.files, path) } }

func newOptions(opts []Option) (*options, error) {
	settings := &options{nodes: 1, config: config.Properties{}, nodeConfig: map[int]config.Properties{}, log: io.Discard}
	for _, set := range opts {
		set(settings)
	}
	settings.log = &lockedWriter{w: settings.log}

	if settings.maxReplicas < 0 {
		return nil, fmt.Errorf("invalid maximum replication factor %d: must not be negative", settings.maxReplicas)
	}

	keys := slices.Collect(maps.Keys(settings.config))
	for id, props := range settings.nodeConfig {
		if id < 1 || id > settings.nodes {
			return nil, fmt.Errorf("invalid node %d in WithNodeConfig: the nodes are 1 to %d", id, settings.nodes)
		}
		keys = slices.AppendSeq(keys, maps.Keys(props))
	}
	for _, key := range keys {
		if err := checkKey(key); err != nil {
			return nil, err
		}
	}

	if len(settings.files) > 1 {
		return nil, fmt.Errorf("WithApplyFile can be used only once, but got %q", settings.files)
	}
	var err error
	if len(settings.files) == 1 {
		settings.plan.File, err = apply.Load(settings.files[0], os.LookupEnv)
	}
	return settings, err
}

// checkKey rejects the keys that would break the cluster or have no effect on it.
func checkKey(key string) error {
	switch key {
	case "node.id", "broker.id", "process.roles", "listeners", "advertised.listeners", "controller.listener.names",
		"controller.quorum.voters", "controller.quorum.bootstrap.servers", "log.dir", "log.dirs", "metadata.log.dir":
		return fmt.Errorf("invalid configuration: %s is set by package embedded and cannot be changed", key)
	}

	if strings.HasPrefix(key, "tables.") {
		return fmt.Errorf("invalid configuration %s: an embedded cluster does not write tables", key)
	}
	if strings.HasPrefix(key, "http.proxy.") {
		return fmt.Errorf("invalid configuration %s: an embedded cluster has no HTTP proxy", key)
	}

	forRegistry := strings.Contains(key, "schema.registry.") || key == "confluent.basic.auth.user.info" ||
		strings.HasPrefix(key, "confluent.ssl.")
	if strings.HasPrefix(key, "console.") || forRegistry {
		return fmt.Errorf("invalid configuration %s: an embedded cluster has no console, and WithSchemaRegistry has no settings", key)
	}
	return nil
}

// loadConfig returns the validated configuration of the node with an ID and a client address.
func (c *Cluster) loadConfig(id int, address string, settings *options) (*config.Static, error) {
	props := nodeset.Defaults(settings.nodes)
	maps.Copy(props, config.Properties{
		"node.id":                        strconv.Itoa(id),
		"log.dirs":                       filepath.Join(c.dir, strconv.Itoa(id)),
		"listeners":                      clientListener + "://" + address,
		"listener.security.protocol.map": clientListener + ":PLAINTEXT,CONTROLLER:PLAINTEXT",
		"inter.broker.listener.name":     clientListener,
		"metrics.listener":               "none",
		"console.listener":               "none",
	})

	c.nodes.Join(id, props)
	maps.Copy(props, settings.config)
	maps.Copy(props, settings.nodeConfig[id])

	cfg, err := config.LoadFrom(props, nil, config.Sources{File: textfile.Read})
	if err != nil {
		return nil, err
	}
	if unknown := cfg.Ignored(); len(unknown) > 0 {
		return nil, fmt.Errorf("invalid configuration: unknown keys %v", unknown)
	}
	return cfg, nil
}
