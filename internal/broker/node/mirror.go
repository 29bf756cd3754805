package node

import (
	"cmp"
	"encoding/json"
	"os"
	"time"

	"github.com/brolga-io/brolga/internal/base/logging"
	"github.com/brolga-io/brolga/internal/base/textfile"
	"github.com/brolga-io/brolga/internal/broker/controller"
	"github.com/brolga-io/brolga/internal/broker/mirror"
	"github.com/brolga-io/brolga/internal/broker/share"
	"github.com/brolga-io/brolga/internal/model/adminapi"
	"github.com/brolga-io/brolga/internal/model/config"
	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// mirrorPeers are the connections of mirrors to the other brokers. A report must not wait long for a broker that has just died.
type mirrorPeers struct{ reports, slow *brokerConns }

func (p mirrorPeers) send(broker int32, peerReq mirror.PeerRequest) (result mirror.PeerResponse, _ error) {
	arguments, err := json.Marshal(peerReq)
	if err != nil {
		return result, err
	}

	conns := p.reports
	if peerReq.Slow() {
		conns = p.slow
	}

	req := &wire.AdminRequest{Operation: adminapi.MirrorPeerOperation, Arguments: arguments}
	resp := new(wire.DocumentResponse)
	if err := cmp.Or(conns.send(broker, "mirror", peerReq.Mirror, req, resp), resp.Err()); err != nil {
		return result, err
	}
	err = json.Unmarshal(resp.Body, &result)
	return result, err
}

// buildMirrors creates the manager of mirrors.
func (b *brokerPart) buildMirrors() {
	b.mirrorPeers = mirrorPeers{reports: b.connectBrokers(2 * time.Second), slow: b.connectBrokers(time.Minute)}
	files := mirror.Files{
		Dir:    b.cfg.String("mirror.config.dir"),
		System: config.Sources{Env: os.LookupEnv, File: textfile.Read},
		Dial:   b.opts.Dial,
	}

	b.mirrors = mirror.New(mirror.Options{
		BrokerID:   b.cfg.NodeID(),
		ClusterID:  b.clusterID,
		Config:     mirror.ConfigOf(b.cfg),
		Source:     files.Load,
		Controller: controller.MirrorClient{StorageClient: b.storageClient()},
		Replicas:   b.replicas,
		Groups:     b.groups,
		Send:       b.mirrorPeers.send,
		Sched:      b.runtime.Scheduler,
		Metrics:    &b.metrics.Mirror,
		Log:        b.logger(logging.Replica),
		TopicDefaults: func(image *metadata.Image) map[string]string {
			return config.MirroredDefaults(b.effectiveIn(image).Lookup)
		},
		StoreCompleted:        b.sharePersister.StoreCompleted,
		CreateDeadLetterTopic: func(name string) error { return deadLetters{b}.create(b.Image(), name, "") },
		CreateCoordinatorTopic: func(name string) error { // as a side effect of the first lookup
			req := &wire.FindCoordinatorRequest{CoordinatorKeys: []string{"mirror"}}
			if name == metadata.ShareStateTopic {
				req.KeyType = 2 // a share partition
				req.CoordinatorKeys = []string{share.KeyOf("mirror", wire.UUID{}, 0)}
			}

			resp := new(wire.FindCoordinatorResponse)
			err := b.shareSender.send(b.cfg.NodeID(), "mirror", "", req, resp)
			if err == nil && len(resp.Coordinators) == 1 && resp.Coordinators[0].ErrorCode != wire.None {
				return resp.Coordinators[0].ErrorCode
			}
			return err
		},
	})
}
