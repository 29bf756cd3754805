package node

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/brolga-io/brolga/internal/model/adminapi"
	"github.com/brolga-io/brolga/internal/model/config"
	"github.com/brolga-io/brolga/internal/model/health"
	"github.com/brolga-io/brolga/internal/model/metadata"
)

// tableStoreTimeout limits the time that a request waits for the store of the tables.
const tableStoreTimeout = 10 * time.Second

// TableService is the table writer in a broker's process.
type TableService struct {
	Settings adminapi.TableSettings
	// Wake is called when ExportedTopics may have changed, and Status returns the state of those topics. Neither may block.
	Wake   func()
	Status func() []adminapi.Table
	// Stored reads the table of a topic, or for "" all wanted tables without their columns. With an error, the result is partial.
	Stored func(ctx context.Context, user, topic string, wanted func(string) bool) (map[string]adminapi.TableContents, error)
}

// tableIndex tracks the topics with table.enable, so that no cost depends on the number of other topics.
type tableIndex struct {
	service atomic.Pointer[TableService] // nil without tables.url, and during the start
	mu      sync.Mutex
	enabled map[string]config.TopicSettings
}

// indexTables is a publisher step that updates the index, and wakes the table writer if the change concerns a topic with a table.
func (b *brokerPart) indexTables(image *metadata.Image, delta *metadata.Delta) {
	index := &b.tables
	changed := false
	update := func(topic string) {
		index.mu.Lock()
		defer index.mu.Unlock()
		if _, was := index.enabled[topic]; !was && image.Config(metadata.TopicResource, topic)["table.enable"] == "" {
			return
		}
		changed = true
		delete(index.enabled, topic)
		if settings := b.topicSettings(image, topic); settings.Table {
			index.enabled[topic] = settings
		}
	}

	for _, resource := range delta.Configs {
		if resource.Type == metadata.TopicResource {
			update(resource.Name)
		}
	}
	for _, t := range slices.Concat(delta.CreatedTopics, delta.DeletedTopics) {
		update(t.Name)
	}
	for _, t := range delta.ChangedTopics {
		update(t.New.Name) // the leader of partition 0 may have changed
	}

	if service := index.service.Load(); service != nil && changed {
		service.Wake()
	}
}

// topics returns a copy of the index.
func (x *tableIndex) topics() map[string]config.TopicSettings {
	x.mu.Lock()
	defer x.mu.Unlock()
	return maps.Clone(x.enabled)
}

// AttachTables connects the table writer in this process to the node's metadata, Admin API and findings. The node must be a broker.
func (n *Node) AttachTables(s *TableService) { n.broker.tables.service.Store(s) }

// ExportedTopics returns the topics whose tables this broker must write now.
func (n *Node) ExportedTopics() map[string]config.TopicSettings {
	b := n.broker
	exported := b.tables.topics()
	maps.DeleteFunc(exported, func(topic string, _ config.TopicSettings) bool {
		return !b.leadsTable(topic) || b.tableRejection(topic) != ""
	})
	return exported
}

// IsSecured reports whether the node authenticates or authorizes its clients.
func (n *Node) IsSecured() bool {
	return n.security.Authorizer() != nil || n.security.ConsoleAccess().Secured
}

// leadsTable reports whether this broker is responsible for a topic's table, which is the case if it leads partition 0.
func (b *brokerPart) leadsTable(topic string) bool {
	t := b.Image().TopicByName(topic)
	return t != nil && t.Partition(0) != nil && t.Partition(0).Leader == b.cfg.NodeID()
}

// tableRejection returns why this broker may not export a topic, or "" if it may. For the topic "", it returns why it may export none.
func (b *brokerPart) tableRejection(topic string) string {
	allowed := b.cfg.List("tables.allowed.topics")
	switch {
	case b.cfg.String("tables.url") == "":
		return fmt.Sprintf("tables are disabled on broker %d; set tables.url on all brokers and restart them. "+
			"For a container, follow docs/use/tables.md#in-containers", b.cfg.NodeID())
	case strings.HasPrefix(topic, "__") || topic == metadata.SchemasTopic:
		return "an internal topic cannot be exported as a table; leave table.enable unset"
	case topic != "" && !config.MatchesTopic(allowed, topic) && (len(allowed) > 0 || b.IsSecured()):
		// An empty list allows no topic on a secured node, and all topics on any other.
		return fmt.Sprintf("broker %d may not export the topic; add it to tables.allowed.topics on all brokers and restart them", b.cfg.NodeID())
	}
	return ""
}

