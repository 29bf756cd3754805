//go:build integration

package differential

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"maps"
	"net"
	"regexp"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/brolga-io/brolga/internal/base/sched/waittest"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// connection sends requests exactly as given.
type connection struct {
	net.Conn
	clientID string
}

func (c *connection) roundTrip(req wire.Request, version int16) (wire.Message, error) {
	header := wire.RequestHeader{APIKey: req.APIKey(), APIVersion: version, ClientID: &c.clientID}
	frame := req.Append(header.Append(make([]byte, 4)), version)
	binary.BigEndian.PutUint32(frame, uint32(len(frame)-4))
	if _, err := c.Write(frame); err != nil {
		return nil, err
	}
	if _, err := io.ReadFull(c, frame[:4]); err != nil {
		return nil, err
	}
	frame = make([]byte, binary.BigEndian.Uint32(frame))
	if _, err := io.ReadFull(c, frame); err != nil {
		return nil, err
	}
	r := wire.NewReader(frame)
	if _, err := wire.DecodeResponseHeader(r, req.APIKey(), version); err != nil {
		return nil, err
	}
	resp := wire.NewResponse(req.APIKey())
	resp.Decode(r, version)
	return resp, r.Err()
}

// side is the part of a session that belongs to one broker.
type side struct {
	*normalizer
	clients     *clients
	broker      *broker
	connections map[string]*connection
	known       map[string]*value // see addKnown
}

// connect returns the connection with the given name, and opens it if necessary. An empty user is the super user.
func (s *side) connect(name, user, clientID string) *connection {
	if c := s.connections[user+name]; c != nil {
		return c
	}
	address := s.broker.Address
	if user != "" {
		address = s.broker.saslAddress
	}
	conn, err := net.DialTimeout("tcp", address, time.Minute)
	check(err)
	c := &connection{conn, clientID}
	s.connections[user+name] = c
	if user != "" {
		must[*wire.SaslHandshakeResponse](c, &wire.SaslHandshakeRequest{Mechanism: "PLAIN"})
		must[*wire.SaslAuthenticateResponse](c, &wire.SaslAuthenticateRequest{AuthBytes: []byte("\x00" + user + "\x00" + password)})
	}
	return c
}

func (s *side) admin() *connection { return s.connect("admin", "", "admin") }

func (s *side) disconnect() {
	for _, c := range s.connections {
		c.Close()
	}
	clear(s.connections)
}

// check is for errors that show nothing about a broker's behavior. rapid reports the panic.
func check(err error) {
	if err != nil {
		panic(err)
	}
}

// must sends a request of the test itself, whose response is not compared.
func must[R wire.Message](c *connection, req wire.Request) R {
	check(c.SetDeadline(time.Now().Add(time.Minute)))
	_, latest := versionRange(req.APIKey())
	resp, err := c.roundTrip(req, latest)
	check(err)
	return resp.(R)
}

// poll waits for work that a broker does after it has responded.
func poll(limit time.Duration, what string, done func() bool) error {
	return waittest.Poll(context.Background(), limit, 2*time.Millisecond, func() error {
		if !done() {
			return errors.New("waiting for " + what)
		}
		return nil
	})
}

func mustFinish(what string, done func() bool) { check(poll(waittest.Timeout, what, done)) }

// exchange is a request that was sent to both brokers.
type exchange struct {
	number    int
	api       wire.API
	text      string
	calls     [2]*call
	responses [2]wire.Message // nil if the broker closed the connection
	done      [2]chan struct{}
}

// The indexes of the brokers.
const (
	kafka = iota
	brolga
)

// session runs one sequence. All its names have a prefix of their own, so that sequences can share the brokers.
type session struct {
	cluster    *cluster
	prefix     string
	sides      [2]*side
	user       string // the user whose permissions the sequence changes
	restricted bool   // requests are sent as that user
	oldClients bool   // requests have the versions of a client that predates KIP-890 and topic IDs
	// patience is the time after which a JoinGroup or SyncGroup that neither broker has answered counts as waiting for other members.
	patience time.Duration

	checking   bool // the requests read the resulting state, and appear in the transcript only if it differs
	requests   int
	waiting    []*exchange
	transcript strings.Builder
	unexpected []Mismatch
	diverged   bool
}

