package logging

import "log/slog"

const (
	// denialsShown is the number of rejections that are written for one origin within repeatsWindow. The others are counted.
	denialsShown = 100
	// maxHosts limits the origins that are tracked before further hosts share one. Principals are always tracked, so that
	// clients that cannot log in do not hide them.
	maxHosts = 200
)

// origin is a principal, or the host of a client that has none.
type origin struct {
	field, name string
	change      bool // attempted changes have an allowance of their own, so that denied reads cannot hide them
}

// deniedOrigin returns the origin of a record about a denied request, a failed change or a rejected login, and otherwise zero.
func deniedOrigin(record slog.Record) origin {
	var principal, host string
	var denied, change bool
	var visit func(attr slog.Attr) bool
	visit = func(attr slog.Attr) bool {
		switch attr.Key {
		case "principal":
			principal = attr.Value.String()
		case "host":
			host = attr.Value.String()
		case "verdict", "outcome":
			change = change || attr.Key == "outcome" // logins and authorizations have a verdict, and changes an outcome
			word := attr.Value.String()
			denied = word == string(Denied) || word == string(Failed) || word == "Refused"
		case AuditKey: // the server log has the fields in a group
			for _, field := range attr.Value.Group() {
				visit(field)
			}
		}
		return true
	}
	record.Attrs(visit)

	switch {
	case !denied:
		return origin{}
	case principal == "" || principal == "User:ANONYMOUS":
		return origin{field: "host", name: host, change: change}
	}
	return origin{field: "principal", name: Clip(principal), change: change}
}

// suppressLocked counts a rejection as a repeat of its origin's summary if the origin has had its share of lines, and reports whether
// it has. Any client can cause rejections that all differ, so combining equal lines is not enough.
func (t *repeatTracker) suppressLocked(handler *repeatHandler, from origin, record slog.Record) bool {
	if from.field == "host" && t.denials[from] == 0 && len(t.denials) >= maxHosts {
		from.name = "*"
	}

	t.denials[from]++
	if t.denials[from] <= denialsShown {
		return false
	}

	// However they differ, the origin's further rejections count as repeats of this one line.
	summary := slog.NewRecord(record.Time, record.Level, t.summary, 0)
	summary.AddAttrs(slog.String(from.field, from.name))
	hash := t.extendHash(0, from.field, from.name)
	if t.seen[hash] == nil {
		t.seen[hash] = new(trackedLine)
	}
	t.countLocked(handler, t.seen[hash], summary)
	return true
}
