package cluster

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"errors"
	"fmt"
	"maps"
	"math/big"
	"net"
	"os"
	"path/filepath"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/sasl/scram"
)

// Users of a secured cluster. Both have all permissions.
const (
	nodeUser   = "node"
	clientUser = "client"
	password   = "torture"
	mechanism  = "SCRAM-SHA-256"
)

// authority issues the certificates of a secured cluster.
type authority struct {
	cert *x509.Certificate
	key  *ecdsa.PrivateKey
}

// issue returns a new key and certificate signed by a. If a is nil, the certificate is self-signed.
func (a *authority) issue(name string, hosts ...net.IP) (*authority, error) {
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		return nil, err
	}
	template := &x509.Certificate{
		SerialNumber: big.NewInt(time.Now().UnixNano()), Subject: pkix.Name{CommonName: name}, IPAddresses: hosts,
		BasicConstraintsValid: true, IsCA: a == nil,
		// Clock faults shift a node's time by years.
		NotBefore: time.Now().AddDate(-20, 0, 0), NotAfter: time.Now().AddDate(20, 0, 0),
	}
	issuer, by := template, key
	if a != nil {
		issuer, by = a.cert, a.key
	}
	der, err := x509.CreateCertificate(rand.Reader, template, issuer, &key.PublicKey, by)
	if err != nil {
		return nil, err
	}
	cert, err := x509.ParseCertificate(der)
	return &authority{cert, key}, err
}

// write writes the certificate to a PEM file, along with the private key if withKey is set.
func (a *authority) write(path string, withKey bool) error {
	text := pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: a.cert.Raw})
	if withKey {
		der, err := x509.MarshalPKCS8PrivateKey(a.key)
		if err != nil {
			return err
		}
		text = append(text, pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: der})...)
	}
	return os.WriteFile(path, text, 0o600)
}

// secure configures a certificate for each node and SCRAM credentials for all nodes and clients. Every connection uses
// both TLS and SCRAM.
func (c *Cluster) secure() error {
	root, err := (*authority)(nil).issue("torture")
	if err != nil {
		return err
	}
	pool := x509.NewCertPool()
	pool.AddCert(root.cert)
	c.TLS = &tls.Config{RootCAs: pool}
	for _, n := range c.Nodes {
		own, err := root.issue(fmt.Sprint("node", n.ID), net.ParseIP("127.0.0.1"), net.ParseIP(address(n.ID)))
		if err != nil {
			return err
		}
		key, trusted := filepath.Join(n.Home, "key.pem"), filepath.Join(n.Home, "trusted.pem")
		if err := errors.Join(own.write(key, true), root.write(trusted, false)); err != nil {
			return err
		}
		login := fmt.Sprintf("org.apache.kafka.common.security.scram.ScramLoginModule required username=%q password=%q;", nodeUser, password)
		maps.Copy(n.props, map[string]string{
			"listener.security.protocol.map":                          "CLIENT:SASL_SSL,BROKER:SASL_SSL,CONTROLLER:SASL_SSL",
			"ssl.keystore.type":                                       "PEM",
			"ssl.keystore.location":                                   key,
			"ssl.truststore.type":                                     "PEM",
			"ssl.truststore.location":                                 trusted,
			"sasl.enabled.mechanisms":                                 mechanism,
			"sasl.mechanism.inter.broker.protocol":                    mechanism,
			"sasl.mechanism.controller.protocol":                      mechanism,
			"listener.name.broker.scram-sha-256.sasl.jaas.config":     login,
			"listener.name.controller.scram-sha-256.sasl.jaas.config": login,
			"authorizer.class.name":                                   "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
			"super.users":                                             "User:" + nodeUser + ";User:" + clientUser,
		})
	}
	return nil
}

// Login returns the client options for authentication, if the cluster requires it.
func (c *Cluster) Login() []kgo.Opt {
	if c.TLS == nil {
		return nil
	}
	return []kgo.Opt{kgo.SASL(scram.Auth{User: clientUser, Pass: password}.AsSha256Mechanism())}
}

// connect returns the client options that the harness uses to connect to the cluster.
func (c *Cluster) connect(seeds ...string) []kgo.Opt {
	opts := append(c.Login(), kgo.SeedBrokers(seeds...), kgo.DialTimeout(2*time.Second))
	if c.TLS != nil {
		opts = append(opts, kgo.DialTLSConfig(c.TLS))
	}
	return opts
}
