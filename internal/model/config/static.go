package config

import (
	"cmp"
	"maps"
	"slices"
	"strconv"
	"strings"
)

// Role is one of process.roles.
type Role string

// Process roles.
const (
	RoleBroker     Role = "broker"
	RoleController Role = "controller"
)

// Static is the configuration with which a process was started: the file, the --override
// arguments and the defaults. It never changes.
type Static struct {
	set     map[string]string // known keys that were set, canonical
	unknown []string          // unknown keys, sorted

	defaults      map[string]string // replace those of the keys' definitions; see ForMachine
	unknownValues map[string]string // the trimmed values of the unknown keys
	javaOptions   string            // the value of KAFKA_OPTS

	superUsers string // super.users, if an authorizer is configured
	everyone   bool   // allow.everyone.if.no.acl.found

	hidesMetrics bool // see HidesMetrics

	nodeID          int32
	roles           []Role
	listeners       []Listener // all, including the controller's
	advertised      []Listener // of the broker role
	controllerNames []string
	interBroker     string
	voters          []Voter
	bootstrap       []Address
}

// Standalone returns the properties of a single node without a file: both roles, one PLAINTEXT
// listener on localhost:9092, no controller listener, data in ./brolga-data, and internal
// topics with one replica.
func Standalone() Properties {
	return Properties{
		"process.roles":                    "broker,controller",
		"node.id":                          "1",
		"listeners":                        "PLAINTEXT://localhost:9092",
		"log.dirs":                         "./brolga-data",
		"offsets.topic.replication.factor": "1",
		"transaction.state.log.replication.factor":         "1",
		"transaction.state.log.min.isr":                    "1",
		"share.coordinator.state.topic.replication.factor": "1",
		"share.coordinator.state.topic.min.isr":            "1",
	}
}

// ForTests returns the properties of Standalone, tuned for short-lived brokers in application tests: the internal topics
// are small, and a new consumer group does not wait for more members.
func ForTests() Properties {
	p := Standalone()
	p["log.durability"] = "os" // the data is thrown away
	p["group.initial.rebalance.delay.ms"] = "0"
	p["offsets.topic.num.partitions"] = "3"
	p["transaction.state.log.num.partitions"] = "3"
	p["share.coordinator.state.topic.num.partitions"] = "3"
	return p
}

// Load validates props and the key=value overrides and returns the configuration. Later overrides take precedence.
// Errors use Kafka's message where one exists. Unknown keys are not an error.
func Load(props Properties, overrides []string) (*Static, error) {
	return LoadFrom(props, overrides, Sources{})
}

// LoadFrom is Load with references to config.providers replaced by their values.
func LoadFrom(props Properties, overrides []string, from Sources) (*Static, error) {
	merged := make(Properties, len(props)+len(overrides))
	maps.Copy(merged, props)
	for _, override := range overrides {
		key, value, ok := strings.Cut(override, "=")
		if !ok || key == "" {
			return nil, &InvalidError{"Invalid command line properties: " + override}
		}
		merged[key] = value
	}

	merged, err := merged.Resolve(from)
	if err != nil {
		return nil, err
	}

	s := &Static{set: make(map[string]string, len(merged)), unknownValues: map[string]string{}}
	if from.Env != nil {
		s.javaOptions, _ = from.Env("KAFKA_OPTS")
	}

	if err := s.parseValues(merged); err != nil {
		return nil, err
	}
	if err := s.check(); err != nil {
		return nil, err
	}
	s.resolveMetricsListener()
	return s, nil
}

// parseValues validates each value in isolation, in name order so that the first error is deterministic.
func (s *Static) parseValues(props Properties) error {
	names := make([]string, 0, len(props))
	for name := range props {
		names = append(names, name)
	}
	slices.Sort(names)

	for _, name := range names {
		_, _, base := SplitListenerPrefix(name)
		def, known := Broker(base)
		if !known {
			s.recordUnknown(name, props[name])
			continue
		}
		if def.DynamicOnly {
			continue // it cannot be set in a file, but is not unknown either
		}

		if err := checkResolved(def, name, props[name]); err != nil {
			return err
		}
		value, err := def.Parse(props[name])
		if err != nil {
			return err
		}
		if err := checkClass(def, value); err != nil {
			return err
		}
		s.set[name] = value
	}

	// The authorizer's keys are not broker keys, so the loop has treated them as unknown.
	if s.set[authorizerKey] != "" {
		s.superUsers = props[superUsersKey]
		s.everyone = IsTrue(props[everyoneKey])
	}

	return s.resolveNodeID()
}

