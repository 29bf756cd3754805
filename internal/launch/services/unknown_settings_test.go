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

	// Variables get pasted into files.
	"AUTH_TYPE=LOGIN_FORM":          true,
	"SPRING_SECURITY_USER_NAME=ada": true,
	"ALLOW_ANONYMOUS=false":         true,
	"CLIENT_SECRET=x":               true,
	"Users.File=/users":             true,
	"auth.allowAnonymous=false":     true,
	"REQUIRE_LOGIN=false":           false,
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
		"DYNAMIC_CONFIG_ENABLED=false":     ConsoleKey,
		"Schema.Providers=com.example.A":   RegistryKey,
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

// checkInBroker returns what a broker with these settings logs or fails with when it checks a service, and whether it fails.
func checkInBroker(t *testing.T, service *host.Service, settings ...string) (output string, refused bool) {
	t.Helper()
	cfg, err := config.Load(config.Standalone(), settings)
	if err != nil {
		t.Fatal(err)
	}

	service.Check = nil // it needs the node's listeners
	var log strings.Builder
	broker := &host.Broker{Config: cfg, Log: slog.New(slog.NewTextHandler(&log, nil))}
	if err := broker.Check(service, nil); err != nil {
		return err.Error(), true
	}
	return log.String(), false
}

func TestUnknownSettingsOfABrokersServices(t *testing.T) {
	for setting, isProtection := range unknownSettings {
		forEachService(t, setting, func(t *testing.T, service *host.Service) {
			prefix := strings.TrimSuffix(service.ListenerKey, "listener")
			isInjected := strings.Contains(setting, "10.0.0.1")
			for _, prefixed := range []string{prefix + setting, strings.ToUpper(strings.ReplaceAll(prefix, ".", "_")) + setting} {
				output, refused := checkInBroker(t, service, service.ListenerKey+"=http://localhost:0", prefixed)
				key, _, _ := strings.Cut(prefixed, "=")
				checkUnknown(t, key, output, refused, isProtection || (service.ListenerKey == CatalogKey && !isInjected))
			}
		})
	}
}

func TestBrokerStartsWithTheKeysOfOtherPrograms(t *testing.T) {
	forEachService(t, "", func(t *testing.T, service *host.Service) {
		output, refused := checkInBroker(t, service, service.ListenerKey+"=http://localhost:0",
			"require.login=true", "confluent.metrics.reporter.sasl.mechanism=PLAIN", "kafka.rest.client.security.protocol=SSL",
			"schema.registry.url=https://registry", "schema.registry.basic.auth.user.info=ada:pw", "schema.registry.bearer.auth.token=t",
			"schema.registry.ssl.truststore.location=/ca", "schema.registry.ssl.keystore.password=pw",
			"schema.registry.ssl.endpoint.identification.algorithm=https", "http.proxy.host=proxy", "http.proxy.password=pw",
			"console.oauth2.proxy.service.host=10.0.0.1", "schema.registry.service.port.tls=443", "tables.port=tcp://10.0.0.1:8181",
			"http.proxy.auth.port.80.tcp.proto=tcp")
		if refused {
			t.Error(output)
		}
	})
}

func TestUnknownProtectionsOfAServiceThatIsOff(t *testing.T) {
	t.Parallel()
	if output, refused := checkInBroker(t, Registry(), "schema.registry.ssl.client.auth=required"); refused {
		t.Errorf("the registry is off, and so needs no protection: %s", output)
	}
	if _, refused := checkInBroker(t, Registry(), RegistryKey+"=http://localhost:0", "schema.registry.ssl.client.auth=required"); !refused {
		t.Error("the registry would run without client certificates")
	}
	if _, refused := checkInBroker(t, Console(), ConsoleKey+"=none", "console.user.file=/users"); !refused {
		t.Error("the registry and the proxy would run without the console's users")
	}
}

func TestBrokerRefusesWhatResemblesAProtection(t *testing.T) {
	t.Parallel()
	for _, key := range []string{"console.usres.file", "consol.users.file", "console-users-file", "KAFKA_CONSOLE_USERS_FILE"} {
		if output, refused := checkInBroker(t, Console(), key+"=/users"); !refused || !strings.Contains(output, "mean console.users.file") {
			t.Errorf("%s: got %q, want a refusal that names the right key", key, output)
		}
	}
}

func TestBrokerRefusesTheStandaloneNameOfAProtection(t *testing.T) {
	t.Parallel()
	for _, tt := range []struct {
		service           func() *host.Service
		standalone, meant string
	}{
		{Console, "users.file=/users", "console.users.file=/users"},
		{Registry, "users.file=/users", "console.users.file=/users"},
		{Proxy, "users.file=/users", "console.users.file=/users"},
		{TableWriter, "users.file=/users", "console.users.file=/users"},
		{Console, "read.only=true", "console.read.only=false"},
		{Console, "oidc.issuer.url=https://login", "console.oidc.issuer.url=https://login"},
		{Registry, "ssl.client.authentication=REQUIRED", "listener.name.schemaregistry.ssl.client.auth=required"},
	} {
		listener := tt.service().ListenerKey
		on, lake := listener+"=http://localhost:0", "tables.url=s3://lake"
		key, _, _ := strings.Cut(tt.standalone, "=")
		meantKey, _, _ := strings.Cut(tt.meant, "=")
		if output, refused := checkInBroker(t, tt.service(), lake, on, tt.standalone); !refused || !strings.Contains(output, meantKey) {
			t.Errorf("%s with %s: got %q, want a refusal that names %s", key, on, output, meantKey)
		}

		for _, settings := range [][]string{{listener + "=none", tt.standalone}, {on, tt.standalone, tt.meant}, {on, key + "=false"}} {
			if output, refused := checkInBroker(t, tt.service(), append(settings, lake)...); refused {
				t.Errorf("%s: %s", settings, output)
			}
		}
	}
}

func TestABrokerWithoutTablesHasNoCatalogToProtect(t *testing.T) {
	t.Parallel()
	for _, setting := range []string{"users.file=/users", "ssl.client.authentication=REQUIRED"} {
		if output, refused := checkInBroker(t, TableWriter(), CatalogKey+"=http://localhost:0", setting); refused {
			t.Errorf("%s: %s", setting, output)
		}
	}
}
