package health

import (
	"bytes"
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
)

const (
	// startMarker exists once a server has been started in this container. /dev/shm is writable for any user, even with a read-only
	// root file system, and a restart empties it. deploy/image/install.sh uses the same path.
	startMarker = "/dev/shm/brolga-started"
	// serverCommand matches a command that starts or prepares a node or a service. Each start script of the image leads to one.
	serverCommand = `(kafka|zookeeper)-server-start|brolga["' ]+(server|console|schema-registry|http-proxy|table-writer|lab|kubernetes|` +
		`container +(run|configure|ensure|launch))\b|\bkafka\.Kafka\b`
	// scriptName matches a word that names a script even if there is no such file.
	scriptName = `(\.sh|/run|/testcontainers_start)$`
	// dataName matches the files that tail and the tools read, whose text may mention any command.
	dataName       = `\.(log|out|txt|csv|jsonl?|ya?ml|md|properties)$`
	maxScriptBytes = 1 << 20
)

// RecordStart notes that this container is meant to run a server, if args is such a command. The processes do not show that after
// the server has died, because bash replaces itself with the last command of `run & tail -f`.
func RecordStart(args []string) {
	asksForHelp := slices.Contains(args, "--help") || slices.Contains(args, "-h")
	if regexp.MustCompile(serverCommand).MatchString(strings.Join(args, " ")) && !asksForHelp {
		_ = os.WriteFile(startMarker, nil, 0o600) // the server must start even if this fails
	}
}

// holdsOnlyTools reports whether no server has been started in a container, and none of the processes in proc is going to start one.
func holdsOnlyTools(proc, marker string) bool {
	processes, _ := filepath.Glob(proc + "/[0-9]*") // the pattern is valid
	for _, dir := range processes {
		command, _ := os.ReadFile(dir + "/cmdline") // the process may have exited
		if startsServer(strings.ReplaceAll(string(command), "\x00", " "), []string{dir + "/cwd", "/usr/local/bin"}, map[string]bool{}) {
			return false
		}
	}

	// This comes last, so that a server which dies during the search is not missed.
	_, err := os.Stat(marker)
	return len(processes) > 0 && errors.Is(err, os.ErrNotExist)
}

// startsServer reports whether shell commands, or the scripts that they name, may start a server. dirs are the directories in which
// to look for scripts, and seen holds the files that have been followed already.
func startsServer(commands string, dirs []string, seen map[string]bool) bool {
	commands = regexp.MustCompile(`(?m)^\s*#.*`).ReplaceAllString(commands, "")
	commands += "\n" + os.ExpandEnv(commands) // expansion alone would lose the default in ${NAME:-default}
	if regexp.MustCompile(serverCommand).MatchString(commands) {
		return true
	}

	script, data := regexp.MustCompile(scriptName), regexp.MustCompile(dataName)
	for _, word := range regexp.MustCompile(`[\w./][\w./-]*`).FindAllString(commands, -1) {
		path, info := findFile(word, dirs)
		if info == nil && script.MatchString(word) {
			return true // it may do anything: Testcontainers copies its start script into a running container
		}
		if info == nil || seen[path] || data.MatchString(word) {
			continue
		}
		seen[path] = true

		if info.IsDir() {
			dirs = append(dirs, path) // the shell may change to it, or keep it in a variable
			continue
		}
		if info.Size() == 0 || info.Size() > maxScriptBytes { // pipes, devices and files in /proc have no size, and may block
			continue
		}

		text, err := os.ReadFile(path)
		if err != nil && script.MatchString(word) {
			return true
		}
		isText := !bytes.Contains(text, []byte{0})
		if isText && startsServer(string(text), append(dirs, filepath.Dir(path)), seen) {
			return true
		}
	}
	return false
}

// findFile returns the file or directory that a word most likely names, or nil if there is none.
func findFile(word string, dirs []string) (dir string, dirInfo os.FileInfo) {
	name := filepath.Base(word) // the rest may be a variable, as in $DIR/env.sh
	paths := []string{word}
	if strings.HasSuffix(name, ".sh") || name == "run" { // on the PATH, ordinary words such as "service" would name the system's scripts
		path, _ := exec.LookPath(name)
		paths = append(paths, path)
	}
	for _, dir := range dirs {
		paths = append(paths, filepath.Join(dir, word), filepath.Join(dir, name))
	}

	for _, path := range paths {
		switch info, err := os.Stat(path); {
		case err != nil:
		case !info.IsDir(): // a file wins, or the directory /run would hide ${DIR}/run
			return path, info
		case dirInfo == nil:
			dir, dirInfo = path, info
		}
	}
	return dir, dirInfo
}
