package doctor

import (
	"cmp"
	"context"
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"time"

	"github.com/brolga-io/brolga/internal/base/wording"
	"github.com/brolga-io/brolga/internal/cli/nodeinfo"
	"github.com/brolga-io/brolga/internal/client/connectors"
	"github.com/brolga-io/brolga/internal/client/manage"
	"github.com/brolga-io/brolga/internal/client/monitor/sampler"
	"github.com/brolga-io/brolga/internal/model/health"
)

// openSampler returns a sampler that has not been started.
func (d *doctor) openSampler() (*sampler.Sampler, error) {
	opts, err := d.connection.SamplerOptions()
	if err != nil {
		return nil, err
	}
	if opts.Connect, err = connectors.ParseList(d.connectURLs); err != nil {
		return nil, fmt.Errorf("Invalid value for --connect-url: %w", err)
	}
	return sampler.Open(context.Background(), "doctor", opts, slog.New(slog.DiscardHandler), time.Now)
}

// observe samples the cluster in the same way as the console. It returns a bootstrap server that responds, or "".
func (d *doctor) observe(s *sampler.Sampler) string {
	rejection := make(chan *health.Failure, 1)
	go func() { // waits longer than the sampler's probes, because brokers delay the rejection of a login
		props, _ := d.connection.ReadProps() // SamplerOptions has read them
		found, _ := nodeinfo.Reachable(d.connection.Servers, props)
		rejection <- found.Rejection
	}()

	d.observed = s.Diagnose(context.Background())
	if b := &d.observed.Brokers.Value; b.Unreachable != nil && b.Unreachable.Kind != health.FailedCertificate {
		b.Unreachable = cmp.Or(<-rejection, b.Unreachable)
	}
	return s.Health().Probe.FirstResponding(s.Bootstrap)
}

// skipUnavailableBrokers excludes the brokers that cannot respond from the checks of routes, which
// would time out and misreport their advertised addresses.
func (d *doctor) skipUnavailableBrokers(t *nodeinfo.ClusterView) {
	for i := range d.observed.Brokers.Value.List {
		b := &d.observed.Brokers.Value.List[i]
		if b.Failure == nil {
			continue
		}
		if b.ID == t.Self {
			b.SeenByController = true // the broker responds at the bootstrap address
		}
		at := slices.Index(t.Cluster.IDs(), b.ID)
		if at >= 0 && (!b.SeenByController || b.Failure.Kind == health.FailedCertificate) {
			t.Cluster.Nodes, t.Fenced = slices.Delete(t.Cluster.Nodes, at, at+1), append(t.Fenced, b.ID)
			t.Only = t.SeedBrokers()[0]
		}
	}
}

// addCertificate adds a certificate to the observations, unless the broker's is already among them.
func (d *doctor) addCertificate(c health.Certificate) {
	all := &d.observed.Certificates
	same := func(o health.Certificate) bool {
		return o.Broker == c.Broker && o.Authority == c.Authority && o.NotAfter.Equal(c.NotAfter)
	}
	if !slices.ContainsFunc(all.Value, same) {
		*all = health.Current(append(all.Value, c), d.observed.Now)
	}
}

// addHealthFindings evaluates the health model and puts its findings before all others.
func (d *doctor) addHealthFindings() {
	report := health.Evaluate(d.observed)
	if d.connection.Given() {
		d.report.Health, d.report.Backup = report.Summary, report.Backup
	}
	var findings []health.Finding
	for _, f := range report.Cards() {
		if slices.ContainsFunc(d.findings, func(own health.Finding) bool { return own.Name == f.Name }) {
			continue // checkRoute has already reported this broker in more detail
		}

		f.Summary = f.Title()
		if words, names := f.Details(); words != nil && d.connection.Given() {
			f.Steps = []string{d.detailsCommand(words, names)}
		}
		f.Steps = append(f.Steps, d.extraFixes[f.Name]...)
		findings = append(findings, f)
	}
	d.findings = append(findings, d.findings...)
}

// detailsCommand completes the result of health.Finding.Details.
func (d *doctor) detailsCommand(words, names []string) string {
	if strings.HasPrefix(words[0], "kafka-") {
		return d.tool(words[0]) + " " + manage.CommandLine(words[1:]...)
	}
	return strings.TrimSpace(d.command(strings.Join(words, " ")) + " " + wording.ShellOperands(names...))
}
