package manage

import (
	"cmp"
	"context"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"net/netip"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/brolga-io/brolga/internal/base/wording"
	"github.com/brolga-io/brolga/internal/client/failure"
	"github.com/brolga-io/brolga/internal/client/manage/resources"
	"github.com/brolga-io/brolga/internal/client/monitor/history"
	"github.com/brolga-io/brolga/internal/client/monitor/sampler"
	"github.com/brolga-io/brolga/internal/client/records"
	"github.com/brolga-io/brolga/internal/client/records/codec"
)

// Values in Kafka requests.
const (
	readUncommitted = 0 // an isolation level
	noLeaderEpoch   = -1
)

// Manager has what the operations of one principal need: the sampler's snapshots and clients, and access to the records.
type Manager struct {
	*sampler.Sampler
	Records *records.ReadWriter
}

// Resources describes and changes resources with the permissions of the Manager's principal.
func (m *Manager) Resources() resources.Admin { return resources.Admin{Kafka: m.Client} }

// RiskSentences words the risks of a change for jsontype.Done.
func RiskSentences(risks ...string) (sentences []string) {
	for _, risk := range risks {
		sentences = append(sentences, strings.ToUpper(risk[:1])+risk[1:]+".")
	}
	return sentences
}

// NewManager returns the Manager for a sampler. registry is nil if there is none.
func NewManager(s *sampler.Sampler, registry *codec.Registry) *Manager {
	return &Manager{Sampler: s, Records: &records.ReadWriter{
		Topics: s, Client: s.Client, ClientOptions: s.ClientOptions, Registry: registry, Deserializers: s.Deserializers, Types: s.Types,
		Now: s.Now,
	}}
}

// Operation is one caller's work on a cluster: a request to the console, or a step of a command. Its methods validate a change,
// describe it and, unless DryRun is set, make it. They read the sampler's latest snapshots, and their errors are for failure.Explain.
type Operation struct {
	context.Context
	// Manager is the caller's view of the cluster. Only Explain works without one.
	Manager *Manager
	DryRun  bool
	Target  Target
	Log     *slog.Logger
	// Caller and Auditor attribute and collect the changes. A command has neither.
	Caller  Caller
	Auditor Auditor
}

// Caller identifies who has requested an operation.
type Caller struct {
	Name    string     // "" without a login
	Address string     // the client's IP address
	IP      netip.Addr // Address in parsed form
}

// Auditor is told what an operation does. Its methods may be called concurrently.
type Auditor interface {
	// Changed receives a sentence that describes a change.
	Changed(sentence string)
	// Failed receives each error that is explained to the caller.
	Failed(problem *failure.Error)
}

// Target says what an operation does, so that an authorization error can name the missing ACL. Name is a key of routeOperations,
// which are the IDs of the console's routes. Any field may be empty.
type Target struct{ Name, topic, group string }

// Explain converts an error to its user-facing form. The cause of an unexpected error is logged under a random ID
// and is not sent to the client.
func (op *Operation) Explain(err error, topic, group string) (*failure.Error, failure.Problem) {
	explained, expected := failure.Explain(err)
	explained = Target{Name: op.Target.Name, topic: topic, group: group}.nameMissingACL(explained)
	if op.Auditor != nil {
		op.Auditor.Failed(explained)
	}

	problem := explained.Problem()
	if !expected {
		problem.ID = fmt.Sprintf("%012x", rand.Uint64N(1<<48))
		problem.Message += " The server log has its cause under the ID " + problem.ID + "."
		op.Log.Error("Console request failed", "id", problem.ID, "route", op.Target.Name, "err", explained.Cause)
	}
	return explained, problem
}

// Author returns the caller as the history names it.
func (op *Operation) Author() history.Author {
	if op.Caller.Name == "" {
		return history.Author{Address: op.Caller.IP.String()}
	}
	return history.Author{User: op.Caller.Name}
}

// LogChange logs a change that the caller made, and adds it to the events. For a change that the collector observes, use
// LogObservedChange.
func (op *Operation) LogChange(event history.Event) {
	manager := op.Manager
	manager.Store.AddChange(manager.Now(), op.Author(), event)
	op.Audit(event.Sentence)
}

// LogObservedChange logs a change to topics or groups, and names the caller in the event that the collector records for it.
func (op *Operation) LogObservedChange(change history.Change, sentence string, names ...string) {
	manager := op.Manager
	manager.Store.Attribute(manager.Now(), op.Author(), change, names)
	op.Audit(sentence)

	switch collector := manager.Collector; {
	case collector == nil: // the caller refreshes its own sampler
	case change == history.GroupDeleted:
		collector.AwaitRefresh(op, collector.Groups)
	default:
		collector.AwaitRefresh(op, collector.Meta)
	}
}

