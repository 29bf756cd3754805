package console

import (
	"fmt"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
	"github.com/twmb/franz-go/pkg/sr"

	"github.com/brolga-io/brolga/internal/client/records"
	"github.com/brolga-io/brolga/internal/client/records/codec"
	"github.com/brolga-io/brolga/internal/client/schema"
	"github.com/brolga-io/brolga/internal/service/console/view"
)

const storedEncryptRule = `,"ruleSet":{"domainRules":[{"name":"hide","type":"ENCRYPT"}]}`

// newEnvWithStoredSubjects has the topics pay and plain, and the topic of a registry that the console does not know.
func newEnvWithStoredSubjects(t *testing.T) *testEnv {
	t.Helper()
	return withStoredSubjects(newTestEnv(t))
}

func withStoredSubjects(w *testEnv) *testEnv {
	for _, topic := range []string{records.SchemasTopic, "pay", "plain"} {
		w.topic(topic, 1)
	}
	return w
}

// storeVersion writes what a registry stores for a version of a subject. more holds further members of its JSON.
func (w *testEnv) storeVersion(subject string, version int, more string) {
	w.t.Helper()
	record := &kgo.Record{
		Topic: records.SchemasTopic,
		Key:   fmt.Appendf(nil, `{"keytype":"SCHEMA","subject":%q,"version":%d,"magic":1}`, subject, version),
		Value: fmt.Appendf(nil, `{"subject":%q,"version":%d,"id":%[2]d,"schema":"\"int\""%s}`, subject, version, more),
	}
	if err := w.client().ProduceSync(w.t.Context(), record).FirstErr(); err != nil {
		w.t.Fatal(err)
	}
}

func producing(message view.NewMessage) view.Produce {
	return view.Produce{Messages: []view.NewMessage{message}}
}

func TestAConsoleWithoutARegistryDoesNotBypassTheTopicsSchema(t *testing.T) {
	t.Parallel()
	w := newEnvWithStoredSubjects(t)
	typed := producing(view.NewMessage{Value: new("1")})
	get[records.Produced](w, "POST", "topics/pay/messages", typed)

	w.storeVersion("pay-value", 1, "")
	for _, path := range []string{"topics/pay/messages?dryRun=true", "topics/pay/messages"} {
		problem := w.rejected("POST", path, typed, 400, "INVALID_REQUEST")
		if problem.Field != "messages.0.value" || !strings.Contains(problem.Message, "pay-value") || !strings.Contains(problem.Message, "--raw") {
			t.Errorf("%s: %+v", path, problem)
		}
	}

	// The form sends all parts in base64 if one of them is binary.
	besideBinaryKey := view.NewMessage{Key: new("AA=="), Value: new("MQ=="), Encoding: records.EncodingBase64}
	w.rejected("POST", "topics/pay/messages", producing(besideBinaryKey), 400, "INVALID_REQUEST")
	w.rejected("POST", "topics/pay/messages", producing(view.NewMessage{Value: new("a pasted \f")}), 400, "INVALID_REQUEST")

	get[records.Produced](w, "POST", "topics/plain/messages", typed)
	for _, harmless := range []view.NewMessage{
		{Key: new("a tombstone")},
		{Value: new("AAAAAAEC"), Encoding: records.EncodingBase64},
		{Value: new("MQ=="), Encoding: records.EncodingBase64, Headers: []view.NewHeader{{Name: schema.Header(false), Value: new("AAAAAAE=")}}},
		{From: &records.RecordRef{}, Keep: []codec.PayloadPart{codec.PartValue}},
	} {
		get[records.Produced](w, "POST", "topics/pay/messages", producing(harmless))
	}

	w.storeVersion("pay-value", 2, storedEncryptRule)
	problem := w.rejected("POST", "topics/pay/messages", typed, 400, "INVALID_REQUEST")
	if !strings.Contains(problem.Message, "ENCRYPT") || strings.Contains(problem.Message+problem.Hint, "--raw") {
		t.Errorf("the refusal for a schema that encrypts is %+v", problem)
	}
}

func TestAUserWhoMayNotReadTheStoredSubjectsIsNotRefused(t *testing.T) {
	t.Parallel()
	w := newEnvWithStoredSubjects(t)
	w.storeVersion("pay-value", 1, "")
	w.fake.ControlKey(int16(kmsg.Fetch), func(request kmsg.Request) (kmsg.Response, error, bool) {
		w.fake.KeepControl()
		fetch := request.(*kmsg.FetchRequest)
		response := fetch.ResponseKind().(*kmsg.FetchResponse)
		for _, topic := range fetch.Topics {
			response.Topics = append(response.Topics, kmsg.FetchResponseTopic{Topic: topic.Topic, TopicID: topic.TopicID,
				Partitions: []kmsg.FetchResponseTopicPartition{{ErrorCode: kerr.TopicAuthorizationFailed.Code}}})
		}
		return response, nil, true
	})

	get[records.Produced](w, "POST", "topics/pay/messages", producing(view.NewMessage{Value: new("1")}))
}

func TestStoredSubjectsStillApplyWhileTheirTopicIsUnavailable(t *testing.T) {
	t.Parallel()
	w := newEnvWithStoredSubjects(t)
	w.storeVersion("pay-value", 1, "")
	typed := producing(view.NewMessage{Value: new("1")})
	w.rejected("POST", "topics/pay/messages", typed, 400, "INVALID_REQUEST")

	w.fake.ControlKey(int16(kmsg.ListOffsets), func(request kmsg.Request) (kmsg.Response, error, bool) {
		w.fake.KeepControl()
		return request.ResponseKind(), nil, true
	})
	get[records.Produced](w, "POST", "topics/plain/messages", typed)
	w.rejected("POST", "topics/pay/messages", typed, 400, "INVALID_REQUEST")
}

