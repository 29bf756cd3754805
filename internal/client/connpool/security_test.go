package connpool

import (
	"context"
	"crypto/tls"
	"net"
	"path/filepath"
	"testing"

	"github.com/brolga-io/brolga/internal/model/auth/authtest"
)

func TestStoreFilesAreOnlyForOperators(t *testing.T) {
	dir := t.TempDir()
	store, trust := filepath.Join(dir, "node.pem"), filepath.Join(dir, "trust.pem")
	a := authtest.NewAuthority(t)
	a.Store(store, "node", "localhost")
	a.Trust(trust)
	props := map[string]string{
		"security.protocol": "SSL", "ssl.truststore.type": "PEM", "ssl.truststore.location": trust,
		"ssl.keystore.type": "PEM", "ssl.keystore.location": store,
	}
	if _, err := VisitorSecurity(props); err == nil {
		t.Error("a file name was accepted from a user")
	}
	security, err := Options{Properties: props, FromOperator: true}.security()
	if err != nil {
		t.Fatal(err)
	}
	pair, err := tls.LoadX509KeyPair(store, store)
	if err != nil {
		t.Fatal(err)
	}
	l, err := tls.Listen("tcp", "127.0.0.1:0", &tls.Config{Certificates: []tls.Certificate{pair}, ClientAuth: tls.RequireAnyClientCert})
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	go func() {
		for nc, err := l.Accept(); err == nil; nc, err = l.Accept() {
			nc.Write([]byte{1})
			nc.Close()
		}
	}()
	plain := func(ctx context.Context, network, _ string) (net.Conn, error) {
		return (&net.Dialer{}).DialContext(ctx, network, l.Addr().String())
	}
	for host, valid := range map[string]bool{"localhost": true, "other.example": false, "192.0.2.1": false} {
		nc, err := dialer(plain, security.TLS)(t.Context(), "tcp", host+":1")
		if err == nil {
			_, err = nc.Read(make([]byte, 1))
			nc.Close()
		}
		if (err == nil) != valid {
			t.Errorf("%s: %v", host, err)
		}
	}
}
