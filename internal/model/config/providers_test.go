package config_test

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/brolga-io/brolga/internal/model/config"
)

// TestProviders verifies that references are resolved as by Kafka's three providers, and that an unresolvable reference
// is an error.
func TestProviders(t *testing.T) {
	dir := t.TempDir()
	for name, text := range map[string]string{"secrets.properties": "racks=a\nname = b c\n", "rack": "from a file"} {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	from := config.Sources{File: os.ReadFile, Env: func(name string) (string, bool) {
		v, ok := map[string]string{"RACK": "r1", "SECRET": "s"}[name]
		return v, ok
	}}
	const class = "org.apache.kafka.common.config.provider."
	base := []string{
		"config.providers=env,file,dir",
		"config.providers.env.class=" + class + "EnvVarConfigProvider",
		"config.providers.env.param.allowlist.pattern=^RACK|^MISSING",
		"config.providers.file.class=" + class + "FileConfigProvider",
		"config.providers.file.param.allowed.paths=/elsewhere, " + dir,
		"config.providers.dir.class=" + class + "DirectoryConfigProvider",
	}
	for _, tt := range []struct{ rack, want, refused string }{
		{"${env:RACK}", "r1", ""},
		{"${env::RACK}", "r1", ""},
		{"a-${env:RACK}-${env:RACK}", "a-r1-r1", ""},
		{"${file:DIR/secrets.properties:name}", "b c", ""},
		{"${dir:DIR:rack}", "from a file", ""},
		{"$HOME", "$HOME", ""},
		{"${env:MISSING}", "", "Configuration broker.rack cannot be resolved: ${env:MISSING} is not set in the environment"},
		{"${env:SECRET}", "", "Configuration broker.rack cannot be resolved: ${env:SECRET} does not match the provider's allowlist.pattern"},
		{"${env:/a:RACK}", "",
			"Configuration broker.rack cannot be resolved: ${env:/a:RACK} " +
				"specifies a path, which the environment variable provider does not support"},
		{"${file:DIR/secrets.properties:no}", "",
			"Configuration broker.rack cannot be resolved: ${file:DIR/secrets.properties:no} is not defined in the file"},
		{"${file:DIR/../secret:no}", "",
			"Configuration broker.rack cannot be resolved: ${file:DIR/../secret:no} is outside the provider's allowed.paths"},
		{"${file:DIRECTORY:no}", "",
			"Configuration broker.rack cannot be resolved: ${file:DIRECTORY:no} is outside the provider's allowed.paths"},
		{"${dir:DIR:../x}", "", "Configuration broker.rack cannot be resolved: ${dir:DIR:../x} does not specify a file in the directory"},
		{"${other:X}", "", "Configuration broker.rack=${other:X} contains the unresolved placeholder " +
			"${other:X} (it must be substituted by a shell, Docker Compose or one of config.providers)."},
		{"${RACK}", "", "Configuration broker.rack=${RACK} contains the unresolved placeholder " +
			"${RACK} (it must be substituted by a shell, Docker Compose or one of config.providers)."},
	} {
		here := strings.NewReplacer("DIR", dir)
		s, err := config.LoadFrom(config.Standalone(), append(base, "broker.rack="+here.Replace(tt.rack)), from)
		var invalid *config.InvalidError
		switch {
		case tt.refused == "" && err != nil:
			t.Errorf("%s: %v", tt.rack, err)
		case tt.refused == "":
			equal(t, tt.rack, s.String("broker.rack"), tt.want)
			equal(t, "unknown keys", s.Unknown(), "[]")
		case !errors.As(err, &invalid) || err.Error() != here.Replace(tt.refused):
			t.Errorf("%s\n got %v\nwant %s", tt.rack, err, here.Replace(tt.refused))
		}
	}
	for _, tt := range []struct{ override, refused string }{
		{"config.providers.env.class=com.vendor.Vault",
			"Invalid value com.vendor.Vault for configuration config.providers.env.class: Class com.vendor.Vault could not be found."},
		{"config.providers=vault", "config.providers lists vault, but config.providers.vault.class is not set."},
		{"config.providers.dir.param.allowed.paths=a", "Path a is not absolute"},
		{"advertised.listeners=PLAINTEXT://${HOST_IP}:9092",
			"Configuration advertised.listeners=PLAINTEXT://${HOST_IP}:9092 contains the unresolved placeholder " +
				"${HOST_IP} (it must be substituted by a shell, Docker Compose or one of config.providers)."},
	} {
		_, err := config.LoadFrom(config.Standalone(), append(base, tt.override), from)
		if err == nil || err.Error() != tt.refused {
			t.Errorf("%s\n got %v\nwant %s", tt.override, err, tt.refused)
		}
	}
}

// FuzzResolve verifies that resolving an arbitrary reference does not panic.
func FuzzResolve(f *testing.F) {
	for _, s := range []string{"${env:A}", "${env:a:b:c}", "${", "${}", "${env:${env:A}}", "}${:::}"} {
		f.Add(s)
	}
	f.Fuzz(func(_ *testing.T, value string) {
		_, _ = config.LoadFrom(config.Standalone(), []string{
			"config.providers=env", "config.providers.env.class=org.apache.kafka.common.config.provider.EnvVarConfigProvider",
			"broker.rack=" + value,
		}, config.Sources{Env: func(string) (string, bool) { return value, true }})
	})
}
