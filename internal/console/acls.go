package console

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/brolga-io/brolga/internal/auth"
	"github.com/brolga-io/brolga/internal/console/view"
	"github.com/brolga-io/brolga/internal/failure"
	"github.com/brolga-io/brolga/internal/jsontype"
	"github.com/brolga-io/brolga/internal/manage/resources"
	"github.com/brolga-io/brolga/internal/monitor/history"
)

// describeACLs returns all ACLs of the cluster. It requires DESCRIBE on the cluster.
func (k *managed) describeACLs(ctx context.Context) ([]auth.ACL, error) {
	all, err := k.manager().ACLs(ctx)
	if errors.Is(err, kerr.SecurityDisabled) {
		return nil, errNoAuthorizer()
	}
	return all, err
}

func errNoAuthorizer() error {
	return &failure.Error{Status: 409, Code: kerr.SecurityDisabled.Message,
		Message: "This cluster has no authorizer, so all operations are allowed.",
		Hint:    "Set authorizer.class.name and super.users on every node. See docs/operate/security.md."}
}

func (c *call) listACLs(q view.ACLQuery) (view.ACLPage, error) {
	all, err := c.k.describeACLs(c)
	if err != nil {
		return view.ACLPage{}, err
	}
	page := view.ACLPage{Total: len(all), Command: c.k.brolgaCommand("acl", "list").String()}
	search := strings.ToLower(q.Search)
	var matched []view.ACL
	for _, a := range all {
		v, ok := aclView(a)
		if ok && (q.Resource == "" || v.Resource == q.Resource) && strings.Contains(strings.ToLower(v.Name+"\n"+v.Principal), search) {
			matched = append(matched, v)
		}
	}
	slices.SortFunc(matched, compareACLs)
	page.Matched = len(matched)
	const usual = 100
	from := min(max(0, q.Offset), len(matched))
	limit := min(cmp.Or(max(0, q.Limit), usual), pageSize)
	page.ACLs = matched[from:min(len(matched), from+limit)]
	return page, nil
}

func (c *call) addACL(in view.ACL) (jsontype.Done, error) {
	a, done, err := c.aclChange("create", in)
	if err != nil {
		return done, err
	}
	if err := checkEffective(a); err != nil || c.dryRun {
		return done, err
	}
	return done, c.createACLs(a)
}

// checkEffective applies only to new ACLs, so that an ineffective one can still be removed.
func checkEffective(a auth.ACL) error {
	if err := a.CheckEffective(); err != nil {
		return failure.Invalid("", "The ACL would never match: "+err.Error()+".")
	}
	return nil
}

// createACLs creates ACLs in one request and logs each one that was created.
func (c *operation) createACLs(acls ...auth.ACL) error {
	created, err := c.Cluster.manager().CreateACLs(c, acls)
	for _, a := range created {
		c.logChange(history.Event{Sentence: "ACL added: " + describeACL(a) + "."})
	}
	return err
}

func (c *call) removeACL(in view.ACL) (jsontype.Done, error) {
	a, done, err := c.aclChange("delete", in)
	if err != nil || c.dryRun {
		done.Risks = riskSentences(resources.ACLDeletionRisks(a)...)
		return done, err
	}
	removed, err := c.deleteACLs(a)
	if err == nil && removed == 0 {
		err = failure.NotFound("The ACL no longer exists.")
	}
	return done, err
}

// deleteACLs deletes exactly these ACLs in one request, and returns how many of them it has deleted.
func (c *operation) deleteACLs(acls ...auth.ACL) (int, error) {
	deleted, err := c.Cluster.manager().DeleteACLs(c, acls)
	for _, a := range deleted {
		c.logChange(history.Event{Sentence: "ACL removed: " + describeACL(a) + "."})
	}
	return len(deleted), err
}

// aclChange validates an ACL and builds the response for adding or removing it. verb is create or delete.
func (c *call) aclChange(verb string, in view.ACL) (auth.ACL, jsontype.Done, error) {
	a, err := parseACL(in)
	if err != nil {
		return a, jsontype.Done{}, err
	}
	done := jsontype.Done{
		DryRun: c.dryRun, Command: c.k.aclCommand(verb, a).String(),
		Message: "The ACL was " + map[string]string{"create": "added", "delete": "removed"}[verb] + ".",
	}
	if c.dryRun {
		done.Message = describeACL(a) + "."
	}
	return a, done, nil
}

// describeACL returns a human-readable description of an ACL.
func describeACL(a auth.ACL) string {
	does := "may"
	if a.Permission == auth.Deny {
		does = "may not"
	}
	from := ""
	if a.Host != auth.Wildcard {
		from = " from " + a.Host
	}
	return fmt.Sprintf("%s%s %s %s %s", a.Principal, from, does, a.Operation, describeResource(a.ResourceType, a.ResourceName, a.PatternType))
}

func describeResource(kind auth.ResourceType, name string, pattern auth.PatternType) string {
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
