package provision

import (
	"bytes"
	"crypto/rand"
	"errors"
	"fmt"
	"io/fs"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/brolga-io/brolga/internal/base/textfile"
	"github.com/brolga-io/brolga/internal/model/auth"
	"github.com/brolga-io/brolga/internal/model/config"
)

// The super users of a new cluster.
const (
	NodeUser  = "node"
	AdminUser = "admin"
)

// Options configures Make.
type Options struct {
	Dir string
	// Hosts are the names and addresses by which clients reach the nodes. server.properties
	// advertises the first one.
	Hosts []string
	// Ports are the ports of the client listeners, one per node.
	Ports []int
	// Nodes is the number of nodes that get a private key: at least 3, and one for each port.
	Nodes int
	// DataDir is the data directory in server.properties. If it is empty, neither that file nor the Compose files are written.
	DataDir string
	Now     time.Time
}

// Directory is a directory that Make has populated.
type Directory struct {
	path   string
	logins config.Properties // passwords by user name
	nodes  int
	// authority is the PEM-encoded CA certificate.
	authority string
	// Hosts are the names and addresses in the nodes' certificates, and Until is their expiration time.
	Hosts []string
	Until time.Time
	// Renewed is true if Make replaced an existing certificate.
	Renewed bool
}

// File modes. Containers read the files in node/ as a different user, so these files are world-readable. The parent
// directory, which only its owner can enter, protects them from other users of this machine.
const (
	secret     fs.FileMode = 0o600
	public     fs.FileMode = 0o644
	privateDir fs.FileMode = 0o700
	publicDir  fs.FileMode = 0o755
)

// defaultHosts lists the names that every certificate includes: this machine and the services of the Compose files.
var defaultHosts = []string{"localhost", "127.0.0.1", "::1", "kafka1", "kafka2", "kafka3"}

// Make creates the directory and its files, or renews the certificates in an existing directory.
func Make(opts Options) (*Directory, error) {
	path, err := filepath.Abs(opts.Dir)
	if err != nil {
		return nil, err
	}
	dir := &Directory{path: path}

	// Nodes that an earlier run has added keep being renewed, even if fewer are requested now.
	modes := map[string]fs.FileMode{"": privateDir, "clients": privateDir}
	for dir.nodes < max(composeNodes, opts.Nodes, len(opts.Ports)) || exists(dir.file(nodeDir(dir.nodes+1))) {
		dir.nodes++
		modes[nodeDir(dir.nodes)] = publicDir
	}
	for name, mode := range modes {
		if err := os.MkdirAll(dir.file(name), mode); err != nil {
			return nil, err
		}
		// MkdirAll applies the umask, and does not change a directory that exists.
		if err := os.Chmod(dir.file(name), mode); err != nil {
			return nil, err
		}
	}

	ca, err := openAuthority(dir.file("ca.pem"), dir.file("ca.key"), opts.Now)
	if err != nil {
		return nil, err
	}
	dir.authority = string(ca.pem)

	if dir.logins, err = openLogins(dir.file("logins.properties")); err != nil {
		return nil, err
	}
	if err := dir.findHosts(dir.Certificate(1), opts.Hosts); err != nil {
		return nil, err
	}

	if err := dir.write(opts); err != nil {
		return nil, err
	}

	// Write the first node's certificate last, so that its presence implies that all other files were written.
	for node := dir.nodes; node >= 1; node-- {
		var text []byte
		if text, dir.Until, err = ca.issue(dir.Hosts, opts.Now); err != nil {
			return nil, err
		}
		if err := replaceFile(dir.Certificate(node), text, public); err != nil {
			return nil, err
		}
	}
	return dir, nil
}

// composeNodes is the number of nodes in the Compose files.
const composeNodes = 3

// nodeDir returns the directory with the files of a node. Nodes are numbered from 1.
func nodeDir(node int) string {
	if node == 1 {
		return "node"
	}
	return "node" + strconv.Itoa(node)
}

func exists(path string) bool {
	_, err := os.Stat(path)
	return err == nil
}

func (d *Directory) file(name string) string { return filepath.Join(d.path, name) }

// findHosts sets the names of a new certificate. They include those of the old one, because a running node rejects a
// certificate that drops any name.
func (d *Directory) findHosts(certFile string, hosts []string) error {
	d.Hosts = slices.Concat(hosts, defaultHosts)
	switch text, err := textfile.Read(certFile); {
	case err == nil:
		old, err := parseCertificate(text)
		if err != nil {
			return fmt.Errorf("%s: %w", certFile, err)
		}
		d.Hosts = append(d.Hosts, auth.CertificateHosts(old)...)
		d.Renewed = true
	case !errors.Is(err, fs.ErrNotExist):
		return err
	}

	slices.Sort(d.Hosts)
	d.Hosts = slices.Compact(d.Hosts)
	return nil
}

// openLogins reads the passwords of the nodes and of the administrator, or creates them.
func openLogins(file string) (config.Properties, error) {
	logins := config.Properties{}
	switch text, err := textfile.Read(file); {
	case err == nil:
		if logins, err = config.Parse(bytes.NewReader(text)); err != nil {
			return nil, fmt.Errorf("%s: %w", file, err)
		}
	case !errors.Is(err, fs.ErrNotExist):
		return nil, err
	}

	missing := false
	text := "# Passwords of the super users: the nodes and the administrator.\n"
	for _, user := range []string{NodeUser, AdminUser} {
		if logins[user] == "" {
			logins[user] = rand.Text()
			missing = true
		}
		text += user + "=" + logins[user] + "\n"
	}
	if !missing {
		return logins, nil
	}
	return logins, replaceFile(file, []byte(text), secret)
}

// replaceFile writes a file atomically, so that a node that reloads it never sees a partial file.
func replaceFile(file string, text []byte, mode fs.FileMode) error {
	temp, err := os.CreateTemp(filepath.Dir(file), "."+filepath.Base(file)+"-*")
	if err != nil {
		return err
	}

	_, err = temp.Write(text)
	if err = errors.Join(err, temp.Chmod(mode), temp.Sync(), temp.Close()); err == nil {
		err = os.Rename(temp.Name(), file)
	}
	if err != nil {
		_ = os.Remove(temp.Name()) // the first error is the one to report
	}
	return err
}

// createFile writes a file unless it exists, because the user may have edited it.
func createFile(file string, text []byte, mode fs.FileMode) error {
	if _, err := os.Lstat(file); !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return replaceFile(file, text, mode)
}

// bootstrap returns the bootstrap servers: every combination of host and port, because a host may be an alias or a
// separate node.
func (o *Options) bootstrap() string {
	var all []string
	for _, host := range o.Hosts {
		for _, port := range o.Ports {
			all = append(all, net.JoinHostPort(host, strconv.Itoa(port)))
		}
	}
	return strings.Join(all, ",")
}
