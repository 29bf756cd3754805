package web

import (
	"crypto/tls"
	"os"
	"sync"
	"time"
)

// CertificateFile loads a PEM file that contains a key and its certificate, and returns a function that provides the
// current TLS configuration. The file is reloaded whenever it changes.
func CertificateFile(path string) (func() *tls.Config, error) {
	c := &certificateFile{path: path}
	return c.current, c.load()
}

// certificateFile caches the TLS configuration of a PEM file.
type certificateFile struct {
	path string

	mu       sync.Mutex
	modified time.Time // of the file from which settings was loaded
	settings *tls.Config
}

func (c *certificateFile) current() *tls.Config {
	_ = c.load() // on error, keep the previous certificate

	c.mu.Lock()
	defer c.mu.Unlock()
	return c.settings
}

// load reads the file if it has changed.
func (c *certificateFile) load() error {
	info, err := os.Stat(c.path)
	if err != nil {
		return err
	}

	c.mu.Lock()
	defer c.mu.Unlock()
	if info.ModTime().Equal(c.modified) {
		return nil
	}

	certificate, err := tls.LoadX509KeyPair(c.path, c.path)
	if err != nil {
		return err
	}
	c.modified = info.ModTime()
	c.settings = &tls.Config{MinVersion: tls.VersionTLS12, Certificates: []tls.Certificate{certificate}}
	return nil
}
