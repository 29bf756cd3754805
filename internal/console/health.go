package console

import (
	"context"
	"net/http"
	"time"

	"github.com/brolga-io/brolga/internal/console/failure"
	"github.com/brolga-io/brolga/internal/console/view"
	"github.com/brolga-io/brolga/internal/health"
)

// evaluateHealth applies the health model to what the user is authorized to see.
func (c *call) evaluateHealth(k *cluster) health.Report {
	o := k.Observe(c)
	if o.Connect.MaxAge > 0 && !c.canSeeConnectors(o) {
		o.Connect = health.Sample[[]health.ConnectCluster]{Denied: true}
	}
	return health.Evaluate(o)
}

// ObserveClients adds the groups and connectors of the built-in cluster to o, as seen by its history
// collector. It does nothing if there is no such collector.
func (s *Server) ObserveClients(o *health.Observations) {
	for _, k := range s.clusters.list() {
		if k.Source == view.SourceBuiltIn && (!k.perUser() || k.Collector != nil) && !s.o.Locked {
			k.Collecting().ObserveClients(o)
		}
	}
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
	v := view.Verdict{Status: view.LevelGood, Sentence: r.Summary}
	if len(r.Unchecked) > 0 {
		v.Status = view.LevelInfo
	}
	for _, f := range r.Findings {
		v.Findings = append(v.Findings, k.finding(f))
	}
	if len(v.Findings) > 0 {
		v.Status = v.Findings[0].Status
	}
	return v
}

func (k *cluster) finding(f health.Finding) view.Finding {
	v := view.Finding{Status: view.LevelWarning, Code: string(f.Name), Brief: f.Title(), Sentence: f.Cause, Fix: f.Remedy,
		Topic: f.Topic, Group: f.Group, Producer: (*view.Int64)(f.Producer)}
	switch f.Name.Severity() {
	case health.Critical:
		v.Status = view.LevelBad
	case health.Unknown:
		v.Status = view.LevelUnknown
	case health.Warning:
	}
	if len(f.Brokers) > 0 {
		v.Broker = &f.Brokers[0]
	}
	if f.Command != nil {
		v.Command = k.command(f.Command[0], f.Command[1:]...).String()
	}
	return v
}
