package simulator

import (
	"slices"
	"time"

	"github.com/brolga-io/brolga/internal/broker/controller"
	"github.com/brolga-io/brolga/internal/broker/group"
	"github.com/brolga-io/brolga/internal/broker/replica"
	"github.com/brolga-io/brolga/internal/broker/shard"
	"github.com/brolga-io/brolga/internal/model/config"
	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/wire"
	"github.com/brolga-io/brolga/internal/storage/logdir"
)

// registrar registers the broker and sends heartbeats, as package membership does.
type registrar struct {
	p             *process
	request       wire.BrokerRegistrationRequest
	epoch         int64
	lastHeartbeat time.Duration // send time of the last acknowledged heartbeat
	leaving       bool
	left          func()
	unfenced      bool
}

const (
	heartbeatEvery = 250 * time.Millisecond
	session        = 1200 * time.Millisecond
	requestLimit   = 800 * time.Millisecond
)

func newRegistrar(p *process) *registrar {
	r := &registrar{p: p, epoch: -1, lastHeartbeat: -1}
	previous := p.dirs.PreviousBrokerEpoch()
	id, _ := p.dirs.Registering(logdir.UUID(p.newUUID())) // a failure is reported through OnFailure
	r.request = wire.BrokerRegistrationRequest{BrokerId: p.node.id, ClusterId: p.w.clusterID, IncarnationId: wire.UUID(id),
		PreviousBrokerEpoch: previous,
		Listeners:           []wire.BrokerRegistrationRequestListener{{Name: "PLAINTEXT", Host: "node", Port: uint16(9000 + p.node.id)}}}
	for _, d := range p.dirs.Dirs() {
		r.request.LogDirs = append(r.request.LogDirs, wire.UUID(d.DirectoryID))
	}
	for _, f := range metadata.Features() {
		r.request.Features = append(r.request.Features, wire.BrokerRegistrationRequestFeature{
			Name: f.Name, MinSupportedVersion: f.Min, MaxSupportedVersion: f.Max,
		})
	}
	if p.w.tier != nil {
		r.request.Features = append(r.request.Features, wire.BrokerRegistrationRequestFeature{
			Name: metadata.StorageConfigured, MaxSupportedVersion: 1,
		})
	}
	return r
}

func (r *registrar) registered(image *metadata.Image) bool {
	b := image.Broker(r.p.node.id)
	return b != nil && b.IncarnationID == r.request.IncarnationId
}

// alive reports whether the controller has responded within the session timeout and considers this broker unfenced.
func (r *registrar) alive() bool {
	return r.lastHeartbeat >= 0 && r.unfenced && r.p.w.now()-r.lastHeartbeat < session
}

// fenced reports whether the last heartbeat response or the metadata says that this broker is fenced.
func (r *registrar) fenced() bool {
	image := r.p.feed.image
	return !r.unfenced || !r.registered(image) || image.Broker(r.p.node.id).Fenced
}

// callController sends a request to the node that p believes to be the active controller.
func (p *process) callController(
	what string, handle func(c *controller.Controller, caller controller.Caller) (any, error), done func(response any, err error),
) {
	to := int32(p.quorum.rn.BasicStatus().Lead)
	if to == 0 || p.rng.IntN(30) == 0 {
		to = 1 + int32(p.rng.IntN(voters))
	}
	p.w.callController(p.node.id, p, to, what, handle, done)
}

// callController sends a request to a controller, which handles it in a coroutine.
func (w *simulation) callController(from int32, sender *process, to int32, what string,
	handle func(c *controller.Controller, caller controller.Caller) (any, error), done func(response any, err error)) {
	w.request(from, sender, to, what, requestLimit, func(p *process, reply func(any)) {
		if w.net.quorumCut(from, to) {
			reply(errLost)
			return
		}
		caller := controller.Caller{Version: 99, Broker: controller.NoBroker, InProcess: from == p.node.id}
		p.call(func() {
			response, err := handle(p.controller, caller)
			if err != nil {
				response = err
			}
			reply(response)
		})
	}, func(response any, err error) {
		if rejection, ok := response.(error); ok && err == nil {
			response, err = nil, rejection
		}
		done(response, err)
	})
}

