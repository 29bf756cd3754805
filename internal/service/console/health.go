package console

import (
	"cmp"
	"context"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/brolga-io/brolga/internal/client/failure"
	"github.com/brolga-io/brolga/internal/client/jsontype"
	"github.com/brolga-io/brolga/internal/client/manage"
	"github.com/brolga-io/brolga/internal/client/monitor/history"
	"github.com/brolga-io/brolga/internal/client/monitor/sampler"
	"github.com/brolga-io/brolga/internal/model/health"
	"github.com/brolga-io/brolga/internal/service/console/view"
)

// evaluateHealth applies the health model to what the user is authorized to see.
func (c *call) evaluateHealth(cluster *cluster) health.Report {
	o := cluster.Observe(c)
	if o.Connect.MaxAge > 0 && !c.canSeeConnectors(o) {
		o.Connect = health.Sample[[]health.ConnectCluster]{Denied: true}
	}
	return health.Evaluate(o)
}

// canSeeConnectors applies the permission check of the connectors page.
func (c *call) canSeeConnectors(o health.Observations) bool {
	if o.Quorum.Denied {
		return false // ALTER implies DESCRIBE, so the check would be denied and logged
	}

	ctx, cancel := context.WithTimeout(c, time.Second)
	defer cancel()
	check := *c
	check.Context = ctx
	_, err := check.connectClusters()
	return err == nil
}

// explainOutage adds the cause and the remedy to the error of a cluster that has never responded.
func explainOutage(r health.Report, err error) error {
	if r.Find(health.ClusterUnreachable) == nil {
		return err
	}

	f := r.Findings[0]
	if expired := r.Find(health.CertificateExpired); expired != nil {
		f = *expired
	}
	return &failure.Error{Status: http.StatusBadGateway, Code: failure.CodeOffline, Message: r.Summary + " " + f.Cause, Hint: f.Remedy}
}

// verdict converts a health report for the API.
func (k *cluster) verdict(report health.Report) view.Verdict {
	result := view.Verdict{Status: history.LevelGood, Sentence: report.Summary, Unchecked: report.Unchecked}
	if len(report.Unchecked) > 0 {
		result.Status = history.LevelInfo
	}

	bootstrap := k.workingBootstrap(report)
	for _, f := range report.Cards() {
		if cause := report.Find(f.CausedBy); cause != nil && !f.Since.IsZero() && f.Since.Before(k.Incidents.Since(*cause).Add(-time.Minute)) {
			f.CausedBy = "" // it began well before its supposed cause
		}
		result.Findings = append(result.Findings, k.finding(f, bootstrap))
	}

	if len(result.Findings) > 0 && report.Findings[0].Severity != health.Notice {
		result.Status = result.Findings[0].Status
	}
	return result
}

// findingView converts the severity and the texts of a finding for the API.
func findingView(f health.Finding) manage.Finding {
	levels := map[health.Severity]history.Level{
		health.Critical: history.LevelBad, health.Warning: history.LevelWarning, health.Unknown: history.LevelUnknown,
		health.Notice: history.LevelInfo, health.Good: history.LevelGood,
	}
	return manage.Finding{
		Status: levels[f.Severity], Code: string(f.Name), Brief: f.Summary, Sentence: f.Cause, Fix: f.Remedy, Steps: f.Steps,
		Producer: (*jsontype.Int64)(f.Producer), CausedBy: string(f.CausedBy), Waiting: waitingViews(f.Waits),
	}
}

// finding converts a finding of the health model for the API, with its links. Its command connects to the bootstrap addresses.
func (k *cluster) finding(finding health.Finding, bootstrap []string) manage.Finding {
	result := findingView(finding)
	result.Brief, result.Topic, result.Group = finding.Title(), cmp.Or(finding.Topics...), cmp.Or(finding.Groups...)
	result.Since = new(jsontype.Millis(k.Incidents.Since(finding).UnixMilli()))
	if len(finding.Brokers) > 0 {
		result.Broker = &finding.Brokers[0]
	}

	page := findingPage(finding)
	result.Command = k.findingCommand(finding, bootstrap)
	if page == "connect" {
		result.Command = k.connectStatusCommand()
	}

	if page != "" {
		addAffected(&result, "page", []string{page})
	}
	addAffected(&result, "letters", finding.Letters)
	addAffected(&result, "jobs", heldUpQueues(finding))
	var records []string
	for _, r := range finding.Records {
		records = append(records, fmt.Sprintf("%s/%d/%d", r.Topic, r.Partition, r.Offset))
	}
	addAffected(&result, "record", slices.Compact(records))
	addAffected(&result, "quota", quotaQueries(finding.Quotas))
	addAffected(&result, "broker", finding.Brokers)
	addAffected(&result, "topic", finding.Topics)
	addAffected(&result, "group", finding.Groups)
	if len(result.Affects) == 0 {
		addAffected(&result, "page", []string{"brokers"})
	}
	return result
}

