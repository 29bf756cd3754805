package cluster

import (
	"fmt"
	"maps"
	"path/filepath"
	"slices"
	"strings"

	"github.com/brolga-io/brolga/internal/launch/proctest"
)

// Listener names. Inter-node traffic uses separate listeners from client traffic.
const (
	clientListener     = "CLIENT"
	brokerListener     = "BROKER"
	controllerListener = "CONTROLLER"
)

// assignAddresses assigns addresses for the listeners, metrics and console of each node.
func (c *Cluster) assignAddresses(n *Node) (client, broker, controller string, err error) {
	n.Host = "127.0.0.1"
	if c.Isolated {
		n.Host = address(n.ID)
		n.Metrics, n.Console = n.Host+":9404", n.Host+":8080"
		return n.Host + ":9092", n.Host + ":9093", n.Host + ":9094", nil
	}
	err = c.ports.Assign(&client, &broker, &controller, &n.Metrics, &n.Console)
	return client, broker, controller, err
}

// configure writes the properties of all nodes.
func (c *Cluster) configure() error {
	var voters, servers []string
	for _, n := range c.Nodes {
		client, broker, controller, err := c.assignAddresses(n)
		if err != nil {
			return err
		}
		n.Address, n.Controller = client, controller
		between := broker
		if c.Front != nil {
			if n.Address, err = c.Front(n.ID, clientListener, client); err != nil {
				return err
			}
			if between, err = c.Front(n.ID, brokerListener, broker); err != nil {
				return err
			}
			if n.Controller, err = c.Front(n.ID, controllerListener, controller); err != nil {
				return err
			}
		}
		if slices.Contains(c.voters(), n) {
			servers = append(servers, n.Controller)
			voters = append(voters, fmt.Sprintf("%d@%s", n.ID, n.Controller))
		}
		n.props = map[string]string{
			"listeners":            fmt.Sprintf("CLIENT://%s,BROKER://%s,CONTROLLER://%s", client, broker, controller),
			"advertised.listeners": fmt.Sprintf("CLIENT://%s,BROKER://%s", n.Address, between),
		}
	}
	if c.Secured {
		if err := c.secure(); err != nil {
			return err
		}
	}
	for _, n := range c.Nodes {
		if !c.Secured {
			n.props["listener.security.protocol.map"] = "CLIENT:PLAINTEXT,BROKER:PLAINTEXT,CONTROLLER:PLAINTEXT"
		}
		maps.Copy(n.props, map[string]string{
			"process.roles":                    "broker,controller",
			"node.id":                          fmt.Sprint(n.ID),
			"num.replica.fetchers":             fmt.Sprint(1 + n.ID%3), // the default depends on the cores
			"controller.quorum.voters":         strings.Join(voters, ","),
			"controller.listener.names":        controllerListener,
			"inter.broker.listener.name":       brokerListener,
			"log.dirs":                         n.Data,
			"default.replication.factor":       "3",
			"min.insync.replicas":              "2",
			"offsets.topic.num.partitions":     "3",
			"offsets.topic.replication.factor": "3",
			"group.initial.rebalance.delay.ms": "0",
			"auto.create.topics.enable":        "false",
			"metrics.listener":                 "http://" + n.Metrics,
			"console.listener":                 "none",
		})
		if c.Console {
			n.props["console.listener"] = "http://" + n.Console
		}
		if c.Dynamic {
			delete(n.props, "controller.quorum.voters")
			n.props["controller.quorum.bootstrap.servers"] = strings.Join(servers, ",")
		}
		if c.Controllers > 0 {
			n.restrictRole(slices.Contains(c.voters(), n))
		}
		maps.Copy(n.props, c.Properties)
		if err := n.write(); err != nil {
			return err
		}
	}
	return nil
}

// restrictRole restricts a node to one role.
func (n *Node) restrictRole(controls bool) {
	client, rest, _ := strings.Cut(n.props["listeners"], ",")
	broker, controller, _ := strings.Cut(rest, ",")
	if controls {
		n.props["process.roles"], n.props["listeners"] = "controller", controller
		delete(n.props, "advertised.listeners")
		delete(n.props, "inter.broker.listener.name")
		return
	}
	n.props["process.roles"], n.props["listeners"] = "broker", client+","+broker
}

// write writes the node's server.properties.
func (n *Node) write() error {
	return proctest.WriteConfig(n.configFile(), proctest.Lines(n.props))
}

func (n *Node) configFile() string { return filepath.Join(n.Home, "server.properties") }