func (r *registrar) register() {
	p := r.p
	p.callController("registration", func(c *controller.Controller, caller controller.Caller) (any, error) {
		req := r.request
		resp, err := c.BrokerRegistration(caller, &req)
		return resp, err
	}, func(response any, err error) {
		resp, _ := response.(*wire.BrokerRegistrationResponse)
		if err != nil || resp.ErrorCode != wire.None {
			if err == nil && resp.ErrorCode != wire.DuplicateBrokerRegistration && resp.ErrorCode != wire.NotController &&
				!resp.ErrorCode.Retriable() {
				p.w.fail("node %d: registration was rejected: %v", p.node.id, resp.ErrorCode)
			}
			p.w.after(20*time.Millisecond+p.shortDelay(), p, "register", r.register)
			return
		}
		if err := p.dirs.Registered(resp.BrokerEpoch, p.w.run.Fsync); err != nil {
			return // the directory is offline
		}
		r.epoch = resp.BrokerEpoch
		p.w.note("node %d registered with broker epoch %d (previous epoch %d)", p.node.id, r.epoch, r.request.PreviousBrokerEpoch)
		r.awaitImage()
	})
}

// awaitImage starts the heartbeats once this process's metadata contains its own registration.
func (r *registrar) awaitImage() {
	if !r.registered(r.p.feed.image) {
		r.p.w.after(5*time.Millisecond, r.p, "await", r.awaitImage)
		return
	}
	r.heartbeat()
}

func (r *registrar) heartbeat() {
	p, began := r.p, r.p.w.now()
	req := wire.BrokerHeartbeatRequest{}
	req.SetDefaults()
	req.BrokerId, req.BrokerEpoch, req.CurrentMetadataOffset, req.WantShutDown = p.node.id, r.epoch, p.feed.image.Offset(), r.leaving
	p.callController("heartbeat", func(c *controller.Controller, caller controller.Caller) (any, error) {
		hb := req
		resp, err := c.BrokerHeartbeat(caller, &hb)
		return resp, err
	}, func(response any, err error) {
		resp, _ := response.(*wire.BrokerHeartbeatResponse)
		wait := 20 * time.Millisecond
		switch {
		case err == nil && resp.ErrorCode == wire.StaleBrokerEpoch:
			p.w.note("node %d: broker epoch is stale", p.node.id)
			p.die()
			return
		case err == nil && resp.ErrorCode == wire.None && resp.ShouldShutDown && r.left != nil:
			r.left()
			return
		case err == nil && resp.ErrorCode == wire.None:
			r.lastHeartbeat, r.unfenced = began, !resp.IsFenced
			r.reportLogEnds()
			if !resp.IsFenced && !r.leaving {
				wait = heartbeatEvery
			}
		}
		p.w.after(wait, p, "heartbeat", r.heartbeat)
	})
}

// reportLogEnds sends the log ends of leaderless partitions for unclean elections, as membership.LogEndReporter does.
func (r *registrar) reportLogEnds() {
	p, me := r.p, r.p.node.id
	req := wire.ReportLogEndsRequest{BrokerId: me, BrokerEpoch: r.epoch}
	for t := range p.feed.image.Topics() {
		for number, mp := range t.Partitions() {
			if mp.Leader != metadata.NoLeader || !slices.Contains(mp.Replicas, me) || slices.Contains(mp.ISR, me) ||
				slices.Contains(mp.ELR, me) {
				continue
			}
			end := wire.LogEnd{TopicId: t.ID, Partition: number, CurrentLeaderEpoch: mp.LeaderEpoch}
			end.LastEpoch, end.EndOffset = p.replicas.LogEnd(t.ID, number)
			req.Partitions = append(req.Partitions, end)
		}
	}
	if len(req.Partitions) == 0 {
		return
	}
	p.callController("log ends", func(c *controller.Controller, caller controller.Caller) (any, error) {
		return c.ReportLogEnds(caller, &req)
	}, func(any, error) {}) // the report is repeated after the next heartbeat
}

