package main

import (
	"context"
	"errors"
	"io"
	"os"
	"os/exec"
	"os/signal"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/brolga-io/brolga/internal/base/sched/waittest"
	"github.com/brolga-io/brolga/internal/cli/clitest"
)

// TestHangUp closes the terminal of a server whose log goes to a pipeline.
func TestHangUp(t *testing.T) {
	for name, c := range map[string]struct {
		wrapper    string
		readerDies bool
		want       string
	}{
		"terminal": {wrapper: "env", want: "due to signal SIGHUP"},
		"pipeline": {wrapper: "env", readerDies: true},
		"nohup":    {wrapper: "nohup", want: "due to signal SIGTERM"},
	} {
		t.Run(name, func(t *testing.T) {
			// A handled signal is reset in a child, even if the test itself runs under nohup.
			_, stop := signal.NotifyContext(t.Context(), syscall.SIGHUP)
			defer stop()
			dir, address := t.TempDir(), "127.0.0.1:"+clitest.ClosedPort(t)
			file := clitest.WriteProperties(t, "process.roles=broker,controller\nnode.id=1\nconsole.listener=none\nmetrics.listener=none\n"+
				"log.dirs="+dir+"\nlisteners=PLAINTEXT://"+address)
			ctx, cancel := context.WithTimeout(t.Context(), waittest.Timeout)
			defer cancel()
			cmd := exec.CommandContext(ctx, c.wrapper, clitest.Binary(t), "server", file)
			pipe, err := cmd.StdoutPipe()
			if err := errors.Join(err, cmd.Start()); err != nil {
				t.Fatal(err)
			}
			clitest.AwaitPort(t, address)
			mustRun(t, "topic list --bootstrap-server "+address)
			if c.readerDies {
				pipe.Close()
			}
			_ = cmd.Process.Signal(syscall.SIGHUP)
			if c.wrapper == "nohup" {
				mustRun(t, "topic list --bootstrap-server "+address)
				_ = cmd.Process.Signal(syscall.SIGTERM)
			}
			log, _ := io.ReadAll(pipe)
			if err := cmd.Wait(); err != nil || !strings.Contains(string(log), c.want) {
				t.Errorf("exit: %v\n%s", err, log)
			}
			if _, err := os.Stat(filepath.Join(dir, ".kafka_cleanshutdown")); err != nil {
				t.Error(err)
			}
		})
	}
}
