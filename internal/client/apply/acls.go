package apply

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/brolga-io/brolga/internal/client/manage/resources"
	"github.com/brolga-io/brolga/internal/model/auth"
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

func scopeOf(a auth.ACL) aclScope {
	return aclScope{
		Principal: a.Principal, Permission: permissionNames.name(int8(a.Permission)), Host: a.Host,
		Resource: resourceNames.name(int8(a.ResourceType)), Name: a.ResourceName, PatternType: patternNames.name(int8(a.PatternType)),
	}
}

// acl returns the ACL for one operation in this scope.
func (s aclScope) acl(operation string) auth.ACL {
	return auth.ACL{
		Principal: s.Principal, Permission: auth.Permission(permissionNames.number(s.Permission)), Host: s.Host,
		ResourceType: auth.ResourceType(resourceNames.number(s.Resource)), ResourceName: s.Name,
		PatternType: auth.PatternType(patternNames.number(s.PatternType)), Operation: auth.Operation(operationNames.number(operation)),
	}
}

func operationOf(a auth.ACL) string { return operationNames.name(int8(a.Operation)) }

func describeACL(a auth.ACL) string {
	s := scopeOf(a)
	text := fmt.Sprintf("%s %s to %s %s %s", s.Permission, s.Principal, operationOf(a), s.Resource, s.Name)
	if a.PatternType != auth.Literal {
		text += " (" + s.PatternType + ")"
	}
	if a.Host != auth.Wildcard {
		text += " from " + a.Host
	}
	return text
}

func parseACL(o *object) aclEntry {
	o.require("principal", "resource")
	scope := aclScope{
		Principal: o.text("principal"), Permission: cmp.Or(o.choice("permission", permissionNames), "allow"),
		Resource: o.choice("resource", resourceNames), Name: o.text("name"),
		PatternType: cmp.Or(o.choice("patternType", patternNames), "literal"), Host: cmp.Or(o.text("host"), auth.Wildcard),
	}

	switch {
	case scope.Resource != "cluster":
		o.require("name")
	case scope.Name == "":
		scope.Name = auth.ClusterName
	case scope.Name != auth.ClusterName:
		o.reject("name", "the cluster resource has no name; remove this field")
	}

	if kind, name, _ := strings.Cut(scope.Principal, ":"); scope.Principal != "" && (kind == "" || name == "") {
		o.reject("principal", "invalid principal %q: expected User:NAME, Group:NAME or Role:NAME", scope.Principal)
	}

	entry := aclEntry{Scope: scope, Operations: o.texts("operations", operationNames.match), line: o.node.Line}
	if len(entry.Operations) == 0 {
		o.reject("operations", "an ACL requires operations, such as [Read, Write]")
	}
	return entry
}

// acls returns all ACLs in sorted order. Without an authorizer, the error is kerr.SecurityDisabled.
func (t Target) acls(ctx context.Context) ([]auth.ACL, error) {
	all, err := t.admin().ACLs(ctx)
	key := func(a auth.ACL) []string {
		s := scopeOf(a)
		return []string{s.Principal, s.Resource, s.Name, s.PatternType, s.Permission, s.Host, operationOf(a)}
	}
	slices.SortFunc(all, func(a, b auth.ACL) int { return slices.Compare(key(a), key(b)) })
	return all, err
}

// planACLs plans the creation of the ACLs that the cluster lacks, and the deletion of those that are pruned.
func (p *Plan) planACLs(ctx context.Context) error {
	have, err := p.target.acls(ctx)
	switch {
	case errors.Is(err, kerr.SecurityDisabled) && len(p.file.ACLs) == 0:
		return nil
	case errors.Is(err, kerr.SecurityDisabled):
		return errors.New("the cluster has no authorizer to enforce them; set authorizer.class.name on its nodes, or remove this section")
	case err != nil:
		return err
	}

	exists := map[auth.ACL]bool{}
	for _, acl := range have {
		exists[acl] = true
	}

	lines := map[auth.ACL]int{} // the line of each ACL in the file
	missing := map[auth.Permission][]auth.ACL{}
	for _, entry := range p.file.ACLs {
		var ineffective error
		for _, operation := range entry.Operations {
			acl := entry.Scope.acl(operation)
			if !exists[acl] && lines[acl] == 0 {
				missing[acl.Permission] = append(missing[acl.Permission], acl)
				ineffective = acl.CheckEffective()
			}
			lines[acl] = entry.line
		}
		if ineffective != nil {
			p.problems.addf(entry.line, "the ACL would never match: %w", ineffective)
		}
	}

	// The ACLs that let a principal change ACLs are deleted after the other grants, because the client may depend on them.
	var administrators []auth.ACL
	extra := map[auth.Permission][]auth.ACL{}
	for _, acl := range have {
		switch {
		case lines[acl] > 0 || !p.prunes(ACLs, describeACL(acl)):
		case resources.GrantsACLChanges(acl):
			administrators = append(administrators, acl)
		default:
			extra[acl.Permission] = append(extra[acl.Permission], acl)
		}
	}

	p.addACLs(addDenials, Create, missing[auth.Deny], lines)
	p.addACLs(addGrants, Create, missing[auth.Allow], lines)
	p.addACLs(deleteGrants, Delete, extra[auth.Allow], lines)
	p.addACLs(deleteAdministrators, Delete, administrators, lines)
	p.addACLs(deleteDenials, Delete, extra[auth.Deny], lines)
	return nil
}

// addACLs changes ACLs in batches. One at a time, the first ACL of the cluster resource could lock out the client.
func (p *Plan) addACLs(when phase, action Action, acls []auth.ACL, lines map[auth.ACL]int) {
	send := p.target.admin().CreateACLs
	if action == Delete {
		send = p.target.admin().DeleteACLs
	}
	for batch := range slices.Chunk(acls, resources.BatchSize) {
		var changes []*Change
		for _, acl := range batch {
			change := &Change{Action: action, Resource: "ACL", Name: describeACL(acl), Line: lines[acl]}
			if action == Delete {
				change.Risk = riskText(resources.ACLDeletionRisks(acl))
			}
			changes = append(changes, change)
		}

		p.steps = append(p.steps, step{phase: when, changes: changes, run: func(ctx context.Context) error {
			done, err := send(ctx, batch)
			for i, acl := range batch {
				changes[i].Applied = slices.Contains(done, acl)
			}
			return err
		}})
	}
}

// exportACLs writes one entry for each scope. The sort order puts the ACLs of a scope next to each other.
func (e *exporter) exportACLs(ctx context.Context) error {
	have, err := e.target.acls(ctx)
	if errors.Is(err, kerr.SecurityDisabled) {
		return nil
	}

	for i, a := range have {
		if i == 0 || scopeOf(have[i-1]) != scopeOf(a) {
			e.ACLs = append(e.ACLs, aclEntry{Scope: scopeOf(a)})
		}
		last := &e.ACLs[len(e.ACLs)-1]
		last.Operations = append(last.Operations, operationOf(a))
	}
	return err
}
