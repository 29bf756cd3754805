package node

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/brolga-io/brolga/internal/broker/replica"
	"github.com/brolga-io/brolga/internal/model/adminapi"
	"github.com/brolga-io/brolga/internal/model/health"
	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/metrics"
	"github.com/brolga-io/brolga/internal/storage/commitlog"
	"github.com/brolga-io/brolga/internal/storage/logdir"
)

// ObserveClientsWith sets the function that adds consumer groups and connectors to the observations
// of Health. A node does not know the state of groups that other brokers coordinate.
func (n *Node) ObserveClientsWith(add func(*health.Observations)) { n.observeClients.Store(&add) }

// ReportNotifiersWith sets the function that provides adminapi.ReplicaStatus.Notifiers. It must return a new slice each time.
func (n *Node) ReportNotifiersWith(status func() []health.Notifier) { n.notifiers.Store(&status) }

// ExportLagWith sets the function that provides the lag of groups for the node's metrics.
func (n *Node) ExportLagWith(lags metrics.GroupLags) {
	if n.metricsHTTP != nil {
		n.metrics.Lags.Store(&lags)
		n.exportsLagSinceMs.Store(time.Now().UnixMilli())
	}
}

// lagExport reports since when this node has exported the lag of groups. That is 0 unless its console has recently observed them.
func (n *Node) lagExport() (export adminapi.LagExport) {
	if _, watched := n.groupWaits(); watched {
		export.SinceMs = n.exportsLagSinceMs.Load()
	}
	return export
}

// Health evaluates the health model on this node's view of the cluster. It sends no requests.
func (n *Node) Health() health.Report {
	now, image := time.Now(), n.Image()
	var brokers health.Brokers
	for b := range image.Brokers() {
		brokers.List = append(brokers.List, health.Broker{ID: b.ID, Fenced: b.Fenced, Responds: b.ID == n.cfg.NodeID()})
	}

	var stores []health.ObjectStore
	if n.broker != nil {
		stores = n.broker.storeHealth(image, now)
	}

	observed := health.Observations{
		Now:          now,
		Brokers:      health.Current(brokers, now),
		Quorum:       health.Current(n.quorumHealth(now), now),
		Partitions:   health.Current(n.partitionHealth(image), now),
		LogDirs:      health.Current(n.logDirHealth(), now),
		ObjectStores: health.Current(stores, now),
	}

	status := n.replicaStatus()
	observed.Certificates = health.Current(status.Certificates, now)
	observed.Replicas = health.Current(status.Problems, now)
	observed.Facts = health.Current[[]health.BrokerFact](status.Facts, now)
	observed.Mirrors = health.Current(status.Mirrors, now)
	observed.Memory = health.Current(status.Memory, now)
	observed.Queues = health.Current(status.Queues, now)
	observed.Tables = health.Current(status.Tables, now)
	observed.Notifiers = status.Notifiers

	if observed.Quorum.Value.Leader < 0 {
		observed.Brokers.At, observed.Partitions.At = time.Time{}, time.Time{} // the metadata is no longer being updated
	}

	if add := n.observeClients.Load(); add != nil {
		(*add)(&observed)
	}
	return health.Evaluate(observed)
}

// groupWaits returns the waits of groups that the node's console has recently observed, or false if there is no such observation.
func (n *Node) groupWaits() ([]health.Group, bool) {
	var o health.Observations
	if add := n.observeClients.Load(); add != nil {
		(*add)(&o)
	}
	if time.Since(o.Groups.At) > o.Groups.MaxAge {
		return nil, false
	}
	return o.Groups.Value, true
}

func (n *Node) quorumHealth(now time.Time) health.Quorum {
	status := n.metadataLog.Status()
	q := health.Quorum{Leader: status.LeaderID}
	if status.LeadingFor >= time.Second { // only the leader tracks the other voters, and they need time to respond to a new one
		for _, v := range status.Voters {
			q.Voters = append(q.Voters, health.NewVoter(v.NodeID, v.LastCaughtUpMs, now.UnixMilli()))
		}
	}
	return q
}

