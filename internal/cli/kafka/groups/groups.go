package groups

import (
	"cmp"
	"errors"
	"fmt"
	"regexp/syntax"
	"slices"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brolga-io/brolga/internal/cli/adminclient"
	"github.com/brolga-io/brolga/internal/cli/connection"
	"github.com/brolga-io/brolga/internal/cli/java"
	"github.com/brolga-io/brolga/internal/cli/joptsimple"
	"github.com/brolga-io/brolga/internal/cli/process"
)

// RunConsumerGroups runs kafka-consumer-groups. Like Kafka's tool, it exits with 0 even if the
// cluster rejected the request.
func RunConsumerGroups(env *process.Env, args []string) int {
	opts := newGroupsOptions()
	if err := opts.parse(env, args); err != nil {
		return opts.parser.Stop(env, err)
	}
	if opts.set.Has(opts.validateRegex) {
		return validateRegex(env, opts)
	}

	err := runGroups(env, opts)
	var usage *joptsimple.UsageError
	var exit *process.ExitError
	switch {
	case err == nil:
		return 0
	case errors.As(err, &usage) || errors.As(err, &exit):
		return opts.parser.Stop(env, err)
	case java.ExceptionClass(err) == "java.lang.IllegalArgumentException":
		return opts.parser.Stop(env, joptsimple.Usage("%s", err.Error()))
	}

	printGroupsError(env, "Executing consumer group command failed due to "+err.Error())
	env.Errln(java.ExceptionLine(err))
	return 0
}

func printGroupsError(env *process.Env, text string) { env.Outf("\nError: %s\n", env.Cell(text)) }

// validateRegex implements --validate-regex. It exits with 0 for an invalid expression too.
func validateRegex(env *process.Env, opts *groupsOptions) int {
	pattern, err := opts.set.Value(opts.validateRegex)
	if err != nil {
		return opts.parser.Stop(env, joptsimple.Usage("%s", err.Error()))
	}

	_, err = syntax.Parse(pattern, syntax.Perl)
	var syntaxErr *syntax.Error
	if errors.As(err, &syntaxErr) {
		env.Outf("The regular expression `%s` is invalid: %s.\n", pattern, syntaxErr.Code)
		return 0
	}
	env.Outf("The regular expression `%s` is valid.\n", pattern)
	return 0
}

// groupsTool holds the state of one invocation of kafka-consumer-groups.
type groupsTool struct {
	*adminclient.Client
	*groupsOptions
}

func runGroups(env *process.Env, opts *groupsOptions) error {
	tool, err := openGroups(env, opts)
	if err != nil {
		return err
	}
	defer tool.Close()

	switch {
	case opts.set.Has(opts.list):
		return tool.listGroups()
	case opts.set.Has(opts.describe):
		return tool.describeGroups()
	case opts.set.Has(opts.delete):
		return tool.deleteGroups()
	case opts.set.Has(opts.reset):
		return tool.resetOffsets()
	default:
		return tool.deleteGroupOffsets()
	}
}

func openGroups(env *process.Env, opts *groupsOptions) (*groupsTool, error) {
	props, err := connection.LoadPropsOption(opts.set, opts.commandConfig)
	if err != nil {
		return nil, err
	}

	bootstrap, err := opts.set.Value(opts.bootstrap)
	if err != nil {
		return nil, err
	}
	admin, err := adminclient.New(env, props, bootstrap)
	if err != nil {
		return nil, err
	}

	ms, err := opts.set.Number(opts.timeoutMs)
	if err != nil {
		admin.Close()
		return nil, err
	}
	admin.Timeout = time.Duration(ms) * time.Millisecond
	return &groupsTool{admin, opts}, nil
}

// chosenGroups returns the groups given with --group, or all groups.
func (t *groupsTool) chosenGroups() ([]string, error) {
	if t.set.Has(t.allGroups) {
		return t.groupIDs()
	}
	return t.set.All(t.group), nil
}

// deleteGroups implements --delete. A group that cannot be deleted is reported in the output, not as an error.
func (t *groupsTool) deleteGroups() error {
	groups, err := t.chosenGroups()
	if err != nil {
		return err
	}

	var deleted, failed []string
	for i, g := range groups {
		if slices.Contains(groups[:i], g) {
			continue
		}
		if err := deleteGroup(t.Client, g); err != nil {
			failed = append(failed, fmt.Sprintf("* Group '%s' could not be deleted due to: %s", g, java.ExceptionLine(err)))
		} else {
			deleted = append(deleted, "'"+g+"'")
		}
	}

	if len(failed) == 0 {
		t.Env.Outln("Deletion of requested consumer groups (" + strings.Join(deleted, ", ") + ") was successful.")
		return nil
	}

	printGroupsError(t.Env, "Deletion of some consumer groups failed:")
	for _, line := range failed {
		t.Env.Outln(line)
	}
	if len(deleted) > 0 {
		t.Env.Outln("\nThese consumer groups were deleted successfully: " + strings.Join(deleted, ", "))
	}
	return nil
}

// deleteGroup deletes one group. Deleting groups one by one keeps an unreachable coordinator from hiding the results of
// the others.
func deleteGroup(a *adminclient.Client, group string) error {
	req := kmsg.NewPtrDeleteGroupsRequest()
	req.Groups = []string{group}

	var rejected error
	call := a.CoordinatorCall("deleteConsumerGroups")
	err := adminclient.CallEach(a, call, req, func(_ kgo.BrokerMetadata, resp *kmsg.DeleteGroupsResponse) {
		for _, r := range resp.Groups {
			rejected = java.BrokerError(r.ErrorCode, nil)
		}
	})
	return cmp.Or(err, rejected)
}