var sessions atomic.Int64

func (c *cluster) newSession(patience time.Duration) *session {
	s := &session{cluster: c, prefix: fmt.Sprintf("seq%d-", sessions.Add(1)), user: <-c.users, patience: patience}
	for i, b := range c.brokers {
		s.sides[i] = &side{newNormalizer(s.prefix), newClients(s.prefix, s.user), b, map[string]*connection{}, map[string]*value{}}
	}
	return s
}

func (s *session) ended() bool { return s.diverged || len(s.unexpected) > 0 }

// onBoth calls f for both brokers at once.
func (s *session) onBoth(f func(*side)) {
	var wg sync.WaitGroup
	var failures [2]any
	for i, side := range s.sides {
		wg.Go(func() {
			defer func() { failures[i] = recover() }()
			f(side)
		})
	}
	wg.Wait()
	if failures != [2]any{} {
		panic(fmt.Sprintf("Kafka: %v; brolga: %v\n%s", failures[kafka], failures[brolga], &s.transcript))
	}
}

// send builds a request for each broker, from the same choices and the IDs that the broker has generated, and compares the responses.
func (s *session) send(build builder, c choices) {
	if s.ended() {
		return
	}
	s.requests++
	e := &exchange{number: s.requests}
	user := ""
	if s.restricted {
		user = s.user
	}
	for i, side := range s.sides {
		call := newCall(s, side, c)
		call.request = build(call)
		e.calls[i] = call
		e.api, _ = wire.LookupAPI(call.request.APIKey())
		name := call.clientID
		if mayWait(e.api.Key) {
			name = fmt.Sprint(e.number)
		}
		conn := side.connect(name, user, call.clientID)
		e.done[i] = make(chan struct{})
		go e.run(i, conn)
	}
	e.text = s.describe(e, user)
	if !s.checking {
		fmt.Fprintf(&s.transcript, "%3d %s\n", e.number, abbreviate(e.text))
	}
	if mayWait(e.api.Key) && !e.answeredWithin(s.patience) {
		s.waiting = append(s.waiting, e)
	} else {
		s.finish(e)
	}
	if !s.ended() {
		s.onBoth(func(side *side) { side.settle(e.calls[kafka].request) })
	}
	s.waiting = slices.DeleteFunc(s.waiting, func(e *exchange) bool {
		answered := !s.ended() && e.answeredWithin(s.patience/20)
		if answered {
			s.finish(e)
		}
		return answered
	})
	if !mayWait(e.api.Key) && e.calls[kafka].followUp != nil {
		s.send(e.calls[kafka].followUp, choices{})
	}
	s.refreshGroups(e)
}

// refreshGroups sends a heartbeat to each group after a request that may have changed its partitions. Kafka notices such a change only
// at a heartbeat, and would combine it with the next change to the group, so that the epochs would differ from then on.
func (s *session) refreshGroups(e *exchange) {
	topicsChanged := false
	switch req := e.calls[kafka].request.(type) {
	case *wire.CreateTopicsRequest, *wire.DeleteTopicsRequest, *wire.CreatePartitionsRequest:
		topicsChanged = true
	case *wire.ShareGroupHeartbeatRequest:
		if req.SubscribedTopicNames == nil {
			return
		}
	case *wire.StreamsGroupHeartbeatRequest:
		if req.Topology == nil {
			return
		}
	default:
		return
	}
	builders := map[string]builder{consumer: consumerGroupHeartbeat, share: shareGroupHeartbeat, streams: streamsGroupHeartbeat}
	refreshed := map[string]bool{} // by group that may have members
	members := s.sides[kafka].clients.members
	for _, key := range slices.Sorted(maps.Keys(members)) {
		m := members[key]
		if !m.joined || refreshed[m.groupID] {
			continue
		}
		if m.epoch > 0 {
			ordinary := choices{actor: m.number, group: strings.TrimPrefix(m.groupID, s.prefix)}
			s.send(builders[m.kind], ordinary)
			if m.kind == share { // the first may only have initialized a new topic
				s.send(builders[m.kind], ordinary)
			}
		}
		refreshed[m.groupID] = m.epoch > 0 && !m.rejected
	}
	if topicsChanged && slices.Contains(slices.Collect(maps.Values(refreshed)), false) {
		s.transcript.WriteString("    The topics have changed without a heartbeat from every group.\n")
	}
}

