package config

import (
	"path/filepath"
	"regexp"
	"slices"
	"strings"
)

// Sources gives config providers access to the environment and to files. A nil function disables that source.
type Sources struct {
	Env  func(name string) (value string, set bool)
	File func(path string) ([]byte, error)
}

const (
	// referencePattern matches ${provider:key} or ${provider:path:key} (KIP-297). It is compiled on first use,
	// to keep start-up fast.
	referencePattern = `\$\{([^}:]*):(?:([^}:]*):)?([^}]*)\}`
	providersKey     = "config.providers"
	providersClass   = "org.apache.kafka.common.config.provider."
)

// provider is an entry of config.providers.
type provider struct {
	from    Sources
	kind    string         // EnvVar, File or Directory
	allowed []string       // allowed.paths; if it is empty, all paths are allowed
	names   *regexp.Regexp // allowed environment variable names
}

// Resolve replaces references to config providers with their values. It supports Kafka's EnvVarConfigProvider,
// FileConfigProvider and DirectoryConfigProvider, with their parameters. References to providers that are not
// configured are left unchanged. The error is an *InvalidError.
func (p Properties) Resolve(from Sources) (Properties, error) {
	providers, err := p.providers(from)
	if err != nil || len(providers) == 0 {
		return p, err
	}

	reference := regexp.MustCompile(referencePattern)
	resolved := make(Properties, len(p))
	for _, key := range sortedKeys(p) {
		// The providers' own settings were needed to create them, so they are taken literally.
		if strings.HasPrefix(key, providersKey) {
			resolved[key] = p[key]
			continue
		}

		// The callback cannot return an error, so it leaves the first one in err.
		resolved[key] = reference.ReplaceAllStringFunc(p[key], func(text string) string {
			parts := reference.FindStringSubmatch(text)
			name, path, providerKey := parts[1], parts[2], parts[3]
			provider, known := providers[name]
			if !known || err != nil {
				return text
			}

			value, reason := provider.get(path, providerKey)
			if reason != "" {
				err = invalid("Configuration ", key, " cannot be resolved: ", text, " ", reason)
			}
			return value
		})
		if err != nil {
			return nil, err
		}
	}
	return resolved, nil
}

// providers reads config.providers and config.providers.<name>.….
func (p Properties) providers(from Sources) (map[string]provider, error) {
	providers := map[string]provider{}
	for _, name := range SplitList(p[providersKey]) {
		prefix := providersKey + "." + name + "."
		class, given := p[prefix+"class"]
		if !given {
			return nil, invalid(providersKey, " lists ", name, ", but ", prefix, "class is not set.")
		}

		kind := strings.TrimSuffix(strings.TrimPrefix(class, providersClass), "ConfigProvider")
		if class != providersClass+kind+"ConfigProvider" || !slices.Contains([]string{"EnvVar", "File", "Directory"}, kind) {
			return nil, invalidValue(prefix+"class", class, "Class "+class+" could not be found.")
		}

		entry := provider{from: from, kind: kind}
		for _, path := range SplitList(p[prefix+"param.allowed.paths"]) {
			if !filepath.IsAbs(path) {
				return nil, invalid("Path ", path, " is not absolute")
			}
			entry.allowed = append(entry.allowed, filepath.Clean(path))
		}

		if pattern, given := p[prefix+"param.allowlist.pattern"]; given {
			names, err := regexp.Compile(pattern)
			if err != nil {
				return nil, invalidValue(prefix+"param.allowlist.pattern", pattern, "invalid regular expression")
			}
			entry.names = names
		}

		providers[name] = entry
	}
	return providers, nil
}

// get returns the value of a reference, or the reason why it cannot be resolved.
func (p provider) get(path, key string) (value, reason string) {
	if p.kind == "EnvVar" {
		return p.getEnv(path, key)
	}

	if path == "" {
		return "", "does not specify a path"
	}
	path = filepath.Clean(path)
	switch {
	case !p.allows(path):
		return "", "is outside the provider's allowed.paths"
	case p.from.File == nil:
		return "", "cannot be read in this context"
	case p.kind == "Directory":
		if key == "" || key == "." || key == ".." || strings.ContainsRune(key, filepath.Separator) {
			return "", "does not specify a file in the directory"
		}
		data, err := p.from.File(filepath.Join(path, key))
		if err != nil {
			return "", "cannot be read: " + err.Error()
		}
		return string(data), ""
	}

	// A File provider reads the key from a properties file.
	data, err := p.from.File(path)
	if err != nil {
		return "", "cannot be read: " + err.Error()
	}
	props, err := Parse(strings.NewReader(string(data)))
	if err != nil {
		return "", "cannot be read: " + err.Error()
	}

	value, set := props[key]
	if !set {
		return "", "is not defined in the file"
	}
	return value, ""
}

// getEnv is get for an EnvVar provider.
func (p provider) getEnv(path, key string) (value, reason string) {
	switch {
	case path != "":
		return "", "specifies a path, which the environment variable provider does not support"
	case p.names != nil && !p.names.MatchString(key):
		return "", "does not match the provider's allowlist.pattern"
	case p.from.Env == nil:
		return "", "cannot be read in this context"
	}

	value, set := p.from.Env(key)
	if !set {
		return "", "is not set in the environment"
	}
	return value, ""
}

// allows reports whether a clean path is in or below one of allowed.paths, or that list is empty.
func (p provider) allows(path string) bool {
	for _, dir := range p.allowed {
		if path == dir || strings.HasPrefix(path, strings.TrimSuffix(dir, "/")+"/") {
			return true
		}
	}
	return len(p.allowed) == 0
}

// checkResolved rejects a value with an unresolved ${…}. Passwords and rules with regular expressions may contain it.
func checkResolved(d Def, name, value string) error {
	begin := strings.Index(value, "${")
	if begin < 0 || d.Type == Password || strings.HasSuffix(d.Name, ".rules") {
		return nil
	}

	variable := value[begin:]
	if end := strings.IndexByte(variable, '}'); end >= 0 {
		variable = variable[:end+1]
	}
	return invalid("Configuration ", name, "=", value, " contains the unresolved placeholder ", variable,
		" (it must be substituted by a shell, Docker Compose or one of config.providers).")
}
