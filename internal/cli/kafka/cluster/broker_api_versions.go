package cluster

import (
	"context"
	"fmt"
	"strings"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brolga-io/brolga/internal/cli/adminclient"
	"github.com/brolga-io/brolga/internal/cli/connection"
	"github.com/brolga-io/brolga/internal/cli/java"
	"github.com/brolga-io/brolga/internal/cli/joptsimple"
	"github.com/brolga-io/brolga/internal/cli/process"
	"github.com/brolga-io/brolga/internal/client/clusterinfo"
)

// RunBrokerAPIVersions runs kafka-broker-api-versions, which lists the APIs that each broker
// supports. In Kafka 4.4, kafka-cluster api-versions does the same (KIP-1220).
func RunBrokerAPIVersions(env *process.Env, args []string) int {
	parser := joptsimple.NewParser()
	commandConfig := parser.Accepts("command-config",
		"A property file containing configs to be passed to Admin Client.").WithRequired("command config property file")
	bootstrap := parser.Accepts("bootstrap-server", "REQUIRED: The server to connect to.").WithRequired("server(s) to use for bootstrapping")

	set, err := parser.Read(env, args, "This tool helps to retrieve broker version information.")
	if err == nil {
		err = joptsimple.RequireOptions(set, bootstrap)
	}
	if err == nil {
		err = printBrokerAPIVersions(env, set, bootstrap, commandConfig)
	}
	if err != nil {
		return parser.End(env, err)
	}
	return 0
}

func printBrokerAPIVersions(env *process.Env, set *joptsimple.OptionSet, bootstrap, commandConfig *joptsimple.Option) error {
	props, err := connection.LoadPropsOption(set, commandConfig)
	if err != nil {
		return err
	}
	if props["bootstrap.servers"], err = set.Value(bootstrap); err != nil {
		return err
	}
	props["client.id"] = "admin-1"

	client, err := connection.New(env, "LegacyAdminClient", props)
	if err != nil {
		return err
	}
	defer client.Close()

	nodes, err := nodesFromMetadata(client, strings.Split(props["bootstrap.servers"], ","))
	if err != nil {
		return err
	}
	for _, n := range nodes {
		printAPIVersions(env, n, client.Broker(int(n.ID)))
	}
	return nil
}

// nodesFromMetadata fetches the broker list, trying each bootstrap server once.
func nodesFromMetadata(c *connection.Client, seeds []string) ([]adminclient.Node, error) {
	var tried []string
	for i, seed := range c.SeedBrokers() {
		resp, err := seed.Request(context.Background(), kmsg.NewPtrMetadataRequest())
		if err != nil {
			address := strings.TrimSpace(seeds[min(i, len(seeds)-1)])
			// Java's clients give the bootstrap servers the node IDs -1, -2 and so on.
			tried = append(tried, fmt.Sprintf("%s (id: %d rack: null isFenced: false)", address, -1-i))
			continue
		}

		var nodes []adminclient.Node
		for _, b := range clusterinfo.LiveBrokers(resp.(*kmsg.MetadataResponse)) {
			nodes = append(nodes, adminclient.Node{ID: b.NodeID, Host: b.Host, Port: b.Port, Rack: b.Rack})
		}
		adminclient.SortNodes(nodes)
		return nodes, nil
	}

	return nil, &java.Exception{
		Class: "java.lang.RuntimeException", Text: "Request METADATA failed on brokers [" + strings.Join(tried, ", ") + "]",
	}
}

// printAPIVersions prints the API versions of a node, or the error if the request fails.
func printAPIVersions(env *process.Env, n adminclient.Node, node *kgo.Broker) {
	req := kmsg.NewPtrApiVersionsRequest()
	req.ClientSoftwareName, req.ClientSoftwareVersion = "brolga", process.Version
	resp, err := node.RetriableRequest(context.Background(), req)
	if err == nil {
		err = java.BrokerError(resp.(*kmsg.ApiVersionsResponse).ErrorCode, nil)
	}
	if err != nil {
		env.Outln(n.String() + " -> ERROR: " + err.Error())
		return
	}

	env.Outln(n.String() + " -> " + apiVersionsText(resp.(*kmsg.ApiVersionsResponse).ApiKeys))
}
