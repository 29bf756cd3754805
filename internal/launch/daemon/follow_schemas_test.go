package daemon

import (
	"fmt"
	"testing"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brolga-io/brolga/internal/base/sched/waittest"
	"github.com/brolga-io/brolga/internal/service/registry"
)

func TestABrokerFollowsSchemasThatAppearAfterItsStartWithoutBeingAsked(t *testing.T) {
	t.Parallel()
	r := start(t, t.TempDir(), "schema.registry.listener=http://127.0.0.1:0")
	defer r.stop()
	client := must(kgo.NewClient(kgo.SeedBrokers(r.address()), kgo.DefaultProduceTopic(registry.Topic)))(t)
	defer client.Close()

	must(kadm.NewClient(client).CreateTopic(t.Context(), 1, 1, map[string]*string{"cleanup.policy": new("compact")}, registry.Topic))(t)
	must(client.ProduceSync(t.Context(), kgo.KeyStringRecord(`{"keytype":"SCHEMA","subject":"t-value","version":1,"magic":1}`,
		`{"subject":"t-value","version":1,"id":1,"schema":"\"string\""}`)).First())(t)

	waittest.Eventually(t, func() error {
		if got := r.Registry.Counts().Subjects; got != 1 {
			return fmt.Errorf("the broker knows %d subjects, want 1", got)
		}
		return nil
	})
}
