package resources

import (
	"errors"
	"testing"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brolga-io/brolga/internal/model/auth"
)

func startFake(t *testing.T) (*kfake.Cluster, Admin) {
	t.Helper()
	fake, err := kfake.NewCluster(kfake.NumBrokers(1), kfake.SeedTopics(1, "t"))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(fake.Close)
	client, err := kgo.NewClient(kgo.SeedBrokers(fake.ListenAddrs()...))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(client.Close)
	return fake, Admin{Kafka: client}
}

func errorOf[T any](_ T, err error) error { return err }

func TestResponseWithoutResultIsAnError(t *testing.T) {
	t.Parallel()
	fake, c := startFake(t)
	fake.Control(func(req kmsg.Request) (kmsg.Response, error, bool) {
		fake.KeepControl()
		return req.ResponseKind(), nil, req.Key() != kmsg.Metadata.Int16() && req.Key() != kmsg.ApiVersions.Int16()
	})
	ctx := t.Context()
	deleted, err := c.DeleteTopics(ctx, []string{"t"}, nil)
	added, addErr := c.AddPartitions(ctx, []NewPartitions{{Topic: "t", Count: 2}}, false)
	for name, err := range map[string]error{
		"CreateACLs":       errorOf(c.CreateACLs(ctx, make([]auth.ACL, 1))),
		"DeleteACLs":       errorOf(c.DeleteACLs(ctx, make([]auth.ACL, 1))),
		"Configs":          errorOf(c.Configs(ctx, kmsg.ConfigResourceTypeTopic, "t")),
		"AlterConfigs":     errorOf(c.AlterConfigs(ctx, ConfigChange{Kind: kmsg.ConfigResourceTypeTopic, Name: "t"}, false)),
		"CreateTopic":      errorOf(c.CreateTopic(ctx, NewTopic{Name: "new"}, false)),
		"AddPartitions":    errors.Join(addErr, added.Of("t")),
		"DeleteTopics":     errors.Join(err, deleted.Of("t")),
		"AlterQuota":       errorOf(c.AlterQuota(ctx, kadm.AlterClientQuotaEntry{}, false)),
		"DeleteCredential": c.DeleteCredential(ctx, "u", kadm.ScramSha256),
	} {
		if !errors.Is(err, errOmitted) {
			t.Errorf("%s returned %v", name, err)
		}
	}
}

func TestDeletionByIDSparesANewTopicOfTheSameName(t *testing.T) {
	t.Parallel()
	_, c := startFake(t)
	results, err := c.DeleteTopics(t.Context(), []string{"t"}, map[string][16]byte{"t": {1}})
	if err != nil || !errors.Is(results["t"], kerr.UnknownTopicID) {
		t.Errorf("got %v and %v", results, err)
	}
}