func mayWait(key int16) bool { return key == wire.APIKeyJoinGroup || key == wire.APIKeySyncGroup }

// describe formats the request as Kafka has received it, without the fields that its version lacks.
func (s *session) describe(e *exchange, user string) string {
	call := e.calls[kafka]
	received := wire.NewRequest(e.api.Key)
	received.Decode(wire.NewReader(call.request.Append(nil, call.version)), call.version)
	text := fmt.Sprintf("%s v%d %s", e.api.Name, call.version, s.sides[kafka].message(received))
	if user != "" {
		text += " as " + user
	}
	if len(s.waiting) > 0 {
		text += " (members are waiting)"
	}
	for _, remark := range call.remarks {
		text += " (" + remark + ")"
	}
	return text
}

// run repeats a request while the broker is still completing a transaction, because the time that this takes is arbitrary.
func (e *exchange) run(i int, c *connection) {
	defer close(e.done[i])
	_ = c.SetDeadline(time.Time{}) // an error shows in the round trip
	_ = poll(5*time.Second, "the transaction to end", func() bool {
		resp, err := c.roundTrip(e.calls[i].request, e.calls[i].version)
		if err != nil {
			resp = nil
		}
		e.responses[i] = resp
		init, isInit := resp.(*wire.InitProducerIdResponse)
		return !isInit || init.ErrorCode != wire.ConcurrentTransactions
	})
}

func (e *exchange) answeredWithin(limit time.Duration) bool {
	select {
	case <-e.done[kafka]:
	case <-e.done[brolga]:
	case <-time.After(limit):
		return false
	}
	return true
}

// finish waits for both responses, lets the clients learn from them, and compares them.
func (s *session) finish(e *exchange) {
	limit := 20 * time.Second
	if mayWait(e.api.Key) {
		limit = 10 * s.patience
	}
	var values [2]*value
	for i, side := range s.sides {
		select {
		case <-e.done[i]:
			values[i] = side.receive(e.calls[i], e.responses[i])
		case <-time.After(limit):
			values[i] = &value{text: "no response"}
		}
	}
	history := s.transcript.String()
	s.cluster.coverage.addResponse(e.api, e.calls[kafka].version, values[kafka])
	mismatches := compare(e.api.Name, wire.None.Name(), values[kafka], values[brolga])
	for i := range mismatches {
		mismatches[i].Request = e.text
		mismatches[i].Response = values[kafka].String()
		mismatches[i].History = history
	}
	s.unexpected = s.unexplained(mismatches)
	if s.checking && len(s.unexpected) > 0 {
		fmt.Fprintf(&s.transcript, "%3d %s\n", e.number, e.text)
	}
	if !s.checking || len(s.unexpected) > 0 {
		fmt.Fprintf(&s.transcript, "%3d   → %s\n", e.number, abbreviate(values[kafka].String()))
	}
}

// unexplained returns the mismatches of one response that are not intended differences or their consequences.
func (s *session) unexplained(mismatches []Mismatch) (unexpected []Mismatch) {
	wholeResponse := false
	for _, m := range mismatches {
		name, extent := Explain(s.cluster.intended, m)
		if name == "" {
			unexpected = append(unexpected, m)
			continue
		}
		s.cluster.coverage.addDifference(name)
		s.diverged = s.diverged || extent == RestOfSequence
		wholeResponse = wholeResponse || extent != FieldOnly
	}
	if wholeResponse {
		return nil
	}
	return unexpected
}

func (s *side) receive(c *call, resp wire.Message) *value {
	if resp == nil {
		s.disconnect()
		return &value{text: "closed"}
	}
	if c.learn != nil {
		c.learn(resp)
	}
	s.client = c.clientID
	if join, ok := c.request.(*wire.JoinGroupRequest); ok && join.GroupInstanceId != nil && c.version >= 5 {
		s.client = *join.GroupInstanceId
	}
	v := s.message(resp)
	s.addKnown(c, v)
	return v
}

