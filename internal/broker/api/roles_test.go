package api

import (
	"regexp"
	"strconv"
	"testing"

	"github.com/brolga-io/brolga/internal/model/adminapi"
	"github.com/brolga-io/brolga/internal/model/auth"
	"github.com/brolga-io/brolga/internal/model/wire"
)

func aclFor(id int, principal, topic string, op auth.Operation, permission auth.Permission) *wire.AccessControlEntryRecord {
	r := allow(0, int8(auth.Topic), topic, op)
	r.Id, r.Principal, r.PermissionType = wire.UUID{1, byte(id), byte(id >> 8)}, principal, int8(permission)
	return r
}

func memberOf(groups ...string) auth.Principal {
	alice := auth.User("alice")
	alice.Groups, _ = auth.NewGroups(groups...)
	return alice
}

// clientAs returns a connection that has authenticated as a principal.
func (b *dataBroker) clientAs(p auth.Principal) *client {
	nc, err := b.srv.AttachAs(listenerName, p)
	if err != nil {
		b.t.Fatal(err)
	}
	b.t.Cleanup(func() { nc.Close() })
	return &client{t: b.t, c: nc}
}

func TestRoleChangesApplyToOpenSessions(t *testing.T) {
	b := newDataBroker(t)
	b.api.Authorizer = &auth.Authorizer{}
	b.topic("t", 1)
	b.apply(aclFor(1, "Role:team", "t", auth.All, auth.Allow), aclFor(2, "Role:banned", "t", auth.All, auth.Deny))
	c := b.clientAs(memberOf("sales"))
	var session wire.FetchResponse
	for epoch, step := range []struct {
		change wire.RoleMemberRecord
		want   wire.ErrorCode
	}{
		{wire.RoleMemberRecord{Role: "team", Member: "Group:sales"}, wire.None},
		{wire.RoleMemberRecord{Role: "banned", Member: "User:alice"}, wire.TopicAuthorizationFailed},
		{wire.RoleMemberRecord{Role: "banned", Member: "User:alice", Removed: true}, wire.None},
		{wire.RoleMemberRecord{Role: "team", Member: "Group:sales", Removed: true}, wire.TopicAuthorizationFailed},
	} {
		b.apply(&step.change)
		write := c.produce(12, produceTo("t", 0, 1, records("v"))).ErrorCode
		req := fetchFrom("t", 0, 0)
		req.SessionId, req.SessionEpoch = session.SessionId, int32(epoch)
		c.roundTrip(req, 12, &session)
		if read := session.Responses[0].Partitions[0].ErrorCode; write != step.want || read != step.want {
			t.Errorf("after %+v: write %v, read %v, want %v", step.change, write, read, step.want)
		}
	}
}

func TestWriteGrantsEndWithTheGroups(t *testing.T) {
	b := newDataBroker(t)
	b.apply(aclFor(1, "Group:sales", "*", auth.Write, auth.Allow))
	var grants writeGrants
	for _, group := range []string{"sales", "other"} { // as after a re-authentication
		for i := range 2 * maxWriteGrants {
			q := auth.Request{Principal: memberOf(group), Operation: auth.Write, Resource: auth.Topic, Name: strconv.Itoa(i)}
			v := grants.decide(&auth.Authorizer{}, b.now().ACLIndex(), &q)
			if v.Allowed != (group == "sales") || len(grants.allowed) > maxWriteGrants {
				t.Fatalf("%s: %+v with %d entries", group, v, len(grants.allowed))
			}
		}
	}
}

func TestForwardedRequestsKeepTheirGroups(t *testing.T) {
	n, b := newForwardingPair(t)
	var atController, atBroker auditBuffer
	n.api.Events, b.api.Events = atController.logger(), atBroker.logger()
	b.apply(aclFor(1, "Group:sales", "new", auth.Create, auth.Allow), aclFor(2, "Group:interns", "*", auth.Create, auth.Deny))
	n.image = b.now()
	n.api.Authorizer = &auth.Authorizer{Super: []auth.Principal{auth.Anonymous}}
	b.api.Authorizer = n.api.Authorizer
	create := func(want wire.ErrorCode, groups ...string) {
		t.Helper()
		var resp wire.CreateTopicsResponse
		b.clientAs(memberOf(groups...)).roundTrip(createRequest(), 7, &resp)
		if got := resp.Topics[0].ErrorCode; got != want {
			t.Errorf("%v: got %v, want %v", groups, got, want)
		}
	}

	create(wire.TopicAuthorizationFailed, "sales", "interns")
	create(wire.None, "sales")
	for _, events := range []string{atController.take(), atBroker.take()} {
		if !regexp.MustCompile(`"User:alice".*"CreateTopics","outcome":"Succeeded","resourceName":"new"`).MatchString(events) {
			t.Errorf("the change is missing from %s", events)
		}
	}
}

func TestExplainNamesTheRuleAndWhatCouldChangeIt(t *testing.T) {
	b := newDataBroker(t)
	b.api.Authorizer = &auth.Authorizer{Super: []auth.Principal{auth.Anonymous}}
	b.apply(aclFor(1, "Role:team", "t", auth.Read, auth.Allow), aclFor(2, "Group:interns", "*", auth.All, auth.Deny),
		&wire.RoleMemberRecord{Role: "team", Member: "Group:sales"})
	for groups, want := range map[string]string{
		``:                  `"allowed":false,"reason":"No ACL allows it.","conditional".*Role:team`,
		`"sales"`:           `"allowed":true.*member of Role:team through Group:sales.*"conditional".*Group:interns`,
		`"sales","interns"`: `"allowed":false.*DENY takes precedence.*member of Group:interns`,
	} {
		var resp wire.DocumentResponse
		question := `{"principal":"User:alice","operation":3,"resourceType":2,"resourceName":"t","groups":[` + groups + `]}`
		b.client().roundTrip(&wire.AdminRequest{Operation: adminapi.ExplainOperation, Arguments: []byte(question)}, 0, &resp)
		if !regexp.MustCompile(want).Match(resp.Body) {
			t.Errorf("%s: got %v %s", groups, resp.ErrorCode, resp.Body)
		}
	}
}
