package nodeinfo

import (
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"net"
	"strconv"
	"strings"
	"time"

	"github.com/brolga-io/brolga/internal/base/textfile"
	"github.com/brolga-io/brolga/internal/cli/adminclient"
	"github.com/brolga-io/brolga/internal/model/auth"
	"github.com/brolga-io/brolga/internal/model/exposure"
)

// NodeAccess has the endpoints and the certificates of a node.
type NodeAccess struct {
	exposure.Node
	About string
	// Certificate returns the certificate of a listener, or nil if it is not accessible from this host.
	Certificate func(listener, address string) (*x509.Certificate, error)
}

// NewLocalAccess describes a node from its local configuration.
func NewLocalAccess(cfg *LocalConfig) NodeAccess {
	access := NodeAccess{About: fmt.Sprintf("Node %d, as configured by %s", cfg.NodeID(), cfg.About)}

	super, everyone, _ := cfg.Authorizer()
	access.Get = func(key string) (string, bool) {
		switch key { // the authorizer's keys are not part of the server's config definitions
		case "super.users":
			return super, true
		case exposure.AllowEveryoneKey:
			return strconv.FormatBool(everyone), true
		}
		return cfg.Lookup(key)
	}
	access.IsSet = cfg.IsSet
	access.Certificate = access.storedCertificate
	return access
}

// NewRemoteAccess describes a running broker with this configuration.
func NewRemoteAccess(broker adminclient.Node, node exposure.Node) NodeAccess {
	return NodeAccess{
		About: fmt.Sprintf("Broker %d at %s", broker.ID, net.JoinHostPort(broker.Host, fmt.Sprint(broker.Port))),
		Node:  node,
		Certificate: func(_, address string) (*x509.Certificate, error) {
			if exposure.Loopback(address) && !exposure.Loopback(net.JoinHostPort(broker.Host, "0")) {
				return nil, nil // a loopback listener is reachable only from the broker's host
			}
			return peerCertificate(broker.Host, address)
		},
	}
}

// storedCertificate loads the certificate that is configured for a listener.
func (n *NodeAccess) storedCertificate(listener, _ string) (*x509.Certificate, error) {
	found, err := auth.LoadTLS(func(key string) (string, bool) {
		return n.Get("listener.name." + strings.ToLower(listener) + "." + key)
	}, textfile.Read)
	if err != nil {
		return nil, err
	}

	if _, err := found.Server(); err != nil {
		return nil, err
	}
	return found.Certificate(), nil
}

// peerCertificate returns the certificate that a running broker presents in the TLS handshake.
func peerCertificate(host, address string) (*x509.Certificate, error) {
	bound, port, err := net.SplitHostPort(address)
	if err != nil {
		return nil, err
	}

	// host is used for a listener that is bound to all interfaces.
	if ip := net.ParseIP(bound); bound != "" && (ip == nil || !ip.IsUnspecified()) {
		host = bound
	}

	var shown *x509.Certificate
	conn, err := net.DialTimeout("tcp", net.JoinHostPort(host, port), probeStepTimeout)
	if err != nil {
		return nil, err
	}
	defer conn.Close()
	_ = conn.SetDeadline(time.Now().Add(probeStepTimeout)) // fails only if the socket is closed

	err = tls.Client(conn, &tls.Config{
		ServerName: host, InsecureSkipVerify: true, //nolint:gosec // nothing is sent; only the certificate's end is of interest
		VerifyConnection: func(s tls.ConnectionState) error {
			shown = s.PeerCertificates[0]
			return conn.Close() // like a port check, because going on without a client certificate can be a failed login
		},
	}).Handshake()

	// The handshake is aborted on purpose, so its error matters only if there is no certificate.
	if shown == nil {
		return nil, errors.Join(errors.New("the broker presented no certificate"), err)
	}
	return shown, nil
}
