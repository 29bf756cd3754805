package kubernetes

import (
	"io"
	"slices"
	"strings"
	"testing"

	"github.com/brolga-io/brolga/internal/launch/container"
)

func TestServicesKeepTheSettingsOfTheBuiltInOnes(t *testing.T) {
	users := map[serviceKind]string{consoleService: consoleUser, registryService: registryUser, tableWriterService: tableWriterUser}
	for kind, want := range map[serviceKind][]string{
		consoleService: {
			"--schema-registry-login=true", "--listener=https://0.0.0.0:8080",
		},
		registryService:    {"--override=allowed.hosts=a,b", "--listener=https://0.0.0.0:8081"},
		proxyService:       {"--override=allowed.hosts=a,b", "--listener=https://0.0.0.0:8082", "--override=schema.registry.url=https://r"},
		tableWriterService: {"--listener=https://0.0.0.0:8181", "--override=schema.registry.url=https://r"},
	} {
		user := users[kind]
		var got []string
		serve := func(args []string, _, _ io.Writer) int { got = args; return 0 }
		s := service{
			host: Host{Console: serve, Registry: serve, Proxy: serve, TableWriter: serve},
			log:  discard(), runDir: t.TempDir(), kind: kind, user: user, bootstrap: "k:9092",
			env:     container.Environ{"KAFKA_CONSOLE_ALLOWED_HOSTS": "a,b"},
			secrets: secrets{tlsDir: mountCertificate(t, "a"), authDir: mount(t, user+"-password", "s3cret\n")}, registryURL: "https://r",
		}
		must(t, s.run(t.Context()))
		for _, arg := range append(want, "--metrics-listener=http://:9404") {
			if !slices.Contains(got, arg) {
				t.Errorf("%s: %v lacks %s", user, got, arg)
			}
		}
		if user == tableWriterUser && !strings.Contains(read(t, s.runDir, "table-writer.properties"), "s3cret") {
			t.Error("the table writer has no password for the registry")
		}
		// With credentials in this file, all visitors of the console would share them.
		if text := read(t, s.runDir, clientFile); strings.Contains(text, "s3cret") != (user == registryUser || user == tableWriterUser) {
			t.Errorf("%s connects with:\n%s", user, text)
		}
	}
}
