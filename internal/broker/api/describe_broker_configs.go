package api

import (
	"slices"
	"strconv"

	"github.com/brolga-io/brolga/internal/model/config"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// broker describes this broker's configuration or, for an empty name, the dynamic defaults of all brokers. A broker can
// describe only its own configuration.
func (d configDescription) broker(name string) ([]configRow, error) {
	if name == "" {
		return d.brokerDefaults(), nil
	}
	id, err := strconv.ParseInt(name, 10, 32)
	if err != nil {
		return nil, wire.Errorf(wire.InvalidRequest, "Broker id must be an integer, but it is: %s", name)
	}
	if int32(id) != d.a.BrokerID {
		return nil, wire.Errorf(wire.InvalidRequest,
			"Unexpected broker id, expected %d or empty string, but received %s", d.a.BrokerID, name)
	}

	broker, stored := d.a.Config(), d.c.Image.Config(resourceBroker, name)
	rows := []configRow{}
	for _, def := range config.BrokerDefs() {
		if !d.wanted(def) {
			continue
		}

		value, source, set := broker.Get(def.Name)
		if storedValue, ok := stored[def.Name]; ok && source != config.SourceDynamicBroker {
			// The key has no effect, but it is listed so that tools can delete it.
			value, set = storedValue, true
			source = config.SourceDynamicBroker
		}
		// The configuration may leave the port to the system; see Registry.URL.
		if registry := d.a.Registry.Load(); registry != nil && registry.URL != "" && def.Name == "schema.registry.listener" {
			value = registry.URL
		}
		if def.DynamicOnly && source == config.SourceDefault {
			continue
		}

		chain := broker.BrokerSynonyms(def.Name)
		if def.Name == config.DefaultFactorKey && source == config.SourceDefault { // this default depends on the cluster
			value = strconv.Itoa(d.c.Image.DefaultReplicationFactor(d.c.Image.Files()))
			chain = []config.Synonym{{Name: def.Name, Value: value, Source: source}}
		}

		row := d.row(def, value, set)
		row.ReadOnly = def.Update == config.ReadOnly
		row.ConfigSource = int8(source)
		d.synonyms(&row, chain)
		rows = append(rows, row)
	}

	// The keys without a definition follow. As above, a stored value is listed even if it has no effect.
	chainOf := func(name string) []config.Synonym {
		chain := broker.BrokerSynonyms(name)
		if storedValue, ok := stored[name]; ok && (len(chain) == 0 || chain[0].Source != config.SourceDynamicBroker) {
			chain = slices.Insert(chain, 0, config.Synonym{Name: name, Value: storedValue, Source: config.SourceDynamicBroker})
		}
		return chain
	}
	rows = append(rows, d.custom(chainOf, stored, broker.Cluster, broker.Static.Set())...)
	return append(rows, d.unknown(broker.Static.Unknown())...), nil
}

// unknown lists the unknown keys of the properties file, without their values.
func (d configDescription) unknown(names []string) []configRow {
	rows := []configRow{}
	for _, name := range names {
		if d.keys != nil && !slices.Contains(d.keys, name) {
			continue
		}
		row := configRow{Name: name, ReadOnly: true, IsSensitive: true, ConfigSource: int8(config.SourceStaticBroker)}
		d.synonyms(&row, []config.Synonym{{Name: name, Source: config.SourceStaticBroker}})

		// `brolga secure --check` requests this key by name. It is omitted from a full listing, to match Kafka.
		if name == "allow.everyone.if.no.acl.found" && len(d.keys) > 0 && d.a.Authorizer != nil {
			value := strconv.FormatBool(d.a.Authorizer.AllowIfNoACL)
			row.Value, row.IsSensitive = &value, false
		}
		rows = append(rows, row)
	}
	return rows
}

// brokerDefaults returns the cluster-wide dynamic configs.
func (d configDescription) brokerDefaults() []configRow {
	configs := d.c.Image.Config(resourceBroker, "")
	rows := []configRow{}
	for _, def := range config.BrokerDefs() {
		value, ok := configs[def.Name]
		if !ok || (len(d.keys) > 0 && !slices.Contains(d.keys, def.Name)) {
			continue
		}

		row := d.row(def, value, true)
		row.ConfigSource = int8(config.SourceDynamicDefaultBroker)
		d.synonyms(&row, []config.Synonym{{Name: def.Name, Value: value, Source: config.SourceDynamicDefaultBroker}})
		rows = append(rows, row)
	}

	only := func(name string) []config.Synonym {
		return []config.Synonym{{Name: name, Value: configs[name], Source: config.SourceDynamicDefaultBroker}}
	}
	return append(rows, d.custom(only, configs)...)
}

// custom lists the keys without a definition: listener-specific keys and unknown stored keys. As in Kafka, the values
// of unknown keys are hidden, because they may be secrets of a plugin. A chain begins with the effective value.
func (d configDescription) custom(chainOf func(string) []config.Synonym, stored ...map[string]string) []configRow {
	var names []string
	for _, configs := range stored {
		for name := range configs {
			if _, known := config.Broker(name); !known && (len(d.keys) == 0 || slices.Contains(d.keys, name)) {
				names = append(names, name)
			}
		}
	}
	slices.Sort(names)
	names = slices.Compact(names)

	rows := make([]configRow, 0, len(names))
	for _, name := range names {
		chain := chainOf(name)
		row := configRow{IsSensitive: true}
		_, _, base := config.SplitListenerPrefix(name)
		if def, known := config.Broker(base); known {
			row = d.row(def, chain[0].Value, true)
			row.Documentation = nil
		}

		row.Name = name
		row.ReadOnly = true
		row.ConfigSource = chainSource(chain)
		d.synonyms(&row, chain)
		rows = append(rows, row)
	}
	return rows
}
