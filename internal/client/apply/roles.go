package apply

import (
	"context"
	"errors"
	"slices"

	"github.com/brolga-io/brolga/internal/model/adminapi"
	"github.com/brolga-io/brolga/internal/model/auth"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// membersPerRequest keeps a change below adminapi.MaxArgumentBytes.
const membersPerRequest = 50

// role is an entry of the roles section.
type role struct {
	Name    string   `yaml:"name"`
	Members []string `yaml:"members"`

	line int
}

func parseRole(o *object) role {
	o.require("name", "members")
	r := role{Name: o.text("name"), line: o.node.Line}
	r.Members = o.texts("members", func(member string) (string, error) { return member, auth.CheckMember(member) })
	if err := auth.CheckRoleName(r.Name); r.Name != "" && err != nil {
		o.reject("name", "invalid role: %w", err)
	}
	o.define("role", r.Name)
	return r
}

// roles returns the members of each role.
func (t Target) roles(ctx context.Context) (map[string][]string, error) {
	listed, err := adminapi.Call[adminapi.Roles](ctx, t.admin(), adminapi.RoleListOperation, nil)
	if err != nil {
		return nil, err
	}

	all := map[string][]string{}
	for _, r := range listed.Roles {
		if len(r.Members) > 0 {
			all[r.Name] = r.Members
		}
	}
	return all, nil
}

// hasNoRoles reports whether an error means that the cluster does not support roles.
func hasNoRoles(err error) bool {
	return adminapi.IsUnsupported(err) || errors.Is(err, wire.SecurityDisabled)
}

func (p *Plan) planRoles(ctx context.Context) error {
	have, err := p.target.roles(ctx)
	// An empty roles section is valid even for a cluster that does not support roles.
	if err != nil && (len(p.file.Roles) > 0 || !hasNoRoles(err)) {
		return err
	}

	want := map[string]role{}
	for _, r := range p.file.Roles {
		want[r.Name] = r
		missing := slices.DeleteFunc(slices.Clone(r.Members), func(member string) bool { return slices.Contains(have[r.Name], member) })
		for members := range slices.Chunk(missing, membersPerRequest) {
			change := &Change{Action: Create, Line: r.line}
			if len(have[r.Name]) > 0 {
				change.Action = Update
			}
			p.addRoleChange(addMembers, change, adminapi.RoleChange{Role: r.Name, Add: members})
		}
	}

	for _, name := range sortedKeys(have) {
		extra := slices.DeleteFunc(slices.Clone(have[name]), func(member string) bool {
			return slices.Contains(want[name].Members, member) || !p.prunes(Roles, member+" in "+name)
		})
		for members := range slices.Chunk(extra, membersPerRequest) {
			change := &Change{Action: Delete, Line: want[name].line, Risk: "the role's ACLs will no longer apply to these members"}
			if len(want[name].Members) > 0 {
				change.Action = Update
			}
			p.addRoleChange(deleteMembers, change, adminapi.RoleChange{Role: name, Remove: members})
		}
	}
	return nil
}

func (p *Plan) addRoleChange(when phase, change *Change, req adminapi.RoleChange) {
	change.Resource, change.Name = "role", req.Role
	for _, member := range req.Add {
		change.Details = append(change.Details, "add "+member)
	}
	for _, member := range req.Remove {
		change.Details = append(change.Details, "remove "+member)
	}

	p.add(when, change, func(ctx context.Context) error {
		ctx, cancel := p.target.admin().Limit(ctx)
		defer cancel()
		_, err := adminapi.Call[adminapi.RoleChanged](ctx, p.target.Kafka, adminapi.RoleChangeOperation, req)
		return err
	})
}

func (e *exporter) exportRoles(ctx context.Context) error {
	have, err := e.target.roles(ctx)
	if hasNoRoles(err) {
		return nil
	}
	for _, name := range sortedKeys(have) {
		e.Roles = append(e.Roles, role{Name: name, Members: have[name]})
	}
	return err
}
