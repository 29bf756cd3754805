package console

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strings"
	"sync"
	"time"
	"unicode"

	"github.com/twmb/franz-go/pkg/kerr"
	"golang.org/x/sync/errgroup"

	"github.com/brolga-io/brolga/internal/client/failure"
	"github.com/brolga-io/brolga/internal/client/jsontype"
	"github.com/brolga-io/brolga/internal/client/manage"
	"github.com/brolga-io/brolga/internal/model/adminapi"
	"github.com/brolga-io/brolga/internal/model/auth"
	"github.com/brolga-io/brolga/internal/model/wire"
	"github.com/brolga-io/brolga/internal/service/console/view"
)

const (
	// denialsTimeout is how long the list waits for each node.
	denialsTimeout = 3 * time.Second
	// denialQueries is the number of nodes that are queried at a time.
	denialQueries = 16
	// denialBytes estimates the memory for one denial, not counting its strings.
	denialBytes = 400
)

// mergedDenials combines the denials of several nodes.
type mergedDenials struct {
	mu     sync.Mutex
	byKey  map[adminapi.DenialKey]adminapi.Denial
	nodes  []int32
	failed map[string]error // by the node's description
}

// listDenials returns the recent denials of all brokers and of the active controller. It uses the caller's own
// connections and caches nothing, so the nodes authorize every request.
func (c *call) listDenials(q view.DenialQuery) (view.DenialList, error) {
	if c.k.Unrestricted {
		return view.DenialList{}, manage.ErrNoAuthorizer()
	}
	all, err := c.collectDenials(c.k)
	if err != nil {
		return view.DenialList{}, err
	}
	v := view.DenialList{AsOf: jsontype.Millis(c.s.now().UnixMilli())}
	for _, node := range slices.Sorted(maps.Keys(all.failed)) {
		v.Warnings = append(v.Warnings, fmt.Sprintf("The denials of %s are missing: %s", node, denialProblem(all.failed[node]).Message))
	}
	search := strings.ToLower(q.Search)
	var matched []adminapi.Denial
	for _, d := range all.byKey {
		text := strings.ToLower(strings.Join([]string{d.Principal, d.Host, d.ResourceName, d.ClientID}, "\n"))
		if strings.Contains(text, search) && (!q.HideConsole || !d.Console) {
			matched = append(matched, d)
		}
	}
	slices.SortFunc(matched, func(a, b adminapi.Denial) int {
		return cmp.Or(cmp.Compare(b.LastMs, a.LastMs), strings.Compare(a.Principal, b.Principal), strings.Compare(a.ResourceName, b.ResourceName))
	})
	v.Total, v.Matched = len(all.byKey), len(matched)
	for _, d := range matched[:min(len(matched), pageSize)] {
		if shown, ok := denialView(d); ok {
			v.Denials = append(v.Denials, shown)
		}
	}
	return v, nil
}

// collectDenials queries the nodes. It fails only if none of them responds.
func (c *call) collectDenials(k *cluster) (*mergedDenials, error) {
	m, err := k.Metadata(c)
	if err != nil {
		return nil, err
	}
	all := &mergedDenials{byKey: map[adminapi.DenialKey]adminapi.Denial{}, failed: map[string]error{}}
	var running errgroup.Group
	running.SetLimit(denialQueries)
	query := func(node string, broker int32, q adminapi.DenialsQuery) {
		running.Go(func() error {
			ctx, cancel := context.WithTimeout(c, denialsTimeout)
			defer cancel()
			result, err := adminapi.Call[adminapi.Denials](ctx, k.Client.Broker(int(broker)), adminapi.DenialsOperation, q)
			return all.add(node, result, err, c.memory)
		})
	}
	for _, b := range m.Brokers {
		if node := fmt.Sprintf("broker %d", b.ID); b.Online {
			query(node, b.ID, adminapi.DenialsQuery{})
		} else {
			_ = all.add(node, nil, &failure.Error{Status: http.StatusBadGateway, Code: failure.CodeOffline, Message: "It is offline."}, nil)
		}
	}
	if err := running.Wait(); err != nil {
		return nil, err
	}
	if len(all.nodes) == 0 {
		problems := slices.Collect(maps.Values(all.failed))
		if i := slices.IndexFunc(problems, func(err error) bool { return errors.As(err, new(*wire.Error)) }); i >= 0 {
			return nil, denialProblem(problems[i])
		}
		return nil, cmp.Or(append(problems, context.DeadlineExceeded)...)
	}
	query("the active controller", all.nodes[0], adminapi.DenialsQuery{Controller: true})
	return all, running.Wait()
}