// enabledTables returns the state of the enabled tables that this broker is responsible for, and placeholders for the others.
func (b *brokerPart) enabledTables(visible func(string) bool) (own, others []adminapi.Table) {
	written := map[string]adminapi.Table{}
	if s := b.tables.service.Load(); s != nil {
		for _, t := range s.Status() {
			written[t.Topic] = t
		}
	}

	for _, topic := range slices.Sorted(maps.Keys(b.tables.topics())) {
		if !visible(topic) {
			continue
		}

		t, known := written[topic]
		switch rejection := b.tableRejection(topic); {
		case !b.leadsTable(topic):
			others = append(others, unwrittenTable(topic, adminapi.TableFailing,
				"the leader of partition 0 has not reported on the table; check that it is running"))
		case rejection != "":
			own = append(own, unwrittenTable(topic, adminapi.TableFailing, rejection))
		case !known:
			own = append(own, unwrittenTable(topic, adminapi.TableStarting, ""))
		default:
			own = append(own, t)
		}
	}
	return own, others
}

// unwrittenTable returns the entry for a table that this broker's writer has not reported on, and whose lag is therefore unknown.
func unwrittenTable(topic string, state adminapi.TableState, problem string) adminapi.Table {
	return adminapi.Table{Topic: topic, TableProgress: adminapi.TableProgress{State: state, Problem: problem, Lag: -1}}
}

// tableProblems returns the problems of the tables that this broker is responsible for, up to a limit for each kind.
func (b *brokerPart) tableProblems() (all []health.TableProblem) {
	own, _ := b.enabledTables(b.leadsTable)
	counts := map[health.Name]int{}
	for _, t := range own {
		if b.tableRejection(t.Topic) != "" { // waiting will not help
			t.State = adminapi.TableBlocked
		}
		for _, p := range t.Problems() {
			counts[p.Name]++
			if counts[p.Name] <= adminapi.MaxReplicaProblems {
				all = append(all, p)
			}
		}
	}
	return all
}

// tableStatus implements api.TableStatusFunc.
func (b *brokerPart) tableStatus(query adminapi.TableQuery, user string, visible func(string) bool) (status adminapi.TableStatus) {
	status.Leader = b.leadsTable(query.Topic)
	status.Refusal = b.tableRejection(query.Topic)
	status.Tables, status.Others = b.enabledTables(visible)

	service := b.tables.service.Load()
	if service != nil && query.Topic != "" {
		status.Settings = service.Settings
	}
	switch {
	case !query.Stored:
		status.Others = nil
	case service != nil:
		b.addStoredTables(&status, query.Topic, user, visible)
	case b.cfg.String("tables.url") != "":
		status.StoreError = "the broker is starting; try again"
	}

	status.Truncated = max(len(status.Tables), len(status.Others)) > adminapi.MaxTables
	status.Tables = status.Tables[:min(len(status.Tables), adminapi.MaxTables)]
	status.Others = status.Others[:min(len(status.Others), adminapi.MaxTables)]
	return status
}

// addStoredTables adds what the store contains to status: the contents of the enabled tables, and entries for the stopped ones.
func (b *brokerPart) addStoredTables(status *adminapi.TableStatus, topic, user string, visible func(string) bool) {
	enabled := map[string]*adminapi.Table{}
	for _, tables := range [][]adminapi.Table{status.Tables, status.Others} {
		for i := range tables {
			enabled[tables[i].Topic] = &tables[i]
		}
	}

	ctx, cancel := context.WithTimeout(context.Background(), tableStoreTimeout)
	defer cancel()
	stored, err := b.tables.service.Load().Stored(ctx, user, topic, func(name string) bool { return enabled[name] == nil && visible(name) })
	if err != nil {
		status.StoreError = err.Error() // stored is partial, and is still used
	}

	for name, contents := range stored {
		if config.TableRetention(b.topicSettings(b.Image(), name).TableRetentionMs) > 0 {
			contents.Retention = true
		}
		if t := enabled[name]; t != nil {
			t.TableContents = contents
			continue
		}

		t := unwrittenTable(name, adminapi.TableStopped, "")
		t.TableContents = contents
		if contents.ClusterID == b.clusterID {
			t.TopicDeleted = b.Image().TopicByName(name) == nil
		} else {
			t.Problem = adminapi.OtherClustersTable(name, contents.ClusterID)
		}
		status.Others = append(status.Others, t)
	}
}
