package api

import (
	"time"

	"github.com/brolga-io/brolga/internal/broker/api/flow"
	"github.com/brolga-io/brolga/internal/broker/replica"
	"github.com/brolga-io/brolga/internal/model/auth"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// Append is an in-process produce request with acks=all, for a batch that this broker has built and a partition that it leads.
func (a *API) Append(topic wire.UUID, partition int32, batch []byte, timeout time.Duration) wire.ErrorCode {
	part, err := a.Replicas.FindByID(a.Image(), topic, partition)
	if err != nil {
		return errorCode(err)
	}

	var at replica.Staged
	nowMs := time.Now().UnixMilli()
	if err := part.Stage(batch, replica.StageOptions{NowMs: nowMs, AllAcks: true}, &at); err != nil {
		return errorCode(err)
	}
	if err := part.Commit(); err != nil {
		return errorCode(err)
	}
	traffic := replica.Traffic{Batches: 1, Records: at.LastOffset - at.BaseOffset + 1, Bytes: int64(len(batch))}
	part.RecordTraffic(traffic)

	// The data flow recognizes a share group's dead letters by the client ID of a node.
	var session flow.Session
	self := flow.Client{Principal: auth.Principal{Type: "Broker", Name: "local"}, ID: wire.NodeClientPrefix + "local"}
	session.Begin(a.flows, &self, time.Now())
	session.Counter(flow.Produce, topic).Add(traffic.Records, traffic.Bytes)

	results := make(markerResults, 1)
	part.Await(at.Required(), at.Epoch, results, 0, nowMs, nowMs+timeout.Milliseconds())
	select {
	case done := <-results:
		return done.code
	case <-time.After(timeout):
		return wire.RequestTimedOut
	}
}
