package connpool

import (
	"context"
	"reflect"
	"time"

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
	brokers := append(p.Client.DiscoveredBrokers(), p.Client.SeedBrokers()...)
	last := p.lastBroker.Load()
	if last != nil {
		brokers = append([]*kgo.Broker{last}, brokers...)
	}
	var failed error
	for _, b := range brokers {
		requestCtx, cancel := context.WithTimeout(ctx, anyBrokerTimeout)
		resp, err := b.Request(requestCtx, copyRequest(req))
		cancel()
		if err == nil {
			p.lastBroker.CompareAndSwap(last, b) // a probe may have chosen another broker in the meantime
			return resp, nil
		}
		if ctx.Err() != nil || failure.Unsupported(err) {
			return nil, err
		}
		failed = err
	}
	p.lastBroker.Store(nil)
	return nil, failed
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
