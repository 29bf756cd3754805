package apply

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brolga-io/brolga/internal/auth"
)

// aclEntry is an entry of the acls section. It stands for one ACL per operation.
type aclEntry struct {
	Scope      aclScope `yaml:",inline"`
	Operations []string `yaml:"operations,flow"`

	line int
}

// aclScope is an ACL without its operation.
type aclScope struct {
	Principal   string `yaml:"principal"`
	Permission  string `yaml:"permission"`
	Resource    string `yaml:"resource"`
	Name        string `yaml:"name"`
	PatternType string `yaml:"patternType"`
	Host        string `yaml:"host"`
}

type acl struct {
	aclScope
	operation string
}

func (a acl) String() string {
	text := fmt.Sprintf("%s %s to %s %s %s", a.Permission, a.Principal, a.operation, a.Resource, a.Name)
	if a.PatternType != "literal" {
		text += " (" + a.PatternType + ")"
	}
	if a.Host != auth.Wildcard {
		text += " from " + a.Host
	}
	return text
}

func parseACL(o *object) aclEntry {
	o.require("principal", "resource")
	s := aclScope{
		Principal: o.text("principal"), Permission: cmp.Or(o.choice("permission", permissionNames), "allow"),
		Resource: o.choice("resource", resourceNames), Name: o.text("name"),
		PatternType: cmp.Or(o.choice("patternType", patternNames), "literal"), Host: cmp.Or(o.text("host"), auth.Wildcard),
	}
	switch {
	case s.Resource != "cluster":
		o.require("name")
	case s.Name == "":
		s.Name = auth.ClusterName
	case s.Name != auth.ClusterName:
		o.reject("name", "the cluster resource has no name; remove this field")
	}
	if kind, name, _ := strings.Cut(s.Principal, ":"); s.Principal != "" && (kind == "" || name == "") {
		o.reject("principal", "invalid principal %q: expected User:NAME, Group:NAME or Role:NAME", s.Principal)
	}
	entry := aclEntry{Scope: s, Operations: o.texts("operations", operationNames.match), line: o.node.Line}
	if len(entry.Operations) == 0 {
		o.reject("operations", "an ACL requires operations, such as [Read, Write]")
	}
	return entry
}

func (s aclScope) checkEffective() error {
	pattern := auth.PatternType(patternNames.number(s.PatternType))
	a := auth.ACL{Principal: s.Principal, Host: s.Host, ResourceName: s.Name, PatternType: pattern}
	return a.CheckEffective()
}

// acls returns all ACLs in sorted order. Without an authorizer, the error is kerr.SecurityDisabled.
func (c Cluster) acls(ctx context.Context) ([]acl, error) {
	req := &kmsg.DescribeACLsRequest{
		ResourceType: kmsg.ACLResourceTypeAny, ResourcePatternType: kmsg.ACLResourcePatternTypeAny,
		Operation: kmsg.ACLOperationAny, PermissionType: kmsg.ACLPermissionTypeAny,
	}
	resp, err := req.RequestWith(ctx, c)
	if err != nil {
		return nil, err
	}
	var all []acl
	for _, r := range resp.Resources {
		for _, a := range r.ACLs {
			all = append(all, acl{operation: operationNames.name(int8(a.Operation)), aclScope: aclScope{
				Principal: a.Principal, Permission: permissionNames.name(int8(a.PermissionType)), Host: a.Host,
				Resource: resourceNames.name(int8(r.ResourceType)), Name: r.ResourceName, PatternType: patternNames.name(int8(r.ResourcePatternType)),
			}})
		}
	}
	key := func(a acl) []string {
		return []string{a.Principal, a.Resource, a.Name, a.PatternType, a.Permission, a.Host, a.operation}
	}
	slices.SortFunc(all, func(a, b acl) int { return slices.Compare(key(a), key(b)) })
	return all, brokerError(resp.ErrorCode, resp.ErrorMessage)
}

