package acls

import (
	"bufio"
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brolga-io/brolga/internal/base/textfile"
	"github.com/brolga-io/brolga/internal/cli/adminclient"
	"github.com/brolga-io/brolga/internal/cli/connection"
	"github.com/brolga-io/brolga/internal/cli/java"
	"github.com/brolga-io/brolga/internal/cli/joptsimple"
	"github.com/brolga-io/brolga/internal/cli/process"
)

// Run runs kafka-acls, which adds, lists and removes access control entries.
func Run(env *process.Env, args []string) int {
	opts := newACLOptions()
	if err := opts.parse(env, args); err != nil {
		return opts.parser.Stop(env, err)
	}

	err := opts.run(env)
	var usageErr *joptsimple.UsageError
	switch {
	case err == nil:
		return 0
	case errors.As(err, &usageErr):
		return opts.parser.Stop(env, err)
	}

	env.Outln("Error while executing ACL command: " + err.Error())
	env.Outln(java.ExceptionLine(err) + "\n")
	return 1
}

func (o *aclOptions) run(env *process.Env) error {
	props, err := connection.LoadPropsOption(o.set, o.commandConfig)
	if err != nil {
		return err
	}

	tool := &aclTool{aclOptions: o, env: env}
	if err := tool.open(props); err != nil {
		return err
	}
	defer tool.close()

	switch {
	case o.set.Has(o.add):
		return tool.addRules()
	case o.set.Has(o.remove):
		return tool.removeRules()
	}
	return tool.listRules()
}

// aclTool holds the state of one invocation of kafka-acls.
type aclTool struct {
	*aclOptions
	env    *process.Env
	admin  *adminclient.Client      // connected to the brokers or to the active controller
	quorum *adminclient.Controllers // set with --bootstrap-controller
	// replies reads replies to prompts from standard input. It is created on first use.
	replies *bufio.Scanner
}

// open connects to the brokers or, with --bootstrap-controller, to the active controller. If it fails, there is nothing to close.
func (t *aclTool) open(props connection.Props) error {
	if t.set.Has(t.bootstrap) {
		address, err := t.set.Value(t.bootstrap)
		if err == nil {
			t.admin, err = adminclient.New(t.env, props, address)
		}
		return err
	}

	address, err := t.set.Value(t.controller)
	if err != nil {
		return err
	}
	if t.quorum, err = adminclient.OpenControllers(t.env, props, address); err != nil {
		return err
	}
	if t.admin, err = t.quorum.Active(); err != nil {
		t.quorum.Close()
	}
	return err
}

func (t *aclTool) close() {
	if t.quorum != nil {
		t.quorum.Close()
		return
	}
	t.admin.Close()
}

func (t *aclTool) addRules() error {
	pattern, err := t.givenPatternType()
	if err != nil {
		return err
	}
	if pattern != kmsg.ACLResourcePatternTypeLiteral && pattern != kmsg.ACLResourcePatternTypePrefixed {
		return joptsimple.Usage("A '--resource-pattern-type' value of '%s' is not valid when adding acls.", pattern)
	}

	rules, err := t.rules()
	if err != nil {
		return err
	}
	if slices.ContainsFunc(rules, func(r aclRules) bool { return len(r.entries) == 0 }) {
		return joptsimple.Usage("You must specify one of: --allow-principal, --deny-principal when trying to add ACLs.")
	}

	for _, r := range rules {
		if err := t.addTo(r); err != nil {
			return err
		}
	}
	return nil
}

// addTo creates those entries of a resource that do not exist yet, and prints a message for the others.
func (t *aclTool) addTo(rules aclRules) error {
	existing, err := t.describe(&rules.aclPattern)
	if err != nil {
		return err
	}

	var missing []aclEntry
	for _, e := range rules.entries {
		hasEntry := func(old aclRules) bool { return old.aclPattern == rules.aclPattern && slices.Contains(old.entries, e) }
		if slices.ContainsFunc(existing, hasEntry) {
			t.env.Outf("Acl (pattern=%s, entry=%s) already exists.\n", rules.aclPattern, e)
			continue
		}
		missing = append(missing, e)
	}
	if len(missing) == 0 {
		return nil
	}

	t.env.Outf("Adding ACLs for resource `%s`: \n %s\n\n", t.env.Cell(rules.aclPattern.String()), t.joinACLs(missing))
	req := kmsg.NewPtrCreateACLsRequest()
	for _, e := range missing {
		creation := kmsg.NewCreateACLsRequestCreation()
		creation.ResourceType, creation.ResourceName, creation.ResourcePatternType = rules.resourceType, rules.name, rules.patternType
		creation.Principal = e.principal
		creation.Host = e.host
		creation.Operation = kmsg.ACLOperation(e.operation)
		creation.PermissionType = e.permission
		req.Creations = append(req.Creations, creation)
	}

	resp, err := adminclient.Call[*kmsg.CreateACLsResponse](t.admin, "createAcls", req)
	if err != nil {
		return java.ExecutionFailed(err)
	}
	for _, result := range resp.Results {
		if err := java.BrokerError(result.ErrorCode, result.ErrorMessage); err != nil {
			return java.ExecutionFailed(err)
		}
	}
	return nil
}

func (t *aclTool) removeRules() error {
	rules, err := t.rules()
	if err != nil {
		return err
	}

	for _, r := range rules {
		question := fmt.Sprintf("Are you sure you want to delete all ACLs for resource filter `%s`? (y/n)", r.aclPattern)
		if len(r.entries) > 0 {
			question = fmt.Sprintf("Are you sure you want to remove ACLs: \n %s\n from resource filter `%s`? (y/n)",
				t.joinACLs(r.entries), t.env.Cell(r.aclPattern.String()))
		}
		if !t.confirmed(question) {
			continue
		}

		if err := t.removeFrom(r); err != nil {
			return err
		}
	}
	return nil
}

