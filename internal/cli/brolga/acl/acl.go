package acl

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"net/netip"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brolga-io/brolga/internal/base/wording"
	"github.com/brolga-io/brolga/internal/cli/adminclient"
	"github.com/brolga-io/brolga/internal/cli/native"
	"github.com/brolga-io/brolga/internal/cli/native/action"
	"github.com/brolga-io/brolga/internal/cli/native/flagtype"
	"github.com/brolga-io/brolga/internal/cli/process"
	"github.com/brolga-io/brolga/internal/client/manage"
	"github.com/brolga-io/brolga/internal/model/auth"
)

// Command returns brolga acl.
func Command(env *process.Env) *cobra.Command {
	return native.Family("acl", "List, create and delete access rules", aclList(env), aclCreate(env), aclDelete(env))
}

// aclResourceFlags are the flags that name resources.
var aclResourceFlags = []struct {
	flag     string
	resource manage.ACLResource
	noun     string
}{
	{"topic", "TOPIC", "topic"},
	{"group", "GROUP", "group"},
	{"transactional-id", "TRANSACTIONAL_ID", "transactional ID"},
	{"delegation-token", "DELEGATION_TOKEN", "delegation token"},
	{"token-owner", "USER", "principal that owns delegation tokens"},
}

// aclFlags describes ACLs to create, or selects existing ones.
type aclFlags struct {
	principal, host                             string
	names                                       map[manage.ACLResource][]string
	operations                                  []manage.ACLOperation
	cluster, prefixed, deny, producer, consumer bool
}

// register adds the flags that list, create and delete share.
func (f *aclFlags) register(env *process.Env, cmd *cobra.Command) {
	flags := cmd.Flags()
	flags.Var(&flagtype.ParsedFlag{Parse: f.setPrincipal}, "principal", "user `name`, or a principal such as User:alice or Role:billing")

	f.names = map[manage.ACLResource][]string{}
	for _, r := range aclResourceFlags {
		flags.Var(&flagtype.ParsedFlag{Parse: func(name string) error {
			names := []string{name}
			if r.flag == "topic" { // other names may contain commas
				names = strings.Split(name, ",")
			}
			f.names[r.resource] = append(f.names[r.resource], names...)
			return nil
		}}, r.flag, "`name` of a "+r.noun+", or * for the wildcard; can be repeated")
	}

	flags.BoolVar(&f.cluster, "cluster", false, "the cluster itself")
	flags.Var(&flagtype.ParsedFlag{Parse: f.addOperations}, "operation", "comma-separated `operations`, such as read,describe")
	flags.StringVar(&f.host, "host", "", "IP `address` of the client")
	flags.BoolVar(&f.deny, "deny", false, "rules that deny access")

	native.CompleteFlag(env, cmd, "principal", native.Users)
	native.CompleteFlag(env, cmd, "topic", native.Topics)
	native.CompleteFlag(env, cmd, "group", native.Groups)
	operations := strings.ToLower(strings.Join(manage.ACLOperation("").Values(), " "))
	native.CompleteFlag(env, cmd, "operation", native.OneOf(strings.Fields(operations)...))
}

// registerForChange adds the flags of create and delete.
func (f *aclFlags) registerForChange(env *process.Env, cmd *cobra.Command) {
	f.register(env, cmd)
	cmd.Flags().BoolVar(&f.prefixed, "prefixed", false, "the names are prefixes")
	cmd.Flags().BoolVar(&f.producer, "producer", false, "what a producer needs: write, describe and create on the topics")
	cmd.Flags().BoolVar(&f.consumer, "consumer", false, "what a consumer needs: read and describe on the topics, and read on the group")
}

// setPrincipal parses --principal. A name without a type is that of a user.
func (f *aclFlags) setPrincipal(text string) error {
	kind, _, qualified := strings.Cut(text, ":")
	switch {
	case f.principal != "":
		return errors.New("only one principal can be given")
	case !qualified:
		text = "User:" + text
	case kind != "User" && strings.EqualFold(kind, "User"):
		return errors.New("the type is case-sensitive: write User")
	}
	f.principal = text
	return nil
}

func (f *aclFlags) addOperations(list string) error {
	for text := range strings.SplitSeq(list, ",") {
		operation, err := flagtype.Choose(text, manage.ACLOperation("").Values())
		if err != nil {
			return err
		}
		f.operations = append(f.operations, manage.ACLOperation(operation))
	}
	return nil
}

func (f *aclFlags) pattern() manage.ACLPattern {
	if f.prefixed {
		return manage.PatternPrefixed
	}
	return manage.PatternLiteral
}

func (f *aclFlags) permission() manage.ACLPermission {
	if f.deny {
		return manage.PermissionDeny
	}
	return manage.PermissionAllow
}

func (f *aclFlags) isPreset() bool { return f.producer || f.consumer }

