package health

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestHoldsOnlyTools(t *testing.T) {
	proc := t.TempDir()
	write := func(name, text string) {
		path := filepath.Join(proc, name)
		if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(path, []byte(text), 0o700); err != nil {
			t.Fatal(err)
		}
	}
	marker := filepath.Join(proc, "marker")
	if holdsOnlyTools(proc, marker) {
		t.Error("a container whose processes are unknown holds only tools")
	}

	write("1/cmdline", "tail\x00-f\x00/dev/null\x00")
	write("7/cwd/entry", "#!/bin/sh\nexec /usr/bin/brolga container run\n")
	write("7/cwd/later.sh", "sleep 10\n./entry\n")
	write("7/cwd/topics.sh", "# Replaces old.sh.\nbrolga topic create orders || ./topics.sh\n")
	write("7/cwd/scripts/init.sh", ". $(dirname $0)/env.sh\n. $HERE/env.sh\n")
	write("7/cwd/scripts/env.sh", "TOPIC=orders\n")
	write("7/cwd/scripts/launch", "brolga container launch\n")
	write("7/cwd/scripts/run", "brolga container run\n")
	write("7/cwd/run/lock", "")
	write("7/cwd/app.log", "Started by kafka-server-start.sh\n")
	t.Setenv("PATH", filepath.Join(proc, "bin"))
	t.Setenv("START", "./entry")
	for command, want := range map[string]bool{
		"sleep infinity":                         true,
		"sh -c echo run the tools; sleep 600":    true,
		"sh topics.sh":                           true,
		"brolga container cub kafka-ready 1 30":  true,
		"sh scripts/init.sh":                     true,
		"tail -f app.log":                        true,
		"sh -c sleep 10; cd scripts; ./launch":   false,
		"sh -c D=scripts; sleep 10; $D/launch":   false,
		"sh -c sleep 1; /testcontainers_start":   false,
		"kafka-run-class kafka.Kafka a":          false,
		"sh -c sleep 10; cd scripts; ./run":      false,
		"sh -c D=scripts; sleep 10; ${D}/run":    false,
		"brolga server":                          false,
		"brolga console":                         false,
		"sh -c sleep 10 && kafka-server-start a": false,
		"sh -c sleep 10&&./entry":                false,
		"sh -c sleep 10; $START":                 false,
		"sh -c sleep 10; ${OTHER:-./entry}":      false,
		"sh later.sh":                            false,
		"sh -c sleep 10; /missing.sh":            false,
	} {
		write("7/cmdline", strings.ReplaceAll(command, " ", "\x00"))
		if got := holdsOnlyTools(proc, marker); got != want {
			t.Errorf("%s: got %t, want %t", command, got, want)
		}
	}

	write("7/cmdline", "sh\x00-c\x00sleep 10 && run")
	write("bin/run", "brolga container run\n")
	if holdsOnlyTools(proc, marker) {
		t.Error("a container whose start script is on the PATH holds only tools")
	}

	write("7/cmdline", "")
	write("marker", "")
	if holdsOnlyTools(proc, marker) {
		t.Error("a container whose server has died holds only tools")
	}
}
