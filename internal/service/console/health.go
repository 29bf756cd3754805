package console

import (
	"cmp"
	"context"
	"fmt"
	"net/http"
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
func (c *call) evaluateHealth(k *cluster) health.Report {
	o := k.Observe(c)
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
	_, _, err := check.connectClusters()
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
func (k *cluster) verdict(r health.Report) view.Verdict {
	v := view.Verdict{Status: history.LevelGood, Sentence: r.Summary, Unchecked: r.Unchecked}
	if len(r.Unchecked) > 0 {
		v.Status = history.LevelInfo
	}

	bootstrap := k.workingBootstrap(r)
	for _, f := range r.Cards() {
		if cause := r.Find(f.CausedBy); cause != nil && !f.Since.IsZero() && f.Since.Before(k.Since(*cause).Add(-time.Minute)) {
			f.CausedBy = "" // it began well before its supposed cause
		}
		v.Findings = append(v.Findings, k.finding(f, bootstrap))
	}

	if len(v.Findings) > 0 && r.Findings[0].Name.Severity() != health.Notice {
		v.Status = v.Findings[0].Status
	}
	return v
}

// finding converts a finding for the API. Its command connects to the bootstrap addresses.
func (k *cluster) finding(f health.Finding, bootstrap []string) manage.Finding {
	v := manage.Finding{Status: history.LevelWarning, Code: string(f.Name), Brief: f.Title(), Sentence: f.Cause, Fix: f.Remedy,
		Topic: cmp.Or(f.Topics...), Group: cmp.Or(f.Groups...), Producer: (*jsontype.Int64)(f.Producer),
		Since: new(jsontype.Millis(k.Since(f).UnixMilli())), CausedBy: string(f.CausedBy), Waiting: waitingViews(f.Waits)}
	switch f.Name.Severity() {
	case health.Critical:
		v.Status = history.LevelBad
	case health.Unknown:
		v.Status = history.LevelUnknown
	case health.Notice:
		v.Status = history.LevelInfo
	case health.Warning: // already set
	}

	if len(f.Brokers) > 0 {
		v.Broker = &f.Brokers[0]
	}

	page, words := findingSubject(f)
	v.Command = k.findingCommand(f, words, bootstrap)
	if page == "connect" {
		v.Command = k.connectStatusCommand()
	}

	if page != "" {
		addAffected(&v, "page", []string{page})
	}
	addAffected(&v, "broker", f.Brokers)
	addAffected(&v, "topic", f.Topics)
	addAffected(&v, "group", f.Groups)
	if len(v.Affects) == 0 {
		addAffected(&v, "page", []string{"brokers"})
	}
	return v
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

// findingCommand returns the command that shows the details of a finding. words are those of its subject.
func (k *cluster) findingCommand(f health.Finding, words, bootstrap []string) string {
	line := k.BrolgaCommand(words...)
	switch {
	case f.Command == nil: // the command of the subject
	case slices.Contains(f.Command, "--group"):
		line = k.BrolgaCommand("group", "describe").On(f.Groups[0])
	case f.Command[0] == "kafka-topics":
		topics, _ := firstOf(f.Topics, 5)
		line = k.BrolgaCommand("topic", "describe").On(topics...)
	default:
		line = k.ToolCommand(f.Command[0], f.Command[1:]...)
	}

	// The command was built with the configured addresses, which may be those of failed brokers.
	if line.Connection != nil {
		line.Connection[1] = strings.Join(bootstrap, ",")
	} else {
		line.Words[slices.Index(line.Words, "--bootstrap-server")+1] = strings.Join(bootstrap, ",")
	}
	return line.String()
}

// addAffected links a finding to the first of the affected items of one kind, and counts the rest as omitted.
func addAffected[T any](v *manage.Finding, kind string, all []T) {
	const limit = 20
	listed, omitted := firstOf(all, limit)
	v.Omitted += omitted
	for _, name := range listed {
		v.Affects = append(v.Affects, manage.Affected{Kind: kind, Name: fmt.Sprint(name)})
	}
}

// findingSubject returns the page of the feature that a finding is about, if any, and the brolga command that shows more.
func findingSubject(f health.Finding) (page string, command []string) {
	switch f.Name {
	case health.StorageUnavailable:
		return "storage", []string{"storage", "check"}
	case health.RemoteDataLost, health.UploadsLagging, health.StorageGCSuspended:
		return "storage", []string{"storage", "status"}
	case health.BackupOverdue, health.BackupDamaged:
		return "backups", []string{"backup", "list"}
	case health.RestoreFailing, health.RestoreUnfinished, health.LazyCopy:
		return "backups", []string{"restore", "status"}
	case health.MirrorFailed, health.MirrorSourceWritten, health.MirrorStalled, health.MirrorIncomplete, health.MirrorLagging,
		health.MirrorOffsetsStale:
		return "mirrors", []string{"mirror", "status", f.Mirror}
	case health.WritesRejected:
		return "client-errors", []string{"client-errors"}
	case health.SchemasLost:
		return "schemas", []string{"doctor"}
	case health.ConnectorFailed, health.ConnectUnreachable:
		return "connect", nil
	default:
		return "", []string{"doctor"}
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
func (k *cluster) workingBootstrap(r health.Report) []string {
	var failed []int32
	for _, name := range []health.Name{health.BrokerDown, health.BrokerUnreachable, health.BrokerIsolated} {
		if f := r.Find(name); f != nil {
			failed = append(failed, f.Brokers...)
		}
	}

	m := k.Meta.Newest.Load()
	if len(failed) == 0 || m == nil {
		return []string{k.UserBootstrap()}
	}
	for _, b := range m.Brokers {
		if b.Online && !slices.Contains(failed, b.ID) {
			return []string{cmp.Or(k.PublishedAddresses()[b.ID], b.Address())}
		}
	}
	return []string{k.UserBootstrap()}
}
