package console

import (
	"fmt"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brolga-io/brolga/internal/client/records"
	"github.com/brolga-io/brolga/internal/client/records/codec"
	"github.com/brolga-io/brolga/internal/service/console/view"
)

// newEnvWithStoredSubjects has the topics pay and plain, and the topic of a registry that the console does not know.
func newEnvWithStoredSubjects(t *testing.T) *testEnv {
	t.Helper()
	w := newTestEnv(t)
	for _, topic := range []string{records.SchemasTopic, "pay", "plain"} {
		w.topic(topic, 1)
	}
	return w
}

// storeVersion writes what a registry stores for a version of pay-value. more holds further members of its JSON.
func (w *testEnv) storeVersion(version int, more string) {
	w.t.Helper()
	record := &kgo.Record{
		Topic: records.SchemasTopic,
		Key:   fmt.Appendf(nil, `{"keytype":"SCHEMA","subject":"pay-value","version":%d,"magic":1}`, version),
		Value: fmt.Appendf(nil, `{"subject":"pay-value","version":%d,"id":%[1]d,"schema":"\"int\""%s}`, version, more),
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

	w.storeVersion(1, "")
	for _, path := range []string{"topics/pay/messages?dryRun=true", "topics/pay/messages"} {
		problem := w.rejected("POST", path, typed, 400, "INVALID_REQUEST")
		if problem.Field != "messages.0.value" || !strings.Contains(problem.Message, "pay-value") || !strings.Contains(problem.Message, "--raw") {
			t.Errorf("%s: %+v", path, problem)
		}
	}

	get[records.Produced](w, "POST", "topics/plain/messages", typed)
	for _, harmless := range []view.NewMessage{
		{Key: new("a tombstone")},
		{Value: new("AAAAAAEC"), Encoding: records.EncodingBase64},
		{From: &records.RecordRef{}, Keep: []codec.PayloadPart{codec.PartValue}},
	} {
		get[records.Produced](w, "POST", "topics/pay/messages", producing(harmless))
	}

	w.storeVersion(2, `,"ruleSet":{"domainRules":[{"name":"hide","type":"ENCRYPT"}]}`)
	problem := w.rejected("POST", "topics/pay/messages", typed, 400, "INVALID_REQUEST")
	if !strings.Contains(problem.Message, "ENCRYPT") || strings.Contains(problem.Message+problem.Hint, "--raw") {
		t.Errorf("the refusal for a schema that encrypts is %+v", problem)
	}
}

func TestAUserWhoMayNotReadTheStoredSubjectsIsNotRefused(t *testing.T) {
	t.Parallel()
	w := newEnvWithStoredSubjects(t)
	w.storeVersion(1, "")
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