// sentOnChange are the fields of heartbeat responses that are null if the member should keep their last value.
var sentOnChange = []string{"Assignment", "ActiveTasks", "StandbyTasks", "PartitionsByUserEndpoint"}

// addKnown adds the last values of those fields, so that they are compared even if one broker repeats them more often.
func (s *side) addKnown(c *call, v *value) {
	if v.children[".HeartbeatIntervalMs"] == nil || v.children[".ErrorCode"].text != wire.None.Name() {
		return
	}
	for _, field := range sentOnChange {
		key := stateKey(c.member.groupID, c.member.name, field)
		if sent := v.children["."+field]; sent != nil && sent.text != "null" {
			s.known[key] = sent
		} else if c.joins {
			delete(s.known, key)
		}
		if s.known[key] != nil {
			v.children[".Known"+field] = s.known[key]
		}
	}
}

func abbreviate(text string) string {
	const limit = 600
	if len(text) > limit {
		return text[:limit] + "…"
	}
	return text
}

var listKey = regexp.MustCompile(`\[[^]]*]`)

// signature identifies the first unexpected mismatch, without the names in it.
func (s *session) signature() string {
	if len(s.unexpected) == 0 {
		return ""
	}
	return listKey.ReplaceAllString(s.unexpected[0].Field, "")
}

func (s *session) report() string {
	var b strings.Builder
	b.WriteString(s.transcript.String())
	for _, m := range s.unexpected {
		fmt.Fprintf(&b, "%s\n    Kafka:  %s\n    brolga: %s\n", m.Field, abbreviate(m.Kafka), abbreviate(m.Brolga))
	}
	return b.String()
}

// settle waits for the work that a broker may do after its response to a request.
func (s *side) settle(req wire.Request) {
	switch req.APIKey() {
	case wire.APIKeyShareFetch, wire.APIKeyShareAcknowledge:
		if closesShareSession(req) {
			s.awaitMetadata() // no request shows when Kafka has released the session's records, but this takes longer
		}
	case wire.APIKeyCreateTopics, wire.APIKeyDeleteTopics, wire.APIKeyCreatePartitions, wire.APIKeyMetadata:
		s.awaitMetadata()
		s.learnTopics()
	case wire.APIKeyAlterConfigs, wire.APIKeyIncrementalAlterConfigs, wire.APIKeyCreateAcls, wire.APIKeyDeleteAcls,
		wire.APIKeyAlterClientQuotas:
		s.awaitMetadata()
	case wire.APIKeyEndTxn, wire.APIKeyInitProducerId:
		s.awaitMarkers()
	case wire.APIKeyStreamsGroupHeartbeat:
		s.awaitMetadata() // for internal topics
		s.learnTopics()
	case wire.APIKeyShareGroupHeartbeat:
		s.awaitSharePartitions()
	}
}

// awaitMetadata changes a quota and waits until the broker shows it. Kafka shows metadata before it has acted on it, so only a second
// change proves that it has acted on everything before the first.
func (s *side) awaitMetadata() {
	user := s.prefix + "barrier"
	entity := []wire.AlterClientQuotasRequestEntityData{{EntityType: "user", EntityName: &user}}
	filter := []wire.DescribeClientQuotasRequestComponentData{{EntityType: "user", Match: &user}}
	for _, remove := range []bool{false, true} {
		change := []wire.AlterClientQuotasRequestOpData{{Key: "producer_byte_rate", Value: 1, Remove: remove}}
		entries := []wire.AlterClientQuotasRequestEntryData{{Entity: entity, Ops: change}}
		must[*wire.AlterClientQuotasResponse](s.admin(), &wire.AlterClientQuotasRequest{Entries: entries})
		mustFinish("metadata", func() bool {
			resp := must[*wire.DescribeClientQuotasResponse](s.admin(), &wire.DescribeClientQuotasRequest{Components: filter})
			return remove == (len(resp.Entries) == 0)
		})
	}
}

