package api

import (
	"cmp"
	"encoding/json"
	"errors"
	"strings"

	"github.com/brolga-io/brolga/internal/model/adminapi"
	"github.com/brolga-io/brolga/internal/model/auth"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// listClientErrors implements adminapi.ClientErrorsOperation. It evaluates each denied request
// again, with the current ACLs.
func (a *API) listClientErrors(c *Call, query adminapi.ClientErrorsQuery) (adminapi.ClientErrors, error) {
	if query.Controller && a.shouldForward(c) {
		return a.listControllerErrors(c, query)
	}

	result := adminapi.ClientErrors{Node: a.BrokerID}
	entries := append(a.clientErrors.recent(c.NowMs), a.Logins.clientErrors.recent(c.NowMs)...)
	for _, entry := range entries {
		topicWasCreated := entry.code == wire.UnknownTopicOrPartition && c.Image.TopicByName(entry.request.Name) != nil
		denial := a.describeClientError(c, &entry)
		if !topicWasCreated && query.Matches(&denial) {
			result.Denials = append(result.Denials, denial)
		}
	}
	return result, nil
}

// describeClientError converts an entry for the Admin API.
func (a *API) describeClientError(c *Call, entry *clientError) adminapi.ClientError {
	request := entry.request
	request.Principal.Groups = entry.groups
	kind := clientErrorKinds[entry.code]
	api, _ := wire.LookupAPI(entry.apiKey) // its name is empty for noAPIKey

	denial := adminapi.ClientError{
		ClientErrorKey: adminapi.ClientErrorKey{
			Host:         hostText(request.Host),
			ResourceType: int8(request.Resource),
			ResourceName: request.Name,
			Operation:    int8(request.Operation),
			Inexact:      entry.inexact,
			Console:      entry.clientID == adminapi.ConsoleClientID,
			ClientID:     entry.clientID,
			Error:        cmp.Or(localErrorNames[entry.code], entry.code.Name()),
			Splittable:   entry.splittable,
		},
		Count:     entry.count,
		FirstMs:   entry.firstMs,
		LastMs:    entry.lastMs,
		Request:   api.Name,
		PrintedAs: kind.printedAs,
		Advice:    strings.TrimSpace(entry.detail + " " + kind.advice),
		PersistMs: kind.persistMs,
		Routine:   isRoutine(entry.code),
	}
	if request.Principal.Type != "" {
		denial.Principal = request.Principal.String()
	}

	// A failed authorization is decided again, unless a clipped name would make it another request.
	if request.Operation != noOperation && !entry.inexact {
		decision := a.decideAgain(c, &request)
		denial.Allowed, denial.Rule = decision.Allowed, aclDocument(decision.By)
		denial.Advice = "The ACLs did not allow " + request.Operation.String() + "."
		if request.Operation == auth.IdempotentWrite {
			denial.Advice = "The producer may not write to any topic. Allow WRITE on its topic, which includes IDEMPOTENT_WRITE."
		}
	}

	if !denial.Allowed {
		denial.AgesMs = entry.failureAgesMs(c.NowMs)
	}
	return denial
}

// decideAgain returns the decision of the current ACLs on a request that was denied.
func (a *API) decideAgain(c *Call, request *auth.Request) auth.Decision {
	decision := a.Authorizer.Decide(c.Image.ACLIndex(), request)
	if decision.Allowed || request.Operation != auth.IdempotentWrite {
		return decision
	}

	// WRITE on any topic is enough for an idempotent producer (KIP-679).
	anyTopic := auth.Request{Principal: request.Principal, Host: request.Host, Operation: auth.Write, Resource: auth.Topic}
	if a.Authorizer.DecideAny(c.Image.ACLIndex(), anyTopic) {
		return auth.Decision{Allowed: true}
	}
	return decision
}

// aclDocument converts an ACL, which may be nil, for the Admin API.
func aclDocument(acl *auth.ACL) *adminapi.ACL {
	if acl == nil {
		return nil
	}
	return &adminapi.ACL{
		ResourceType: int8(acl.ResourceType), PatternType: int8(acl.PatternType), ResourceName: acl.ResourceName,
		Principal: acl.Principal, Host: acl.Host, Operation: int8(acl.Operation), Permission: int8(acl.Permission),
	}
}

// listControllerErrors forwards the query to the active controller, which authorizes the client again.
func (a *API) listControllerErrors(c *Call, query adminapi.ClientErrorsQuery) (result adminapi.ClientErrors, err error) {
	if a.Quorum().LeaderID < 0 { // forwarding would block the connection until there is one
		return result, wire.Errorf(wire.NotController, "There is no active controller.")
	}

	query.Controller = false
	arguments, _ := json.Marshal(query) // it has only strings and booleans
	req := &wire.AdminRequest{Operation: adminapi.ClientErrorsOperation, Arguments: arguments}

	var resp wire.DocumentResponse
	serveLocally := func() error { return errBecameActive }
	switch err := a.callController(c, req, 0, &resp, serveLocally); {
	case errors.Is(err, errBecameActive):
		return a.listClientErrors(c, query)
	case err != nil:
		return result, err
	case resp.ErrorCode != wire.None:
		return result, resp.ErrorCode
	}

	err = json.Unmarshal(resp.Body, &result)
	return result, err
}
