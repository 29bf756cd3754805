package logging

import (
	"context"
	"log/slog"
	"net/http"
	"strings"
)

// Outcome is the result of an attempted change.
type Outcome string

// Outcomes of changes.
const (
	Succeeded Outcome = "Succeeded"
	// Partial means that some parts, such as partitions, succeeded and others did not.
	Partial Outcome = "Partial"
	// Unknown means that the change may or may not have been applied, as after a timeout.
	Unknown Outcome = "Unknown"
	Failed  Outcome = "Failed"
	Denied  Outcome = "Denied"
)

// MayHaveChanged reports whether anything may have been changed.
func (o Outcome) MayHaveChanged() bool { return o != Failed && o != Denied }

// HTTPOutcome returns the outcome that an HTTP status stands for.
func HTTPOutcome(status int) Outcome {
	switch {
	case status < http.StatusBadRequest:
		return Succeeded
	case status == http.StatusUnauthorized, status == http.StatusForbidden:
		return Denied
	case status < http.StatusInternalServerError:
		return Failed
	}
	return Unknown
}

// Client identifies the origin of an audit event.
type Client struct {
	// Principal is "" if the client has not authenticated.
	Principal      string
	Host, Listener string
}

// attrs returns the fields that identify the client, followed by more.
func (c Client) attrs(more ...slog.Attr) []slog.Attr {
	var all []slog.Attr
	if c.Principal != "" {
		all = append(all, slog.String("principal", Clip(c.Principal)))
	}
	all = append(all, slog.String("host", c.Host), slog.String("listener", c.Listener))
	return append(all, more...)
}

// levelChange marks the events that an AuditFile neither combines nor lets other events displace.
const levelChange = slog.LevelInfo + 1

// AuditChange records an attempted change in an audit log, which may be nil. The details must not contain secrets.
func AuditChange(audit *slog.Logger, by Client, request string, outcome Outcome, details ...slog.Attr) {
	if audit == nil {
		return
	}

	level := slog.LevelInfo
	if outcome.MayHaveChanged() {
		level = levelChange
	}

	fields := by.attrs(slog.String("request", Clip(request)), slog.String("outcome", string(outcome)))
	audit.LogAttrs(context.Background(), level, "change", append(fields, details...)...)
}

// AuditLogin records a successful authentication in an audit log, which may be nil.
func AuditLogin(audit *slog.Logger, by Client, mechanism string) {
	if audit != nil {
		fields := by.attrs(slog.String("verdict", "LoggedIn"), slog.String("mechanism", mechanism))
		audit.LogAttrs(context.Background(), slog.LevelInfo, "login", fields...)
	}
}

// AuditRejectedLogin records a failed authentication. user is the name that the client claimed, or "" if that is unknown.
func AuditRejectedLogin(audit *slog.Logger, by Client, mechanism, user string) {
	if audit == nil {
		return
	}

	by.Principal = ""
	fields := by.attrs(slog.String("verdict", "Refused"), slog.String("mechanism", mechanism))
	if user != "" {
		fields = append(fields, slog.String("user", Clip(user)))
	}
	audit.LogAttrs(context.Background(), slog.LevelInfo, "login", fields...)
}

// Clip returns a copy of a client's text that is short enough for an event, and does not keep the request in memory.
func Clip(text string) string {
	const limit = 512
	if len(text) > limit {
		return strings.ToValidUTF8(text[:limit], "") + "..."
	}
	return strings.Clone(text)
}
