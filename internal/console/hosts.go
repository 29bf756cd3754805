package console

import (
	"net/url"
	"strings"

	"github.com/brolga-io/brolga/internal/server"
)

// isAllowedHost reports whether the Host header of a request is acceptable.
func (s *Server) isAllowedHost(hostPort string) bool {
	return server.IsAllowedHost(hostPort, s.o.Hosts)
}

// externalBasePath returns the console's base path as the browser sees it: the X-Forwarded-Prefix header if it is
// valid, otherwise the configured base path.
func (s *Server) externalBasePath(header string) string {
	if header != "" {
		if base, err := cleanBase(header); err == nil {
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
