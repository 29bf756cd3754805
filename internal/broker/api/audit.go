package api

import (
	"context"
	"fmt"
	"log/slog"
	"net/netip"
	"strings"

	"github.com/brolga-io/brolga/internal/base/logging"
	"github.com/brolga-io/brolga/internal/model/auth"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// At most maxLoggedErrors denials and other client errors are logged per request; Produce counts its denials separately, per run.
// Resource names are truncated to maxLoggedName bytes.
const (
	maxLoggedErrors = 20
	maxLoggedName   = 512
)

// logDecision logs an authorization decision at Kafka's levels: INFO if denied, DEBUG if allowed. Allowed changes are
// also logged at INFO, because they are rare and needed for auditing. listener is the listener on which this node
// received the request, which is the controller listener for forwarded requests.
func (a *API) logDecision(listener string, apiKey int16, req *auth.Request, decision auth.Decision) {
	level, verdict := slog.LevelInfo, "Denied"
	if decision.Allowed {
		verdict = "Allowed"
		if !isAdminOperation(req.Operation) {
			level = slog.LevelDebug
		}
	}

	log := a.auditLog()
	writesEvent := a.Events != nil && level == slog.LevelInfo
	if !writesEvent && !log.Enabled(context.Background(), level) {
		return
	}

	api, _ := wire.LookupAPI(apiKey)
	name := req.Name
	if len(name) > maxLoggedName {
		name = strings.ToValidUTF8(name[:maxLoggedName], "") + "..."
	}
	host, rule := hostText(req.Host), ruleText(decision)
	fields := []slog.Attr{
		slog.String("principal", req.Principal.String()),
		slog.String("verdict", verdict),
		slog.String("operation", req.Operation.String()),
		slog.String("host", host),
		slog.String("listener", listener),
		slog.String("resourceType", req.Resource.String()),
		slog.String("resourceName", name),
		slog.String("request", api.Name),
		slog.String("rule", rule),
	}

	if writesEvent {
		a.Events.LogAttrs(context.Background(), slog.LevelInfo, "decision", fields...)
	}
	log.LogAttrs(context.Background(), level,
		fmt.Sprintf("Principal = %s is %s operation = %s from host = %s on resource = %s:LITERAL:%s for request = "+
			"%s with resourceRefCount = 1 based on rule %s",
			req.Principal, verdict, req.Operation, host, req.Resource, name, api.Name, rule),
		slog.GroupAttrs(logging.AuditKey, fields...))
}

// logLogin logs a successful authentication at DEBUG, because clients connect often. The audit file records every one.
func (s *Logins) logLogin(principal auth.Principal, from netip.Addr, listener, mechanism string, reauthenticated bool) {
	debugEnabled := s.Audit != nil && s.Audit.Enabled(context.Background(), slog.LevelDebug)
	if !debugEnabled && s.Events == nil {
		return
	}

	host := hostText(from.Unmap().WithZone(""))
	fields := []slog.Attr{
		slog.String("principal", principal.String()), slog.String("verdict", "LoggedIn"), slog.String("host", host),
		slog.String("listener", listener), slog.String("mechanism", mechanism),
	}
	if principal.Token {
		fields = append(fields, slog.Bool("delegationToken", true))
	}

	if s.Events != nil {
		s.Events.LogAttrs(context.Background(), slog.LevelInfo, "login", fields...)
	}

	if !debugEnabled {
		return
	}
	what := "logged in"
	if reauthenticated {
		what += " again" // re-authentication (KIP-368)
	}
	s.Audit.LogAttrs(context.Background(), slog.LevelDebug,
		fmt.Sprintf("Principal = %s %s from host = %s on listener = %s with mechanism = %s", principal, what, host, listener, mechanism),
		slog.GroupAttrs(logging.AuditKey, fields...))
}

// AuditCertificates returns a server.Security.CertificateChecked that writes to an audit log.
func AuditCertificates(events *slog.Logger, listener string) func(netip.Addr, auth.Principal, string) {
	return func(from netip.Addr, p auth.Principal, subject string) {
		by := logging.Client{Principal: p.String(), Host: hostText(from), Listener: listener}
		if p == (auth.Principal{}) { // the certificate was rejected
			logging.AuditRejectedLogin(events, by, "SSL", subject)
			return
		}
		logging.AuditLogin(events, by, "SSL")
	}
}

// isAdminOperation reports whether an operation modifies anything other than records and offsets.
func isAdminOperation(op auth.Operation) bool {
	return op == auth.Create || op == auth.Delete || op == auth.Alter || op == auth.AlterConfigs || op == auth.CreateTokens
}

// ruleText describes the rule behind a decision, like Kafka's StandardAuthorizerData.
func ruleText(decision auth.Decision) string {
	switch {
	case decision.By != nil:
		return "MatchingAcl(acl=" + decision.By.String() + ")"
	case !decision.Allowed:
		return "DefaultDeny"
	case decision.NoACLs:
		return "DefaultAllow"
	}
	return "SuperUser"
}

func (a *API) auditLog() *slog.Logger {
	if a.Audit != nil {
		return a.Audit
	}
	return a.log
}

func hostText(host netip.Addr) string {
	if !host.IsValid() {
		return "unknown"
	}
	return host.String()
}
