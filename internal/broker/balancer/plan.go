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

// addStep adds a sentence to the description of the plan.
func (p *plan) addStep(format string, args ...any) {
	p.Steps = append(p.Steps, fmt.Sprintf(format, args...))
}

func (p *plan) warn(format string, args ...any) {
	p.Warnings = append(p.Warnings, fmt.Sprintf(format, args...))
}

// newPlan plans an operation. The plan has no ID if there is nothing to do.
func (b *Balancer) newPlan(opts adminapi.PlanOptions) (*plan, error) {
	image, err := b.latestImage()
	if err != nil {
		return nil, err
	}
	if !image.HasOwnFormats() { // even a plan stores records
		return nil, reject("%s", metadata.OwnFormatsRequired("balancing"))
	}

	planned := &plan{
		force:   opts.Force,
		lastJob: loadJob(image).id(),
		modes:   maps.Clone(image.BrokerModes()),
		BalancePlan: adminapi.BalancePlan{
			Kind:         opts.Kind,
			Targets:      slices.Compact(slices.Sorted(slices.Values(opts.Targets))),
			Throttle:     opts.Throttle,
			FactorChange: adminapi.FactorChange{Factor: opts.Factor, Topics: slices.Compact(slices.Sorted(slices.Values(opts.Topics)))},
			Warnings:     []string{},
			Moves:        []adminapi.Move{},
		},
	}
	if err := b.checkRequest(image, planned); err != nil {
		return nil, err
	}

	var needed bool
	if opts.Kind.IsJob() {
		needed, err = b.planJob(image, planned)
	} else {
		needed, err = b.planModeChange(image, planned)
	}
	if needed {
		planned.ID = rand.Text()
	}
	return planned, err
}

// checkRequest rejects an operation that is invalid regardless of the partitions.
func (b *Balancer) checkRequest(image *metadata.Image, planned *plan) error {
	if j := loadJob(image); j.running() && planned.Kind.IsJob() {
		return &wire.Error{
			Code:    wire.ReassignmentInProgress,
			Message: fmt.Sprintf("The %s is still running. Wait for it, or cancel it with brolga cluster cancel.", j.Title()),
		}
	}

	switch {
	case planned.Kind.TakesBrokers() != (len(planned.Targets) > 0):
		return reject("A rebalance or a change of the replication factor takes no broker ID, and every other operation at least one.")
	case len(planned.Targets) > maxTargets:
		return reject("An operation takes at most %d brokers.", maxTargets)
	}

	status := b.Quorum.Status()
	for _, id := range planned.Targets {
		isBroker := image.Broker(id) != nil || image.BrokerModes().Of(id) != metadata.InService
		// A broker that has been unregistered may still have replicas.
		if isBroker || b.takeCensus(image).hosts([]int32{id}) {
			continue
		}
		if len(membersAmong(status, []int32{id})) > 0 {
			return reject("Node %d is a controller without the broker role. To remove it, use kafka-metadata-quorum remove-controller.", id)
		}
		return &wire.Error{Code: wire.BrokerIdNotRegistered, Message: fmt.Sprintf("Broker %d does not exist.", id)}
	}
	return b.checkFactor(image, planned)
}

// planJob plans an operation that moves replicas, and reports whether there is anything to do.
func (b *Balancer) planJob(image *metadata.Image, planned *plan) (needed bool, err error) {
	if planned.Throttle == 0 {
		planned.Throttle = b.settings(image).throttleBps
	}

	// The survey takes time. The plan uses the metadata of its end, in which every active broker has reported its disk usage.
	usage, image, err := b.takeSurvey(image)
	if err != nil {
		return false, err
	}
	obstacles := b.planMoves(planned, image, usage, planned.Targets)
	if planned.Kind == adminapi.ReplicationFactor {
		if err := b.describeFactor(image, planned, obstacles); err != nil {
			return false, err
		}
	}

	switch {
	case planned.Replicas > 0:
		planned.addStep("Copy %s (%s) at up to %s/s per broker, in about %s.",
			wording.Count(planned.Replicas, "replica"), wording.FormatBytes(planned.Bytes), wording.FormatBytes(planned.Throttle),
			wording.FormatDuration(time.Duration(planned.Seconds)*time.Second))
	case planned.Kind == adminapi.Rebalance && len(planned.moves) == 0:
		planned.addStep("Nothing to move: the cluster is as balanced as its partitions allow.")
	}

	leaders := 0
	for _, m := range planned.moves {
		if _, partition := findPartition(image, m.PartitionID); partition.Leader != m.to[0] {
			leaders++
		}
	}
	if leaders > 0 {
		planned.addStep("Change the leader of %s.", wording.Count(leaders, "partition"))
	}

	// A rebalance or a repair does what it can, whereas a decommission must be able to move every replica. A change of the replication
	// factor has no obstacles here, because describeFactor has rejected them.
	if planned.Kind != adminapi.Decommission {
		planned.Warnings = append(planned.Warnings, obstacles...)
		return len(planned.moves) > 0, nil
	}
	return b.planDecommission(planned, obstacles)
}

