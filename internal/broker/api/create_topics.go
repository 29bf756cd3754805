package api

import "github.com/brolga-io/brolga/internal/model/wire"

// CreateTopics (key 19), versions 2–7.
//
//	v4: -1 partitions and replication factor mean the broker's defaults (KIP-464)
//	v5: the response has partitions, replication factor and configs (KIP-525)
//	v7: the response has the topic id
//
// The logic is in controller/topics_create.go.
func (a *API) createTopics(c *Call, req *wire.CreateTopicsRequest) *wire.CreateTopicsResponse {
	resp, err := a.controller(c).CreateTopics(c.caller(a), req)
	if err == nil {
		a.AwaitMetadata()
		return resp
	}

	resp = &wire.CreateTopicsResponse{}
	resp.SetDefaults()
	code, message := controllerError(err)
	for i := range req.Topics {
		resp.Topics = append(resp.Topics, notCreated(req.Topics[i].Name, code, message))
	}
	return resp
}

// createTopicsOrPostpone authorizes and serves a request, unless it is forwarded and would wait for a new cluster's brokers. The broker
// then sends it again. It has few connections to the controller, and waiting requests would keep them from all others.
func (a *API) createTopicsOrPostpone(c *Call, req *wire.CreateTopicsRequest) *wire.CreateTopicsResponse {
	if c.forwarded != nil && a.Controller.AwaitsBrokers(req) {
		c.postponed = true
		return nil
	}
	return authorized(authorizeCreateTopics, (*API).createTopics)(a, c, req)
}

// notCreated returns the error entry for a topic that was not created.
func notCreated(name string, code wire.ErrorCode, message *string) (row wire.CreateTopicsResponseCreatableTopicResult) {
	row.SetDefaults()
	row.Name = name
	row.ErrorCode, row.ErrorMessage = code, message
	return row
}
