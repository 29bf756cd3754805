package manage

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"net/url"
	"slices"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brolga-io/brolga/internal/client/clusterinfo"
	"github.com/brolga-io/brolga/internal/client/failure"
	"github.com/brolga-io/brolga/internal/client/monitor/sampler"
	"github.com/brolga-io/brolga/internal/model/adminapi"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// tableStatusTimeout limits the wait for what a broker has in memory, and storedTablesTimeout for what it reads from the store.
const (
	tableStatusTimeout  = 5 * time.Second
	storedTablesTimeout = 15 * time.Second
)

// TableList has the tables that a user may describe, sorted by topic and without columns.
type TableList struct {
	Tables []adminapi.Table
	adminapi.TableNotes
}

// TableDescription describes the table of a topic, as the leader of its partition 0 sees it if that responds.
type TableDescription struct {
	// Table is nil if it is neither enabled nor found in the store.
	Table *adminapi.Table
	adminapi.TableNotes
}

// ListTables returns all tables, including stopped ones and those of deleted topics. The client needs adminapi.ClientOptions. An
// enabled table whose broker does not respond is failing. For Apache Kafka, the error satisfies adminapi.IsUnsupported.
func ListTables(ctx context.Context, kafka *kgo.Client) (TableList, error) {
	return queryTables(ctx, kafka, "")
}

// DescribeTable is like ListTables for one topic, which need not exist, and adds the columns and the settings.
func DescribeTable(ctx context.Context, kafka *kgo.Client, topic string) (TableDescription, error) {
	if topic == "" {
		return TableDescription{}, kerr.InvalidTopicException
	}

	list, err := queryTables(ctx, kafka, topic)
	if errors.Is(err, wire.TopicAuthorizationFailed) {
		err = failure.NeedOnTopic("DESCRIBE", topic)
	}

	description := TableDescription{TableNotes: list.TableNotes}
	if len(list.Tables) > 0 {
		description.Table = &list.Tables[0]
	}
	return description, err
}

// PublishCatalog makes the queries name the host at which the catalog's broker is reachable from outside its container's network. It
// leaves an external catalog alone, and one that listens on a single interface.
func (d *TableDescription) PublishCatalog(brokers []clusterinfo.Broker, published sampler.Published) {
	catalog, err := url.Parse(d.Settings.CatalogURL)
	if err != nil || !d.Settings.AnyHost {
		return
	}

	for _, broker := range brokers {
		if host, _, err := net.SplitHostPort(published[broker.ID]); err == nil && broker.Host == catalog.Hostname() {
			catalog.Host = net.JoinHostPort(host, catalog.Port())
			d.Settings.CatalogURL = catalog.String()
			return
		}
	}
}

// queryTables queries all brokers about the tables that they write, and then one of them about the store. An empty topic selects all.
func queryTables(ctx context.Context, kafka *kgo.Client, topic string) (list TableList, _ error) {
	cluster, err := (&kmsg.MetadataRequest{Topics: []kmsg.MetadataRequestTopic{}}).RequestWith(ctx, kafka) // an empty list requests no topics
	if err != nil {
		return list, err
	}

	query := func(i int, stored bool, timeout time.Duration) (*adminapi.TableStatus, error) {
		ctx, cancel := context.WithTimeout(ctx, timeout)
		defer cancel()
		broker := kafka.Broker(int(cluster.Brokers[i].NodeID))
		return adminapi.Call[adminapi.TableStatus](ctx, broker, adminapi.TableStatusOperation, adminapi.TableQuery{Topic: topic, Stored: stored})
	}

	statuses := make([]*adminapi.TableStatus, len(cluster.Brokers))
	errs := make([]error, len(cluster.Brokers))
	var requests sync.WaitGroup
	for i := range statuses {
		requests.Go(func() { statuses[i], errs[i] = query(i, false, tableStatusTimeout) })
	}
	requests.Wait()

	// For the query about the store, prefer the leader of the topic's partition 0, and then a broker that is able to export.
	source := -1
	for i, status := range statuses {
		if status == nil {
			continue
		}
		list.Tables = append(list.Tables, status.Tables...)
		if source < 0 || status.Leader || (!statuses[source].Leader && status.Refusal == "") {
			source = i
		}
	}
	if source < 0 {
		return list, cmp.Or(cmp.Or(errs...), error(kerr.BrokerNotAvailable))
	}

	stored, err := query(source, true, storedTablesTimeout)
	if err != nil {
		return TableList{}, err
	}
	if stored.Truncated {
		return TableList{}, fmt.Errorf("there are more than %d tables; describe them by name", adminapi.MaxTables)
	}

	// A catalog that listens on all interfaces is reported under localhost, which stands for the host of that broker.
	if catalog, err := url.Parse(stored.Settings.CatalogURL); err == nil && stored.Settings.AnyHost {
		catalog.Host = net.JoinHostPort(cluster.Brokers[source].Host, catalog.Port())
		stored.Settings.CatalogURL = catalog.String()
	}

	// Of several entries for a topic, the first is the best informed.
	all := slices.Concat(stored.Tables, list.Tables, stored.Others)
	slices.SortStableFunc(all, func(a, b adminapi.Table) int { return cmp.Compare(a.Topic, b.Topic) })
	all = slices.CompactFunc(all, func(a, b adminapi.Table) bool { return a.Topic == b.Topic })
	return TableList{Tables: all, TableNotes: stored.TableNotes}, nil
}
