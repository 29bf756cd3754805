package mirror

import (
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brolga-io/brolga/internal/base/wording"
	"github.com/brolga-io/brolga/internal/client/manage/resources"
	"github.com/brolga-io/brolga/internal/model/auth"
	"github.com/brolga-io/brolga/internal/model/exposure"
	"github.com/brolga-io/brolga/internal/model/health"
)

// acl is an auth.ACL in the form in which the commands print it.
type acl struct {
	Permission kmsg.ACLPermissionType      `json:"permission"`
	Principal  string                      `json:"principal"`
	Host       string                      `json:"host"`
	Operation  kmsg.ACLOperation           `json:"operation"`
	Resource   kmsg.ACLResourceType        `json:"resourceType"`
	Pattern    kmsg.ACLResourcePatternType `json:"patternType"`
	Name       string                      `json:"name"`
}

func (a acl) String() string {
	return fmt.Sprintf("%s %s from %s to %s %s %s (%s)", a.Permission, a.Principal, a.Host, a.Operation, a.Resource, a.Name, a.Pattern)
}

func (a acl) allows() bool { return a.Permission == kmsg.ACLPermissionTypeAllow }

func (a acl) denies() bool { return !a.allows() }

func (a acl) onCluster() bool { return a.Resource == kmsg.ACLResourceTypeCluster }

// covers reports whether the entry applies to any of the named resources.
func (a acl) covers(resource kmsg.ACLResourceType, names []string) bool {
	return a.Resource == resource && slices.ContainsFunc(names, func(name string) bool {
		if a.Pattern == kmsg.ACLResourcePatternTypePrefixed {
			return strings.HasPrefix(name, a.Name)
		}
		return a.Name == name || a.Name == "*"
	})
}

// acls returns the ACLs except those of the cluster resource. Without an authorizer, the error is kerr.SecurityDisabled.
func (c *cluster) acls() ([]acl, error) {
	all, err := c.allACLs()
	return slices.DeleteFunc(all, acl.onCluster), err
}

// allACLs returns the ACLs of all resources, sorted by their text.
func (c *cluster) allACLs() (all []acl, _ error) {
	found, err := call(c, "list the ACLs", c.manager.ACLs)
	for _, a := range found {
		all = append(all, acl{
			Permission: kmsg.ACLPermissionType(a.Permission), Principal: a.Principal, Host: a.Host, Operation: kmsg.ACLOperation(a.Operation),
			Resource: kmsg.ACLResourceType(a.ResourceType), Pattern: kmsg.ACLResourcePatternType(a.PatternType), Name: a.ResourceName,
		})
	}

	slices.SortFunc(all, func(a, b acl) int { return strings.Compare(a.String(), b.String()) })
	return all, err
}

// where returns the items that satisfy keep, as a new slice that is never nil.
func where[T any](items []T, keep func(T) bool) []T {
	return slices.DeleteFunc(append([]T{}, items...), func(item T) bool { return !keep(item) })
}

// without returns the entries of a that are not in b.
func without[T comparable](a, b []T) []T {
	excluded := map[T]bool{}
	for _, entry := range b {
		excluded[entry] = true
	}
	return where(a, func(entry T) bool { return !excluded[entry] })
}

// alterACLs creates the entries, or deletes them if remove is set.
func (c *cluster) alterACLs(entries []acl, remove bool) error {
	action, send := "create ACLs", c.manager.CreateACLs
	if remove {
		action, send = "delete ACLs", c.manager.DeleteACLs
	}

	var acls []auth.ACL
	for _, a := range entries {
		acls = append(acls, auth.ACL{
			Permission: auth.Permission(a.Permission), Principal: a.Principal, Host: a.Host, Operation: auth.Operation(a.Operation),
			ResourceType: auth.ResourceType(a.Resource), PatternType: auth.PatternType(a.Pattern), ResourceName: a.Name,
		})
	}

	_, err := call(c, action, func(ctx context.Context) ([]auth.ACL, error) { return send(ctx, acls) })
	return err
}

const onlyLocalAuthorizer = "Only the destination has an authorizer, so it can deny what the source allows."

// compareAuthorizers compares the settings that grant access without ACLs.
func (f *findings) compareAuthorizers(ifDifferent, ifUnknown health.Severity, source, destination settings) {
	const key = exposure.AllowEveryoneKey
	sourceValue, destinationValue := source.value(key), destination.value(key)
	summary := key + " is " + contrast(sourceValue, destinationValue)
	const remedy = "Where it is true, applications may use resources that have no ACLs. Give those applications ACLs in the destination, " +
		"or set it to true there. Set it to false only once every application has ACLs."

	switch {
	case !isKnown(sourceValue) || !isKnown(destinationValue):
		f.add(ifUnknown, "access", "It is unknown whether resources without ACLs are equally open: "+summary, remedy)
	case sourceValue != destinationValue:
		f.add(ifDifferent, "access", summary, remedy)
	}

	if source.value("super.users") != notSet || destination.value("super.users") != notSet {
		f.add(health.Notice, "access", "It is unknown whether super.users is equal, because brokers hide it. It is not copied.",
			"Compare the brokers' files. An application that is a super user only in the source needs ACLs in the destination.")
	}
}

