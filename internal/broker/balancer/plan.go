package balancer

import (
	"crypto/rand"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/brolga-io/brolga/internal/base/wording"
	"github.com/brolga-io/brolga/internal/model/adminapi"
	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/planner"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// maxTargets limits the brokers that one operation names.
const maxTargets = 500

// plan is an operation that has not started.
type plan struct {
	adminapi.BalancePlan
	moves        []move
	busiestBytes int64 // see job.BusiestBytes
	force        bool
	// lastJob and modes are the state that the plan is based on.
	lastJob string
	modes   metadata.BrokerModes
	expires time.Time
}

// step adds a sentence to the description of the plan.
func (p *plan) step(format string, args ...any) {
	p.Steps = append(p.Steps, fmt.Sprintf(format, args...))
}

func (p *plan) warn(format string, args ...any) {
	p.Warnings = append(p.Warnings, fmt.Sprintf(format, args...))
}

// newPlan plans an operation. The plan has no ID if there is nothing to do.
func (b *Balancer) newPlan(o adminapi.PlanOptions) (*plan, error) {
	image, err := b.latest()
	if err != nil {
		return nil, err
	}
	if !image.HasOwnFormats() { // even a plan stores records
		return nil, reject("%s", metadata.OwnFormatsRequired("balancing"))
	}

	p := &plan{
		force:   o.Force,
		lastJob: loadJob(image).id(),
		modes:   maps.Clone(image.BrokerModes()),
		BalancePlan: adminapi.BalancePlan{
			Kind:         o.Kind,
			Targets:      slices.Compact(slices.Sorted(slices.Values(o.Targets))),
			Throttle:     o.Throttle,
			FactorChange: adminapi.FactorChange{Factor: o.Factor, Topics: slices.Compact(slices.Sorted(slices.Values(o.Topics)))},
			Warnings:     []string{},
			Moves:        []adminapi.Move{},
		},
	}
	if err := b.checkRequest(image, p); err != nil {
		return nil, err
	}

	var needed bool
	if o.Kind.IsJob() {
		needed, err = b.planJob(image, p)
	} else {
		needed, err = b.planModeChange(image, p)
	}
	if needed {
		p.ID = rand.Text()
	}
	return p, err
}

// checkRequest rejects an operation that is invalid regardless of the partitions.
func (b *Balancer) checkRequest(image *metadata.Image, p *plan) error {
	if j := loadJob(image); j.running() && p.Kind.IsJob() {
		return &wire.Error{
			Code:    wire.ReassignmentInProgress,
			Message: fmt.Sprintf("The %s is still running. Wait for it, or cancel it with brolga cluster cancel.", j.Title()),
		}
	}

	switch {
	case p.Kind.TakesBrokers() == (len(p.Targets) == 0):
		return reject("A rebalance or a change of the replication factor takes no broker ID, and every other operation at least one.")
	case len(p.Targets) > maxTargets:
		return reject("An operation takes at most %d brokers.", maxTargets)
	}

	status := b.Quorum.Status()
	for _, id := range p.Targets {
		switch {
		case image.Broker(id) != nil || image.BrokerModes().Of(id) != metadata.InService || b.count(image).hosts([]int32{id}):
		// The node is not known as a broker: it has no registration, no mode and no replicas.
		case len(votersAmong(status, []int32{id})) > 0:
			return reject("Node %d is a controller without the broker role. To remove it, use kafka-metadata-quorum remove-controller.", id)
		default:
			return &wire.Error{Code: wire.BrokerIdNotRegistered, Message: fmt.Sprintf("Broker %d does not exist.", id)}
		}
	}
	return b.checkFactor(image, p)
}

// planJob plans an operation that moves replicas, and reports whether there is anything to do.
func (b *Balancer) planJob(image *metadata.Image, p *plan) (needed bool, err error) {
	if p.Throttle == 0 {
		p.Throttle = b.settings(image).throttleBps
	}

	s, image, err := b.takeSurvey(image)
	if err != nil {
		return false, err
	}
	obstacles := b.planMoves(p, image, s, p.Targets)
	if p.Kind == adminapi.ReplicationFactor {
		if err := b.describeFactor(image, p, obstacles); err != nil {
			return false, err
		}
	}

	switch {
	case p.Replicas > 0:
		p.step("Copy %s (%s) at up to %s/s per broker, in about %s.", wording.Count(p.Replicas, "replica"), wording.FormatBytes(p.Bytes),
			wording.FormatBytes(p.Throttle), wording.FormatDuration(time.Duration(p.Seconds)*time.Second))
	case p.Kind == adminapi.Rebalance && len(p.moves) == 0:
		p.step("Nothing to move: the cluster is as balanced as its partitions allow.")
	}

	leaders := 0
	for _, m := range p.moves {
		if _, partition := m.find(image); partition.Leader != m.to[0] {
			leaders++
		}
	}
	if leaders > 0 {
		p.step("Change the leader of %s.", wording.Count(leaders, "partition"))
	}

	// A rebalance or a repair does what it can, whereas a decommission must be able to move every replica.
	if p.Kind != adminapi.Decommission {
		p.Warnings = append(p.Warnings, obstacles...)
		return len(p.moves) > 0, nil
	}
	return b.planDeparture(image, p, obstacles)
}

// planDeparture adds what a decommission does after the moves.
func (b *Balancer) planDeparture(image *metadata.Image, p *plan, obstacles []string) (needed bool, err error) {
	status, targets := b.Quorum.Status(), adminapi.BrokersText(p.Targets)
	if !slices.ContainsFunc(p.Targets, func(id int32) bool { return p.modes.Of(id) != metadata.Decommissioned }) {
		p.step("Nothing to do: the decommission of %s is complete.", targets)
		return false, nil
	}

	if !slices.ContainsFunc(p.Brokers, func(other adminapi.BrokerPlan) bool {
		return other.Online && !slices.Contains(p.Targets, other.ID) && !p.modes.Of(other.ID).Leaving()
	}) {
		// This replaces the other obstacles, which would only be its consequences.
		obstacles = []string{"No other broker is running. Add one first."}
	}
	if obstacle := quorumObstacle(status, p.Targets, b.Sched.Now()); obstacle != "" {
		obstacles = append(obstacles, obstacle)
	}
	if len(obstacles) > 0 {
		return false, reject("Cannot decommission %s. %s", targets, strings.Join(obstacles, " "))
	}

	members := votersAmong(status, p.Targets)
	if p.Kind == adminapi.ReplicationFactor {
		if err := b.describeFactor(image, p, obstacles); err != nil {
			return false, err
		}
	}
	for _, m := range members {
		p.step("Remove node %d from the controller quorum.", m.NodeID)
	}
	if left := len(status.Voters) - len(members); len(members) > 0 && left < 3 {
		p.warn("With %s, the controller quorum tolerates no failure.", wording.Count(left, "voter"))
	}
	if len(members) > 0 && len(b.Static.Voters()) > 0 {
		p.warn("Replace controller.quorum.voters with controller.quorum.bootstrap.servers on all nodes. A node with an empty disk " +
			"cannot join with the outdated list.")
	}
	p.step("Exclude %s from new partitions, and remove the registration after shutdown.", targets)
	return true, nil
}

// model is the planner's input, with what is needed to interpret its result.
type model struct {
	planner.Input
	ids []partitionID // of Input.Partitions, in the same order
	// unhealthy counts the partitions that are left alone because they are under-replicated or being reassigned.
	unhealthy int
	// leaderless, fragile and reassigning are partitions that have to change but cannot.
	leaderless, fragile, reassigning []partitionID
}

// newModel describes the cluster for the planner. drain lists the brokers that must give up all their replicas.
func (b *Balancer) newModel(planned *plan, image *metadata.Image, s *survey, brokers []adminapi.Broker, drain []int32) *model {
	m := &model{ids: make([]partitionID, 0, image.PartitionCount())}
	m.DrainOnly, m.Partitions = planned.Kind != adminapi.Rebalance, make([]planner.Partition, 0, image.PartitionCount())
	for _, broker := range brokers {
		described := planner.Broker{ID: broker.ID, Rack: broker.Rack, FreeBytes: -1}
		if free, known := s.free[broker.ID]; known {
			described.FreeBytes = free
		}
		switch {
		case slices.Contains(drain, broker.ID):
			described.State = planner.Draining
		case !active(image, broker.ID) || broker.Mode != "" || !image.Broker(broker.ID).HasUncordonedDir():
			described.State = planner.Frozen
		}
		m.Brokers = append(m.Brokers, described)
	}

	for t := range image.Topics() {
		// Adding a replica to a partition with fewer than this would raise its effective min.insync.replicas.
		safeFactor := min(b.minISR(image, t), largestFactor(t))
		topic := len(m.ids) // the index of its first partition identifies a topic for the planner
		for n, p := range t.Partitions() {
			id := partitionID{t.ID, n}
			// A partition stays pinned unless one of the cases below allows it to move.
			part := planner.Partition{Topic: topic, Replicas: target(p), Bytes: s.size(id), Pinned: true}
			resized := planned.resizes(t, len(part.Replicas))
			switch draining := overlap(part.Replicas, drain); {
			case resized && p.Reassigning():
				m.reassigning = append(m.reassigning, id)
			case p.Reassigning() || (!m.DrainOnly && (len(p.ISR) < len(p.Replicas) || p.Leader == metadata.NoLeader)):
				m.unhealthy++
			case (draining || resized) && p.Leader == metadata.NoLeader:
				m.leaderless = append(m.leaderless, id)
			case resized:
				part.Pinned = false
				part.ReplicationFactor = planned.Factor
				part.Lagging = difference(p.Replicas, p.ISR)
			case len(p.Replicas) >= safeFactor:
				part.Pinned = false
			case draining:
				m.fragile = append(m.fragile, id)
			}
			m.ids, m.Partitions = append(m.ids, id), append(m.Partitions, part)
		}
	}
	return m
}

// planMoves fills in the moves of a job. It returns the reasons why required moves are impossible.
func (b *Balancer) planMoves(p *plan, image *metadata.Image, s *survey, drain []int32) (obstacles []string) {
	brokers := b.count(image).brokers(image, drain)
	m := b.newModel(p, image, s, brokers, drain)
	result := planner.Plan(m.Input)
	for i, broker := range brokers {
		p.Brokers = append(p.Brokers, adminapi.BrokerPlan{
			Broker: broker, Before: adminapi.BrokerLoad(result.Before[i]), After: adminapi.BrokerLoad(result.After[i]),
		})
	}

	sent, received := map[int32]int64{}, map[int32]int64{}
	planned := result.Moves // sorted by partition, like m.Partitions
	for i, part := range m.Partitions {
		t, current := m.ids[i].find(image)
		next := move{m.ids[i], part.Replicas, part.Replicas, part.Bytes}
		if len(planned) > 0 && planned[0].Partition == i {
			next.to, planned = planned[0].Replicas, planned[1:]
		} else if m.DrainOnly || part.Pinned || current.Leader == part.Replicas[0] || p.modes.Of(part.Replicas[0]) != metadata.InService {
			continue // otherwise the move only elects the preferred leader
		}

		p.moves = append(p.moves, next)
		for _, id := range next.added() {
			sent[current.Leader] += next.size
			received[id] += next.size
			p.busiestBytes = max(p.busiestBytes, sent[current.Leader], received[id])
		}
		if len(p.Moves) < adminapi.MaxListedMoves {
			p.Moves = append(p.Moves, next.describe(t))
		}
	}

	p.Partitions, p.Replicas, p.Bytes = len(p.moves), result.MovedReplicas, result.MovedBytes
	p.Seconds = p.busiestBytes/p.Throttle + 1 // rounded up
	p.addWarnings(m)
	return m.obstacles(image, result.Failures)
}

func (m move) describe(t *metadata.Topic) adminapi.Move {
	return adminapi.Move{Topic: t.Name, Partition: m.partition, From: m.from, To: m.to, Bytes: m.bytes()}
}

// addWarnings warns about the partitions and brokers that the plan leaves out, and about racks.
func (p *plan) addWarnings(m *model) {
	if m.unhealthy > 0 && !m.DrainOnly {
		p.warn("The plan leaves out %s that are under-replicated or being reassigned.", wording.Count(m.unhealthy, "partition"))
	}

	racks, rackless := map[int32]string{}, []int32(nil)
	for i, broker := range p.Brokers {
		racks[broker.ID] = broker.Rack
		if broker.Rack == "" && m.Brokers[i].State == planner.Active {
			rackless = append(rackless, broker.ID)
		}
		switch {
		case m.Brokers[i].State != planner.Frozen:
		case broker.Mode == string(metadata.Decommissioned):
			p.warn("Broker %d is decommissioned and receives no replicas. To use it again, run brolga cluster recommission %[1]d.", broker.ID)
		case !broker.Online && slices.ContainsFunc(p.moves, func(m move) bool { return slices.Contains(m.to, broker.ID) }):
			p.warn("Broker %d is down. The moves of its partitions wait until it returns.", broker.ID)
		case !broker.Online:
			p.warn("Broker %d is down and receives no replicas.", broker.ID)
		default:
			p.warn("Broker %d is in maintenance or cordoned, and receives no replicas.", broker.ID)
		}
	}

	if len(rackless) > 0 && slices.ContainsFunc(p.Brokers, func(b adminapi.BrokerPlan) bool { return b.Rack != "" }) {
		p.warn("broker.rack is not set on %s, although other brokers have a rack.", adminapi.BrokersText(rackless))
	}

	// spread returns the number of racks that the replicas are in.
	spread := func(replicas []int32) (n int) {
		for i, id := range replicas {
			if !slices.ContainsFunc(replicas[:i], func(other int32) bool { return racks[other] == racks[id] }) {
				n++
			}
		}
		return n
	}
	narrower := 0
	for _, m := range p.moves {
		if spread(m.to) < min(spread(m.from), len(m.to)) {
			narrower++
		}
	}
	if narrower > 0 {
		p.warn("%s will be in fewer racks, because a rack has no other broker available.", wording.Count(narrower, "partition"))
	}
}

// obstacles explains the partitions that cannot change as required, with an example of each reason.
func (m *model) obstacles(image *metadata.Image, failures []planner.Failure) (sentences []string) {
	var crowded, full []partitionID
	for _, f := range failures {
		if errors.Is(f.Err, planner.ErrNoSpace) {
			full = append(full, m.ids[f.Partition])
		} else {
			crowded = append(crowded, m.ids[f.Partition])
		}
	}

	for _, reason := range []struct {
		partitions []partitionID
		format     string
	}{
		{crowded, "Too few other brokers are available for the replication factor of %s. Add a broker, or lower the replication factor " +
			"with brolga cluster replication-factor."},
		{full, "No suitable broker has enough free disk space for %s. Add a broker or disk space, or delete data."},
		{m.leaderless, "There is no leader to copy %s from. Start the brokers that have the data, or delete the topic."},
		{m.fragile, "A move would take %s below min.insync.replicas. Give all partitions of the topic the same replication factor " +
			"with brolga cluster replication-factor."},
		{m.reassigning, "The reassignment of %s is still running. Wait until it has completed."},
	} {
		if len(reason.partitions) > 0 {
			sentences = append(sentences, fmt.Sprintf(reason.format, partitionsText(image, reason.partitions)))
		}
	}
	return sentences
}

// partitionsText names partitions in a sentence, as in "orders-0 and 3 other partitions".
func partitionsText(image *metadata.Image, ids []partitionID) string {
	text := fmt.Sprintf("%s-%d", image.TopicByID(ids[0].topic).Name, ids[0].partition)
	if len(ids) > 1 {
		text += " and " + wording.Count(len(ids)-1, "other partition")
	}
	return text
}
