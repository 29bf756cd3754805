package lab

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"time"

	"github.com/brolga-io/brolga/internal/model/auth/provision"
)

// secure creates the certificates and credentials of a secured lab, or renews its certificates.
func (o *Options) secure() (*provision.Directory, error) {
	var ports []int
	for i := range o.Brokers {
		ports = append(ports, o.Port+i)
	}
	return provision.Make(provision.Options{Dir: filepath.Join(o.Dir, "secure"), Hosts: []string{"localhost"}, Ports: ports, Now: time.Now()})
}

// writeProperties writes a broker's file. Only the owner may read it, because it may contain passwords.
func (o *Options) writeProperties(file string, id int32) error {
	const mode = 0o600
	if err := os.Chmod(file, mode); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return os.WriteFile(file, o.properties(id), mode)
}

// clientProperties returns the console's client settings, or nil if the lab is not secured.
func (o *Options) clientProperties() map[string]string {
	if o.secured == nil {
		return nil
	}
	return o.secured.ClientProperties()
}
