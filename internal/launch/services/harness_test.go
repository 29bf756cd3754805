package services

import (
	"bytes"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/spf13/cobra"

	"github.com/brolga-io/brolga/internal/cli/native"
	"github.com/brolga-io/brolga/internal/cli/process"
	"github.com/brolga-io/brolga/internal/launch/host"
)

const (
	envProvider  = "config.providers=env\nconfig.providers.env.class=org.apache.kafka.common.config.provider.EnvVarConfigProvider\n"
	fileProvider = "config.providers=file\nconfig.providers.file.class=org.apache.kafka.common.config.provider.FileConfigProvider\n"
	plainLogin   = `org.apache.kafka.common.security.plain.PlainLoginModule required username="ada" password="hunter2";`
)

// invocation is what an operator provides to a standalone service.
type invocation struct {
	// args and variables are separated by spaces.
	args, variables string
	// file is the text of the properties file, if there is one.
	file string
	// files holds the texts of other files, by their names. Everywhere, {dir} stands for their directory, which also has the profiles.
	files map[string]string
}

// run executes the command of a service, with start in place of its Start, and stops it at once. It returns the output.
func (in invocation) run(t *testing.T, service *host.Service, start func(*host.Host) error) (output string, ok bool) {
	t.Helper()
	dir := t.TempDir()
	expand := strings.NewReplacer("{dir}", dir).Replace
	write := func(name, text string) string {
		path := filepath.Join(dir, name)
		if err := os.WriteFile(path, []byte(expand(text)), 0o600); err != nil {
			t.Fatal(err)
		}
		return path
	}

	args := strings.Fields(expand(in.args))
	if in.file != "" {
		args = append(args, write("service.properties", in.file))
	}
	for name, text := range in.files {
		write(name, text)
	}
	for variable := range strings.FieldsSeq(expand("HOME={dir} XDG_CONFIG_HOME={dir} BROLGA_CONFIG_DIR={dir} " + in.variables)) {
		name, value, _ := strings.Cut(variable, "=")
		t.Setenv(name, value)
	}

	var out bytes.Buffer
	env := process.EnvWithOutput(&out, &out)
	stop := make(chan os.Signal, 2)
	stop <- syscall.SIGTERM
	service.Start = start
	code := native.Run(env, service.Command(env, stop, &cobra.Command{Use: "service"}), args)
	return strings.ReplaceAll(out.String(), dir, "{dir}"), code == 0 // the test's name must not pass for a part of a message
}

// load returns the host with which a service would start, or nil if it would not, and the output.
func (in invocation) load(t *testing.T, service *host.Service) (loaded *host.Host, output string) {
	t.Helper()
	output, _ = in.run(t, service, func(h *host.Host) error { loaded = h; return nil })
	return loaded, output
}

// mustLoad is load for a service that must start.
func (in invocation) mustLoad(t *testing.T, service *host.Service) (*host.Host, string) {
	t.Helper()
	h, output := in.load(t, service)
	if h == nil {
		t.Fatalf("the service does not start:\n%s", output)
	}
	return h, output
}

// forEachService runs a subtest for each of the four services.
func forEachService(t *testing.T, name string, test func(*testing.T, *host.Service)) {
	t.Helper()
	for _, service := range []*host.Service{Console(), Registry(), Proxy(), TableWriter()} {
		t.Run(name+"/"+service.Name, func(t *testing.T) { test(t, service) })
	}
}

func checkContains(t *testing.T, output, want string) {
	t.Helper()
	if !strings.Contains(output, want) {
		t.Errorf("got %q, want it to contain %q", output, want)
	}
}

// checkNoPassword verifies that an output lacks the password that all tests use.
func checkNoPassword(t *testing.T, output string) {
	t.Helper()
	if strings.Contains(output, "hunter2") {
		t.Errorf("the output contains a password: %s", output)
	}
}
