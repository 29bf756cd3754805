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

	"github.com/brolga-io/brolga/internal/base/wording"
	"github.com/brolga-io/brolga/internal/cli/native"
	"github.com/brolga-io/brolga/internal/model/adminapi"
	"github.com/brolga-io/brolga/internal/model/exposure"
)

// promote shows a plan, and once that is confirmed, promotes exactly its topics.
func (t *tool) promote(args []string) error {
	req := t.selection(args[0])
	req.Groups = t.groups
	preview := req
	preview.DryRun, preview.PlanOnly = true, !t.cli.DryRun
	plan, err := t.slowChange(req.Name, adminapi.MirrorPromoteOperation, preview)
	if err != nil {
		return err
	}

	if err := t.showPlan(req.Name, plan); err != nil {
		return err
	}
	if t.cli.DryRun || !plan.Done {
		return t.printResult(plan, "Promoted", "promote", scope(req.Name, plan))
	}

	t.printLines(describeEach("Warning: ", plan.Warnings))
	if proceed, err := t.cli.Confirm("Promote " + scope(req.Name, plan) + "? Later writes to the source will not be copied."); !proceed {
		return err
	}

	req.PlanID = plan.PlanID
	result, err := t.slowChange(req.Name, adminapi.MirrorPromoteOperation, req)
	if err != nil {
		return err
	}

	result.Plan = plan.Plan
	result.Warnings = without(result.Warnings, plan.Warnings)
	if t.cli.JSON { // the result must be complete without the plan
		result.Warnings = append(plan.Warnings, result.Warnings...)
	}

	// The verb is replaced if all topics had already stopped when the plan was made.
	if !slices.ContainsFunc(plan.Plan, func(p adminapi.PlannedTopic) bool { return p.State != adminapi.MirrorStopped }) {
		return t.printResult(result, "Nothing was changed, because an earlier command has already stopped", "promote", scope(req.Name, plan))
	}
	return t.printResult(result, "Promoted", "promote", scope(req.Name, plan))
}

// showPlan prints the topics of a plan. With --source, it can also add warnings and obstacles to the plan.
func (t *tool) showPlan(mirror string, plan *adminapi.MirrorResult) error {
	if len(plan.Plan) == 0 {
		return nil
	}

	writers, caveat, err := t.inspectSource(mirror, plan)
	if err != nil {
		return err
	}

	rows := []string{"TOPIC\tSTATE\tLAST WRITE\tGROUPS\tWRITERS"}
	for _, topic := range plan.Plan {
		groups := wording.Escape(cmp.Or(listNames(topic.Groups), "-"))
		rows = append(rows, strings.Join([]string{topic.Topic, topic.State, t.lastWriteText(topic), groups, writers(topic.Topic)}, "\t"))
	}
	native.PrintRows(t.env, rows)

	if !slices.ContainsFunc(plan.Plan, func(p adminapi.PlannedTopic) bool { return p.State == adminapi.MirrorMirroring }) {
		return nil // no offsets will be stored
	}
	t.env.Outln(caveat, "Consumer groups get their final offsets, except where they have made progress here.")
	t.env.Outln("Share groups get their start offsets and finished jobs, except where a warning says otherwise.")
	t.env.Outln("The topics and their groups get the source's deletion protection and group configs, except where a warning says otherwise.")
	for _, name := range t.groups {
		t.env.Outf("Group %s also gets its final offsets for the topics that stay mirrored.\n", name)
	}
	return nil
}

// lastWriteText returns the cell for a topic's last write.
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

// inspectSource adds the findings of addHidden to plan. writers describes who may write to a topic in the source, and caveat
// the limits of that description.
func (t *tool) inspectSource(mirror string, plan *adminapi.MirrorResult) (writers func(topic string) string, caveat string, _ error) {
	if t.sourceFile == "" {
		return func(string) string { return unknown }, "To find writers, and names hidden from the mirror, add --source FILE.", nil
	}

	source, err := openSource(t.env, t.sourceFile)
	if err != nil {
		return nil, "", err
	}
	defer source.conn.Close()
	if source.id != plan.SourceClusterID {
		return nil, "", fmt.Errorf("%s leads to cluster %s, but the mirror copies %s. Check its bootstrap.servers.",
			t.sourceFile, source.id, plan.SourceClusterID)
	}

	switch acls, err := source.acls(); {
	case errors.Is(err, kerr.SecurityDisabled): // nothing is hidden either
		return func(string) string { return "everyone" }, "The source has no authorizer.", nil
	case err != nil:
		return nil, "", fmt.Errorf("%w\nUse a principal with DESCRIBE on the source cluster, or omit --source.", err)
	default:
		err := t.addHidden(source, mirror, plan)
		return func(topic string) string { return writersOf(acls, topic) }, "The source's super users may always write.", err
	}
}

