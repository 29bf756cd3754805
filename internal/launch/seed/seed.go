// Package seed creates the initial topics and other resources of a server or a test broker.
package seed

import (
	"context"
	"fmt"
	"log/slog"
	"net/netip"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brolga-io/brolga/internal/client/apply"
	"github.com/brolga-io/brolga/internal/client/manage/resources"
	"github.com/brolga-io/brolga/internal/client/schema/schemaclient"
	"github.com/brolga-io/brolga/internal/model/adminapi"
	"github.com/brolga-io/brolga/internal/model/auth"
	"github.com/brolga-io/brolga/internal/service/registry"
)

const timeout = time.Minute

// Plan is what a broker contains when it becomes ready.
type Plan struct {
	Topics []resources.NewTopic
	File   *apply.File // may be nil
}

// NeedsRegistry reports whether the plan has schemas.
func (p Plan) NeedsRegistry() bool { return p.File != nil && p.File.HasSchemas() }

// Run applies the file and then creates the topics, so that a topic in both is an error and not a silently skipped definition.
// schemas may be nil, and is otherwise used as principal.
func (p Plan) Run(ctx context.Context, connect []kgo.Opt, schemas *registry.Server, principal auth.Principal, log *slog.Logger) error {
	if len(p.Topics) == 0 && p.File == nil {
		return nil
	}

	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()

	own := []kgo.Opt{kgo.ClientID("brolga-seed"), kgo.DisableClientMetrics(), kgo.MetadataMinAge(10 * time.Millisecond)}
	client, err := kgo.NewClient(slices.Concat(adminapi.ClientOptions(), own, connect)...)
	if err != nil {
		return err
	}
	defer client.Close()

	cluster := apply.Target{Kafka: client}
	// The transport calls the registry in this process, so the URL is a placeholder.
	if schemas != nil {
		cluster.Registry, err = schemaclient.New(schemaclient.Options{
			URLs:      []string{"http://localhost"},
			Transport: schemas.Transport(principal, netip.AddrFrom4([4]byte{127, 0, 0, 1})),
			Timeout:   timeout,
			Now:       time.Now,
		})
		if err != nil {
			return err
		}
	}

	if p.File != nil {
		if err := apply.Seed(ctx, p.File, cluster, log); err != nil {
			return err
		}
	}

	for _, topic := range p.Topics {
		if _, err := (resources.Admin{Kafka: client}).CreateTopic(ctx, topic, false); err != nil {
			return fmt.Errorf("failed to create topic %q: %w", topic.Name, err)
		}
	}
	return nil
}
