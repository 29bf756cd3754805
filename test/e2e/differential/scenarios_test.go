//go:build integration

package differential

import (
	"fmt"
	"maps"
	"math/bits"
	"slices"

	"pgregory.net/rapid"

	"github.com/brolga-io/brolga/internal/model/wire"
)

// action is what a step does. Most actions send one request.
type action func(*session, choices)

func request(build builder) action {
	return func(s *session, c choices) { s.send(build, c) }
}

// on fixes the topic or the group of a request.
func on(topic, group string, build builder) action {
	return func(s *session, c choices) {
		c.topic = topic
		c.group = group
		s.send(build, c)
	}
}

// series sends valid requests from one producer or member, so that sequences reach the states that need several in a row.
func series(builders ...builder) action {
	return func(s *session, c choices) {
		for _, build := range builders {
			s.send(build, choices{actor: 1 + int(c.seed%3)%2, careful: true})
		}
	}
}

// everyMember sends valid requests from the members that have joined.
func everyMember(kind string, builders ...builder) action {
	return func(s *session, _ choices) {
		for _, build := range builders {
			for number := 1; number <= membersPerKind; number++ {
				m := s.sides[kafka].clients.members[stateKey(s.prefix+"g", fmt.Sprint(kind, number))]
				if m != nil && (m.epoch > 0 || (kind == classic && m.id != "")) {
					s.send(build, choices{actor: number, careful: true})
				}
			}
		}
	}
}

func transaction(s *session, c choices) {
	if s.oldClients {
		series(addPartitionsToTxn, produceTransactionally, addOffsetsToTxn, txnOffsetCommit)(s, c)
	} else {
		series(produceTransactionally, txnOffsetCommit)(s, c)
	}
}

var actions = map[string]action{
	"useOldClients": func(s *session, _ choices) { s.oldClients = !s.oldClients },
	"switchUser":    func(s *session, c choices) { s.restricted = c.seed%4 != 3 },
	"grant": func(s *session, c choices) {
		s.restricted = false
		s.send(grant, c)
		s.send(createAcls, c)
		s.restricted = true
	},

	"createTopics":                request(createTopics),
	"deleteTopics":                request(deleteTopics),
	"createPartitions":            request(createPartitions),
	"growTopic":                   on("a", "", createPartitions),
	"metadata":                    request(metadata),
	"describeTopicPartitions":     request(describeTopicPartitions),
	"electLeaders":                request(electLeaders),
	"alterPartitionReassignments": request(alterPartitionReassignments),
	"alterConfigs":                request(alterConfigs),
	"incrementalAlterConfigs":     request(incrementalAlterConfigs),
	"configureGroup":              on("", "g", incrementalAlterConfigs),
	"describeConfigs":             request(describeConfigs),
	"listConfigResources":         request(listConfigResources),
	"recreateTopic": func(s *session, c choices) {
		name := []string{"a", "b"}[c.seed%2]
		s.send(deleteTopics, choices{topic: name})
		s.send(createFirstTopics, choices{})
	},

	"produce":                request(produce),
	"produceCompressed":      request(produceCompressed),
	"produceToQueue":         on("b", "", produce),
	"transactionToQueue":     on("b", "", produceTransactionally),
	"initIdempotent":         request(initProducerID(false)),
	"produceIdempotently":    request(produceIdempotently),
	"bumpEpoch":              request(bumpEpoch),
	"initTransactional":      request(initProducerID(true)),
	"produceTransactionally": request(produceTransactionally),
	"transaction":            transaction,
	"addPartitionsToTxn":     request(addPartitionsToTxn),
	"addOffsetsToTxn":        request(addOffsetsToTxn),
	"endTxn":                 request(endTxn),
	"describeTransactions":   request(describeTransactions),
	"listTransactions":       request(listTransactions),
	"describeProducers":      request(describeProducers),
	"fetch":                  request(fetch(0)),
	"fetchCommitted":         request(fetch(1)),
	"listOffsets":            request(listOffsets),
	"offsetForLeaderEpoch":   request(offsetForLeaderEpoch),
	"deleteRecords":          request(deleteRecords),
	"deleteFromQueue":        on("b", "", deleteRecords),

	"findCoordinator": request(findCoordinator),
	"offsetCommit":    request(offsetCommit),
	"txnOffsetCommit": request(txnOffsetCommit),
	"offsetFetch":     request(offsetFetch),
	"offsetDelete":    request(offsetDelete),
	"listGroups":      request(listGroups),
	"deleteGroups":    request(deleteGroups),

	"joinGroup":        request(joinGroup),
	"syncGroup":        request(syncGroup),
	"heartbeat":        request(heartbeat),
	"leaveGroup":       request(leaveGroup),
	"rebalanceClassic": everyMember(classic, joinGroup, syncGroup),
	"describeGroups":   request(describeGroups),

	"consumerGroupHeartbeat": request(consumerGroupHeartbeat),
	"rebalanceConsumers":     everyMember(consumer, consumerGroupHeartbeat, consumerGroupHeartbeat),
	"consumerGroupDescribe":  request(consumerGroupDescribe),

	"streamsGroupHeartbeat": request(streamsGroupHeartbeat),
	"rebalanceStreams":      everyMember(streams, streamsGroupHeartbeat, streamsGroupHeartbeat),
	"streamsGroupDescribe":  request(streamsGroupDescribe),

	"shareGroupHeartbeat":       request(shareGroupHeartbeat),
	"shareGroupDescribe":        request(shareGroupDescribe),
	"shareFetch":                request(shareFetch),
	"shareAcknowledge":          request(shareAcknowledge),
	"describeShareGroupOffsets": request(describeShareGroupOffsets),
	"alterShareGroupOffsets":    request(alterShareGroupOffsets),
	"deleteShareGroupOffsets":   request(deleteShareGroupOffsets),

	"createAcls":           request(createAcls),
	"deleteAcls":           request(deleteAcls),
	"describeAcls":         request(describeAcls),
	"alterClientQuotas":    request(alterClientQuotas),
	"describeClientQuotas": request(describeClientQuotas),
}

