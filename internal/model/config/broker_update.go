package config

import (
	"maps"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

// ValidateBroker validates the complete dynamic configuration of one broker or, if perBroker is false, the cluster-wide
// defaults. Unknown names are accepted, as in Kafka, unless they look like security keys. The error code is INVALID_REQUEST.
//
// Each value is validated in isolation; Effective.CheckRules checks constraints between keys.
func ValidateBroker(configs map[string]string, perBroker bool) error {
	if err := checkUpdatable(configs); err != nil {
		return err
	}

	var perBrokerOnly []string
	for _, name := range sortedKeys(configs) {
		_, _, base := SplitListenerPrefix(name)
		def, ok := Broker(base)
		if !ok {
			continue
		}

		value, err := def.Parse(configs[name])
		if err == nil {
			err = checkDynamicValue(def, value, configs[name])
		}
		if err != nil {
			return err
		}

		if def.Update == PerBroker && !perBroker {
			perBrokerOnly = append(perBrokerOnly, name)
		}
	}

	if len(perBrokerOnly) > 0 {
		return invalid("Cannot update these configs at default cluster level, broker id must be specified: [",
			strings.Join(perBrokerOnly, ", "), "]")
	}

	return checkStartupOnly(configs)
}

// checkStartupOnly rejects keys that Kafka accepts dynamically but brolga reads only at startup.
func checkStartupOnly(configs map[string]string) error {
	for _, name := range []string{"config.providers", "listeners", "listener.security.protocol.map", "num.recovery.threads.per.data.dir"} {
		if _, ok := configs[name]; ok {
			return invalid(name, " cannot be updated dynamically: change it in the broker's configuration file and restart the broker.")
		}
	}
	return checkFileOnlySecurity(configs)
}

// checkUpdatable rejects keys that have no listener prefix and are read-only or require one.
func checkUpdatable(configs map[string]string) error {
	var readOnly, needPrefix []string
	for _, name := range sortedKeys(configs) {
		listener, _, base := SplitListenerPrefix(name)
		def, ok := Broker(base)
		switch {
		case !ok: // unknown names are accepted
		case def.Update == ReadOnly && listener == "":
			readOnly = append(readOnly, name)
		case needsListener(base) && listener == "":
			needPrefix = append(needPrefix, name)
		}
	}

	if len(readOnly) > 0 {
		return invalid("Cannot update these configs dynamically: [", strings.Join(readOnly, ", "), "]")
	}
	if len(needPrefix) > 0 {
		return invalid("These security configs can be dynamically updated only per-listener using the listener prefix: [",
			strings.Join(needPrefix, ", "), "]")
	}
	return nil
}

// needsListener reports whether a key can be updated only with a listener prefix. This applies to TLS key stores and
// trust stores.
func needsListener(name string) bool {
	return name == "ssl.key.password" || strings.HasPrefix(name, "ssl.keystore.") || strings.HasPrefix(name, "ssl.truststore.")
}

// IsListenerStoreKey reports whether name is a key store or trust store key with a listener prefix. These are the only
// security keys that can be changed while a node runs.
func IsListenerStoreKey(name string) bool {
	listener, _, base := SplitListenerPrefix(name)
	_, known := Broker(base)
	return listener != "" && known && needsListener(base) && name == strings.ToLower(name)
}

// securityPrefixes begin the keys for authentication and authorization that IsSecurityKey omits, and misspellings of those that it has.
var securityPrefixes = []string{
	"allow.everyone.", "authorizer.", "confluent.authorizer.", "delegation.token.", "principal.", "security.", "super.",
}

// serviceSecurityKey matches the keys that are meant to protect a broker's services, which read only the configuration file.
var serviceSecurityKey = regexp.MustCompile(`^(console|http\.proxy|schema\.registry)\.(.*\.)?(ssl|sasl|auth|login|users?\.file)`)

// isFileOnlySecurityKey reports whether name is meant for TLS, authentication or authorization, and has no effect as a dynamic config.
func isFileOnlySecurityKey(name string) bool {
	listener, _, base := SplitListenerPrefix(strings.ToLower(name))
	if listener != "" && (strings.Contains(base, ".ssl.") || strings.Contains(base, ".sasl.")) {
		return true // the key follows a mechanism to which it does not apply, or a listener's name that has dots
	}

	base = strings.ReplaceAll(base, "_", ".")
	return (IsSecurityKey(base) || matchesAny(securityPrefixes, base) || serviceSecurityKey.MatchString(base)) && !IsListenerStoreKey(name)
}

// checkFileOnlySecurity rejects all security keys other than those of a listener's key store and trust store. If they were stored, they
// would show a protection that does not exist. If they were applied, ALTER_CONFIGS would suffice to add a super user's password, to
// disable authentication or to make the node call any URL.
func checkFileOnlySecurity(configs map[string]string) error {
	var fixed []string
	for _, name := range sortedKeys(configs) {
		if isFileOnlySecurityKey(name) {
			fixed = append(fixed, name)
		}
	}
	if fixed == nil {
		return nil
	}
	return invalid("Cannot update these configs dynamically: [", strings.Join(fixed, ", "),
		"]. Change them in the broker's configuration file and restart the broker.")
}

// CheckStoredSecurity returns an error if a stored dynamic config sets a security key of one of the node's listeners to
// a value that differs from the file. Apache Kafka applies such configs, and brolga does not, so starting could
// disable client authentication or restore an old password. A per-broker value overrides the cluster's.
func CheckStoredSecurity(static *Static, cluster, perBroker map[string]string) error {
	stored := map[string]string{}
	maps.Copy(stored, cluster)
	maps.Copy(stored, perBroker)

	for _, name := range sortedKeys(stored) {
		listener, _, base := SplitListenerPrefix(name)
		ownListener := slices.ContainsFunc(static.listeners, func(l Listener) bool { return strings.EqualFold(l.Name, listener) })
		wasApplied := ownListener && IsSecurityKey(base) && !needsListener(base)
		if wasApplied && static.set[name] != stored[name] {
			return invalid("The dynamic config ", name, " is stored in the cluster, but can only be set in the configuration file. ",
				"Set the same value in this node's file, or delete the dynamic config with kafka-configs on the previous release.")
		}
	}
	return nil
}

// checkDynamicValue performs the checks that a dynamic value must pass in addition to Def.Parse. value is the canonical form of given.
func checkDynamicValue(def Def, value, given string) error {
	// The canonical form has no duplicates, so it is shorter if the given list had any.
	if def.Type == List && def.Name != "config.providers" && len(SplitList(value)) < len(SplitList(given)) {
		return invalid("Configuration '", def.Name, "' values must not be duplicated.")
	}

	switch def.Name {
	case "max.connections", "max.connection.creation.rate":
		if toLong(value) < 1 {
			return invalid("Invalid ", def.Name, " ", value)
		}
	case "metric.reporters":
		for _, class := range SplitList(value) {
			if class != def.Default { // Kafka's JmxReporter
				return invalidValue(def.Name, class, "Class "+class+" could not be found.")
			}
		}
	}

	return checkClass(def, value)
}

// CheckRules validates the effective configuration against the constraints of a static configuration and against those
// that Kafka applies only to updates. before is the configuration before the update.
func (e Effective) CheckRules(before Effective) error {
	merged := e.merged()
	if err := merged.checkRules(); err != nil {
		return err
	}
	if err := checkLocalRetention(ResolveTopic(nil, merged.Lookup), "log."); err != nil {
		return err
	}

	return merged.checkThreadPools(before.merged(), e.Static)
}

// merged returns a Static that combines the static and dynamic values. It skips dynamic values that are unknown or cannot be parsed.
func (e Effective) merged() *Static {
	merged := *e.Static
	merged.set = e.Static.Set()

	for _, level := range []map[string]string{e.Cluster, e.PerBroker} { // the later level takes precedence
		for name, value := range level {
			_, _, base := SplitListenerPrefix(name)
			if d, ok := Broker(base); ok {
				if value, err := d.Parse(value); err == nil {
					merged.set[name] = value
				}
			}
		}
	}

	return &merged
}

// Special values of the retention configs.
const (
	noLimit      = -1
	localAsTotal = -2 // for local retention: the same as the total retention
)

// checkLocalRetention checks that local retention does not exceed total retention, and that the remote copy lag does
// not exceed local retention. prefix turns the names of topic configs into those that the error reports.
func checkLocalRetention(settings TopicSettings, prefix string) error {
	limits := []struct {
		unit              string
		local, total, lag int64
	}{
		{"bytes", settings.LocalRetentionBytes, settings.RetentionBytes, settings.RemoteCopyLagBytes},
		{"ms", settings.LocalRetentionMs, settings.RetentionMs, settings.RemoteCopyLagMs},
	}

	for _, limit := range limits {
		key, totalKey := prefix+"local.retention."+limit.unit, prefix+"retention."+limit.unit
		local, total := strconv.FormatInt(limit.local, 10), strconv.FormatInt(limit.total, 10)
		if limit.total >= 0 && limit.local == noLimit {
			return invalidValue(key, local, "Value must not be -1 as "+totalKey+" value is set as "+total+".")
		}
		if limit.total >= 0 && limit.local > limit.total {
			return invalidValue(key, local, "Value must not be more than "+totalKey+" property value: "+total)
		}
	}

	for _, limit := range limits {
		effective := limit.local
		if effective == localAsTotal {
			effective = limit.total
		}
		if effective >= 0 && limit.lag > effective {
			return invalidValue(prefix+"remote.copy.lag."+limit.unit, strconv.FormatInt(limit.lag, 10),
				"Value must not exceed "+prefix+"local.retention."+limit.unit+" (effective value: "+strconv.FormatInt(effective, 10)+")")
		}
	}
	return nil
}

// threadPoolKeys lists the thread pool sizes, which a single update may at most double or halve.
var threadPoolKeys = []string{
	"background.threads", "num.io.threads", "num.network.threads", "num.recovery.threads.per.data.dir", "num.replica.fetchers",
	"remote.log.manager.copier.thread.pool.size", "remote.log.manager.expiration.thread.pool.size",
	"remote.log.manager.follower.thread.pool.size", "remote.log.reader.threads",
}

// checkThreadPools rejects an update that more than doubles or halves a thread pool, with an exception for the fetchers. s is the
// configuration after the update, and started the one with which the process started.
func (s *Static) checkThreadPools(before, started *Static) error {
	for _, name := range threadPoolKeys {
		now, was := s.Long(name), before.Long(name)
		messageStart := "Dynamic thread count update validation failed for " + name + "=" + strconv.FormatInt(now, 10) + ", value should "
		switch {
		case name == fetchersKey && started.Long(name) > 1 && now <= started.Long(name):
			// The default grows with the cores. That must not reject a change that is valid from Kafka's default, or its removal.
		case now < was/2:
			return invalid(messageStart, "be at least half the current value ", strconv.FormatInt(was, 10))
		case now > was*2:
			return invalid(messageStart, "not be greater than double the current value ", strconv.FormatInt(was, 10))
		}
	}
	return nil
}

// Ignored describes a dynamic config that is stored but not applied.
type Ignored struct {
	Name, Value string // Value is empty for sensitive and unknown keys
	PerBroker   bool   // stored for one broker, not cluster-wide
	Reason      error
}

// ResolveEffective returns the effective configuration of a broker, omitting stored values that are invalid or violate a
// constraint. Metadata may hold such values, and applying them could lose data. An omitted value falls back to
// the next level of precedence.
func ResolveEffective(static *Static, cluster, perBroker map[string]string) (Effective, []Ignored) {
	whole := Effective{Static: static, Cluster: cluster, PerBroker: perBroker}
	if whole.validateStored() == nil {
		return whole, nil
	}

	// Every value starts out as rejected, and is accepted if the configuration stays valid with it.
	type entry struct {
		name      string
		perBroker bool
	}
	var rejected []entry
	for _, name := range sortedKeys(cluster) {
		rejected = append(rejected, entry{name: name})
	}
	for _, name := range sortedKeys(perBroker) {
		rejected = append(rejected, entry{name: name, perBroker: true})
	}

	accepted := Effective{Static: static, Cluster: map[string]string{}, PerBroker: map[string]string{}}
	levelsOf := func(e entry) (from, to map[string]string) {
		if e.perBroker {
			return perBroker, accepted.PerBroker
		}
		return cluster, accepted.Cluster
	}

	reasons := map[entry]error{}
	// Repeat until nothing changes, because a value may be valid only together with a later one.
	for before := -1; before != len(rejected); {
		before = len(rejected)
		rejected = slices.DeleteFunc(rejected, func(e entry) bool {
			from, to := levelsOf(e)
			to[e.name] = from[e.name]
			reasons[e] = accepted.validateStored()
			if reasons[e] != nil {
				delete(to, e.name)
			}
			return reasons[e] == nil
		})
	}

	var ignored []Ignored
	for _, e := range rejected {
		from, _ := levelsOf(e)
		omitted := Ignored{Name: e.name, Value: from[e.name], PerBroker: e.perBroker, Reason: reasons[e]}
		if _, _, base := SplitListenerPrefix(e.name); isSensitive(base) {
			omitted.Value = ""
		}
		ignored = append(ignored, omitted)
	}
	return accepted, ignored
}

// isSensitive reports whether the value of a broker key must be hidden. An unknown key may hold a secret too.
func isSensitive(name string) bool {
	d, ok := Broker(name)
	return !ok || d.Sensitive()
}

// validateStored returns an error for a stored value that validation should have rejected. It skips the limit on resizing
// thread pools, which applies only at the time of an update.
func (e Effective) validateStored() error {
	for _, level := range e.dynamicLevels() {
		if err := checkStartupOnly(level.configs); err != nil {
			return err
		}

		for name, value := range level.configs {
			_, _, base := SplitListenerPrefix(name)
			def, ok := Broker(base)
			if !ok {
				continue
			}

			// The canonical form also stands in for the given value, so a stored list may have duplicates, unlike one in an update.
			value, err := def.Parse(value)
			if err == nil {
				err = checkDynamicValue(def, value, value)
			}
			if err != nil {
				return err
			}
		}
	}

	return e.merged().checkRules()
}
