package console

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/brolga-io/brolga/internal/base/wording"
	"github.com/brolga-io/brolga/internal/client/connectors"
	"github.com/brolga-io/brolga/internal/client/connpool"
	"github.com/brolga-io/brolga/internal/client/failure"
	"github.com/brolga-io/brolga/internal/client/jsontype"
	"github.com/brolga-io/brolga/internal/client/manage"
	"github.com/brolga-io/brolga/internal/client/monitor/history"
	"github.com/brolga-io/brolga/internal/service/console/view"
)

func (t *routeTable) connectors() {
	t.tag = "connectors"
	const c = "/clusters/{cluster}/connectors"
	t.get(c, "listConnectors", "List the Kafka Connect clusters and their connectors. On a secured cluster this requires ALTER on the "+
		"cluster, because Connect does not authorize Kafka principals.", noInput((*call).listConnectors))
	t.get(c+"/{connect}/{connector}", "getConnectorConfig", "Get a connector's configuration, with secrets redacted.",
		noInput((*call).connectorConfig))
	t.post(c+"/{connect}/{connector}", "changeConnector", "Restart, pause, resume or stop a connector, or restart a task.",
		change((*call).changeConnector))
	t.get("/clusters/{cluster}/connector-plugins/{connect}", "listConnectorPlugins", "List the connector plug-ins of a Connect cluster.",
		noInput((*call).listConnectorPlugins))
	t.post(c+"/{connect}", "createConnector", "Create a connector. With dryRun, only validate its configuration on a worker.",
		change((*call).createConnector))
	t.patch(c+"/{connect}/{connector}", "editConnector", "Set and remove configs of a connector. Other configs, including secrets, are "+
		"kept. With dryRun, only validate the result on a worker.", change((*call).editConnector))
	t.del(c+"/{connect}/{connector}", "deleteConnector", "Delete a connector.", changeWithoutBody((*call).deleteConnector))
}

// withConnectTLS returns the Connect clusters of a cluster, with their transports. One without a trust store uses that for the brokers.
func withConnectTLS(opts ClusterOptions) ([]connectors.Cluster, error) {
	trust := maps.Clone(opts.Properties)
	maps.DeleteFunc(trust, func(key, _ string) bool { return !strings.HasPrefix(key, "ssl.truststore.") })

	all := slices.Clone(opts.Connect)
	for i, connect := range all {
		if !strings.HasPrefix(connect.URL, "https:") || len(connect.TLS)+len(trust) == 0 {
			continue
		}

		props := map[string]string{}
		if connect.TLS[trustStore] == "" {
			maps.Copy(props, trust)
		}
		maps.Copy(props, connect.TLS)

		dial, err := connpool.TLSDialer(nil, props)
		if err != nil {
			return nil, fmt.Errorf("invalid TLS settings for Kafka Connect cluster %s: %w", connect.Name, err)
		}
		all[i].Transport = &http.Transport{DialTLSContext: dial, IdleConnTimeout: time.Minute}
	}
	return all, nil
}

// connectClusters returns the Connect clusters of the cluster in the request path. It requires ALTER on the cluster,
// or a permission in the users file, because Connect performs no authorization of its own.
func (c *call) connectClusters() ([]connectors.Cluster, error) {
	if !c.server.logins.AllowsConnectors(c.identity.session) {
		return nil, failure.Forbidden("You need the option connectors in the console's users file to view and manage connectors.")
	}
	if err := c.requireClusterAlter("You need ALTER on the cluster to view and manage connectors."); err != nil {
		return nil, err
	}
	return c.cluster.Connect, nil
}

func (c *call) findConnectCluster() (connectors.Cluster, error) {
	all, err := c.connectClusters()
	if err != nil {
		return connectors.Cluster{}, err
	}

	i := slices.IndexFunc(all, func(a connectors.Cluster) bool { return a.Name == c.pathValue("connect") })
	if i < 0 {
		return connectors.Cluster{}, failure.NotFound("Connect cluster not found.")
	}
	return all[i], nil
}

func (c *call) listConnectors() (view.ConnectClusters, error) {
	all, err := c.connectClusters()
	if err != nil {
		return view.ConnectClusters{}, err
	}

	v := view.ConnectClusters{Clusters: make([]view.ConnectCluster, len(all)), AsOf: jsontype.Millis(c.server.now().UnixMilli())}
	var running sync.WaitGroup
	for i, connect := range all {
		running.Go(func() { v.Clusters[i] = c.connectCluster(connect) })
	}
	running.Wait()
	return v, nil
}

// connectCluster describes a Connect cluster, with the connectors that have the most failures first. An error becomes its Problem.
func (c *call) connectCluster(connect connectors.Cluster) view.ConnectCluster {
	result := view.ConnectCluster{Name: connect.Name, URL: connect.URL}
	worker, err := connect.Worker(c)
	if err == nil {
		result.Version = wording.Clip(worker.Version, 100)
		var all map[string]connectors.Connector
		all, err = connect.List(c)
		definitions := map[string][]connectors.Definition{}
		for _, name := range slices.Sorted(maps.Keys(all)) {
			result.Connectors = append(result.Connectors, connectorView(name, all[name], c.traceSecrets(connect, all[name], definitions)))
		}
	}
	if err != nil {
		f, _ := failure.Explain(connectProblem(err))
		result.Problem = f.Message
	}

	slices.SortStableFunc(result.Connectors, func(a, b view.Connector) int { return cmp.Compare(b.Failed, a.Failed) })
	return result
}

