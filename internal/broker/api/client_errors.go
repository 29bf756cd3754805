package api

import (
	"cmp"
	"crypto/tls"
	"errors"
	"fmt"
	"net/netip"
	"reflect"
	"slices"
	"strings"
	"time"

	"github.com/brolga-io/brolga/internal/broker/group"
	"github.com/brolga-io/brolga/internal/broker/replica"
	"github.com/brolga-io/brolga/internal/broker/server"
	"github.com/brolga-io/brolga/internal/model/adminapi"
	"github.com/brolga-io/brolga/internal/model/auth"
	"github.com/brolga-io/brolga/internal/model/batch"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// clientErrorKind describes a kind of error that the owner of a client must fix.
type clientErrorKind struct {
	persistMs int64  // see adminapi.Denial
	printedAs string // by Java and, if that differs from Kafka's name of the code, by librdkafka
	advice    string
}

// Values of clientErrorKind.persistMs.
const (
	repeated   = 0
	persistent = 10_000 // for errors that one event, such as a fencing, causes in all the requests in flight
	never      = -1     // for errors that healthy clients can also repeat, such as jobs that exit without closing their consumers
)

// Codes for the failures that Kafka has none for. They are never sent.
const (
	wrongProtocol wire.ErrorCode = -100 - iota
	failedHandshake
	pollTimeout
	sessionExpired
	connectionRefused
)

// noOperation marks a client error that is not a failed authorization.
const noOperation auth.Operation = 0

// noAPIKey marks a client error that is not attributed to an API.
const noAPIKey = -1

// localErrorNames has the names of the codes that Kafka lacks.
var localErrorNames = map[wire.ErrorCode]string{
	wrongProtocol: "WRONG_SECURITY_PROTOCOL", failedHandshake: "SSL_HANDSHAKE_FAILED", pollTimeout: "MAX_POLL_EXCEEDED",
	sessionExpired: "SESSION_EXPIRED", connectionRefused: "CONNECTION_REFUSED",
}

// authorizationErrors has the code for a denial on each type of resource. The other types get CLUSTER_AUTHORIZATION_FAILED.
var authorizationErrors = map[auth.ResourceType]wire.ErrorCode{
	auth.Topic: wire.TopicAuthorizationFailed, auth.Group: wire.GroupAuthorizationFailed,
	auth.TransactionalID: wire.TransactionalIdAuthorizationFailed, auth.UserResource: wire.DelegationTokenAuthorizationFailed,
}

const fencedAdvice = "Give each producer its own transactional.id, and end each transaction within transaction.timeout.ms."

// clientErrorKinds has the errors that are recorded. TestEveryErrorCodeHasADecision says why each other code is not.
var clientErrorKinds = map[wire.ErrorCode]clientErrorKind{
	wire.TopicAuthorizationFailed:           {printedAs: "TopicAuthorizationException"},
	wire.GroupAuthorizationFailed:           {printedAs: "GroupAuthorizationException"},
	wire.ClusterAuthorizationFailed:         {printedAs: "ClusterAuthorizationException"},
	wire.TransactionalIdAuthorizationFailed: {printedAs: "TransactionalIdAuthorizationException"},

	wire.SaslAuthenticationFailed: {repeated, "SaslAuthenticationException, _AUTHENTICATION", "Check the client's credentials."},
	wire.UnsupportedSaslMechanism: {repeated, "UnsupportedSaslMechanismException", "Change sasl.mechanism."},
	wire.IllegalSaslState:         {repeated, "IllegalSaslStateException", "Change security.protocol or the port."},
	wrongProtocol:                 {repeated, "Disconnected, _TRANSPORT", "Change security.protocol or the port."},
	connectionRefused: {repeated, "Disconnected, _TRANSPORT",
		"Look for clients on this host that are never closed, or are created for each request. Otherwise raise the limit " +
			"or its override for the host."},
	failedHandshake: {repeated, "SslAuthenticationException, _SSL",
		"Check the client's trust store (ssl.truststore.location or ssl.ca.location), " +
			"its own certificate (ssl.keystore.location or ssl.certificate.location) and the broker's host name."},
	wire.UnsupportedVersion: {repeated, "UnsupportedVersionException", "Check the client's version and protocol settings."},

	wire.MessageTooLarge: {repeated, "RecordTooLargeException, MSG_SIZE_TOO_LARGE",
		"Send smaller records or batches (batch.size), or raise the topic's max.message.bytes, which limits their compressed size."},
	wire.RecordListTooLarge: {repeated, "RecordBatchTooLargeException", "Raise the topic's segment.bytes, or lower batch.size."},
	wire.InvalidRecord:      {repeated, "InvalidRecordException", "Change the records that the producer sends."},
	wire.CorruptMessage:     {repeated, "CorruptRecordException, INVALID_MSG", "Check the producer's records and library."},
	wire.InvalidTimestamp: {repeated, "InvalidTimestampException",
		"Send the time in milliseconds, or raise the topic's message.timestamp.before.max.ms or message.timestamp.after.max.ms."},
	wire.InvalidRequiredAcks:        {repeated, "InvalidRequiredAcksException", "Set acks to all, 1 or 0."},
	wire.UnsupportedCompressionType: {repeated, "UnsupportedCompressionTypeException", "Upgrade the client, or change compression.type."},
	wire.PolicyViolation: {repeated, "PolicyViolationException",
		"The topic is protected by deletion.protection.enable or reserved by a mirror, or a limit was reached."},

	wire.ProducerFenced:            {persistent, "ProducerFencedException, _FENCED", fencedAdvice},
	wire.InvalidProducerEpoch:      {persistent, "InvalidProducerEpochException, _FENCED", fencedAdvice},
	wire.InvalidTxnState:           {persistent, "InvalidTxnStateException", fencedAdvice},
	wire.InvalidProducerIdMapping:  {persistent, "InvalidPidMappingException", "Raise transactional.id.expiration.ms."},
	wire.InvalidTransactionTimeout: {repeated, "InvalidTxnTimeoutException", "Change transaction.timeout.ms."},

	wire.InconsistentGroupProtocol: {repeated, "InconsistentGroupProtocolException", "Change partition.assignment.strategy or group.id."},
	wire.InvalidSessionTimeout:     {repeated, "InvalidSessionTimeoutException", "Change session.timeout.ms."},
	wire.InvalidGroupId:            {repeated, "InvalidGroupIdException", "Set group.id."},
	wire.GroupIdNotFound:           {persistent, "GroupIdNotFoundException", "Use a group.id that no other type of group has."},
	wire.GroupMaxSizeReached:       {repeated, "GroupMaxSizeReachedException", "Raise the limit, or run fewer members."},
	wire.FencedInstanceId:          {persistent, "FencedInstanceIdException", "Give each consumer its own group.instance.id."},
	wire.UnreleasedInstanceId:      {persistent, "UnreleasedInstanceIdException", "Give each consumer its own group.instance.id."},
	wire.UnknownMemberId: {persistent, "CommitFailedException, UnknownMemberIdException",
		"The client is not, or no longer, a member. Raise max.poll.interval.ms or session.timeout.ms, or use another group.id with assign()."},
	pollTimeout:                      {persistent, "CommitFailedException", "Raise max.poll.interval.ms, or lower max.poll.records."},
	wire.UnsupportedAssignor:         {repeated, "UnsupportedAssignorException", "Change group.remote.assignor."},
	wire.InvalidRegularExpression:    {repeated, "InvalidRegularExpression", "Subscribe with a pattern in RE2 syntax."},
	wire.OffsetMetadataTooLarge:      {repeated, "OffsetMetadataTooLarge", "Commit less metadata, or raise offset.metadata.max.bytes."},
	wire.InvalidCommitOffsetSize:     {repeated, "InvalidCommitOffsetSizeException", "Commit fewer offsets at a time."},
	wire.StreamsInvalidTopology:      {repeated, "StreamsInvalidTopologyException", "Correct the topology."},
	wire.StreamsInvalidTopologyEpoch: {repeated, "StreamsInvalidTopologyEpochException", "Run one topology for each application.id."},
	wire.StreamsTopologyFenced:       {persistent, "StreamsTopologyFencedException", "Run one topology for each application.id."},

	sessionExpired: {never, "", "Look for crashes, pauses and exits without close(), or raise the session timeout."},
	wire.OffsetOutOfRange: {never, "OffsetOutOfRangeException",
		"Unless auto.offset.reset is earliest, it fails or skips the retained records too. Raise retention.ms or retention.bytes. " +
			"Retention goes by the records' timestamps, so also check that those are current and in milliseconds."},

	wire.UnknownTopicOrPartition: {persistent, "UnknownTopicOrPartitionException, UNKNOWN_TOPIC_OR_PART",
		"The topic does not exist. Create it, or correct its name in the client."},
	wire.InvalidTopicException:    {repeated, "InvalidTopicException, TOPIC_EXCEPTION", "The name is invalid or reserved. Use another one."},
	wire.InvalidReplicationFactor: {persistent, "InvalidReplicationFactorException", "Change the replication factor, or add brokers."},
	wire.InvalidReplicaAssignment: {persistent, "InvalidReplicaAssignmentException", "Correct the assignment."},
	wire.InvalidPartitions:        {persistent, "InvalidPartitionsException", "Change the number of partitions."},
	wire.InvalidConfig:            {persistent, "InvalidConfigurationException", "Correct the topic's configuration."},
	wire.InvalidRequest:           {persistent, "InvalidRequestException", "Check the client's settings."},
}

// isClientError reports whether an error in a response is recorded. The authorization checks record their own failures.
func isClientError(apiKey int16, code wire.ErrorCode) bool {
	switch code {
	case wire.UnknownTopicOrPartition: // a client that needs the topic goes on to request its metadata
		return apiKey == wire.APIKeyMetadata
	case wire.OffsetOutOfRange: // see recordOvertaken
		return false
	case wire.GroupIdNotFound:
		return apiKey == wire.APIKeyConsumerGroupHeartbeat || apiKey == wire.APIKeyShareGroupHeartbeat ||
			apiKey == wire.APIKeyStreamsGroupHeartbeat
	default:
		return clientErrorKinds[code].advice != "" && apiKey != wire.APIKeyLeaveGroup
	}
}

// isRoutine reports whether healthy clients also get an error now and then; see adminapi.Denial.Routine.
func isRoutine(code wire.ErrorCode) bool {
	return code == wire.UnknownTopicOrPartition || code == wire.UnknownMemberId || code == sessionExpired
}

// isOwnClient reports whether a client ID belongs to a part of brolga that probes the cluster and reports its own failures.
// Any client can claim such an ID, so failed authorizations and logins are still listed.
func isOwnClient(id string) bool {
	own := []string{adminapi.ConsoleClientID, adminapi.TableGroup, "brolga-schema-registry", "brolga-doctor", "brolga-apply"}
	return slices.Contains(own, id) || strings.HasPrefix(id, wire.NodeClientPrefix)
}

// recordErrors records the client errors in a response, or in a row of it, that concern a topic, a group or a transactional ID. It must
// run after the response's codes have been counted in c.errors, from which it removes those that need no further entry.
func (a *API) recordErrors(c *Call, req wire.Request, row reflect.Value, fields errorFields) {
	for _, i := range fields.codes {
		code := wire.ErrorCode(row.Field(i).Int())
		if c.errors.others[code] == 0 || c.logged >= maxLoggedErrors || !isClientError(req.APIKey(), code) {
			continue
		}

		c.logged++
		kind, name := failedResource(reflect.ValueOf(req).Elem(), row)
		if kind == auth.Group || kind == auth.TransactionalID {
			delete(c.errors.others, code) // each partition of the request repeats the error
		}

		if kind != 0 {
			message, _ := textField(row, "ErrorMessage")
			detail := cmp.Or(a.conflictingValues(req, code), asSentence(message))
			entry := newClientError(c.request(noOperation, kind, name), req.APIKey(), c.ClientID(), code, detail)
			// A client that needs a topic asks for its creation. Others check for it, or still remember one that a pattern has matched.
			if metadataReq, ok := req.(*wire.MetadataRequest); ok && code == wire.UnknownTopicOrPartition {
				entry.harmless = !metadataReq.AllowAutoTopicCreation
			}
			a.clientErrors.record(entry, c.NowMs)
		}
	}

	for _, nested := range fields.nested {
		if !nested.slice {
			continue
		}
		rows := row.Field(nested.field)
		for j := range rows.Len() {
			a.recordErrors(c, req, rows.Index(j), nested.errorFields)
		}
	}
}

// failedResource returns what a row of a response is about, or 0. Changes of configs have none, because their errors can quote secrets.
func failedResource(req, row reflect.Value) (auth.ResourceType, string) {
	if name, ok := textField(req, "GroupId"); ok {
		return auth.Group, name
	}
	if name, ok := textField(req, "TransactionalId"); ok {
		return auth.TransactionalID, name
	}
	if name, ok := textField(row, "Name"); ok {
		return auth.Topic, name
	}
	return 0, ""
}

// textField returns a string field, and whether it exists and is not null.
func textField(v reflect.Value, name string) (string, bool) {
	field := reflect.Indirect(v.FieldByNameFunc(func(s string) bool { return strings.TrimPrefix(s, "V3AndBelow") == name }))
	if field.Kind() != reflect.String {
		return "", false
	}
	return field.String(), true
}

// asSentence capitalizes a message and ends it with a period.
func asSentence(s string) string {
	if s == "" {
		return ""
	}
	return strings.ToUpper(s[:1]) + strings.TrimSuffix(s[1:], ".") + "."
}

// conflictingValues returns the client's and the broker's values for the errors whose responses have no message.
func (a *API) conflictingValues(req wire.Request, code wire.ErrorCode) string {
	setting := func(name string) string { return fmt.Sprintf("%s is %d", name, a.Config().Static.Int(name)) }
	join, isJoin := req.(*wire.JoinGroupRequest)
	producer, isInit := req.(*wire.InitProducerIdRequest)
	switch {
	case isInit && code == wire.InvalidTransactionTimeout:
		return fmt.Sprintf("The timeout is %d ms, but %s.", producer.TransactionTimeoutMs, setting("transaction.max.timeout.ms"))
	case isJoin && code == wire.InvalidSessionTimeout:
		return fmt.Sprintf("The timeout is %d ms, but %s and %s.", join.SessionTimeoutMs,
			setting("group.min.session.timeout.ms"), setting("group.max.session.timeout.ms"))
	case isJoin && code == wire.GroupMaxSizeReached:
		return "The broker's " + setting("group.max.size") + "."
	case code == wire.OffsetMetadataTooLarge:
		return "The broker's " + setting("offset.metadata.max.bytes") + "."
	case isJoin && code == wire.InconsistentGroupProtocol:
		var offered []string
		for _, p := range join.Protocols[:min(len(join.Protocols), maxLoggedErrors)] {
			offered = append(offered, p.Name)
		}
		text := fmt.Sprintf("The client offers %s (%s).", strings.Join(offered, ", "), join.ProtocolType)
		if g := a.Groups.DescribeGroups(0, &wire.DescribeGroupsRequest{Groups: []string{join.GroupId}}).Groups[0]; g.ProtocolData != "" {
			text += fmt.Sprintf(" The group uses %s (%s).", g.ProtocolData, g.ProtocolType)
		}
		return text
	}
	return ""
}

// countRejected counts the error of the j-th partition of a topic, and records it if the client must fix it.
func (r *produceRun) countRejected(topic *produceTopic, j int, err error) {
	code := produceErrorCode(r.req.version, err)
	r.errorCounts.add(code)

	clientID := stateOf(r.conn).clientID
	if r.recordedErrors >= maxLoggedErrors || !isClientError(wire.APIKeyProduce, code) || isOwnClient(stringOrEmpty(clientID)) {
		return
	}

	r.recordedErrors++
	request := (&Call{Conn: r.conn}).request(noOperation, auth.Topic, r.topicName(topic))
	entry := newClientError(request, wire.APIKeyProduce, stringOrEmpty(clientID), code, rejectionDetail(err))

	header, _ := batch.ParseHeader(r.req.partitions[topic.first+j].records) // an invalid batch is not splittable
	splittable := code == wire.MessageTooLarge && header.Count > 1 && r.req.acks != acksNone
	if splittable && r.lastTopic != nil {
		entry.splittable = true
		entry.wrote = r.api.beginFlow(r.conn, clientID, r.begin).Wrote(r.lastTopic.ID)
		entry.detail += fmt.Sprintf(" It has %d records. Java splits such a batch and sends it again, but other clients may drop it.",
			header.Count)
	}
	r.api.clientErrors.record(entry, r.conn.NowMs())
}

// rejectionDetail says why a batch was rejected. It does not quote schema IDs, which are bytes of the record.
func rejectionDetail(err error) string {
	rejected, ok := errors.AsType[*batch.Error](err)
	switch {
	case !ok:
		return asSentence(err.Error())
	case len(rejected.Records) == 0:
		return asSentence(rejected.Message)
	case rejected.Kind == batch.InvalidTimestamp:
		return asSentence(rejected.Records[0].Message)
	case rejected.Records[0].Message == batch.NoKey:
		return "A record has no key, which cleanup.policy=compact requires."
	}
	return "A record was not serialized with a schema that is registered for the topic, which confluent.value.schema.validation or " +
		"confluent.key.schema.validation requires."
}

// recordClose records the end of a connection if a setting of the client has caused it.
func (a *API) recordClose(conn *server.Conn) {
	err := conn.Cause()
	mismatch := func(client string) {
		protocol := a.Config().Static.ListenerProtocol(conn.Listener())
		a.Logins.record(conn, wrongProtocol, "", fmt.Sprintf("Listener %s uses %s, but the client %s.", conn.Listener(), protocol, client))
	}
	notTLS, isNotTLS := errors.AsType[tls.RecordHeaderError](err)

	switch {
	case errors.Is(err, server.ErrUnexpectedTLS):
		mismatch("uses TLS")
	case isNotTLS:
		if h := notTLS.RecordHeader; h[0] == 0 && h[1] == 0 && h[4] == 0 { // the length and the API key of a first request
			mismatch("does not use TLS")
		}
	case server.IsFailedHandshake(err):
		a.Logins.record(conn, failedHandshake, "", fmt.Sprintf("Listener %s: %v.", conn.Listener(), err))
	case stateOf(conn).clientID == nil: // the peer may not be a Kafka client
	case errors.Is(err, server.ErrSASLRequired) && loginOf(conn).lastMechanism == "":
		mismatch("does not use SASL")
	case errors.Is(err, server.ErrUnsupportedRequest):
		a.Logins.record(conn, wire.UnsupportedVersion, "", asSentence(err.Error()))
	}
}

// record records a rejected connection or login. user is the name that the client has claimed, which is never charged for it.
func (s *Logins) record(conn *server.Conn, code wire.ErrorCode, user, detail string) {
	state, ok := conn.State.(*connState)
	if !ok { // the node has no API yet
		return
	}

	request := auth.Request{Host: conn.RemoteAddr().Addr().Unmap().WithZone(""), Name: conn.Listener()}
	if user != "" {
		request.Resource, request.Name = auth.UserResource, user
	}
	// An unsupported version is not a failed login, so it is attributed to the client's principal if it has one.
	if conn.HasValidSession() && code == wire.UnsupportedVersion {
		request.Principal = conn.Principal()
	}
	s.clientErrors.record(newClientError(request, noAPIKey, stringOrEmpty(state.clientID), code, detail), time.Now().UnixMilli())
}

// ConnectionRefused records that a limit has refused a connection. Nothing has been read from it, so only its host is known.
func (a *API) ConnectionRefused(listener string, from netip.Addr, reason string) {
	request := auth.Request{Host: from.Unmap().WithZone(""), Name: listener}
	detail := fmt.Sprintf("Listener %s refused the connection (%s).", listener, reason)
	a.Logins.clientErrors.record(newClientError(request, noAPIKey, "", connectionRefused, detail), time.Now().UnixMilli())
}

// recordFailure records a failed login. It keeps only the name of an existing user, because any other may be a misplaced password.
func (s *Logins) recordFailure(conn *server.Conn, state *login) {
	user := state.exchange.ClaimedUser()
	// usable is left with the mechanisms for which the user has a password.
	usable := slices.DeleteFunc([]string{auth.Plain, auth.ScramSHA256, auth.ScramSHA512}, func(mechanism string) bool {
		_, exists := s.findUser(mechanism)(user)
		if mechanism == auth.Plain {
			_, exists = s.Of(conn.Listener()).Plain[user]
		}
		return !exists
	})

	var detail string
	switch {
	case state.mechanism == auth.OAuthBearer: // the reason can quote the token
		user, detail = "", "The token was rejected, for example for its expiry, issuer or audience. The broker's log has the reason."
	case len(usable) == 0:
		user, detail = "", "The "+state.mechanism+" login has an unknown user name or an invalid token."
	case !slices.Contains(usable, state.mechanism):
		detail = fmt.Sprintf("The client's sasl.mechanism is %s, but the user has a password for %s.",
			state.mechanism, strings.Join(usable, ", "))
	default:
		detail = "The " + state.mechanism + " password or authorization ID was not accepted."
	}
	s.record(conn, wire.SaslAuthenticationFailed, user, detail)
}

// recordOvertaken records that a consumer has asked for records that were deleted.
func (a *API) recordOvertaken(c *Call, result *replica.FetchResult) {
	topic := cmp.Or(c.Image.TopicByID(result.Part.ID), c.Image.TopicByName(result.Part.Name))
	if topic == nil || c.logged >= maxLoggedErrors || isOwnClient(c.ClientID()) {
		return
	}

	c.logged++
	detail := fmt.Sprintf("The consumer's offset in partition %d was %d below the oldest retained record.", result.Part.Number, result.Missed)
	entry := newClientError(c.request(noOperation, auth.Topic, topic.Name), wire.APIKeyFetch, c.ClientID(), wire.OffsetOutOfRange, detail)
	a.clientErrors.record(entry, c.NowMs)
}

// SessionExpired records that a group has removed a silent member. Groups do not store users, so it is charged to the host.
func (a *API) SessionExpired(expiry group.Expiry) {
	host, _ := netip.ParseAddr(strings.TrimPrefix(expiry.Host, "/"))
	detail := fmt.Sprintf("A member was removed, because it sent no heartbeat for its session timeout of %d ms.", expiry.TimeoutMs)
	request := auth.Request{Host: host, Resource: auth.Group, Name: expiry.Group}
	a.clientErrors.record(newClientError(request, noAPIKey, expiry.ClientID, sessionExpired, detail), time.Now().UnixMilli())
}
