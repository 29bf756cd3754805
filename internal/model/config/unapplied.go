package config

import (
	"regexp"
	"slices"
	"strings"
	"sync"
)

// IsSecurityKey reports whether a key without a listener prefix configures TLS, authentication or authorization.
func IsSecurityKey(name string) bool {
	return strings.HasPrefix(name, "ssl.") || strings.HasPrefix(name, "sasl.") || IsAuthorizerKey(name) ||
		name == reauthKey || name == authorizerKey || name == "principal.builder.class"
}

const (
	reauthKey     = "connections.max.reauth.ms"
	clientAuthKey = "ssl.client.auth"
)

// restrictiveKeys are the keys that restrict which clients are accepted or which principal they get. Ignoring one
// weakens security, whereas ignoring a key store or a password only locks clients out.
var restrictiveKeys = []string{
	authorizerKey, reauthKey, clientAuthKey, "ssl.cipher.suites", "ssl.enabled.protocols", "ssl.principal.mapping.rules",
	"ssl.truststore.certificates", "ssl.truststore.location", "sasl.enabled.mechanisms", "sasl.oauthbearer.expected.audience",
	"sasl.oauthbearer.expected.issuer", "sasl.oauthbearer.jwks.endpoint.url", "sasl.oauthbearer.jwt.validator.class",
	"sasl.oauthbearer.groups.claim.name", "sasl.oauthbearer.reserved.subjects", "sasl.oauthbearer.sub.claim.name",
	"sasl.server.callback.handler.class",
}

var placeholder = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(`\$\{[A-Za-z_][^}\s]*\}`) })

// HasPlaceholder reports whether a value contains ${name} or ${provider:…}.
func HasPlaceholder(value string) bool {
	return strings.Contains(value, "${") && placeholder().MatchString(value)
}

// ListenerKey returns the most specific name under which key is set for a SASL mechanism on a listener: with the
// listener and mechanism prefix, with the listener prefix, or without a prefix. mechanism may be "".
func (s *Static) ListenerKey(listener, mechanism, key string) string {
	prefix := "listener.name." + strings.ToLower(listener) + "."
	if name := prefix + strings.ToLower(mechanism) + "." + key; mechanism != "" && s.IsSet(name) {
		return name
	}
	if s.IsSet(prefix + key) {
		return prefix + key
	}
	return key
}

// UnappliedSecurity finds the security settings that have no effect: misspelled keys, prefixes that match no listener
// or mechanism, and unresolved placeholders. It returns an *InvalidError for the first setting whose absence weakens
// the security of one of this node's listeners, and a warning for each other setting. Neither includes the setting's
// value.
func (s *Static) UnappliedSecurity() (warnings []string, err error) {
	for _, name := range slices.Concat(sortedKeys(s.set), s.unknown) {
		value, known := s.set[name]
		listener, mechanism, key := SplitListenerPrefix(name)
		if !known {
			value = s.unknownValues[name]
			listener, mechanism, key = s.intendedKey(name)
		}
		if !IsSecurityKey(key) {
			continue
		}

		// Rules contain regular expressions, in which ${…} may be intended.
		if HasPlaceholder(value) && !strings.HasSuffix(key, ".rules") {
			warnings = append(warnings, "The value of "+name+" contains an unresolved placeholder and is used literally")
		}

		reason := s.unappliedReason(name, known, listener, mechanism, key)
		if reason == "" {
			continue
		}
		if weakened := s.weakenedWithout(listener, mechanism, key, value); weakened != "" {
			return nil, invalid("The security setting ", name, " is not applied, because ", reason, ". Without it ", weakened,
				" is less protected than configured: correct or remove it.")
		}
		warnings = append(warnings, "The security setting "+name+" is not applied, because "+reason)
	}

	for _, l := range s.listeners {
		hasOwnValue := s.ListenerKey(l.Name, "", clientAuthKey) != clientAuthKey
		if s.ListenerProtocol(l.Name) == SASLSSL && s.String(clientAuthKey) != "none" && !hasOwnValue {
			warnings = append(warnings, "As in Kafka, "+clientAuthKey+" is not applied to the SASL_SSL listener "+l.Name+
				": set listener.name."+strings.ToLower(l.Name)+"."+clientAuthKey+" to request client certificates on that listener")
		}
	}
	return warnings, nil
}

// intendedKey splits an unknown name in lower case, and corrects up to two typing errors if the result is a restrictive
// key.
func (s *Static) intendedKey(name string) (listener, mechanism, key string) {
	const maxTypos = 2
	lower := strings.ToLower(name)
	listener, mechanism, key = SplitListenerPrefix(lower)

	for _, candidate := range restrictiveKeys {
		// A listener prefix may have any number of segments: in a container, SASL_SSL in an environment variable name
		// becomes sasl.ssl.
		for at := 0; at < len(lower); at++ {
			canStartKey := at == 0 || (lower[at-1] == '.' && strings.HasPrefix(lower, "listener"))
			if !canStartKey || EditDistance(lower[at:], candidate) > maxTypos {
				continue
			}

			// Prefer the longest name of one of this node's listeners that the prefix contains.
			for _, l := range s.listeners {
				own := strings.ToLower(l.Name)
				dotted := "." + strings.ReplaceAll(own, "_", ".") + "."
				if strings.Contains(lower[:at], dotted) && len(own) > len(listener) {
					listener = own
				}
			}
			return listener, mechanism, candidate
		}
	}

	// If the listener's name has dots, its later segments are still at the start of key.
	if listener != "" && !IsSecurityKey(key) {
		if at := max(strings.LastIndex(key, ".ssl."), strings.LastIndex(key, ".sasl.")); at >= 0 {
			key = key[at+1:]
		}
	}
	return listener, mechanism, key
}

