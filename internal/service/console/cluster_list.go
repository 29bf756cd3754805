package console

import (
	"context"
	"fmt"
	"net"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/brolga-io/brolga/internal/base/wording"
	"github.com/brolga-io/brolga/internal/client/connpool"
	"github.com/brolga-io/brolga/internal/client/failure"
	"github.com/brolga-io/brolga/internal/client/jsontype"
	"github.com/brolga-io/brolga/internal/client/manage"
	"github.com/brolga-io/brolga/internal/client/monitor/sampler"
	"github.com/brolga-io/brolga/internal/model/health"
	"github.com/brolga-io/brolga/internal/service/console/subjects"
	"github.com/brolga-io/brolga/internal/service/console/view"
)

func (c *call) listClusters() (view.ClusterList, error) {
	var list view.ClusterList
	for _, cluster := range c.visibleClusters() {
		cluster.Touch()
		list.Clusters = append(list.Clusters, cluster.row())
	}
	return list, nil
}

// row returns the cluster's entry in the cluster list, based on cached data.
func (k *cluster) row() view.Cluster {
	row := view.Cluster{ID: k.ID, Name: k.Name, Source: k.Source, BootstrapServers: k.Bootstrap, ReadOnly: k.ReadOnly}
	row.Status, row.Problem = k.Status()
	if len(k.PublishedAddresses()) > 0 {
		row.ContainerServers = manage.CommandLine(strings.Join(k.Bootstrap, ","))
	}
	if row.Status == sampler.StatusOffline && k.Source == sampler.SourceAdded && allLoopback(k.Bootstrap) {
		row.Problem += " " + loopbackHint
	}

	if m := k.Meta.Newest.Load(); m != nil {
		row.ClusterID, row.Brokers, row.Topics = m.ClusterID, k.Health().OnlineBrokers(m), len(m.Names)-m.Internal
		row.Partitions = m.Partitions - m.InternalPartitions
		if r := health.Evaluate(k.Health().ObserveBrokers()); row.Status == sampler.StatusOnline && r.Critical() {
			row.Status, row.Problem = sampler.StatusDegraded, r.Summary
		}
	}

	if k.Notifier != nil {
		row.Webhook = k.Notifier.Host()
	}
	row.Version, row.Transactions = k.VersionGuess(), k.ListsTransactions.Load()
	row.Connect, row.SchemaRegistry, row.Defaults = len(k.Connect) > 0, k.Records.Registry != nil, k.Deserializers
	return row
}

// requireAddCluster fails unless the caller may make the console connect to an address of their choice.
func (c *call) requireAddCluster() error {
	if c.server.opts.FixedClusters {
		return failure.Forbidden("Adding clusters is disabled. The operator can enable it with DYNAMIC_CONFIG_ENABLED=true.")
	}

	// The console would connect from its own host, which may reach listeners that the user cannot.
	if err := c.requireClusterAlter("You need ALTER on this cluster to add other clusters."); err != nil {
		// The check also fails if the cluster is down, which the error should then say.
		if home, _ := c.viewOf(c.homeCluster()); home != nil {
			err = home.nameOutage(c, err)
		}
		return err
	}
	return c.server.clusters.requireOwnAlter(c)
}

// consolePermissions is not part of the cluster list, which must not wait for a cluster that is down.
func (c *call) consolePermissions() (view.ConsolePermissions, error) {
	var result view.ConsolePermissions
	for _, k := range c.othersClusters() {
		result.Others = append(result.Others, view.OthersCluster{ID: k.ID, Name: k.Name, Owner: k.Owner, BootstrapServers: k.Bootstrap})
	}

	if err := c.requireAddCluster(); err != nil {
		f, _ := failure.Explain(err)
		result.Reason = f.Message
	} else {
		result.AddCluster = !c.server.opts.ReadOnly && !c.identity.readOnly
	}
	return result, nil
}

// othersClusters returns the added clusters that the caller cannot use, if the caller administers the console. Their connections are
// not the caller's.
func (c *call) othersClusters() []*cluster {
	others := slices.DeleteFunc(c.server.clusters.list(), func(k *cluster) bool { return k.VisibleTo(c.identity.name, c.identity.holder) })
	if len(others) == 0 || c.requireClusterAlter("") != nil {
		return nil
	}
	return others
}

func (c *call) removeOthersCluster() (jsontype.Done, error) {
	for _, k := range c.othersClusters() {
		if k.ID == c.pathValue("added") {
			return c.remove(k)
		}
	}
	return jsontype.Done{}, failure.NotFound("Cluster not found.")
}

