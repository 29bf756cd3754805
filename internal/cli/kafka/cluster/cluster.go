package cluster

import (
	"cmp"
	"fmt"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brolga-io/brolga/internal/cli/adminclient"
	"github.com/brolga-io/brolga/internal/cli/argparse"
	"github.com/brolga-io/brolga/internal/cli/java"
	"github.com/brolga-io/brolga/internal/cli/process"
)

// Run runs kafka-cluster.
func Run(env *process.Env, args []string) int {
	parser := newClusterArgs()
	given, err := parser.Parse(args)
	if err != nil {
		parser.Stop(env, err)
		return 1
	}

	if err := parser.run(env, given); err != nil {
		return argparse.ArgsExitCode(env, err)
	}
	return 0
}

func (p *clusterArgs) run(env *process.Env, given *argparse.Result) error {
	props, err := p.props(env, given)
	if err != nil {
		return err
	}

	tool := &clusterTool{env: env, args: p, given: given}
	if given.Has(p.controller) {
		tool.quorum, err = adminclient.OpenControllers(env, props, given.Value(p.controller))
	} else {
		tool.brokers, err = adminclient.New(env, props, given.Value(p.server))
	}
	if err != nil {
		return err
	}
	defer tool.Close()

	switch given.Parser {
	case p.clusterID:
		return tool.clusterID()
	case p.unregister, p.unregisterController:
		return tool.unregister()
	case p.listEndpoints:
		return tool.listEndpoints()
	default:
		return tool.apiVersions()
	}
}

// clusterTool holds the state of one invocation of kafka-cluster, against brokers or controllers.
type clusterTool struct {
	env     *process.Env
	args    *clusterArgs
	given   *argparse.Result
	brokers *adminclient.Client
	quorum  *adminclient.Controllers
}

func (t *clusterTool) Close() {
	if t.quorum != nil {
		t.quorum.Close()
	} else {
		t.brokers.Close()
	}
}

// describe returns the brokers or, with --bootstrap-controller, the controllers.
func (t *clusterTool) describe(q adminclient.ClusterQuery) (*adminclient.Cluster, error) {
	if t.quorum != nil {
		return t.quorum.Cluster, nil
	}
	return t.brokers.DescribeCluster(q)
}

func (t *clusterTool) clusterID() error {
	cluster, err := t.describe(adminclient.ClusterQuery{})
	if err != nil {
		return java.ExecutionFailed(err)
	}
	t.env.Outln("Cluster ID: " + cluster.ID)
	return nil
}

// unregister implements the subcommands unregister and unregister-controller. A cluster without the API is not an error.
func (t *clusterTool) unregister() error {
	admin := t.brokers
	if t.quorum != nil {
		var err error
		if admin, err = t.quorum.Active(); err != nil {
			return err
		}
	}

	kind, send, option := "broker", unregisterBroker, t.args.id
	if t.given.Parser == t.args.unregisterController {
		kind, send, option = "controller", unregisterController, t.args.controllerID
	}
	id, err := java.ParseInt32(t.given.Value(option))
	if err != nil {
		return err
	}

	switch err := send(admin, id); {
	case err == nil:
		t.env.Outf("%s %d is no longer registered.\n", capitalize(kind), id)
		return nil
	case adminclient.IsUnsupported(err):
		t.env.Outln("The target cluster does not support the " + kind + " unregistration API.")
		return nil
	default:
		t.env.Log("ERROR", fmt.Sprintf("%s Unregister %s request for %s ID %d failed: %s", admin.Name, kind, kind, id, err),
			"org.apache.kafka.clients.admin.KafkaAdminClient")
		return java.ExecutionFailed(err)
	}
}

func unregisterBroker(a *adminclient.Client, id int32) error {
	req := kmsg.NewPtrUnregisterBrokerRequest()
	req.BrokerID = id
	resp, err := adminclient.Call[*kmsg.UnregisterBrokerResponse](a, "unregisterBroker", req)
	if err != nil {
		return err
	}
	return java.BrokerError(resp.ErrorCode, resp.ErrorMessage)
}

func unregisterController(a *adminclient.Client, id int32) error {
	req := kmsg.NewPtrUnregisterControllerRequest()
	req.ControllerID = id
	resp, err := adminclient.Call[*kmsg.UnregisterControllerResponse](a, "unregisterController", req)
	if err != nil {
		return err
	}
	return java.BrokerError(resp.ErrorCode, resp.ErrorMessage)
}

func (t *clusterTool) listEndpoints() error {
	fenced := t.given.Has(t.args.fenced)
	if fenced && t.quorum != nil {
		return java.IllegalArgument("The option --include-fenced-brokers is only supported with --bootstrap-server option")
	}

	cluster, err := t.describe(adminclient.ClusterQuery{Fenced: fenced})
	if adminclient.IsUnsupported(err) {
		t.env.Outln(err.Error())
		return nil
	}
	if err != nil {
		return java.ExecutionFailed(err)
	}

	hostWidth, rackWidth := 0, 0
	for _, n := range cluster.Nodes {
		hostWidth = max(hostWidth, len(n.Host))
		if n.Rack != nil {
			rackWidth = max(rackWidth, len(*n.Rack))
		}
	}
	hostWidth, rackWidth = cmp.Or(hostWidth, 100), cmp.Or(rackWidth, 10)

	row := func(id, hostname, port, rackname, state, kind string) {
		t.env.Outf("%-10s %-*s %-10s %-*s ", id, hostWidth, hostname, port, rackWidth, rackname)
		if t.quorum == nil {
			t.env.Outf("%-10s ", state)
		}
		t.env.Outf("%-15s\n", kind)
	}

	row("ID", "HOST", "PORT", "RACK", "STATE", "ENDPOINT_TYPE")
	for _, n := range cluster.Nodes {
		state, kind := "unfenced", "broker"
		if n.Fenced {
			state = "fenced"
		}
		if t.quorum != nil {
			kind = "controller"
		}
		row(fmt.Sprint(n.ID), n.Host, fmt.Sprint(n.Port), n.RackText(), state, kind)
	}
	return nil
}

// apiVersions prints the API versions of each broker or, with --bootstrap-controller, of each controller.
func (t *clusterTool) apiVersions() error {
	cluster, err := t.describe(adminclient.ClusterQuery{})
	if err != nil {
		return java.ExecutionFailed(err)
	}

	for _, n := range cluster.Nodes {
		if t.quorum == nil {
			// The client library learns the node's address from the Metadata response.
			if _, err := t.brokers.Metadata("listNodes", []string{}); err != nil {
				return java.ExecutionFailed(err)
			}
			printAPIVersions(t.env, n, t.brokers.Broker(int(n.ID)))
			continue
		}

		controller, err := t.quorum.Node(n.ID)
		if err != nil {
			return err
		}
		printAPIVersions(t.env, n, controller.Only)
	}
	return nil
}
