package cmdline

import (
	"strings"
	"testing"

	"github.com/spf13/pflag"
)

func TestNormalize(t *testing.T) {
	var flags pflag.FlagSet
	flags.StringP("bootstrap-server", "b", "", "")
	flags.Bool("all", false, "")
	for line, want := range map[string]string{
		"--bootstrap a --all":     "--bootstrap-server a --all",
		"-all -bootstrap a":       "--all --bootstrap-server a",
		"-bootstrap=a -all=false": "--bootstrap-server=a --all=false",
		"-bootstrap -all":         "--bootstrap-server -all",
		"-help -h -b=a":           "--help -h -b=a",
		"-- -all":                 "-- -all",
	} {
		if got := strings.Join(Normalize(&flags, strings.Fields(line)), " "); got != want {
			t.Errorf("%s: %q, want %q", line, got, want)
		}
	}
}
