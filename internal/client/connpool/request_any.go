package connpool

import (
	"cmp"
	"context"
	"errors"
	"net"
	"reflect"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brolga-io/brolga/internal/client/failure"
)

// anyBrokerTimeout is how long RequestAny waits before trying the next broker, so that an unresponsive broker causes
// only a short delay.
const anyBrokerTimeout = 1500 * time.Millisecond

// RequestAny sends a request that any broker can handle. It tries the brokers in turn, starting with the last one that
// responded.
func (p *Pool) RequestAny(ctx context.Context, req kmsg.Request) (kmsg.Response, error) {
	discovered, last := p.Client.DiscoveredBrokers(), p.lastBroker.Load()
	if len(discovered) == 0 && last == nil {
		return p.requestSeeds(ctx, req)
	}

	brokers := append(discovered, p.Client.SeedBrokers()...)
	if last != nil {
		brokers = append([]*kgo.Broker{last}, brokers...)
	}

	var lastErr error
	for _, broker := range brokers {
		requestCtx, cancel := context.WithTimeout(ctx, anyBrokerTimeout)
		resp, err := broker.Request(requestCtx, copyRequest(req))
		cancel()
		if err == nil {
			p.lastBroker.CompareAndSwap(last, broker) // a probe may have chosen another broker in the meantime
			return resp, nil
		}
		if ctx.Err() != nil || failure.Unsupported(err) {
			return nil, err
		}
		lastErr = err
	}

	p.lastBroker.Store(nil)
	return nil, lastErr
}

// requestSeeds also tries the bootstrap servers in turn, but keeps waiting for the earlier ones, because logging in to a distant cluster
// takes longer than anyBrokerTimeout.
func (p *Pool) requestSeeds(ctx context.Context, req kmsg.Request) (_ kmsg.Response, lastErr error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()

	type result struct {
		from *kgo.Broker
		resp kmsg.Response
		err  error
	}

	seeds := p.Client.SeedBrokers()
	results := make(chan result, len(seeds))
	// The next seed is tried whenever an attempt fails or anyBrokerTimeout passes.
	for next, failures := 0, 0; failures < len(seeds); next++ {
		if next < len(seeds) {
			go func(b *kgo.Broker, req kmsg.Request) {
				resp, err := b.Request(ctx, req)
				results <- result{b, resp, err}
			}(seeds[next], copyRequest(req))
		}

		select {
		case <-time.After(anyBrokerTimeout):
		case r := <-results:
			if r.err == nil {
				p.lastBroker.CompareAndSwap(nil, r.from)
			}
			if r.err == nil || failure.Unsupported(r.err) || errors.Is(r.err, kerr.SaslAuthenticationFailed) {
				return r.resp, r.err
			}
			lastErr = r.err
			failures++
		}
	}
	return nil, lastErr
}

// Prefer makes RequestAny start with a broker.
func (p *Pool) Prefer(id int32) { p.lastBroker.Store(p.Client.Broker(int(id))) }

// copyRequest returns a shallow copy of req. The client sets a request's version for each broker, and may still be encoding
// the request of an attempt that has timed out.
func copyRequest(req kmsg.Request) kmsg.Request {
	c := reflect.New(reflect.TypeOf(req).Elem())
	c.Elem().Set(reflect.ValueOf(req).Elem())
	return c.Interface().(kmsg.Request)
}

// Optional sends the requests that hosted clusters reject, such as DescribeLogDirs, DescribeQuorum, and DescribeConfigs for a broker.
type Optional func(context.Context, kmsg.Request) (kmsg.Response, error)

// Request returns failure.ErrWithheld if the broker rejects the request, or if it twice closes the connection and then answers
// another request. Authorization errors stay in the response.
func (send Optional) Request(ctx context.Context, req kmsg.Request) (kmsg.Response, error) {
	for range 2 {
		resp, err := send(ctx, copyRequest(req))
		if !connectionClosed(err) {
			return resp, cmp.Or(err, checkWithheld(req, resp))
		}
		if _, pingErr := send(ctx, &kmsg.MetadataRequest{Topics: []kmsg.MetadataRequestTopic{}}); pingErr != nil {
			return nil, err
		}
	}
	return nil, failure.ErrWithheld
}

// RequestOptional is like Optional.Request for a request that is split among the brokers.
func (p *Pool) RequestOptional(ctx context.Context, req kmsg.Request) []kgo.ResponseShard {
	shards := p.Client.RequestSharded(ctx, req)
	for i, s := range shards {
		shards[i].Err = cmp.Or(s.Err, checkWithheld(s.Req, s.Resp))
		if connectionClosed(s.Err) {
			shards[i].Resp, shards[i].Err = Optional(p.Client.Broker(int(s.Meta.NodeID)).Request).Request(ctx, s.Req)
		}
	}
	return shards
}

// connectionClosed reports whether a request failed because its connection broke, rather than because it timed out.
func connectionClosed(err error) bool {
	var network net.Error
	timeout := errors.As(err, &network) && network.Timeout()
	return (kgo.IsRetryableBrokerErr(err) && !timeout) || errors.As(err, new(*kgo.ErrFirstReadEOF))
}

// checkWithheld returns failure.ErrWithheld for a response that is empty or has an error code that no outage causes.
func checkWithheld(req kmsg.Request, resp kmsg.Response) error {
	var code int16
	var empty bool
	switch r := resp.(type) {
	case *kmsg.DescribeLogDirsResponse:
		code = r.ErrorCode
		empty = len(r.Dirs) == 0 && req.(*kmsg.DescribeLogDirsRequest).Topics == nil
		if code == 0 && len(r.Dirs) > 0 {
			code = r.Dirs[0].ErrorCode // before version 3, only directories have error codes
			if code == kerr.ClusterAuthorizationFailed.Code {
				return failure.ErrWithheld
			}
		}
	case *kmsg.DescribeQuorumResponse:
		code = r.ErrorCode
		empty = len(r.Topics) == 0 || len(r.Topics[0].Partitions) == 0
		if code == 0 && !empty {
			code = r.Topics[0].Partitions[0].ErrorCode
		}
	case *kmsg.DescribeConfigsResponse:
		requested := req.(*kmsg.DescribeConfigsRequest).Resources[0]
		empty = len(r.Resources) == 0
		if !empty && requested.ResourceType == kmsg.ConfigResourceTypeBroker {
			code = r.Resources[0].ErrorCode
			empty = len(r.Resources[0].Configs) == 0 && requested.ResourceName != "" && len(requested.ConfigNames) == 0
		}
	}

	rejected := code == kerr.PolicyViolation.Code || code == kerr.InvalidRequest.Code || code == kerr.UnsupportedVersion.Code
	if rejected || (code == 0 && empty) {
		return failure.ErrWithheld
	}
	return nil
}
