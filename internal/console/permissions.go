package console

import (
	"cmp"
	"encoding/json"

	"github.com/brolga-io/brolga/internal/auth"
	"github.com/brolga-io/brolga/internal/console/view"
	"github.com/brolga-io/brolga/internal/manage"
	"github.com/brolga-io/brolga/internal/monitor/sampler"
)

func deniedAmong(o sampler.Operations, among ...auth.Operation) []manage.ACLOperation {
	var denied []manage.ACLOperation
	for _, op := range among {
		if o.Denies(op) {
			denied = append(denied, manage.ACLOperation(op.String()))
		}
	}
	return denied
}

// permissions returns the operations whose controls the UI disables.
func (c *call) permissions(q view.PermissionQuery) (view.Permissions, error) {
	onCluster := c.k.AuthorizedOperations(c, auth.Cluster, "")
	// Without DESCRIBE, brokers report no operations at all. Only ALTER implies DESCRIBE.
	v := view.Permissions{DeniedOnCluster: deniedAmong(onCluster, auth.Describe, auth.Alter)}
	if onCluster.Allows(auth.Describe) {
		v.DeniedOnCluster = deniedAmong(onCluster, auth.Alter, auth.Create, auth.DescribeConfigs, auth.AlterConfigs, auth.ClusterAction)
	}
	if q.Topic != "" {
		v.DeniedOnTopic = deniedAmong(c.k.AuthorizedOperations(c, auth.Topic, q.Topic),
			auth.Read, auth.Write, auth.Delete, auth.Alter, auth.DescribeConfigs, auth.AlterConfigs)
	}
	if q.Group != "" {
		v.DeniedOnGroup = deniedAmong(c.k.AuthorizedOperations(c, auth.Group, q.Group),
			auth.Describe, auth.Read, auth.Delete)
	}
	return v, nil
}

// requestedTopic returns the topic that a request creates or changes, or "" if there is no single one.
func (c *call) requestedTopic() string {
	var body struct{ Name, To, Topic string }
	_ = json.Unmarshal(c.body, &body) // the path is the fallback
	return cmp.Or(body.Name, body.To, body.Topic, c.pathValue("topic"))
}
