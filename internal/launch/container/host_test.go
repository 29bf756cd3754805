package container

import (
	"io"
	"net"
	"net/http"
	"net/netip"
	"path/filepath"
	"strings"
	"testing"

	"golang.org/x/net/dns/dnsmessage"
)

// TestPublished verifies that the host port is looked up in Docker if the Docker socket is mounted.
func TestPublished(t *testing.T) {
	a := dockerHost{hostname: "box", socket: filepath.Join(t.TempDir(), "docker.sock")}
	if port, err := a.published("9092"); port != "" || err != nil {
		t.Errorf("without a socket: %q, %v", port, err)
	}
	l, err := net.Listen("unix", a.socket)
	if err != nil {
		t.Fatal(err)
	}
	engine := &http.Server{Handler: http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path != "/containers/box/json" {
			t.Errorf("asked for %s", r.URL)
		}
		io.WriteString(w, `{"NetworkSettings":{"Ports":{"9092/tcp":[{"HostIp":"0.0.0.0","HostPort":"32769"}],"1/tcp":null}}}`)
	})}
	go engine.Serve(l)
	defer engine.Close()
	for port, want := range map[string]string{"9092": "32769", "1": "", "2": ""} {
		if got, err := a.published(port); got != want || err != nil {
			t.Errorf("port %s is %q, want %q (%v)", port, got, want, err)
		}
	}
	engine.Close()
	if _, err := (dockerHost{socket: t.TempDir()}).published("9092"); err == nil {
		t.Error("a socket that does not answer is no error")
	}
}

// ptr returns a DNS response with a PTR record.
func ptr(t testing.TB, question []byte, name string) []byte {
	var m dnsmessage.Message
	if err := m.Unpack(question); err != nil {
		t.Fatal(err)
	}
	m.Response = true
	m.Answers = []dnsmessage.Resource{{
		Header: dnsmessage.ResourceHeader{Name: m.Questions[0].Name, Type: dnsmessage.TypePTR, Class: dnsmessage.ClassINET},
		Body:   &dnsmessage.PTRResource{PTR: dnsmessage.MustNewName(name)},
	}}
	response, err := m.Pack()
	if err != nil {
		t.Fatal(err)
	}
	return response
}

func TestLookupPTR(t *testing.T) {
	here, there := net.Pipe()
	defer here.Close()
	go func() {
		question := make([]byte, 512)
		n, err := there.Read(question)
		if err != nil || !strings.Contains(string(question[:n]), "\x013\x010\x0218\x03172\x07in-addr\x04arpa") {
			t.Errorf("the question is %q, %v", question[:n], err)
		}
		there.Write(ptr(t, question[:n], "lab-zookeeper-1.lab_default."))
	}()
	got, err := lookupPTR(here, netip.MustParseAddr("172.18.0.3"))
	if err != nil || got != "lab-zookeeper-1.lab_default" {
		t.Errorf("%q, %v", got, err)
	}
}

func FuzzNamedIn(f *testing.F) {
	question := dnsmessage.Message{
		Questions: []dnsmessage.Question{{Name: dnsmessage.MustNewName("a."), Type: dnsmessage.TypePTR, Class: dnsmessage.ClassINET}},
	}
	packet, err := question.Pack()
	if err != nil {
		f.Fatal(err)
	}
	f.Add(packet)
	f.Add(ptr(f, packet, "b.c."))
	f.Fuzz(func(t *testing.T, response []byte) {
		if name, err := parsePTR(response); err == nil && len(name) > 255 {
			t.Errorf("a name of %d bytes", len(name))
		}
	})
}
