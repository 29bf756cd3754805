package connectors

import (
	"cmp"
	"context"
	"maps"
	"regexp"
	"slices"
	"strings"
	"sync"
)

// Hidden is the placeholder for a redacted secret.
const Hidden = "hidden"

// secretWords matches parts of the names of secrets, in config keys and inside values.
const secretWords = `pass(?:word|wd|phrase|code)|pwd|secret|token|credential|jaas|authorization|cookie|signature|user[._-]?info|` +
	`(?:api|access|account|private|shared|license|signing|encryption|master|client|app|ssl|store)[._-]?key|key[._-]?(?:file|tab|json|data)`

var (
	// secretKey matches the name of a config whose value is probably a secret.
	secretKey = sync.OnceValue(func() *regexp.Regexp {
		return regexp.MustCompile(`(?i)` + secretWords + `|(?:^|[._-])(?:keys?|pass|pw|sas|jwt|auth|pem|headers?|webhook(?:[._-]url)?)$|` +
			`connection[._-]?string`)
	})
	// secretText matches a secret from its name or marker to the end of the line, or a PEM key.
	secretText = sync.OnceValue(func() *regexp.Regexp {
		return regexp.MustCompile(`(?i)(?:` + secretWords + `|\b(?:key|pass|sig|auth))[\w.-]*\\?["']?\s*[=:].*|` +
			`://\S*@.*|[^\s:/@]+[:/][^\s@]+@.*|\b(?:bearer|basic)\s+\S.*|\beyJ[\w-]+\.[\w-]+\..*|-----BEGIN [A-Z ]*PRIVATE KEY(?s:.*)`)
	})
	// providerReference matches a value such as ${file:/path:key}, which says where a secret is without revealing it.
	providerReference = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(`^\$\{[\w.-]+:[^{}]*\}$`) })
)

func isSecret(key, value string) bool {
	return value != "" && !providerReference().MatchString(value) && (secretKey().MatchString(key) || secretText().MatchString(value))
}

// Secrets holds the secret values of a configuration, by key.
type Secrets map[string]string

// FindSecrets returns the secrets in config. A value is secret if definitions declare it as a password, if its key suggests
// so, or if it embeds a secret, as a JDBC URL, a JSON key file or an HTTP header can. Values that only reference a config
// provider are not secret.
func FindSecrets(config map[string]string, definitions []Definition) Secrets {
	secrets := Secrets{}
	for key, value := range config {
		if isSecret(key, value) {
			secrets[key] = value
		}
	}
	for _, d := range definitions {
		if value := config[d.Name]; d.IsPassword() && value != "" && !providerReference().MatchString(value) {
			secrets[d.Name] = value
		}
	}
	return secrets
}

// Secrets is like FindSecrets with the definitions of the connector's plug-in, if the worker provides them.
func (c Cluster) Secrets(ctx context.Context, config map[string]string) Secrets {
	definitions, _ := c.Definitions(ctx, config[ClassKey]) // fails for an old worker or an uninstalled plug-in
	return FindSecrets(config, definitions)
}

// Mask returns a copy of config with the secrets replaced by Hidden.
func (s Secrets) Mask(config Config) Config {
	shown := maps.Clone(config)
	for key := range s {
		if shown[key] != nil {
			shown[key] = new(Hidden)
		}
	}
	return shown
}

// Hide is like Mask for a configuration without null values.
func (s Secrets) Hide(config map[string]string) map[string]string {
	shown := maps.Clone(config)
	for key := range s {
		shown[key] = Hidden
	}
	return shown
}

// Redact removes the secrets, and text that looks like a secret, from a stack trace or an error message.
func (s Secrets) Redact(text string) string {
	var pairs []string
	// Longer values come first, because one secret can contain another.
	for _, value := range slices.SortedFunc(maps.Values(s), func(a, b string) int { return cmp.Compare(len(b), len(a)) }) {
		if value != "" {
			pairs = append(pairs, value, Hidden)
		}
	}
	return secretText().ReplaceAllLiteralString(strings.NewReplacer(pairs...).Replace(text), Hidden)
}

// Redact is like Secrets.Redact with the secrets that can be recognized without the plug-in's definitions.
func Redact(text string, config map[string]string) string {
	return FindSecrets(config, nil).Redact(text)
}