func TestANamedTypeIsRefusedOnlyIfTheTopicsSchemaEncrypts(t *testing.T) {
	t.Parallel()
	t.Run("without a registry", func(t *testing.T) {
		t.Parallel()
		w := withStoredSubjects(newKafkaUI(t, "kafka.clusters.0.serde.0.name=ProtobufFile",
			"kafka.clusters.0.serde.0.properties.protobufFilesDir="+namedTypeDir,
			"kafka.clusters.0.serde.0.properties.protobufMessageNameByTopic.pay=shop.Order"))
		order := producing(view.NewMessage{Value: new(`{"id":7}`)})
		w.storeVersion("pay-value", 1, "")
		w.storeVersion("pay-key", 3, storedEncryptRule)
		get[records.Produced](w, "POST", "topics/pay/messages", order)
		w.storeVersion("pay-value", 2, storedEncryptRule)
		w.rejected("POST", "topics/pay/messages", order, 400, "INVALID_REQUEST")
	})

	t.Run("with a registry", func(t *testing.T) {
		t.Parallel()
		w, registry := newSchemaEnv(t)
		registry.SeedSchema("types", 1, 2, sr.Schema{Type: sr.TypeProtobuf, Schema: `syntax = "proto3"; message Order { int32 id = 1; }`})
		rules := &sr.SchemaRuleSet{DomainRules: []sr.SchemaRule{{Name: "hide", Type: "ENCRYPT", Mode: sr.SchemaRuleModeWriteRead}}}
		registry.SeedSchema("secrets-value", 1, 3, sr.Schema{Schema: `"string"`, SchemaRuleSet: rules})
		w.topic("secrets", 1)
		order := view.Produce{ValueMessage: "Order", ProtoSubject: "types", Messages: []view.NewMessage{{Value: new(`{"id":7}`)}}}
		get[records.Produced](w, "POST", "topics/orders/messages", order)
		problem := w.rejected("POST", "topics/secrets/messages", order, 400, "INVALID_REQUEST")
		if !strings.Contains(problem.Message, "ENCRYPT") {
			t.Errorf("the message %q does not name the rule", problem.Message)
		}
	})
}

func TestAnotherSchemaDoesNotBypassOneThatEncrypts(t *testing.T) {
	t.Parallel()
	w, registry := newSchemaEnv(t)
	withStoredSubjects(w).topic("failed", 1)
	rules := &sr.SchemaRuleSet{DomainRules: []sr.SchemaRule{{Name: "hide", Type: "ENCRYPT", Mode: sr.SchemaRuleModeWriteRead}}}
	registry.SeedSchema("pay-value", 1, 3, sr.Schema{Schema: `"string"`, SchemaRuleSet: rules})
	registry.SeedSchema("other", 1, 4, sr.Schema{Schema: `"int"`})

	withOther := producing(view.NewMessage{Value: new("1"), ValueSchema: &codec.RecordSchema{Subject: "other"}})
	w.rejected("POST", "topics/pay/messages", withOther, 400, "INVALID_REQUEST")
	get[records.Produced](w, "POST", "topics/plain/messages", withOther)
	w.rejected("POST", "topics/plain/messages/resend", view.Resend{Topic: "pay", Messages: []records.RecordRef{{}}}, 400, "INVALID_REQUEST")

	fromPay := []view.NewHeader{{Name: "__connect.errors.topic", Value: new("pay")}}
	get[records.Produced](w, "POST", "topics/failed/messages", producing(view.NewMessage{Value: new("decrypted"), Headers: fromPay}))
	if _, got := w.send("POST", "topics/failed/redrive", records.Redrive{}); !strings.Contains(got, "ENCRYPT") {
		t.Errorf("the redrive was not refused: %s", got)
	}

	encrypted := &kgo.Record{Topic: "plain", Value: framed(3, "\x0ccipher")}
	if err := w.client().ProduceSync(t.Context(), encrypted).FirstErr(); err != nil {
		t.Fatal(err)
	}
	get[records.Produced](w, "POST", "topics/plain/messages/resend", view.Resend{Topic: "pay", Messages: []records.RecordRef{{Offset: 1}}})
}

func TestNeitherTheAPINorACopyBypassesASchemaThatEncrypts(t *testing.T) {
	t.Parallel()
	withRegistry, registry := newSchemaEnv(t)
	rules := &sr.SchemaRuleSet{DomainRules: []sr.SchemaRule{{Name: "hide", Type: "ENCRYPT", Mode: sr.SchemaRuleModeWriteRead}}}
	registry.SeedSchema("pay-value", 1, 3, sr.Schema{Schema: `"string"`, SchemaRuleSet: rules})
	without := newEnvWithStoredSubjects(t)
	without.storeVersion("pay-value", 1, storedEncryptRule)

	for _, w := range []*testEnv{withStoredSubjects(withRegistry), without} {
		typed := producing(view.NewMessage{Value: new("secret")})
		get[records.Produced](w, "POST", "topics/plain/messages", typed)
		w.rejected("POST", "topics/pay/messages", typed, 400, "INVALID_REQUEST")
		w.rejected("POST", "topics/plain/messages/resend", view.Resend{Topic: "pay", Messages: []records.RecordRef{{}}}, 400, "INVALID_REQUEST")
		if got := w.copyAll("plain", view.CopyRange{To: "pay"}); !strings.Contains(got, "ENCRYPT") {
			t.Errorf("the copy was not refused: %s", got)
		}
	}
}
