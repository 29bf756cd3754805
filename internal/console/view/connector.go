package view

// ConnectClusters are the Kafka Connect clusters of a cluster.
type ConnectClusters struct {
	Clusters []ConnectCluster `json:"clusters"`
	AsOf     Millis           `json:"asOf"`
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
	Config map[string]string `json:"config"`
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
