package view

import "github.com/brolga-io/brolga/internal/client/jsontype"

// Lab contains the brokers of a lab, which can be stopped and started.
type Lab struct {
	Brokers []LabBroker `json:"brokers"`
	Demo    []DemoPart  `json:"demo,omitempty" doc:"Present if the lab was started with --demo."`
}

// DemoPart is an application of the demo shop, or an incident that it can stage.
type DemoPart struct {
	Name        string `json:"name"`
	Description string `json:"description"`
	Incident    bool   `json:"incident"`
	Running     bool   `json:"running"`
}

// LabBroker is one broker of a lab.
type LabBroker struct {
	ID      int32           `json:"id"`
	State   LabState        `json:"state"`
	Address string          `json:"address" doc:"Client address, as host:port."`
	PID     int             `json:"pid"`
	Since   jsontype.Millis `json:"since"`
}

// LabState is the state of a broker of a lab.
type LabState string

// Lab broker states.
const (
	LabRunning  LabState = "running"
	LabPaused   LabState = "paused"
	LabStopped  LabState = "stopped"
	LabStarting LabState = "starting"
	LabStopping LabState = "stopping"
)

// Values implements Enum.
func (LabState) Values() []string {
	return []string{"running", "paused", "stopped", "starting", "stopping"}
}

// LabAction performs an action on a broker of a lab, or starts or stops a part of the demo.
type LabAction struct {
	Action LabVerb `json:"action"`
}

// LabVerb is an action on a lab broker.
type LabVerb string

// Lab broker actions.
const (
	LabStart  LabVerb = "start"
	LabStop   LabVerb = "stop"
	LabKill   LabVerb = "kill"
	LabPause  LabVerb = "pause"
	LabResume LabVerb = "resume"
)

// Values implements Enum.
func (LabVerb) Values() []string { return []string{"start", "stop", "kill", "pause", "resume"} }
