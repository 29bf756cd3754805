package console

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"strings"
	"time"

	"github.com/brolga-io/brolga/internal/client/failure"
	"github.com/brolga-io/brolga/internal/model/health"
	"github.com/brolga-io/brolga/internal/service/console/spec"
)

// outageGrace is how long a request may wait during an outage. It outlasts a controller failover and the first health probe.
const outageGrace = 7500 * time.Millisecond

// serveUnlessOutage finds the cluster in the path and calls the route's handler. If that waits or fails while something that it
// depends on is down, the error names the cause.
func (c *call) serveUnlessOutage() error {
	// The context is replaced first, because findCluster may start goroutines that use it.
	ctx, cancel := context.WithCancelCause(c.Context)
	defer cancel(nil)
	c.Context = ctx

	if !strings.Contains(c.route.Path, "{cluster}") {
		return c.route.serve(c)
	}

	err := c.selectCluster(c.pathValue("cluster"))
	if err != nil {
		return err
	}
	if err := c.requireWritableCluster(); err != nil {
		return err
	}

	cluster := c.cluster
	if c.route.Form == spec.SSE { // event streams report the cluster's health themselves
		return c.route.serve(c)
	}

	needs := []health.Name{health.NoQuorum}
	if c.route.Tag == backupsTag {
		needs = append(needs, health.StorageUnavailable)
	}
	watchdog := time.AfterFunc(outageGrace, func() {
		if f := cluster.AwaitOutage(ctx, needs...); f != nil {
			cancel(c.outageError(f))
		}
	})
	defer watchdog.Stop()

	err = c.withOutage(c.route.serve(c))
	if err == nil || ctx.Err() != nil {
		return err
	}
	if id, notOne := c.brokerID(); notOne == nil {
		err = failure.ExplainFrom(fmt.Sprint("Broker ", id), err)
	}
	return cluster.nameOutage(ctx, err)
}

// nameOutage adds the cluster's outage, if any, to an error that it may have caused.
func (k *cluster) nameOutage(ctx context.Context, err error) error {
	if f, _ := failure.Explain(err); f.Status >= http.StatusBadGateway {
		k.AwaitProbe(ctx)
		if outage := k.Health().Outage(health.NoQuorum, health.StorageUnavailable); outage != nil {
			named := *f
			named.Message, named.Hint = f.Message+" "+outage.Title()+". "+outage.Cause, outage.Remedy
			return &named
		}
	}
	return err
}

// withOutage replaces the error of a request that serveUnlessOutage has canceled.
func (c *call) withOutage(err error) error {
	if outage, ok := errors.AsType[*failure.Error](context.Cause(c.Context)); ok && err != nil {
		return outage
	}
	return err
}

// outageError returns the error for a request that was canceled because of an outage.
func (c *call) outageError(f *health.Finding) error {
	message := f.Title() + ". " + f.Cause
	if c.route.Changes && !c.DryRun {
		message += " The change may still take effect, completely or in part."
	}
	return &failure.Error{Status: http.StatusServiceUnavailable, Code: failure.CodeOffline, Message: message, Hint: f.Remedy}
}
