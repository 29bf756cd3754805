package cluster

import (
	"cmp"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"

	"github.com/brolga-io/brolga/internal/base/vfs"
	"github.com/brolga-io/brolga/internal/model/batch"
	"github.com/brolga-io/brolga/internal/model/wire"
	"github.com/brolga-io/brolga/internal/storage/logdir"
)

// bootstrapName is the file in the metadata directory that holds the bootstrap records, which the first active
// controller appends to the metadata log. It is omitted if only defaults apply. Kafka uses the same name up to 4.3.
const bootstrapName = "bootstrap.checkpoint"

// writeBootstrap writes the requested feature levels and SCRAM credentials as a batch of
// metadata records.
func (p *formatPlan) writeBootstrap(dir string) error {
	records := []wire.Record{&wire.FeatureLevelRecord{Name: "metadata.version", FeatureLevel: p.metadataVersion}}
	for _, f := range features() {
		// kraft.version is stored with the quorum's voters, not in the metadata.
		if level := p.levels[f.Name]; level > 0 && f.Name != "kraft.version" {
			records = append(records, &wire.FeatureLevelRecord{Name: f.Name, FeatureLevel: level})
		}
	}
	for _, credential := range p.scram {
		records = append(records, credential)
	}

	builder := batch.NewBuilder(batch.NoProducer())
	for _, r := range records {
		builder.Append(0, nil, wire.AppendMetadataRecord(nil, r, 0))
	}
	return vfs.WriteFileAtomic(vfs.OS, filepath.Join(dir, bootstrapName), builder.Build(nil))
}

// writeVoters writes the initial controllers. id is the directory ID of dir.
func (p *formatPlan) writeVoters(dir string, id wire.UUID) error {
	listener := p.static.AdvertisedControllerListeners()[0]
	voters := slices.SortedFunc(maps.Values(p.voters), func(a, b wire.VotersRecordVoter) int {
		return cmp.Compare(a.VoterId, b.VoterId)
	})
	if p.standalone {
		host := listener.Host
		if host == "" {
			var err error
			if host, err = os.Hostname(); err != nil {
				return fmt.Errorf("the listener %s needs a host name to advertise: %w", listener.Name, err)
			}
		}
		endpoint := wire.VotersRecordEndpoint{Host: host, Port: uint16(listener.Port)}
		voters = []wire.VotersRecordVoter{initialVoter(p.static.NodeID(), id, endpoint)}
	}

	for i := range voters {
		voters[i].Endpoints[0].Name = p.static.ControllerListenerNames()[0]
	}
	return logdir.WriteInitialVoters(vfs.OS, dir, voters)
}
