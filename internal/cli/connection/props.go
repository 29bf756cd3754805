package connection

import (
	"cmp"
	"errors"
	"io/fs"
	"maps"
	"os"
	"strconv"
	"strings"
	"time"

	"github.com/brolga-io/brolga/internal/base/textfile"
	"github.com/brolga-io/brolga/internal/cli/java"
	"github.com/brolga-io/brolga/internal/cli/joptsimple"
	"github.com/brolga-io/brolga/internal/model/config"
)

// Props are Java client properties, merged from a --command-config file, --command-property
// options and the tool's defaults.
type Props map[string]string

// ReadProps reads a Java properties file.
func ReadProps(path string) (Props, error) {
	f, err := os.Open(path)
	if err != nil {
		class := "java.io.IOException"
		if errors.Is(err, fs.ErrNotExist) {
			class = "java.nio.file.NoSuchFileException"
		}
		return nil, &java.Exception{Class: class, Text: path, Cause: err}
	}
	defer f.Close()

	parsed, err := config.Parse(textfile.NewReader(f))
	if err != nil {
		return nil, &java.Exception{Class: "java.io.IOException", Text: path + ": " + err.Error(), Cause: err}
	}
	return Props(parsed), nil
}

// System gives config providers access to files and environment variables.
var System = config.Sources{Env: os.LookupEnv, File: textfile.Read}

// LoadProps reads a client's properties file. Like a server's, it may refer to
// config.providers.
func LoadProps(path string) (Props, error) {
	props, err := ReadProps(path)
	if err != nil {
		return nil, err
	}

	resolved, err := config.Properties(props).Resolve(System)
	if err != nil {
		return nil, ConfigError(err.Error())
	}
	return Props(resolved), nil
}

// LoadPropsOption reads the properties file that an option names. Without the option it
// returns no properties.
func LoadPropsOption(set *joptsimple.OptionSet, o *joptsimple.Option) (Props, error) {
	if !set.Has(o) {
		return Props{}, nil
	}
	path, err := set.Value(o)
	if err != nil {
		return nil, err
	}
	return LoadProps(path)
}

// ReadPropsOption reads the file that an option names, without resolving config providers.
func ReadPropsOption(set *joptsimple.OptionSet, o *joptsimple.Option) (Props, error) {
	if !set.Has(o) {
		return Props{}, nil
	}
	path, err := set.Value(o)
	if err != nil {
		return nil, err
	}
	return ReadProps(path)
}

// Protocol returns security.protocol in upper case, or its default.
func (p Props) Protocol() string {
	return strings.ToUpper(cmp.Or(strings.TrimSpace(p["security.protocol"]), "PLAINTEXT"))
}

// Merge copies other into p, replacing existing keys, and returns p.
func (p Props) Merge(other map[string]string) Props {
	maps.Copy(p, other)
	return p
}

// OrDefault sets a key unless it has a value.
func (p Props) OrDefault(key, value string) {
	if _, set := p[key]; !set {
		p[key] = value
	}
}

// MergeOption sets a property to the option's value if the option was given. Otherwise the
// property keeps its value or gets the option's default.
func (p Props) MergeOption(key string, set *joptsimple.OptionSet, option *joptsimple.Option) error {
	if _, inProps := p[key]; inProps && !set.Has(option) {
		return nil
	}

	if option.ArgType == "Integer" || option.ArgType == "Long" {
		n, err := set.Number(option)
		if err != nil {
			return err
		}
		p[key] = strconv.FormatInt(n, 10)
		return nil
	}

	v, err := set.Value(option)
	if err != nil {
		return err
	}
	p[key] = v
	return nil
}

// Millis returns a duration in milliseconds, or def if the property is not set.
func (p Props) Millis(key string, def time.Duration) (time.Duration, error) {
	n, err := p.number(key, def.Milliseconds())
	return time.Duration(n) * time.Millisecond, err
}

func (p Props) number(key string, def int64) (int64, error) {
	text, set := p[key]
	if !set {
		return def, nil
	}
	n, err := strconv.ParseInt(strings.TrimSpace(text), 10, 64)
	if err != nil {
		return 0, ConfigError("Invalid value " + text + " for configuration " + key + ": Not a number of type LONG")
	}
	return n, nil
}

func (p Props) boolean(key string, def bool) (bool, error) {
	switch text, set := p[key]; {
	case !set:
		return def, nil
	case strings.EqualFold(strings.TrimSpace(text), "true"):
		return true, nil
	case strings.EqualFold(strings.TrimSpace(text), "false"):
		return false, nil
	default:
		return false, ConfigError("Invalid value " + text + " for configuration " + key + ": Expected value to be either true or false")
	}
}

// OneOf returns the value of key, or def if it is not set. A value that is not allowed is an error.
func (p Props) OneOf(key, def string, allowed ...string) (string, error) {
	text, set := p[key]
	if !set {
		return def, nil
	}
	for _, a := range allowed {
		if text == a {
			return a, nil
		}
	}
	return "", ConfigError("Invalid value " + text + " for configuration " + key + ": String must be one of: " + strings.Join(allowed, ", "))
}

// ConfigError returns Kafka's ConfigException with the given message.
func ConfigError(text string) error {
	return &java.Exception{Class: "org.apache.kafka.common.config.ConfigException", Text: text}
}
