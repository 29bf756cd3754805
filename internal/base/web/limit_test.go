package web

import (
	"bufio"
	"crypto/tls"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"runtime"
	"strconv"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
)

// testCertificate returns the settings of a server and of a client that trusts it.
func testCertificate() (server, client *tls.Config) {
	s := httptest.NewTLSServer(nil)
	defer s.Close()
	client = s.Client().Transport.(*http.Transport).TLSClientConfig.Clone()
	client.ServerName = "127.0.0.1"
	return &tls.Config{Certificates: s.TLS.Certificates, SessionTicketsDisabled: true}, client
}

// pipeServer is a Server on in-memory connections, with which synctest.Wait tells when it has read everything.
type pipeServer struct {
	*Server
	t        *testing.T
	accepted chan net.Conn
	closed   chan struct{}
	once     sync.Once
}

type pipeListener struct{ *pipeServer }

func (l pipeListener) Accept() (net.Conn, error) {
	select {
	case c := <-l.accepted:
		return c, nil
	case <-l.closed:
		return nil, net.ErrClosed
	}
}

func (l pipeListener) Close() error {
	l.once.Do(func() { close(l.closed) })
	return nil
}

func (pipeListener) Addr() net.Addr { return &net.TCPAddr{} }

type pipeConn struct {
	net.Conn
	from string
}

func (c pipeConn) RemoteAddr() net.Addr { return &net.TCPAddr{IP: net.ParseIP(c.from)} }

// startPipeServer serves /private as an authenticated request, and lets /wait wait until its connection is closed.
func startPipeServer(t *testing.T, settings *tls.Config, maxBytes int64) *pipeServer {
	s, err := Listen(Address{TLS: settings != nil, Host: "127.0.0.1", Port: "0"}, Options{TLS: func() *tls.Config { return settings }})
	if err != nil {
		t.Fatal(err)
	}
	p := &pipeServer{Server: s, t: t, accepted: make(chan net.Conn), closed: make(chan struct{})}
	s.listener.Listener.Close()
	s.listener.Listener, s.listener.maxBytes = pipeListener{p}, maxBytes
	s.Serve(t.Context(), http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		switch r.URL.Path {
		case "/private":
			io.Copy(io.Discard, r.Body)
			KeepConn(r.Context())()
		case "/wait":
			query, cookies := r.URL.Query(), r.Cookies()
			<-r.Context().Done()
			runtime.KeepAlive([]any{query, cookies})
		}
	}))
	t.Cleanup(s.Close)
	return p
}

func (p *pipeServer) dial(from string) net.Conn {
	client, server := net.Pipe()
	p.t.Cleanup(func() { client.Close() })
	p.accepted <- pipeConn{server, from}
	return client
}

// send writes as much of a text as the server reads, and discards the responses.
func send(c net.Conn, text []byte) {
	go c.Write(text)
	go func() {
		for buf := make([]byte, 64); ; {
			if _, err := c.Read(buf); err != nil {
				return
			}
		}
	}()
	synctest.Wait()
}

// get reports whether a request on the connection succeeds.
func get(c net.Conn, path, headers string) bool {
	go fmt.Fprintf(c, "GET %s HTTP/1.1\r\nHost: x\r\n%s\r\n", path, headers)
	resp, err := http.ReadResponse(bufio.NewReader(c), nil)
	if err != nil {
		return false
	}
	defer resp.Body.Close()
	return resp.StatusCode == http.StatusOK
}

// names returns about size bytes of short, distinct names, each followed by a separator.
func names(size int, separator string) string {
	var text strings.Builder
	for i := int64(0); text.Len() < size; i++ {
		text.WriteString(strconv.FormatInt(i, 36) + separator)
	}
	return text.String()
}

const (
	unfinishedGet  = "GET / HTTP/1.1\r\nHost: x\r\n"
	withoutItsBody = "Host: x\r\nContent-Length: 9\r\n\r\n"
)

