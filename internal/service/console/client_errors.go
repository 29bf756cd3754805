package console

import (
	"errors"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strings"
	"time"
	"unicode"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brolga-io/brolga/internal/client/failure"
	"github.com/brolga-io/brolga/internal/client/jsontype"
	"github.com/brolga-io/brolga/internal/client/manage"
	"github.com/brolga-io/brolga/internal/model/adminapi"
	"github.com/brolga-io/brolga/internal/model/auth"
	"github.com/brolga-io/brolga/internal/model/wire"
	"github.com/brolga-io/brolga/internal/service/console/view"
)

// listDenials lists the recent failed authorizations.
func (c *call) listDenials(q view.DenialQuery) (view.DenialList, error) {
	if c.cluster.Unrestricted {
		return view.DenialList{}, manage.ErrNoAuthorizer()
	}
	return c.collectClientErrors(q, adminapi.ClientErrorsQuery{Controller: true})
}

// listClientErrors lists all recent client errors, including failed authorizations.
func (c *call) listClientErrors(q view.DenialQuery) (view.DenialList, error) {
	// The page of every topic and group asks, which must not cause a denial each time.
	if q.Topic != "" || q.Group != "" {
		c.cluster.AwaitSamples(c)
		if c.cluster.Health().ClientErrors(time.Minute).At.IsZero() {
			return view.DenialList{Warnings: []string{"No broker reports client errors to you."}}, nil
		}
	}

	// Without a controller, the request would hold up the others on its connection.
	hasController := c.cluster.Health().ObserveBrokers().Quorum.Value.Leader >= 0
	return c.collectClientErrors(q, adminapi.ClientErrorsQuery{AllErrors: true, Controller: hasController})
}

// collectClientErrors returns the recent entries of the brokers and, with query.Controller, of the active controller. It uses the
// caller's own connections and caches nothing, so the nodes authorize every request.
func (c *call) collectClientErrors(filter view.DenialQuery, query adminapi.ClientErrorsQuery) (view.DenialList, error) {
	meta, err := c.cluster.Metadata(c)
	if err != nil {
		return view.DenialList{}, err
	}

	brokers := map[int32]kmsg.Requestor{}
	for _, b := range meta.Brokers {
		brokers[b.ID] = nil // the collector reports it as offline
		if b.Online {
			brokers[b.ID] = c.cluster.Client.Broker(int(b.ID))
		}
	}

	query.Topic, query.Group = filter.Topic, filter.Group
	collector := adminapi.ClientErrorCollector{Query: query, Timeout: 3 * time.Second, Reserve: c.memory.add}
	all, err := collector.Collect(c, brokers)
	if err != nil {
		return view.DenialList{}, clientErrorsProblem(err)
	}

	list := view.DenialList{AsOf: jsontype.Millis(c.server.now().UnixMilli()), Total: len(all)}
	for _, node := range slices.Sorted(maps.Keys(collector.Missing)) {
		problem := clientErrorsProblem(collector.Missing[node])
		list.Warnings = append(list.Warnings, fmt.Sprintf("Entries of %s are missing: %s", node, problem.Message))
	}

	search := strings.ToLower(filter.Search)
	matched := slices.DeleteFunc(all, func(d adminapi.ClientError) bool {
		text := strings.ToLower(strings.Join([]string{d.Principal, d.Host, d.ResourceName, d.ClientID, d.Error, d.PrintedAs}, "\n"))
		return !strings.Contains(text, search) || (filter.HideConsole && d.Console)
	})
	list.Matched = len(matched)

	for _, d := range matched[:min(len(matched), pageSize)] {
		if shown, ok := clientErrorView(d); ok {
			list.Denials = append(list.Denials, shown)
		}
	}
	return list, nil
}

// clientErrorsProblem converts a failure to collect client errors to a user-facing error.
func clientErrorsProblem(err error) *failure.Error {
	rejected, isRejection := errors.AsType[*wire.Error](err)
	switch {
	case adminapi.IsUnsupported(err):
		return &failure.Error{
			Status: http.StatusNotImplemented, Code: kerr.UnsupportedVersion.Message,
			Message: "Apache Kafka does not report denials or other client errors.",
			Hint:    "Search the logs instead.",
		}
	case errors.Is(err, wire.ClusterAuthorizationFailed):
		err = kerr.ClusterAuthorizationFailed
	case isRejection:
		return &failure.Error{Status: http.StatusBadGateway, Code: failure.CodeNotAvailable, Message: rejected.Message}
	}

	f, _ := failure.Explain(err)
	return f
}

// clientErrorView explains a client error and, for a denial, suggests the missing ACL if that is safe. ok is false for a denial whose
// resource type or operation is unknown to this release.
func clientErrorView(entry adminapi.ClientError) (result view.Denial, ok bool) {
	lacked := auth.ACL{
		ResourceType: auth.ResourceType(entry.ResourceType), PatternType: auth.Literal, ResourceName: entry.ResourceName,
		Principal: entry.Principal, Host: auth.Wildcard, Operation: auth.Operation(entry.Operation), Permission: auth.Allow,
	}
	missing, ok := manage.NewACL(lacked)
	result = view.Denial{
		Principal: entry.Principal, Host: entry.Host, Resource: missing.Resource, Name: entry.ResourceName, Operation: missing.Operation,
		Request: entry.Request, ClientID: entry.ClientID, Console: entry.Console, Count: jsontype.Int64(entry.Count),
		First: jsontype.Millis(entry.FirstMs), Last: jsontype.Millis(entry.LastMs),
		Error: entry.Error, PrintedAs: entry.PrintedAs, Failing: entry.Failing(),
	}

	if entry.Operation == 0 { // not a denial
		result.Status, result.Operation, result.Sentence = view.DenialOther, "", entry.Advice
		return result, true
	}

	var rule auth.ACL
	if r := entry.Rule; r != nil {
		rule = auth.ACL{
			ResourceType: auth.ResourceType(r.ResourceType), PatternType: auth.PatternType(r.PatternType), ResourceName: r.ResourceName,
			Principal: r.Principal, Host: r.Host, Operation: auth.Operation(r.Operation), Permission: auth.Permission(r.Permission),
		}
		shown, _ := manage.NewACL(rule)
		result.ACL = &shown
	}

	switch {
	case entry.Allowed:
		result.Status, result.Sentence = view.DenialAllowed, "The current ACLs allow this operation."
	case entry.Rule != nil:
		result.Status, result.Sentence = view.DenialByRule, ruleSentence(rule)
	case entry.Inexact || entry.ResourceName == "":
		result.Status, result.Sentence = view.DenialMissingACL, "No ACL is suggested, because a name is empty, too long or not valid UTF-8."
	case entry.ResourceName == auth.Wildcard || strings.HasSuffix(entry.Principal, ":"+auth.Wildcard):
		// A client can choose such a name to trick an administrator into granting access to everything.
		result.Status, result.Sentence = view.DenialMissingACL, "No ACL is suggested, because the name * would act as a wildcard."
	case isMisleading(entry.ResourceName) || isMisleading(entry.Principal):
		result.Status, result.Sentence = view.DenialMissingACL,
			"No ACL is suggested, because a name has surrounding spaces or invisible characters."
	case lacked.Operation == auth.IdempotentWrite && entry.Advice != "": // that ACL alone would only lead to the next denial
		result.Status, result.Sentence = view.DenialMissingACL, entry.Advice
	default:
		result.Status, result.ACL, result.Sentence = view.DenialMissingACL, &missing, ruleSentence(lacked)
	}
	return result, ok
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
