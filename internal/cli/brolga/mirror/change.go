package mirror

import (
	"context"
	"errors"
	"fmt"
	"net"
	"slices"
	"strings"
	"time"

	"github.com/brolga-io/brolga/internal/base/sched"
	"github.com/brolga-io/brolga/internal/base/wording"
	"github.com/brolga-io/brolga/internal/cli/adminclient"
	"github.com/brolga-io/brolga/internal/cli/native"
	"github.com/brolga-io/brolga/internal/client/failure"
	"github.com/brolga-io/brolga/internal/model/adminapi"
	"github.com/brolga-io/brolga/internal/model/config"
	"github.com/brolga-io/brolga/internal/model/wire"
)

const failoverRisks = "A failover loses uncopied records, can repeat processing, and can commit a transaction in only some partitions."

// change runs an operation, and repeats it if its broker fails or is replaced.
func (t *tool) change(operation string, arguments any) (*adminapi.MirrorResult, error) {
	conn := t.destination.conn
	ctx, cancel := context.WithTimeout(context.Background(), 2*t.timeout+conn.Timeout)
	defer cancel()
	for {
		result, err := adminapi.ChangeMirror(ctx, conn.Client.Client, operation, arguments)
		if err == nil {
			return result, nil
		}
		retriable := errors.Is(err, wire.NotCoordinator) || failure.BrokerLost(err) || errors.As(err, new(net.Error))
		if !retriable {
			return result, err
		}
		if sched.Sleep(ctx, 250*time.Millisecond) != nil {
			return nil, fmt.Errorf("No broker has confirmed the change: %w\nCheck brolga mirror status, or run the command again.", err)
		}
	}
}

// timeoutMs is never 0, which would select the default.
func (t *tool) timeoutMs() int64 { return max(1, t.timeout.Milliseconds()) }

// selection returns the arguments of an operation on the topics of a mirror that --topics selects.
func (t *tool) selection(name string) adminapi.MirrorChange {
	return adminapi.MirrorChange{Name: name, Topics: t.topics, DryRun: t.cli.DryRun, TimeoutMs: t.timeoutMs()}
}

// printResult prints the result of a change. did and do are the forms of its verb, as in "Paused" and "pause".
func (t *tool) printResult(result *adminapi.MirrorResult, did, do, object string) error {
	if t.cli.JSON {
		if err := t.cli.Result(result); err != nil || result.Done {
			return err
		}
		return native.Exit(native.ExitFailure)
	}

	t.printLines(describeEach("Warning: ", result.Warnings))
	for _, o := range result.Offsets {
		t.env.Outf("%s-%d: offset %d\n", o.Topic, o.Partition, o.Offset)
	}

	switch {
	case !result.Done:
		outcome := "Nothing was changed. Run the command again once the obstacles are gone."
		if result.Partial {
			outcome = "The change has begun. Remove the obstacles and run the command again."
		}
		return errors.Join(fmt.Errorf("Cannot %s %s:", do, object), native.ErrorOf(describeEach("  ", result.Obstacles)...), errors.New(outcome))
	case t.cli.DryRun:
		t.env.Outf("Would %s %s. %s\n", do, object, dryRunText)
	default:
		t.env.Outf("%s %s.\n", did, object)
	}
	return nil
}

func (t *tool) printLines(lines []string) {
	for _, line := range lines {
		t.env.Outln(line)
	}
}

// listTopics returns a phrase such as "2 topics (a, b)".
func listTopics(names []string) string {
	count := wording.Count(len(names), "topic")
	if len(names) == 0 {
		return count
	}
	return fmt.Sprintf("%s (%s)", count, listNames(names))
}

// listNames joins the first names, and counts the rest.
func listNames(names []string) string { return wording.List(names, 20) }

// scope names what a change applies to.
func scope(name string, r *adminapi.MirrorResult) string {
	if len(r.Topics) == 0 {
		return "mirror " + name
	}
	return listTopics(r.Topics) + " of mirror " + name
}

// operationRunner returns a command that only runs an operation on the selected topics.
func (t *tool) operationRunner(operation, did, do string) func(args []string) error {
	return func(args []string) error {
		r, err := t.change(operation, t.selection(args[0]))
		if err != nil {
			return err
		}
		return t.printResult(r, did, do, scope(args[0], r))
	}
}

func (t *tool) create(args []string) error {
	for _, list := range []*[]string{&t.settings.Topics, &t.settings.Groups} {
		if *list == nil {
			*list = []string{".*"}
		}
	}
	result, err := t.define(adminapi.MirrorCreateOperation, args[0])
	if err != nil {
		return err
	}

	object := "mirror " + args[0]
	if result.Done {
		object += fmt.Sprintf(" for %s of cluster %s", listTopics(result.Topics), result.SourceClusterID)
	}
	return t.printResult(result, "Created", "create", object)
}