func (p *Plan) planACLs(ctx context.Context) error {
	have, err := p.cluster.acls(ctx)
	switch {
	case errors.Is(err, kerr.SecurityDisabled) && len(p.file.ACLs) == 0:
		return nil
	case errors.Is(err, kerr.SecurityDisabled):
		return errors.New("the cluster has no authorizer to enforce them; set authorizer.class.name on its nodes, or remove this section")
	case err != nil:
		return err
	}
	exists := map[acl]bool{}
	for _, a := range have {
		exists[a] = true
	}
	lines := map[acl]int{}
	missing, extra := map[string][]acl{}, map[string][]acl{} // by permission
	var administrators []acl
	for _, entry := range p.file.ACLs {
		isNew := false
		for _, operation := range entry.Operations {
			a := acl{entry.Scope, operation}
			if !exists[a] && lines[a] == 0 {
				missing[a.Permission] = append(missing[a.Permission], a)
				isNew = true
			}
			lines[a] = entry.line
		}
		if err := entry.Scope.checkEffective(); isNew && err != nil {
			p.problems.addf(entry.line, "the ACL would never match: %w", err)
		}
	}
	for _, a := range have {
		switch {
		case lines[a] > 0 || !p.prunes(ACLs, a.String()):
		case a.Permission == "allow" && a.Resource == "cluster" && (a.operation == "Alter" || a.operation == "All"):
			administrators = append(administrators, a)
		default:
			extra[a.Permission] = append(extra[a.Permission], a)
		}
	}
	p.addACLs(addDenials, missing["deny"], lines, Change{Action: Create})
	p.addACLs(addGrants, missing["allow"], lines, Change{Action: Create})
	const revocation = "clients may lose access; with allow.everyone.if.no.acl.found=true, a resource without ACLs is open to everyone"
	p.addACLs(deleteGrants, extra["allow"], lines, Change{Action: Delete, Risk: revocation})
	const lockout = "this principal can no longer change ACLs, so you may lock yourself out; "
	p.addACLs(deleteAdministrators, administrators, lines, Change{Action: Delete, Risk: lockout + revocation})
	p.addACLs(deleteDenials, extra["deny"], lines, Change{Action: Delete, Risk: "clients may gain access"})
	return nil
}

// addACLs changes ACLs in batches. One at a time, the first ACL of the cluster resource could lock out the client.
func (p *Plan) addACLs(when phase, acls []acl, lines map[acl]int, template Change) {
	send := p.cluster.createACLs
	if template.Action == Delete {
		send = p.cluster.deleteACLs
	}
	for batch := range slices.Chunk(acls, batchSize) {
		var changes []*Change
		for _, a := range batch {
			changes = append(changes, &Change{Action: template.Action, Resource: "ACL", Name: a.String(), Risk: template.Risk, Line: lines[a]})
		}
		p.steps = append(p.steps, step{when, changes, func(ctx context.Context) error {
			results, err := send(ctx, batch)
			for i := range min(len(results), len(changes)) {
				changes[i].Applied = results[i] == nil
			}
			return cmp.Or(err, cmp.Or(results...))
		}})
	}
}

func (a acl) creation() kmsg.CreateACLsRequestCreation {
	return kmsg.CreateACLsRequestCreation{
		ResourceType: kmsg.ACLResourceType(resourceNames.number(a.Resource)), ResourceName: a.Name,
		ResourcePatternType: kmsg.ACLResourcePatternType(patternNames.number(a.PatternType)), Principal: a.Principal, Host: a.Host,
		Operation:      kmsg.ACLOperation(operationNames.number(a.operation)),
		PermissionType: kmsg.ACLPermissionType(permissionNames.number(a.Permission)),
	}
}

func (c Cluster) createACLs(ctx context.Context, acls []acl) (results []error, err error) {
	req := kmsg.NewPtrCreateACLsRequest()
	for _, a := range acls {
		req.Creations = append(req.Creations, a.creation())
	}
	resp, err := req.RequestWith(ctx, c)
	if err != nil {
		return nil, err
	}
	for _, r := range resp.Results {
		results = append(results, brokerError(r.ErrorCode, r.ErrorMessage))
	}
	return results, nil
}

func (c Cluster) deleteACLs(ctx context.Context, acls []acl) (results []error, err error) {
	req := kmsg.NewPtrDeleteACLsRequest()
	for _, a := range acls {
		exact := a.creation()
		req.Filters = append(req.Filters, kmsg.DeleteACLsRequestFilter{
			ResourceType: exact.ResourceType, ResourceName: &a.Name, ResourcePatternType: exact.ResourcePatternType,
			Principal: &a.Principal, Host: &a.Host, Operation: exact.Operation, PermissionType: exact.PermissionType,
		})
	}
	resp, err := req.RequestWith(ctx, c)
	if err != nil {
		return nil, err
	}
	for _, r := range resp.Results {
		result := brokerError(r.ErrorCode, r.ErrorMessage)
		for _, match := range r.MatchingACLs {
			result = cmp.Or(result, brokerError(match.ErrorCode, match.ErrorMessage))
		}
		results = append(results, result)
	}
	return results, nil
}

func (e *exporter) exportACLs(ctx context.Context) error {
	have, err := e.cluster.acls(ctx)
	if errors.Is(err, kerr.SecurityDisabled) {
		return nil
	}
	for i, a := range have {
		if i == 0 || have[i-1].aclScope != a.aclScope {
			e.ACLs = append(e.ACLs, aclEntry{Scope: a.aclScope})
		}
		last := &e.ACLs[len(e.ACLs)-1]
		last.Operations = append(last.Operations, a.operation)
	}
	return err
}
