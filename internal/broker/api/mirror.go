package api

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/brolga-io/brolga/internal/base/logging"
	"github.com/brolga-io/brolga/internal/model/adminapi"
	"github.com/brolga-io/brolga/internal/model/auth"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// Mirrors serves the Admin API's operations on mirrors. *mirror.Manager implements it.
type Mirrors interface {
	Status(adminapi.MirrorQuery) (adminapi.MirrorStatus, error)
	Origin(topic string) adminapi.MirrorTopic
	Create(ctx context.Context, q adminapi.DefineMirror, exposure []string) (adminapi.MirrorResult, error)
	Update(ctx context.Context, q adminapi.DefineMirror, exposure []string) (adminapi.MirrorResult, error)
	Pause(context.Context, adminapi.MirrorChange) (adminapi.MirrorResult, error)
	Resume(context.Context, adminapi.MirrorChange) (adminapi.MirrorResult, error)
	Delete(context.Context, adminapi.MirrorChange) (adminapi.MirrorResult, error)
	Promote(context.Context, adminapi.MirrorChange) (adminapi.MirrorResult, error)
	Failover(context.Context, adminapi.MirrorChange) (adminapi.MirrorResult, error)
	SyncGroup(context.Context, adminapi.SyncMirrorGroup) (adminapi.MirrorResult, error)
	Verified(context.Context, adminapi.VerifiedMirror) (adminapi.MirrorResult, error)
	ServeJSON(json.RawMessage) (json.RawMessage, error)
}

var errNoMirrors = wire.Errorf(wire.InvalidRequest, "Only brokers serve the operations on mirrors. Use --bootstrap-server.")

// changeMirror adapts a change. Its context ends if the client disconnects, so that an interrupted command does not take effect later.
func changeMirror[A any](change func(Mirrors, context.Context, A) (adminapi.MirrorResult, error)) adminFunc[A, adminapi.MirrorResult] {
	return func(a *API, c *Call, arguments A) (adminapi.MirrorResult, error) {
		if a.Mirrors == nil {
			return adminapi.MirrorResult{}, errNoMirrors
		}

		defer c.addRemoteTime(time.Now())
		ctx, cancel := context.WithCancel(context.Background())
		defer cancel()
		stop := c.Conn.WatchPeer(cancel)
		defer stop()

		result, err := change(a.Mirrors, ctx, arguments)

		// The client sees only the names that it may describe. A plan that would omit topics is rejected instead.
		viewer := mirrorViewer{a, c}
		result.Topics, result.Stopped = viewer.names(auth.Topic, result.Topics), viewer.topics(result.Stopped)
		result.Obstacles, result.Warnings = viewer.masked(result.Obstacles), viewer.masked(result.Warnings)
		result.Offsets = slices.DeleteFunc(result.Offsets, func(o adminapi.MirrorOffset) bool { return viewer.hides(auth.Topic, o.Topic) })
		for i, t := range result.Plan {
			result.Plan[i].Groups = viewer.names(auth.Group, t.Groups)
		}
		if slices.ContainsFunc(result.Plan, func(t adminapi.PlannedTopic) bool { return viewer.hides(auth.Topic, t.Topic) }) {
			return adminapi.MirrorResult{}, wire.Errorf(wire.TopicAuthorizationFailed, "You may not describe all selected topics. Narrow --topics.")
		}
		return result, err
	}
}

func (a *API) createMirror(c *Call, q adminapi.DefineMirror) (adminapi.MirrorResult, error) {
	return changeMirror(func(m Mirrors, ctx context.Context, q adminapi.DefineMirror) (adminapi.MirrorResult, error) {
		return m.Create(ctx, q, a.exposure(c))
	})(a, c, q)
}

func (a *API) updateMirror(c *Call, q adminapi.DefineMirror) (adminapi.MirrorResult, error) {
	return changeMirror(func(m Mirrors, ctx context.Context, q adminapi.DefineMirror) (adminapi.MirrorResult, error) {
		return m.Update(ctx, q, a.exposure(c))
	})(a, c, q)
}

// exposure returns the ways in which a new topic can be read although no ACL names it.
func (a *API) exposure(c *Call) (reasons []string) {
	if a.Authorizer == nil {
		return []string{"this cluster has no authorizer, so every client can read the copies"}
	}
	if a.Authorizer.AllowIfNoACL {
		reasons = append(reasons, "allow.everyone.if.no.acl.found is true, so every client can read the copies that have no ACLs")
	}

	const maxListed = 20
	var grants []string
	for acl := range c.Image.ACLs() {
		entry := acl.Entry()
		reads := entry.ResourceType == auth.Topic && entry.Permission == auth.Allow &&
			(entry.Operation == auth.Read || entry.Operation == auth.All)
		switch {
		case reads && entry.PatternType == auth.Prefixed:
			grants = append(grants, fmt.Sprintf("an ACL lets %s read the copies whose names start with %s", entry.Principal, entry.ResourceName))
		case reads && entry.ResourceName == auth.Wildcard:
			grants = append(grants, fmt.Sprintf("an ACL lets %s read all copies", entry.Principal))
		}
	}

	slices.Sort(grants)
	grants = slices.Compact(grants)
	if len(grants) > maxListed {
		grants = append(grants[:maxListed], fmt.Sprintf("%d more ACLs allow reading by pattern", len(grants)-maxListed))
	}
	return append(reasons, grants...)
}