// confirmed prompts the user for confirmation. With --force, it returns true without prompting.
func (t *aclTool) confirmed(question string) bool {
	if t.set.Has(t.force) {
		return true
	}
	t.env.Outln(question)
	if t.replies == nil {
		t.replies = bufio.NewScanner(t.env.Stdin)
	}
	if !t.replies.Scan() {
		return false
	}

	// Given an open pipe, textfile would wait for a third byte after "y\n", so it gets one line.
	reply, _ := io.ReadAll(textfile.NewReader(bytes.NewReader(t.replies.Bytes()))) // reading from memory cannot fail
	return strings.EqualFold(strings.TrimSuffix(string(reply), "\r"), "y")
}

// removeFrom deletes the given entries from the resources that match the pattern. Without entries, it deletes all their ACLs.
func (t *aclTool) removeFrom(rules aclRules) error {
	req := kmsg.NewPtrDeleteACLsRequest()
	addFilter := func() *kmsg.DeleteACLsRequestFilter {
		f := kmsg.NewDeleteACLsRequestFilter()
		f.ResourceType, f.ResourceName, f.ResourcePatternType = rules.resourceType, &rules.name, rules.patternType
		f.Operation, f.PermissionType = kmsg.ACLOperationAny, kmsg.ACLPermissionTypeAny
		req.Filters = append(req.Filters, f)
		return &req.Filters[len(req.Filters)-1]
	}
	for _, e := range rules.entries {
		f := addFilter()
		f.Principal = &e.principal
		f.Host = &e.host
		f.Operation = kmsg.ACLOperation(e.operation)
		f.PermissionType = e.permission
	}
	if len(rules.entries) == 0 {
		addFilter() // left unchanged, it matches any principal, host, operation and permission
	}

	resp, err := adminclient.Call[*kmsg.DeleteACLsResponse](t.admin, "deleteAcls", req)
	if err != nil {
		return java.ExecutionFailed(err)
	}
	for _, result := range resp.Results {
		if err := java.BrokerError(result.ErrorCode, result.ErrorMessage); err != nil {
			return java.ExecutionFailed(err)
		}
	}
	return nil
}

func (t *aclTool) listRules() error {
	patterns, err := t.patterns(false)
	if err != nil {
		return err
	}
	principals, err := t.principals(t.principal)
	if err != nil {
		return err
	}

	var all []aclRules
	if len(patterns) == 0 {
		all, err = t.describe(nil)
	}
	// The results of two patterns can overlap, so each resource is added only once.
	for i := range patterns {
		matching, describeErr := t.describe(&patterns[i])
		err = cmp.Or(err, describeErr)
		for _, r := range matching {
			if !slices.ContainsFunc(all, func(old aclRules) bool { return old.aclPattern == r.aclPattern }) {
				all = append(all, r)
			}
		}
	}
	if err != nil {
		return err
	}

	if len(principals) == 0 {
		t.print(all)
		return nil
	}
	for _, p := range principals {
		t.env.Outln("ACLs for principal `" + p + "`")
		t.print(ofPrincipal(all, p))
	}
	return nil
}

// ofPrincipal returns a copy of the rules without the entries of other principals.
func ofPrincipal(all []aclRules, principal string) []aclRules {
	own := slices.Clone(all)
	for i, r := range all {
		own[i].entries = slices.DeleteFunc(slices.Clone(r.entries), func(e aclEntry) bool { return e.principal != principal })
	}
	return own
}

// print lists the entries of each resource that has any.
func (t *aclTool) print(all []aclRules) {
	for _, r := range all {
		if len(r.entries) > 0 {
			t.env.Outf("Current ACLs for resource `%s`:\n%s\n\n", t.env.Cell(r.aclPattern.String()), t.joinACLs(r.entries))
		}
	}
}

// describe returns the ACLs that match a pattern, or all ACLs if pattern is nil.
func (t *aclTool) describe(pattern *aclPattern) ([]aclRules, error) {
	req := kmsg.NewPtrDescribeACLsRequest()
	req.ResourceType, req.ResourcePatternType = kmsg.ACLResourceTypeAny, kmsg.ACLResourcePatternTypeAny
	req.Operation, req.PermissionType = kmsg.ACLOperationAny, kmsg.ACLPermissionTypeAny
	if pattern != nil {
		req.ResourceType, req.ResourceName, req.ResourcePatternType = pattern.resourceType, &pattern.name, pattern.patternType
	}

	resp, err := adminclient.Call[*kmsg.DescribeACLsResponse](t.admin, "describeAcls", req)
	if err == nil {
		err = java.BrokerError(resp.ErrorCode, resp.ErrorMessage)
	}
	if err != nil {
		return nil, java.ExecutionFailed(err)
	}

	all := make([]aclRules, 0, len(resp.Resources))
	for _, r := range resp.Resources {
		rules := aclRules{aclPattern: aclPattern{r.ResourceType, r.ResourceName, r.ResourcePatternType}}
		for _, a := range r.ACLs {
			rules.entries = append(rules.entries, aclEntry{
				principal: a.Principal, host: a.Host, operation: aclOperation(a.Operation), permission: a.PermissionType,
			})
		}
		slices.SortFunc(rules.entries, compareACLs)
		all = append(all, rules)
	}

	slices.SortFunc(all, func(a, b aclRules) int {
		return cmp.Or(cmp.Compare(a.resourceType, b.resourceType), strings.Compare(a.name, b.name), cmp.Compare(a.patternType, b.patternType))
	})
	return all, nil
}