// traceSecrets returns the secrets to remove from a connector's stack traces. definitions caches those of each plug-in.
func (c *call) traceSecrets(
	connect connectors.Cluster, connector connectors.Connector, definitions map[string][]connectors.Definition,
) connectors.Secrets {
	hasTrace := func(t connectors.Task) bool { return t.Trace != "" }
	if !hasTrace(connector.Status.Connector) && !slices.ContainsFunc(connector.Status.Tasks, hasTrace) {
		return nil
	}

	class := connector.Info.Config[connectors.ClassKey]
	if _, known := definitions[class]; !known {
		definitions[class], _ = connect.Definitions(c, class) // without them, secrets are recognized by name and form
	}
	return connectors.FindSecrets(connector.Info.Config, definitions[class])
}

func connectorView(name string, connector connectors.Connector, secrets connectors.Secrets) view.Connector {
	const maxTrace = 16 << 10
	status := connector.Status
	trace := func(t connectors.Task) string {
		return wording.Clip(secrets.Redact(t.Trace), maxTrace)
	}

	result := view.Connector{Name: name, Type: cmp.Or(status.Type, connector.Info.Type), Class: connector.Info.Config["connector.class"],
		State: status.Connector.State, Worker: status.Connector.Worker,
		Topics: cmp.Or(connector.Info.Config["topics"], connector.Info.Config["topics.regex"]), Trace: trace(status.Connector)}
	if status.Connector.State == "FAILED" {
		result.Failed++
	}

	for _, t := range status.Tasks {
		switch t.State {
		case "RUNNING":
			result.Running++
		case "FAILED":
			result.Failed++
		}
		result.Tasks = append(result.Tasks, view.ConnectorTask{ID: t.ID, State: t.State, Worker: t.Worker, Trace: trace(t)})
	}
	return result
}

// connectProblem converts the error of a Connect request to a user-facing error.
func connectProblem(err error) error {
	var rejected *connectors.Error
	if errors.As(err, &rejected) {
		status := http.StatusBadGateway
		if rejected.Status == http.StatusNotFound || rejected.Status == http.StatusConflict {
			status = rejected.Status
		}
		return &failure.Error{
			Status: status, Code: failure.CodeNotAvailable,
			Message: "Kafka Connect rejected the request: " + connectors.Redact(wording.Clip(rejected.Message, 1000), nil),
		}
	}
	return &failure.Error{
		Status: http.StatusBadGateway, Code: failure.CodeOffline, Message: "Kafka Connect is unreachable: " + wording.Clip(err.Error(), 300),
	}
}

func (c *call) connectorConfig() (view.ConnectorConfig, error) {
	connect, err := c.findConnectCluster()
	if err != nil {
		return view.ConnectorConfig{}, err
	}

	all, err := connect.List(c)
	if err != nil {
		return view.ConnectorConfig{}, connectProblem(err)
	}
	connector, ok := all[c.pathValue("connector")]
	if !ok {
		return view.ConnectorConfig{}, failure.NotFound("Connector not found.")
	}

	secrets := connect.Secrets(c, connector.Info.Config)
	return view.ConnectorConfig{Config: secrets.Hide(connector.Info.Config), Secrets: slices.Sorted(maps.Keys(secrets))}, nil
}

func (c *call) changeConnector(in view.ConnectorChange) (jsontype.Done, error) {
	connect, err := c.findConnectCluster()
	if err != nil {
		return jsontype.Done{}, err
	}

	name := c.pathValue("connector")
	var req connectors.Request
	message := "Connector " + name + " "
	switch {
	case in.Action == view.ConnectorRestart && in.Task != nil:
		req, message = connectors.RestartTask(name, *in.Task), fmt.Sprintf("Task %d of connector %s will be restarted.", *in.Task, name)
	case in.Action == view.ConnectorRestart:
		req, message = connectors.Restart(name, false), message+"and all its tasks will be restarted."
	case in.Action == view.ConnectorRestartFailed:
		req, message = connectors.Restart(name, true), message+"will restart its failed tasks."
	case in.Action == view.ConnectorPause:
		req, message = connectors.Put(name, "pause"), message+"will be paused."
	case in.Action == view.ConnectorResume:
		req, message = connectors.Put(name, "resume"), message+"will be resumed."
	case in.Action == view.ConnectorStop:
		req, message = connectors.Put(name, "stop"), message+"will be stopped."
	default:
		return jsontype.Done{}, failure.Invalid("action", "The action must be one of restart, restartFailed, pause, resume or stop.")
	}

	done := jsontype.Done{DryRun: c.DryRun, Message: message, Command: curl(connect, req)}
	if c.DryRun {
		return done, nil
	}

	if err := connect.Do(c, req); err != nil {
		return jsontype.Done{}, connectProblem(err)
	}
	c.LogChange(history.Event{Sentence: message})
	return done, nil
}

// curl returns the curl command for a request. It omits the password, so curl prompts for it.
func curl(connect connectors.Cluster, req connectors.Request) string {
	line := (&manage.Command{}).Add("curl", "-X", req.Method)
	if connect.User != "" {
		line.Add("-u", connect.User)
	}
	if req.Body != nil {
		body, _ := json.Marshal(req.Body) // maps of strings can always be encoded
		line.Add("-H", "Content-Type: application/json", "-d", string(body))
	}
	return line.Add(connect.URL + req.Path).String()
}
