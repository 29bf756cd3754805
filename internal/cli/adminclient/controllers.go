package adminclient

import (
	"fmt"
	"maps"
	"net"
	"strconv"
	"time"

	"github.com/brolga-io/brolga/internal/cli/connection"
	"github.com/brolga-io/brolga/internal/cli/java"
	"github.com/brolga-io/brolga/internal/cli/process"
)

// Controllers sends requests directly to the quorum's nodes (KIP-919). It finds them with
// DescribeCluster, because controllers do not support Metadata.
type Controllers struct {
	env     *process.Env
	props   connection.Props
	First   *Client           // connected to the bootstrap address
	Cluster *Cluster          // the controllers, as described by First
	open    map[int32]*Client // the clients that Node has created, by controller ID
}

// OpenControllers connects to the first address in bootstrap, which must be a controller listener, and
// discovers the other controllers. The caller must close the result.
func OpenControllers(env *process.Env, props connection.Props, bootstrap string) (*Controllers, error) {
	first, err := New(env, maps.Clone(props), bootstrap)
	if err != nil {
		return nil, err
	}
	first.Only = first.SeedBrokers()[0]

	c := &Controllers{env: env, props: props, First: first, open: map[int32]*Client{}}
	if c.Cluster, err = first.DescribeCluster(ClusterQuery{controllers: true}); err != nil {
		first.Close()
		return nil, java.ExecutionFailed(err)
	}
	return c, nil
}

// Active returns a client that sends all requests to the active controller.
func (c *Controllers) Active() (*Client, error) { return c.Node(c.Cluster.ControllerID) }

// FindActive is like Active, but first asks the controllers which of them is active now. Each has the given time to respond.
func (c *Controllers) FindActive(timeout time.Duration) (*Client, error) {
	for _, node := range c.Cluster.Nodes {
		client, err := c.Node(node.ID)
		if err != nil {
			return nil, err
		}
		cluster, err := client.WithTimeout(timeout).DescribeCluster(ClusterQuery{controllers: true})
		if err == nil && cluster.ControllerID == node.ID {
			return client, nil
		}
	}
	return c.Active()
}

// Node returns a client that sends all requests to one controller, or a TimeoutException if the ID is unknown.
func (c *Controllers) Node(id int32) (*Client, error) {
	if client := c.open[id]; client != nil {
		return client, nil
	}

	for _, node := range c.Cluster.Nodes {
		if node.ID != id {
			continue
		}
		client, err := New(c.env, maps.Clone(c.props), net.JoinHostPort(node.Host, strconv.Itoa(int(node.Port))))
		if err != nil {
			return nil, err
		}
		client.Only = client.SeedBrokers()[0]
		c.open[id] = client
		return client, nil
	}

	if id == -1 {
		return nil, java.TimedOut("Timed out waiting for a node assignment. The quorum has no active controller")
	}
	return nil, java.TimedOut(fmt.Sprintf("Timed out waiting for a node assignment. Controller %d is not known", id))
}

// Close closes all clients, including those returned by Active and Node.
func (c *Controllers) Close() {
	c.First.Close()
	for _, a := range c.open {
		a.Close()
	}
}
