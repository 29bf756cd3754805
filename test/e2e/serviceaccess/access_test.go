package serviceaccess

import (
	"slices"
	"testing"
)

// cluster is a broker with one kind of security, and the standalone services that connect to it.
//
// The expected responses are grids, with a row for each of the callers and a column for each service. A cell has the status codes of a read
// and a write of the topic payroll and, for the console, of adding a cluster. "TLS" is a failed handshake. The console and the catalog
// respond with 404 if the caller may not see the topic, and the catalog lets nobody write.
type cluster struct {
	name       string
	listeners  string // security protocols, of which the first is for the super user; the default is PLAINTEXT
	https      bool   // applies to the broker's own services
	settings   []string
	inBroker   string // the grid of the broker's own services
	refuses    string // if set, the broker does not start, and its error contains this
	standalone []deployment
}

// deployment is a set of standalone services with equivalent settings.
type deployment struct {
	name      string
	via       string // the listener that they connect to; the default is the first
	https     bool
	container bool // start through the entry point of the container image
	services  services
	want      string // the grid
	refuses   string // if set, none of the services starts, and each error contains this
}

// services holds the settings of each service: a --flag, an environment VARIABLE, or a line of its properties file.
type services map[string][]string

// TestWhoIsAdmitted verifies who may use each service, in a broker and standalone, for each kind of security.
func TestWhoIsAdmitted(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	s.writeTable(t)
	s.checkClusters(t, slices.Concat(withoutLogins, withSASL, withCertificates))
}