// publish notifies the components of a new image, in the same order as package node.
func (p *process) publish(image *metadata.Image, delta *metadata.Delta) {
	if !p.strays {
		p.strays = true
		p.handleStrays(image)
	}
	p.replicas.Apply(image, delta)
	if p.dead {
		return
	}
	if p.tiering != nil {
		p.tiering.Apply(image, delta)
	}
	p.coordinate(image, delta)
	p.publishBackups(image, delta)
	p.publishMirrors(image, delta)
	p.wrongDirs = true
	for _, f := range p.followers {
		f.kick()
	}
	p.wakeFetches()
}

// handleStrays deletes or renames the logs of unassigned partitions, as package assignment does.
func (p *process) handleStrays(image *metadata.Image) {
	all := p.dirs.All()
	slices.SortFunc(all, comparePartitions)
	for _, tp := range all {
		id, err := p.dirs.TopicID(tp)
		if err != nil {
			continue
		}
		t := image.TopicByID(wire.UUID(id))
		if id == (logdir.UUID{}) {
			t = image.TopicByName(tp.Topic)
		}
		known := t != nil && t.Name == tp.Topic && tp.Partition < int32(t.PartitionCount())
		switch { // a failure is reported through OnFailure
		case known && slices.Contains(t.Partition(tp.Partition).Replicas, p.node.id):
		case known && id != (logdir.UUID{}):
			_ = p.dirs.Delete(tp, id)
		default:
			_ = p.dirs.MarkStray(tp)
		}
	}
}

// coordinate notifies the group and transaction coordinators which of their partitions this
// broker leads.
func (p *process) coordinate(image *metadata.Image, delta *metadata.Delta) {
	for _, t := range delta.DeletedTopics {
		p.groups.TopicDeleted(t.Name, t.ID)
	}
	p.groups.TopicsChanged(delta)
	led := func(t *metadata.Topic, number int32) {
		var to interface {
			Elected(number, epoch int32, log shard.Log)
			Resigned(number int32)
		}
		switch t.Name {
		case metadata.OffsetsTopic:
			to = p.groups
		case metadata.TransactionTopic:
			to = p.txns
		case metadata.ShareStateTopic:
			to = p.shareStates
		default:
			return
		}
		part, err := p.replicas.FindByID(image, t.ID, number)
		if err == nil {
			if epoch, leads := part.Elected(); leads {
				to.Elected(number, epoch, part.ShardLog(replica.ShardLogOptions{NowMs: p.wallMs}))
				return
			}
		}
		to.Resigned(number)
	}
	for _, t := range delta.CreatedTopics {
		for number := range t.Partitions() {
			led(t, number)
		}
	}
	for _, c := range delta.ChangedTopics {
		for _, number := range c.Partitions {
			led(c.New, number)
		}
	}
}

func groupConfig(cfg *config.Static) group.Config {
	return group.Config{
		InitialRebalanceDelayMs:         cfg.Long("group.initial.rebalance.delay.ms"),
		MinSessionTimeoutMs:             100,
		MaxSessionTimeoutMs:             int32(cfg.Int("group.max.session.timeout.ms")),
		MaxSize:                         cfg.Int("group.max.size"),
		OffsetMetadataMaxBytes:          cfg.Int("offset.metadata.max.bytes"),
		OffsetsRetentionMs:              cfg.Long("offsets.retention.minutes") * 60_000,
		OffsetsRetentionCheckIntervalMs: cfg.Long("offsets.retention.check.interval.ms"),
		OffsetCommitTimeoutMs:           cfg.Long("offsets.commit.timeout.ms"),
		ShareMaxSize:                    cfg.Int("group.share.max.size"),
		ShareInitializeRetryMs:          300,
		ConsumerMaxSize:                 cfg.Int("group.consumer.max.size"),
		ConsumerAssignors:               cfg.List("group.consumer.assignors"),
		ConsumerRegexRefreshMs:          cfg.Long("group.consumer.regex.refresh.interval.ms"),
		ConsumerUpgrade:                 true,
		ConsumerDowngrade:               true,
	}
}
