package mirror

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/brolga-io/brolga/internal/base/wording"
	"github.com/brolga-io/brolga/internal/cli/native"
	"github.com/brolga-io/brolga/internal/model/adminapi"
	"github.com/brolga-io/brolga/internal/model/exposure"
	"github.com/brolga-io/brolga/internal/model/health"
)

// accessPlan lists the changes that copy-access makes in the destination.
type accessPlan struct {
	CreateACLs   []acl    `json:"createAcls,omitempty"`
	DeleteACLs   []acl    `json:"deleteAcls,omitempty"`
	SetQuotas    []quota  `json:"setQuotas,omitempty"`
	DeleteQuotas []quota  `json:"deleteQuotas,omitempty"`
	Notes        []string `json:"notes"`
}

func (t *tool) copyAccess([]string) error {
	plan := &accessPlan{Notes: []string{"Cluster ACLs, SCRAM credentials, delegation tokens and role members are not copied."}}
	if err := plan.compareACLs(t.source, t.destination); err != nil {
		return err
	}
	if err := plan.compareQuotas(t.source, t.destination); err != nil {
		return err
	}

	if !t.prune && len(plan.DeleteACLs)+len(plan.DeleteQuotas) > 0 {
		plan.Notes = append(plan.Notes, fmt.Sprintf("Keeping %s and %s that only the destination has. To delete them, add --prune.",
			wording.Count(len(plan.DeleteACLs), "ACL"), wording.Count(len(plan.DeleteQuotas), "quota")))
		plan.DeleteACLs, plan.DeleteQuotas = nil, nil
	}
	if len(plan.DeleteACLs) > 0 {
		plan.Notes = append(plan.Notes, "Warning: applications that have already moved may need the deleted ACLs. With "+
			exposure.AllowEveryoneKey+"=true, a resource without ACLs is open to everyone.")
	}

	if err := t.applyAccess(plan); err != nil {
		return err
	}
	return t.cli.Result(plan)
}

// applyAccess prints a plan, and applies it once it is confirmed.
func (t *tool) applyAccess(plan *accessPlan) error {
	changes := slices.Concat(describeEach("Create ACL: ", plan.CreateACLs), describeEach("Delete ACL: ", plan.DeleteACLs),
		describeEach("Set quota: ", plan.SetQuotas), describeEach("Delete quota: ", plan.DeleteQuotas))
	t.env.Outln(slices.Concat(changes, plan.Notes)...)
	switch {
	case len(changes) == 0:
		t.env.Outln("There is nothing to change.")
		return nil
	case t.cli.DryRun:
		t.env.Outln(dryRunText)
		return nil
	}

	if proceed, err := t.cli.Confirm("Apply these changes to the destination?"); !proceed {
		return err
	}

	if err := plan.apply(t.destination); err != nil {
		return fmt.Errorf("%w\nSome changes may have been applied. Fix the cause and run the command again.", err)
	}
	t.env.Outf("Applied %s.\n", wording.Count(len(changes), "change"))
	return nil
}

// describeEach returns a line for each item, after a prefix.
func describeEach[T fmt.Stringer](prefix string, items []T) (lines []string) {
	for _, item := range items {
		lines = append(lines, prefix+item.String())
	}
	return lines
}

// compareACLs plans the ACLs to create and to delete. It fails if users would escape a DENY in the destination.
func (p *accessPlan) compareACLs(source, destination *cluster) error {
	wanted, err := source.acls()
	if errors.Is(err, kerr.SecurityDisabled) {
		p.Notes = append(p.Notes, "The source has no authorizer, so no ACLs are created or deleted.")
		return nil
	}
	if err != nil {
		return err
	}

	existing, err := destination.acls()
	if errors.Is(err, kerr.SecurityDisabled) {
		return errors.New("The source has an authorizer, but the destination has none. Set authorizer.class.name on its nodes first. " +
			"Its clients then need ACLs.")
	}
	if err != nil {
		return err
	}
	p.CreateACLs, p.DeleteACLs = without(wanted, existing), without(existing, wanted)

	// If the settings cannot be read, the value is unknown, and the warning is given.
	if localSettings, _ := destination.settings(); len(p.CreateACLs) > 0 && localSettings.value(exposure.AllowEveryoneKey) != "false" {
		p.Notes = append(p.Notes, "Warning: with "+exposure.AllowEveryoneKey+"=true, a resource's first ACL closes it to all other users.")
	}

	var roles findings
	escaped, err := roles.compareRoles(health.Warning, source, destination, wanted)
	for _, f := range roles.all {
		p.Notes = append(p.Notes, fmt.Sprintf("Warning: %s: %s %s", f.Subject, f.Summary, f.Remedy))
	}
	if escaped {
		return native.ErrorOf(append(p.Notes, "Nothing was changed, because users would escape a DENY. Add them to its role first.")...)
	}
	return err
}

