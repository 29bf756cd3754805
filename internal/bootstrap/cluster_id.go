package bootstrap

import (
	"context"
	"net"
	"strconv"
	"time"
)

const (
	// learnTimeout is how long a node without data asks for its cluster id, learnPause the pause
	// between two rounds.
	learnTimeout = 3 * time.Second
	learnPause   = 200 * time.Millisecond
	// logInterval is the time between two log lines about missing controllers.
	logInterval = 10 * time.Second
	// toControllers is the endpoint type of controllers (DescribeCluster, KIP-919).
	toControllers = 2
)

// learnClusterID asks the configured controllers for their cluster id; "" if none answers in
// time. It waits for controllers that are starting for the first time.
func (o Options) learnClusterID(ctx context.Context) string {
	for heard := time.Now(); ; {
		for _, address := range o.configuredControllers() {
			is, ok := o.askClusterID(address)
			if ok && is.clusterID != "" {
				o.Log.Info("A controller told the id of its cluster", "clusterId", is.clusterID, "controller", address)
				return is.clusterID
			}
			if ok {
				heard = time.Now()
			}
		}
		if time.Since(heard) > learnTimeout || !sleep(ctx, learnPause) {
			return ""
		}
	}
}

// sleep waits, and returns false if the start is cancelled in the meantime.
func sleep(ctx context.Context, d time.Duration) bool {
	t := time.NewTimer(d)
	defer t.Stop()
	select {
	case <-t.C:
		return true
	case <-ctx.Done():
		return false
	}
}

// configuredControllers returns the configured addresses of controllers on other nodes.
func (o Options) configuredControllers() []string {
	var all []string
	for _, v := range o.Config.Voters() {
		if v.ID != o.Config.NodeID() {
			all = append(all, net.JoinHostPort(v.Host, strconv.Itoa(v.Port)))
		}
	}
	for _, b := range o.Config.BootstrapControllers() {
		all = append(all, net.JoinHostPort(b.Host, strconv.Itoa(b.Port)))
	}
	return all
}