// EditDistance returns the Levenshtein distance of two strings, in bytes.
func EditDistance(a, b string) int {
	// row holds the distances between the first i bytes of a and each prefix of b.
	row := make([]int, len(b)+1)
	for j := range row {
		row[j] = j
	}

	for i := range len(a) {
		diagonal := row[0]
		row[0] = i + 1
		for j := range len(b) {
			if a[i] != b[j] {
				diagonal++
			}
			diagonal, row[j+1] = row[j+1], min(diagonal, row[j]+1, row[j+1]+1)
		}
	}
	return row[len(b)]
}

// protocolOfPrefix returns the protocol of the listener that a prefix refers to, ignoring case.
func (s *Static) protocolOfPrefix(prefix string) (Protocol, bool) {
	protocols, _ := s.protocolMap() // checked by Load
	protocol, found := protocols[strings.ToUpper(prefix)]
	return protocol, found
}

// uses reports whether a key applies to a listener with this protocol.
func (p Protocol) uses(key string) bool {
	if strings.HasPrefix(key, "ssl.") {
		return p == SSL || p == SASLSSL
	}
	return p == SASLPlaintext || p == SASLSSL || key == "principal.builder.class"
}

// unappliedReason returns why a security key is not applied under this name, or "". It does not cover the keys that NoEffect reports.
// listener, mechanism and key are the parts of name, and known is false if name is not a broker key.
func (s *Static) unappliedReason(name string, known bool, listener, mechanism, key string) string {
	protocol, found := s.protocolOfPrefix(listener)
	switch {
	case IsAuthorizerKey(name) && s.set[authorizerKey] == "":
		return authorizerKey + " is not set"
	case IsAuthorizerKey(name):
		return ""
	case !known && slices.Contains(restrictiveKeys, key):
		return "the key is unknown (did you mean " + key + ", optionally with the prefix listener.name.<listener>.?)"
	case !known:
		return "the key is unknown"
	case key == "sasl.jaas.config" && mechanism == "":
		return "it needs the prefix listener.name.<listener>.<mechanism>."
	case listener == "":
		return ""
	case key == authorizerKey || key == "sasl.node.migration.listeners":
		return "it cannot be set for a single listener"
	case name != strings.ToLower(name):
		return "the names of the listener and the mechanism must be in lower case"
	case listener == "console" || listener == "metrics":
		return "" // console.listener and metrics.listener, which are not in the protocol map
	case !found:
		return "there is no listener " + strings.ToUpper(listener)
	case !protocol.uses(key):
		return "the protocol of listener " + strings.ToUpper(listener) + " is " + protocol.String()
	case mechanism != "" && !slices.Contains([]string{"plain", "scram-sha-256", "scram-sha-512", "oauthbearer", "gssapi"}, mechanism),
		mechanism != "" && mechanism != "oauthbearer" && strings.HasPrefix(key, "sasl.oauthbearer."):
		return "it does not apply to the SASL mechanism " + mechanism
	}
	return ""
}

// weakenedWithout names the listener or cluster that is less protected if a setting is ignored, or returns "". If the
// prefix matches no listener, the setting may be intended for any listener that has no value of its own.
func (s *Static) weakenedWithout(listener, mechanism, key, value string) string {
	unrestricted := value == "" || (key == clientAuthKey && value == "none") || (key == reauthKey && value == "0")
	switch {
	case !slices.Contains(restrictiveKeys, key), unrestricted:
		return ""
	case key == authorizerKey && s.set[authorizerKey] == "":
		return "the cluster"
	case key == authorizerKey:
		return ""
	}

	_, found := s.protocolOfPrefix(listener)
	oauth := strings.HasPrefix(key, "sasl.oauthbearer.") || key == "sasl.server.callback.handler.class"
	if oauth {
		mechanism = "oauthbearer"
	}

	for _, l := range s.listeners {
		protocol := s.ListenerProtocol(l.Name)
		effectiveKey := s.ListenerKey(l.Name, mechanism, key)
		hasOwnValue := effectiveKey != key
		current := s.String(effectiveKey)
		if key == clientAuthKey && protocol == SASLSSL && !hasOwnValue {
			current = "none" // as in Kafka, a SASL_SSL listener ignores the key without a prefix
		}

		switch {
		case found && !strings.EqualFold(l.Name, listener), !found && hasOwnValue:
			// The setting is not intended for this listener.
		case found && key == clientAuthKey && value == "required" && protocol == Plaintext:
			return "listener " + l.Name // the listener performs no authentication
		case !protocol.uses(key):
			// The setting would have no effect on this listener.
		case key == clientAuthKey && current == "required":
			// No value is stricter.
		case oauth && !slices.Contains(s.List(s.ListenerKey(l.Name, "", "sasl.enabled.mechanisms")), "OAUTHBEARER"):
			// The listener accepts no tokens.
		case key == "sasl.server.callback.handler.class" &&
			s.String(s.ListenerKey(l.Name, mechanism, "sasl.oauthbearer.jwks.endpoint.url")) != "":
			// With the identity provider's keys, tokens are validated even if no handler is named.
		case !slices.Equal(SplitList(current), SplitList(value)):
			return "listener " + l.Name
		}
	}
	return ""
}
