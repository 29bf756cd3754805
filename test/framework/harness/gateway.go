package harness

import (
	"context"
	"crypto/tls"
	"encoding/binary"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httputil"
	"net/url"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/sasl"

	"github.com/brolga-io/brolga/internal/model/wire"
)

// startGateway accepts plaintext connections at address, and relays each over its own authenticated TLS connection to a broker.
// Clients that know no security settings thus use the broker's secured listener.
func startGateway(t testing.TB, address, broker string, trust *tls.Config, login sasl.Mechanism) {
	t.Helper()
	l, err := new(net.ListenConfig).Listen(t.Context(), "tcp", address)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { l.Close() })
	ctx := context.WithoutCancel(t.Context()) // clients still connect while the test cleans up
	relay := func(client net.Conn) {
		defer client.Close()
		server, err := (&tls.Dialer{Config: trust}).DialContext(ctx, "tcp", broker)
		if err != nil {
			client.(*net.TCPConn).SetLinger(0) // always a reset, because clients take an orderly close for a TLS mismatch
			return
		}
		defer server.Close()
		if authenticate(ctx, server, login) != nil {
			return
		}
		go func() {
			io.Copy(server, client)
			server.(*tls.Conn).CloseWrite()
		}()
		io.Copy(client, server)
	}
	go func() {
		for {
			client, err := l.Accept()
			if err != nil {
				return
			}
			go relay(client)
		}
	}()
}

// startRegistryGateway accepts HTTP requests at address, and forwards them to a schema registry with the user's credentials.
func startRegistryGateway(t testing.TB, address, registry string) {
	t.Helper()
	l, err := new(net.ListenConfig).Listen(t.Context(), "tcp", address)
	if err != nil {
		t.Fatal(err)
	}
	server := &http.Server{ReadHeaderTimeout: time.Minute, Handler: &httputil.ReverseProxy{
		Rewrite: func(r *httputil.ProxyRequest) {
			r.SetURL(&url.URL{Scheme: "http", Host: registry})
			r.Out.SetBasicAuth(profileUser, profileUser)
		},
		ErrorHandler: func(http.ResponseWriter, *http.Request, error) { panic(http.ErrAbortHandler) }, // like a closed port
	}}
	t.Cleanup(func() { server.Close() })
	go server.Serve(l)
}

func authenticate(ctx context.Context, conn net.Conn, login sasl.Mechanism) error {
	if err := roundTrip(conn, &wire.SaslHandshakeRequest{Mechanism: login.Name()}, 1, new(wire.SaslHandshakeResponse)); err != nil {
		return err
	}
	session, message, err := login.Authenticate(ctx, "")
	for done := false; !done && err == nil; {
		var resp wire.SaslAuthenticateResponse
		if err := roundTrip(conn, &wire.SaslAuthenticateRequest{AuthBytes: message}, 1, &resp); err != nil {
			return err
		}
		if resp.ErrorCode != wire.None {
			return fmt.Errorf("failed to authenticate: %w", resp.ErrorCode)
		}
		done, message, err = session.Challenge(resp.AuthBytes)
	}
	return err
}

func roundTrip(conn net.Conn, req wire.Request, version int16, resp wire.Message) error {
	header := wire.RequestHeader{APIKey: req.APIKey(), APIVersion: version, ClientID: new("test")}
	frame := req.Append(header.Append(make([]byte, 4)), version)
	binary.BigEndian.PutUint32(frame, uint32(len(frame)-4))
	if _, err := conn.Write(frame); err != nil {
		return err
	}
	if _, err := io.ReadFull(conn, frame[:4]); err != nil {
		return err
	}
	frame = make([]byte, binary.BigEndian.Uint32(frame))
	if _, err := io.ReadFull(conn, frame); err != nil {
		return err
	}
	r := wire.NewReader(frame)
	if _, err := wire.DecodeResponseHeader(r, req.APIKey(), version); err != nil {
		return err
	}
	resp.Decode(r, version)
	return r.Err()
}
