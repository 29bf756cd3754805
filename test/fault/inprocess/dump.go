package inprocess

import (
	"errors"
	"io/fs"

	"github.com/brolga-io/brolga/test/framework/dump"
	"github.com/brolga-io/brolga/test/framework/history"
)

const maxDumpBytes = 256 << 20

// dump reads the logs of some topics directly from a member's files.
func (m *Member) dump(when string, final bool, topics ...string) ([]history.Replica, error) {
	return dump.Replicas(m.files, dataDir, m.ID, when, final, topics...)
}

// recordMetadata adds the content of the metadata logs to the history: every version of every
// partition, and for each node the image that results from replaying its log.
func (c *Cluster) recordMetadata(h *history.History) error {
	for _, m := range c.Members {
		states := h.TopicIDs == nil // take the partition states from the first complete log
		err := dump.Metadata(h, m.files, dataDir, m.ID, states)
		if errors.Is(err, fs.ErrNotExist) {
			err = dump.Metadata(h, m.files, metaDir, m.ID, states)
		}
		if err != nil && !(c.compacts && errors.Is(err, dump.ErrStartsAtSnapshot)) {
			return err
		}
	}
	return nil
}
