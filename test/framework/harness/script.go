package harness

import (
	"context"
	"os"
	"os/exec"
	"path/filepath"
	"syscall"
	"testing"
	"time"
)

// RunScript runs a program of Scripts to completion.
func RunScript(t testing.TB, path string) Result {
	t.Helper()
	return Scripts().Run(t, "", path)
}

// Scripts runs source files in Python (with confluent-kafka), JavaScript (with kafkajs), Java (with Kafka's client) or Go (with franz-go),
// depending on their extension. The name of a tool is the path of its file.
func Scripts() Tools {
	return Tools{"script", func(t testing.TB, path string, _ ...string) *exec.Cmd {
		ctx := context.WithoutCancel(t.Context())
		switch filepath.Ext(path) {
		case ".py":
			return exec.CommandContext(ctx, file(t, "python/venv/bin/python", "librdkafka's Python binding"), path)
		case ".js":
			cmd := exec.CommandContext(ctx, command(t, "node"), path)
			cmd.Env = append(os.Environ(), "NODE_PATH="+filepath.Dir(file(t, "kafkajs/node_modules/kafkajs", "kafkajs")))
			return cmd
		case ".java":
			return java(t, "tools", path)
		case ".go":
			// Unlike the child of go run, a built program can be killed.
			program := filepath.Join(t.TempDir(), "script")
			build := exec.CommandContext(ctx, command(t, "go"), "build", "-ldflags=-s", "-o", program, path)
			build.Dir = Root(t) // the root go.mod provides franz-go
			if out, err := build.CombinedOutput(); err != nil {
				t.Fatalf("go build %s: %v: %s", path, err, out)
			}
			cmd := exec.CommandContext(ctx, program)
			cmd.Dir = Root(t)
			return cmd
		}
		t.Fatalf("unsupported script type: %s", path)
		return nil
	}}
}

// PythonProgram starts a script in test/e2e/compat/python, with confluent-kafka.
func PythonProgram(t testing.TB, script string, args ...string) *Process {
	t.Helper()
	python := file(t, "python/venv/bin/python", "librdkafka's Python binding")
	args = append([]string{file(t, "python/"+script, script)}, args...)
	return start(t, exec.CommandContext(context.WithoutCancel(t.Context()), python, args...))
}

// Shell starts bash in a directory, with brolga and its tools on the PATH. It reads commands from its standard input.
func Shell(t testing.TB, dir string) *Process {
	t.Helper()
	cmd := exec.CommandContext(context.WithoutCancel(t.Context()), command(t, "bash"))
	cmd.Dir, cmd.Env = dir, append(os.Environ(), "PATH="+filepath.Dir(Binary(t))+":"+os.Getenv("PATH"))
	cmd.SysProcAttr, cmd.WaitDelay = &syscall.SysProcAttr{Setpgid: true}, time.Second
	p := start(t, cmd)
	t.Cleanup(func() { syscall.Kill(-p.Pid(), syscall.SIGKILL) }) // ends the commands that are still running
	return p
}

// Serializers runs the driver for Confluent's serializers in a language, python or javascript.
func Serializers(t testing.TB, language, stdin string, args ...string) Result {
	t.Helper()
	return Tools{"serializers", func(t testing.TB, _ string, args ...string) *exec.Cmd {
		ctx := context.WithoutCancel(t.Context())
		if language == "python" {
			script := file(t, "python/serializers.py", "the Python serializers' driver")
			return exec.CommandContext(ctx, file(t, "python/venv/bin/python", "librdkafka's Python binding"), append([]string{script}, args...)...)
		}
		file(t, "schemaregistry/node_modules/@confluentinc/schemaregistry", "Confluent's JavaScript serializers")
		script := file(t, "schemaregistry/serializers.js", "the JavaScript serializers' driver")
		return exec.CommandContext(ctx, command(t, "node"), append([]string{script}, args...)...)
	}}.Run(t, stdin, language, args...)
}