// compareRoles reports the groups and roles whose entries have another effect in the destination. escaped is true if one is a DENY
// that misses members there. Members are never copied, because a role can also have cluster ACLs in the destination.
func (f *findings) compareRoles(kind health.Severity, source, destination *cluster, entries []acl) (escaped bool, _ error) {
	denies := map[string]bool{} // by principal
	for _, a := range entries {
		if strings.HasPrefix(a.Principal, "Role:") || strings.HasPrefix(a.Principal, "Group:") {
			denies[a.Principal] = denies[a.Principal] || a.denies()
		}
	}
	if len(denies) == 0 {
		return false, nil
	}

	sourceMembers, sourceErr := source.roleMembers()
	if adminapi.IsUnsupported(sourceErr) {
		sourceErr = nil
		f.addList(health.Notice, "ACLs", "Apache Kafka ignores groups and roles, but the destination enforces those for ", sortedKeys(denies), "")
	}
	localMembers, localErr := destination.roleMembers()
	if err := cmp.Or(sourceErr, localErr); err != nil {
		return false, err
	}

	for _, role := range sortedKeys(denies) {
		missing, extra := without(sourceMembers[role], localMembers[role]), without(localMembers[role], sourceMembers[role])
		name := strings.TrimPrefix(role, "Role:")
		f.addList(kind, role, "In the destination, its ACLs would not apply to ", missing,
			"Add them with brolga role add "+wording.ShellQuote(name)+" MEMBER.")
		f.addList(kind, role, "In the destination, its ACLs also apply to ", extra,
			"Unless that is intended, run brolga role remove "+wording.ShellQuote(name)+" MEMBER.")
		escaped = escaped || (denies[role] && len(missing) > 0)
	}
	return escaped, nil
}

// roleMembers returns the members of a brolga cluster's roles, by the role's principal.
func (c *cluster) roleMembers() (map[string][]string, error) {
	return call(c, "list the roles", func(ctx context.Context) (map[string][]string, error) {
		listed, err := adminapi.Call[adminapi.Roles](ctx, c.conn, adminapi.RoleListOperation, nil)
		if err != nil {
			return nil, err
		}
		members := map[string][]string{}
		for _, role := range listed.Roles {
			members["Role:"+role.Name] = role.Members
		}
		return members, nil
	})
}

// compareQuotas plans the quotas to set and to delete.
func (p *accessPlan) compareQuotas(source, destination *cluster) error {
	wanted, err := source.quotas()
	if errors.Is(err, errors.ErrUnsupported) {
		p.Notes = append(p.Notes, "Kafka before 2.6 cannot list quotas, so none are set or deleted. Set them with kafka-configs.")
		return nil
	}
	if err != nil {
		return err
	}

	existing, err := destination.quotas()
	if err != nil {
		return err
	}

	for _, name := range sortedKeys(wanted) {
		q := wanted[name]
		old, exists := existing[name]
		if exists {
			q.Replaces = &old.Value
		}
		if !exists || old.Value != q.Value {
			p.SetQuotas = append(p.SetQuotas, q)
		}
		delete(existing, name)
	}

	for _, name := range sortedKeys(existing) {
		p.DeleteQuotas = append(p.DeleteQuotas, existing[name])
	}
	return nil
}

// apply creates DENY entries first and deletes them last, so that an interruption never leaves an ALLOW without its exceptions.
func (p *accessPlan) apply(c *cluster) error {
	const perRequest = 100
	for _, step := range []struct {
		remove  bool
		entries []acl
	}{
		{remove: false, entries: where(p.CreateACLs, acl.denies)},
		{remove: false, entries: where(p.CreateACLs, acl.allows)},
		{remove: true, entries: where(p.DeleteACLs, acl.allows)},
		{remove: true, entries: where(p.DeleteACLs, acl.denies)},
	} {
		for entries := range slices.Chunk(step.entries, perRequest) {
			if err := c.alterACLs(entries, step.remove); err != nil {
				return err
			}
		}
	}

	if err := c.alterQuotas(p.SetQuotas, false); err != nil {
		return err
	}
	return c.alterQuotas(p.DeleteQuotas, true)
}
