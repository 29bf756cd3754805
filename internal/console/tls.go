package console

import (
	"crypto/tls"
	"os"
	"sync"
	"time"
)

// CertificateFile returns the settings for a file with a key and its certificate in the PEM
// format. A new certificate in the file is used at once.
func CertificateFile(path string) (func() *tls.Config, error) {
	c := &certificateFile{path: path}
	return c.current, c.load()
}

type certificateFile struct {
	path string

	mu       sync.Mutex
	modified time.Time
	settings *tls.Config
}

func (c *certificateFile) current() *tls.Config {
	_ = c.load() // the old certificate stays if there is no new one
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
	own, err := tls.LoadX509KeyPair(c.path, c.path)
	if err != nil {
		return err
	}
	c.modified, c.settings = info.ModTime(), &tls.Config{MinVersion: tls.VersionTLS12, Certificates: []tls.Certificate{own}}
	return nil
}
