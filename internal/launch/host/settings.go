package host

import (
	"fmt"
	"log/slog"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/brolga-io/brolga/internal/cli/connection"
	"github.com/brolga-io/brolga/internal/model/config"
)

// Settings holds the validated settings of a service. Each can be read under any of its names. String and the typed accessors
// panic for a name that the service has not declared.
type Settings struct {
	byName map[string]setting
	// Repeated holds the values of the flags that set no key, by the name of the flag.
	Repeated map[string][]string
}

// setting is a value in canonical form, and the name under which it was given. The name is "" for a default.
type setting struct{ value, givenAs string }

// String returns the value of any setting, which is "" if it has neither a value nor a default.
func (s Settings) String(name string) string {
	found, declared := s.byName[name]
	if !declared {
		panic("BUG: undeclared setting " + name)
	}
	return found.value
}

// Bool returns the value of a BOOLEAN setting.
func (s Settings) Bool(name string) bool { return s.String(name) == "true" }

// Long returns the value of an INT or LONG setting, or 0 if it has none.
func (s Settings) Long(name string) int64 {
	n, _ := strconv.ParseInt(s.String(name), 10, 64) // the value has been validated
	return n
}

// List returns the elements of a LIST setting.
func (s Settings) List(name string) []string { return config.SplitList(s.String(name)) }

// IsGiven reports whether the operator has set a setting, possibly to an empty value.
func (s Settings) IsGiven(name string) bool { return s.byName[name].givenAs != "" }

// Prefixed returns the given settings whose names start with prefix+family, without the prefix.
func (s Settings) Prefixed(prefix, family string) connection.Props {
	found := connection.Props{}
	for name, setting := range s.byName {
		if strings.HasPrefix(name, prefix+family) && setting.givenAs != "" {
			found[name[len(prefix):]] = setting.value
		}
	}
	return found
}

// Invalid returns the error for a setting that was given with an unusable value, under the name that the operator used. The error omits
// the value, which may contain a password.
func (s Settings) Invalid(name string, reason any) error {
	return fmt.Errorf("Invalid value for configuration %s: %v", s.byName[name].givenAs, reason)
}

// set stores a setting under all its names, unless an earlier definition has one of them.
func (s Settings) set(def config.Def, value setting) {
	for _, name := range namesOf(def) {
		if _, taken := s.byName[name]; !taken {
			s.byName[name] = value
		}
	}
}

// Load merges sources, each of which overrides those before it, resolves config providers and validates the result. It logs a warning
// about the settings that it ignores. An empty value overrides only the same name, so that it cannot remove a protection by accident.
func (s *Service) Load(log *slog.Logger, sources ...config.Properties) (settings Settings, err error) {
	defs := s.AllDefs()
	props := merge(defs, sources)
	if !s.HasIdentity {
		if err := s.rejectCredentials(props); err != nil {
			return settings, err
		}
	}

	unknown := maps.Clone(props)
	for _, def := range defs {
		take(unknown, def)
	}
	for key := range unknown {
		if strings.HasPrefix(key, "config.providers") {
			delete(unknown, key)
		} else {
			delete(props, key)
		}
	}

	// Providers are created only if a known setting refers to one, because a file may list a class that is meant for another program.
	if slices.ContainsFunc(slices.Collect(maps.Values(props)), func(value string) bool { return strings.Contains(value, "${") }) {
		if props, err = props.Resolve(connection.System); err != nil {
			return settings, err
		}
	}

	settings.byName = map[string]setting{}
	for _, def := range defs {
		given, overruled := take(props, def)
		if overruled != "" {
			log.Warn("Ignoring " + overruled + " because " + given.givenAs + " is another name of the same setting")
		}
		if config.HasPlaceholder(given.value) {
			log.Warn("The value of " + given.givenAs + " contains a placeholder that none of config.providers resolves, and is used literally")
		}

		if given.value, err = parse(def, given); err != nil {
			return settings, err
		}
		settings.set(def, given)
	}
	return settings, s.Unknown.check(unknown, log)
}

// merge returns the properties of all sources. A value replaces those that earlier sources have under any name of the same setting.
func merge(defs []config.Def, sources []config.Properties) config.Properties {
	merged := config.Properties{}
	for _, source := range sources {
		for _, def := range defs {
			if given, _ := take(maps.Clone(source), def); given.value != "" {
				take(merged, def)
			}
		}
		maps.Copy(merged, source)
	}
	return merged
}

// take removes all names of a setting from props, and returns the first that has a value, or else one that is present. overruled is
// a later name that has a different value, or "".
func take(props config.Properties, def config.Def) (found setting, overruled string) {
	for _, name := range namesOf(def) {
		if value, present := props[name]; present && strings.TrimSpace(found.value) == "" {
			found = setting{value, name}
		} else if value != "" && value != found.value {
			overruled = name
		}
		delete(props, name)
	}
	return found, overruled
}

// parse returns the canonical form of a value. It accepts more than a broker does, because values often come from the variables of a
// container: an empty value selects the default, lists may have empty elements, and booleans may be 1 or 0.
func parse(def config.Def, given setting) (string, error) {
	value := strings.TrimSpace(given.value)
	switch def.Type {
	case config.Unknown:
		return given.value, nil
	case config.List:
		value = strings.Join(slices.DeleteFunc(config.SplitList(value), func(item string) bool { return item == "" }), ",")
	case config.Boolean:
		if parsed, err := strconv.ParseBool(value); err == nil {
			value = strconv.FormatBool(parsed)
		}
	}

	if value == "" {
		return def.Default, nil
	}
	def.Name = given.givenAs // for the error
	return def.Parse(value)
}