var hostileRequests = map[string]string{
	"unfinished header": unfinishedGet + names(10_000, ":\n"),
	"missing body":      "POST / HTTP/1.1\r\n" + names(10_000, ":\n") + withoutItsBody,
	"abandoned body":    "POST /?" + strings.Repeat("a", 35_000) + " HTTP/1.1\r\nHost: x\r\nContent-Length: 999999999\r\n\r\n",
	"one long line":     unfinishedGet + "A: " + strings.Repeat("a", 35_000),
	"trailers":          "POST / HTTP/1.1\r\nHost: x\r\nTransfer-Encoding: chunked\r\nTrailer: " + names(10_000, ",") + "\r\n\r\n",
	"query":             "GET /wait?" + names(10_000, "&") + " HTTP/1.1\r\n" + withoutItsBody,
	"cookies":           "GET /wait HTTP/1.1\r\nCookie: " + names(8000, "=;") + "\r\n" + withoutItsBody,
	"pipelined":         unfinishedGet + "\r\n" + unfinishedGet + names(4000, ":\n"),
	"pipelined record":  unfinishedGet + "\r\n" + unfinishedGet + names(16_000, ":\n"),
}

func liveBytes() int64 {
	runtime.GC()
	runtime.GC() // empties sync.Pools
	var stats runtime.MemStats
	runtime.ReadMemStats(&stats)
	return int64(stats.HeapAlloc)
}

func TestUnauthenticatedClientsHoldLimitedMemory(t *testing.T) {
	const limit, connections = 2 << 20, 80
	serverTLS, clientTLS := testCertificate()
	clientTLS.DynamicRecordSizingDisabled = true
	attack := func(name string, settings *tls.Config, hold func(net.Conn)) {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				p := startPipeServer(t, settings, limit)
				before := liveBytes()
				for range connections {
					hold(p.dial("10.0.0.1"))
				}
				if held := liveBytes() - before; held > limit+512<<10 { // the clients have memory too
					t.Errorf("the connections hold %d KiB; the limit is %d KiB", held>>10, limit>>10)
				}
				c := p.dial("10.0.0.1")
				if settings != nil {
					c = tls.Client(c, clientTLS)
				}
				if !get(c, "/", "") {
					t.Error("another request was not served")
				}
			})
		})
	}
	for name, text := range hostileRequests {
		request := []byte(text)
		attack(name, nil, func(c net.Conn) { send(c, request) })
		attack(name+" with TLS", serverTLS, func(c net.Conn) { send(tls.Client(c, clientTLS), request) })
	}
	// Four records with most of a ClientHello of 65,000 bytes.
	record := "\x16\x03\x01\x3e\x80" + "\x01\x00\xfd\xe8" + strings.Repeat("a", 16_000-4)
	hello := []byte(strings.Repeat(record, 4))
	attack("unfinished handshake", serverTLS, func(c net.Conn) { send(c, hello) })
}

func TestMemoryLimitSparesOtherClients(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := startPipeServer(t, nil, 4<<20)
		user, visitor := p.dial("10.0.0.1"), p.dial("10.0.0.2")
		if !get(user, "/private", "") || !get(visitor, "/", "") {
			t.Fatal("the first requests failed")
		}
		for range 50 {
			send(p.dial("10.0.0.1"), []byte(hostileRequests["unfinished header"]))
		}
		if !get(user, "/", "") {
			t.Error("an authenticated connection was closed")
		}
		if !get(visitor, "/", "") {
			t.Error("a connection from another address was closed")
		}
	})
}

