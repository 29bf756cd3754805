// Package kafkaui reads the configuration of Kafka UI (Provectus and Kafbat), and decides whether the console applies, ignores or
// rejects each setting.
package kafkaui

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"io"
	"maps"
	"net"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"syscall"

	"go.yaml.in/yaml/v3"

	"github.com/brolga-io/brolga/internal/base/textfile"
	"github.com/brolga-io/brolga/internal/model/config"
)

// Setting is a value, and its name as the user wrote it. Source is the file or variable that contains it, if any.
type Setting struct{ Name, Value, Source string }

// String identifies the setting in a message, without its value.
func (s Setting) String() string { return strings.TrimSuffix(s.Name+" in "+s.Source, " in ") }

// Settings are keyed by their names in upper case without punctuation, which is the same for all of Spring Boot's spellings.
type Settings map[string]Setting

// keyOf returns the key of a name in Settings. An entry in a map of topics has a colon and the topic after the map's key.
func keyOf(name string) string {
	if match := byTopic().FindStringSubmatch(name); match != nil { // the case and the punctuation of a topic matter
		mapName, separator, topic := match[1], match[2], match[3]
		if separator == "_" { // Spring's rule for environment variables
			topic = strings.ToLower(strings.ReplaceAll(topic, "_", "."))
		}
		return keyOf(mapName) + ":" + topic
	}

	words := strings.FieldsFunc(name, func(r rune) bool { return strings.ContainsRune("._-[]", r) })
	return strings.ToUpper(strings.Join(words, ""))
}

// Get returns the value of a setting with any spelling of the name.
func (s Settings) Get(name string) string { return s[keyOf(name)].Value }

// Set replaces a setting.
func (s Settings) Set(name, value string) { s[keyOf(name)] = Setting{Name: name, Value: value} }

// On reports whether a setting has one of Spring's values for true.
func (s Settings) On(name string) bool { return s.has(keyOf(name) + "=" + on) }

// Off reports whether a setting has one of Spring's values for false.
func (s Settings) Off(name string) bool { return s.has(keyOf(name) + "=" + off) }

// find returns the sorted keys of the settings whose KEY=value starts with a match of pattern, in any case.
func (s Settings) find(pattern string) []string {
	re := regexp.MustCompile("(?is)^(" + pattern + ")")
	mismatch := func(key string) bool { return !re.MatchString(key + "=" + strings.TrimSpace(s[key].Value)) }
	return slices.DeleteFunc(slices.Sorted(maps.Keys(s)), mismatch)
}

// has reports whether find would return any key.
func (s Settings) has(pattern string) bool { return len(s.find(pattern)) > 0 }

// List returns the prefix of each element of a list, such as KAFKA_CLUSTERS_0_, in order. It omits elements without any value.
func (s Settings) List(name string) (prefixes []string) {
	for _, key := range s.find(keyOf(name) + `\d\w*=.`) {
		rest := key[len(keyOf(name)):]
		index := strings.TrimSuffix(rest, strings.TrimLeft(rest, "0123456789"))
		prefixes = append(prefixes, name+"_"+index+"_")
	}

	// The keys were sorted as text. Sorting by length as well puts the indexes in numeric order.
	slices.SortStableFunc(prefixes, func(a, b string) int { return len(a) - len(b) })
	return slices.Compact(prefixes)
}

// Properties returns the client properties of a family, such as "ssl.", from the settings that have prefix in its place.
func (s Settings) Properties(prefix, family string) map[string]string {
	found := map[string]string{}
	for _, property := range config.ClientSecurityKeys {
		rest, inFamily := strings.CutPrefix(property, family)
		if setting, set := s[keyOf(prefix+rest)]; set && inFamily {
			found[property] = setting.Value
		}
	}
	return found
}

// LoginForm reports whether AUTH_TYPE asks for a login with a password.
func (s Settings) LoginForm() bool { return s.has(loginForm) }

// Audits reports whether auditing is enabled for any cluster.
func (s Settings) Audits() bool { return s.has(auditOn) }

// NamesClusters reports whether the settings contain the address of a cluster.
func (s Settings) NamesClusters() bool { return s.has(cluster + "BOOTSTRAPSERVERS=.") }

// Recognized reports whether there are settings that other programs are unlikely to have.
func (s Settings) Recognized() bool {
	return s.has(cluster+"|DYNAMICCONFIGENABLED=.|"+loginForm) || s["AUTHTYPE"].Source != "" ||
		(s.has("AUTHTYPE=(LDAP|OAUTH2)$") && s.has("SPRINGLDAP|AUTHOAUTH2"))
}

