package api

import (
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"github.com/brolga-io/brolga/internal/broker/controller"
	"github.com/brolga-io/brolga/internal/model/auth"
	"github.com/brolga-io/brolga/internal/model/config"
	"github.com/brolga-io/brolga/internal/model/wire"
)

func TestPrincipalRoundTrip(t *testing.T) {
	for _, principal := range []auth.Principal{
		auth.User("alice"), auth.User("CN=a:b,OU=c"), auth.User(""), {Type: "Group", Name: "é", Token: true},
	} {
		got, broker, err := parsePrincipal(appendPrincipal(nil, principal, 7))
		requireEqual(t, err, nil, "parsing %s", principal)
		expectEqual(t, got, principal, "principal")
		expectEqual(t, broker, 7, "broker of %s", principal)
	}
	kafkas := (&wire.DefaultPrincipalData{Type: "User", Name: "bob"}).Append([]byte{0, 0}, 0)
	got, broker, err := parsePrincipal(kafkas)
	requireEqual(t, err, nil, "parsing Kafka's form")
	expectEqual(t, got, auth.User("bob"), "principal in Kafka's form")
	expectEqual(t, broker, controller.NoBroker, "broker in Kafka's form")
	var back wire.DefaultPrincipalData
	var r wire.Reader
	r.Reset(appendPrincipal(nil, auth.User("alice"), 7)[2:])
	back.Decode(&r, 0)
	requireEqual(t, r.Err(), nil, "decoding as Kafka does")
	expectEqual(t, back.Name, "alice", "name that Kafka reads")
	expectEqual(t, r.Remaining(), 0, "bytes that Kafka leaves unread")
}

func FuzzParsePrincipal(f *testing.F) {
	f.Add(appendPrincipal(nil, auth.User("alice"), 3))
	f.Add([]byte{0, 0, 1, 1, 0, 1, 0xff, 0xff, 0xff, 0xff, 0x0f, 1})
	f.Fuzz(func(t *testing.T, b []byte) {
		principal, broker, err := parsePrincipal(b)
		if err != nil {
			return
		}
		again, same, err := parsePrincipal(appendPrincipal(nil, principal, broker))
		requireEqual(t, err, nil, "parsing %q from broker %d again", principal, broker)
		requireEqual(t, same, broker, "broker of %q", principal)
		requireEqual(t, again, principal, "principal")
	})
}

// configure replaces the static configuration of the broker.
func (b *dataBroker) configure(settings ...string) {
	b.t.Helper()
	static, err := config.Load(config.Standalone(), settings)
	if err != nil {
		b.t.Fatal(err)
	}
	b.api.Config = func() config.Effective { return config.Effective{Static: static} }
}

func TestAutomaticTopicCreationUsesRequestTimeout(t *testing.T) {
	b := newDataBroker(t)
	b.configure("request.timeout.ms=7000")
	if got := b.api.autoRequest().TimeoutMs; got != 7000 {
		t.Errorf("TimeoutMs = %d, want 7000", got)
	}
}

// forwarding makes the broker forward requests with fn, as if it had no controller.
func (b *dataBroker) forwarding(fn func(*wire.EnvelopeRequest) (*wire.EnvelopeResponse, error)) {
	b.t.Helper()
	b.configure("request.timeout.ms=3000")
	b.api.Forward = fn
	b.api.AwaitMetadata = func() {}
}

func createRequest() *wire.CreateTopicsRequest {
	return &wire.CreateTopicsRequest{Topics: []wire.CreateTopicsRequestCreatableTopic{{Name: "new", NumPartitions: 1, ReplicationFactor: 1}}}
}

// TestRequestsAreForwarded verifies that the envelope contains the client's request and that the client receives the
// enclosed response.
func TestRequestsAreForwarded(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := newDataBroker(t)
		tries, awaited := 0, int64(0)
		b.api.AwaitOffset = func(endOffset int64) { awaited = endOffset }
		b.forwarding(func(e *wire.EnvelopeRequest) (*wire.EnvelopeResponse, error) {
			if tries++; tries < 4 {
				return nil, wire.NotController // an election is in progress
			}
			principal, broker, err := parsePrincipal(e.RequestPrincipal)
			expectEqual(t, err, nil, "parsing the principal")
			expectEqual(t, principal, auth.Anonymous, "principal")
			expectEqual(t, broker, 1, "forwarding broker")
			expectEqual(t, len(e.ClientHostAddress), 0, "length of the client's address") // a pipe has no address
			var r wire.Reader
			r.Reset(e.RequestData)
			var h wire.RequestHeader
			var req wire.CreateTopicsRequest
			if err := h.Decode(&r); err != nil {
				t.Error(err)
			}
			if req.Decode(&r, h.APIVersion); r.Err() != nil || req.Topics[0].Name != "new" {
				t.Errorf("%+v, %v", req, r.Err())
			}
			envelopeResp := wire.AppendResponseHeader(nil, h.APIKey, h.APIVersion, h.CorrelationID)
			resp := wire.CreateTopicsResponse{Topics: []wire.CreateTopicsResponseCreatableTopicResult{{Name: "made there", NumPartitions: 4}}}
			return &wire.EnvelopeResponse{ResponseData: appendOffset(resp.Append(envelopeResp, h.APIVersion), 4711)}, nil
		})
		var resp wire.CreateTopicsResponse
		b.client().roundTrip(createRequest(), 7, &resp)
		requireEqual(t, len(resp.Topics), 1, "topics")
		requireEqual(t, resp.Topics[0].Name, "made there", "topic name")
		requireEqual(t, resp.Topics[0].NumPartitions, 4, "partitions")
		requireEqual(t, tries, 4, "tries")
		requireEqual(t, awaited, 4711, "awaited offset")
	})
}

func TestForwardingErrors(t *testing.T) {
	for name, c := range map[string]struct {
		envelopeResp *wire.EnvelopeResponse
		err          error
		want         wire.ErrorCode
		after        time.Duration
	}{
		"no controller":    {nil, wire.NotController, wire.NotController, 3 * time.Second},
		"not it":           {&wire.EnvelopeResponse{ErrorCode: wire.NotController}, nil, wire.NotController, 3 * time.Second},
		"connection broke": {nil, errors.New("reset"), wire.RequestTimedOut, 0},
		"not allowed":      {&wire.EnvelopeResponse{ErrorCode: wire.ClusterAuthorizationFailed}, nil, wire.ClusterAuthorizationFailed, 0},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				b := newDataBroker(t)
				b.forwarding(func(*wire.EnvelopeRequest) (*wire.EnvelopeResponse, error) { return c.envelopeResp, c.err })
				begin := time.Now()
				var resp wire.CreateTopicsResponse
				b.client().roundTrip(createRequest(), 7, &resp)
				took := time.Since(begin)
				requireEqual(t, len(resp.Topics), 1, "topics")
				requireEqual(t, resp.Topics[0].ErrorCode, c.want, "error")
				if took < c.after || took > c.after+time.Second {
					t.Fatalf("took %v, want %v to %v", took, c.after, c.after+time.Second)
				}
			})
		})
	}
}

func appendPrincipal(dst []byte, principal auth.Principal, broker int32) []byte {
	return forwarded{principal: principal, broker: broker}.append(dst)
}

func parsePrincipal(b []byte) (auth.Principal, int32, error) {
	f, err := parseForwarded(b)
	return f.principal, f.broker, err
}