// mirrorStatus implements adminapi.MirrorStatusOperation.
func (a *API) mirrorStatus(c *Call, query adminapi.MirrorQuery) (adminapi.MirrorStatus, error) {
	if a.Mirrors == nil {
		return adminapi.MirrorStatus{}, errNoMirrors
	}

	status, err := a.Mirrors.Status(query)
	viewer := mirrorViewer{a, c}
	status.Unselected.Topics = viewer.names(auth.Topic, status.Unselected.Topics)
	status.Unselected.Groups = viewer.names(auth.Group, status.Unselected.Groups)
	status.Detached = viewer.topics(status.Detached)

	for i := range status.Mirrors {
		mirror := &status.Mirrors[i]
		mirror.Topics = viewer.topics(mirror.Topics)
		mirror.Groups = viewer.names(auth.Group, mirror.Groups)
		mirror.OffsetObstacles = viewer.masked(mirror.OffsetObstacles)
		mirror.SkippedGroups = viewer.issues(mirror.SkippedGroups)
		mirror.Conflicts, mirror.Warnings = viewer.issues(mirror.Conflicts), viewer.masked(mirror.Warnings)

		if s := &mirror.Settings; !a.isAllowed(c, auth.Alter, auth.Cluster, auth.ClusterName) { // filters contain names too
			s.Topics, s.ExcludeTopics = viewer.filters(auth.Topic, s.Topics), viewer.filters(auth.Topic, s.ExcludeTopics)
			s.Groups, s.ExcludeGroups = viewer.filters(auth.Group, s.Groups), viewer.filters(auth.Group, s.ExcludeGroups)
		}
	}
	return status, err
}

func (a *API) mirrorOrigin(_ *Call, q adminapi.TopicQuery) (adminapi.MirrorTopic, error) {
	if a.Mirrors == nil {
		return adminapi.MirrorTopic{}, errNoMirrors
	}
	return a.Mirrors.Origin(q.Topic), nil
}

func (a *API) mirrorPeer(_ *Call, q json.RawMessage) (json.RawMessage, error) {
	if a.Mirrors == nil {
		return nil, errNoMirrors
	}
	return a.Mirrors.ServeJSON(q)
}

// mirrorViewer removes what a caller may not describe from reports. It returns copies, because reports share their slices.
type mirrorViewer struct {
	a *API
	c *Call
}

// hides reports whether the caller may not describe a resource. An empty name refers to none.
func (v mirrorViewer) hides(kind auth.ResourceType, name string) bool {
	return name != "" && !v.a.isAllowed(v.c, auth.Describe, kind, name)
}

func (v mirrorViewer) names(kind auth.ResourceType, names []string) []string {
	return slices.DeleteFunc(slices.Clone(names), func(name string) bool { return v.hides(kind, name) })
}

// filters omits the expressions with an alternative that, read as a name, is hidden.
func (v mirrorViewer) filters(kind auth.ResourceType, exprs []string) []string {
	return slices.DeleteFunc(slices.Clone(exprs), func(expr string) bool {
		return slices.ContainsFunc(strings.Split(expr, "|"), func(part string) bool {
			return v.hides(kind, strings.Trim(strings.ReplaceAll(part, `\`, ""), "()^$.*+"))
		})
	})
}

func (v mirrorViewer) issues(issues []adminapi.MirrorIssue) []adminapi.MirrorIssue {
	return slices.DeleteFunc(slices.Clone(issues), func(i adminapi.MirrorIssue) bool {
		return v.hides(auth.Topic, i.Topic) || v.hides(auth.Group, i.Group)
	})
}

// masked is like issues, but leaves a trace, because an empty list would mean that all is well.
func (v mirrorViewer) masked(issues []adminapi.MirrorIssue) []adminapi.MirrorIssue {
	visible := v.issues(issues)
	if len(visible) < len(issues) {
		visible = append(visible, adminapi.MirrorIssue{Reason: "there is an issue with a topic or group that you may not describe"})
	}
	return visible
}

func (v mirrorViewer) topics(topics []adminapi.MirrorTopic) []adminapi.MirrorTopic {
	topics = slices.DeleteFunc(slices.Clone(topics), func(t adminapi.MirrorTopic) bool { return v.hides(auth.Topic, t.Topic) })
	for i := range topics {
		topics[i].Obstacles = v.masked(topics[i].Obstacles)
	}
	return topics
}

// auditMirror returns the outcome of a change of a mirror that had no error, and whether it was only a dry run.
func auditMirror(req *wire.AdminRequest, resp *wire.DocumentResponse) (outcome logging.Outcome, dryRun bool) {
	var change adminapi.MirrorChange
	var result adminapi.MirrorResult
	_ = json.Unmarshal(req.Arguments, &change) // the operation has decoded DryRun in the same way
	_ = json.Unmarshal(resp.Body, &result)

	switch {
	case result.Done:
		outcome = logging.Succeeded
	case result.Partial:
		outcome = logging.Unknown
	default:
		outcome = logging.Failed
	}
	return outcome, change.DryRun && req.Operation != adminapi.MirrorVerifiedOperation
}