// recordUnknown adds a key that is not a broker key to those that Unknown returns, unless it is obsolete or belongs to a config provider.
func (s *Static) recordUnknown(name, value string) {
	if isRemovedKey(name) || strings.HasPrefix(name, providersKey+".") {
		return
	}

	if strings.ContainsAny(name, `"';`) { // the rest of a JAAS value, after a missing backslash
		name = "(a line that may contain a password)"
		value = ""
	}
	s.unknown = append(s.unknown, name)
	s.unknownValues[name] = strings.TrimSpace(value)
}

// resolveNodeID merges node.id and its deprecated name, broker.id.
func (s *Static) resolveNodeID() error {
	node, hasNode := s.set["node.id"]
	broker, hasBroker := s.set["broker.id"]
	if hasNode && hasBroker && node != broker {
		return &InvalidError{"`node.id` and `broker.id` must be set to the same value. `broker.id` is deprecated, please use `node.id` instead."}
	}

	if hasBroker && !hasNode {
		// broker.id may be negative, but node.id may not.
		d, _ := Broker("node.id")
		if _, err := d.Parse(broker); err != nil {
			return err
		}
		s.set["node.id"] = broker
	}

	if hasNode {
		s.set["broker.id"] = node
	}
	return nil
}

// Get returns the value of a broker key and its source; ok is false if the value is null or
// the key is unknown. It ignores synonyms, but a key with a listener prefix falls back to the key without it.
func (s *Static) Get(name string) (value string, source Source, ok bool) {
	if v, found := s.set[name]; found {
		return v, SourceStaticBroker, true
	}

	_, _, base := SplitListenerPrefix(name)
	if base != name {
		return s.Get(base)
	}

	d, found := Broker(name)
	if !found || !d.HasDefault() {
		return "", SourceDefault, false
	}
	return s.defaultOf(d), SourceDefault, true
}

// defaultOf returns the default of a key, which ForMachine may have replaced.
func (s *Static) defaultOf(d Def) string { return cmp.Or(s.defaults[d.Name], d.Default) }

// IsSet reports whether the key was set in the file or as an override.
func (s *Static) IsSet(name string) bool {
	_, ok := s.set[name]
	return ok
}

// String returns the value of any broker key, "" if it is null. Like the typed accessors below, it panics if the key is unknown.
func (s *Static) String(name string) string {
	v, _, ok := s.Get(name)
	if !ok {
		if _, known := Broker(name); !known {
			panic("BUG: unknown config key " + name)
		}
	}
	return v
}

// Bool returns the value of a BOOLEAN key.
func (s *Static) Bool(name string) bool { return s.String(name) == "true" }

// Long returns the value of an INT, SHORT or LONG key, 0 when it is null.
func (s *Static) Long(name string) int64 {
	v := s.String(name)
	if v == "" {
		return 0
	}
	n, err := strconv.ParseInt(v, 10, 64)
	if err != nil {
		panic("BUG: config key " + name + " is not an integer")
	}
	return n
}

// Int returns the value of an INT or SHORT key, 0 when it is null.
func (s *Static) Int(name string) int { return int(s.Long(name)) }

// Double returns the value of a DOUBLE key.
func (s *Static) Double(name string) float64 {
	f, err := strconv.ParseFloat(s.String(name), 64)
	if err != nil {
		panic("BUG: config key " + name + " is not a number")
	}
	return f
}

// List returns the elements of a LIST key, nil when it is null or empty.
func (s *Static) List(name string) []string { return SplitList(s.String(name)) }

// Unknown returns the sorted keys that neither Kafka nor brolga defines. They are ignored and should be logged.
// Obsolete keys of earlier Kafka releases are not included.
func (s *Static) Unknown() []string { return s.unknown }

// UnknownValue returns the trimmed value of one of the Unknown keys. It may be a password: do not log it.
func (s *Static) UnknownValue(name string) string { return s.unknownValues[name] }

// Set returns the keys that were set, with their canonical values, in a new map. It contains
// passwords: do not log it.
func (s *Static) Set() map[string]string {
	out := make(map[string]string, len(s.set))
	maps.Copy(out, s.set)
	return out
}

// JavaOptions returns the environment variable KAFKA_OPTS, which may name a JAAS file.
func (s *Static) JavaOptions() string { return s.javaOptions }