// add merges the response of a node. It fails if the request's memory budget is exhausted.
func (m *mergedDenials) add(node string, result *adminapi.Denials, problem error, memory *lease) error {
	m.mu.Lock()
	defer m.mu.Unlock()
	if problem != nil {
		m.failed[node] = problem
		return nil
	}
	if slices.Contains(m.nodes, result.Node) { // the active controller is also a broker
		return nil
	}
	m.nodes = append(m.nodes, result.Node)
	for _, d := range result.Denials {
		if old, ok := m.byKey[d.DenialKey]; ok {
			count, first := old.Count+d.Count, min(old.FirstMs, d.FirstMs)
			if old.LastMs > d.LastMs {
				d = old
			}
			d.Count, d.FirstMs = count, first
		} else if err := memory.add(int64(denialBytes + len(d.Principal) + len(d.ResourceName) + len(d.ClientID))); err != nil {
			return err
		}
		m.byKey[d.DenialKey] = d
	}
	return nil
}

func denialProblem(err error) *failure.Error {
	rejected, ok := errors.AsType[*wire.Error](err)
	switch {
	case adminapi.IsUnsupported(err):
		return &failure.Error{
			Status: http.StatusNotImplemented, Code: kerr.UnsupportedVersion.Message,
			Message: "Apache Kafka and earlier releases of brolga do not report denials.", Hint: "Search the authorizer log instead.",
		}
	case errors.Is(err, wire.ClusterAuthorizationFailed):
		err = kerr.ClusterAuthorizationFailed
	case ok:
		return &failure.Error{Status: http.StatusBadGateway, Code: failure.CodeNotAvailable, Message: rejected.Message}
	}
	f, _ := failure.Explain(err)
	return f
}

// denialView explains a denial. ok is false if its resource type or operation is unknown to this release.
func denialView(d adminapi.Denial) (v view.Denial, ok bool) {
	lacked := auth.ACL{
		ResourceType: auth.ResourceType(d.ResourceType), PatternType: auth.Literal, ResourceName: d.ResourceName, Principal: d.Principal,
		Host: auth.Wildcard, Operation: auth.Operation(d.Operation), Permission: auth.Allow,
	}
	missing, ok := manage.NewACL(lacked)
	v = view.Denial{
		Principal: d.Principal, Host: d.Host, Resource: missing.Resource, Name: d.ResourceName, Operation: missing.Operation,
		Request: d.Request, ClientID: d.ClientID, Console: d.Console, Count: jsontype.Int64(d.Count),
		First: jsontype.Millis(d.FirstMs), Last: jsontype.Millis(d.LastMs),
	}
	var rule auth.ACL
	if r := d.Rule; r != nil {
		rule = auth.ACL{
			ResourceType: auth.ResourceType(r.ResourceType), PatternType: auth.PatternType(r.PatternType), ResourceName: r.ResourceName,
			Principal: r.Principal, Host: r.Host, Operation: auth.Operation(r.Operation), Permission: auth.Permission(r.Permission),
		}
		shown, _ := manage.NewACL(rule)
		v.ACL = &shown
	}
	switch {
	case d.Allowed:
		v.Status, v.Sentence = view.DenialAllowed, "The current ACLs allow this operation."
	case d.Rule != nil:
		v.Status, v.Sentence = view.DenialByRule, ruleSentence(rule)
	case d.Inexact || d.ResourceName == "":
		v.Status, v.Sentence = view.DenialMissingACL, "No ACL is suggested, because a name is empty, too long or not valid UTF-8."
	case d.ResourceName == auth.Wildcard || strings.HasSuffix(d.Principal, ":"+auth.Wildcard):
		// A client can choose such a name to trick an administrator into granting access to everything.
		v.Status, v.Sentence = view.DenialMissingACL, "No ACL is suggested, because the name * would act as a wildcard."
	case isMisleading(d.ResourceName) || isMisleading(d.Principal):
		v.Status, v.Sentence = view.DenialMissingACL, "No ACL is suggested, because a name has surrounding spaces or invisible characters."
	default:
		v.Status, v.ACL, v.Sentence = view.DenialMissingACL, &missing, ruleSentence(lacked)
	}
	return v, ok
}

// isMisleading reports whether a name can be mistaken for another one, or becomes another one when a form trims it.
func isMisleading(name string) bool {
	return name != strings.TrimSpace(name) || strings.ContainsFunc(name, func(r rune) bool { return !unicode.IsPrint(r) })
}

// ruleSentence describes an ACL without implying that it exists, as in "Allow READ on topic orders for User:ada.".
func ruleSentence(a auth.ACL) string {
	verb, from := "Allow", ""
	if a.Permission == auth.Deny {
		verb = "Deny"
	}
	if a.Host != auth.Wildcard {
		from = " from " + a.Host
	}
	return fmt.Sprintf("%s %s on %s for %s%s.", verb, a.Operation, manage.DescribeResource(a.ResourceType, a.ResourceName, a.PatternType),
		a.Principal, from)
}
