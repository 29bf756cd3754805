package registry

import (
	"context"
	"log/slog"
	"net/http"
	"net/netip"
	"slices"
	"strings"
	"sync/atomic"

	"github.com/tidwall/gjson"

	"github.com/brolga-io/brolga/internal/base/logging"
	"github.com/brolga-io/brolga/internal/model/auth"
	"github.com/brolga-io/brolga/internal/model/auth/weblogin"
	"github.com/brolga-io/brolga/internal/service/registry/store"
)

// listener returns the listener of the service's events in the audit log.
func (g *Gate) listener() string { return strings.ReplaceAll(g.name, " ", "-") }

func (g *Gate) auditClient(user User, from netip.Addr) logging.Client {
	if user.Login != "" {
		user.Principal = auth.User(user.Login)
	}
	return logging.Client{Principal: user.Principal.String(), Host: from.String(), Listener: g.listener()}
}

// auditChange records a request that has changed something or failed to. Serializers register existing schemas all the time,
// which is not a change.
func (c *call) auditChange(result any, err error) {
	failedToChange := c.mayChange && err != nil
	if c.o.Audit == nil || (!c.changed && !failedToChange) {
		return
	}

	fields := []slog.Attr{slog.String("path", logging.Clip(c.r.URL.RequestURI()))}
	if len(c.params) > 0 {
		fields = append(fields, slog.String("resourceName", logging.Clip(c.params[0])))
	}

	outcome := logging.Succeeded
	if err == nil {
		fields = append(fields, slog.Any("result", auditedFields(result)))
	} else {
		status := toAPIError(err).status()
		outcome = logging.HTTPOutcome(status)
		fields = append(fields, slog.String("error", http.StatusText(status)))
	}

	logging.AuditChange(c.o.Audit, c.gate.auditClient(c.user, c.from), c.r.Method, outcome, fields...)
}

// auditedFields selects what a response says about a change. Schemas, rules and metadata can be large and can hold secrets.
func auditedFields(result any) map[string]string {
	body, ok := result.(rawBody)
	if !ok {
		body = store.Marshal(result)
	}

	fields := map[string]string{}
	if deleted := gjson.ParseBytes(body); deleted.Type == gjson.Number || deleted.IsArray() {
		fields["versions"] = logging.Clip(deleted.Raw) // the path may only say "latest"
	}
	for _, name := range []string{"id", "version", "mode", "compatibility", "compatibilityGroup", "normalize", "alias"} {
		if value := gjson.GetBytes(body, name); value.Exists() {
			fields[name] = logging.Clip(value.String())
		}
	}
	return fields
}

// connAuditedKey is the context key of whether a connection's certificate has been recorded.
type connAuditedKey struct{}

// ConnContext is for the web.Options of a service with a Gate.
func ConnContext(ctx context.Context) context.Context {
	return context.WithValue(weblogin.ConnContext(ctx), connAuditedKey{}, new(atomic.Bool))
}

// auditCertificate records the login of a client with a certificate, once for each connection.
func (g *Gate) auditCertificate(r *http.Request, from netip.Addr, user User, err error) {
	if r.TLS == nil || len(r.TLS.VerifiedChains) == 0 {
		return
	}
	onConn, _ := r.Context().Value(connAuditedKey{}).(*atomic.Bool)
	switch {
	case err != nil:
		logging.AuditRejectedLogin(g.o.Audit, g.auditClient(user, from), "SSL", r.TLS.VerifiedChains[0][0].Subject.String())
	case onConn == nil || onConn.CompareAndSwap(false, true):
		logging.AuditLogin(g.o.Audit, g.auditClient(user, from), "SSL")
	}
}

// changes reports whether a route counts as a change. That excludes lookups and compatibility tests, although they use POST.
func (rt *route) changes() bool {
	return rt.method != http.MethodGet && rt.freshness == direct && !slices.Contains(rt.path, "compatibility")
}
