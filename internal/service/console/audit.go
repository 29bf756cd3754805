package console

import (
	"cmp"
	"encoding/json"
	"log/slog"
	"slices"
	"sync"

	"github.com/brolga-io/brolga/internal/base/logging"
	"github.com/brolga-io/brolga/internal/client/failure"
	"github.com/brolga-io/brolga/internal/model/auth"
)

// auditListener is the listener of the console's events in the audit log.
const auditListener = "console"

// maxAuditedChanges limits the descriptions in one event.
const maxAuditedChanges = 1000

// auditTrail collects what a request has done. It is nil for calls that have no route.
type auditTrail struct {
	mu      sync.Mutex
	changes []string
	// problem is the first error, which for a stream or a bulk operation may be part of a successful response.
	problem *failure.Error
	// response is the JSON of a successful response.
	response []byte
}

// Changed implements manage.Auditor.
func (t *auditTrail) Changed(sentence string) {
	if t == nil {
		return
	}

	t.mu.Lock()
	defer t.mu.Unlock()
	if len(t.changes) < maxAuditedChanges {
		t.changes = append(t.changes, logging.Clip(sentence))
	}
}

// Failed implements manage.Auditor.
func (t *auditTrail) Failed(problem *failure.Error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.problem = cmp.Or(t.problem, problem)
}

func (c *call) auditClient(user string) logging.Client {
	return logging.Client{Principal: auth.User(cmp.Or(user, auth.Anonymous.Name)).String(), Host: c.identity.address, Listener: auditListener}
}

// auditRequest records a finished request to a route that makes changes. Bodies and error messages can contain passwords and
// records, so the event has only the name in the body and the error's code.
func (c *call) auditRequest() {
	if c.server.opts.Audit == nil || !c.route.Changes || c.DryRun {
		return
	}

	trail := c.trail
	trail.mu.Lock()
	defer trail.mu.Unlock()

	fields := []slog.Attr{slog.String("path", logging.Clip(c.r.URL.Path))}
	var body struct{ Name string }
	if json.Unmarshal(c.body, &body) == nil && body.Name != "" {
		fields = append(fields, slog.String("resourceName", logging.Clip(body.Name)))
	}

	// A request can fail after it has made some changes, and a successful response can contain failed results.
	outcome := logging.Succeeded
	if trail.problem != nil {
		outcome = logging.HTTPOutcome(trail.problem.Status)
		fields = append(fields, slog.String("error", string(trail.problem.Code)))
	}
	if len(trail.changes) > 0 {
		fields = append(fields, slog.Any("changes", trail.changes))
		if trail.problem != nil {
			outcome = logging.Partial
		}
	}
	switch succeeded, failed := countResults(trail.response); {
	case failed > 0 && succeeded > 0:
		outcome = logging.Partial
	case failed > 0 && trail.problem == nil:
		outcome = logging.Failed
	}

	logging.AuditChange(c.server.opts.Audit, c.auditClient(c.identity.name), c.route.ID, outcome, fields...)
}

// countResults counts the topics, groups, partitions or records for which a response has separate results.
func countResults(response []byte) (succeeded, failed int) {
	var r struct {
		Results, Partitions []struct{ Problem string }
		Written, Failed     int
	}
	_ = json.Unmarshal(response, &r) // fields with these names and other types are not results

	for _, item := range slices.Concat(r.Results, r.Partitions) {
		if item.Problem == "" {
			succeeded++
		} else {
			failed++
		}
	}
	return succeeded + r.Written, failed + r.Failed
}

// auditLogin records an attempt to log in.
func (c *call) auditLogin(mechanism, user string, err error) {
	if err != nil {
		logging.AuditRejectedLogin(c.server.opts.Audit, c.auditClient(""), mechanism, user)
		return
	}
	logging.AuditLogin(c.server.opts.Audit, c.auditClient(user), mechanism)
}
