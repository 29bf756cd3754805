package kubernetes

import (
	"io"
	"os"
	"strings"
	"syscall"
	"testing"

	"github.com/spf13/cobra"

	"github.com/brolga-io/brolga/internal/cli/native"
	"github.com/brolga-io/brolga/internal/cli/process"
	"github.com/brolga-io/brolga/internal/launch/container"
	"github.com/brolga-io/brolga/internal/launch/host"
	"github.com/brolga-io/brolga/internal/launch/services"
)

func TestServicesKeepTheSettingsOfTheBuiltInOnes(t *testing.T) {
	for _, c := range []struct {
		kind     string
		user     string
		port     int
		declared *host.Service
		want     []string
	}{
		{consoleService, consoleUser, consolePort, services.Console(), []string{
			"listeners=https://0.0.0.0:8080", "schema.registry.url=https://r", "schema.registry.login=true",
		}},
		{registryService, registryUser, registryPort, services.Registry(), []string{"listeners=https://0.0.0.0:8081"}},
		{proxyService, "", proxyPort, services.Proxy(), []string{"listeners=https://0.0.0.0:8082", "schema.registry.url=https://r"}},
		{tableWriterService, tableWriterUser, catalogPort, services.TableWriter(), []string{
			"listeners=https://0.0.0.0:8181", "schema.registry.url=https://r", "schema.registry.basic.auth.user.info=brolga-table-writer:s3cret",
		}},
	} {
		t.Run(c.kind, func(t *testing.T) {
			s := service{
				runDir: t.TempDir(), kind: c.kind, user: c.user, port: c.port, bootstrap: "k:9092",
				env:     container.Environ{"KAFKA_CONSOLE_ALLOWED_HOSTS": "a,b"},
				secrets: secrets{tlsDir: mountCertificate(t, "a"), authDir: mount(t, c.user+"-password", "s3cret\n")},
			}
			if c.kind != registryService { // it has no --schema-registry
				s.registryURL = "https://r"
			}

			settings := loadService(t, s, c.declared)
			for _, setting := range append(c.want, "bootstrap.servers=k:9092", "allowed.hosts=a,b", "metrics.listener=http://:9404") {
				key, want, _ := strings.Cut(setting, "=")
				if got := settings.String(key); got != want {
					t.Errorf("%s is %q, want %q", key, got, want)
				}
			}

			// With credentials in this file, all visitors of the console would share them.
			hasLogin := c.kind == registryService || c.kind == tableWriterService
			if text := read(t, s.runDir, clientFile); strings.Contains(text, "s3cret") != hasLogin {
				t.Errorf("the service connects with:\n%s", text)
			}
		})
	}
}

func TestProxyTrustsTheReleaseForARegistryOfItsOwn(t *testing.T) {
	s := service{
		runDir: t.TempDir(), kind: proxyService, bootstrap: "k:9092", secrets: secrets{tlsDir: mountCertificate(t, "a")},
		overrides: []string{"schema.registry.url=https://own"},
	}
	if got := loadService(t, s, services.Proxy()).String("schema.registry.ssl.truststore.location"); got != s.trustFile() {
		t.Errorf("the registry's trust store is %q, want %q", got, s.trustFile())
	}
}

// The console also reads this spelling of its variable, which does not count as a registry of its own here.
func TestConsoleSendsPasswordsOnlyToTheReleasesRegistry(t *testing.T) {
	const variable = "KAFKA_CONSOLE_SCHEMAREGISTRY_URL"
	t.Setenv(variable, "http://other")
	s := service{
		runDir: t.TempDir(), kind: consoleService, user: consoleUser, bootstrap: "k:9092", registryURL: "http://release",
		env: container.Environ{variable: "http://other"}, secrets: secrets{authDir: mount(t, consoleUser+"-password", "s3cret")},
	}
	settings := loadService(t, s, services.Console())
	if url := settings.String("schema.registry.url"); settings.Bool("schema.registry.login") && url != s.registryURL {
		t.Errorf("the console sends its users' passwords to %s", url)
	}
}

func TestAliasesDoNotReplaceTheChartsAddresses(t *testing.T) {
	s := service{
		runDir: t.TempDir(), kind: proxyService, port: proxyPort, bootstrap: "k:9092", secrets: secrets{tlsDir: mountCertificate(t, "a")},
		overrides: []string{"http.proxy.listener=http://0.0.0.0:7777", "client.bootstrap.servers=other:9092"},
	}
	settings := loadService(t, s, services.Proxy())
	for key, want := range map[string]string{"listeners": "https://0.0.0.0:8082", "bootstrap.servers": "k:9092"} {
		if got := settings.String(key); got != want {
			t.Errorf("%s is %q, want %q", key, got, want)
		}
	}
}

// loadService runs s, and returns the settings with which its command line starts the declared service.
func loadService(t *testing.T, s service, declared *host.Service) (settings host.Settings) {
	t.Helper()
	declared.Start = func(h *host.Host) error {
		settings = h.Settings
		return nil
	}
	stop := make(chan os.Signal, 2)
	stop <- syscall.SIGTERM

	var output strings.Builder
	s.log = discard()
	s.host.Service = func(command string, args []string, _ chan os.Signal, _, _ io.Writer) int {
		if command != s.kind {
			t.Errorf("ran the command %s, want %s", command, s.kind)
		}
		if strings.Contains(strings.Join(args, " "), "s3cret") {
			t.Errorf("the arguments have the password: %v", args)
		}
		env := process.EnvWithOutput(&output, &output)
		return native.Run(env, declared.Command(env, stop, &cobra.Command{Use: command}), args)
	}

	if err := s.run(t.Context()); err != nil {
		t.Fatalf("the service does not start: %v\n%s", err, &output)
	}
	return settings
}
