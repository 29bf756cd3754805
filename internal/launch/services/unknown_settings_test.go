package services

import (
	"fmt"
	"log/slog"
	"strings"
	"testing"

	"github.com/brolga-io/brolga/internal/launch/host"
	"github.com/brolga-io/brolga/internal/model/config"
)

// unknownSettings says whether each setting may be a protection.
var unknownSettings = map[string]bool{
	"colour=blue":                  false,
	"require.login=false":          false,
	"require.login=":               false,
	"service.host=10.0.0.1":        false,
	"port.8080.tcp.addr=10.0.0.1":  false,
	"require.login=true":           true,
	"authentication.method=BASIC":  true,
	"user.file=/users":             true,
	"ssl.keystore.pasword=hunter2": true,
	"enforce.acl=true":             true,
	"allow.anonymus.users=true":    true,
	"anonymous.access=false":       true,
	"audit.file=/audit":            true,
}

// checkUnknown verifies that a service either refuses a key or warns about it.
func checkUnknown(t *testing.T, key, output string, refused, wantRefused bool) {
	t.Helper()
	if refused != wantRefused {
		t.Errorf("refused: %t, want %t: %s", refused, wantRefused, output)
	}
	checkContains(t, output, map[bool]string{true: "Unsupported", false: "WARN"}[refused])
	checkContains(t, output, key)
	checkNoPassword(t, output)
}

func TestUnknownSettingsOfStandaloneServices(t *testing.T) {
	for setting, isProtection := range unknownSettings {
		key, _, _ := strings.Cut(setting, "=")
		for _, in := range []invocation{{args: "-b k:1", file: setting}, {args: "-b k:1 --override " + setting}} {
			forEachService(t, key, func(t *testing.T, service *host.Service) {
				h, output := in.load(t, service)
				checkUnknown(t, key, output, h == nil, isProtection || service.ListenerKey == CatalogKey)
			})
		}
	}
}

func TestUnknownSettingsThatOneServiceRefuses(t *testing.T) {
	for setting, refusedBy := range map[string]string{
		"readonly=true":                    ConsoleKey,
		"AUTH_TYPE=LOGIN_FORM":             ConsoleKey, // the variables of Kafka UI do not belong in the file
		"SPRING_SECURITY_USER_NAME=ada":    ConsoleKey,
		"ALLOW_ANONYMOUS=false":            ConsoleKey,
		"CLIENT_SECRET=x":                  ConsoleKey,
		"DYNAMIC_CONFIG_ENABLED=false":     ConsoleKey,
		"auth.allowAnonymous=false":        CatalogKey, // which refuses every unknown key; the others start with this one
		"Users.File=/users":                ConsoleKey,
		"schema.providers=com.example.A":   RegistryKey,
		"producer.partitioner.class=a.Odd": ProxyKey,
	} {
		key, _, _ := strings.Cut(setting, "=")
		forEachService(t, key, func(t *testing.T, service *host.Service) {
			h, output := invocation{args: "-b k:1", file: setting}.load(t, service)
			checkUnknown(t, key, output, h == nil, service.ListenerKey == refusedBy || service.ListenerKey == CatalogKey)
		})
	}
}

func TestOnlyConfluentsServicesIgnoreItsHarmlessSettings(t *testing.T) {
	for _, key := range []string{"authentication.realm", "basic.auth.credentials.source", "password", "zookeeper.set.acl"} {
		forEachService(t, key, func(t *testing.T, service *host.Service) {
			h, output := invocation{args: "-b k:1", file: key + "=hunter2"}.load(t, service)
			checkUnknown(t, key, output, h == nil, service.ListenerKey == ConsoleKey || service.ListenerKey == CatalogKey)
		})
	}
}

