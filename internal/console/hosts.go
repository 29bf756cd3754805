package console

import (
	"net"
	"net/url"
	"slices"
	"strings"
)

// isAllowedHost reports whether the Host header of a request is acceptable. The check prevents DNS rebinding, in which
// another site points its own name at the console's address. IP addresses, localhost and unqualified names are safe,
// because they cannot be registered publicly.
func (s *Server) isAllowedHost(hostPort string) bool {
	host := strings.ToLower(strings.TrimSuffix(hostOnly(hostPort), "."))
	switch {
	case host == "":
		return false
	case net.ParseIP(host) != nil || host == "localhost" || strings.HasSuffix(host, ".localhost"):
		return true
	case !strings.Contains(host, ".") && !strings.Contains(host, ":"):
		return true
	}
	return slices.ContainsFunc(s.o.Hosts, func(h string) bool { return strings.EqualFold(h, host) })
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
