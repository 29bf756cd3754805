package console

import (
	"errors"
	"log/slog"
	"net"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brolga-io/brolga/internal/client/failure"
	"github.com/brolga-io/brolga/internal/client/manage"
	"github.com/brolga-io/brolga/internal/model/config"
)

func TestEveryErrorIDIsLoggedWithItsCause(t *testing.T) {
	t.Parallel()
	cause := errors.New("the secret cause")
	explained, _ := failure.Explain(cause)
	for _, err := range []error{cause, explained, failure.OfPartition("t", 0, cause)} {
		var log strings.Builder
		op := manage.Operation{Log: slog.New(slog.NewTextHandler(&log, nil))}
		_, problem := op.Explain(err, "", "")

		if problem.ID == "" || !strings.Contains(problem.Message, problem.ID) {
			t.Errorf("the user does not see an ID in %+v", problem)
		}
		if strings.Contains(problem.Message, "secret") {
			t.Errorf("the user sees the cause in %q", problem.Message)
		}
		if text := log.String(); !strings.Contains(text, problem.ID) || !strings.Contains(text, cause.Error()) {
			t.Errorf("the log lacks the ID %s or the cause: %s", problem.ID, text)
		}
	}
}

// listCrashedBroker makes the cluster's metadata begin with broker 7, which drops every connection, as before it is fenced.
func listCrashedBroker(t *testing.T, fake *kfake.Cluster) {
	t.Helper()
	listener, err := new(net.ListenConfig).Listen(t.Context(), "tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { listener.Close() })
	go func() {
		for conn, err := listener.Accept(); err == nil; conn, err = listener.Accept() {
			conn.Close()
		}
	}()

	live, err := net.ResolveTCPAddr("tcp", fake.ListenAddrs()[0])
	if err != nil {
		t.Fatal(err)
	}
	fake.ControlKey(kmsg.Metadata.Int16(), func(req kmsg.Request) (kmsg.Response, error, bool) {
		fake.KeepControl()
		resp := req.ResponseKind().(*kmsg.MetadataResponse)
		resp.ControllerID = 0
		resp.Brokers = []kmsg.MetadataResponseBroker{
			{NodeID: 7, Host: "127.0.0.1", Port: int32(listener.Addr().(*net.TCPAddr).Port)},
			{NodeID: 0, Host: "127.0.0.1", Port: int32(live.Port)},
		}
		return resp, nil, true
	})
}

func TestOneCrashedBrokerIsNotAnOutageOfTheCluster(t *testing.T) {
	t.Parallel()
	fake := startFake(t)
	listCrashedBroker(t, fake)
	w := newTestEnv(t, func(o *Options) { o.Clusters[0].Bootstrap = fake.ListenAddrs() })

	problem := w.rejected("GET", "brokers/7/configs", nil, 502, failure.CodeOffline)
	if !strings.HasPrefix(problem.Message, "Broker 7 is unreachable") {
		t.Errorf("the Configs tab says %q", problem.Message)
	}
}

func TestDeadLetterTopicIsCheckedWithTheConfigsOfALiveBroker(t *testing.T) {
	t.Parallel()
	fake := startFake(t)
	listCrashedBroker(t, fake)
	fake.ControlKey(kmsg.DescribeConfigs.Int16(), func(req kmsg.Request) (kmsg.Response, error, bool) {
		fake.KeepControl()
		resp := req.ResponseKind().(*kmsg.DescribeConfigsResponse)
		for _, r := range req.(*kmsg.DescribeConfigsRequest).Resources {
			resp.Resources = append(resp.Resources, kmsg.DescribeConfigsResponseResource{
				ResourceType: r.ResourceType, ResourceName: r.ResourceName, Configs: []kmsg.DescribeConfigsResponseResourceConfig{
					{Name: "errors.deadletterqueue.topic.name.prefix", Value: new("failed.")}, {Name: config.DeadLetterEnableKey, Value: new("true")},
				},
			})
		}
		return resp, nil, true
	})
	w := newTestEnv(t, func(o *Options) { o.Clusters[0].Bootstrap = fake.ListenAddrs() })

	if warning := w.s.clusters.find("fake").Resources().DeadLetterWarning(t.Context(), "failed.jobs", nil, nil); warning != "" {
		t.Errorf("got the warning %q", warning)
	}
}
