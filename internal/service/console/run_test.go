package console

import (
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/brolga-io/brolga/internal/model/config/cmdline"
)

// parseArguments returns the settings that brolga console would serve.
func parseArguments(args, environ []string, getenv func(string) string) (parsed arguments, err error) {
	cmd := consoleCommand(environ, getenv, func(a *arguments) error { parsed = *a; return nil })
	cmd.SetArgs(append([]string{}, cmdline.Normalize(cmd.Flags(), args)...))
	cmd.SetOut(io.Discard)
	cmd.SetErr(io.Discard)
	err = cmd.Execute()
	return parsed, err
}

func TestCommandConfigAppliesToOneCluster(t *testing.T) {
	file := filepath.Join(t.TempDir(), "client.properties")
	if err := os.WriteFile(file, []byte("security.protocol=SSL\nrequest.timeout.ms=1\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	for line, want := range map[string]string{
		"--command-config FILE --bootstrap-server a:1":                         "map[security.protocol:SSL]",
		"-bootstrap a:1 --bootstrap-server b:1 --command-config FILE":          "map[]map[security.protocol:SSL]",
		"--bootstrap a:1 --property security.protocol=x --command-config FILE": "map[security.protocol:x]",
		"--command-config " + os.DevNull + " --bootstrap a:1 --property a=b":   "map[a:b]",
		"--command-config FILE":                                                       "",
		"--bootstrap a:1 --command-config FILE.missing":                               "",
		"--command-config FILE --bootstrap a:1 --command-config FILE --bootstrap b:1": "",
	} {
		a, err := parseArguments(strings.Fields(strings.ReplaceAll(line, "FILE", file)), nil, os.Getenv)
		var got strings.Builder
		for _, o := range a.Clusters {
			fmt.Fprint(&got, o.Properties)
		}
		if got.String() != want || (err != nil) != (want == "") {
			t.Errorf("%s: %s, %v, want %q", line, &got, err, want)
		}
	}
}

func TestGroupLagWarningOption(t *testing.T) {
	for value, want := range map[string]time.Duration{"30m": 30 * time.Minute, "1500": 1500 * time.Millisecond, "-1": -time.Millisecond,
		"0": 0, "-2": 0, "soon": 0} {
		a, err := parseArguments([]string{"--group-lag-warning=" + value}, nil, func(string) string { return "" })
		if a.LagWarning != want || (err != nil) != (want == 0) {
			t.Errorf("%s: got %v, %v", value, a.LagWarning, err)
		}
	}
}

func TestUsersSeeThePublicURLOfTheRegistry(t *testing.T) {
	for line, want := range map[string]string{
		"-b a:1 --schema-registry http://a:2":                                         "[http://a:2]",
		"-b a:1 --schema-registry http://a:2 --schema-registry-public-url http://b:3": "[http://b:3]",
		"-b a:1 --schema-registry-public-url http://b:3 --schema-registry http://a:2": "",
		"-b a:1 --schema-registry http://a:2 --schema-registry-public-url b":          "",
	} {
		a, err := parseArguments(strings.Fields(line), nil, func(string) string { return "" })
		got := ""
		if err == nil {
			got = fmt.Sprint(a.Clusters[0].Registry.ClientURLs())
		}
		if got != want {
			t.Errorf("%s: got %q, %v; want %q", line, got, err, want)
		}
	}
}
