package console

import (
	"errors"
	"fmt"
	"net"
	"net/url"
	"regexp"
	"strings"
	"sync"
)

// Off is the value of console.listener that disables the console.
const Off = "none"

// ErrListen is returned when the console cannot listen on its address.
var ErrListen = errors.New("failed to open the console listener")

// ParseListener parses an address of the form http[s]://host:port[/path].
func ParseListener(address string) (hostPort, path string, err error) {
	u, err := url.Parse(address)
	if err != nil || u.Scheme != "http" && u.Scheme != secured || u.Port() == "" || u.RawQuery != "" || u.User != nil {
		return "", "", fmt.Errorf("invalid console listener %s: expected http[s]://host:port[/path]", address)
	}
	path, err = cleanBase(u.Path)
	return u.Host, path, err
}

var basePath = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(`^(/[A-Za-z0-9._~-]+)*$`) })

// cleanBase normalizes the base path to "" or "/one/two". Only unreserved URL characters are allowed, because the path
// is inserted into HTML.
func cleanBase(path string) (string, error) {
	path = strings.TrimRight(path, "/")
	if !basePath().MatchString(path) || strings.Contains(path, "/.") {
		return "", fmt.Errorf("invalid console base path %q", path)
	}
	return path, nil
}

// hostOnly returns the host of a host:port.
func hostOnly(hostPort string) string {
	if host, _, err := net.SplitHostPort(hostPort); err == nil {
		return host
	}
	return strings.Trim(hostPort, "[]")
}

// maxConns is the default maximum number of connections.
const maxConns = 1024

// secured is the URL scheme of TLS listeners.
const secured = "https"

// isSecured reports whether a listener address uses TLS.
func isSecured(address string) bool { return strings.HasPrefix(address, secured+":") }
