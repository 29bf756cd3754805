package clusterauth

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brolga-io/brolga/internal/client/connpool"
	"github.com/brolga-io/brolga/internal/model/adminapi"
	"github.com/brolga-io/brolga/internal/model/wire"
)

const (
	// brokerTimeout limits a query to one broker, and queryTimeout the attempts at all of them.
	brokerTimeout = 3 * time.Second
	queryTimeout  = 10 * time.Second
)

// errCannotEnforce is a broker's response that it has an authorizer, but does not report permissions.
var errCannotEnforce = errors.New("the cluster's ACLs cannot be enforced. For users without a SASL login, grant this service " +
	"DESCRIBE on the cluster. For Apache Kafka, set enforce.acls=false")

// queryBrokers sends a query to the seed brokers in turn, so that it succeeds during a rolling restart or upgrade.
func (k *Cluster) queryBrokers(
	ctx context.Context, client *kgo.Client, query adminapi.PermissionsQuery,
) (resp *adminapi.Permissions, err error) {
	ctx, cancel := context.WithTimeout(ctx, queryTimeout)
	defer cancel()

	seeds, first := client.SeedBrokers(), int(k.seed.Load())
	for attempt := range len(seeds) + 1 { // the first attempt may only discover that its connection was closed
		i := (first + attempt) % len(seeds)
		resp, err = queryBroker(ctx, seeds[i], query)
		k.recordAuthorizer(resp, err)
		if err == nil {
			k.seed.Store(int64(i))
		}
		if err == nil || isRejectedLogin(err) || ctx.Err() != nil {
			break
		}
	}
	return resp, err
}

// queryBroker sends a query to one broker. It returns errCannotEnforce if the broker has an authorizer, but reports no permissions.
func queryBroker(ctx context.Context, broker *kgo.Broker, query adminapi.PermissionsQuery) (*adminapi.Permissions, error) {
	ctx, cancel := context.WithTimeout(ctx, brokerTimeout)
	defer cancel()

	resp, err := adminapi.Call[adminapi.Permissions](ctx, broker, adminapi.PermissionsOperation, query)
	if errors.Is(err, wire.ClusterAuthorizationFailed) {
		return nil, fmt.Errorf("%w: %w", errCannotEnforce, err)
	}
	if !adminapi.IsUnsupported(err) {
		return resp, err
	}

	// Apache Kafka lacks the operation, but can still reveal whether it has an authorizer.
	if has, err := connpool.HasAuthorizer(ctx, broker); has || err != nil {
		return nil, cmp.Or(err, errCannotEnforce)
	}
	return &adminapi.Permissions{Authorizer: false}, nil
}
