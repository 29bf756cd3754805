package host

import (
	"fmt"
	"log/slog"
	"maps"
	"regexp"
	"slices"
	"strings"

	"github.com/brolga-io/brolga/internal/model/config"
	"github.com/brolga-io/brolga/internal/model/config/kafkaui"
)

// UnknownSettings refines the rule for the settings that a service has not declared. Such a setting is rejected if it may be a
// protection. Otherwise it is ignored with a warning, because files are shared with other programs, and Kubernetes injects variables.
//
// Nothing but its name says what an unknown setting is for, so the rule consists of regular expressions. They ignore case, because
// variables such as AUTH_TYPE get pasted into files. Empty ones match nothing.
type UnknownSettings struct {
	// RejectAll rejects every unknown setting.
	RejectAll bool
	// Reject matches the keys of further settings that must not be ignored, such as those that would change responses.
	Reject string
	// Ignore matches, as key=value, exceptions that are known to be harmless.
	Ignore string
	// LoginAdvice is a sentence that says how to require a login.
	LoginAdvice string
	// ProtectsOthers means that a broker's keys for the service also protect its other services, and so matter even if this one is off.
	ProtectsOthers bool
}

const (
	// protections matches the keys that may restrict access.
	protections = `ssl|tls|sasl|secur|auth|acl|user|login|jaas|password|secret|extension|servlet|encoder|audit|anonymous|` +
		`(csrf\.prevention|hsts\.header|sni\..*check|dos\.filter|rate\.limit|proxy\.protocol)\.enable|` +
		`fips|reject\.|http\.headers|connection\.limit|listener\.protocol\.map`
	// restrictiveIfOff matches the keys that restrict something by switching it off.
	restrictiveIfOff = `anonymous|dynamic[._]?config|^api\.v\d\.enable|auto\.commit$`
	// credentials matches the keys that give a service an identity at the brokers or at a schema registry.
	credentials = `^(client|producer|consumer|admin|schema\.registry)\..*(jaas|keystore|ssl\.key\.|user\.info|token|secret)|` +
		`^(sasl\.jaas|basic\.auth\.user|bearer\.auth)`
	// registryClientTLS matches the keys with which Confluent's serializers connect to a registry. A broker's plugins may use them.
	registryClientTLS = `^schema\.registry\.ssl\.((key|trust)store\.(type|location|password|key|certificates|certificate\.chain)|` +
		`key\.password|protocol|enabled\.protocols|cipher\.suites|provider|.*\.(algorithm|implementation|factory\.class))$`
)

// check returns an error for the first of the unknown settings that cannot be ignored, or logs their names.
func (u UnknownSettings) check(unknown config.Properties, log *slog.Logger) error {
	keys := slices.Sorted(maps.Keys(unknown))
	for _, key := range keys {
		if err := u.checkOne(key, key, unknown[key]); err != nil {
			return err
		}
	}

	if len(keys) > 0 {
		log.Warn("These settings have no effect: " + strings.Join(keys, ", "))
	}
	return nil
}

// checkOne returns an error if an unknown setting cannot be ignored. name is how it was given, and key is that without a broker's prefix.
func (u UnknownSettings) checkOne(name, key, value string) error {
	asksForNothing := value == "" || (IsOff(value) && !matches(restrictiveIfOff, key))
	isException := asksForNothing || matches(u.Ignore, key+"="+value)

	switch {
	case !isException && matches(protections, key):
		return fmt.Errorf("Unsupported security setting %s: check its spelling, or remove it. %s", name, u.LoginAdvice)
	case u.RejectAll, !isException && matches(u.Reject, key):
		return fmt.Errorf("Unsupported setting %s: check its spelling, or remove it", name)
	}
	return nil
}

// checkUnknown applies a service's rule to those of a broker's unknown keys that have its prefix, such as "http.proxy.". The other
// unknown keys may belong to plugins and other programs.
func (b *Broker) checkUnknown(s *Service) error {
	rule := s.Unknown
	rule.LoginAdvice = "To require a login for a broker's services, set console.users.file"

	for _, name := range b.Config.Unknown() {
		value := b.Config.UnknownValue(name)
		dotted := strings.NewReplacer("_", ".", "-", ".").Replace(strings.ToLower(name))
		if meant := s.protectionNear(strings.TrimPrefix(dotted, "kafka.")); meant != "" && !IsOff(value) {
			return fmt.Errorf("Unsupported security setting %s: did you mean %s?", name, meant)
		}

		key, hasPrefix := strings.CutPrefix(dotted, strings.TrimSuffix(s.ListenerKey, "listener"))
		if !hasPrefix {
			continue
		}

		asVariable := strings.ToUpper(strings.ReplaceAll(name, ".", "_")) + "=" + value
		isForeign := kafkaui.Injected().MatchString(asVariable) || matches(registryClientTLS, name)
		if err := rule.checkOne(name, key, value); err != nil && !isForeign {
			return err
		}
		b.Log.Warn("The " + s.Name + " ignores the unknown setting " + name + "; check its spelling")
	}
	return nil
}

// checkStandaloneNames fails if a broker has a protection of a service only under the name that the standalone service has for it.
func (b *Broker) checkStandaloneNames(s *Service) error {
	prefix := strings.TrimSuffix(s.ListenerKey, "listener")
	for _, name := range b.Config.Unknown() {
		var meant string
		switch {
		case name == UsersFileKey, prefix == "console." && matches(`^(read\.only|oidc\.(issuer\.url|client\.id|required))$`, name):
			meant = "console." + name
		case name == clientAuthKey:
			meant = "listener.name." + strings.ReplaceAll(prefix, ".", "") + ".ssl.client.auth"
		default:
			continue
		}

		if b.Config.Set()[meant] == "" && !IsOff(b.Config.UnknownValue(name)) {
			return fmt.Errorf("Unsupported security setting %s: in a broker, its name is %s", name, meant)
		}
	}
	return nil
}

// protectionNear returns the broker's key for a protection of the service that an unknown key resembles, or "". It finds the typing errors
// that hide the prefix or the word that marks a protection.
func (s *Service) protectionNear(key string) string {
	const maxEdits = 2
	for _, def := range s.AllDefs() {
		for _, name := range namesOf(def) {
			if known, _ := config.Broker(name); known.Own && matches(protections, name) && config.EditDistance(key, name) <= maxEdits {
				return name
			}
		}
	}
	return ""
}

// rejectCredentials fails if the properties would give the service an identity, which it would lend to every caller.
func (s *Service) rejectCredentials(props config.Properties) error {
	for _, key := range slices.Sorted(maps.Keys(props)) {
		if props[key] != "" && matches(credentials, key) {
			return fmt.Errorf("Remove the setting %s: the %s has no credentials of its own, because every caller could use them. "+
				"It connects with the password or token of each caller. %s", key, s.Name, s.Unknown.LoginAdvice)
		}
	}
	return nil
}

// IsOff reports whether a value is empty or switches a feature off.
func IsOff(value string) bool {
	return slices.Contains([]string{"", "false", "none", "0", "plaintext"}, strings.ToLower(value))
}

func matches(pattern, text string) bool {
	return pattern != "" && regexp.MustCompile("(?i)"+pattern).MatchString(text)
}
