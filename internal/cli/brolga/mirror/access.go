package mirror

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// acl is an access control entry with its resource pattern.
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
	return call(c, "list the ACLs", func(ctx context.Context) ([]acl, error) {
		req := kmsg.NewPtrDescribeACLsRequest()
		req.ResourceType, req.ResourcePatternType = kmsg.ACLResourceTypeAny, kmsg.ACLResourcePatternTypeAny
		req.Operation, req.PermissionType = kmsg.ACLOperationAny, kmsg.ACLPermissionTypeAny
		resp, err := req.RequestWith(ctx, c.conn)
		if err != nil {
			return nil, err
		}
		var all []acl
		for _, r := range resp.Resources {
			for _, a := range r.ACLs {
				all = append(all, acl{a.PermissionType, a.Principal, a.Host, a.Operation, r.ResourceType, r.ResourcePatternType, r.ResourceName})
			}
		}
		all = slices.DeleteFunc(all, func(a acl) bool { return a.Resource == kmsg.ACLResourceTypeCluster })
		slices.SortFunc(all, func(a, b acl) int { return strings.Compare(a.String(), b.String()) })
		return all, kerr.ErrorForCode(resp.ErrorCode)
	})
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

func (c *cluster) createACLs(entries []acl) error {
	req := kmsg.NewPtrCreateACLsRequest()
	for _, a := range entries {
		req.Creations = append(req.Creations, kmsg.CreateACLsRequestCreation{
			ResourceType: a.Resource, ResourceName: a.Name, ResourcePatternType: a.Pattern,
			Principal: a.Principal, Host: a.Host, Operation: a.Operation, PermissionType: a.Permission,
		})
	}
	return c.do("create ACLs", func(ctx context.Context) error {
		resp, err := req.RequestWith(ctx, c.conn)
		if err != nil {
			return err
		}
		for _, r := range resp.Results {
			err = cmp.Or(err, brokerError(r.ErrorCode, r.ErrorMessage))
		}
		return err
	})
}

func (c *cluster) deleteACLs(entries []acl) error {
	req := kmsg.NewPtrDeleteACLsRequest()
	for _, a := range entries {
		req.Filters = append(req.Filters, kmsg.DeleteACLsRequestFilter{
			ResourceType: a.Resource, ResourceName: &a.Name, ResourcePatternType: a.Pattern,
			Principal: &a.Principal, Host: &a.Host, Operation: a.Operation, PermissionType: a.Permission,
		})
	}
	return c.do("delete ACLs", func(ctx context.Context) error {
		resp, err := req.RequestWith(ctx, c.conn)
		if err != nil {
			return err
		}
		for _, r := range resp.Results {
			err = cmp.Or(err, brokerError(r.ErrorCode, r.ErrorMessage))
			for _, m := range r.MatchingACLs {
				err = cmp.Or(err, brokerError(m.ErrorCode, m.ErrorMessage))
			}
		}
		return err
	})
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

func (c *cluster) alterQuotas(quotas []quota, remove bool) error {
	for _, q := range quotas {
		entry := kadm.AlterClientQuotaEntry{Entity: q.entity, Ops: []kadm.AlterClientQuotaOp{{Key: q.Key, Value: q.Value, Remove: remove}}}
		err := c.do("change the quota "+q.String(), func(ctx context.Context) error {
			altered, err := c.admin.AlterClientQuotas(ctx, []kadm.AlterClientQuotaEntry{entry})
			if err == nil && len(altered) > 0 && altered[0].Err != nil {
				return fmt.Errorf("%w (%s)", altered[0].Err, altered[0].ErrMessage)
			}
			return err
		})
		if err != nil {
			return err
		}
	}
	return nil
}
