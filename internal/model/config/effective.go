package config

// Effective is the configuration of a broker: its static configuration combined with the per-broker and cluster-wide
// dynamic configs from the metadata log. The maps must not be modified and may be nil.
type Effective struct {
	Static    *Static
	PerBroker map[string]string // resource BROKER, this node's ID
	Cluster   map[string]string // resource BROKER, empty name
}

// Lookup returns the current value of a broker key, or its default. It ignores synonyms and
// skips invalid stored values.
func (e Effective) Lookup(name string) (string, bool) {
	v, _, ok := e.Get(name)
	return v, ok
}

// Get returns the current value of a broker key and its source; ok is false if it is null or
// the key is unknown.
func (e Effective) Get(name string) (value string, source Source, ok bool) {
	_, _, base := SplitListenerPrefix(name)
	if d, known := Broker(base); known {
		for _, level := range e.dynamicLevels() {
			if v, set := level.configs[name]; set {
				if v, err := d.Parse(v); err == nil {
					return v, level.source, true
				}
			}
		}
	}

	return e.Static.Get(name)
}

// IsSet reports whether the key was set explicitly, either statically or dynamically. Synonyms are ignored.
func (e Effective) IsSet(name string) bool {
	for _, level := range e.dynamicLevels() {
		if _, set := level.configs[name]; set {
			return true
		}
	}
	return e.Static.IsSet(name)
}

// Overridden returns the sorted keys whose static value has no effect because the cluster has another default. A cluster stores some
// defaults automatically, such as log.durability and min.insync.replicas. Sensitive keys are omitted.
func (e Effective) Overridden() (names []string) {
	for _, name := range sortedKeys(e.Cluster) {
		if def, ok := Broker(name); !ok || def.Sensitive() {
			continue
		}

		value, source, _ := e.Get(name)
		if source == SourceDynamicDefaultBroker && e.Static.IsSet(name) && value != e.Static.String(name) {
			names = append(names, name)
		}
	}
	return names
}

// dynamicLevel is a source of dynamic values.
type dynamicLevel struct {
	configs map[string]string
	source  Source
}

// dynamicLevels returns the sources of dynamic values in order of precedence.
func (e Effective) dynamicLevels() [2]dynamicLevel {
	return [2]dynamicLevel{{e.PerBroker, SourceDynamicBroker}, {e.Cluster, SourceDynamicDefaultBroker}}
}

// Synonym is a possible source of a value, as DescribeConfigs lists them. Value is empty for
// secret keys.
type Synonym struct {
	Name, Value string
	Source      Source
}

// BrokerSynonyms returns the chain of a broker key, starting with the effective value: per-broker, cluster default,
// static and default values of the key and of its synonyms. As in Kafka, a key that is null while a synonym is used has
// no chain.
func (e Effective) BrokerSynonyms(name string) []Synonym {
	names := brokerSynonyms(name)

	var chain []Synonym
	for _, level := range e.dynamicLevels() {
		for _, n := range names {
			if v, ok := level.configs[n]; ok {
				chain = append(chain, newSynonym(n, v, level.source))
			}
		}
	}

	for _, n := range names {
		if v, ok := e.Static.set[n]; ok {
			chain = append(chain, newSynonym(n, v, SourceStaticBroker))
		}
	}

	for _, n := range names {
		if d, ok := Broker(n); ok && d.HasDefault() && !d.DynamicOnly {
			chain = append(chain, newSynonym(n, e.Static.defaultOf(d), SourceDefault))
		}
	}

	// As in Kafka, the chain starts with the key itself, even if a synonym is set at a level of higher precedence.
	for i := range chain {
		if chain[i].Name == name {
			return chain[i:]
		}
	}
	return nil
}

// brokerSynonyms returns a key and its synonyms. A key with a listener prefix falls back to the key without the prefix.
func brokerSynonyms(name string) []string {
	_, _, base := SplitListenerPrefix(name)
	if base != name {
		return []string{name, base}
	}

	if name == "node.id" {
		return []string{name} // Kafka does not list broker.id as its synonym
	}

	def, _ := Broker(name)
	return append([]string{name}, def.Synonyms...)
}

// newSynonym returns an entry of a chain, without the value if the key is sensitive or unknown.
func newSynonym(name, value string, source Source) Synonym {
	_, _, base := SplitListenerPrefix(name)
	if isSensitive(base) {
		value = ""
	}
	return Synonym{name, value, source}
}

// TopicSynonyms returns the chain of a topic key: the topic's own value, then the chain of the
// corresponding broker key.
func (e Effective) TopicSynonyms(name string, overrides map[string]string) []Synonym {
	def, ok := Topic(name)
	if !ok {
		return nil
	}

	var chain []Synonym
	if v, set := overrides[name]; set {
		if canonical, err := def.Parse(v); err == nil {
			v = canonical
		}
		chain = append(chain, Synonym{name, v, SourceTopic})
	}

	if len(def.Synonyms) > 0 {
		chain = append(chain, e.BrokerSynonyms(def.Synonyms[0])...)
	}
	return chain
}

// GroupSynonyms returns the chain of a group key: the group's own value, then the chain of the
// corresponding broker key, or its own default.
func (e Effective) GroupSynonyms(name string, configs map[string]string) []Synonym {
	def, ok := Group(name)
	if !ok {
		return nil
	}

	var chain []Synonym
	if v, set := configs[name]; set {
		if canonical, err := def.Parse(v); err == nil {
			v = canonical
		}
		chain = append(chain, Synonym{name, v, SourceGroup})
	}

	switch {
	case len(def.Synonyms) > 0:
		chain = append(chain, e.BrokerSynonyms(def.Synonyms[0])...)
	case def.HasDefault():
		chain = append(chain, Synonym{name, def.Default, SourceDefault})
	}
	return chain
}

// GroupValue returns the current value of a group key: the group's own, else that of the
// corresponding broker key, else the default.
func (e Effective) GroupValue(name string, configs map[string]string) (value string, source Source, ok bool) {
	def, known := Group(name)
	if !known {
		return "", SourceUnknown, false
	}

	if v, set := configs[name]; set {
		if v, err := def.Parse(v); err == nil {
			return v, SourceGroup, true
		}
	}

	for _, s := range def.Synonyms {
		if v, source, ok := e.Get(s); ok {
			return v, source, true
		}
	}

	return def.Default, SourceDefault, !def.Null
}
