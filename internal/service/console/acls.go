package console

import (
	"cmp"
	"encoding/json"
	"slices"
	"strings"

	"github.com/brolga-io/brolga/internal/client/failure"
	"github.com/brolga-io/brolga/internal/client/jsontype"
	"github.com/brolga-io/brolga/internal/client/manage"
	"github.com/brolga-io/brolga/internal/client/manage/resources"
	"github.com/brolga-io/brolga/internal/client/monitor/sampler"
	"github.com/brolga-io/brolga/internal/model/auth"
	"github.com/brolga-io/brolga/internal/service/console/view"
)

func (c *call) listACLs(query view.ACLQuery) (view.ACLPage, error) {
	all, err := c.cluster.DescribeACLs(c)
	if err != nil {
		return view.ACLPage{}, err
	}

	page := view.ACLPage{Total: len(all), Command: c.cluster.BrolgaCommand("acl", "list").String()}
	search := strings.ToLower(query.Search)
	var matched []manage.ACL
	for _, a := range all {
		shown, ok := manage.NewACL(a)
		ofResource := query.Resource == "" || shown.Resource == query.Resource
		if ok && ofResource && strings.Contains(strings.ToLower(shown.Name+"\n"+shown.Principal), search) {
			matched = append(matched, shown)
		}
	}

	slices.SortFunc(matched, manage.CompareACLs)
	page.Matched = len(matched)

	const defaultLimit = 100
	from := min(max(0, query.Offset), len(matched))
	limit := min(cmp.Or(max(0, query.Limit), defaultLimit), pageSize)
	page.ACLs = matched[from:min(len(matched), from+limit)]
	return page, nil
}

func (c *call) addACL(in manage.ACL) (jsontype.Done, error) {
	acl, done, err := c.aclChange("create", in)
	if err != nil {
		return done, err
	}

	if err := manage.CheckEffective(acl); err != nil || c.DryRun {
		return done, err
	}
	return done, c.CreateACLs(acl)
}

func (c *call) removeACL(in manage.ACL) (jsontype.Done, error) {
	acl, done, err := c.aclChange("delete", in)
	if err != nil || c.DryRun {
		done.Risks = manage.RiskSentences(resources.ACLDeletionRisks(acl)...)
		return done, err
	}

	removed, err := c.DeleteACLs(acl)
	if err == nil && removed == 0 {
		err = failure.NotFound("The ACL no longer exists.")
	}
	return done, err
}

// aclChange validates an ACL and builds the response for adding or removing it. verb is create or delete.
func (c *call) aclChange(verb string, in manage.ACL) (auth.ACL, jsontype.Done, error) {
	acl, err := manage.ParseACL(in)
	if err != nil {
		return acl, jsontype.Done{}, err
	}

	done := jsontype.Done{
		DryRun: c.DryRun, Command: c.cluster.aclCommand(verb, acl).String(),
		Message: "The ACL was " + map[string]string{"create": "added", "delete": "removed"}[verb] + ".",
	}
	if c.DryRun {
		done.Message = manage.DescribeACL(acl) + "."
	}
	return acl, done, nil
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
	v.Command = c.cluster.BrolgaCommand("acl", "create").Add(options...).String()
	// The options do not cover IDEMPOTENT_WRITE, which is the last of the ACLs.
	if in.Idempotent {
		v.Command += " &&\n" + c.cluster.aclCommand("create", acls[len(acls)-1]).String()
	}
	return v, err
}

func (c *call) setPassword(in manage.NewPassword) (jsontype.Done, error) {
	done, err := c.SetPassword(in)
	c.recheckSessions(in.Name, err)
	return done, err
}

func (c *call) deleteUser() (manage.DeletedUser, error) {
	var query view.UserDeletion
	if err := c.readQuery(&query); err != nil {
		return manage.DeletedUser{}, err
	}

	done, err := c.DeleteUser(c.pathValue("user"), query.RemoveRoles)
	c.recheckSessions(c.pathValue("user"), err)
	return done, err
}

// recheckSessions ends the console sessions of a user whose credentials a change has made invalid, unless it failed with err.
func (c *call) recheckSessions(user string, err error) {
	if err == nil && !c.DryRun {
		c.server.logins.Recheck(user)
	}
}

// deniedAmong returns those of the given operations that are known to be denied.
func deniedAmong(o sampler.Operations, among ...auth.Operation) []manage.ACLOperation {
	var denied []manage.ACLOperation
	for _, op := range among {
		if o.Denies(op) {
			denied = append(denied, manage.ACLOperation(op.String()))
		}
	}
	return denied
}

// permissions returns the operations whose controls the UI disables.
func (c *call) permissions(query view.PermissionQuery) (view.Permissions, error) {
	onCluster := c.cluster.AuthorizedOperations(c, auth.Cluster, "")
	// Without DESCRIBE, brokers report no operations at all. Only ALTER implies DESCRIBE.
	result := view.Permissions{DeniedOnCluster: deniedAmong(onCluster, auth.Describe, auth.Alter)}
	if onCluster.Allows(auth.Describe) {
		result.DeniedOnCluster = deniedAmong(onCluster, auth.Alter, auth.Create, auth.DescribeConfigs, auth.AlterConfigs, auth.ClusterAction)
	}

	if query.Topic != "" {
		result.DeniedOnTopic = deniedAmong(c.cluster.AuthorizedOperations(c, auth.Topic, query.Topic),
			auth.Read, auth.Write, auth.Delete, auth.Alter, auth.DescribeConfigs, auth.AlterConfigs)
	}
	if query.Group != "" {
		result.DeniedOnGroup = deniedAmong(c.cluster.AuthorizedOperations(c, auth.Group, query.Group),
			auth.Describe, auth.Read, auth.Delete)
	}
	return result, nil
}

// requestedTopic returns the topic that a request creates or changes, or "" if there is no single one.
func (c *call) requestedTopic() string {
	var body struct{ Name, To, Topic string }
	_ = json.Unmarshal(c.body, &body) // the path is the fallback
	return cmp.Or(body.Name, body.To, body.Topic, c.pathValue("topic"))
}
