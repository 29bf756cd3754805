package view

import "github.com/brolga-io/brolga/internal/client/jsontype"

// ConnectClusters are the Kafka Connect clusters of a cluster.
type ConnectClusters struct {
	Clusters []ConnectCluster `json:"clusters"`
	AsOf     jsontype.Millis  `json:"asOf"`
}

// ConnectCluster is a Kafka Connect cluster with its connectors.
type ConnectCluster struct {
	Name       string      `json:"name"`
	URL        string      `json:"url"`
	Version    string      `json:"version,omitempty"`
	Problem    string      `json:"problem,omitempty" doc:"Reason why the Connect cluster is unavailable."`
	Connectors []Connector `json:"connectors" doc:"Connectors with failures first, then sorted by name."`
}

// Connector is a Kafka Connect connector with its tasks.
type Connector struct {
	Name    string          `json:"name"`
	Type    string          `json:"type" doc:"source or sink."`
	Class   string          `json:"class" doc:"connector.class"`
	Topics  string          `json:"topics,omitempty" doc:"The topics or topics.regex setting of a sink connector."`
	State   string          `json:"state" doc:"RUNNING, PAUSED, STOPPED, FAILED, UNASSIGNED or RESTARTING."`
	Worker  string          `json:"worker"`
	Trace   string          `json:"trace,omitempty" doc:"Stack trace, if the connector itself has failed."`
	Tasks   []ConnectorTask `json:"tasks"`
	Running int             `json:"running" doc:"Number of running tasks."`
	Failed  int             `json:"failed" doc:"Number of failed tasks, plus one if the connector itself has failed."`
}

// ConnectorTask is a task of a connector.
type ConnectorTask struct {
	ID     int    `json:"id"`
	State  string `json:"state"`
	Worker string `json:"worker"`
	Trace  string `json:"trace,omitempty" doc:"Stack trace, if the task has failed."`
}

// ConnectorConfig is the config of a connector, without secrets.
type ConnectorConfig struct {
	Config  map[string]string `json:"config"`
	Secrets []string          `json:"secrets" doc:"The keys whose values have been replaced by a placeholder."`
}

// ConnectorPlugins are the connector plug-ins of a Connect cluster, sorted by class.
type ConnectorPlugins struct {
	Plugins []ConnectorPlugin `json:"plugins"`
}

// ConnectorPlugin is one version of a connector plug-in.
type ConnectorPlugin struct {
	Class   string `json:"class"`
	Type    string `json:"type" doc:"source or sink."`
	Version string `json:"version"`
}

// NewConnector creates a connector.
type NewConnector struct {
	Name   string            `json:"name"`
	Config map[string]string `json:"config" doc:"Must include connector.class."`
}

// ConnectorEdit changes some configs of a connector.
type ConnectorEdit struct {
	Set    map[string]string `json:"set,omitempty" doc:"A secret that is set to its placeholder keeps its value."`
	Remove []string          `json:"remove,omitempty"`
}

// ConnectorResult is the result of creating or editing a connector. The command has placeholders instead of secrets.
type ConnectorResult struct {
	jsontype.Done
	Fields []ConnectorField `json:"fields" doc:"The configs that the worker validated, in the worker's order."`
	Errors int              `json:"errors" doc:"Number of invalid configs. Only a dry run succeeds if there are any."`
}

// ConnectorField is a config of a connector, as a worker describes it.
type ConnectorField struct {
	Name       string   `json:"name"`
	Type       string   `json:"type" doc:"Such as STRING, INT or PASSWORD. Empty if the plug-in does not declare the config."`
	Required   bool     `json:"required"`
	Secret     bool     `json:"secret"`
	Default    string   `json:"default,omitempty"`
	Importance string   `json:"importance,omitempty" doc:"HIGH, MEDIUM or LOW."`
	Group      string   `json:"group,omitempty"`
	Doc        string   `json:"doc,omitempty"`
	Options    []string `json:"options" doc:"Recommended values."`
	Errors     []string `json:"errors"`
}

// ConnectorChange performs an action on a connector.
type ConnectorChange struct {
	Action ConnectorAction `json:"action"`
	Task   *int            `json:"task,omitempty" doc:"With restart, restart only this task."`
}

// ConnectorAction is an action on a connector.
type ConnectorAction string

// Actions on a connector.
const (
	ConnectorRestart       ConnectorAction = "restart"
	ConnectorRestartFailed ConnectorAction = "restartFailed"
	ConnectorPause         ConnectorAction = "pause"
	ConnectorResume        ConnectorAction = "resume"
	ConnectorStop          ConnectorAction = "stop"
)

// Values implements Enum.
func (ConnectorAction) Values() []string {
	return []string{"restart", "restartFailed", "pause", "resume", "stop"}
}
