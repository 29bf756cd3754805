package kubernetes

import (
	"io"
	"os"
	"strings"
	"testing"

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
			var args []string
			serve := func(command string, arguments []string, _ chan os.Signal, _, _ io.Writer) int {
				args = append([]string{command}, arguments...)
				return 0
			}
			s := service{
				host: Host{Service: serve},
				log:  discard(), runDir: t.TempDir(), kind: c.kind, user: c.user, port: c.port, bootstrap: "k:9092",
				env:     container.Environ{"KAFKA_CONSOLE_ALLOWED_HOSTS": "a,b"},
				secrets: secrets{tlsDir: mountCertificate(t, "a"), authDir: mount(t, c.user+"-password", "s3cret\n")},
			}
			if c.kind != registryService { // it has no --schema-registry
				s.registryURL = "https://r"
			}
			must(t, s.run(t.Context()))
			if args[0] != c.kind {
				t.Errorf("ran the command %s", args[0])
			}
			if strings.Contains(strings.Join(args, " "), "s3cret") {
				t.Errorf("the arguments have the password: %v", args)
			}

			props, err := host.ReadProperties(args[1])
			must(t, err)
			settings, err := c.declared.Load(discard(), props)
			must(t, err)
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
	args, err := s.arguments()
	must(t, err)
	props, err := host.ReadProperties(args[0])
	must(t, err)
	if got := props["schema.registry.ssl.truststore.location"]; got != s.trustFile() {
		t.Errorf("the registry's trust store is %q, want %q", got, s.trustFile())
	}
}
