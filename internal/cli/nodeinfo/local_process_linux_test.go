package nodeinfo

import (
	"os/exec"
	"testing"
)

func TestValuesOfFlagsAreNotTheServersFile(t *testing.T) {
	t.Parallel()
	server := exec.CommandContext(t.Context(), "sh", "-c", "echo; read line",
		"server", "/etc/server.properties", "--apply", "a.yaml", "--topic", "t", "--nodes", "3", "--max-replication-factor", "1")
	if _, err := server.StdinPipe(); err != nil {
		t.Fatal(err)
	}
	started, err := server.StdoutPipe()
	if err != nil {
		t.Fatal(err)
	}
	if err := server.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = server.Wait() }) // the end of the test kills it
	if _, err := started.Read(make([]byte, 1)); err != nil {
		t.Fatal(err)
	}

	if args := serverArguments(server.Process.Pid); args == nil || args.File != "/etc/server.properties" {
		t.Errorf("got %+v, want the file /etc/server.properties", args)
	}
}
