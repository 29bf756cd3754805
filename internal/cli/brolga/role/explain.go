package role

import (
	"errors"
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"github.com/brolga-io/brolga/internal/cli/native"
	"github.com/brolga-io/brolga/internal/model/adminapi"
	"github.com/brolga-io/brolga/internal/model/auth"
)

// resourceOptions are the options that select a resource, as in kafka-acls.
var resourceOptions = []struct {
	name, about string
	kind        auth.ResourceType
}{
	{"topic", "`name` of a topic", auth.Topic},
	{"group", "`name` of a consumer group", auth.Group},
	{"transactional-id", "a transactional `ID`", auth.TransactionalID},
	{"delegation-token", "`ID` of a delegation token", auth.DelegationToken},
	{"user-principal", "`principal` whose tokens are created or described", auth.UserResource},
}

func (t *tool) explainCommand() *cobra.Command {
	// The other resource flags replace the cluster.
	query := adminapi.AccessQuery{ResourceType: int8(auth.Cluster), ResourceName: auth.ClusterName}
	cmd := t.command(func(args []string) error { return t.explain(query, args) }, native.Spec{
		Use: "explain [USER] --operation OPERATION --topic NAME", Short: "Explain why a user may or may not perform an operation",
		Long: `Asks a broker whether a user may perform an operation, and why. The cluster does not store a user's
groups, so name them with --member-of. Without USER, it explains your own access, with your groups
and address. The exit code is 0 if the operation is allowed, and 3 if it is denied.`,
		Example: "brolga role explain alice --operation Read --topic orders",
		Args:    cobra.MaximumNArgs(1), Complete: []native.Names{native.Users},
	})

	flags := cmd.Flags()
	flags.Func("operation", "the `operation`, such as Read, Write or DescribeConfigs", func(name string) error {
		for op := auth.Read; op <= auth.TwoPhaseCommit; op++ {
			if strings.EqualFold(strings.ReplaceAll(op.String(), "_", ""), strings.ReplaceAll(name, "_", "")) {
				query.Operation = int8(op)
				return nil
			}
		}
		return errors.New("expected a single operation, such as Read")
	})

	resources := []string{"cluster"}
	for _, o := range resourceOptions {
		resources = append(resources, o.name)
		flags.Func(o.name, o.about, func(name string) error {
			query.ResourceType, query.ResourceName = int8(o.kind), name
			return nil
		})
	}
	flags.Bool("cluster", false, "the cluster itself")

	flags.Func("member-of", "a `group` in the user's token; repeat the option for several", func(name string) error {
		query.Groups = append(query.Groups, strings.TrimPrefix(name, auth.GroupType+":"))
		return nil
	})
	flags.StringVar(&query.Host, "host", "", "IP `address` of the client (default: only the ACLs for all hosts apply)")

	native.CompleteFlag(t.env, cmd, "topic", native.Topics)
	native.CompleteFlag(t.env, cmd, "group", native.Groups)
	cmd.MarkFlagsOneRequired("operation")
	cmd.MarkFlagsOneRequired(resources...)
	cmd.MarkFlagsMutuallyExclusive(resources...)
	return cmd
}

func (t *tool) explain(query adminapi.AccessQuery, args []string) error {
	if len(args) > 0 {
		query.Principal = args[0]
		if !auth.IsGroupOrRole(query.Principal) {
			query.Principal = auth.User(strings.TrimPrefix(query.Principal, auth.UserType+":")).String()
		}
	}

	explanation, err := call[adminapi.Explanation](t, adminapi.ExplainOperation, query)
	if err != nil {
		return err
	}

	if t.cli.JSON {
		err = t.cli.Result(explanation)
	} else {
		t.printExplanation(&query, explanation)
	}
	if err == nil && !explanation.Allowed {
		return native.Exit(native.ExitDenied)
	}
	return err
}

func (t *tool) printExplanation(query *adminapi.AccessQuery, explanation *adminapi.Explanation) {
	verdict := "denied"
	if explanation.Allowed {
		verdict = "allowed"
	}
	t.env.Outf("%s is %s %s on %s %s.\n", explanation.Principal, verdict,
		auth.Operation(query.Operation), auth.ResourceType(query.ResourceType), query.ResourceName)
	t.env.Outf("Reason: %s\n", explanation.Reason)
	if explanation.Rule != nil {
		t.env.Outf("ACL:    %s\n", aclText(explanation.Rule))
	}
	t.env.Outf("Groups: %s\nRoles:  %s\n", nameList(explanation.Groups), nameList(explanation.Roles))

	if len(explanation.Conditional) > 0 {
		t.env.Outln("With other groups (--member-of) or from another address (--host), these ACLs can change the result:")
	}
	for _, acl := range explanation.Conditional {
		t.env.Outln("  " + aclText(&acl))
	}
}

func aclText(a *adminapi.ACL) string {
	permission, name, from := "ALLOW", a.ResourceName, ""
	if auth.Permission(a.Permission) == auth.Deny {
		permission = "DENY"
	}
	if auth.PatternType(a.PatternType) == auth.Prefixed {
		name = "prefix " + name
	}
	if a.Host != auth.Wildcard {
		from = " from " + a.Host
	}

	resource := auth.ResourceType(a.ResourceType)
	return fmt.Sprintf("%s %s on %s %s for %s%s", permission, auth.Operation(a.Operation), resource, name, a.Principal, from)
}
