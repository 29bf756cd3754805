package console

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/brolga-io/brolga/internal/client/connpool"
	"github.com/brolga-io/brolga/internal/client/failure"
	"github.com/brolga-io/brolga/internal/client/jsontype"
	"github.com/brolga-io/brolga/internal/model/adminapi"
	"github.com/brolga-io/brolga/internal/model/wire"
	"github.com/brolga-io/brolga/internal/service/console/view"
)

func (t *routeTable) storage() {
	t.tag = "brokers"
	t.get("/clusters/{cluster}/storage", "getStorage", "Get the local and remote sizes and the upload lag of tiered topics.",
		withQuery((*call).storage))
}

func (c *call) storage(query view.StorageQuery) (result view.Storage, err error) {
	const timeout, concurrency, maxTopicName = 5 * time.Second, 8, 249
	if len(query.Topic) > maxTopicName {
		return result, failure.Invalid("topic", "The topic name is too long.")
	}

	meta, err := c.cluster.Metadata(c)
	if err != nil {
		return result, err
	}

	ctx, cancel := context.WithTimeout(c, timeout)
	defer cancel()
	statuses, errs := make([]*adminapi.StorageStatus, len(meta.Brokers)), make([]error, len(meta.Brokers))
	var calls errgroup.Group
	calls.SetLimit(concurrency)
	for i, b := range meta.Brokers {
		errs[i] = errors.New("the broker is down or fenced") // replaced by the result of the call
		if b.Online {
			calls.Go(func() error {
				statuses[i], errs[i] = connpool.CallBroker[adminapi.StorageStatus](ctx, c.cluster.Pool, b, adminapi.StorageStatusOperation,
					adminapi.StorageStatusQuery{Topic: query.Topic})
				return nil
			})
		}
	}
	_ = calls.Wait() // the errors are in errs

	for i, b := range meta.Brokers {
		switch s, err := statuses[i], errs[i]; {
		case errors.Is(err, wire.ClusterAuthorizationFailed):
			return view.Storage{}, err
		case err != nil:
			result.Brokers = append(result.Brokers, view.StorageBroker{ID: b.ID, Unreachable: err.Error()})
		default:
			addStorageStatus(&result, b.ID, s)
		}
	}

	statuses = slices.DeleteFunc(statuses, func(s *adminapi.StorageStatus) bool { return s == nil })
	result.Unsupported = len(statuses) == 0 && slices.ContainsFunc(errs, adminapi.IsUnsupported)
	for _, t := range adminapi.SumTopics(statuses) {
		if query.Topic == "" || query.Topic == t.Topic {
			result.Topics = append(result.Topics, view.StorageTopic{Name: t.Topic, Partitions: t.Partitions, Sizes: storageSizes(t.TieredSizes)})
		}
	}

	slices.SortStableFunc(result.Replicas, func(a, b view.StorageReplica) int {
		return cmp.Or(cmp.Compare(a.Topic, b.Topic), cmp.Compare(a.Partition, b.Partition))
	})
	return result, nil
}

func addStorageStatus(v *view.Storage, broker int32, s *adminapi.StorageStatus) {
	v.InUse = v.InUse || s.InUse()
	v.Brokers = append(v.Brokers, view.StorageBroker{ID: broker, URL: s.URL, Error: s.Error})
	if s.Collection != nil {
		v.Collected = jsontype.Millis(s.Collection.CompletedMs)
	}
	for _, p := range s.Partitions[:min(len(s.Partitions), adminapi.MaxStoragePartitions-len(v.Replicas))] {
		v.Replicas = append(v.Replicas, view.StorageReplica{
			Topic: p.Topic, Partition: p.Partition, Broker: broker, Leader: p.Leader, Problem: p.Problem, Sizes: storageSizes(p.TieredSizes),
			StartOffset: jsontype.Int64(p.StartOffset), LocalStartOffset: jsontype.Int64(p.LocalStartOffset),
			RemoteEndOffset: jsontype.Int64(p.RemoteEndOffset), EndOffset: jsontype.Int64(p.EndOffset),
		})
	}
}

func storageSizes(s adminapi.TieredSizes) view.StorageSizes {
	return view.StorageSizes{
		LocalBytes: jsontype.Int64(s.LocalBytes), RemoteBytes: jsontype.Int64(s.RemoteBytes),
		LagBytes: jsontype.Int64(s.LagBytes), LagMs: jsontype.Int64(s.LagMs),
	}
}