func (t *tool) update(args []string) error {
	s := t.settings
	lists := slices.Concat(s.Topics, s.ExcludeTopics, s.Groups, s.ExcludeGroups, t.configs)
	if len(lists) == 0 && t.throttle == "" && s.ReplicationFactor == nil {
		return native.Usagef("Specify a setting to change, for example --throttle 50MiB.")
	}

	r, err := t.define(adminapi.MirrorUpdateOperation, args[0])
	if err != nil {
		return err
	}
	return t.printResult(r, "Updated", "update", "mirror "+args[0])
}

// define creates or updates a mirror, once the operator has seen and accepted who could read the copies.
func (t *tool) define(operation, name string) (*adminapi.MirrorResult, error) {
	if err := t.parseSettings(); err != nil {
		return nil, err
	}

	arguments := adminapi.DefineMirror{Name: name, Settings: t.settings, Reverse: t.reverse, DryRun: t.cli.DryRun, TimeoutMs: t.timeoutMs()}
	result, err := t.change(operation, arguments)
	if err != nil || len(result.Confirm) == 0 {
		return result, err
	}

	for _, reason := range result.Confirm {
		t.env.Errln("Warning: " + reason)
	}
	if !t.cli.DryRun {
		if proceed, err := t.cli.Confirm("Copy the topics anyway?"); !proceed {
			return nil, err
		}
	}

	arguments.Confirmed = true
	return t.change(operation, arguments)
}

// parseSettings completes t.settings. Options that were not given stay nil.
func (t *tool) parseSettings() error {
	parsed := &t.settings
	for _, list := range []*[]string{&parsed.Topics, &parsed.ExcludeTopics, &parsed.Groups, &parsed.ExcludeGroups} {
		*list = slices.DeleteFunc(config.SplitPatterns(*list...), func(value string) bool { return value == "" })
	}

	if t.configs != nil {
		parsed.Configs = map[string]string{} // an empty --config adds no pair, but leaves the map non-nil
	}
	for _, pair := range without(t.configs, []string{""}) {
		key, value, ok := strings.Cut(pair, "=")
		if !ok {
			return native.Usagef("Invalid --config %q: use key=value.", pair)
		}
		parsed.Configs[key] = value
	}

	switch t.throttle {
	case "":
	case "none":
		parsed.Throttle = new(int64)
	default:
		rate, err := adminclient.ParseRate(t.throttle)
		if err != nil {
			return native.Usagef("%w For no limit, use none.", err)
		}
		parsed.Throttle = &rate
	}
	return nil
}

func (t *tool) syncGroup(args []string) error {
	r, err := t.slowChange(args[0], adminapi.MirrorSyncGroupOperation,
		adminapi.SyncMirrorGroup{Name: args[0], Group: args[1], DryRun: t.cli.DryRun, TimeoutMs: t.timeoutMs()})
	if err != nil {
		return err
	}
	return t.printResult(r, "Stored", "store", "the final offsets of group "+args[1])
}

// slowChange is like change, but says why the command is silent if it takes longer than an unobstructed promotion.
func (t *tool) slowChange(name, operation string, arguments any) (*adminapi.MirrorResult, error) {
	notice := time.AfterFunc(8*time.Second, func() {
		t.env.Errf("Waiting for up to %s. To see for what, run brolga mirror status %s %s\n", t.timeout, name, t.cli.ConnectionFlags())
	})
	defer notice.Stop()
	return t.change(operation, arguments)
}

func (t *tool) failover(args []string) error {
	t.env.Errln(failoverRisks)
	if !t.cli.Yes && !t.cli.DryRun {
		preview := t.selection(args[0])
		preview.DryRun = true
		r, err := t.change(adminapi.MirrorFailoverOperation, preview)
		if err != nil {
			return err
		}
		for _, line := range describeEach("Warning: ", r.Warnings) {
			t.env.Errln(line)
		}
		if proceed, err := t.cli.Confirm("Fail over " + scope(args[0], r) + "?"); !proceed {
			return err
		}
	}

	return t.operationRunner(adminapi.MirrorFailoverOperation, "Failed over", "fail over")(args)
}

func (t *tool) delete(args []string) error {
	if !t.cli.DryRun {
		if proceed, err := t.cli.Confirm("Delete mirror " + args[0] + "? Its topics and records are kept."); !proceed {
			return err
		}
	}
	return t.operationRunner(adminapi.MirrorDeleteOperation, "Deleted", "delete")(args)
}