// checkPreset returns a usage error if --producer or --consumer lacks a flag that it needs, or has one that it excludes.
func (f *aclFlags) checkPreset(c *native.Call) error {
	switch {
	case !f.isPreset():
		return nil
	case len(f.names["GROUP"]) > 1 || len(f.names["TRANSACTIONAL_ID"]) > 1:
		return native.Usagef("--producer and --consumer take at most one --group and one --transactional-id")
	case f.consumer && len(f.names["GROUP"]) == 0:
		return native.Usagef("--consumer requires --group")
	}

	preset := action.Given(c, "producer", "consumer")[0]
	return cmp.Or(action.AtLeastOne("principal")(c), action.AtLeastOne("topic")(c),
		action.Excludes(preset, "operation", "deny", "cluster", "delegation-token", "token-owner")(c))
}

// described returns the ACLs of the preset, or else one for each resource and operation.
func (f *aclFlags) described(c action.Call) (acls []manage.ACL, _ error) {
	if f.isPreset() {
		return c.Cluster.PresetACLs(manage.ACLPreset{
			Producer: f.producer, Consumer: f.consumer, Principal: f.principal, Host: f.host, Pattern: f.pattern(),
			Topics: f.names["TOPIC"], Group: cmp.Or(f.names["GROUP"]...), TransactionalID: cmp.Or(f.names["TRANSACTIONAL_ID"]...),
		})
	}

	names := maps.Clone(f.names)
	if f.cluster {
		names["CLUSTER"] = []string{auth.ClusterName}
	}

	for _, resource := range slices.Sorted(maps.Keys(names)) {
		kind, err := kmsg.ParseACLResourceType(string(resource))
		if err != nil {
			return nil, err
		}
		valid := adminclient.ACLOperations(kind)
		for _, operation := range f.operations {
			if !slices.ContainsFunc(valid, func(op auth.Operation) bool { return op.String() == string(operation) }) {
				return nil, native.Usagef("%s has no effect on a resource of type %s, whose operations are %v", operation, resource, valid)
			}
			for _, name := range names[resource] {
				acls = append(acls, manage.ACL{
					Resource: resource, Pattern: f.pattern(), Name: name, Principal: f.principal, Host: f.host, Operation: operation,
					Permission: f.permission(),
				})
			}
		}
	}
	return acls, nil
}

// selects reports whether an ACL has exactly the values of the flags that were given, other than --deny.
func (f *aclFlags) selects(a manage.ACL) bool {
	named := a.Pattern == f.pattern() && slices.Contains(f.names[a.Resource], a.Name)
	onResource := named || (f.cluster && a.Resource == "CLUSTER")
	if !f.cluster && len(f.names) == 0 {
		onResource = !f.prefixed || a.Pattern == manage.PatternPrefixed
	}

	forPrincipal := f.principal == "" || a.Principal == f.principal
	fromHost := f.host == "" || a.Host == f.host
	ofOperation := len(f.operations) == 0 || slices.Contains(f.operations, a.Operation)
	return onResource && forPrincipal && fromHost && ofOperation
}

// impliedBy lists the operations whose ALLOW rules also allow another operation.
var impliedBy = map[manage.ACLOperation][]manage.ACLOperation{
	"DESCRIBE": {"READ", "WRITE", "DELETE", "ALTER"}, "DESCRIBE_CONFIGS": {"ALTER_CONFIGS"},
}

// covers is like selects, but also accepts an ACL whose wildcards or prefix include those values.
func (f *aclFlags) covers(entry manage.ACL) bool {
	// In this copy of the ACL, each field that includes a flag's value is narrowed to that value, so that selects can compare them.
	for _, name := range f.names[entry.Resource] {
		includesName := entry.Name == auth.Wildcard
		if entry.Pattern == manage.PatternPrefixed {
			includesName = strings.HasPrefix(name, entry.Name)
		}
		if includesName {
			entry.Name, entry.Pattern = name, manage.PatternLiteral
		}
	}

	if entry.Principal == "User:"+auth.Wildcard {
		entry.Principal = f.principal
	}

	address, _ := netip.ParseAddr(f.host)
	if entry.Host == auth.Wildcard || auth.ParseHost(entry.Host).Contains(address.Unmap()) {
		entry.Host = f.host
	}

	for _, wanted := range f.operations {
		implied := entry.Permission == manage.PermissionAllow && slices.Contains(impliedBy[wanted], entry.Operation)
		if implied || entry.Operation == "ALL" {
			entry.Operation = wanted
		}
	}

	return f.selects(entry)
}

var aclHeader = []string{"PRINCIPAL", "PERMISSION", "OPERATION", "RESOURCE", "NAME", "PATTERN", "HOST"}

func aclCells(a manage.ACL) []any {
	return []any{a.Principal, a.Permission, a.Operation, a.Resource, a.Name, a.Pattern, a.Host}
}

