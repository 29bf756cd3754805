package api

import (
	"time"

	"github.com/brolga-io/brolga/internal/broker/api/flow"
	"github.com/brolga-io/brolga/internal/broker/replica"
	"github.com/brolga-io/brolga/internal/broker/server"
	"github.com/brolga-io/brolga/internal/broker/share"
	"github.com/brolga-io/brolga/internal/model/adminapi"
	"github.com/brolga-io/brolga/internal/model/auth"
	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// flowClient returns the identity under which a client's traffic is counted.
func flowClient(conn *server.Conn, clientID *string) flow.Client {
	st := stateOf(conn)
	client := flow.Client{
		Principal: conn.Principal(), Host: conn.RemoteAddr().Addr().Unmap(), SoftwareName: st.softwareName, SoftwareVersion: st.softwareVersion,
	}
	if clientID != nil {
		client.ID = *clientID
	}
	return client
}

// beginFlow returns the session that counts the traffic of a request.
func (a *API) beginFlow(conn *server.Conn, clientID *string, now time.Time) *flow.Session {
	session, client := &stateOf(conn).flow, flowClient(conn, clientID)
	session.Begin(a.flows, &client, now)
	return session
}

// ObserveResults implements replica.FetchObserver. It counts a consumer's traffic.
func (f *fetchCall) ObserveResults(results []replica.FetchResult) {
	session := f.api.beginFlow(f.conn, stateOf(f.conn).clientID, time.Now())
	var topic *metadata.Topic
	for i := range results {
		result := &results[i]
		if result.Err != nil || result.Diverging || result.Preferred >= 0 { // the partition was not read
			continue
		}

		id, from, to := result.Range()
		if topic == nil || topic.ID != id {
			topic = f.image.TopicByID(id)
		}
		if topic == nil || topic.Partition(result.Part.Number) == nil { // newer than the request's image
			continue
		}

		session.Fetched(&flow.Read{
			Topic:       id,
			Partition:   result.Part.Number,
			Partitions:  topic.PartitionCount(),
			LeaderEpoch: topic.Partition(result.Part.Number).LeaderEpoch,
			Records:     to - from,
			Bytes:       int64(result.Bytes),
			NextOffset:  to,
		})
	}
}

// admitShareReader authorizes a topic of a share session, and lists the client as its consumer even if it receives no records.
func (a *API) admitShareReader(c *Call, topic string) bool {
	allowed := a.checkTopicAccess(c, auth.Read, topic)
	if t := c.Image.TopicByName(topic); allowed && t != nil {
		a.beginFlow(c.Conn, c.Header.ClientID, time.Now()).Counter(flow.ShareFetch, t.ID) // creating the counter lists the client
	}
	return allowed
}

// countShareFetch counts the records that a member of a share group has acquired.
func (a *API) countShareFetch(c *Call, fetched *share.Fetch) {
	session := a.beginFlow(c.Conn, c.Header.ClientID, time.Now())
	for i := range fetched.Parts {
		part := &fetched.Parts[i]
		if len(part.Acquired) == 0 {
			continue
		}

		var records int64
		for _, acquired := range part.Acquired {
			records += acquired.Last - acquired.First + 1
		}
		session.Counter(flow.ShareFetch, part.Topic).Add(records, int64(part.Records.Len()))
	}
}

// flowViewer returns the caller's permissions. Other users' clients need the two permissions that already reveal as much:
// DESCRIBE_CONFIGS shows their identities in client metrics, and DESCRIBE lists the groups, whose names client IDs often contain.
func (a *API) flowViewer(c *Call) *flow.Viewer {
	return &flow.Viewer{
		Client: flowClient(c.Conn, nil),
		AllUsers: a.isAllowed(c, auth.Describe, auth.Cluster, auth.ClusterName) &&
			a.isAllowed(c, auth.DescribeConfigs, auth.Cluster, auth.ClusterName),
		Topic: func(id wire.UUID) string {
			if t := c.Image.TopicByID(id); t != nil && a.isAllowed(c, auth.Describe, auth.Topic, t.Name) {
				return t.Name
			}
			return ""
		},
		End: func(id wire.UUID, number int32) (int64, int32) {
			state := c.Image.TopicByID(id).Partition(number)
			part, err := a.Replicas.FindByID(c.Image, id, number)
			if state == nil || err != nil {
				return -1, -1
			}
			return part.HighWatermark(), state.LeaderEpoch
		},
	}
}

func checkFlowQuery(search string, topics int) error {
	if len(search) > adminapi.MaxFlowSearchBytes || topics > adminapi.MaxFlowTopics {
		return wire.Errorf(wire.InvalidRequest, "The limits are %d topics and %d bytes of search text.",
			adminapi.MaxFlowTopics, adminapi.MaxFlowSearchBytes)
	}
	return nil
}

func (a *API) flowTopics(c *Call, q adminapi.FlowSearch) (adminapi.FlowTopics, error) {
	if err := checkFlowQuery(q.Search, 0); err != nil {
		return adminapi.FlowTopics{}, err
	}
	return a.flows.Topics(a.flowViewer(c), q, time.Now()), nil
}

func (a *API) flowClients(c *Call, q adminapi.FlowQuery) (adminapi.Flows, error) {
	if err := checkFlowQuery(q.Search, len(q.Topics)); err != nil {
		return adminapi.Flows{}, err
	}
	return a.flows.Clients(a.flowViewer(c), q, time.Now()), nil
}
