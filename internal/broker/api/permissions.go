package api

import (
	"net/netip"

	"github.com/brolga-io/brolga/internal/model/adminapi"
	"github.com/brolga-io/brolga/internal/model/auth"
	"github.com/brolga-io/brolga/internal/model/config"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// listPermissions implements adminapi.PermissionsOperation. The result does not depend on which topics exist.
func (a *API) listPermissions(c *Call, query adminapi.PermissionsQuery) (result adminapi.Permissions, _ error) {
	if len(query.Topics) > adminapi.MaxPermissionsTopics {
		return result, wire.Errorf(wire.InvalidRequest, "A request can name at most %d topics.", adminapi.MaxPermissionsTopics)
	}

	// The permissions are those of the caller, unless the query names another user or host.
	request := c.request(auth.Describe, auth.Cluster, auth.ClusterName)
	if other := auth.User(query.User); query.User != "" && !other.Is(request.Principal) {
		if !a.checkClusterAccess(c, auth.Describe) {
			return result, wire.Errorf(wire.ClusterAuthorizationFailed, "%s needs the DESCRIBE permission on the cluster.", c.principal())
		}
		request.Principal = other
	}
	if query.Host != "" {
		host, err := netip.ParseAddr(query.Host)
		if err != nil {
			return result, wire.Errorf(wire.InvalidRequest, "The host must be an IP address.")
		}
		request.Host = host.Unmap().WithZone("")
	}

	allowed := func(operations []uint, resource auth.ResourceType, name string) (bits int32) {
		request.Resource, request.Name = resource, name
		for _, op := range operations {
			request.Operation = auth.Operation(op)
			if a.Authorizer == nil || a.Authorizer.Decide(c.Image.ACLIndex(), &request).Allowed {
				bits |= 1 << op
			}
		}
		return bits
	}

	denyByDefault := a.Authorizer != nil && !a.Authorizer.AllowIfNoACL
	// The controller that replaces ZooKeeper does not support ACLs; see aclError.
	canHaveACLs := !a.Config().Static.Bool(config.ReplacesZooKeeperKey) || c.Image.ACLIndex().Len() > 0
	result = adminapi.Permissions{
		Principal: request.Principal.String(), Authorizer: denyByDefault || (a.Authorizer != nil && canHaveACLs), DenyByDefault: denyByDefault,
		Cluster: allowed(clusterOperations, auth.Cluster, auth.ClusterName),
	}
	for _, name := range query.Topics {
		result.Topics = append(result.Topics, allowed(topicOperations, auth.Topic, name))
	}
	return result, nil
}
