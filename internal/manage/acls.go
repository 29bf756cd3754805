package manage

import (
	"context"
	"errors"
	"fmt"
	"net/netip"

	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/brolga-io/brolga/internal/auth"
	"github.com/brolga-io/brolga/internal/failure"
	"github.com/brolga-io/brolga/internal/monitor/history"
)

// ParseACLHost parses the host of an ACL, which is an IP address or a CIDR range.
func ParseACLHost(host string) (netip.Prefix, error) {
	if addr, err := netip.ParseAddr(host); err == nil {
		addr = addr.Unmap().WithZone("")
		return netip.PrefixFrom(addr, addr.BitLen()), nil
	}
	r, err := netip.ParsePrefix(host)
	return r.Masked(), err
}

// DescribeACLs returns all ACLs of the cluster. It requires DESCRIBE on the cluster.
func (k *Cluster) DescribeACLs(ctx context.Context) ([]auth.ACL, error) {
	all, err := k.Resources().ACLs(ctx)
	if errors.Is(err, kerr.SecurityDisabled) {
		return nil, ErrNoAuthorizer()
	}
	return all, err
}

func ErrNoAuthorizer() error {
	return &failure.Error{Status: 409, Code: kerr.SecurityDisabled.Message,
		Message: "This cluster has no authorizer, so all operations are allowed.",
		Hint:    "Set authorizer.class.name and super.users on every node. See docs/operate/security.md."}
}

// CheckEffective applies only to new ACLs, so that an ineffective one can still be removed.
func CheckEffective(a auth.ACL) error {
	if err := a.CheckEffective(); err != nil {
		return failure.Invalid("", "The ACL would never match: "+err.Error()+".")
	}
	return nil
}

// CreateACLs creates ACLs in one request and logs each one that was created.
func (c *Operation) CreateACLs(acls ...auth.ACL) error {
	created, err := c.Cluster.Resources().CreateACLs(c, acls)
	for _, a := range created {
		c.LogChange(history.Event{Sentence: "ACL added: " + DescribeACL(a) + "."})
	}
	return err
}

// DeleteACLs deletes exactly these ACLs in one request, and returns how many of them it has deleted.
func (c *Operation) DeleteACLs(acls ...auth.ACL) (int, error) {
	deleted, err := c.Cluster.Resources().DeleteACLs(c, acls)
	for _, a := range deleted {
		c.LogChange(history.Event{Sentence: "ACL removed: " + DescribeACL(a) + "."})
	}
	return len(deleted), err
}

// DescribeACL returns a human-readable description of an ACL.
func DescribeACL(a auth.ACL) string {
	does := "may"
	if a.Permission == auth.Deny {
		does = "may not"
	}
	from := ""
	if a.Host != auth.Wildcard {
		from = " from " + a.Host
	}
	return fmt.Sprintf("%s%s %s %s %s", a.Principal, from, does, a.Operation, DescribeResource(a.ResourceType, a.ResourceName, a.PatternType))
}

func DescribeResource(kind auth.ResourceType, name string, pattern auth.PatternType) string {
	word := map[auth.ResourceType]string{
		auth.Topic: "topic", auth.Group: "group", auth.TransactionalID: "transactional ID", auth.DelegationToken: "delegation token",
		auth.UserResource: "user",
	}[kind]
	switch {
	case kind == auth.Cluster:
		return "the cluster"
	case pattern == auth.Prefixed:
		return "every " + word + " with the prefix " + name
	case name == auth.Wildcard:
		return "every " + word
	}
	return word + " " + name
}
