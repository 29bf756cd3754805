package web

import (
	"errors"
	"strings"
	"testing"
)

func TestParseAddress(t *testing.T) {
	for text, want := range map[string]Address{
		"http://localhost:8080": {Host: "localhost", Port: "8080"},
		"HTTP://0.0.0.0:80/":    {Host: "0.0.0.0", Port: "80"},
		"http://x:1/a/B/":       {Host: "x", Port: "1", Path: "/a/B"},
		"https://x:1":           {TLS: true, Host: "x", Port: "1"},
		"HTTPS://:1":            {TLS: true, Port: "1"},
		"Https://[::1]:1":       {TLS: true, Host: "::1", Port: "1"},
	} {
		if got, err := ParseAddressWithPath(text); err != nil || got != want {
			t.Errorf("%s: %#v, %v, want %#v", text, got, err, want)
		}
		if _, err := ParseAddress(text); (err == nil) != (want.Path == "") {
			t.Errorf("%s where no path is allowed: %v", text, err)
		}
	}
	for _, wrong := range []string{
		"", "x", "x:1", Off, "ftp://x:1", "SSL://x:1", "https:x:1", " https://x:1", "http://x", "http://u:p@x:1", "http://x:1/<a>",
		"http://x:1/../b", "http://x:1?q",
	} {
		if _, err := ParseAddressWithPath(wrong); err == nil {
			t.Errorf("%q is accepted", wrong)
		}
	}
}

func FuzzParseAddress(f *testing.F) {
	f.Add("HTTPS://[::1]:8080/a")
	f.Fuzz(func(t *testing.T, text string) {
		if a, err := ParseAddressWithPath(text); err == nil && a.TLS == strings.HasPrefix(strings.ToLower(text), "http://") {
			t.Errorf("%q is parsed as %#v", text, a)
		}
	})
}

func TestHTTPSRequiresACertificate(t *testing.T) {
	// Callers continue after ErrListen.
	if _, err := Listen(Address{TLS: true, Host: "127.0.0.1", Port: "0"}, Options{}); err == nil || errors.Is(err, ErrListen) {
		t.Errorf("error %v, want one about the certificate", err)
	}
}

func TestEveryServerLimitsSlowAndOversizedRequests(t *testing.T) {
	s, err := Listen(Address{Host: "127.0.0.1", Port: "0"}, Options{})
	if err != nil {
		t.Fatal(err)
	}
	defer s.Close()
	h := s.http
	if h.ReadHeaderTimeout == 0 {
		t.Error("ReadHeaderTimeout is not set")
	}
	if h.ReadTimeout == 0 {
		t.Error("ReadTimeout is not set")
	}
	if h.IdleTimeout == 0 {
		t.Error("IdleTimeout is not set")
	}
	if h.MaxHeaderBytes == 0 || h.MaxHeaderBytes > 64<<10 {
		t.Errorf("MaxHeaderBytes is %d, want a limit of at most 64 KiB", h.MaxHeaderBytes)
	}
}
