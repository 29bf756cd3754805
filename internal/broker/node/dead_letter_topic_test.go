package node

import (
	"errors"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/brolga-io/brolga/internal/base/sched/waittest"
	"github.com/brolga-io/brolga/internal/broker/share"
	"github.com/brolga-io/brolga/internal/model/auth"
	"github.com/brolga-io/brolga/internal/model/batch"
	"github.com/brolga-io/brolga/internal/model/config"
	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// configureGroup sets a config of a group, and waits until the broker has it.
func (r *testNode) configureGroup(group, key, value string) {
	r.t.Helper()
	mustEqual(r.t, r.alterConfig(metadata.GroupResource, group, key, value).ErrorCode, wire.None)
	waittest.Until(r.t, "the broker has the config", func() bool {
		return r.publisher.Image().Config(metadata.GroupResource, group)[key] == value
	})
}

// writeDeadLetterOf tries once to write a letter, as the leader of a share partition does.
func (r *testNode) writeDeadLetterOf(group string) error {
	topic, err := deadLetters{r.broker}.Topic(group)
	if err != nil {
		return err
	}
	return deadLetters{r.broker}.Write(topic.Name, "jobs", 0, recordsAt(batch.None, 1, time.Now().UnixMilli()))
}

// storeDeadLetterOf writes a letter, and returns its topic.
func (r *testNode) storeDeadLetterOf(group string) share.DeadLetterTopic {
	r.t.Helper()
	waittest.Eventually(r.t, func() error { return r.writeDeadLetterOf(group) })
	return must(deadLetters{r.broker}.Topic(group))(r.t)
}

func TestAutomaticDeadLetterTopicKeepsLetters(t *testing.T) {
	t.Parallel()
	n := start(t, t.TempDir(), "auto.create.topics.enable=false", "log.cleanup.policy=compact", "log.retention.hours=1",
		"log.retention.bytes=1000", "errors.deadletterqueue.topic.name.prefix=dead-")
	defer n.stop()
	mustEqual(t, n.broker.sharedRecordsConfig("g").DeadLetters, true)
	want := share.DeadLetterTopic{Name: "dead-g", Automatic: true, Copy: true, MaxBytes: config.DeadLetterMaxMessageBytes}
	mustEqual(t, n.storeDeadLetterOf("g"), want)

	settings := n.topicSettings(n.publisher.Image(), "dead-g")
	mustEqual(t, settings.Compact, false)
	mustEqual(t, settings.RetentionMs, (14 * 24 * time.Hour).Milliseconds())
	mustEqual(t, settings.RetentionBytes, -1)

	n.configureGroup("g", config.DeadLetterCopyKey, "false")
	mustEqual(t, n.storeDeadLetterOf("g").Copy, false)
	n.configureGroup("g", config.FailedRecordsKey, "drop")
	mustEqual(t, n.broker.sharedRecordsConfig("g").DeadLetters, false)
}

func TestNameOfAutomaticDeadLetterTopic(t *testing.T) {
	t.Parallel()
	n := start(t, t.TempDir())
	defer n.stop()
	n.create("dlq.taken")
	n.create("dlq.a.b")
	n.create("dlq.prepared", config.DeadLetterEnableKey, "true")
	n.create("dlq.shared", config.DeadLetterEnableKey, "true")
	n.configureGroup("other", config.DeadLetterTopicKey, "dlq.shared")

	const hash = "-[0-9a-f]{12}"
	chosen := map[string]bool{}
	for group, want := range map[string]string{
		"billing":                "dlq.billing",
		"prepared":               "dlq.prepared",
		"taken":                  "dlq.taken-e1b3ae39ac9f", // existing topics depend on this hash
		"shared":                 "dlq.shared" + hash,
		"a_b":                    "dlq.a_b" + hash,
		"eu/köln":                "dlq.eu-k-ln" + hash,
		"eu köln":                "dlq.eu-k-ln" + hash,
		strings.Repeat("x", 999): "dlq.x{196}" + hash,
	} {
		name := n.storeDeadLetterOf(group).Name
		if !regexp.MustCompile("^"+want+"$").MatchString(name) || chosen[name] {
			t.Errorf("group %q has topic %s, want a new one that matches %s", group, name, want)
		}
		chosen[name] = true
	}

	// The link outlasts the reason for the choice, as in a copy of the cluster that lacks the other topic.
	before := n.storeDeadLetterOf("taken").Name
	must(n.client().DeleteTopic(limit(t), "dlq.taken"))(t)
	n.create("dlq.taken", config.DeadLetterEnableKey, "true")
	mustEqual(t, n.storeDeadLetterOf("taken").Name, before)
}

func TestUnusableDeadLetterTopicIsRefusedWithItsRepair(t *testing.T) {
	t.Parallel()
	n := start(t, t.TempDir())
	defer n.stop()
	n.create("dlq.plain")
	n.create("dlq.compacted", config.DeadLetterEnableKey, "true", "cleanup.policy", "compact")
	for topic, repair := range map[string]string{
		"dlq.missing": "--dead-letter-topic", "dlq.plain": "--dead-letter-topic", "dlq.compacted": "Set its cleanup.policy",
		"other": "Choose one",
	} {
		err := n.writeDeadLetter(topic)
		if refusal, _ := errors.AsType[share.Refusal](err); !strings.Contains(string(refusal), repair) {
			t.Errorf("topic %s: got %v, want a refusal that says %q", topic, err, repair)
		}
	}
}

// This node has no ACLs, and cannot even log in to itself.
func TestAutomaticDeadLettersHaveCopiesUnderAnAuthorizer(t *testing.T) {
	t.Parallel()
	n := start(t, t.TempDir(), withLogins(standardAuthorizer, "super.users=User:alice")...)
	defer n.stop()
	mustEqual(t, n.storeDeadLetterOf("g").Copy, true)
	mustEqual(t, deadLetters{n.broker}.Exposure("dlq.g", "jobs"), "")
}

func TestExposureOfDeadLettersFollowsTheACLs(t *testing.T) {
	t.Parallel()
	n := start(t, t.TempDir(), standardAuthorizer, "allow.everyone.if.no.acl.found=true")
	defer n.stop()
	for _, step := range []struct {
		topic      string
		permission auth.Permission
		principal  string
		want       string
	}{
		{"jobs", auth.Allow, "User:a", "^Topic dlq.g has no ACLs, so allow.everyone.if.no.acl.found"},
		{"dlq.g", auth.Allow, "User:b", "no match on topic jobs: .*resourceName=dlq.g.*principal=User:b"},
		{"jobs", auth.Allow, "User:b", "^$"},
		{"jobs", auth.Deny, "Group:c", "no match on topic dlq.g: .*resourceName=jobs.*principal=Group:c"},
		{"dlq.g", auth.Deny, "Group:c", "^$"},
	} {
		acl := wire.CreateAclsRequestAclCreation{
			ResourceType: int8(auth.Topic), ResourceName: step.topic, ResourcePatternType: int8(auth.Literal), Principal: step.principal,
			Host: "*", Operation: int8(auth.Read), PermissionType: int8(step.permission),
		}
		roundTrip(n, &wire.CreateAclsRequest{Creations: []wire.CreateAclsRequestAclCreation{acl}}, 3, &wire.CreateAclsResponse{})
		waittest.Until(t, "the exposure matches "+step.want, func() bool {
			return regexp.MustCompile(step.want).MatchString(deadLetters{n.broker}.Exposure("dlq.g", "jobs"))
		})
	}
}

func TestClusterActionSufficesForDeadLetters(t *testing.T) {
	t.Parallel()
	n := start(t, t.TempDir(), withLogins(standardAuthorizer, "super.users=User:alice")...)
	defer n.stop()
	admin, broker := n.raw(), n.raw()
	admin.authenticate("alice", "pw")
	broker.authenticate("bob", "pw")

	create := func(c *rawClient, topic, enable string) wire.ErrorCode {
		resp := sendJSON(t, c, wire.APIKeyCreateTopics, `{"TimeoutMs":30000,"Topics":[{"Name":"`+topic+`","NumPartitions":1,`+
			`"ReplicationFactor":1,"Configs":[{"Name":"`+config.DeadLetterEnableKey+`","Value":"`+enable+`"}]}]}`)
		return resp.(*wire.CreateTopicsResponse).Topics[0].ErrorCode
	}
	mayWrite := func(topic string) bool {
		records := []wire.ProduceRequestPartitionProduceData{{Records: recordsAt(batch.None, 1, time.Now().UnixMilli())}}
		req := &wire.ProduceRequest{Acks: -1, TimeoutMs: timeoutMs}
		req.TopicData = []wire.ProduceRequestTopicProduceData{{Name: topic, PartitionData: records}}
		resp := new(wire.ProduceResponse)
		broker.roundTrip(req, 9, resp)
		return resp.Responses[0].PartitionResponses[0].ErrorCode != wire.TopicAuthorizationFailed
	}
	mustEqual(t, create(admin, "jobs", "false"), wire.None)
	mustEqual(t, create(admin, "dlq.a", "true"), wire.None)
	mustEqual(t, create(broker, "dlq.b", "true"), wire.TopicAuthorizationFailed)
	mustEqual(t, mayWrite("dlq.a"), false)

	sendJSON(t, admin, wire.APIKeyCreateAcls, `{"Creations":[{"ResourceType":4,"ResourceName":"kafka-cluster","ResourcePatternType":3,`+
		`"Principal":"User:bob","Host":"*","Operation":9,"PermissionType":3}]}`)
	waittest.Until(t, "the ACL applies", func() bool { return mayWrite("dlq.a") })
	mustEqual(t, create(broker, "dlq.b", "true"), wire.None)
	mustEqual(t, create(broker, "other", "false"), wire.TopicAuthorizationFailed)
	mustEqual(t, mayWrite("jobs"), false)
}