// writersOf describes the principals that ACLs allow to write to a topic. It includes one that is denied only on some of its hosts.
func writersOf(acls []acl, topic string) string {
	acls = where(acls, func(a acl) bool { return a.covers(kmsg.ACLResourceTypeTopic, []string{topic}) })
	if len(acls) == 0 {
		return "everyone, if " + exposure.AllowEveryoneKey + "=true"
	}

	acls = where(acls, func(a acl) bool { return a.Operation == kmsg.ACLOperationWrite || a.Operation == kmsg.ACLOperationAll })
	principals := map[string]bool{}
	for _, allowed := range where(acls, acl.allows) {
		overrides := func(a acl) bool {
			coversPrincipal := a.Principal == allowed.Principal || a.Principal == "User:*"
			coversHost := a.Host == allowed.Host || a.Host == "*"
			return a.denies() && coversPrincipal && coversHost
		}
		if !slices.ContainsFunc(acls, overrides) {
			principals[allowed.Principal] = true
		}
	}
	return wording.Escape(cmp.Or(strings.Join(sortedKeys(principals), ", "), "-"))
}

// addHidden looks for names that the operator sees in the source but the mirror does not, because the source silently omits those that
// the mirror's principal may not describe. A group of the plan's topics is an obstacle. A topic is only a warning, because it may be new.
//
// The grants are left to assess: one for a name without ACLs can lock applications out.
func (t *tool) addHidden(source *cluster, mirror string, plan *adminapi.MirrorResult) error {
	topics, topicsErr := source.topics()
	groups, groupsErr := source.groups()
	unselected, filterErr := t.unselected(mirror, append(topics.Names(), groups.Groups()...))
	status, err := t.query(adminapi.MirrorQuery{Name: mirror})
	if err := cmp.Or(topicsErr, groupsErr, filterErr, err); err != nil {
		return err
	}

	var missing, denied []string
	for _, topic := range new(filter).matchingTopics(topics) {
		copied := slices.ContainsFunc(status.Mirrors[0].Topics, func(c adminapi.MirrorTopic) bool { return c.Topic == topic.Topic })
		named := slices.ContainsFunc(status.Mirrors[0].Conflicts, func(c adminapi.MirrorIssue) bool { return c.Topic == topic.Topic })
		if !copied && !named && !slices.Contains(unselected.Topics, topic.Topic) {
			missing = append(missing, topic.Topic)
		}
	}
	if len(missing) > 0 {
		reason := "the source has topics that the mirror's status lacks: " + listNames(missing) + "; unless they are new, " + hiddenAdvice
		plan.Warnings = append(plan.Warnings, adminapi.MirrorIssue{Reason: reason})
	}

	for _, group := range groups.Sorted() {
		subscribed, membersErr := source.subscriptions(group)
		offsets, err := source.committed(group.Group, false)
		switch err := cmp.Or(membersErr, err); {
		case errors.Is(err, kerr.GroupAuthorizationFailed), errors.Is(err, kerr.TopicAuthorizationFailed):
			denied = append(denied, group.Group)
			continue
		case err != nil:
			return err
		}

		omits := func(p adminapi.PlannedTopic) bool {
			uses := slices.Contains(subscribed, p.Topic) || (len(offsets[p.Topic]) > 0 && !slices.Contains(unselected.Groups, group.Group))
			return uses && p.State == adminapi.MirrorMirroring && !slices.Contains(p.Groups, group.Group)
		}
		if slices.ContainsFunc(plan.Plan, omits) {
			plan.Done = false
			plan.Obstacles = append(plan.Obstacles, adminapi.MirrorIssue{Group: group.Group, Reason: "the plan lacks it; " + hiddenAdvice})
		}
	}

	if len(denied) > 0 {
		reason := "these groups were not checked, because the principal of --source may not describe them: " + listNames(denied)
		plan.Warnings = append(plan.Warnings, adminapi.MirrorIssue{Reason: reason})
	}
	return nil
}

const hiddenAdvice = "either you may not describe the name here, or the mirror may not in the source; " +
	"for the latter, run brolga mirror assess FILE and apply its grants"