// weights are the relative frequencies of actions.
type weights map[string]int

func combine(all ...weights) weights {
	sum := weights{}
	for _, w := range all {
		for name, weight := range w {
			sum[name] += weight
		}
	}
	return sum
}

var (
	topicActions = weights{
		"createTopics": 4, "deleteTopics": 2, "createPartitions": 2, "metadata": 2, "describeTopicPartitions": 1, "electLeaders": 1,
		"alterPartitionReassignments": 1, "alterConfigs": 2, "incrementalAlterConfigs": 5, "describeConfigs": 2, "listConfigResources": 1,
	}
	logActions = weights{
		"produce": 3, "fetch": 2, "fetchCommitted": 2, "listOffsets": 3, "offsetForLeaderEpoch": 1, "deleteRecords": 1, "describeProducers": 1,
	}
	idempotentActions  = weights{"initIdempotent": 2, "produceIdempotently": 12, "bumpEpoch": 1, "recreateTopic": 1, "useOldClients": 1}
	transactionActions = weights{
		"initTransactional": 4, "produceTransactionally": 8, "transaction": 2, "addPartitionsToTxn": 4, "addOffsetsToTxn": 2, "endTxn": 8,
		"txnOffsetCommit": 3, "offsetFetch": 2, "describeTransactions": 1, "listTransactions": 1, "useOldClients": 2,
	}
	offsetActions = weights{
		"offsetCommit": 5, "txnOffsetCommit": 2, "offsetFetch": 2, "offsetDelete": 1, "deleteGroups": 1, "listGroups": 1, "findCoordinator": 1,
	}
	classicActions  = weights{"joinGroup": 10, "syncGroup": 3, "heartbeat": 3, "leaveGroup": 2, "rebalanceClassic": 4, "describeGroups": 2}
	consumerActions = weights{"consumerGroupHeartbeat": 14, "rebalanceConsumers": 2, "consumerGroupDescribe": 2, "growTopic": 1}
	streamsActions  = weights{"streamsGroupHeartbeat": 14, "rebalanceStreams": 2, "streamsGroupDescribe": 2}
	shareActions    = weights{
		"shareGroupHeartbeat": 8, "shareGroupDescribe": 1, "describeShareGroupOffsets": 2, "alterShareGroupOffsets": 1,
		"deleteShareGroupOffsets": 1, "deleteGroups": 1,
	}
	queueActions = weights{
		"produceToQueue": 6, "shareFetch": 10, "shareAcknowledge": 8, "describeShareGroupOffsets": 2, "deleteFromQueue": 1, "configureGroup": 1,
		"transactionToQueue": 2, "endTxn": 1,
	}
	aclActions   = weights{"createAcls": 4, "deleteAcls": 2, "describeAcls": 2}
	quotaActions = weights{"alterClientQuotas": 4, "describeClientQuotas": 2}
	topicChanges = weights{"recreateTopic": 1, "deleteTopics": 1}
)

// scenario is a family of sequences.
type scenario struct {
	name    string
	prepare []action // runs before the generated steps, after the topics a and b have been created
	weights weights
}

var (
	initProducers = func(s *session, _ choices) {
		s.send(initProducerID(true), choices{})
		s.send(initProducerID(false), choices{})
	}
	openQueue = func(s *session, _ choices) {
		s.send(alterShareGroupOffsets, choices{})
		s.send(produce, choices{topic: "b"})
	}
)

