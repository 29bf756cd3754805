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

// ErrListen means that the console cannot listen on its address.
var ErrListen = errors.New("the console's address cannot be opened")

// ParseListener parses http://host:port/path, or the same with https.
func ParseListener(address string) (hostPort, path string, err error) {
	u, err := url.Parse(address)
	if err != nil || u.Scheme != "http" && u.Scheme != secured || u.Port() == "" || u.RawQuery != "" || u.User != nil {
		return "", "", fmt.Errorf("%s is no address of the form http://host:port or http://host:port/path, or with https", address)
	}
	path, err = cleanBase(u.Path)
	return u.Host, path, err
}

var basePath = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(`^(/[A-Za-z0-9._~-]+)*$`) })

// cleanBase normalises the base path to "" or "/one/two". Since it is inserted into a page,
// only a few characters are allowed.
func cleanBase(path string) (string, error) {
	path = strings.TrimRight(path, "/")
	if !basePath().MatchString(path) || strings.Contains(path, "/.") {
		return "", fmt.Errorf("%q is no path for the console", path)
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

// secured is the scheme of addresses with TLS.
const secured = "https"

// isSecured reports whether an address is one with TLS.
func isSecured(address string) bool { return strings.HasPrefix(address, secured+":") }
