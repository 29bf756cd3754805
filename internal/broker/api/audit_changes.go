package api

import (
	"bytes"
	"cmp"
	"crypto/hmac"
	"encoding/json"
	"log/slog"
	"reflect"
	"slices"
	"strings"

	"github.com/brolga-io/brolga/internal/base/logging"
	"github.com/brolga-io/brolga/internal/model/adminapi"
	"github.com/brolga-io/brolga/internal/model/auth"
	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// changeAudit describes how the audit log records an administrative API: one event for each resource in the request, with
// the entries of the request and of the response that name it. The strings are names of fields in the messages.
type changeAudit struct {
	// changes are the request's lists of resources, and results is the response's. Without them, there is one event.
	changes []string
	results string
	// positional is set if results belong to changes by their position instead of their name.
	positional bool
}

// byName returns the description of an API whose results are matched with its changes by the name of the resource.
func byName(results string, changes ...string) changeAudit {
	return changeAudit{changes: changes, results: results}
}

// changeAudits has the APIs that can make administrative changes.
var changeAudits = map[int16]changeAudit{
	wire.APIKeyCreateTopics:                byName("Topics", "Topics"),
	wire.APIKeyDeleteTopics:                byName("Responses", "Topics", "TopicNames"),
	wire.APIKeyCreatePartitions:            byName("Results", "Topics"),
	wire.APIKeyDeleteRecords:               byName("Topics", "Topics"),
	wire.APIKeyAlterConfigs:                byName("Responses", "Resources"),
	wire.APIKeyIncrementalAlterConfigs:     byName("Responses", "Resources"),
	wire.APIKeyAlterClientQuotas:           byName("Entries", "Entries"),
	wire.APIKeyAlterUserScramCredentials:   byName("Results", "Deletions", "Upsertions"),
	wire.APIKeyAlterPartitionReassignments: byName("Responses", "Topics"),
	wire.APIKeyElectLeaders:                byName("ReplicaElectionResults", "TopicPartitions"),
	wire.APIKeyDeleteGroups:                byName("Results", "GroupsNames"),
	wire.APIKeyOffsetCommit:                byName("Topics", "Topics"),
	wire.APIKeyOffsetDelete:                byName("Topics", "Topics"),
	wire.APIKeyAlterShareGroupOffsets:      byName("Responses", "Topics"),
	wire.APIKeyDeleteShareGroupOffsets:     byName("Responses", "Topics"),
	wire.APIKeyCreateAcls:                  {changes: []string{"Creations"}, results: "Results", positional: true},
	wire.APIKeyDeleteAcls:                  {changes: []string{"Filters"}, results: "FilterResults", positional: true},
	wire.APIKeyLeaveGroup:                  {},
	wire.APIKeyWriteTxnMarkers:             {},
	wire.APIKeyAlterReplicaLogDirs:         {},
	wire.APIKeyCreateDelegationToken:       {},
	wire.APIKeyRenewDelegationToken:        {},
	wire.APIKeyExpireDelegationToken:       {},
	wire.APIKeyUpdateFeatures:              {},
	wire.APIKeyUnregisterBroker:            {},
	wire.APIKeyUnregisterController:        {},
	wire.APIKeyAddRaftVoter:                {},
	wire.APIKeyRemoveRaftVoter:             {},
	wire.APIKeyAdmin:                       {},
}

// Limits on the documents of an event. Those of rejected changes are small, because they need no permission.
const (
	maxRejectedDocument = 2 << 10
	maxChangeDocument   = 256 << 10
	maxDeletedACLs      = 8 << 20
)

// isAudited reports whether a request is an administrative change that belongs in the audit log.
func (a *API) isAudited(c *Call, req wire.Request) bool {
	if a.Events == nil {
		return false
	}
	if _, ok := changeAudits[req.APIKey()]; !ok {
		return false
	}

	switch req := req.(type) {
	case *wire.OffsetCommitRequest: // an offset reset is a commit from outside the group
		// The commits of brolga's own table writer also come from outside its group. Any client can claim its name, so MayBeNode must agree.
		ownTable := req.GroupId == adminapi.TableGroup && stateOf(c.Conn).softwareName == adminapi.TableGroup && a.MayBeNode(c.Conn)
		return req.GenerationIdOrMemberEpoch < 0 && !ownTable
	case *wire.LeaveGroupRequest: // a member that leaves names only itself, by its ID
		return len(req.Members) > 1 || slices.ContainsFunc(req.Members, func(m wire.LeaveGroupRequestMemberIdentity) bool {
			return m.MemberId == "" || (m.Reason != nil && strings.Contains(*m.Reason, "admin"))
		})
	case *wire.WriteTxnMarkersRequest: // a marker that does not come from a coordinator is an administrator's
		return !a.fromNode(c)
	case *wire.AdminRequest:
		if req.Operation == adminapi.RetryJobsOperation || req.Operation == adminapi.SkipJobsOperation { // like a reset, they require READ
			return true
		}
		permission := a.adminOperations[req.Operation].permission
		// These operations require ALTER, but change nothing.
		readOnly := []string{adminapi.BackupTopicsOperation, adminapi.RestorePlanOperation, adminapi.RestoreExpiryOperation}
		return (permission == auth.Alter || permission == auth.AlterConfigs) && !slices.Contains(readOnly, req.Operation)
	}

	validateOnly := reflect.ValueOf(req).Elem().FieldByName("ValidateOnly")
	return !validateOnly.IsValid() || !validateOnly.Bool()
}

// auditForwarded records a request that the active controller has handled, so that the broker's log is complete too.
func (a *API) auditForwarded(c *Call, resp wire.Message) {
	if a.Events == nil || resp == nil {
		return
	}

	// The request was forwarded without being decoded.
	req := wire.NewRequest(c.Header.APIKey)
	if a.decode(c, &c.reader, req) == nil && a.isAudited(c, req) {
		a.auditChange(c, req, resp)
	}
}

// auditedResource holds the entries of a request and its response that concern one resource.
type auditedResource struct {
	name    string
	changes [2][]reflect.Value // for each of changeAudit.changes
	results []reflect.Value
}

// auditChange writes the events for an administrative request. Every resource that may have changed gets one, so that a
// client cannot hide a change among rejected ones.
func (a *API) auditChange(c *Call, req wire.Request, resp wire.Message) {
	if a.Events == nil {
		return
	}
	if req, ok := req.(*wire.AdminRequest); ok {
		a.auditAdmin(c, req, resp.(*wire.DocumentResponse))
		return
	}

	spec := changeAudits[req.APIKey()]
	api, _ := wire.LookupAPI(req.APIKey())
	request, response := reflect.ValueOf(req).Elem(), reflect.ValueOf(resp).Elem()

	rejected := 0
	for _, resource := range spec.resources(c.Image, request, response) {
		outcome, code := spec.outcome(response, resource)
		// Any client can cause rejected changes, so only the first ones get an event. The rest are counted in one event at the end.
		if !outcome.MayHaveChanged() {
			rejected++
			if rejected > maxLoggedErrors {
				continue
			}
		}

		writer := auditWriter{limit: documentLimit(outcome), accepted: outcome == logging.Succeeded}
		if req.APIKey() == wire.APIKeyDeleteAcls && writer.accepted {
			writer.limit = maxDeletedACLs // the result lists every ACL that the filter has matched
		}

		var fields []slog.Attr
		if name := cmp.Or(resource.name, a.changedToken(c, req, resp, outcome)); name != "" {
			fields = append(fields, slog.String("resourceName", logging.Clip(name)))
		}
		fields = append(fields, slog.Any("details", writer.document(request, spec.changes, resource.changes[:])))
		writer.isResponse = true
		fields = append(fields, slog.Any("result", writer.document(response, []string{spec.results}, [][]reflect.Value{resource.results})))
		a.writeChange(c, api.Name, outcome, code, writer.truncated, fields...)
	}

	if rejected > maxLoggedErrors {
		a.writeChange(c, api.Name, logging.Failed, wire.None, false, slog.Int("omitted", rejected-maxLoggedErrors))
	}
}

// documentLimit returns the size in bytes beyond which a document of an event is truncated or omitted.
func documentLimit(outcome logging.Outcome) int {
	if outcome.MayHaveChanged() {
		return maxChangeDocument
	}
	return maxRejectedDocument
}

// auditAdmin records an operation of the Admin API, whose documents contain no secrets.
func (a *API) auditAdmin(c *Call, req *wire.AdminRequest, resp *wire.DocumentResponse) {
	outcome, truncated := outcomeOf(resp.ErrorCode), false
	if resp.ErrorCode == wire.None && strings.HasPrefix(req.Operation, "mirror.") {
		var dryRun bool
		outcome, dryRun = auditMirror(req, resp)
		if dryRun {
			return
		}
	}

	var fields []slog.Attr
	addDocument := func(name string, document []byte) {
		if len(document) > documentLimit(outcome) {
			truncated = true
		} else if json.Valid(document) {
			fields = append(fields, slog.Any(name, jsonText(bytes.ToValidUTF8(document, []byte("?")))))
		}
	}
	addDocument("details", req.Arguments)
	addDocument("result", resp.Body)

	a.writeChange(c, req.Operation, outcome, resp.ErrorCode, truncated, fields...)
}

// writeChange writes one event, with the client's identity in addition to the given fields.
func (a *API) writeChange(c *Call, request string, outcome logging.Outcome, code wire.ErrorCode, truncated bool, fields ...slog.Attr) {
	if code != wire.None {
		fields = append(fields, slog.String("error", code.Name()))
	}
	if truncated {
		fields = append(fields, slog.Bool("truncated", true))
	}
	if c.forwarded != nil {
		fields = append(fields, slog.Int("forwardedBy", int(c.forwarded.broker)))
	}

	client := c.request(auth.Alter, auth.Cluster, auth.ClusterName) // only its principal and host are used
	if client.Principal.Token {
		fields = append(fields, slog.Bool("delegationToken", true))
	}
	by := logging.Client{Principal: client.Principal.String(), Host: hostText(client.Host), Listener: c.Conn.Listener()}
	fields = append(fields, slog.String("clientId", logging.Clip(c.ClientID())))
	logging.AuditChange(a.Events, by, request, outcome, fields...)
}

// changedToken returns the ID of the delegation token that a request has changed, or "". Requests only have the secret HMAC.
func (a *API) changedToken(c *Call, req wire.Request, resp wire.Message, outcome logging.Outcome) string {
	var secret []byte
	switch req := req.(type) {
	case *wire.CreateDelegationTokenRequest:
		return resp.(*wire.CreateDelegationTokenResponse).TokenId
	case *wire.RenewDelegationTokenRequest:
		secret = req.Hmac
	case *wire.ExpireDelegationTokenRequest:
		secret = req.Hmac
	}
	if secret == nil || !outcome.MayHaveChanged() {
		return ""
	}

	for t := range c.Image.DelegationTokens() {
		if hmac.Equal(auth.TokenHMAC(a.Logins.TokenSecret, t.ID), secret) {
			return t.ID
		}
	}
	return ""
}

// resources groups the entries of a request and its response. There is always at least one group.
func (s *changeAudit) resources(image *metadata.Image, request, response reflect.Value) []*auditedResource {
	type key struct {
		name   string
		number int64 // the position, or the type of a config resource
	}

	var groups []*auditedResource
	byKey := map[key]*auditedResource{}
	// find returns the group of an entry, and creates it if necessary.
	find := func(position int, entry reflect.Value) *auditedResource {
		name := entryName(image, entry)
		k := key{name: name}
		if s.positional {
			k = key{number: int64(position)}
		} else if entry.Kind() == reflect.Struct && entry.FieldByName("ResourceType").IsValid() {
			k.number = entry.FieldByName("ResourceType").Int()
		}
		if byKey[k] == nil {
			byKey[k] = &auditedResource{name: name}
			groups = append(groups, byKey[k])
		}
		return byKey[k]
	}

	for n, field := range s.changes {
		list := request.FieldByName(field)
		for i := range list.Len() {
			r := find(i, list.Index(i))
			r.changes[n] = append(r.changes[n], list.Index(i))
		}
	}
	if list := response.FieldByName(s.results); list.IsValid() {
		for i := range list.Len() {
			r := find(i, list.Index(i))
			r.results = append(r.results, list.Index(i))
		}
	}

	if len(groups) == 0 {
		return []*auditedResource{{}}
	}
	return groups
}

// entryName returns the name of the resource that an entry of a request or a response concerns.
func entryName(image *metadata.Image, entry reflect.Value) string {
	text := func(v reflect.Value) string {
		if v := reflect.Indirect(v); v.Kind() == reflect.String {
			return v.String()
		}
		return ""
	}
	if entry.Kind() == reflect.String {
		return entry.String()
	}

	for _, field := range []string{"Name", "Topic", "TopicName", "ResourceName", "ResourceNameFilter", "GroupId", "User"} {
		if name := text(entry.FieldByName(field)); name != "" {
			return name
		}
	}

	if field := entry.FieldByName("TopicId"); field.IsValid() {
		id := field.Interface().(wire.UUID)
		if t := image.TopicByID(id); t != nil {
			return t.Name
		}
		return id.String()
	}

	// An entity of a client quota is named after its parts, such as "client-id=app,user=ada".
	var parts []string
	if entity := entry.FieldByName("Entity"); entity.IsValid() {
		for _, part := range entity.Seq2() {
			parts = append(parts, text(part.FieldByName("EntityType"))+"="+cmp.Or(text(part.FieldByName("EntityName")), "<default>"))
		}
	}
	slices.Sort(parts)
	return strings.Join(parts, ",")
}

// outcome combines the error codes that concern a resource, and returns the first error.
func (s *changeAudit) outcome(response reflect.Value, resource *auditedResource) (outcome logging.Outcome, first wire.ErrorCode) {
	topLevel := response.FieldByName("ErrorCode")
	if topLevel.IsValid() && topLevel.Int() != 0 {
		first = wire.ErrorCode(topLevel.Int())
		return outcomeOf(first), first
	}

	var succeeded, unknown bool
	count := func(code *wire.ErrorCode) {
		first = cmp.Or(first, *code)
		succeeded = succeeded || *code == wire.None
		unknown = unknown || outcomeOf(*code) == logging.Unknown
	}
	switch {
	case s.results == "": // the API has one event, so all nested codes count
		fields := errorFieldsOf(response.Type())
		fields.codes = nil // only says that the request as a whole was accepted
		fields.each(response, count)
		succeeded = succeeded || (first == wire.None && topLevel.IsValid())
	case len(resource.results) > 0:
		fields := errorFieldsOf(resource.results[0].Type())
		for _, result := range resource.results {
			fields.each(result, count)
		}
	}

	switch {
	case unknown:
		return logging.Unknown, first
	case succeeded && first != wire.None:
		return logging.Partial, first
	case !succeeded && first == wire.None: // an entry without partitions, for example
		return logging.Failed, first
	}
	return outcomeOf(first), first
}

// outcomeOf classifies the error code of a change.
func outcomeOf(code wire.ErrorCode) logging.Outcome {
	switch code {
	case wire.None:
		return logging.Succeeded
	case wire.ClusterAuthorizationFailed, wire.TopicAuthorizationFailed, wire.GroupAuthorizationFailed,
		wire.DelegationTokenAuthorizationFailed, wire.DelegationTokenOwnerMismatch, wire.DelegationTokenRequestNotAllowed:
		return logging.Denied
	case wire.RequestTimedOut, wire.UnknownServerError:
		return logging.Unknown
	}
	return logging.Failed
}
