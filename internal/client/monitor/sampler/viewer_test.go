package sampler

import (
	"log/slog"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brolga-io/brolga/internal/client/monitor/history"
)

// If Kafka fails to handle a Metadata request, it returns the error for each topic, whether or not the user may describe it.
func TestHistoryOfADeletedTopicRequiresPermission(t *testing.T) {
	for code, want := range map[*kerr.Error]bool{
		kerr.UnknownTopicOrPartition: true, kerr.InvalidTopicException: true,
		kerr.TopicAuthorizationFailed: false, kerr.UnknownServerError: false,
	} {
		t.Run(code.Message, func(t *testing.T) {
			broker, err := kfake.NewCluster(kfake.NumBrokers(1))
			if err != nil {
				t.Fatal(err)
			}
			t.Cleanup(broker.Close)
			broker.ControlKey(kmsg.Metadata.Int16(), func(req kmsg.Request) (kmsg.Response, error, bool) {
				broker.KeepControl()
				resp := req.ResponseKind().(*kmsg.MetadataResponse)
				for _, topic := range req.(*kmsg.MetadataRequest).Topics {
					resp.Topics = append(resp.Topics, kmsg.MetadataResponseTopic{Topic: topic.Topic, ErrorCode: code.Code})
				}
				return resp, nil, len(resp.Topics) > 0
			})

			s, err := Open(t.Context(), "c", Options{Bootstrap: broker.ListenAddrs()}, slog.New(slog.DiscardHandler), time.Now)
			if err != nil {
				t.Fatal(err)
			}
			t.Cleanup(s.Close)
			s.Meta.poll(t.Context(), s.Now)
			s.Store.AddSample(history.Sample{At: s.Now(), Topics: []history.TopicValues{{Topic: "deleted", Records: 1}}})

			granted, err := s.fetchGrants(t.Context(), nil)
			if err != nil {
				t.Fatal(err)
			}
			if got := granted.topics["deleted"].allowed; got != want {
				t.Errorf("got allowed %t, want %t", got, want)
			}
		})
	}
}