// heldUpQueues returns the share groups whose jobs explain a finding.
func heldUpQueues(finding health.Finding) (groups []string) {
	if slices.Contains([]health.Name{health.QueueAttemptsUsed, health.QueueKeyBacklog, health.QueueWindowFull}, finding.Name) {
		return finding.Groups
	}
	for _, wait := range finding.Waits {
		if wait.Type == sampler.KindShare && !slices.Contains(groups, wait.Group) {
			groups = append(groups, wait.Group)
		}
	}
	return groups
}

// quotaQueries returns the distinct entities as URL queries, such as "client-id=&user=alice".
func quotaQueries(entities []map[string]string) (queries []string) {
	for _, entity := range entities {
		query := url.Values{}
		for kind, name := range entity {
			query.Set(kind, name)
		}
		queries = append(queries, query.Encode())
	}
	slices.Sort(queries)
	return slices.Compact(queries)
}

func waitingViews(waits []health.GroupWait) (views []manage.WaitingRecord) {
	const limit = 6
	for _, w := range waits[:min(len(waits), limit)] {
		views = append(views, manage.WaitingRecord{Group: w.Group, Topic: w.Topic, Partition: w.Partition, Offset: jsontype.Int64(w.Offset),
			Skippable: w.Type != sampler.KindShare && w.Stopped > 0, Deleted: jsontype.Int64(w.Deleted),
			Wait: jsontype.Millis(w.Duration.Milliseconds()), Limit: jsontype.Millis(w.Limit.Milliseconds())})
	}
	return views
}

// findingCommand returns the command that shows the details of a finding.
func (k *cluster) findingCommand(finding health.Finding, bootstrap []string) string {
	var line *manage.Command
	switch words, names := finding.Details(); {
	case words == nil:
		line = k.BrolgaCommand("doctor")
	case strings.HasPrefix(words[0], "kafka-"):
		line = k.ToolCommand(words[0], words[1:]...)
	default:
		line = k.BrolgaCommand(words...).On(names...)
	}

	// The command was built with the configured addresses, which may be those of failed brokers.
	if line.Connection != nil {
		line.Connection[1] = strings.Join(bootstrap, ",")
	} else {
		line.Words[slices.Index(line.Words, "--bootstrap-server")+1] = strings.Join(bootstrap, ",")
	}
	return line.String()
}

// addAffected links a finding to up to 20 affected items of one kind, and counts the rest as omitted.
func addAffected[T any](v *manage.Finding, kind string, all []T) {
	const limit = 20
	listed, omitted := firstOf(all, limit)
	v.Omitted += omitted
	for _, name := range listed {
		v.Affects = append(v.Affects, manage.Affected{Kind: kind, Name: fmt.Sprint(name)})
	}
}

// findingPage returns the page of the feature that a finding is about, or "".
func findingPage(f health.Finding) string {
	switch words, _ := f.Details(); {
	case f.Name == health.SchemasLost:
		return "schemas"
	case f.Name == health.ConnectorFailed, f.Name == health.ConnectUnreachable:
		return "connect"
	case words == nil:
		return ""
	default:
		pages := map[string]string{
			"storage": "storage", "backup": "backups", "restore": "backups", "mirror": "mirrors", "client-errors": "client-errors",
		}
		return pages[words[0]]
	}
}

// connectStatusCommand returns a command that prints the state of all connectors. curl asks for any password.
func (k *cluster) connectStatusCommand() string {
	line := new(manage.Command).Add("curl", "-sS")
	for i, c := range k.Connect {
		if i > 0 {
			line.Add("--next")
		}
		if c.User != "" {
			line.Add("-u", c.User)
		}
		line.Add(strings.TrimSuffix(c.URL, "/") + "/connectors?expand=status")
	}
	return line.String()
}

// workingBootstrap returns the addresses for the commands of findings. The configured ones may be the very brokers that failed.
func (k *cluster) workingBootstrap(report health.Report) []string {
	var failed []int32
	for _, name := range []health.Name{health.BrokerDown, health.BrokerUnreachable, health.BrokerIsolated} {
		if f := report.Find(name); f != nil {
			failed = append(failed, f.Brokers...)
		}
	}

	meta := k.Meta.Newest.Load()
	if len(failed) == 0 || meta == nil {
		return []string{k.UserBootstrap()}
	}
	for _, b := range meta.Brokers {
		if b.Online && !slices.Contains(failed, b.ID) {
			return []string{cmp.Or(k.PublishedAddresses()[b.ID], b.Address())}
		}
	}
	return []string{k.UserBootstrap()}
}
