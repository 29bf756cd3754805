package main

import (
	"crypto/x509"
	"encoding/pem"
	"net/http/httptest"
	"os"

	"github.com/brolga-io/brolga/bench/load"
)

// encrypted returns the kind with a second listener, which uses TLS.
func (k kind) encrypted() kind {
	k.tls = true
	return k
}

// secure gives the process a listener with TLS and a key for it.
func (p *place) secure() (err error) {
	if p.tls, err = freeAddr(); err != nil {
		return err
	}
	s := httptest.NewTLSServer(nil) // has a certificate for 127.0.0.1
	defer s.Close()
	own := s.TLS.Certificates[0]
	key, err := x509.MarshalPKCS8PrivateKey(own.PrivateKey)
	if err != nil {
		return err
	}
	text := append(pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: key}),
		pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: own.Certificate[0]})...)
	return os.WriteFile(p.keystore(), text, 0o600)
}

func (p place) keystore() string { return p.dir + ".pem" }

// listener returns what to add to listeners and advertised.listeners.
func (p place) listener() string {
	if p.tls == "" {
		return ""
	}
	return ",SSL://" + p.tls
}

// security returns the settings of the listener with TLS, if there is one.
func (p place) security() []string {
	if p.tls == "" {
		return nil
	}
	return []string{
		"listener.security.protocol.map=PLAINTEXT:PLAINTEXT,SSL:SSL,CONTROLLER:PLAINTEXT", "ssl.keystore.type=PEM",
		"ssl.keystore.location=" + p.keystore(),
	}
}

// tlsContest measures what connections with TLS cost: produce as in a2, fetch as in b1, and
// memory as in e3.
func tlsContest() contest {
	const idle = 2000
	return contest{nodes: 1,
		rows: []contestRow{
			{name: "l1", what: "produce over TLS, 16 × 1 KB", unit: "CPU s/GB"},
			{name: "l2", what: "fetch over TLS, catch-up by 1 MiB", unit: "CPU s/GB"},
			{name: "l3", what: "memory per idle TLS connection", unit: "KiB", most: 60, absolute: true},
		},
		cold: func(k kind, dir string) ([]float64, error) {
			k = equal(k, 1).encrypted()
			var produce, fetch, memory float64
			err := k.while(dir, func(b *broker) (err error) {
				b.addr = load.TLS + b.at[0].tls
				memory, err = idleConnections(idle)(b)
				return err
			})
			if err != nil {
				return nil, err
			}
			err = k.while(dir, func(b *broker) (err error) {
				plain := b.addr
				// The first rounds are for the JVM, which only compiles what it runs often.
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
