package metadata

import (
	"strconv"
	"strings"
)

// BalancerResource is the config resource type under which the balancer stores its state. It is specific to brolga,
// and no config API accepts it.
const BalancerResource int8 = 100

// BrokerModesName names the BalancerResource that maps broker IDs to their modes. A value is a BrokerMode. For
// Decommissioned, the IDs of the broker's directories follow, separated by spaces.
const BrokerModesName = "brokers"

// BrokerMode is a restriction that an operator has placed on a broker. It persists across restarts of the broker.
type BrokerMode string

const (
	// InService is the mode of a broker without restrictions.
	InService BrokerMode = ""
	// Maintenance is the mode of a broker that leads a partition only if no other replica can.
	Maintenance BrokerMode = "maintenance"
	// Decommissioning is the mode of a broker whose replicas are being moved away.
	Decommissioning BrokerMode = "decommissioning"
	// Decommissioned is the mode of a broker that has neither replicas nor a vote.
	Decommissioned BrokerMode = "decommissioned"
)

// Leaving reports whether the mode excludes a broker from new replicas and from the quorum.
func (m BrokerMode) Leaving() bool { return m == Decommissioning || m == Decommissioned }

// BrokerModes holds the modes of the brokers that are not in service.
type BrokerModes map[string]string

// BrokerModes returns the modes of all brokers. The caller must not modify them.
func (i *Image) BrokerModes() BrokerModes { return i.Config(BalancerResource, BrokerModesName) }

// Of returns the mode of a broker.
func (m BrokerModes) Of(id int32) BrokerMode {
	if len(m) == 0 {
		return InService
	}
	mode, _, _ := strings.Cut(m[strconv.Itoa(int(id))], " ")
	return BrokerMode(mode)
}

// Directories returns the text form of the directory IDs that a broker had when it was decommissioned.
func (m BrokerModes) Directories(id int32) []string {
	_, dirs, _ := strings.Cut(m[strconv.Itoa(int(id))], " ")
	return strings.Fields(dirs)
}