// planDecommission adds what a decommission does after the moves.
func (b *Balancer) planDecommission(planned *plan, obstacles []string) (needed bool, err error) {
	status, targets := b.Quorum.Status(), adminapi.BrokersText(planned.Targets)
	if !slices.ContainsFunc(planned.Targets, func(id int32) bool { return planned.modes.Of(id) != metadata.Decommissioned }) {
		planned.addStep("Nothing to do: the decommission of %s is complete.", targets)
		return false, nil
	}

	canTakeOver := func(other adminapi.BrokerPlan) bool {
		return other.Online && !slices.Contains(planned.Targets, other.ID) && !planned.modes.Of(other.ID).Leaving()
	}
	if !slices.ContainsFunc(planned.Brokers, canTakeOver) {
		// The planner's obstacles are dropped, because they do not matter until there is another broker.
		obstacles = []string{"No other broker is running. Add one first."}
	}
	if obstacle := quorumObstacle(status, planned.Targets, b.Sched.Now()); obstacle != "" {
		obstacles = append(obstacles, obstacle)
	}
	if len(obstacles) > 0 {
		return false, reject("Cannot decommission %s. %s", targets, strings.Join(obstacles, " "))
	}

	members := membersAmong(status, planned.Targets)
	for _, m := range members {
		planned.addStep("Remove node %d from the controller quorum.", m.NodeID)
	}
	if left := len(status.Voters) - len(members); len(members) > 0 && left < 3 {
		planned.warn("With %s, the controller quorum tolerates no failure.", wording.Count(left, "voter"))
	}
	if len(members) > 0 && len(b.Static.Voters()) > 0 {
		planned.warn("Replace controller.quorum.voters with controller.quorum.bootstrap.servers on all nodes. A node with an empty disk " +
			"cannot join with the outdated list.")
	}
	planned.addStep("Exclude %s from new partitions, and remove the registration after shutdown.", targets)
	return true, nil
}

// model is the planner's input, with what is needed to interpret its result.
type model struct {
	planner.Input
	ids []metadata.PartitionID // of Input.Partitions, in the same order
	// unhealthy counts the partitions that are left alone because they are under-replicated or being reassigned.
	unhealthy int
	// leaderless, belowMinISR and reassigning are partitions that have to change but cannot.
	leaderless, belowMinISR, reassigning []metadata.PartitionID
}

