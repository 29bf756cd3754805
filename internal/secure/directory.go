package secure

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

	"github.com/brolga-io/brolga/internal/config"
)

// The users of a new cluster, who may do everything.
const (
	NodeUser  = "node"
	AdminUser = "admin"
)

// Options say what Make creates.
type Options struct {
	Dir string
	// Hosts are the names and addresses by which clients reach the nodes. server.properties
	// advertises the first one.
	Hosts []string
	// Ports are those of the clients' listeners, one per node.
	Ports []int
	// Nodes is the number of nodes that get a private key: at least 3, and one for each port.
	Nodes int
	// DataDir is the data directory in server.properties. Without it there is no such file.
	DataDir string
	Now     time.Time
}

// Directory is a directory that Make has filled.
type Directory struct {
	path   string
	logins config.Properties // password by user
	nodes  int
	// authority is the authority's certificate in the PEM format.
	authority string
	// Hosts are the names and addresses that the nodes' certificate is for, and Until is its end.
	Hosts []string
	Until time.Time
	// Renewed is set if there was a certificate before.
	Renewed bool
}

// Permissions. Containers read the files in node/ as another user, so these files are readable
// by all. Other users of this machine are kept out by the directory above, which only its owner
// may enter.
const (
	secret fs.FileMode = 0o600
	public fs.FileMode = 0o644
	closed fs.FileMode = 0o700
	open   fs.FileMode = 0o755
)

// always are names in every certificate: this machine, the services of the compose files, and
// the pods of deploy/kubernetes. Java and OpenSSL do not accept *.brolga.
var always = []string{
	"localhost", "127.0.0.1", "::1", "kafka1", "kafka2", "kafka3",
	"brolga", "brolga.default.svc.cluster.local", "brolga-0.brolga", "brolga-1.brolga", "brolga-2.brolga",
}

// Make creates a directory, or new certificates in an existing one.
func Make(o Options) (*Directory, error) {
	path, err := filepath.Abs(o.Dir)
	if err != nil {
		return nil, err
	}
	d := &Directory{path: path}
	modes := map[string]fs.FileMode{"": closed, "clients": closed}
	for d.nodes < max(composeNodes, o.Nodes, len(o.Ports)) || exists(d.file(nodeDir(d.nodes+1))) {
		d.nodes++
		modes[nodeDir(d.nodes)] = open
	}
	for dir, mode := range modes {
		if err := os.MkdirAll(d.file(dir), mode); err != nil {
			return nil, err
		}
		if err := os.Chmod(d.file(dir), mode); err != nil {
			return nil, err
		}
	}
	ca, err := openAuthority(d.file("ca.pem"), d.file("ca.key"), o.Now)
	if err != nil {
		return nil, err
	}
	d.authority = string(ca.pem)
	if d.logins, err = openLogins(d.file("logins.properties")); err != nil {
		return nil, err
	}
	if err := d.findHosts(d.Certificate(1), o.Hosts); err != nil {
		return nil, err
	}
	if err := d.write(o); err != nil {
		return nil, err
	}
	// The first node's certificate comes last: where there is one, everything else was written too.
	for node := d.nodes; node >= 1; node-- {
		var text []byte
		if text, d.Until, err = ca.issue(d.Hosts, o.Now); err != nil {
			return nil, err
		}
		if err := replaceFile(d.Certificate(node), text, public); err != nil {
			return nil, err
		}
	}
	return d, nil
}

// composeNodes is the number of nodes in the Compose and Kubernetes files.
const composeNodes = 3

// nodeDir returns the directory with the files of a node, counted from 1.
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

// findHosts sets the names of a new certificate. They include those of the old one, because a
// running node refuses a certificate that lacks some.
func (d *Directory) findHosts(node string, hosts []string) error {
	d.Hosts = slices.Concat(hosts, always)
	switch text, err := os.ReadFile(node); {
	case err == nil:
		old, err := parseCertificate(text)
		if err != nil {
			return fmt.Errorf("%s: %w", node, err)
		}
		d.Hosts, d.Renewed = append(d.Hosts, hostsOf(old)...), true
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
	switch text, err := os.ReadFile(file); {
	case err == nil:
		if logins, err = config.Parse(bytes.NewReader(text)); err != nil {
			return nil, fmt.Errorf("%s: %w", file, err)
		}
	case !errors.Is(err, fs.ErrNotExist):
		return nil, err
	}
	missing := false
	text := "# Passwords of the nodes and of the administrator, who may do everything.\n"
	for _, user := range []string{NodeUser, AdminUser} {
		if logins[user] == "" {
			logins[user], missing = rand.Text(), true
		}
		text += user + "=" + logins[user] + "\n"
	}
	if !missing {
		return logins, nil
	}
	return logins, replaceFile(file, []byte(text), secret)
}

// replaceFile writes a file as a whole, so that a node that reloads it never sees half of it.
func replaceFile(file string, text []byte, mode fs.FileMode) error {
	next, err := os.CreateTemp(filepath.Dir(file), "."+filepath.Base(file)+"-*")
	if err != nil {
		return err
	}
	_, err = next.Write(text)
	if err = errors.Join(err, next.Chmod(mode), next.Sync(), next.Close()); err == nil {
		err = os.Rename(next.Name(), file)
	}
	if err != nil {
		_ = os.Remove(next.Name()) // the first error is the one to report
	}
	return err
}

// createFile writes a file unless it exists, because somebody may have edited it.
func createFile(file string, text []byte, mode fs.FileMode) error {
	if _, err := os.Lstat(file); !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return replaceFile(file, text, mode)
}

// bootstrap returns the addresses for clients: each host may be another name or another node.
func (o *Options) bootstrap() string {
	var all []string
	for _, host := range o.Hosts {
		for _, port := range o.Ports {
			all = append(all, net.JoinHostPort(host, strconv.Itoa(port)))
		}
	}
	return strings.Join(all, ",")
}