// Audit logs a change that the caller made, without adding it to the events.
func (op *Operation) Audit(sentence string) {
	manager := op.Manager
	manager.Changes.Add(1)
	if op.Auditor != nil {
		op.Auditor.Changed(sentence)
	}
	manager.Log.Info("Changed through the console",
		"change", wording.Clip(sentence, 256), "user", op.Caller.Name, "address", op.Caller.Address)
}

// requiredOperations are the operations that a route needs on each resource type. Unlisted routes need
// DESCRIBE.
type requiredOperations struct {
	routes                               []string
	cluster, topic, group, transactional string
}

var routeOperations = []requiredOperations{
	{routes: []string{"createTopic", "cloneTopic"}, topic: "CREATE", cluster: "CREATE"},
	{routes: []string{"deleteTopic", "purgeTopic", "deleteRecords", "bulkTopics"}, topic: "DELETE"},
	{routes: []string{"addPartitions"}, topic: "ALTER"},
	{routes: []string{"getTopicProducers"}, topic: "READ"},
	{routes: []string{"produceMessages", "resendMessages", "copyMessages"}, topic: "WRITE", cluster: "IDEMPOTENT_WRITE"},
	{
		routes: []string{"getTopicConfigs", "getTopicDefaults", "getBrokerConfigs", "getBrokerMetrics", "getThrottle"},
		topic:  "DESCRIBE_CONFIGS", cluster: "DESCRIBE_CONFIGS",
	},
	{routes: []string{"changeTopicConfigs", "changeBrokerConfigs", "changeThrottle"}, topic: "ALTER_CONFIGS", cluster: "ALTER_CONFIGS"},
	{routes: []string{"electLeaders", "addAcl", "addAclPreset", "removeAcl", "createUser", "setPassword", "deleteUser"}, cluster: "ALTER"},
	{routes: []string{"planBalancing", "startBalancing", "changeBalancing"}, cluster: "ALTER"},
	{routes: []string{"getTelemetry", "getClientSeries"}, cluster: "DESCRIBE_CONFIGS"},
	{routes: []string{"saveSubscription", "deleteSubscription"}, cluster: "ALTER_CONFIGS"},
	{routes: []string{"listQuotas", "getQuotaUsage"}, cluster: "DESCRIBE_CONFIGS"},
	{routes: []string{"changeQuotas"}, cluster: "ALTER_CONFIGS"},
	{routes: []string{"reassign"}, cluster: "ALTER", topic: "ALTER_CONFIGS"},
	{routes: []string{"getGroupConfigs"}, group: "DESCRIBE_CONFIGS"},
	{routes: []string{"changeGroupConfigs"}, group: "ALTER_CONFIGS", topic: "WRITE"},
	{routes: []string{"listJobs"}, topic: "READ"},
	{routes: []string{"resetGroup", "retryJobs", "skipJobs"}, group: "READ", topic: "READ"},
	{routes: []string{"deleteGroup", "deleteGroups", "deleteGroupOffsets"}, group: "DELETE", topic: "READ"},
	{routes: []string{"abortTransaction"}, transactional: "WRITE", cluster: "ALTER", topic: "READ"},
}

// nameMissingACL replaces the message of a broker's authorization error, which names neither the
// operation nor the resource. Other errors are returned unchanged.
func (t Target) nameMissingACL(problem *failure.Error) *failure.Error {
	if problem.NamesACL || !strings.HasSuffix(problem.Code, "_AUTHORIZATION_FAILED") {
		return problem
	}

	var needs requiredOperations
	if i := slices.IndexFunc(routeOperations, func(r requiredOperations) bool { return slices.Contains(r.routes, t.Name) }); i >= 0 {
		needs = routeOperations[i]
	}

	var operation, resource string
	switch problem.Code {
	case kerr.TopicAuthorizationFailed.Message:
		operation, resource = needs.topic, "the topic"
		if t.topic != "" {
			resource = "topic " + t.topic
		}
	case kerr.GroupAuthorizationFailed.Message:
		operation, resource = needs.group, "the group"
		if t.group != "" {
			resource = "group " + t.group
		}
	case kerr.ClusterAuthorizationFailed.Message:
		operation, resource = needs.cluster, "the cluster"
	case kerr.TransactionalIDAuthorizationFailed.Message:
		operation, resource = needs.transactional, "the transactional ID"
	default:
		return problem
	}

	named := *problem
	named.Message, named.NamesACL = failure.Need(cmp.Or(operation, "DESCRIBE"), resource), true
	return &named
}

// itemProblem returns the error message for one topic or group of a bulk request.
func (op *Operation) itemProblem(name string, err error) string {
	_, p := op.Explain(err, name, name) // the name may be that of a topic or of a group
	return p.Message
}