func (c *call) addCluster(in view.NewCluster) (jsontype.Done, error) {
	if err := c.requireAddCluster(); err != nil {
		return jsontype.Done{}, err
	}
	if err := checkNewCluster(&in); err != nil {
		return jsontype.Done{}, err
	}

	note := c.resolveLoopback(&in)
	servers := strings.Join(in.BootstrapServers, ",")
	done := jsontype.Done{DryRun: c.DryRun, Command: manage.CommandLine("brolga", "console", "--bootstrap-server", servers)}
	if registry, err := addedRegistry(in.SchemaRegistry); err != nil {
		return jsontype.Done{}, err
	} else if registry.Configured() {
		done.Command += " --schema-registry " + wording.ShellQuote(strings.Join(registry.URLs, ","))
	}

	if c.DryRun {
		sentence, err := c.tryCluster(in)
		done.Message = sentence + note
		return done, explainLoopback(in.BootstrapServers, err)
	}

	owner := ""
	if c.server.clusters.secured() != nil {
		owner = c.identity.name // other users must not use this user's credentials
	}
	cluster, err := c.server.clusters.add(in, owner, c.identity.holder)
	if err != nil {
		return jsontype.Done{}, err
	}

	done.Message = fmt.Sprintf("Cluster %s was added.", cluster.Name) + note
	c.server.log.Info("Cluster added through the console", "cluster", wording.Clip(cluster.Name, 100), "user", c.identity.name,
		"address", c.identity.address)
	return done, nil
}

// checkNewCluster normalizes and validates a cluster entered by the user.
func checkNewCluster(in *view.NewCluster) error {
	in.Name = strings.TrimSpace(in.Name)
	const maxNameLength, maxServers = 100, 20
	if in.Name == "" || len(in.Name) > maxNameLength {
		return failure.Invalid("name", fmt.Sprintf("Cluster name is required and must be at most %d characters long.", maxNameLength))
	}

	// A client file names the servers too. The request's own take precedence.
	if len(in.BootstrapServers) == 0 {
		in.BootstrapServers = []string{in.Properties["bootstrap.servers"]}
	}
	delete(in.Properties, "bootstrap.servers")

	var servers []string
	for _, list := range in.BootstrapServers {
		for s := range strings.SplitSeq(list, ",") {
			if s = strings.TrimSpace(s); s != "" {
				servers = append(servers, s)
			}
		}
	}
	if len(servers) == 0 || len(servers) > maxServers {
		return failure.Invalid("bootstrapServers", fmt.Sprintf("Enter between 1 and %d addresses in the form host:port.", maxServers))
	}

	for _, s := range servers {
		host, port, err := net.SplitHostPort(s)
		n, portErr := strconv.Atoi(port)
		validPort := portErr == nil && n >= 1 && n <= 65535
		if err != nil || host == "" || !validPort {
			return failure.Invalid("bootstrapServers", fmt.Sprintf("Invalid address %q: expected host:port.", wording.Clip(s, 100)))
		}
	}

	in.BootstrapServers = servers

	// Java clients need these beside PEM text, but VisitorSecurity rejects them.
	for _, key := range []string{"ssl.truststore.type", "ssl.keystore.type"} {
		if strings.EqualFold(in.Properties[key], "PEM") {
			delete(in.Properties, key)
		}
	}
	_, err := connpool.VisitorSecurity(in.Properties)
	return err
}

// tryCluster tests the connection to a cluster and returns a summary for the user.
func (c *call) tryCluster(in view.NewCluster) (string, error) {
	const timeout = 10 * time.Second
	ctx, cancel := context.WithTimeout(c, timeout)
	defer cancel()

	opts, err := c.server.clusters.addedOptions(in)
	if err != nil {
		return "", err
	}
	cluster, err := c.server.openCluster(ctx, "trial", opts)
	if err != nil {
		return "", err
	}
	defer cluster.Close()

	m, err := cluster.FetchMetadata(ctx, nil)
	if err != nil {
		return "", err
	}

	brokers, topics := wording.Count(m.Online(), "broker"), wording.Count(len(m.Names)-m.Internal, "topic")
	if cluster.Records.Registry == nil {
		return fmt.Sprintf("Connection successful: found %s and %s.", brokers, topics), nil
	}

	names, err := subjects.Admin{Registry: cluster.Records.Registry}.Subjects(ctx, false)
	return fmt.Sprintf("Connection successful: found %s, %s and %s.", brokers, topics, wording.Count(len(names), "subject")), err
}

func (c *call) removeCluster() (jsontype.Done, error) { return c.remove(c.cluster) }

func (c *call) remove(cluster *cluster) (jsontype.Done, error) {
	if cluster.Source != sampler.SourceAdded {
		return jsontype.Done{}, failure.Forbidden("Only clusters that were added in the console can be removed.")
	}
	done := jsontype.Done{DryRun: c.DryRun,
		Message: fmt.Sprintf("Cluster %s will be removed from the list. The cluster itself is not affected.", cluster.Name)}
	if c.DryRun {
		return done, nil
	}

	done.Message = fmt.Sprintf("Cluster %s was removed from the list.", cluster.Name)
	c.server.log.Info("Cluster removed through the console", "cluster", wording.Clip(cluster.Name, 100), "user", c.identity.name,
		"address", c.identity.address)
	return done, c.server.clusters.remove(cluster)
}
