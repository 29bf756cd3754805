package daemon

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"os"
	"slices"
	"strconv"
	"strings"

	"github.com/brolga-io/brolga/internal/base/textfile"
	"github.com/brolga-io/brolga/internal/base/web"
	"github.com/brolga-io/brolga/internal/client/apply"
	"github.com/brolga-io/brolga/internal/client/manage/resources"
	"github.com/brolga-io/brolga/internal/launch/host"
	"github.com/brolga-io/brolga/internal/launch/nodeset"
	"github.com/brolga-io/brolga/internal/launch/seed"
	"github.com/brolga-io/brolga/internal/launch/services"
	"github.com/brolga-io/brolga/internal/model/config"
)

// Flags that set up a server. A normal server accepts only applyFlag.
const (
	controlFlag     = "--control"
	topicFlag       = "--topic"
	applyFlag       = "--apply"
	nodesFlag       = "--nodes"
	maxReplicasFlag = "--max-replication-factor"
)

// isEphemeralOnly reports whether an argument is one of the flags above that a normal server rejects.
func isEphemeralOnly(arg string) bool {
	flag, _, _ := strings.Cut(arg, "=")
	return arg == controlFlag || flag == topicFlag || flag == nodesFlag || flag == maxReplicasFlag
}

// ephemeralSetup is the validated command line of an ephemeral server.
type ephemeralSetup struct {
	dir         string
	args        []string       // the properties file and the overrides
	cfg         *config.Static // what the nodes have in common
	plan        seed.Plan
	control     bool // standard input carries commands
	nodes       int
	maxReplicas int // 0 for no limit
}

func loadEphemeralSetup(args []string, dir string) (_ *ephemeralSetup, err error) {
	setup := &ephemeralSetup{dir: dir, nodes: 1}
	if setup.args, err = setup.takeFlags(args); err != nil {
		return nil, err
	}
	setup.args = slices.DeleteFunc(setup.args, func(arg string) bool { return arg == ephemeralFlag || arg == verboseFlag })

	setup.cfg, err = setup.load(setup.args)
	// Schemas need a registry, so one is enabled even if the configuration has turned it off.
	if err == nil && setup.plan.NeedsRegistry() && setup.cfg.String(services.RegistryKey) == web.Off {
		setup.args = append(setup.args, "--override", services.RegistryKey+"=http://127.0.0.1:0")
		setup.cfg, err = setup.load(setup.args)
	}

	switch {
	case err != nil:
		return nil, err
	case !slices.Equal(setup.cfg.LogDirs(), []string{dir}) || setup.cfg.MetadataLogDir() != dir || setup.cfg.IsSet("log.dir"):
		return nil, errors.New("An ephemeral server stores its data in a temporary directory and deletes it on exit. Remove log.dirs, " +
			"log.dir and metadata.log.dir from the configuration, or run without " + ephemeralFlag + " to keep the data")
	case !setup.cfg.IsStandalone():
		return nil, errors.New("An ephemeral server cannot be part of a cluster. Remove controller.quorum.voters and " +
			"controller.quorum.bootstrap.servers from the configuration, and use " + nodesFlag + " for a cluster of its own")
	case setup.nodes > 1 && (setup.cfg.NodeID() != 1 || hasFixedPort(setup.cfg)):
		return nil, errors.New("Several nodes cannot share an ID or a port. Remove node.id, and use port 0 in all listeners")
	case setup.nodes > 1 && deniesOwnNodes(setup.cfg):
		return nil, errors.New("The authorizer would deny the nodes' requests to each other, which they send as User:ANONYMOUS. Use one " +
			"node, set allow.everyone.if.no.acl.found=true, or give CONTROLLER a secure protocol in listener.security.protocol.map")
	}

	// A program that controls the server does not show its warnings, so a misspelled key would go unnoticed.
	if unknown := setup.cfg.Ignored(); setup.control && len(unknown) > 0 {
		return nil, fmt.Errorf("Invalid configuration: unknown keys %v", unknown)
	}
	return setup, nil
}

