package auth

import (
	"errors"
	"fmt"
	"maps"
	"os"
	"strings"
)

// JAASFile is the file named by the Java system property java.security.auth.login.config.
type JAASFile struct {
	Path       string // "" if no file is named
	sections   map[string][]JAAS
	properties map[string]string
}

// LoadJAASFile reads the JAAS file named in javaOptions, the value of KAFKA_OPTS. If none is named, it returns an empty
// JAASFile.
func LoadJAASFile(javaOptions string, read func(path string) ([]byte, error)) (*JAASFile, error) {
	file := &JAASFile{properties: systemProperties(javaOptions)}

	// A second equals sign tells Java to use no other file.
	path := strings.TrimPrefix(file.properties["java.security.auth.login.config"], "=")
	if path == "" {
		return file, nil
	}

	path, err := file.expand(strings.Trim(path, `"'`))
	if err != nil {
		return nil, fmt.Errorf("KAFKA_OPTS: %w", err)
	}
	file.Path = strings.TrimPrefix(strings.TrimPrefix(path, "file://"), "file:")

	text, err := read(file.Path)
	if err != nil {
		return nil, fmt.Errorf("failed to read the JAAS file named in KAFKA_OPTS: %w", err)
	}
	if file.sections, err = ParseJAASFile(string(text)); err != nil {
		return nil, fmt.Errorf("%s: %w", file.Path, err)
	}
	return file, nil
}

// systemProperties returns the -Dname=value options, and the standard JVM properties that commonly appear in paths.
func systemProperties(javaOptions string) map[string]string {
	properties := map[string]string{"/": "/", "file.separator": "/", "path.separator": ":", "java.io.tmpdir": "/tmp"}
	if dir, err := os.Getwd(); err == nil {
		properties["user.dir"] = dir
	}
	if dir, err := os.UserHomeDir(); err == nil {
		properties["user.home"] = dir
	}
	if name := os.Getenv("USER"); name != "" {
		properties["user.name"] = name
	}

	for option := range strings.FieldsSeq(javaOptions) {
		if option[0] == '"' || option[0] == '\'' {
			option = strings.Trim(option, option[:1])
		}
		if property, ok := strings.CutPrefix(option, "-D"); ok {
			name, value, _ := strings.Cut(property, "=")
			properties[name] = value
		}
	}
	return properties
}

// expand replaces ${name} with a system property. As in Java, an undefined property is an error, and ${{…}} is literal.
func (f *JAASFile) expand(text string) (string, error) {
	var b strings.Builder
	for {
		before, rest, found := strings.Cut(text, "${")
		name, after, closed := strings.Cut(rest, "}")
		if !found || !closed {
			return b.String() + text, nil
		}

		value, defined := f.properties[name]
		switch {
		case strings.HasPrefix(name, "{"):
			value = "${" + name + "}"
		case !defined: // the name may be part of a password
			return "", errors.New("the system property in a ${name} is not defined: add -Dname=… to KAFKA_OPTS")
		}
		b.WriteString(before + value)
		text = after
	}
}

// Server returns the entry for a mechanism on a listener, from the section <listener>.KafkaServer or, if there is none,
// KafkaServer. Its Module is "" if the section has no such entry.
func (f *JAASFile) Server(listener, mechanism string) (JAAS, error) {
	if own := f.sections[strings.ToLower(listener)+".KafkaServer"]; own != nil {
		return f.entry(own, mechanism)
	}
	return f.entry(f.sections["KafkaServer"], mechanism)
}

// Client returns the entry for a mechanism in the section KafkaClient. Its Module is "" if there is none.
func (f *JAASFile) Client(mechanism string) (JAAS, error) {
	section := f.sections["KafkaClient"]
	entry, err := f.entry(section, mechanism)
	if err != nil || entry.Module != "" || !holdsPassword(moduleOf(mechanism)) {
		return entry, err
	}

	// In Java, the modules of PLAIN and SCRAM both provide the user name and password for either mechanism.
	other := Plain
	if mechanism == Plain {
		other = ScramSHA256
	}
	if entry, err = f.entry(section, other); entry.Module != "" {
		entry.Module = moduleOf(mechanism)
	}
	return entry, err
}

// entry merges the entries of a mechanism's module. The first value of an option wins, as in Kafka's JaasContext.
func (f *JAASFile) entry(section []JAAS, mechanism string) (JAAS, error) {
	merged := JAAS{Options: map[string]string{}}
	// In reverse order, earlier entries overwrite later ones.
	for i := len(section) - 1; i >= 0; i-- {
		if section[i].Supports(mechanism) {
			merged.Module = section[i].Module
			maps.Copy(merged.Options, section[i].Options)
		}
	}

	for key, text := range merged.Options {
		value, err := f.expand(text)
		if err == nil && value == "" && text != "" {
			err = fmt.Errorf("%s expands to an empty value", text)
		}
		if err != nil {
			return JAAS{}, fmt.Errorf("%s: option %s: %w", f.Path, key, err)
		}
		merged.Options[key] = value
	}
	return merged, nil
}
