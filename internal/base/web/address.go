package web

import (
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/netip"
	"net/url"
	"regexp"
	"slices"
	"strings"
	"sync"
)

// Off is the value of a listener setting that disables the listener.
const Off = "none"

// Address is the address of an HTTP listener.
type Address struct {
	TLS  bool
	Host string // empty for all interfaces
	Port string
	Path string // "" or of the form /one/two
}

// ParseURL parses the URL of an HTTP server. ok is false unless it has a host or a port, and the scheme http or https in
// any case. The scheme of the result is in lower case.
func ParseURL(text string) (u *url.URL, ok bool) {
	u, err := url.Parse(text)
	return u, err == nil && (u.Scheme == "http" || u.Scheme == "https") && u.Host != ""
}

// ParseAddress parses http[s]://host:port. The error does not repeat the text.
func ParseAddress(text string) (Address, error) {
	addr, err := ParseAddressWithPath(text)
	if err != nil || addr.Path != "" {
		return Address{}, errors.New("expected http[s]://host:port")
	}
	return addr, nil
}

// ParseAddressWithPath is like ParseAddress, but also accepts a base path.
func ParseAddressWithPath(text string) (Address, error) {
	u, ok := ParseURL(text)
	if !ok || u.Port() == "" || u.RawQuery != "" || u.User != nil {
		return Address{}, errors.New("expected http[s]://host:port[/path]")
	}

	path, err := CleanBasePath(u.Path)
	if err != nil {
		return Address{}, err
	}
	return Address{TLS: u.Scheme == "https", Host: u.Hostname(), Port: u.Port(), Path: path}, nil
}

// HostPort returns the address in the form that package net expects.
func (a Address) HostPort() string { return net.JoinHostPort(a.Host, a.Port) }

// String returns the address as a URL.
func (a Address) String() string {
	u := url.URL{Scheme: "http", Host: a.HostPort(), Path: a.Path}
	if a.TLS {
		u.Scheme = "https"
	}
	return u.String()
}

// IsLoopback reports whether the listener is reachable only from its own machine.
func (a Address) IsLoopback() bool {
	return strings.EqualFold(a.Host, "localhost") || net.ParseIP(a.Host).IsLoopback()
}

// IsWildcard reports whether the listener accepts connections on all interfaces.
func (a Address) IsWildcard() bool { return a.Host == "" || net.ParseIP(a.Host).IsUnspecified() }

var basePath = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(`^(/[A-Za-z0-9._~-]+)*$`) })

// CleanBasePath normalizes the base path to "" or "/one/two". Only unreserved URL characters are allowed, because the path
// is inserted into HTML.
func CleanBasePath(path string) (string, error) {
	path = strings.TrimRight(path, "/")
	// The pattern allows dots, so it would accept the segments "." and "..".
	if !basePath().MatchString(path) || strings.Contains(path, "/.") {
		return "", fmt.Errorf("invalid base path %q", path)
	}
	return path, nil
}

// IsAllowedHost reports whether the Host header of a request is acceptable. The check prevents DNS rebinding, in which
// another site points its own name at this server's address. IP addresses, localhost and unqualified names are safe,
// because they cannot be registered publicly; any other name must be in allowed.
func IsAllowedHost(hostPort string, allowed []string) bool {
	host, _, err := net.SplitHostPort(hostPort)
	if err != nil {
		host = strings.Trim(hostPort, "[]") // the port is optional
	}
	host = strings.ToLower(strings.TrimSuffix(host, "."))

	switch {
	case host == "":
		return false
	case net.ParseIP(host) != nil || host == "localhost" || strings.HasSuffix(host, ".localhost"):
		return true
	case !strings.Contains(host, ".") && !strings.Contains(host, ":"):
		return true
	}
	return slices.ContainsFunc(allowed, func(h string) bool { return strings.EqualFold(h, host) })
}

// CheckLoopbackHost rejects unknown host names on loopback connections, which a web page could otherwise reach through DNS rebinding.
// Clients on other machines may use any name. The error tells the user to add the name to setting.
func CheckLoopbackHost(allowed []string, setting string, next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		local, ok := r.Context().Value(http.LocalAddrContextKey).(*net.TCPAddr)
		mayBeLoopback := !ok || local.IP.IsLoopback()
		// Browsers always send a host, but the HTTP/1.0 requests of some health checks have none.
		if mayBeLoopback && r.Host != "" && !IsAllowedHost(r.Host, allowed) && !IsClusterLocal(r.Host) {
			http.Error(w, "This host name is not allowed. Add it to "+setting+".", http.StatusForbidden)
			return
		}
		next.ServeHTTP(w, r)
	})
}

// IsClusterLocal reports whether a host is in a domain that Kubernetes or Docker uses and nobody can register publicly.
func IsClusterLocal(hostPort string) bool {
	host, _, _ := strings.Cut(strings.ToLower(hostPort), ":")
	host = strings.TrimSuffix(host, ".")
	return strings.HasSuffix(host, ".svc") || strings.HasSuffix(host, ".cluster.local") || strings.HasSuffix(host, ".internal")
}

// ClientAddr returns the IP address that a request comes from, in the form that ACLs use. If it is unknown, the result is invalid, and
// matches no host-based ACL.
func ClientAddr(r *http.Request) netip.Addr {
	peer, _ := netip.ParseAddrPort(r.RemoteAddr)
	return peer.Addr().Unmap().WithZone("")
}
