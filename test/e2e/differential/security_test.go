//go:build integration

package differential

import (
	"github.com/brolga-io/brolga/internal/model/wire"
)

// The codes of Kafka's ResourceType, PatternType, AclOperation and AclPermissionType.
const (
	aclTopic, aclGroup, aclCluster, aclTransactionalID = 2, 3, 4, 5
	aclMatch, aclLiteral, aclPrefixed                  = 2, 3, 4
	aclAll, aclRead, aclWrite, aclDescribe             = 2, 3, 4, 8
	aclDeny, aclAllow                                  = 2, 3
)

func (c *call) acl() wire.CreateAclsRequestAclCreation {
	acl := wire.CreateAclsRequestAclCreation{
		ResourceType:        pick[int8](c, aclTopic, aclTopic, aclGroup, aclGroup, aclTransactionalID, aclCluster, aclCluster),
		ResourcePatternType: aclLiteral,
		Principal:           mostly(c, "User:"+c.user, c.user),
		Host:                mostly(c, "*", "127.0.0.1", "192.0.2.1"),
		Operation:           pick[int8](c, aclAll, aclRead, aclWrite, aclDescribe, int8(2+c.intN(13))),
		PermissionType:      pick[int8](c, aclAllow, aclAllow, aclDeny),
	}
	names := map[int8]string{aclTopic: c.topicName(), aclGroup: c.groupID(), aclTransactionalID: c.prefix + "t", aclCluster: "kafka-cluster"}
	acl.ResourceName = names[acl.ResourceType]
	if acl.ResourceType == aclCluster {
		acl.ResourceName = mostly(c, acl.ResourceName, "other")
	} else if c.oneIn(3) {
		acl.ResourceName = c.prefix
		acl.ResourcePatternType = aclPrefixed
	}
	acl.ResourceName = mostly(c, acl.ResourceName, "")
	if c.rarely() && c.oneIn(4) {
		*pick(c, &acl.ResourcePatternType, &acl.Operation, &acl.PermissionType) = anyValue
	}
	return acl
}

func createAcls(c *call) wire.Request {
	c.useVersion(wire.APIKeyCreateAcls)
	return &wire.CreateAclsRequest{Creations: some(c, c.acl)}
}

// grant gives the user some permission for each type of resource, so that its requests pass the first check.
func grant(c *call) wire.Request {
	c.useVersion(wire.APIKeyCreateAcls)
	req := new(wire.CreateAclsRequest)
	for _, resourceType := range []int8{aclTopic, aclGroup, aclTransactionalID} {
		req.Creations = append(req.Creations, wire.CreateAclsRequestAclCreation{
			ResourceType: resourceType, ResourceName: c.prefix, ResourcePatternType: aclPrefixed, Principal: "User:" + c.user, Host: "*",
			Operation: pick[int8](c, aclAll, aclAll, aclRead, aclWrite, aclDescribe, int8(5+c.intN(7))), PermissionType: aclAllow,
		})
	}
	return req
}

func (c *call) aclFilter() wire.DeleteAclsRequestDeleteAclsFilter {
	acl := c.acl()
	return wire.DeleteAclsRequestDeleteAclsFilter{
		ResourceTypeFilter: pick(c, anyValue, acl.ResourceType),
		ResourceNameFilter: pick(c, nil, &acl.ResourceName),
		PatternTypeFilter:  pick(c, anyValue, aclMatch, acl.ResourcePatternType),
		PrincipalFilter:    new("User:" + c.user),
		HostFilter:         pick(c, nil, &acl.Host),
		Operation:          pick(c, anyValue, acl.Operation),
		PermissionType:     pick(c, anyValue, acl.PermissionType),
	}
}

func deleteAcls(c *call) wire.Request {
	c.useVersion(wire.APIKeyDeleteAcls)
	return &wire.DeleteAclsRequest{Filters: some(c, c.aclFilter)}
}

func describeAcls(c *call) wire.Request {
	c.useVersion(wire.APIKeyDescribeAcls)
	return new(wire.DescribeAclsRequest(c.aclFilter()))
}

// alterClientQuotas sets quotas for entities that no client of the test matches, because throttle times depend on timing.
func alterClientQuotas(c *call) wire.Request {
	c.useVersion(wire.APIKeyAlterClientQuotas)
	entries := some(c, func() wire.AlterClientQuotasRequestEntryData {
		user := wire.AlterClientQuotasRequestEntityData{EntityType: "user", EntityName: new(c.prefix + pick(c, "u", "CN=u, O=x"))}
		client := wire.AlterClientQuotasRequestEntityData{EntityType: "client-id", EntityName: new(c.prefix + "client")}
		defaultUser := wire.AlterClientQuotasRequestEntityData{EntityType: "user"}
		defaultClient := wire.AlterClientQuotasRequestEntityData{EntityType: "client-id"}
		ip := wire.AlterClientQuotasRequestEntityData{EntityType: "ip", EntityName: new("192.0.2.1")}
		unknown := wire.AlterClientQuotasRequestEntityData{EntityType: "group", EntityName: user.EntityName}
		unnamed := wire.AlterClientQuotasRequestEntityData{EntityType: "user", EntityName: new("")}
		type entity = []wire.AlterClientQuotasRequestEntityData
		valid := pick(c, entity{user}, entity{client}, entity{user, client}, entity{user, defaultClient}, entity{defaultUser, client})
		operations := some(c, func() wire.AlterClientQuotasRequestOpData {
			key := pick(c, "producer_byte_rate", "consumer_byte_rate", "request_percentage", "controller_mutation_rate")
			return wire.AlterClientQuotasRequestOpData{
				Key: mostly(c, key, "connection_creation_rate", "x"), Value: mostly(c, pick(c, 1000, 1.5, 2e9), 0, -1, 1e19), Remove: c.oneIn(4),
			}
		})
		return wire.AlterClientQuotasRequestEntryData{
			Entity: mostly(c, valid, nil, entity{user, user}, entity{user, ip}, entity{unknown}, entity{unnamed, client}), Ops: operations,
		}
	})
	return &wire.AlterClientQuotasRequest{Entries: entries, ValidateOnly: c.rarely()}
}

func describeClientQuotas(c *call) wire.Request {
	c.useVersion(wire.APIKeyDescribeClientQuotas)
	const byDefault, anyName = 1, 2
	type component = wire.DescribeClientQuotasRequestComponentData
	components := []component{
		{EntityType: "user", Match: new(c.prefix + pick(c, "u", "CN=u, O=x"))},
		{EntityType: "client-id", Match: new(c.prefix + "client")},
	}
	if c.actorNumber(2) == 2 {
		components[0], components[1] = components[1], components[0]
	}
	second := components[1].EntityType
	valid := pick(c, nil, components[1:],
		[]component{{EntityType: second, MatchType: byDefault}}, []component{{EntityType: second, MatchType: anyName}})
	invalid := pick(c, components[0],
		component{EntityType: "ip", MatchType: anyName},
		component{EntityType: "group", MatchType: anyName},
		component{EntityType: second},
		component{EntityType: second, MatchType: 3},
		component{EntityType: second, MatchType: byDefault, Match: new("x")})
	more := mostly(c, valid, []component{invalid})
	return &wire.DescribeClientQuotasRequest{Components: append(components[:1:1], more...), Strict: c.oneIn(3)}
}
