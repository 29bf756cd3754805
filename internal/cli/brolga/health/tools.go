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
		`container +(run|configure|ensure|launch))\b`
	maxScriptBytes = 1 << 20
)

// RecordStart notes that this container is meant to run a server, if args is such a command. The processes do not show that after
// the server has died, because bash replaces itself with the last command of `run & tail -f`.
func RecordStart(args []string) {
	if regexp.MustCompile(serverCommand).MatchString(strings.Join(args, " ")) && !slices.Contains(args, "--help") {
		_ = os.WriteFile(startMarker, nil, 0o600) // the server must start even if this fails
	}
}

// holdsOnlyTools reports whether no server has been started in a container, and none of the processes in proc is going to start one.
func holdsOnlyTools(proc, marker string) bool {
	processes, _ := filepath.Glob(proc + "/[0-9]*") // the pattern is valid
	for _, dir := range processes {
		command, _ := os.ReadFile(dir + "/cmdline") // the process may have exited
		if startsServer(strings.ReplaceAll(string(command), "\x00", " "), dir+"/cwd", map[string]bool{}) {
			return false
		}
	}

	// This comes last, so that a server which dies during the search is not missed.
	_, err := os.Stat(marker)
	return len(processes) > 0 && errors.Is(err, os.ErrNotExist)
}

// startsServer reports whether shell commands, or the scripts that they name, may start a server. seen holds the words that have
// been followed already.
func startsServer(commands, workDir string, seen map[string]bool) bool {
	commands = regexp.MustCompile(`(?m)^\s*#.*`).ReplaceAllString(commands, "")
	commands += "\n" + os.ExpandEnv(commands) // expansion alone would lose the default in ${NAME:-default}
	if regexp.MustCompile(serverCommand).MatchString(commands) {
		return true
	}

	for _, word := range regexp.MustCompile(`[\w./][\w./-]*`).FindAllString(commands, -1) {
		if seen[word] {
			continue
		}
		seen[word] = true

		script, err := readScript(word, workDir)
		// A script that cannot be read may do anything. Testcontainers copies its start script into a running container.
		if err != nil && (strings.HasSuffix(word, ".sh") || strings.HasSuffix(word, "/run")) {
			return true
		}
		if script != "" && startsServer(script, workDir, seen) {
			return true
		}
	}
	return false
}

// readScript returns the text of the file that a word names, or "" if that is not a small text file.
func readScript(word, workDir string) (string, error) {
	paths := []string{word, workDir + "/" + word, "/usr/local/bin/" + word}
	if strings.HasSuffix(word, ".sh") { // on the whole PATH, ordinary words such as "service" would name the system's scripts
		path, _ := exec.LookPath(filepath.Base(word))
		paths = append(paths, path)
	}

	for _, path := range paths {
		info, err := os.Stat(path)
		if err != nil {
			continue
		}
		if !info.Mode().IsRegular() || info.Size() == 0 || info.Size() > maxScriptBytes { // files in /proc have no size, and may block
			return "", nil
		}

		text, err := os.ReadFile(path)
		if bytes.Contains(text, []byte{0}) {
			return "", nil
		}
		return string(text), err
	}
	return "", os.ErrNotExist
}