// Listener returns the URL on which a container that only runs the console listens.
func (s Settings) Listener() string {
	address := net.JoinHostPort(cmp.Or(s.Get("SERVER_ADDRESS"), "0.0.0.0"), cmp.Or(s.Get("SERVER_PORT"), "8080"))
	return cmp.Or(s.Get("KAFKA_CONSOLE_LISTENER"), "http://"+address)
}

// BasePath returns the path below which the console is served: "" or "/name".
func (s Settings) BasePath() string {
	path := cmp.Or(s.Get("SERVER_SERVLET_CONTEXT_PATH"), s.Get("SPRING_WEBFLUX_BASE_PATH"))
	return strings.TrimSuffix("/"+strings.Trim(path, "/"), "/")
}

// Injected matches the name=value variables that Kubernetes injects for each Service, and Docker for each link.
var Injected = sync.OnceValue(func() *regexp.Regexp {
	return regexp.MustCompile(`^\w+_(SERVICE_HOST=|SERVICE_PORT\w*=|PORT=(tcp|udp|sctp)://|PORT_\d+_(TCP|UDP|SCTP))`)
})

// Load reads name=value variables, the JVM options and JSON in them, and Kafka UI's files, with Spring Boot's precedence. If a source
// is unreadable, it returns the other settings together with the error.
func Load(environ []string) (Settings, error) {
	// The environment comes first, although it overrides the files, because it says which files to read.
	env := Settings{}
	for _, variable := range slices.Backward(slices.Sorted(slices.Values(environ))) { // the usual spelling sorts first, and wins
		if name, value, _ := strings.Cut(variable, "="); !Injected().MatchString(variable) {
			env[keyOf(name)] = Setting{Name: name, Value: value}
		}
	}

	for _, variable := range []string{"JAVA_TOOL_OPTIONS", "JDK_JAVA_OPTIONS", "JAVA_OPTS", "_JAVA_OPTIONS"} {
		env.override(SystemProperties(variable, env.Get(variable)))
	}

	// From here on, an error is only recorded, and the remaining sources are still read.
	err := env.parse("SPRING_APPLICATION_JSON", []byte(env.Get("SPRING_APPLICATION_JSON")))

	settings := Settings{}
	err = cmp.Or(err, settings.readLocations(env, ""))
	active := cmp.Or(env.Get("SPRING_PROFILES_ACTIVE"), settings.Get("SPRING_PROFILES_ACTIVE"), "default")
	profiles := strings.TrimPrefix(env.Get("SPRING_PROFILES_INCLUDE")+","+active, ",")
	for _, profile := range config.SplitList(profiles) {
		err = cmp.Or(err, settings.readLocations(env, "-"+profile))
	}

	settings.override(env)

	dynamic := cmp.Or(settings.Get("DYNAMIC_CONFIG_PATH"), "/etc/kafkaui/dynamic_config.yaml")
	if settings.On("DYNAMIC_CONFIG_ENABLED") {
		err = cmp.Or(err, settings.read(dynamic, true))
	} else if !settings.has(cluster + "|DYNAMICCONFIGENABLED=.") {
		// The file identifies Kafka UI, but must not switch off its protections. Here, the other settings therefore override it.
		others := maps.Clone(settings)
		err = cmp.Or(err, settings.read(dynamic, true))
		settings.override(others)
	}

	return settings.expand(env).expand(env), err // a default may itself be a placeholder
}

// SystemProperties returns the -Dname=value options in the value of a variable.
func SystemProperties(variable, options string) Settings {
	s := Settings{}
	for option := range strings.FieldsSeq(options) {
		if property, ok := strings.CutPrefix(strings.Trim(option, `"'`), "-D"); ok {
			name, value, _ := strings.Cut(property, "=")
			s[keyOf(name)] = Setting{Name: name, Value: strings.TrimLeft(value, `"'`), Source: variable}
		}
	}
	return s
}

// readLocations reads the files of a profile, whose names end with suffix. Kafka UI's working directory is the root.
func (s Settings) readLocations(env Settings, suffix string) (err error) {
	for _, key := range []string{"SPRINGCONFIGLOCATION", "SPRINGCONFIGADDITIONALLOCATION", "SPRINGCONFIGIMPORT"} {
		list := strings.ReplaceAll(env.Get(key), ";", ",")
		if key == "SPRINGCONFIGLOCATION" {
			// Unless the variable replaces them, the locations are /, /config/ and the directories in /config/. The final slash of
			// each marks it as a directory.
			below, _ := filepath.Glob("/config/[^.]*") // the pattern is valid
			dirs := append([]string{"", "/config"}, below...)
			list = cmp.Or(list, strings.Join(dirs, "/,")+"/")
		}

		for _, location := range config.SplitList(list) {
			location, optional := strings.CutPrefix(location, "optional:")
			path := "/" + strings.TrimLeft(strings.TrimPrefix(location, "file:"), "/")

			switch {
			case strings.HasSuffix(path, "/"):
				base := path + cmp.Or(env.Get("SPRING_CONFIG_NAME"), "application") + suffix
				for _, extension := range []string{".yaml", ".yml", ".properties"} {
					err = cmp.Or(err, s.read(base+extension, true))
				}
			case strings.Contains(path, ":"):
				// This is not a file, but a location such as classpath:…. The rules decide about those.
			default:
				extension := filepath.Ext(path)
				file := strings.TrimSuffix(path, extension) + suffix + extension
				if failed := s.read(file, optional || suffix != ""); failed != nil {
					err = fmt.Errorf("%s: %w", env[key], failed)
				}
			}
		}
	}
	return err
}