// partitionHealth returns the partitions that have no leader or have replicas outside the ISR.
func (n *Node) partitionHealth(image *metadata.Image) health.Partitions {
	var all health.Partitions // Total is only needed for the summary
	for t := range image.Topics() {
		for number, p := range t.Partitions() {
			if p.Leader == metadata.NoLeader || len(p.ISR) < len(p.Replicas) {
				all.Degraded = append(all.Degraded, health.Partition{
					Topic: t.Name, Number: int32(number), Leader: p.Leader,
					Replicas: p.Replicas, ISR: p.ISR, Adding: p.AddingReplicas, MinISR: n.minISR(image, t.Name),
				})
			}
		}
	}
	return all
}

// replicaStatus returns the problems that only this node knows about: those of its memory, its certificates, its disks and its broker.
func (n *Node) replicaStatus() (status adminapi.ReplicaStatus) {
	status.Memory = n.memory.check()
	status.Certificates = n.security.Certificates()
	status.FullDirs = slices.DeleteFunc(n.logDirHealth(), func(d health.LogDir) bool { return !d.Full })
	if notifiers := n.notifiers.Load(); notifiers != nil {
		status.Notifiers = (*notifiers)()
	}
	if facts := n.diskFacts.Load(); facts != nil {
		status.Facts = slices.Clone(*facts)
	}
	n.departures.addFacts(&status.Facts, n.Image())

	// Some of the broker's checks list directories, or need a lock that is held during a write.
	if n.broker != nil && !status.Facts.Has(health.DiskUnresponsive) {
		n.broker.addProblems(&status)
	}

	status.ClockMs = n.nowMs()
	return status
}

// addProblems adds the problems of the broker's replicas, share groups, tables and mirrors to its status.
func (b *brokerPart) addProblems(status *adminapi.ReplicaStatus) {
	counts := map[health.Name]int{}
	add := func(name health.Name, p *replica.Partition, detail string) {
		counts[name]++
		if counts[name] <= adminapi.MaxReplicaProblems {
			status.Problems = append(status.Problems, health.ReplicaProblem{
				Name: name, Broker: b.cfg.NodeID(), Partition: fmt.Sprintf("%s-%d", p.Topic(), p.Number()), Detail: detail,
			})
		}
	}

	uncleanable := b.dirs.Cleaner().Uncleanable
	b.replicas.All(func(p *replica.Partition) {
		found := p.Problems()
		if found.Corrupt != nil {
			add(health.ReplicaCorrupt, p, found.Corrupt.Error())
		}
		if found.Load != nil {
			add(health.CoordinatorFailed, p, found.Load.Error())
		}
		if found.Rebuild != nil {
			add(health.RebuildBlocked, p, found.Rebuild.Error())
		}
		if err := uncleanable[commitlog.TopicPartition{Topic: p.Topic(), Partition: p.Number()}]; err != nil {
			add(health.CompactionStuck, p, err.Error())
		}
		if files := found.LostFiles; len(files) == 1 {
			add(health.LostRecords, p, files[0])
		} else if len(files) > 1 {
			add(health.LostRecords, p, fmt.Sprintf("%s and %d more in that directory", files[0], len(files)-1))
		}
	})

	if loss := b.Image().SchemaLoss(metadata.SchemasTopic); loss != "" {
		status.Problems = append(status.Problems, health.ReplicaProblem{
			Name: health.SchemasLost, Broker: b.cfg.NodeID(), Partition: metadata.SchemasTopic + "-0",
			Detail: "topic " + metadata.SchemasTopic + " " + loss,
		})
	}

	b.addFacts(status)
	status.Queues = b.queueProblems()
	status.Tables = b.tableProblems()
	mirrors := b.mirrors.LastStatus()
	status.Mirrors = mirrors.Observe(time.Now())
	slices.SortStableFunc(status.Problems, func(x, y health.ReplicaProblem) int { return strings.Compare(x.Partition, y.Partition) })
}

func (n *Node) logDirHealth() []health.LogDir {
	var all []health.LogDir
	for _, d := range n.dirs.Dirs() {
		if d.Offline {
			all = append(all, health.LogDir{Broker: n.cfg.NodeID(), Path: d.Path, Offline: true})
		}
	}
	for _, d := range n.space.Spaces() {
		all = append(all, health.LogDir{
			Broker: n.cfg.NodeID(), Path: logdir.AbsolutePath(d.Path), Total: d.Total, Usable: d.Usable, Reserve: d.Reserve,
			Full: d.Full, Shortage: d.Shortage,
		})
	}
	return all
}