func aclList(env *process.Env) *cobra.Command {
	var flags aclFlags
	cmd := native.New(env, native.Spec{
		Use: "list", Aliases: []string{"ls"}, Short: "List ACLs", Connect: native.Cluster,
		Long: "List all ACLs, or those that match the flags, including through a prefix or a wildcard. The ACLs of a user's roles " +
			"and groups are listed under those principals.",
		Example: "brolga acl list\nbrolga acl list --topic orders\nbrolga acl list --principal alice --json",
		Run: action.Connected(func(c action.Call, _ []string) error {
			acls, err := c.Cluster.ACLs()
			if err != nil {
				return err
			}
			acls = slices.DeleteFunc(acls, func(a manage.ACL) bool {
				return !flags.covers(a) || (flags.deny && a.Permission != manage.PermissionDeny)
			})

			var rows [][]string
			for _, a := range acls {
				rows = append(rows, action.Row(aclCells(a)...))
			}
			return c.Print(acls, func() { c.List(aclHeader, rows, "No ACLs were found.") })
		}),
	})
	flags.register(env, cmd)
	return cmd
}

type createdACL struct {
	manage.ACL
	Existed bool `json:"existed"`
}

func aclCreate(env *process.Env) *cobra.Command {
	var flags aclFlags
	cmd := native.New(env, native.Spec{
		Use: "create", Short: "Allow or deny access", Connect: native.Cluster, Effect: native.Changes,
		Long: "Create the ACLs that a producer or a consumer needs, or one ACL for each given operation and resource. They allow " +
			"access from all hosts, unless --deny or --host is given. ACLs that already exist are left as they are.",
		Example: "brolga acl create --principal shop --producer --topic orders\n" +
			"brolga acl create --principal billing --consumer --topic orders --group billing\n" +
			"brolga acl create --principal alice --operation read,describe-configs --topic sales. --prefixed",
		Run: action.Connected(func(c action.Call, _ []string) error {
			acls, err := flags.described(c)
			if err != nil {
				return err
			}

			result, err := c.Cluster.CreateACLs(acls)
			if err != nil {
				return err
			}

			change := action.ChangeOf(result.Done, aclHeader...)
			for _, a := range result.ACLs {
				change.Changed = change.Changed || !a.Exists
				change.Add(createdACL{a.ACL, a.Exists}, aclCells(a.ACL)...)
			}
			return c.Report(change)
		},
			action.AtLeastOne("principal"),
			action.AtLeastOne("producer", "consumer", "operation"),
			flags.checkPreset,
			action.AtLeastOne(resourceFlags()...),
		),
	})
	flags.registerForChange(env, cmd)
	return cmd
}

// resourceFlags returns the names of the flags that select a resource.
func resourceFlags() (flags []string) {
	for _, r := range aclResourceFlags {
		flags = append(flags, r.flag)
	}
	return append(flags, "cluster")
}

func aclDelete(env *process.Env) *cobra.Command {
	var flags aclFlags
	var ifExists bool
	cmd := native.New(env, native.Spec{
		Use: "delete", Short: "Delete ACLs", Connect: native.Cluster, Effect: native.Destroys,
		Long: "Delete the ACLs that have exactly the given values. Flags that are left out match everything, except that rules " +
			"that deny access are deleted only with --deny. Without --host, the rules for all hosts are deleted.",
		Example: "brolga acl delete --principal shop --producer --topic orders\n\n# Everything that a user has been allowed\n" +
			"brolga acl delete --principal alice --dry-run",
		Run: action.Connected(func(c action.Call, _ []string) error { return deleteACLs(c, &flags, ifExists) },
			action.AtLeastOne(append(resourceFlags(), "principal")...), flags.checkPreset),
	})
	flags.registerForChange(env, cmd)
	cmd.Flags().BoolVar(&ifExists, "if-exists", false, "succeed if no ACL matches")
	return cmd
}

func deleteACLs(c action.Call, flags *aclFlags, ifExists bool) error {
	acls, err := c.Cluster.ACLs()
	if err != nil {
		return err
	}
	acls = slices.DeleteFunc(acls, func(a manage.ACL) bool { return !flags.selects(a) || a.Permission != flags.permission() })

	if flags.isPreset() {
		preset, err := flags.described(c)
		if err != nil {
			return err
		}
		acls = slices.DeleteFunc(acls, func(a manage.ACL) bool {
			a.Host = preset[0].Host // selects has checked the host
			return !slices.Contains(preset, a)
		})
	}

	switch {
	case len(acls) == 0 && ifExists:
		return c.Report(&action.Change{Message: "There is nothing to delete."})
	case len(acls) == 0:
		return errors.New("no ACL matches. Rules for a prefix need --prefixed, and rules that deny access need --deny")
	}

	return c.Execute("Delete "+wording.Count(len(acls), "ACL")+"?", func(dryRun bool) (*action.Change, error) {
		deleted, err := c.Cluster.DeleteACLs(acls)
		if err != nil && deleted > 0 {
			err = fmt.Errorf("only %d of %d ACLs were deleted: %w", deleted, len(acls), err)
		}

		message := wording.Count(deleted, "ACL") + action.Tense(dryRun, " will be deleted.", " deleted.")
		change := &action.Change{Message: message, Changed: deleted > 0, Header: aclHeader, Warnings: manage.ACLDeletionRisks(acls)}
		for _, a := range acls {
			change.Add(a, aclCells(a)...)
		}
		return change, err
	})
}