// hasFixedPort reports whether any Kafka or HTTP listener has a port other than 0.
func hasFixedPort(cfg *config.Static) bool {
	for _, key := range httpListeners() {
		if address, err := web.ParseAddress(cfg.String(key)); err == nil && address.Port != "0" {
			return true
		}
	}
	return slices.ContainsFunc(cfg.Listeners(), func(l config.Listener) bool { return l.Port != 0 })
}

// deniesOwnNodes reports whether a cluster could never form, because its controllers would not authorize each other.
func deniesOwnNodes(cfg *config.Static) bool {
	superUsers, everyone, on := cfg.Authorizer()
	protocols := cfg.String("listener.security.protocol.map")
	plaintext := !strings.Contains(protocols, "CONTROLLER:") || strings.Contains(protocols, "CONTROLLER:PLAINTEXT")
	return on && plaintext && !everyone && !strings.Contains(superUsers, "User:ANONYMOUS")
}

// load returns a configuration in which a properties file and overrides take precedence over the defaults of an ephemeral server.
func (e *ephemeralSetup) load(args []string) (*config.Static, error) {
	file, overrides, err := parseArgs(args)
	if err != nil {
		return nil, err
	}

	const anyPort = "127.0.0.1:0"
	props := nodeset.Defaults(e.nodes)
	maps.Copy(props, config.Properties{"log.dirs": e.dir, "listeners": "PLAINTEXT://" + anyPort})
	for _, key := range httpListeners() {
		props[key] = "http://" + anyPort
	}

	if file != "" {
		own, err := host.ReadProperties(file)
		if err != nil {
			return nil, err
		}
		maps.Copy(props, own)
	}
	return config.LoadFrom(props, overrides, config.Sources{Env: os.LookupEnv, File: textfile.Read})
}

// positive returns the setter of a flag whose value is a positive number.
func positive(flag string, to *int) func(string) error {
	return func(value string) (err error) {
		if *to, err = strconv.Atoi(value); err != nil || *to < 1 {
			return fmt.Errorf("Invalid value %s for option %s: expected a positive number", value, flag)
		}
		return nil
	}
}

// takeFlags reads the flags above and returns the other arguments.
func (e *ephemeralSetup) takeFlags(args []string) (rest []string, _ error) {
	setters := map[string]func(string) error{
		topicFlag:       e.addTopic,
		applyFlag:       e.loadFile,
		nodesFlag:       positive(nodesFlag, &e.nodes),
		maxReplicasFlag: positive(maxReplicasFlag, &e.maxReplicas),
	}
	for i := 0; i < len(args); i++ {
		flag, value, inline := strings.Cut(args[i], "=")
		switch {
		case args[i] == controlFlag:
			e.control = true
			continue
		case setters[flag] == nil:
			rest = append(rest, args[i])
			continue
		case !inline && i+1 == len(args):
			return nil, fmt.Errorf("Option %s requires an argument", flag)
		case !inline:
			i++
			value = args[i]
		}

		if err := setters[flag](value); err != nil {
			return nil, err
		}
	}
	return rest, nil
}

// addTopic adds the topic of a --topic flag to the plan.
func (e *ephemeralSetup) addTopic(value string) error {
	spec, err := config.ParseTopicSpec(value)
	if err != nil {
		return fmt.Errorf("Invalid topic %s: %w", value, err)
	}
	// A partition count of -1 selects the broker's default.
	e.plan.Topics = append(e.plan.Topics, resources.NewTopic{
		Name: spec.Name, Partitions: int32(cmp.Or(spec.Partitions, -1)), ReplicationFactor: int16(spec.Replicas), Configs: spec.Configs,
	})
	return nil
}

func (e *ephemeralSetup) loadFile(path string) (err error) {
	if e.plan.File != nil {
		return errors.New("Option " + applyFlag + " cannot be repeated")
	}
	e.plan.File, err = apply.Load(path, os.LookupEnv)
	return err
}
