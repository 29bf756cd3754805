package main

import (
	"errors"
	"time"

	"github.com/brolga-io/brolga/test/fault/torture/cluster"
)

// nodeCount is the number of nodes in the cluster. Each is both broker and controller.
const nodeCount = 3

// stopTimeout is the timeout for a shutdown after SIGTERM.
const stopTimeout = 30 * time.Second

// newCluster configures and formats the nodes under dir. The properties reduce sizes and intervals that would otherwise take days to
// have an effect.
func newCluster(binary, dir string) (*cluster.Cluster, error) {
	return cluster.New(cluster.Options{Dir: dir, Binary: binary, Nodes: nodeCount, Console: true, Properties: map[string]string{
		"offsets.topic.num.partitions":                    "5",
		"offsets.topic.segment.bytes":                     "1048576",
		"metadata.max.retention.bytes":                    "4194304",
		"leader.imbalance.check.interval.seconds":         "30",
		"log.retention.check.interval.ms":                 "10000",
		"log.cleaner.backoff.ms":                          "5000",
		"metadata.log.max.record.bytes.between.snapshots": "1048576",
	}})
}

// unexpectedExit returns an error if a process of the node has ever exited without being told to.
func unexpectedExit(n *cluster.Node) error {
	if exits := n.UnexpectedExits(); len(exits) > 0 {
		return errors.New(exits[0])
	}
	return nil
}
