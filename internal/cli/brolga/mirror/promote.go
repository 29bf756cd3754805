package mirror

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brolga-io/brolga/internal/adminapi"
	"github.com/brolga-io/brolga/internal/cli/native"
	"github.com/brolga-io/brolga/internal/cli/nodeinfo"
)

// promote shows a plan, and once that is confirmed, promotes exactly its topics.
func (t *tool) promote(args []string) error {
	q := t.selection(args[0])
	q.Groups = t.groups
	preview := q
	preview.DryRun, preview.PlanOnly = true, !t.cli.DryRun
	plan, err := t.slowChange(q.Name, adminapi.MirrorPromoteOperation, preview)
	if err != nil {
		return err
	}
	if err := t.showPlan(plan); err != nil {
		return err
	}
	if t.cli.DryRun || !plan.Done {
		return t.report(plan, "Promoted", "promote", scope(q.Name, plan))
	}
	t.printLines(describeEach("Warning: ", plan.Warnings))
	if proceed, err := t.cli.Confirm("Promote " + scope(q.Name, plan) + "? Later writes to the source will not be copied."); !proceed {
		return err
	}
	q.PlanID = plan.PlanID
	r, err := t.slowChange(q.Name, adminapi.MirrorPromoteOperation, q)
	if err != nil {
		return err
	}
	r.Plan = plan.Plan
	if !t.cli.JSON {
		r.Warnings = without(r.Warnings, plan.Warnings)
	}
	return t.report(r, "Promoted", "promote", scope(q.Name, plan))
}

func (t *tool) showPlan(r *adminapi.MirrorResult) error {
	if len(r.Plan) == 0 {
		return nil
	}
	writers, note, err := t.sourceWriters(r)
	if err != nil {
		return err
	}
	rows := []string{"TOPIC\tSTATE\tLAST WRITE\tGROUPS\tWRITERS"}
	for _, topic := range r.Plan {
		groups := printable(cmp.Or(listNames(topic.Groups), "-"))
		rows = append(rows, strings.Join([]string{topic.Topic, topic.State, t.lastWriteText(topic), groups, writers(topic.Topic)}, "\t"))
	}
	native.PrintRows(t.env, rows)
	t.env.Outln(note + "\nMirrored groups get their final offsets, except where they have made progress here.\n" + shareRisk)
	for _, name := range t.groups {
		t.env.Outf("Group %s also gets its final offsets for the topics that stay mirrored.\n", printable(name))
	}
	return nil
}

func (t *tool) lastWriteText(topic adminapi.PlannedTopic) string {
	switch {
	case topic.LastWriteMs == nil:
		return unknown
	case *topic.LastWriteMs == 0:
		return "no records"
	}
	at := time.UnixMilli(*topic.LastWriteMs)
	return fmt.Sprintf("%s (%s ago)", at.UTC().Format(time.RFC3339), max(0, t.env.Now().Sub(at)).Round(time.Second))
}

// sourceWriters returns a function that describes who may write to a topic in the source, and a note about its limits.
func (t *tool) sourceWriters(r *adminapi.MirrorResult) (writers func(topic string) string, note string, _ error) {
	if t.file == "" {
		return func(string) string { return unknown }, "To see who may still write to the source, add --source FILE.", nil
	}
	source, err := openSource(t.env, t.file)
	if err != nil {
		return nil, "", err
	}
	defer source.conn.Close()
	if source.id != r.SourceClusterID {
		return nil, "", fmt.Errorf("%s leads to cluster %s, but the mirror copies %s. Check its bootstrap.servers.",
			t.file, printable(source.id), printable(r.SourceClusterID))
	}
	switch acls, err := source.acls(); {
	case errors.Is(err, kerr.SecurityDisabled):
		return func(string) string { return "everyone" }, "The source has no authorizer.", nil
	case err != nil:
		return nil, "", fmt.Errorf("%w\nUse a principal with DESCRIBE on the source cluster, or omit --source.", err)
	default:
		return func(topic string) string { return writersOf(acls, topic) }, "The source's super users may always write.", nil
	}
}

// writersOf describes the principals that ACLs allow to write to a topic. It includes one that is denied only on some of its hosts.
func writersOf(acls []acl, topic string) string {
	acls = where(acls, func(a acl) bool { return a.covers(kmsg.ACLResourceTypeTopic, []string{topic}) })
	if len(acls) == 0 {
		return "everyone, if " + nodeinfo.AllowEveryoneKey + "=true"
	}
	acls = where(acls, func(a acl) bool { return a.Operation == kmsg.ACLOperationWrite || a.Operation == kmsg.ACLOperationAll })
	principals := map[string]bool{}
	for _, allowed := range where(acls, acl.allows) {
		overrides := func(a acl) bool {
			return a.denies() && (a.Principal == allowed.Principal || a.Principal == "User:*") && (a.Host == allowed.Host || a.Host == "*")
		}
		if !slices.ContainsFunc(acls, overrides) {
			principals[allowed.Principal] = true
		}
	}
	return printable(cmp.Or(strings.Join(sortedKeys(principals), ", "), "-"))
}