// newModel describes the cluster for the planner. drain lists the brokers that must give up all their replicas.
func (b *Balancer) newModel(planned *plan, image *metadata.Image, usage *survey, brokers []adminapi.Broker, drain []int32) *model {
	m := &model{ids: make([]metadata.PartitionID, 0, image.PartitionCount())}
	m.DrainOnly = planned.Kind != adminapi.Rebalance
	m.Partitions = make([]planner.Partition, 0, image.PartitionCount())

	for _, broker := range brokers {
		described := planner.Broker{ID: broker.ID, Rack: broker.Rack, FreeBytes: -1}
		if free, known := usage.free[broker.ID]; known {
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

	for topic := range image.Topics() {
		// Adding a replica to a partition with fewer than this would raise its effective min.insync.replicas.
		safeFactor := min(b.minISR(image, topic), largestFactor(topic))
		topicKey := len(m.ids) // the index of its first partition identifies a topic for the planner
		for number, current := range topic.Partitions() {
			id := metadata.PartitionID{TopicID: topic.ID, Partition: number}
			// A partition stays pinned unless one of the cases below allows it to move.
			part := planner.Partition{Topic: topicKey, Replicas: targetReplicas(current), Bytes: usage.size(id), Pinned: true}
			resized := planned.resizes(topic, len(part.Replicas))
			draining := overlap(part.Replicas, drain)
			degraded := len(current.ISR) < len(current.Replicas) || current.Leader == metadata.NoLeader
			switch {
			case resized && current.Reassigning():
				m.reassigning = append(m.reassigning, id)
			case current.Reassigning() || (!m.DrainOnly && degraded):
				m.unhealthy++
			case (draining || resized) && current.Leader == metadata.NoLeader:
				m.leaderless = append(m.leaderless, id)
			case resized:
				part.Pinned = false
				part.ReplicationFactor = planned.Factor
				part.Lagging = difference(current.Replicas, current.ISR)
			case len(current.Replicas) >= safeFactor:
				part.Pinned = false
			case draining:
				m.belowMinISR = append(m.belowMinISR, id)
			}

			m.ids = append(m.ids, id)
			m.Partitions = append(m.Partitions, part)
		}
	}
	return m
}

// planMoves fills in the moves of a job. It returns the reasons why required moves are impossible.
func (b *Balancer) planMoves(planned *plan, image *metadata.Image, usage *survey, drain []int32) (obstacles []string) {
	brokers := b.takeCensus(image).brokers(image, drain)
	model := b.newModel(planned, image, usage, brokers, drain)
	result := planner.Plan(model.Input)
	for i, broker := range brokers {
		planned.Brokers = append(planned.Brokers, adminapi.BrokerPlan{
			Broker: broker, Before: adminapi.BrokerLoad(result.Before[i]), After: adminapi.BrokerLoad(result.After[i]),
		})
	}

	sent, received := map[int32]int64{}, map[int32]int64{}
	remaining := result.Moves // sorted by partition, like model.Partitions
	for i, part := range model.Partitions {
		topic, current := findPartition(image, model.ids[i])
		next := move{PartitionID: model.ids[i], from: part.Replicas, to: part.Replicas, size: part.Bytes}
		if len(remaining) > 0 && remaining[0].Partition == i {
			next.to, remaining = remaining[0].Replicas, remaining[1:]
		} else {
			// If the replicas stay, a rebalance still adds a move that only elects the preferred leader.
			if model.DrainOnly || part.Pinned {
				continue
			}
			if preferred := part.Replicas[0]; current.Leader == preferred || planned.modes.Of(preferred) != metadata.InService {
				continue
			}
		}

		planned.moves = append(planned.moves, next)
		for _, id := range next.added() {
			sent[current.Leader] += next.size
			received[id] += next.size
			planned.busiestBytes = max(planned.busiestBytes, sent[current.Leader], received[id])
		}
		if len(planned.Moves) < adminapi.MaxListedMoves {
			planned.Moves = append(planned.Moves, next.describe(topic))
		}
	}

	planned.Partitions = len(planned.moves)
	planned.Replicas, planned.Bytes = result.MovedReplicas, result.MovedBytes
	planned.Seconds = planned.busiestBytes/planned.Throttle + 1 // at least one second
	planned.addWarnings(model)
	return model.obstacles(image, result.Failures)
}

func (m move) describe(t *metadata.Topic) adminapi.Move {
	return adminapi.Move{Topic: t.Name, Partition: m.Partition, From: m.from, To: m.to, Bytes: m.bytes()}
}

// addWarnings warns about the partitions and brokers that the plan leaves out, and about racks.
func (p *plan) addWarnings(m *model) {
	if m.unhealthy > 0 && !m.DrainOnly {
		p.warn("The plan leaves out %s that are under-replicated or being reassigned.", wording.Count(m.unhealthy, "partition"))
	}

	racks := map[int32]string{}
	var rackless []int32
	for i, broker := range p.Brokers {
		racks[broker.ID] = broker.Rack
		if broker.Rack == "" && m.Brokers[i].State == planner.Active {
			rackless = append(rackless, broker.ID)
		}
		switch {
		case m.Brokers[i].State != planner.Frozen: // it is draining or may receive replicas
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
	var noBroker, noSpace []metadata.PartitionID
	for _, f := range failures {
		if errors.Is(f.Err, planner.ErrNoSpace) {
			noSpace = append(noSpace, m.ids[f.Partition])
		} else {
			noBroker = append(noBroker, m.ids[f.Partition])
		}
	}

	reasons := []struct {
		partitions []metadata.PartitionID
		format     string
	}{
		{noBroker, "Too few other brokers are available for the replication factor of %s. Add a broker, or lower the replication factor " +
			"with brolga cluster replication-factor."},
		{noSpace, "No suitable broker has enough free disk space for %s. Add a broker or disk space, or delete data."},
		{m.leaderless, "There is no leader to copy %s from. Start the brokers that have the data, or delete the topic."},
		{m.belowMinISR, "A move would take %s below min.insync.replicas. Give all partitions of the topic the same replication factor " +
			"with brolga cluster replication-factor."},
		{m.reassigning, "The reassignment of %s is still running. Wait until it has completed."},
	}
	for _, reason := range reasons {
		if len(reason.partitions) > 0 {
			sentences = append(sentences, fmt.Sprintf(reason.format, partitionsText(image, reason.partitions)))
		}
	}
	return sentences
}

// partitionsText names partitions in a sentence, as in "orders-0 and 3 other partitions".
func partitionsText(image *metadata.Image, ids []metadata.PartitionID) string {
	text := fmt.Sprintf("%s-%d", image.TopicByID(ids[0].TopicID).Name, ids[0].Partition)
	if len(ids) > 1 {
		text += " and " + wording.Count(len(ids)-1, "other partition")
	}
	return text
}
