package api

import (
	"github.com/brolga-io/brolga/internal/controller"
	"github.com/brolga-io/brolga/internal/wire"
)

// autoCreate creates the missing topics of a Metadata request with a single decision. The
// response has the new topics, or the reason why one could not be created.
//
// Kafka first returns UNKNOWN_TOPIC_OR_PARTITION and creates the topic some 50 ms later, and
// some clients depend on that pause. With a shorter one, a group of kafka-go that got
// "unknown" and then finds the topic never reads it, and kafka-go's writer fails. Returning
// the new topic at once avoids that.
func (a *API) autoCreate(c *Call, req *wire.MetadataRequest, rows []wire.MetadataResponseTopic, missing []int) {
	create := a.autoRequest()
	for _, i := range missing {
		create.Topics = append(create.Topics, controller.AutoTopic(*rows[i].Name, a.Config().Static))
	}
	resp, err := a.createNeeded(c, create)
	if err != nil {
		return // the client retries, and then so do we
	}
	refused := make(map[string]wire.ErrorCode)
	for i := range resp.Topics {
		switch code := resp.Topics[i].ErrorCode; code {
		case wire.InvalidReplicationFactor, wire.InvalidTopicException:
			a.log.Info("A topic that a client asked for was not created", "topic", resp.Topics[i].Name, "client", c.ClientID(),
				"err", refusalText(code, resp.Topics[i].ErrorMessage))
			refused[resp.Topics[i].Name] = code
		}
	}
	c.Image = a.Image()
	for _, i := range missing {
		name := *rows[i].Name
		if t := c.Image.TopicByName(name); t != nil {
			rows[i] = a.metadataTopic(c, t, req)
		} else if code, ok := refused[name]; ok {
			rows[i].ErrorCode = code
		}
	}
}

// createTopicsVersion is the version for the broker's own requests.
const createTopicsVersion = 7

// createNeeded asks the active controller to create topics that this broker needs.
func (a *API) createNeeded(c *Call, req *wire.CreateTopicsRequest) (*wire.CreateTopicsResponse, error) {
	resp := new(wire.CreateTopicsResponse)
	c.ownName = a.Authorizer != nil // its client need not have the right to create such a topic
	defer func() { c.ownName = false }()
	err := a.askController(c, req, createTopicsVersion, resp, func() (err error) {
		resp, err = a.Controller.CreateTopics(c.caller(a), req)
		return err
	})
	if err != nil {
		return nil, err
	}
	a.AwaitMetadata()
	return resp, nil
}

// autoRequest returns an empty request for topics that the broker needs.
func (a *API) autoRequest() *wire.CreateTopicsRequest {
	req := &wire.CreateTopicsRequest{}
	req.SetDefaults()
	req.TimeoutMs = int32(a.Config().Static.Int("request.timeout.ms"))
	return req
}