// read overrides the settings with those of a file. It is not an error if an optional file is missing.
func (s Settings) read(path string, optional bool) error {
	text, err := textfile.Read(path)
	// Docker mounts an empty directory in place of a file that does not exist.
	if optional && (errors.Is(err, os.ErrNotExist) || errors.Is(err, syscall.EISDIR) || errors.Is(err, syscall.ENOTDIR)) {
		return nil
	}
	return cmp.Or(err, s.parse(path, text))
}

// parse overrides the settings with those of a properties file, or of YAML or JSON documents.
func (s Settings) parse(source string, text []byte) (err error) {
	layer := Settings{}
	if strings.HasSuffix(source, ".properties") {
		var properties config.Properties
		properties, err = config.Parse(bytes.NewReader(text))
		for name, value := range properties {
			layer[keyOf(name)] = Setting{Name: name, Value: value, Source: source}
		}
	} else {
		// The loop ends with io.EOF after the last document.
		for documents := yaml.NewDecoder(bytes.NewReader(text)); err == nil; {
			var document yaml.Node
			err = documents.Decode(&document)
			if err = cmp.Or(err, document.Decode(new(any))); err == nil { // rejects cycles and excessive aliases
				layer.flatten(source, "", document.Content[0])
			}
		}
	}

	// What was read before an error still applies; see Load.
	s.override(layer)
	if keys := layer.find(`SPRING(CONFIG(IMPORT|ACTIVATE)|PROFILES(=|INCLUDE|GROUP|ACTIVE\d))`); len(keys) > 0 {
		return fmt.Errorf("%s is not supported: the console reads whole files. List them in SPRING_CONFIG_ADDITIONAL_LOCATION", layer[keys[0]])
	}

	if err != nil && !errors.Is(err, io.EOF) {
		return fmt.Errorf("Failed to read %s: %w", source, err)
	}
	return nil
}

// flatten adds the scalars below a node. It keeps their text, because a password may look like a number.
func (s Settings) flatten(source, name string, node *yaml.Node) {
	var fields map[string]yaml.Node
	node = cmp.Or(node.Alias, node)
	switch {
	case node.Kind == yaml.SequenceNode:
		for i, element := range node.Content {
			s.flatten(source, fmt.Sprintf("%s[%d]", name, i), element)
		}
	case node.Tag == "!!null":
		s[keyOf(name)] = Setting{Name: name, Source: source}
	case node.Decode(&fields) != nil:
		// This is a scalar. For a mapping, Decode has filled fields instead, and resolved any merge keys (<<).
		s[keyOf(name)] = Setting{Name: name, Value: node.Value, Source: source}
	}

	for field, value := range fields {
		s.flatten(source, strings.TrimPrefix(name+"."+field, "."), &value)
	}
}

// override adds settings of higher precedence. As in Spring, a list of clusters replaces the previous one, so that no cluster
// receives the credentials of another. Restrictions remain, and an empty value overrides nothing.
func (s Settings) override(layer Settings) {
	if layer.NamesClusters() && layer.has(cluster+"NAME=.") {
		restrictions := s.find(cluster + "(MASKING|READONLY=" + on + ")")
		for _, key := range s.find(cluster) {
			if !slices.Contains(restrictions, key) {
				s[replaced+key] = s[key] // kept so that Check can warn about it
				delete(s, key)
			}
		}
	}

	for key, setting := range layer {
		if setting.Value != "" || s[key].Value == "" {
			s[key] = setting
		}
	}
}

// expand returns the settings with the innermost ${name} and ${name:default} replaced, where they have a value.
func (s Settings) expand(env Settings) Settings {
	expanded := Settings{}
	re := regexp.MustCompile(placeholder)

	for key, setting := range s {
		setting.Value = re.ReplaceAllStringFunc(setting.Value, func(text string) string {
			name, fallback, hasFallback := strings.Cut(text[2:len(text)-1], ":")
			if other := cmp.Or(env[keyOf(name)], s[keyOf(name)]); other.Name != "" && other != setting {
				return other.Value
			}
			if hasFallback {
				return fallback
			}
			return text
		})
		expanded[key] = setting
	}
	return expanded
}
