package connectors

import (
	"regexp"
	"strings"
	"sync"
)

// Hidden is the placeholder for a redacted secret.
const Hidden = "hidden"

// secretWords matches parts of the names of secrets, in config keys and inside values.
const secretWords = `pass(?:word|wd|phrase|code)|pwd|secret|token|credential|jaas|authorization|cookie|signature|user[._-]?info|` +
	`(?:api|access|account|private|shared|license|signing|encryption|master|client|app|ssl|store)[._-]?key|key[._-]?(?:file|tab|json|data)`

var (
	secretKey = sync.OnceValue(func() *regexp.Regexp {
		return regexp.MustCompile(`(?i)` + secretWords + `|(?:^|[._-])(?:keys?|pass|pw|sas|jwt|auth|pem|headers?|webhook(?:[._-]url)?)$|` +
			`connection[._-]?string`)
	})
	// secretText matches a secret from its name or marker to the end of the line, or a PEM key.
	secretText = sync.OnceValue(func() *regexp.Regexp {
		return regexp.MustCompile(`(?i)(?:` + secretWords + `|\b(?:key|pass|sig|auth))[\w.-]*\\?["']?\s*[=:].*|` +
			`://\S*@.*|[^\s:/@]+[:/][^\s@]+@.*|\b(?:bearer|basic)\s+\S.*|\beyJ[\w-]+\.[\w-]+\..*|-----BEGIN [A-Z ]*PRIVATE KEY(?s:.*)`)
	})
	providerReference = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(`^\$\{[\w.-]+:[^{}]*\}$`) })
)

func isSecret(key, value string) bool {
	return value != "" && !providerReference().MatchString(value) && (secretKey().MatchString(key) || secretText().MatchString(value))
}

// HideSecrets returns a copy of config with secrets replaced by Hidden. A value is secret if its key suggests so or if
// it embeds a secret, as a JDBC URL, a JSON key file or an HTTP header can. Values that only reference a config
// provider are kept.
func HideSecrets(config map[string]string) map[string]string {
	shown := make(map[string]string, len(config))
	for key, value := range config {
		if isSecret(key, value) {
			value = Hidden
		}
		shown[key] = value
	}
	return shown
}

// Redact removes the secrets of a connector's config, and text that looks like a secret, from a
// stack trace or an error message.
func Redact(text string, config map[string]string) string {
	for key, value := range config {
		if isSecret(key, value) {
			text = strings.ReplaceAll(text, value, Hidden)
		}
	}
	return secretText().ReplaceAllLiteralString(text, Hidden)
}