var scenarios = []scenario{
	{"topics", nil, combine(topicActions, topicActions, logActions)},
	{"compression", nil, combine(logActions, weights{"produceCompressed": 20, "incrementalAlterConfigs": 2})},
	{"idempotence", []action{initProducers}, combine(idempotentActions, logActions)},
	{"transactions", []action{initProducers}, combine(transactionActions, transactionActions, logActions, topicChanges)},
	{"offsets", []action{initProducers}, combine(offsetActions, offsetActions, transactionActions, topicChanges)},
	{"classic", []action{initProducers}, combine(classicActions, classicActions, offsetActions)},
	{"consumer", []action{initProducers}, combine(consumerActions, consumerActions, offsetActions, topicChanges)},
	{"migration", nil, combine(classicActions, consumerActions, weights{"offsetCommit": 3})},
	{"streams", []action{initProducers}, combine(streamsActions, streamsActions, offsetActions, topicChanges)},
	{"share", []action{request(shareGroupHeartbeat)}, combine(shareActions, shareActions, queueActions, topicChanges)},
	{"queue", []action{initProducers, openQueue}, queueActions},
	{"groups", []action{initProducers}, combine(classicActions, consumerActions, streamsActions, shareActions, offsetActions, offsetActions)},
	{"administration", nil, combine(aclActions, quotaActions)},
	{"authorization", []action{initProducers, actions["grant"]}, everyAction()},
}

func everyAction() weights {
	w := weights{}
	for name := range actions {
		w[name] = 1
	}
	w["grant"] = 8
	return w
}

// createFirstTopics creates the topics a, with two partitions, and b, with one.
func createFirstTopics(c *call) wire.Request {
	c.useVersion(wire.APIKeyCreateTopics)
	return &wire.CreateTopicsRequest{TimeoutMs: timeoutMs, Topics: []wire.CreateTopicsRequestCreatableTopic{
		{Name: c.prefix + "a", NumPartitions: 2, ReplicationFactor: 1},
		{Name: c.prefix + "b", NumPartitions: 1, ReplicationFactor: 1},
	}}
}

func (s *session) prepare(sc scenario) {
	s.send(createFirstTopics, choices{})
	for _, do := range sc.prepare {
		do(s, choices{})
	}
}

func (s *session) run(steps []step) {
	for _, step := range steps {
		actions[step.action](s, choices{seed: step.seed})
	}
}

// compareState reads everything that the sequence may have changed.
func (s *session) compareState() {
	s.restricted = false
	s.oldClients = false
	s.checking = true
	defer func() { s.checking = false }()
	for _, topic := range []string{"a", "b", "c"} {
		for _, build := range []builder{describeConfigs, fetch(0), fetch(1), describeProducers} {
			s.send(build, choices{topic: topic})
		}
	}
	for _, group := range []string{"g", "h"} {
		for _, build := range []builder{describeConfigs, offsetFetch, describeShareGroupOffsets} {
			s.send(build, choices{group: group})
		}
	}
	for _, build := range []builder{
		describeTopicPartitions, describeGroups, consumerGroupDescribe, shareGroupDescribe, streamsGroupDescribe,
		describeTransactions, describeAcls, describeClientQuotas,
	} {
		s.send(build, choices{})
	}
	s.send(describeClientQuotas, choices{actor: 2})
}

type step struct {
	action string
	seed   uint64
}

// GoString implements fmt.GoStringer, which rapid uses to print a failing sequence.
func (s step) GoString() string { return fmt.Sprintf("%s(%d)", s.action, s.seed) }

// uniform draws a number below n that shrinks to 0. rapid's integers prefer small values, which would override the weights.
func uniform(t *rapid.T, n int) int {
	precision := bits.Len(uint(n)) + 2
	fraction := 0
	for range precision {
		fraction *= 2
		if rapid.Bool().Draw(t, "bit") {
			fraction++
		}
	}
	return fraction * n >> precision
}

// steps generates sequences with an average of 30 steps.
func (sc scenario) steps() *rapid.Generator[[]step] {
	var names []string
	for _, name := range slices.Sorted(maps.Keys(sc.weights)) {
		names = append(names, slices.Repeat([]string{name}, sc.weights[name])...)
	}
	part := rapid.SliceOf(rapid.Custom(func(t *rapid.T) step {
		return step{action: names[uniform(t, len(names))], seed: uint64(uniform(t, 1<<16))}
	}))
	return rapid.Custom(func(t *rapid.T) (steps []step) {
		for range 6 { // SliceOf has five elements on average, and a minimum length would prevent shrinking
			steps = append(steps, part.Draw(t, "part")...)
		}
		return steps
	})
}
