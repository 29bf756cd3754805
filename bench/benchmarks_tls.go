package main

import (
	"crypto/x509"
	"encoding/pem"
	"net/http/httptest"
	"os"

	"github.com/brolga-io/brolga/bench/load"
	"github.com/brolga-io/brolga/internal/launch/proctest"
)

// encrypted returns k with an additional TLS listener.
func (k kind) encrypted() kind {
	k.tls = true
	return k
}

// secure assigns a TLS listener address to the process and writes its keystore.
func (p *nodeConfig) secure(ports *proctest.Ports) error {
	if err := ports.Assign(&p.tls); err != nil {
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

func (p nodeConfig) keystore() string { return p.dir + ".pem" }

// listener returns the suffix to append to listeners and advertised.listeners.
func (p nodeConfig) listener() string {
	if p.tls == "" {
		return ""
	}
	return ",SSL://" + p.tls
}

// security returns the settings of the TLS listener, if there is one.
func (p nodeConfig) security() []string {
	if p.tls == "" {
		return nil
	}
	return []string{
		"listener.security.protocol.map=PLAINTEXT:PLAINTEXT,SSL:SSL,CONTROLLER:PLAINTEXT", "ssl.keystore.type=PEM",
		"ssl.keystore.location=" + p.keystore(),
	}
}

// tlsBenchmark measures the cost of TLS with the loads of produce-1kb, fetch-catch-up and idle-connection-memory.
func tlsBenchmark() benchmark {
	const idle = 2000
	return benchmark{nodes: 1,
		rows: []benchmarkRow{
			{name: "tls-produce", desc: "produce over TLS, 16 × 1 KB", unit: "CPU s/GB"},
			{name: "tls-fetch", desc: "fetch over TLS, catch-up, 1 MiB fetches", unit: "CPU s/GB"},
			{name: "tls-connection-memory", desc: "memory per idle TLS connection", unit: "KiB", limit: 60, absolute: true},
		},
		cold: func(k kind, dir string) ([]float64, error) {
			k = withSharedSettings(k, 1).encrypted()
			var produce, fetch, memory float64
			err := k.withBroker(dir, func(b *broker) (err error) {
				b.addr = load.TLS + b.at[0].tls
				memory, err = idleConnections(idle)(b)
				return err
			})
			if err != nil {
				return nil, err
			}
			err = k.withBroker(dir, func(b *broker) (err error) {
				plain := b.addr
				// The first rounds warm up the JVM.
				for range 4 {
					b.addr = load.TLS + b.at[0].tls
					if produce, err = producing(load.Produce{Conns: 2, InFlight: 5, Records: 16, Size: 1000, Bytes: 400e6,
						Acks: load.Leader})(b); err != nil {
						return err
					}
					if fetch, err = fetching(b); err != nil {
						return err
					}
					b.addr = plain
					if err := b.recreateTopic(); err != nil {
						return err
					}
				}
				return nil
			})
			return []float64{produce, fetch, memory}, err
		}}
}
