// Package s3 runs MinIO, a real S3 server that verifies signatures, for tests that also kill and pause it. `make deps`
// installs it.
package s3

import (
	"context"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"syscall"

	"github.com/brolga-io/brolga/internal/launch/proctest"
)

// The only bucket and the credentials of a Server.
const (
	Bucket    = "brolga"
	AccessKey = "brolga"
	SecretKey = "brolga-test-secret"
)

// URL is the storage.url in Properties.
const URL = "s3://" + Bucket + "/test"

// Server is an S3 server that keeps its data and its address across restarts. It is not safe for concurrent use.
type Server struct {
	Binary  string
	Dir     string // for the data and the log
	Address string // host:port

	process *proctest.Process
}

// Binary returns the path of the server in the checkout at root, or an error if it is not installed.
func Binary(root string) (string, error) {
	path, err := filepath.Abs(filepath.Join(root, "bin/tools/s3/bin/minio"))
	if err == nil {
		_, err = os.Stat(path)
	}
	if err != nil {
		return "", fmt.Errorf("MinIO is not installed; run make deps DEPS=s3: %w", err)
	}
	return path, nil
}

// Properties returns the broker configs, as key=value, for a store in the bucket.
func (s *Server) Properties() []string {
	return []string{
		"storage.url=" + URL, "storage.s3.endpoint=http://" + s.Address, "storage.s3.region=us-east-1",
		"storage.s3.access.key.id=" + AccessKey, "storage.s3.secret.access.key=" + SecretKey,
	}
}

// Start starts the server and waits until it is ready. The server is killed when this process exits.
func (s *Server) Start(ctx context.Context) error {
	if err := os.MkdirAll(filepath.Join(s.Dir, "data", Bucket), 0o755); err != nil {
		return err
	}
	cmd := exec.Command(s.Binary, "server", "--quiet", "--address", s.Address, "--certs-dir", filepath.Join(s.Dir, "certs"),
		filepath.Join(s.Dir, "data"))
	cmd.Env = []string{"HOME=" + s.Dir, "MINIO_ROOT_USER=" + AccessKey, "MINIO_ROOT_PASSWORD=" + SecretKey,
		"MINIO_BROWSER=off", "MINIO_UPDATE=off"}
	logFile := filepath.Join(s.Dir, "log")
	p, err := proctest.StartLogged(cmd, logFile)
	if err != nil {
		return err
	}
	s.process = p
	if err := p.AwaitReady(ctx, s.checkHealth); err != nil {
		log, _ := os.ReadFile(logFile) // only for the message
		return fmt.Errorf("the S3 server did not start: %w: %s", err, log)
	}
	return nil
}

func (s *Server) checkHealth(ctx context.Context) error {
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, "http://"+s.Address+"/minio/health/cluster", nil)
	if err != nil {
		return err
	}
	resp, err := http.DefaultClient.Do(req)
	if err != nil {
		return err
	}
	resp.Body.Close()
	if resp.StatusCode != http.StatusOK {
		return fmt.Errorf("the health check returned %s", resp.Status)
	}
	return nil
}

// Kill kills the server with SIGKILL and reports whether it was running.
func (s *Server) Kill() bool {
	if !s.process.Running() {
		return false
	}
	s.process.Kill()
	return true
}

// Pause suspends the server, so that it accepts connections but does not respond. It reports whether it was running.
func (s *Server) Pause() bool { return s.process.Signal(syscall.SIGSTOP) == nil }

// Resume undoes Pause.
func (s *Server) Resume() bool { return s.process.Signal(syscall.SIGCONT) == nil }

// DataObjects returns the paths of the data objects of tiered storage. MinIO stores each object as a directory.
func (s *Server) DataObjects() ([]string, error) {
	return filepath.Glob(filepath.Join(s.Dir, "data", Bucket, "test", "*", "data", "*"))
}
