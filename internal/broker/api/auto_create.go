package api

import (
	"time"

	"github.com/brolga-io/brolga/internal/broker/controller"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// autoCreate creates the missing topics of a Metadata request in a single controller operation. The response has the
// new topics, or the reason why one could not be created. missing has their indexes in rows, which autoCreate updates.
//
// Kafka first returns UNKNOWN_TOPIC_OR_PARTITION and creates the topic some 50 ms later, and some clients depend on
// that pause. With a shorter pause, a kafka-go consumer group that first gets this error and then finds the topic never
// reads it, and kafka-go's writer fails. Returning the new topic immediately avoids that.
func (a *API) autoCreate(c *Call, req *wire.MetadataRequest, rows []wire.MetadataResponseTopic, missing []int) {
	create := a.autoRequest()
	static := c.Image.WithSharedConfigs(a.Config().Static)
	for _, i := range missing {
		name := *rows[i].Name
		if c.Image.ReservedByMirror(name) {
			a.log.Info("Failed to auto-create topic", "topic", name, "client", c.ClientID(),
				"err", "a mirror may copy a topic with this name; if the topic is new, create it with kafka-topics")
			rows[i].ErrorCode = wire.PolicyViolation // the response has no room for a message
			continue
		}
		create.Topics = append(create.Topics, controller.AutoTopic(name, static))
	}
	if len(create.Topics) == 0 {
		return
	}

	resp, err := a.createNeeded(c, create, true)
	if err != nil {
		return // the client's retry triggers another attempt
	}

	// After any other error, the row keeps UNKNOWN_TOPIC_OR_PARTITION, unless the topic exists now.
	rejected := make(map[string]wire.ErrorCode)
	for i := range resp.Topics {
		switch code := resp.Topics[i].ErrorCode; code {
		case wire.InvalidReplicationFactor, wire.InvalidTopicException:
			a.log.Info("Failed to auto-create topic", "topic", resp.Topics[i].Name, "client", c.ClientID(),
				"err", errorText(code, resp.Topics[i].ErrorMessage))
			rejected[resp.Topics[i].Name] = code
		}
	}

	c.Image = a.Image()
	for _, i := range missing {
		name := *rows[i].Name
		if t := c.Image.TopicByName(name); t != nil {
			rows[i] = a.metadataTopic(c, t, req)
		} else if code, ok := rejected[name]; ok {
			rows[i].ErrorCode = code
		}
	}
}

// createTopicsVersion is the version for the broker's own requests.
const createTopicsVersion = 7

const (
	// creationWait limits how long a request waits for the topics that it creates as a side effect, because the client's later
	// requests wait behind it.
	creationWait = 2 * time.Second
	// maxLateCreations is the number of creations without a waiting request at which no more are started.
	maxLateCreations = 16
)

// createNeeded creates the topics that a request needs, on behalf of this broker or of the client. If the controller is slow to respond,
// it returns RequestTimedOut, and the creation continues in the background.
func (a *API) createNeeded(c *Call, req *wire.CreateTopicsRequest, asBroker bool) (*wire.CreateTopicsResponse, error) {
	defer c.addRemoteTime(time.Now())

	// Creations that are stuck at an earlier controller say nothing about the current one.
	lateCreations := &a.lateCreations[int(max(c.Image.Epoch(), 0))%len(a.lateCreations)]
	wait := creationWait
	switch late := lateCreations.Load(); {
	case late >= maxLateCreations:
		return nil, wire.RequestTimedOut
	case late > 0 || !a.Replicas.Alive(): // the controller is slow or unreachable, so waiting would only delay the client
		wait = 0
	}

	// The creation may outlive the call, which is pooled.
	detached := c.detach()
	detached.asBroker = asBroker && a.Authorizer != nil // the client may lack permission to create the topic
	resp, done := new(wire.CreateTopicsResponse), make(chan error, 1)
	go func() {
		err := a.callController(detached, req, createTopicsVersion, resp, func() (err error) {
			resp, err = a.Controller.CreateTopics(detached.caller(a), req)
			return err
		})
		if err == nil {
			a.auditChange(detached, req, resp)
		}
		done <- err
	}()

	select {
	case err := <-done:
		if err == nil {
			a.AwaitMetadata()
		}
		return resp, err
	case <-time.After(wait):
		lateCreations.Add(1)
		go func() {
			<-done //nolint:errcheck // the client's retry triggers another attempt
			lateCreations.Add(-1)
		}()
		return nil, wire.RequestTimedOut
	}
}

// autoRequest returns an empty CreateTopics request for automatic topic creation.
func (a *API) autoRequest() *wire.CreateTopicsRequest {
	req := &wire.CreateTopicsRequest{}
	req.SetDefaults()
	req.TimeoutMs = int32(a.Config().Static.Int("request.timeout.ms"))
	return req
}
