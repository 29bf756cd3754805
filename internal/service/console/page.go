package console

import (
	"net/http"
	"net/url"
	"strings"

	"github.com/brolga-io/brolga/internal/base/web"
	"github.com/brolga-io/brolga/internal/client/failure"
)

// page serves a static file or the UI's index page.
func (s *Server) page(c *call, path string) error {
	if c.r.Method != http.MethodGet && c.r.Method != http.MethodHead {
		return &failure.Error{Status: http.StatusMethodNotAllowed, Code: failure.CodeInvalid, Message: "Only GET and HEAD are allowed."}
	}

	name, ok := unescape(path)
	if !ok || !s.pages.Serve(c.w, c.r, name, s.externalBasePath(c.r.Header.Get("X-Forwarded-Prefix"))) {
		return failure.NotFound("Not found.")
	}
	return nil
}

// lockedPage is the only page of a locked console.
const lockedPage = `<!doctype html>
<html lang="en"><meta charset="utf-8"><title>brolga: the console needs a login</title>
<h1>The console needs a login</h1>
<p>This node authenticates or authorizes its clients, but none of its listeners accepts a password that the console could check.
To use the console, change the configuration in one of these ways and restart the node:</p>
<ul>
<li>Enable <code>SCRAM-SHA-512</code>, <code>SCRAM-SHA-256</code> or <code>PLAIN</code> in <code>sasl.enabled.mechanisms</code> of a SASL
listener that requires no client certificate. Users then log in with their own credentials and permissions.</li>
<li>Set <code>console.oidc.issuer.url</code> on a broker with an <code>OAUTHBEARER</code> listener. Users then log in with the identity
provider and have their own permissions.</li>
<li>Set <code>console.users.file</code>. Its users share the permissions of <code>User:ANONYMOUS</code> on a listener
without authentication.</li>
<li>Set <code>console.allow.anonymous=true</code> to give those permissions to anyone who can reach this page.</li>
</ul>
<p>See the Console section of docs/operate/security.md.</p>
</html>
`

// locked responds to every request of a locked console, except the health routes.
func (c *call) locked(isAPI bool) error {
	if isAPI {
		return &failure.Error{
			Status: http.StatusForbidden, Code: failure.CodeForbidden, Message: "The console is locked because no login method is configured.",
			Hint: "Enable PLAIN or SCRAM on a listener, or set console.oidc.issuer.url, console.users.file or console.allow.anonymous.",
		}
	}
	c.w.Header().Set("Content-Type", "text/html; charset=utf-8")
	return ignoreDisconnect(writeAll(c.w, []byte(lockedPage)))
}

// externalBasePath returns the console's base path as the browser sees it: the X-Forwarded-Prefix header if it is
// valid, otherwise the configured base path.
func (s *Server) externalBasePath(header string) string {
	if header != "" {
		if base, err := web.CleanBasePath(header); err == nil {
			return base
		}
	}
	return s.opts.BasePath
}

// unescape decodes a path segment.
func unescape(part string) (string, bool) {
	text, err := url.PathUnescape(part)
	return text, err == nil && !strings.Contains(text, "\x00")
}
