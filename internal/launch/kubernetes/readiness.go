package kubernetes

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brolga-io/brolga/internal/base/web"
	"github.com/brolga-io/brolga/internal/model/auth/provision"
)

// readiness serves the pod's probes. Unlike the node's own endpoints, they respond while the node recovers its logs or
// waits for a quorum, so the liveness probe needs no estimate of the startup time.
type readiness struct {
	nodeURL string // the node's /readyz
	http    *http.Client
	pending atomic.Pointer[error] // why the node has not caught up yet; points to nil once it has
}

func newReadiness(nodeURL string) *readiness {
	const timeout = 3 * time.Second
	r := &readiness{nodeURL: nodeURL, http: web.NewClient(&http.Transport{MaxConnsPerHost: 1}, timeout, web.FollowReads)}
	r.set(errors.New("the node is starting"))
	return r
}

// set records why the node has not caught up yet, or with nil that it has.
func (r *readiness) set(pending error) { r.pending.Store(&pending) }

// check returns nil if the node has caught up since the process started and can serve clients now.
func (r *readiness) check() error {
	if err := *r.pending.Load(); err != nil {
		return err
	}

	resp, err := r.http.Get(r.nodeURL)
	if err != nil {
		return err
	}
	defer resp.Body.Close()

	reason, _ := io.ReadAll(io.LimitReader(resp.Body, 1<<10)) // a partial reason is still useful
	if resp.StatusCode != http.StatusOK {
		return errors.New(strings.TrimSpace(string(reason)))
	}
	return nil
}

func (r *readiness) handler() http.Handler {
	mux := http.NewServeMux()
	mux.HandleFunc("GET /healthz", func(w http.ResponseWriter, _ *http.Request) { fmt.Fprintln(w, "ok") })
	mux.HandleFunc("GET /readyz", func(w http.ResponseWriter, _ *http.Request) {
		if err := r.check(); err != nil {
			http.Error(w, err.Error(), http.StatusServiceUnavailable)
			return
		}
		fmt.Fprintln(w, "ok")
	})
	return mux
}

// serve serves the probes until stop is called.
func (r *readiness) serve(address web.Address) (stop func(), err error) {
	s, err := web.Listen(address, web.Options{MaxConns: 32, WriteTimeout: 10 * time.Second})
	if err != nil {
		return nil, fmt.Errorf("failed to serve the probes: %w", err)
	}
	s.Serve(context.Background(), r.handler())
	return s.Close, nil
}

// catchUp waits until the started node is in sync, and then makes the pod ready.
func (p *pod) catchUp(ctx context.Context, ready *readiness) {
	checker := &syncCheck{secrets: p.secrets, id: p.id, target: -1}
	if p.isController() {
		checker.controllers = p.controllers
	}
	if p.broker {
		checker.broker = fmt.Sprintf("%s:%d", p.fqdn(), internalPort)
	}

	err := retry(ctx, p.log, "the node to catch up", func(ctx context.Context) error {
		err := checker.check(ctx)
		ready.set(err)
		return err
	})
	if err != nil {
		return // the pod is stopping
	}

	p.log.Info("The node is in sync, and the pod is ready")
	if p.isController() {
		_ = retry(ctx, p.log, "the quorum to become dynamic", checker.makeDynamic) // fails only if the pod is stopping
	}
}

// syncCheck determines whether stopping another node would leave this one's replicas and vote to take over.
type syncCheck struct {
	secrets
	id          int32
	controllers controllerList // nil unless the node is a controller
	broker      string         // address of the node's internal listener, or "" unless it is a broker

	target   int64 // metadata offset that a controller must reach, or -1 until it is known
	adminSet bool  // the administrator's password has been set
}

// check returns nil if the node is in sync, and otherwise the reason why it is not.
func (c *syncCheck) check(ctx context.Context) error {
	if c.controllers != nil {
		q, err := dialQuorum(c.secrets, c.controllers)
		if err != nil {
			return err
		}
		defer q.close()
		state, err := q.describe(ctx)
		if err != nil {
			return err
		}
		if err := c.checkVoter(state); err != nil {
			return err
		}
	}

	if c.broker == "" {
		return nil
	}
	client, err := c.connect(c.broker)
	if err != nil {
		return err
	}
	defer client.Close()

	if c.usesSASL() && !c.adminSet { // the Secret determines the administrator's password
		password, err := c.password(provision.AdminUser)
		if err != nil {
			return err
		}
		if err := setPassword(ctx, client, provision.AdminUser, password); err != nil {
			return err
		}
		c.adminSet = true
	}

	return c.checkReplicas(ctx, client.SeedBrokers()[0])
}

// checkVoter compares with the first high watermark that it sees, because the log of a busy cluster keeps growing.
func (c *syncCheck) checkVoter(state *quorumState) error {
	if c.target < 0 {
		c.target = state.HighWatermark
	}

	for _, voter := range state.CurrentVoters {
		if voter.ReplicaID != c.id {
			continue
		}
		if c.target < 0 || voter.LogEndOffset < c.target {
			return fmt.Errorf("the controller has replicated the metadata log up to offset %d of %d", voter.LogEndOffset, c.target)
		}
		return nil
	}
	return fmt.Errorf("the controller is not one of the voters %v yet; if it was decommissioned, run brolga cluster recommission %d",
		state.voters(), c.id)
}

// checkReplicas asks the broker itself, because another broker's metadata may predate this one's restart.
func (c *syncCheck) checkReplicas(ctx context.Context, self *kgo.Broker) error {
	moves, err := kmsg.NewPtrListPartitionReassignmentsRequest().RequestWith(ctx, self)
	if err == nil {
		err = responseError(moves.ErrorCode, moves.ErrorMessage)
	}
	if err != nil {
		return fmt.Errorf("failed to list the reassignments: %w", err)
	}

	topics, err := kmsg.NewPtrMetadataRequest().RequestWith(ctx, self)
	if err != nil {
		return fmt.Errorf("failed to list the partitions: %w", err)
	}

	if behind := outOfSync(c.id, topics, moves); len(behind) > 0 {
		return fmt.Errorf("%d replicas are not in sync, such as %s", len(behind), behind[0])
	}
	return nil
}

// outOfSync returns the partitions whose replica on a broker is not in the ISR. It omits those that must not keep the
// broker out of service: partitions without a leader to replicate from, and replicas that a reassignment is adding.
func outOfSync(broker int32, topics *kmsg.MetadataResponse, moves *kmsg.ListPartitionReassignmentsResponse) (behind []string) {
	adding := map[string]bool{}
	for _, t := range moves.Topics {
		for _, p := range t.Partitions {
			adding[partitionName(t.Topic, p.Partition)] = slices.Contains(p.AddingReplicas, broker)
		}
	}

	for _, t := range topics.Topics {
		for _, p := range t.Partitions {
			if t.Topic == nil || p.Leader < 0 || !slices.Contains(p.Replicas, broker) || slices.Contains(p.ISR, broker) {
				continue
			}
			if name := partitionName(*t.Topic, p.Partition); !adding[name] {
				behind = append(behind, name)
			}
		}
	}
	return behind
}

func partitionName(topic string, partition int32) string {
	return fmt.Sprintf("%s-%d", topic, partition)
}

func (c *syncCheck) makeDynamic(ctx context.Context) error {
	q, err := dialQuorum(c.secrets, c.controllers)
	if err != nil {
		return err
	}
	defer q.close()
	return q.makeDynamic(ctx)
}