// Only the registry and the table catalog identify their clients by certificates.
func TestPrincipalMappingRulesAreNotIgnoredSilently(t *testing.T) {
	const key = "ssl.principal.mapping.rules"
	in := invocation{args: "-b k:1", file: key + "=DEFAULT"}

	h, output := in.load(t, Proxy())
	checkUnknown(t, key, output, h == nil, false)
	h, output = in.load(t, Console())
	checkUnknown(t, key, output, h == nil, true)
	in.mustLoad(t, Registry())
	in.mustLoad(t, TableWriter())
}

func TestUnknownVariablesOfTheConsole(t *testing.T) {
	for variable, wantRefused := range map[string]bool{
		"KAFKA_CONSOLE_COLOUR=blue":           false,
		"KAFKA_CONSOLE_AUTH_ENABLED=false":    false,
		"KAFKA_CONSOLE_REQUIRE_LOGIN=true":    false,
		"KAFKA_CONSOLE_PASSWORD=hunter2":      false,
		"KAFKA_CONSOLE_AUTH_PASSWORD=hunter2": true,
		"KAFKA_CONSOLE_USER_FILE=/users":      true,
		"KAFKA_CONSOLE_READ_ONLY_MODE=true":   true,
		"KAFKA_CONSOLE_OIDC_ISSUER=https://a": true,
	} {
		name, _, _ := strings.Cut(variable, "=")
		t.Run(name, func(t *testing.T) {
			_, output, ok := parseConsole(t, invocation{args: "-b k:1", variables: variable})
			if ok == wantRefused || strings.Contains(output, "WARN") != ok {
				t.Errorf("refused: %t, want %t, or else a warning: %s", !ok, wantRefused, output)
			}
			if n := strings.Count(output, name); n != 1 {
				t.Errorf("the variable is named %d times, want once: %s", n, output)
			}
			checkNoPassword(t, output)
		})
	}
}

// Kubernetes derives these variables from the name of every Service in the namespace, which may sound like a protection.
func TestConsoleStartsWithTheVariablesThatKubernetesInjects(t *testing.T) {
	for _, name := range []string{"KAFKA_CONSOLE", "KAFKA_CONSOLE_OAUTH2_PROXY", "KAFKA_CONSOLE_READONLY"} {
		variables := fmt.Sprintf("%[1]s_SERVICE_HOST=10.0.0.1 %[1]s_SERVICE_PORT=80 %[1]s_SERVICE_PORT_TLS=443 %[1]s_PORT=tcp://10.0.0.1:80 "+
			"%[1]s_PORT_80_TCP=tcp://10.0.0.1:80 %[1]s_PORT_80_TCP_ADDR=10.0.0.1 %[1]s_PORT_80_TCP_PROTO=tcp", name)
		t.Run(name, func(t *testing.T) {
			if _, output, ok := parseConsole(t, invocation{args: "-b k:1", variables: variables}); !ok {
				t.Errorf("the console does not start: %s", output)
			}
		})
	}
}

// A broker's file may have the keys of plugins and other programs, so an unknown key never keeps it from starting.
func TestBrokerOnlyWarnsAboutUnknownSettings(t *testing.T) {
	for setting := range unknownSettings {
		forEachService(t, setting, func(t *testing.T, service *host.Service) {
			prefixed := strings.TrimSuffix(service.ListenerKey, "listener") + setting
			cfg, err := config.Load(config.Standalone(), []string{
				service.ListenerKey + "=http://localhost:0", prefixed, setting, "schema.registry.basic.auth.user.info=ada:pw",
			})
			if err != nil {
				t.Fatal(err)
			}

			service.Check = nil // it needs the node's listeners
			var log strings.Builder
			broker := &host.Broker{Config: cfg, Log: slog.New(slog.NewTextHandler(&log, &slog.HandlerOptions{Level: slog.LevelWarn}))}
			if err := broker.Check(service, nil); err != nil {
				t.Error(err)
			}
			key, _, _ := strings.Cut(prefixed, "=")
			checkContains(t, log.String(), key)
			checkNoPassword(t, log.String())
		})
	}
}
