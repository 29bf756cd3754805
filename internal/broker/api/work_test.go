package api

import (
	"runtime"
	"strings"
	"testing"
	"time"

	"github.com/brolga-io/brolga/internal/broker/server"
	"github.com/brolga-io/brolga/internal/model/quota"
	"github.com/brolga-io/brolga/internal/model/wire"
)

func TestEveryAPIIsChargedItsWork(t *testing.T) {
	const work = 2 * time.Millisecond
	b := newDataBroker(t)
	b.enableQuotas()
	b.setQuota(quota.Request, 1e6)
	c := b.client()
	for key, r := range b.api.rows {
		api, _ := wire.LookupAPI(key)
		if r.serve == nil || wire.NewRequest(key) == nil || !api.Listeners.Has(wire.BrokerListener) || strings.HasPrefix(api.Name, "Sasl") {
			continue
		}
		charged := make(chan time.Duration, 1)
		r.servedBy = servedLocally
		r.serve = func(a *API, c *Call, _ *wire.Reader, out *server.Response) error {
			runtime.LockOSThread()
			defer runtime.UnlockOSThread()
			for end := threadTime() + work; threadTime() < end; {
				continue
			}
			if key == wire.APIKeyOffsetCommit {
				<-time.After(50 * work) // for replication
			}
			a.throttleTimeMs(c)
			charged <- c.quotas.charged
			out.B = wire.NewResponse(key).Append(out.B, c.Version)
			return nil
		}
		c.roundTrip(wire.NewRequest(key), r.max, wire.NewResponse(key))
		got := <-charged
		if got < work*9/10 {
			t.Errorf("%s is charged %v for %v of work, want at least %v", api.Name, got, work, work*9/10)
		}
		if key == wire.APIKeyOffsetCommit && got > 25*work {
			t.Errorf("%s is charged %v, want at most %v because waiting is free", api.Name, got, 25*work)
		}
	}
}
