package brokers

import (
	"crypto/x509"
	"encoding/pem"
	"net/http/httptest"
	"os"

	"github.com/brolga-io/brolga/internal/launch/proctest"
)

// WithTLS returns k with an additional TLS listener.
func (k Kind) WithTLS() Kind {
	k.tls = true
	return k
}

// secure assigns a TLS listener address to the process and writes its keystore.
func (p *Node) secure(ports *proctest.Ports) error {
	if err := ports.Assign(&p.TLS); err != nil {
		return err
	}
	s := httptest.NewTLSServer(nil) // used only for its 127.0.0.1 certificate
	defer s.Close()
	cert := s.TLS.Certificates[0]
	key, err := x509.MarshalPKCS8PrivateKey(cert.PrivateKey)
	if err != nil {
		return err
	}
	text := append(pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: key}),
		pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: cert.Certificate[0]})...)
	return os.WriteFile(p.keystore(), text, 0o600)
}

func (p Node) keystore() string { return p.Dir + ".pem" }

// listener returns the suffix to append to listeners and advertised.listeners.
func (p Node) listener() string {
	if p.TLS == "" {
		return ""
	}
	return ",SSL://" + p.TLS
}

// security returns the settings of the TLS listener, if there is one.
func (p Node) security() []string {
	if p.TLS == "" {
		return nil
	}
	return []string{
		"listener.security.protocol.map=PLAINTEXT:PLAINTEXT,SSL:SSL,CONTROLLER:PLAINTEXT", "ssl.keystore.type=PEM",
		"ssl.keystore.location=" + p.keystore(),
	}
}