// adviseGrants prints the commands that give the guide's user, mirror, its permissions. With allow.everyone.if.no.acl.found, the
// first ACL for a resource closes it to everyone else. Unless that is known to be off, they name only patterns that already have one.
func (a *assessment) adviseGrants(existing []acl, file string) {
	// Names with surrounding white space are omitted, because kafka-acls would trim them.
	patterns := where(existing, func(pattern acl) bool { return pattern.Name == strings.TrimSpace(pattern.Name) })
	if a.sourceSettings.value(exposure.AllowEveryoneKey) == "false" {
		patterns = []acl{
			{Resource: kmsg.ACLResourceTypeTopic, Pattern: kmsg.ACLResourcePatternTypeLiteral, Name: "*"},
			{Resource: kmsg.ACLResourceTypeGroup, Pattern: kmsg.ACLResourcePatternTypeLiteral, Name: "*"},
		}
	}

	needs := map[kmsg.ACLResourceType]string{
		kmsg.ACLResourceTypeTopic: "--operation Read --operation DescribeConfigs",
		kmsg.ACLResourceTypeGroup: "--operation Describe --operation DescribeConfigs",
	}
	resources := map[string]string{} // by the other options of their command
	for _, pattern := range where(patterns, func(pattern acl) bool { return needs[pattern.Resource] != "" }) {
		options := needs[pattern.Resource] + " --resource-pattern-type " + strings.ToLower(pattern.Pattern.String())
		resource := " --" + strings.ToLower(pattern.Resource.String()) + "=" + wording.ShellQuote(pattern.Name)
		if !strings.Contains(resources[options]+" ", resource+" ") {
			resources[options] += resource
		}
	}

	for _, options := range sortedKeys(resources) {
		a.add(health.Notice, "mirror's user", "This command lets it read, and takes no permission from other applications:",
			fmt.Sprintf("kafka-acls --bootstrap-server %s --command-config %s --add --allow-principal User:mirror %s%s",
				wording.ShellQuote(a.source.props["bootstrap.servers"]), wording.ShellQuote(file), options, resources[options]))
	}
}

// quota is one limit of a quota entity.
type quota struct {
	Entity   string   `json:"entity"`
	Key      string   `json:"key"`
	Value    float64  `json:"value"`
	Replaces *float64 `json:"replaces,omitempty"`
	entity   kadm.ClientQuotaEntity
}

func (q quota) String() string {
	text := fmt.Sprintf("%s %s=%s", q.Entity, q.Key, strconv.FormatFloat(q.Value, 'f', -1, 64))
	if q.Replaces != nil {
		text += " (replaces " + strconv.FormatFloat(*q.Replaces, 'f', -1, 64) + ")"
	}
	return text
}

// quotas returns all client quotas, by entity and key.
func (c *cluster) quotas() (map[string]quota, error) {
	described, err := call(c, "list the quotas", func(ctx context.Context) (kadm.DescribedClientQuotas, error) {
		return c.admin.DescribeClientQuotas(ctx, false, nil)
	})

	all := map[string]quota{}
	for _, d := range described {
		var parts []string
		for _, part := range d.Entity {
			name := "<default>"
			if part.Name != nil {
				name = strconv.Quote(*part.Name)
			}
			parts = append(parts, part.Type+"="+name)
		}
		slices.Sort(parts)
		entity := strings.Join(parts, ",")

		for _, v := range d.Values {
			all[entity+" "+v.Key] = quota{Entity: entity, Key: v.Key, Value: v.Value, entity: d.Entity}
		}
	}
	return all, err
}

// alterQuotas sets the quotas one at a time, or removes them if remove is set. It stops at the first failure.
func (c *cluster) alterQuotas(quotas []quota, remove bool) error {
	for _, q := range quotas {
		entry := kadm.AlterClientQuotaEntry{Entity: q.entity, Ops: []kadm.AlterClientQuotaOp{{Key: q.Key, Value: q.Value, Remove: remove}}}
		_, err := call(c, "change the quota "+q.String(), func(ctx context.Context) (resources.Risks, error) {
			return c.manager.AlterQuota(ctx, entry, false)
		})
		if err != nil {
			return err
		}
	}
	return nil
}
