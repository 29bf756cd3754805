package api

import (
	"testing"
	"testing/synctest"

	"github.com/brolga-io/brolga/internal/model/auth"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// allow returns the record of an ACL for unauthenticated clients.
func allow(id byte, kind int8, name string, op auth.Operation) *wire.AccessControlEntryRecord {
	return &wire.AccessControlEntryRecord{
		Id: wire.UUID{id}, ResourceType: kind, ResourceName: name, PatternType: int8(auth.Literal), Principal: auth.Anonymous.String(), Host: "*",
		Operation: int8(op), PermissionType: int8(auth.Allow),
	}
}

// TestRevokedACLsApplyToOpenSessions verifies that removing ACLs affects a producer and a fetch session on an existing
// connection.
func TestRevokedACLsApplyToOpenSessions(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := newDataBroker(t)
		b.api.Authorizer = &auth.Authorizer{}
		b.topic("t", 1)
		// Reuse one run for every request, which a pool does only by chance.
		run := &produceRun{api: b.api}
		b.api.runs.New = func() any { return run }
		c := b.client()
		var session wire.FetchResponse
		for _, want := range []wire.ErrorCode{wire.None, wire.TopicAuthorizationFailed} {
			if want == wire.None {
				b.apply(allow(1, 2, "t", auth.Write), allow(2, 2, "t", auth.Read))
			} else {
				b.apply(&wire.RemoveAccessControlEntryRecord{Id: wire.UUID{1}}, &wire.RemoveAccessControlEntryRecord{Id: wire.UUID{2}})
			}
			for range 2 {
				if got := c.produce(12, produceTo("t", 0, 1, records("v"))).ErrorCode; got != want {
					t.Errorf("write: %s, want %s", got.Name(), want.Name())
				}
			}
			req := fetchFrom("t", 0, 0)
			req.SessionId, req.SessionEpoch, req.MaxWaitMs = session.SessionId, 0, 10
			if want != wire.None {
				req.SessionEpoch, req.Topics = 1, nil
			}
			c.roundTrip(req, 12, &session)
			if session.SessionId == 0 {
				t.Fatalf("the read that expects %s has no session: %+v", want.Name(), session)
			}
			requireEqual(t, len(session.Responses), 1, "topics in the read that expects %s", want.Name())
			requireEqual(t, session.Responses[0].Partitions[0].ErrorCode, want, "partition error")
		}
	})
}

// TestFollowerFetchRequiresBrokerIdentity verifies that a client cannot fetch as a follower and advance the high watermark
// (CVE-2018-1288).
func TestFollowerFetchRequiresBrokerIdentity(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := newDataBroker(t)
		b.api.Authorizer = &auth.Authorizer{}
		b.topicOf("t", partitionRecord("t", 0, 1, 1, 2))
		b.apply(allow(1, 2, "t", auth.All))
		c := b.client()
		if got := c.produce(12, produceTo("t", 0, 1, records("v"))).ErrorCode; got != wire.None {
			t.Fatal(got.Name())
		}
		for _, allowed := range []bool{false, true} {
			want, watermark := wire.ClusterAuthorizationFailed, int64(0)
			if allowed {
				b.apply(allow(2, int8(auth.Cluster), auth.ClusterName, auth.ClusterAction))
				want, watermark = wire.None, 1
			}
			var resp wire.FetchResponse
			if c.roundTrip(followerFetch(0, 0, "t", 1, 0, 0), 17, &resp); resp.ErrorCode != want {
				t.Errorf("allowed %v: %s", allowed, resp.ErrorCode.Name())
			}
			if hw := b.partition("t", 0).HighWatermark(); hw != watermark {
				t.Errorf("allowed %v: the high watermark is %d", allowed, hw)
			}
		}
	})
}

// TestForwardedRequestIsAuthorizedAsItsClient verifies that a forwarded request is authorized for the client, not for
// the forwarding broker, which is a super user.
func TestForwardedRequestIsAuthorizedAsItsClient(t *testing.T) {
	n := newControllerNode(t)
	n.api.Authorizer = &auth.Authorizer{Super: []auth.Principal{auth.Anonymous}}
	n.lead()
	c := n.client()
	n.join(c, 1)
	id := "tool"
	h := wire.RequestHeader{APIKey: wire.APIKeyCreateTopics, APIVersion: 7, CorrelationID: 77, ClientID: &id}
	for _, tc := range []struct {
		principal auth.Principal
		want      wire.ErrorCode
	}{{auth.User("alice"), wire.TopicAuthorizationFailed}, {auth.Anonymous, wire.None}} {
		var resp wire.EnvelopeResponse
		c.roundTrip(&wire.EnvelopeRequest{
			RequestData: createRequest().Append(h.Append(nil), 7), RequestPrincipal: appendPrincipal(nil, tc.principal, 1),
			ClientHostAddress: []byte{10, 0, 0, 1},
		}, 0, &resp)
		r := wire.NewReader(resp.ResponseData)
		var created wire.CreateTopicsResponse
		if _, err := wire.DecodeResponseHeader(r, wire.APIKeyCreateTopics, 7); err != nil || resp.ErrorCode != wire.None {
			t.Fatalf("%s: %v, %+v", tc.principal, err, resp)
		}
		if created.Decode(r, 7); len(created.Topics) != 1 || created.Topics[0].ErrorCode != tc.want {
			t.Errorf("%s: %+v, want %s", tc.principal, created.Topics, tc.want.Name())
		}
	}
}
