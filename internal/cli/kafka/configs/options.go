package configs

import (
	"slices"
	"strings"

	"github.com/brolga-io/brolga/internal/cli/adminclient"
	"github.com/brolga-io/brolga/internal/cli/joptsimple"
	"github.com/brolga-io/brolga/internal/model/config"
)

// The entity types of kafka-configs, in the order in which its messages list them.
const (
	entityTopics        = "topics"
	entityClients       = "clients"
	entityUsers         = "users"
	entityBrokers       = "brokers"
	entityIPs           = "ips"
	entityClientMetrics = "client-metrics"
	entityGroups        = "groups"
	entityLoggers       = "broker-loggers"
)

func entityTypes() []string {
	return []string{entityLoggers, entityTopics, entityClients, entityUsers, entityBrokers, entityIPs, entityClientMetrics, entityGroups}
}

// configsOptions are the options of kafka-configs.
type configsOptions struct {
	parser *joptsimple.Parser
	set    *joptsimple.OptionSet

	bootstrap, controller, commandConfig  *joptsimple.Option
	alter, describe, all                  *joptsimple.Option
	entityType, entityName, entityDefault *joptsimple.Option
	add, addFile, remove                  *joptsimple.Option
	shortcuts, defaults                   []entityFlag
}

// entityFlag is a shortcut option for an entity type and name, such as --topic, or for the
// type's default entity.
type entityFlag struct {
	option     *joptsimple.Option
	entityType string
}

func newConfigsOptions() *configsOptions {
	p := joptsimple.NewParser()
	o := &configsOptions{parser: p}
	o.bootstrap = p.Accepts("bootstrap-server", "The Kafka servers to connect to.").WithRequired("server to connect to")
	o.controller = p.Accepts("bootstrap-controller", "The Kafka controllers to connect to.").WithRequired("controller to connect to")
	o.commandConfig = p.Accepts("command-config", "Property file containing configs to be passed to Admin Client. "+
		"This is used only with --bootstrap-server option for describing and altering broker configs.").
		WithRequired("command config property file")

	o.alter = p.Accepts("alter", "Alter the configuration for the entity.")
	o.describe = p.Accepts("describe", "List configs for the given entity.")
	o.all = p.Accepts("all", "List all configs for the given entity, including static configs if available.")

	o.entityType = p.Accepts("entity-type",
		"Type of entity (topics/clients/users/brokers/broker-loggers/ips/client-metrics/groups)").WithRequired("")
	o.entityName = p.Accepts("entity-name",
		"Name of entity (topic name/client id/user principal name/broker id/ip/client metrics/group id)").WithRequired("")
	o.entityDefault = p.Accepts("entity-default", "Default entity name for clients/users/brokers/ips (applies to corresponding entity type)")

	o.add = p.Accepts("add-config", "Key Value pairs of configs to add. Square brackets can be used to group values which contain commas: "+
		"'k1=v1,k2=[v1,v2,v2],k3=v3'. The following is a list of valid configurations: "+knownConfigs()).WithRequired("")
	o.addFile = p.Accepts("add-config-file",
		"Path to a properties file with configs to add. See add-config for a list of valid configurations.").WithRequired("")
	o.remove = p.Accepts("delete-config", "config keys to remove 'k1,k2'").WithRequired("")

	p.AcceptsOld("force")
	o.acceptShortcuts(p)
	return o
}

func (o *configsOptions) acceptShortcuts(p *joptsimple.Parser) {
	named := func(name, desc, entityType string) {
		o.shortcuts = append(o.shortcuts, entityFlag{p.Accepts(name, desc).WithRequired(""), entityType})
	}
	byDefault := func(name, desc, entityType string) {
		o.defaults = append(o.defaults, entityFlag{p.Accepts(name, desc), entityType})
	}

	named("topic", "The topic's name.", entityTopics)
	named("client", "The client's ID.", entityClients)
	named("user", "The user's principal name.", entityUsers)
	named("broker", "The broker's ID.", entityBrokers)
	named("broker-logger", "The broker's ID for its logger config.", entityLoggers)
	named("ip", "The IP address.", entityIPs)
	named("client-metrics", "The client metrics config resource name.", entityClientMetrics)
	named("group", "The group's ID.", entityGroups)

	byDefault("client-defaults", "The config defaults for all clients.", entityClients)
	byDefault("user-defaults", "The config defaults for all users.", entityUsers)
	byDefault("broker-defaults", "The config defaults for all brokers.", entityBrokers)
	byDefault("ip-defaults", "The config defaults for all IPs.", entityIPs)
}

// givenTypes returns the entity types that were given, with --entity-type or a shortcut.
func (o *configsOptions) givenTypes() []string {
	types := slices.Clone(o.set.All(o.entityType))
	for _, f := range slices.Concat(o.shortcuts, o.defaults) {
		if o.set.Has(f.option) {
			types = append(types, f.entityType)
		}
	}
	return types
}

// givenNames returns the entity names, ordered like their types. An empty name means the
// default entity.
func (o *configsOptions) givenNames() ([]string, error) {
	var names []string
	// --entity-name and --entity-default are matched with the types by position, so their order on the command line counts.
	given := o.set.All(o.entityName)
	for _, occurrence := range o.set.Order {
		switch occurrence {
		case o.entityName:
			names = append(names, given[0])
			given = given[1:]
		case o.entityDefault:
			names = append(names, "")
		}
	}

	for _, f := range o.shortcuts {
		if o.set.Has(f.option) {
			name, err := o.set.Value(f.option)
			if err != nil {
				return nil, err
			}
			names = append(names, name)
		}
	}
	for _, f := range o.defaults {
		if o.set.Has(f.option) {
			names = append(names, "")
		}
	}
	return names, nil
}

// knownConfigs returns the part of the help that lists the available configs.
func knownConfigs() string {
	var broker, group, metrics []string
	for _, d := range config.BrokerDefs() {
		if !d.Own && d.Update != config.ReadOnly {
			broker = append(broker, d.Name)
		}
	}
	for _, d := range config.GroupDefs() {
		if !d.Own {
			group = append(group, d.Name)
		}
	}
	for _, d := range config.ClientMetricsDefs() {
		metrics = append(metrics, d.Name)
	}

	section := func(entityType string, names []string) string {
		slices.Sort(names)
		text := "For entity-type '" + entityType + "': \n"
		for _, name := range names {
			text += "\t" + name + "\n"
		}
		return text
	}
	return "For entity-type 'topics': \n" + adminclient.TopicConfigNames() + "\n" +
		section(entityBrokers, broker) +
		section(entityUsers, append(scramNames(), clientQuotas()...)) +
		section(entityClients, clientQuotas()) +
		section(entityIPs, ipQuotas()) +
		section(entityClientMetrics, metrics) +
		section(entityGroups, group) +
		"Entity types 'users' and 'clients' may be specified together to update config for clients of a specific user."
}

func scramNames() []string { return []string{"SCRAM-SHA-256", "SCRAM-SHA-512"} }

func clientQuotas() []string {
	return []string{"consumer_byte_rate", "controller_mutation_rate", "producer_byte_rate", "request_percentage"}
}

func ipQuotas() []string { return []string{"connection_creation_rate"} }

// singular returns the singular form of an entity type, for use in messages.
func singular(entityType string) string { return strings.TrimSuffix(entityType, "s") }
