package console

import (
	"cmp"
	"slices"
	"strings"

	"github.com/brolga-io/brolga/internal/auth"
	"github.com/brolga-io/brolga/internal/console/view"
	"github.com/brolga-io/brolga/internal/failure"
	"github.com/brolga-io/brolga/internal/jsontype"
	"github.com/brolga-io/brolga/internal/manage"
	"github.com/brolga-io/brolga/internal/manage/resources"
)

func (c *call) listACLs(q view.ACLQuery) (view.ACLPage, error) {
	all, err := c.k.DescribeACLs(c)
	if err != nil {
		return view.ACLPage{}, err
	}
	page := view.ACLPage{Total: len(all), Command: c.k.BrolgaCommand("acl", "list").String()}
	search := strings.ToLower(q.Search)
	var matched []manage.ACL
	for _, a := range all {
		v, ok := manage.NewACL(a)
		if ok && (q.Resource == "" || v.Resource == q.Resource) && strings.Contains(strings.ToLower(v.Name+"\n"+v.Principal), search) {
			matched = append(matched, v)
		}
	}
	slices.SortFunc(matched, manage.CompareACLs)
	page.Matched = len(matched)
	const usual = 100
	from := min(max(0, q.Offset), len(matched))
	limit := min(cmp.Or(max(0, q.Limit), usual), pageSize)
	page.ACLs = matched[from:min(len(matched), from+limit)]
	return page, nil
}

func (c *call) addACL(in manage.ACL) (jsontype.Done, error) {
	a, done, err := c.aclChange("create", in)
	if err != nil {
		return done, err
	}
	if err := manage.CheckEffective(a); err != nil || c.DryRun {
		return done, err
	}
	return done, c.CreateACLs(a)
}

func (c *call) removeACL(in manage.ACL) (jsontype.Done, error) {
	a, done, err := c.aclChange("delete", in)
	if err != nil || c.DryRun {
		done.Risks = manage.RiskSentences(resources.ACLDeletionRisks(a)...)
		return done, err
	}
	removed, err := c.DeleteACLs(a)
	if err == nil && removed == 0 {
		err = failure.NotFound("The ACL no longer exists.")
	}
	return done, err
}

// aclChange validates an ACL and builds the response for adding or removing it. verb is create or delete.
func (c *call) aclChange(verb string, in manage.ACL) (auth.ACL, jsontype.Done, error) {
	a, err := manage.ParseACL(in)
	if err != nil {
		return a, jsontype.Done{}, err
	}
	done := jsontype.Done{
		DryRun: c.DryRun, Command: c.k.aclCommand(verb, a).String(),
		Message: "The ACL was " + map[string]string{"create": "added", "delete": "removed"}[verb] + ".",
	}
	if c.DryRun {
		done.Message = manage.DescribeACL(a) + "."
	}
	return a, done, nil
}

// aclCommand returns the command that creates or deletes an ACL.
func (k *cluster) aclCommand(verb string, a auth.ACL) *manage.Command {
	operation := strings.ToLower(strings.ReplaceAll(a.Operation.String(), "_", "-"))
	line := k.BrolgaCommand("acl", verb, "--principal", a.Principal, "--operation", operation).AddResource(a.ResourceType, a.ResourceName)
	line.AddIf(a.PatternType == auth.Prefixed, "--prefixed").AddIf(a.Permission == auth.Deny, "--deny")
	return line.AddIf(a.Host != auth.Wildcard || verb == "delete", "--host", a.Host).AddIf(verb == "delete", "--yes")
}

// addACLPreset creates the ACLs that a producer or consumer needs. Those that already exist are left as they are.
func (c *call) addACLPreset(in manage.ACLPreset) (manage.ACLPresetResult, error) {
	acls, options, err := manage.PresetACLs(in)
	if err != nil {
		return manage.ACLPresetResult{}, err
	}
	v, err := c.AddMissingACLs(acls)
	v.Command = c.k.BrolgaCommand("acl", "create").Add(options...).String()
	if in.Idempotent {
		v.Command += " &&\n" + c.k.aclCommand("create", acls[len(acls)-1]).String()
	}
	return v, err
}
