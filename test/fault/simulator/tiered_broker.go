package simulator

import (
	"bytes"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"time"

	"github.com/brolga-io/brolga/internal/base/sched"
	"github.com/brolga-io/brolga/internal/broker/controller"
	"github.com/brolga-io/brolga/internal/broker/replica"
	"github.com/brolga-io/brolga/internal/broker/tiering"
	"github.com/brolga-io/brolga/internal/model/config"
	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/metrics"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// gcInterval is storage.gc.interval.ms. It is short enough for slow uploads to be fenced.
const gcInterval = 600 * time.Millisecond

// buildTiering creates a process's tiering manager and connects the replicas to it, as package node does.
func (p *process) buildTiering(o *replica.Options) {
	t := p.w.tier
	if t == nil {
		return
	}
	registry := metrics.New(time.Now)
	t.registries = append(t.registries, registry)
	var seed [32]byte
	id := p.newUUID()
	copy(seed[:], id[:])
	p.tiering = tiering.New(tiering.Options{
		BrokerID: p.node.id, BrokerEpoch: func() int64 { return p.registrar.epoch }, Store: t.client(p, t.bucketOf(p.node)),
		Settings: p.topicSettings,
		Find: func(image *metadata.Image, topicID wire.UUID, number int32) (*replica.Partition, error) {
			return p.replicas.FindByID(image, topicID, number)
		},
		Config: func() tiering.Config {
			c := tiering.ConfigOf(&config.Effective{Static: p.static})
			c.CacheBytes = t.params.cacheBytes
			return c
		},
		OpenSource: p.openSource, ChangeStorage: p.changeStorage,
		Controller: storageController{p}, Metrics: registry, Log: p.traceLog(), Sched: p.skewedScheduler(),
		Rand: rand.NewChaCha8(seed), SegmentBytes: t.params.objectBytes,
	})
	p.tiering.Connect(o)
	startAtEnd := p.rng.IntN(3) == 0
	o.Sched, o.Metrics, o.Log = p.runtime.Scheduler, &registry.Topics, p.traceLog()
	o.RemoteConfig = func() replica.RemoteConfig { return replica.RemoteConfig{StartAtRemoteEnd: startAtEnd} }
}

// traceLog returns a logger that writes to the trace, if there is one.
func (p *process) traceLog() *slog.Logger {
	if p.w.sink == nil {
		return nil
	}
	return slog.New(slog.NewTextHandler(traceWriter{p}, &slog.HandlerOptions{ReplaceAttr: func(_ []string, a slog.Attr) slog.Attr {
		if a.Key == slog.TimeKey {
			return slog.Attr{}
		}
		return a
	}}))
}

type traceWriter struct{ p *process }

func (t traceWriter) Write(line []byte) (int, error) {
	t.p.w.sink(fmt.Sprintf("%12v node %d: %s", t.p.w.now(), t.p.node.id, bytes.TrimSpace(line)))
	return len(line), nil
}

// skewedClock is a clock whose wall time may jump.
type skewedClock struct{ clock }

func (p *process) skewedScheduler() sched.Scheduler {
	return sched.Scheduler{Clock: skewedClock{clock{p}}, Stepper: stepper{p}}
}

// WallMs implements sched.WallClock.
func (c skewedClock) WallMs() int64 { return c.p.wallMs() }

// storageController implements tiering.Controller. As in a node, its calls block.
type storageController struct{ p *process }

// UpdateRemoteLogs implements tiering.Controller.
func (s storageController) UpdateRemoteLogs(req *wire.UpdateRemoteLogsRequest) (*wire.UpdateRemoteLogsResponse, error) {
	s.p.w.tier.proposed(s.p, req)
	return awaitController(s.p, "UpdateRemoteLogs", req, (*controller.Controller).UpdateRemoteLogs)
}

// UpdateStorage implements tiering.Controller.
func (s storageController) UpdateStorage(req *wire.UpdateStorageRequest) (*wire.UpdateStorageResponse, error) {
	return awaitController(s.p, "UpdateStorage", req, (*controller.Controller).UpdateStorage)
}

// awaitController sends a request to the active controller from a coroutine, and waits for the response.
func awaitController[Q, R any](p *process, what string, req Q, handle func(*controller.Controller, controller.Caller, Q) (R, error)) (
	resp R, err error,
) {
	done := false
	p.callController(what, func(c *controller.Controller, caller controller.Caller) (any, error) {
		return handle(c, caller, req)
	}, func(response any, failure error) {
		resp, _ = response.(R)
		err, done = failure, true
	})
	stepper{p}.Park(func() bool { return done })
	return resp, err
}
