package kubernetes

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"net"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brolga-io/brolga/internal/model/config"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// scaleCheck is `brolga kubernetes check-scale`, which runs before an upgrade or a rollback changes the StatefulSets.
type scaleCheck struct {
	log *slog.Logger
	secrets
	bootstrap, domain, removedHosts string
	firstID, brokers                int
	controllers                     controllerList
	timeout                         time.Duration

	lookup func(ctx context.Context, host string) ([]string, error) // nil selects DNS
}

func (s *scaleCheck) declare(cmd *cobra.Command) {
	s.declareForClient(cmd)
	f := cmd.Flags()
	f.StringVar(&s.bootstrap, "bootstrap-server", "", "addresses of the remaining brokers' internal listeners")
	f.StringVar(&s.domain, "domain", "", "DNS name of the pods' headless Service")
	f.StringVar(&s.removedHosts, "removed-hosts", "", "DNS names of the first pods that would be removed, separated by commas")
	f.IntVar(&s.firstID, "first-node-id", 0, "node ID of the first broker")
	f.IntVar(&s.brokers, "brokers", 1, "number of brokers that remain")
	f.Var(&s.controllers, "controllers", "the voters that remain, as id@host:port,…")
	f.DurationVar(&s.timeout, "timeout", 30*time.Second, "how long to wait for the cluster")
}

// run returns an error if a node that would be removed is still needed, or if that cannot be determined. An unavailable
// cluster from which no pod is removed passes, because the change may be the one that repairs it.
func (s *scaleCheck) run(ctx context.Context) error {
	if !s.mayExist(ctx, s.domain) {
		s.log.Info("The release has no running pods")
		return nil
	}

	limited, cancel := context.WithTimeout(ctx, s.timeout)
	defer cancel()
	var obstacles []string
	err := retry(limited, s.log, "the cluster", func(ctx context.Context) (err error) {
		obstacles, err = s.inspect(ctx)
		return err
	})
	switch {
	case len(obstacles) > 0:
		return fmt.Errorf("The scale-down is rejected, and nothing has been changed:\n  %s\n"+
			"Remove the nodes from the cluster first, and then try again. If this was a rollback, Helm accepts no upgrade until you run "+
			"helm rollback with the deployed revision", strings.Join(obstacles, "\n  "))
	case ctx.Err() != nil:
		return ctx.Err()
	case err == nil:
		s.log.Info("No node that would be removed hosts replicas or is a voter")
		return nil
	}

	// The cluster could not be inspected, so the change is safe only if it removes no running pod.
	for _, host := range config.SplitList(s.removedHosts) {
		if s.mayExist(ctx, host) {
			return fmt.Errorf("The scale-down is rejected, because the cluster cannot confirm that %s holds no data: %w", host, err)
		}
	}
	s.log.Warn("The cluster is not available, but no running pod would be removed", "err", err)
	return nil
}

// mayExist reports whether a pod has this name. It returns true if DNS fails.
func (s *scaleCheck) mayExist(ctx context.Context, host string) bool {
	lookup := s.lookup
	if lookup == nil {
		lookup = net.DefaultResolver.LookupHost
	}

	// The final dot keeps the resolver from trying its search domains.
	_, err := lookup(ctx, host+".")
	var dns *net.DNSError
	return !errors.As(err, &dns) || !dns.IsNotFound
}

// inspect returns one sentence for each reason why a node cannot be removed.
func (s *scaleCheck) inspect(ctx context.Context) ([]string, error) {
	client, err := s.connect(config.SplitList(s.bootstrap)...)
	if err != nil {
		return nil, permanentError{err}
	}
	defer client.Close()

	// A broker forwards DescribeQuorum to the active controller, which may be one of those to be removed.
	state, err := quorumClient{client}.describe(ctx)
	if err != nil {
		return nil, err
	}

	topics, err := kmsg.NewPtrMetadataRequest().RequestWith(ctx, state.source)
	if err != nil {
		return nil, err
	}
	return s.obstacles(topics, state), nil
}

// obstacles returns a sentence for each node to be removed that hosts replicas or is a voter.
func (s *scaleCheck) obstacles(topics *kmsg.MetadataResponse, state *quorumState) (all []string) {
	replicas := map[int32]int{}
	for _, t := range topics.Topics {
		for _, p := range t.Partitions {
			for _, id := range p.Replicas {
				if int(id) < s.firstID || int(id) >= s.firstID+s.brokers {
					replicas[id]++
				}
			}
		}
	}

	for _, id := range slices.Sorted(maps.Keys(replicas)) {
		all = append(all, fmt.Sprintf("Broker %d hosts %d replicas: run brolga cluster decommission %[1]d", id, replicas[id]))
	}
	for _, v := range state.CurrentVoters {
		// A voter with replicas already has a sentence above.
		if !slices.Contains(s.controllers.ids(), v.ReplicaID) && replicas[v.ReplicaID] == 0 {
			all = append(all, fmt.Sprintf("Node %d is a voter: run kafka-metadata-quorum remove-controller --controller-id %[1]d "+
				"--controller-directory-id=%s", v.ReplicaID, wire.UUID(v.ReplicaDirectoryID)))
		}
	}
	return all
}
