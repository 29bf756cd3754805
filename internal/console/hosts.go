package console

import (
	"net"
	"net/url"
	"strings"

	"github.com/brolga-io/brolga/internal/web"
)

// isAllowedHost reports whether the Host header of a request is acceptable.
func (s *Server) isAllowedHost(hostPort string) bool {
	return web.IsAllowedHost(hostPort, s.o.Hosts)
}

// externalBasePath returns the console's base path as the browser sees it: the X-Forwarded-Prefix header if it is
// valid, otherwise the configured base path.
func (s *Server) externalBasePath(header string) string {
	if header != "" {
		if base, err := web.CleanBasePath(header); err == nil {
			return base
		}
	}
	return s.o.BasePath
}

// unescape decodes a path segment.
func unescape(part string) (string, bool) {
	text, err := url.PathUnescape(part)
	return text, err == nil && !strings.Contains(text, "\x00")
}

// hostOnly returns the host of a host:port.
func hostOnly(hostPort string) string {
	if host, _, err := net.SplitHostPort(hostPort); err == nil {
		return host
	}
	return strings.Trim(hostPort, "[]")
}
