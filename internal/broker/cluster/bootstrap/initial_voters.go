package bootstrap

import (
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"

	"github.com/brolga-io/brolga/internal/base/vfs"
	"github.com/brolga-io/brolga/internal/broker/quorum"
	"github.com/brolga-io/brolga/internal/model/batch"
	"github.com/brolga-io/brolga/internal/model/config"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// initialVotersName is the name of the snapshot at offset 0, in which `kafka-storage format` stores the initial
// controllers of a dynamic quorum (KIP-853).
var initialVotersName = quorum.SnapshotID{}.String()

// FormattedVoters returns the initial controllers with which the metadata directory was
// formatted, if there are any.
func FormattedVoters(fsys vfs.FS, metadataDir string) ([]quorum.Member, error) {
	path := filepath.Join(metadataDir, metadataLogName, initialVotersName)
	data, err := vfs.ReadFile(fsys, path, maxBootstrapBytes)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	if err != nil {
		return nil, fmt.Errorf("failed to read %s: %w", path, err)
	}

	voters, err := decodeVoters(data)
	if err != nil {
		return nil, fmt.Errorf("failed to decode %s: %w. The file lists the initial controllers: restore it, or format an empty "+
			"directory with the original kafka-storage format options and copy the file from there", path, err)
	}
	return voters, nil
}

// decodeVoters returns the voters in a snapshot.
func decodeVoters(data []byte) (voters []quorum.Member, err error) {
	err = batch.ForEach(data, func(header batch.Header, raw []byte) error {
		if !batch.CheckCRC(raw) {
			return errors.New("batch checksum mismatch")
		}
		if !header.IsControl() {
			return nil
		}

		reader, err := batch.NewReader(raw, maxBootstrapBytes)
		if err != nil {
			return err
		}
		for reader.Next() {
			controlType, err := batch.ParseControlKey(reader.Record().Key)
			if err != nil {
				return err
			}
			if controlType != batch.ControlKRaftVoters {
				continue
			}

			var record wire.VotersRecord
			in := wire.NewReader(reader.Record().Value)
			record.Decode(in, 0)
			if in.Err() != nil {
				return in.Err()
			}
			voters = members(&record)
		}
		return reader.Err()
	})
	return voters, err
}

// members converts a voters record into the quorum's initial configuration.
func members(rec *wire.VotersRecord) []quorum.Member {
	all := make([]quorum.Member, 0, len(rec.Voters))
	for _, v := range rec.Voters {
		m := quorum.Member{RaftID: quorum.InitialRaftID(v.VoterId), NodeID: v.VoterId, DirectoryID: v.VoterDirectoryId}
		for _, e := range v.Endpoints {
			m.Endpoints = append(m.Endpoints, quorum.Endpoint{Name: e.Name, Host: e.Host, Port: e.Port})
		}
		all = append(all, m)
	}
	return all
}

// ConfiguredVoters returns controller.quorum.voters as the quorum's initial configuration, which
// is the same on every controller.
func ConfiguredVoters(cfg *config.Static) []quorum.Member {
	var voters []quorum.Member
	for _, v := range cfg.Voters() {
		voters = append(voters, quorum.Member{
			RaftID: quorum.InitialRaftID(v.ID), NodeID: v.ID,
			Endpoints: []quorum.Endpoint{{Name: cfg.ControllerListenerNames()[0], Host: v.Host, Port: uint16(v.Port)}},
		})
	}
	return voters
}
