package server

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"

	"github.com/brolga-io/brolga/internal/cli/process"
)

const serverStartUsage = "USAGE: kafka-server-start [-daemon] server.properties [--override property=value]*"

// RunStart runs kafka-server-start. With -daemon, the server runs in the background.
func RunStart(env *process.Env, args []string) int {
	daemon := len(args) > 0 && args[0] == "-daemon"
	if daemon {
		args = args[1:]
	}
	if len(args) < 1 {
		env.Errln(serverStartUsage)
		return 1
	}

	// Ignore options that Java's script passes to the JVM.
	for len(args) > 1 && (args[0] == "-name" || args[0] == "-loggc") {
		if args[0] == "-name" {
			args = args[1:] // it has a value
		}
		args = args[1:]
	}
	if len(args) == 0 || (strings.HasPrefix(args[0], "-") && args[0] != "--version" && args[0] != "--help") {
		env.Errln(serverStartUsage)
		return 1
	}

	if daemon {
		return startDaemon(env, args)
	}

	if env.Server == nil {
		env.Errln("This binary does not include the server.")
		return 1
	}
	env.RunsServer()
	return env.Server(args, env.UnbufferedStdout(), env.Stderr) // a crash must not lose the last log lines
}

// startDaemon starts the server in a new session, so that it outlives the terminal. As with Kafka's script, its output
// is written to kafkaServer.out in LOG_DIR, which defaults to logs.
func startDaemon(env *process.Env, args []string) int {
	logDir := os.Getenv("LOG_DIR")
	if logDir == "" {
		logDir = "logs"
	}
	if err := os.MkdirAll(logDir, 0o755); err != nil {
		env.Errln("Failed to create the log directory: " + err.Error())
		return 1
	}

	out, err := os.OpenFile(filepath.Join(logDir, "kafkaServer.out"), os.O_CREATE|os.O_WRONLY|os.O_TRUNC, 0o644)
	if err != nil {
		env.Errln("Failed to open the log file: " + err.Error())
		return 1
	}
	defer out.Close()

	self, err := os.Executable()
	if err != nil {
		env.Errln("Failed to locate the brolga executable: " + err.Error())
		return 1
	}
	cmd := exec.Command(self, append([]string{"server"}, args...)...)
	cmd.Stdout, cmd.Stderr = out, out
	cmd.SysProcAttr = &syscall.SysProcAttr{Setsid: true}
	if err := cmd.Start(); err != nil {
		env.Errln("Failed to start the server: " + err.Error())
		return 1
	}
	return 0
}
