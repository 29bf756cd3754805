package adminclient

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brolga-io/brolga/internal/cli/java"
)

// ClusterQuery selects the nodes that DescribeCluster returns.
type ClusterQuery struct {
	controllers bool // return the controllers; only controllers support this (KIP-919)
	Fenced      bool // include fenced brokers (KIP-1073)
}

// Cluster is the result of DescribeCluster. Nodes is sorted by ID.
type Cluster struct {
	ID           string
	ControllerID int32 // the active controller if controllers were requested, else any broker
	Nodes        []Node
}

// Node is a broker or a controller.
type Node struct {
	ID     int32
	Host   string
	Port   int32
	Rack   *string // nil if the node has none
	Fenced bool
}

// DescribeCluster returns the cluster's ID and its brokers. It returns an UnsupportedVersionException
// if q.Fenced is set and the cluster cannot list fenced brokers.
func (a *Client) DescribeCluster(q ClusterQuery) (*Cluster, error) {
	req := kmsg.NewPtrDescribeClusterRequest()
	if q.controllers {
		const controllerEndpoints = 2
		req.EndpointType = controllerEndpoints
	}
	req.IncludeFencedBrokers = q.Fenced

	resp, err := Call[*kmsg.DescribeClusterResponse](a, "listNodes", req)
	if err != nil {
		return nil, err
	}
	if err := java.BrokerError(resp.ErrorCode, resp.ErrorMessage); err != nil {
		return nil, err
	}
	if q.Fenced && resp.Version < 2 {
		return nil, java.UnsupportedVersion("Including fenced broker endpoints is not supported with version " + fmt.Sprint(resp.Version))
	}

	cluster := &Cluster{ID: resp.ClusterID, ControllerID: resp.ControllerID}
	for _, b := range resp.Brokers {
		cluster.Nodes = append(cluster.Nodes, Node{ID: b.NodeID, Host: b.Host, Port: b.Port, Rack: b.Rack, Fenced: b.IsFenced})
	}
	SortNodes(cluster.Nodes)
	return cluster, nil
}

// SortNodes sorts nodes by ID, in place.
func SortNodes(nodes []Node) {
	slices.SortFunc(nodes, func(a, b Node) int { return cmp.Compare(a.ID, b.ID) })
}

// IDs returns the IDs of the nodes in ascending order.
func (c *Cluster) IDs() []int32 {
	ids := make([]int32, len(c.Nodes))
	for i, n := range c.Nodes {
		ids[i] = n.ID
	}
	return ids
}

// RackText returns the node's rack, or "null" if it has none.
func (n Node) RackText() string {
	if n.Rack == nil {
		return "null"
	}
	return *n.Rack
}

// String formats a node like Java's Node.toString.
func (n Node) String() string {
	return fmt.Sprintf("%s:%d (id: %d rack: %s isFenced: %t)", n.Host, n.Port, n.ID, n.RackText(), n.Fenced)
}

// DescribeLogDirs returns the log directories of the given brokers, by broker ID. It fails if any
// broker of the cluster does not respond.
func (a *Client) DescribeLogDirs(brokers []int32) (map[int32][]kmsg.DescribeLogDirsResponseDir, error) {
	dirs := map[int32][]kmsg.DescribeLogDirsResponseDir{}
	err := CallEach(a, "describeLogDirs", kmsg.NewPtrDescribeLogDirsRequest(),
		func(meta kgo.BrokerMetadata, resp *kmsg.DescribeLogDirsResponse) {
			if slices.Contains(brokers, meta.NodeID) {
				dirs[meta.NodeID] = resp.Dirs
			}
		})
	return dirs, err
}

// SortedIDs sorts ids in place and returns them without duplicates.
func SortedIDs(ids []int32) []int32 {
	slices.Sort(ids)
	return slices.Compact(ids)
}