func TestOrdinaryRequestsStayWithinTheMemoryLimit(t *testing.T) {
	serverTLS, clientTLS := testCertificate()
	synctest.Test(t, func(t *testing.T) {
		const connections = 64
		p := startPipeServer(t, serverTLS, memoryLimit(connections))
		headers := "Authorization: Bearer " + strings.Repeat("t", 8000) + "\r\nCookie: " + strings.Repeat("name=value; ", 50) + "\r\n"
		var conns []net.Conn
		for range connections {
			conns = append(conns, tls.Client(p.dial("10.0.0.1"), clientTLS))
		}
		for round := range 10 {
			for _, c := range conns {
				if !get(c, "/", headers) {
					t.Fatalf("a request failed in round %d", round)
				}
			}
		}

		// A body is not a header, even if its request was pipelined.
		body := strings.Repeat("1,\n", 1<<20)
		go fmt.Fprintf(conns[0], "%s\r\nPOST /private HTTP/1.1\r\nHost: x\r\nContent-Length: %d\r\n\r\n%s", unfinishedGet, len(body), body)
		in := bufio.NewReader(conns[0])
		for range 2 {
			resp, err := http.ReadResponse(in, nil)
			if err != nil {
				t.Fatal(err)
			}
			resp.Body.Close()
		}
		for _, c := range conns {
			c.(*tls.Conn).NetConn().Close()
		}
		synctest.Wait()
		if l := p.listener; l.bytes != 0 || len(l.conns) != 0 {
			t.Errorf("%d bytes and %d connections remain", l.bytes, len(l.conns))
		}
	})
}

func TestStartOfABodyIsNotChargedAsAHeader(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := startPipeServer(t, nil, 2<<20)
		const connections = 50
		for range connections {
			send(p.dial("10.0.0.1"), []byte("POST /private HTTP/1.1\r\nHost: x\r\nContent-Length: 9999\r\n\r\n["+strings.Repeat("1,", 2000)))
		}
		if open := len(p.listener.conns); open != connections {
			t.Errorf("%d of %d uploads remain", open, connections)
		}
	})
}

// Without logins, every request counts as authenticated, and a stream keeps its header for hours.
func TestHeaderWithTooManyFieldsIsRejected(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := startPipeServer(t, nil, 2<<20)
		if !get(p.dial("10.0.0.1"), "/private", names(500, ":\r\n")) || get(p.dial("10.0.0.1"), "/private", names(2000, ":\r\n")) {
			t.Error("exactly the request with about 100 fields must be served")
		}
	})
}

func TestHTTPSClients(t *testing.T) {
	serverTLS, clientTLS := testCertificate()
	serverTLS.ClientAuth, clientTLS.Certificates = tls.RequireAnyClientCert, serverTLS.Certificates
	s, err := Listen(Address{TLS: true, Host: "127.0.0.1", Port: "0"}, Options{TLS: func() *tls.Config { return serverTLS }})
	if err != nil {
		t.Fatal(err)
	}
	defer s.Close()
	s.Serve(t.Context(), http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		fmt.Fprintf(w, "%d certificate, %d cookies", len(r.TLS.PeerCertificates), len(r.Cookies()))
	}))
	preferringHTTP2 := &http.Transport{TLSClientConfig: clientTLS, ForceAttemptHTTP2: true}
	proxy := httputil.NewSingleHostReverseProxy(&url.URL{Scheme: "https", Host: s.Address().HostPort()})
	proxy.Transport = preferringHTTP2
	front := httptest.NewUnstartedServer(proxy)
	front.EnableHTTP2 = true
	front.StartTLS()
	defer front.Close()

	for _, c := range []struct {
		name, url, want string
		client          *http.Client
	}{
		{"HTTP/2 client", s.Address().String(), "1 certificate, 300 cookies", &http.Client{Transport: preferringHTTP2}},
		{"HTTP/2 reverse proxy", front.URL, "1 certificate, 300 cookies", front.Client()},
		{"without TLS", "http://" + s.Address().HostPort(), "This port requires TLS. Use an https:// URL.\n", http.DefaultClient},
	} {
		r, _ := http.NewRequestWithContext(t.Context(), http.MethodGet, c.url, nil)
		if r.URL.Scheme == "https" {
			r.Header.Set("Cookie", strings.Repeat("name="+strings.Repeat("v", 90)+"; ", 300))
		}
		resp, err := c.client.Do(r)
		if err != nil {
			t.Fatalf("%s: %v", c.name, err)
		}
		body, _ := io.ReadAll(resp.Body)
		resp.Body.Close()
		if string(body) != c.want {
			t.Errorf("%s: the response is %q, want %q", c.name, body, c.want)
		}
	}
}