// learnTopics finds the IDs of the sequence's topics, which older versions of the responses omit.
func (s *side) learnTopics() {
	var topics []wire.MetadataRequestTopic
	for _, name := range allTopics {
		topics = append(topics, wire.MetadataRequestTopic{Name: new(s.prefix + name)})
	}
	for _, topic := range must[*wire.MetadataResponse](s.admin(), &wire.MetadataRequest{Topics: topics}).Topics {
		if !topic.TopicId.IsZero() {
			s.clients.topicIDs[*topic.Name] = topic.TopicId
			s.alias(s.text(*topic.Name), topic.TopicId.String())
		}
	}
}

// awaitSharePartitions waits until the share groups have initialized the topic b, if it exists and a member subscribes to it.
func (s *side) awaitSharePartitions() {
	name := s.prefix + "b"
	known := must[*wire.MetadataResponse](s.admin(), &wire.MetadataRequest{Topics: []wire.MetadataRequestTopic{{Name: &name}}})
	if known.Topics[0].ErrorCode != wire.None {
		return
	}
	subscribes := func(m wire.ShareGroupDescribeResponseMember) bool {
		return slices.Contains(m.SubscribedTopicNames, name)
	}
	isCurrent := func(t wire.DescribeShareGroupOffsetsResponseTopic) bool { return t.TopicId == s.clients.topicIDs[name] }
	ids := []string{s.prefix + "g", s.prefix + "h"}
	groups := must[*wire.ShareGroupDescribeResponse](s.admin(), &wire.ShareGroupDescribeRequest{GroupIds: ids})
	for _, group := range groups.Groups {
		req := &wire.DescribeShareGroupOffsetsRequest{Groups: []wire.DescribeShareGroupOffsetsRequestGroup{{GroupId: group.GroupId}}}
		if slices.ContainsFunc(group.Members, subscribes) {
			// Kafka starts only at the group's next successful heartbeat, so the wait may be in vain.
			_ = poll(2*time.Second, "share partitions", func() bool {
				return slices.ContainsFunc(must[*wire.DescribeShareGroupOffsetsResponse](s.admin(), req).Groups[0].Topics, isCurrent)
			})
		}
	}
}

func (s *side) awaitMarkers() {
	req := &wire.DescribeTransactionsRequest{TransactionalIds: []string{s.prefix + "t", s.prefix + "u"}}
	mustFinish("transaction markers", func() bool {
		resp := must[*wire.DescribeTransactionsResponse](s.admin(), req)
		return !slices.ContainsFunc(resp.TransactionStates, func(t wire.DescribeTransactionsResponseTransactionState) bool {
			return strings.HasPrefix(t.TransactionState, "Prepare")
		})
	})
}

// reconnect continues after the brokers have restarted.
func (s *session) reconnect() {
	event := "The brokers restart"
	for _, m := range s.sides[kafka].clients.members {
		if len(m.acquired) > 0 || m.ackFailed {
			event = "The brokers restart with acquired records"
		}
	}
	fmt.Fprintf(&s.transcript, "    %s.\n", event)
	s.waiting = nil
	for _, side := range s.sides {
		side.disconnect()
	}
}

// close removes what would slow the brokers down or affect a later sequence.
func (s *session) close() {
	s.onBoth(func(side *side) {
		side.disconnect()
		defer side.disconnect()
		deletion := &wire.DeleteTopicsRequest{TimeoutMs: timeoutMs}
		for name := range side.clients.topicIDs {
			deletion.Topics = append(deletion.Topics, wire.DeleteTopicsRequestDeleteTopicState{Name: &name})
		}
		must[*wire.DeleteTopicsResponse](side.admin(), deletion)
		filter := wire.DeleteAclsRequestDeleteAclsFilter{
			PrincipalFilter:    new("User:" + s.user),
			ResourceTypeFilter: anyValue, PatternTypeFilter: anyValue, Operation: anyValue, PermissionType: anyValue,
		}
		must[*wire.DeleteAclsResponse](side.admin(), &wire.DeleteAclsRequest{Filters: []wire.DeleteAclsRequestDeleteAclsFilter{filter}})
	})
	s.cluster.users <- s.user
}
