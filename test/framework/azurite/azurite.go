// Package azurite runs Microsoft's emulator of Azure Blob Storage, for tests that also kill and pause it. `make deps` installs it.
package azurite

import (
	"context"
	"crypto/hmac"
	"crypto/sha256"
	"encoding/base64"
	"fmt"
	"net/http"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"testing"

	"github.com/brolga-io/brolga/internal/launch/proctest"
	"github.com/brolga-io/brolga/test/framework/harness"
)

// The only account and container of a Server.
const (
	Account   = "brolgatest"
	Key       = "YnJvbGdhLXRlc3Qtc2VjcmV0"
	Container = "brolga"
	URL       = "abfss://" + Container + "@" + Account + ".dfs.core.windows.net"
)

const sasVersion, sasExpiry = "2019-12-12", "2999-01-01T00:00:00Z"

// Server is an emulator that keeps its address across restarts. It is not safe for concurrent use.
type Server struct {
	Dir     string // for the data
	Address string // host:port

	t       testing.TB
	args    []string
	process *proctest.Process
}

// Start starts a server on a free port, and kills it at the end of the test. Unless it is durable, which makes writes slow, it loses
// its latest writes when it is killed.
func Start(t testing.TB, durable bool) *Server {
	t.Helper()
	home := filepath.Join(harness.Root(t), "test/framework/azurite")
	program := filepath.Join(home, "node_modules/.bin/azurite-blob")
	if _, err := os.Stat(program); err != nil {
		harness.FailMissing(t, "Azurite")
	}
	port := strconv.Itoa(harness.FreePort(t))
	s := &Server{Dir: t.TempDir(), Address: "127.0.0.1:" + port, t: t}
	if durable {
		s.args = []string{"--require", filepath.Join(home, "durable.js")}
	}
	// Query engines may ask for a newer version of the API than the emulator knows.
	s.args = append(s.args, program, "--blobHost", "127.0.0.1", "--blobPort", port, "--location", s.Dir, "--silent", "--disableTelemetry",
		"--skipApiVersionCheck")
	s.Restart()
	return s
}

// Restart starts a server that was killed, and waits until it is ready.
func (s *Server) Restart() {
	s.t.Helper()
	cmd := exec.Command("node", s.args...)
	cmd.Env = append(os.Environ(), "AZURITE_ACCOUNTS="+Account+":"+Key)
	logFile := filepath.Join(s.t.TempDir(), "log")
	p, err := proctest.StartLogged(cmd, logFile)
	if err != nil {
		s.t.Fatal(err)
	}
	s.process = p
	s.t.Cleanup(p.Kill)
	if err := p.AwaitReady(s.t.Context(), s.createContainer); err != nil {
		log, _ := os.ReadFile(logFile) // only for the message
		s.t.Fatalf("Azurite did not start: %v: %s", err, log)
	}
}

func (s *Server) createContainer(ctx context.Context) error {
	token := "sp=c&ss=b&srt=c&" + sign(Account, "c", "b", "c", "", sasExpiry, "", "", sasVersion, "")
	req, err := http.NewRequestWithContext(ctx, http.MethodPut, s.Endpoint()+"/"+Container+"?restype=container&"+token, http.NoBody)
	if err != nil {
		return err
	}
	resp, err := http.DefaultClient.Do(req)
	if err != nil {
		return err
	}
	resp.Body.Close()
	if resp.StatusCode != http.StatusCreated && resp.StatusCode != http.StatusConflict {
		return fmt.Errorf("failed to create the container: %s", resp.Status)
	}
	return nil
}

// SASToken returns a token for the container, with permissions such as rwdl. The signature is its last parameter.
func SASToken(permissions string) string {
	return "sr=c&sp=" + permissions + "&" +
		sign(permissions, "", sasExpiry, "/blob/"+Account+"/"+Container, "", "", "", sasVersion, "c", "", "", "", "", "", "")
}

func sign(fields ...string) string {
	key, _ := base64.StdEncoding.DecodeString(Key) // a valid constant
	mac := hmac.New(sha256.New, key)
	mac.Write([]byte(strings.Join(fields, "\n")))
	return "sv=" + sasVersion + "&se=" + sasExpiry + "&sig=" + url.QueryEscape(base64.StdEncoding.EncodeToString(mac.Sum(nil)))
}

// Endpoint returns the value of storage.azure.endpoint.
func (s *Server) Endpoint() string { return "http://" + s.Address + "/" + Account }

// Kill kills the server with SIGKILL.
func (s *Server) Kill() { s.process.Kill() }

// Pause suspends the server, so that it accepts connections but does not respond.
func (s *Server) Pause() { s.signal(syscall.SIGSTOP) }

// Resume undoes Pause.
func (s *Server) Resume() { s.signal(syscall.SIGCONT) }

func (s *Server) signal(signal syscall.Signal) {
	if err := s.process.Signal(signal); err != nil {
		s.t.Fatal(err)
	}
}
