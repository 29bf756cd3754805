package console

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brolga-io/brolga/internal/base/wording"
	"github.com/brolga-io/brolga/internal/client/failure"
	"github.com/brolga-io/brolga/internal/client/jsontype"
	"github.com/brolga-io/brolga/internal/client/monitor/history"
	"github.com/brolga-io/brolga/internal/client/monitor/sampler"
	"github.com/brolga-io/brolga/internal/model/auth"
	"github.com/brolga-io/brolga/internal/service/console/view"
)

func (c *call) labStatus() (view.Lab, error) {
	if c.server.opts.Lab == nil {
		return view.Lab{}, failure.NotFound("The console is not running in lab mode.")
	}
	return view.Lab{Brokers: c.server.opts.Lab.Brokers(), Demo: c.server.opts.Lab.Demo()}, nil
}

// homeCluster returns the cluster that authorizes the console's users, or nil.
func (c *call) homeCluster() *cluster {
	home := c.server.clusters.secured()
	if all := c.server.clusters.list(); home == nil && len(all) > 0 && all[0].anonymous != nil {
		return all[0]
	}
	return home
}

// requireClusterAlter returns a 403 error unless the user has ALTER on the cluster that authorizes the console's users. The
// result is never cached. If there is no such cluster, all users are allowed.
func (c *call) requireClusterAlter(deniedMessage string) error {
	home := c.homeCluster()
	if home == nil {
		return nil
	}

	cluster, err := c.viewOf(home)
	if err != nil {
		return err
	}
	return cluster.requireAlter(c, deniedMessage)
}

// requireAlter asks a broker for the permissions of the cluster's connections, and returns a 403 error unless they include ALTER.
func (k *cluster) requireAlter(ctx context.Context, deniedMessage string) error {
	req := kmsg.NewPtrDescribeClusterRequest()
	req.IncludeClusterAuthorizedOperations = true
	resp, err := req.RequestWith(ctx, k.Client)
	if err != nil {
		return err
	}

	allowed := resp.ErrorCode == 0 && resp.ClusterAuthorizedOperations&(1<<auth.Alter) != 0
	k.lastAlterAllowed.Store(allowed)
	if !allowed {
		return failure.Forbidden(deniedMessage)
	}
	return nil
}

// requireLabControl is like requireClusterAlter, but falls back to the last known result for starting or resuming a broker
// while the cluster is unreachable. Otherwise a lab whose brokers are all stopped could not be restarted.
func (c *call) requireLabControl(action view.LabVerb) error {
	err := c.requireClusterAlter("You need ALTER on the cluster to control the lab.")
	var denied *failure.Error
	if err == nil || errors.As(err, &denied) || (action != view.LabStart && action != view.LabResume) {
		return err
	}

	if cluster, _ := c.viewOf(c.server.clusters.secured()); cluster != nil && cluster.lastAlterAllowed.Load() {
		return nil
	}
	return err
}

// labControl starts or stops a broker of the lab.
func (c *call) labControl(in view.LabAction) (jsontype.Done, error) {
	id, err := c.brokerID()
	if err != nil {
		return jsontype.Done{}, err
	}

	if !slices.Contains(in.Action.Values(), string(in.Action)) {
		return jsontype.Done{}, failure.Invalid("action", "The action must be one of start, stop, kill, pause or resume.")
	}
	if !slices.ContainsFunc(c.server.opts.Lab.Brokers(), func(b view.LabBroker) bool { return b.ID == id }) {
		return jsontype.Done{}, failure.NotFound(fmt.Sprintf("Broker %d is not part of the lab.", id))
	}

	event := history.Event{Broker: &id, Sentence: fmt.Sprintf("%s broker %d.", in.Action, id)}
	return c.labChange(fmt.Sprint(id), in.Action, event, func() error { return c.server.opts.Lab.Control(c, id, in.Action) })
}

// demoControl starts or stops an application or an incident of the demo.
func (c *call) demoControl(in view.LabAction) (jsontype.Done, error) {
	name := c.pathValue("name")
	if in.Action != view.LabStart && in.Action != view.LabStop {
		return jsontype.Done{}, failure.Invalid("action", "The action must be start or stop.")
	}
	if !slices.ContainsFunc(c.server.opts.Lab.Demo(), func(p view.DemoPart) bool { return p.Name == name }) {
		return jsontype.Done{}, failure.NotFound("The lab has no such application or incident. The demo needs brolga lab --demo.")
	}

	event := history.Event{Sentence: fmt.Sprintf("%s %s.", in.Action, name)}
	return c.labChange(name, in.Action, event, func() error { return c.server.opts.Lab.ControlDemo(c, name, in.Action) })
}

// labChange authorizes, performs and logs an action on target.
func (c *call) labChange(target string, action view.LabVerb, event history.Event, perform func() error) (jsontype.Done, error) {
	if err := c.requireLabControl(action); err != nil {
		return jsontype.Done{}, err
	}

	event.Sentence = "Lab: " + event.Sentence
	done := jsontype.Done{DryRun: c.DryRun, Command: c.server.opts.Lab.Command(target, action), Message: event.Sentence}
	if c.DryRun {
		return done, nil
	}

	if err := perform(); err != nil {
		return jsontype.Done{}, &failure.Error{Status: 409, Code: failure.CodeNotAvailable, Message: wording.Clip(err.Error(), 300)}
	}

	for _, cluster := range c.visibleClusters() {
		if cluster.Source == sampler.SourceBuiltIn {
			op := c.Operation // the route names no cluster
			op.Manager = cluster.Manager
			op.LogChange(event)
			cluster.Meta.PollNow()
		}
	}
	return done, nil
}
