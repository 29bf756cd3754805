package notify

import (
	"cmp"
	"context"
	"errors"
	"log/slog"
	"maps"
	"net/url"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"github.com/brolga-io/brolga/internal/base/sched"
	"github.com/brolga-io/brolga/internal/base/web"
	"github.com/brolga-io/brolga/internal/base/wording"
	"github.com/brolga-io/brolga/internal/model/health"
)

// A finding that keeps changing is reported less and less often: each message of a streak adds a step to the time that the next one must
// wait. That never delays the first message about a finding, or the first after it was resolved.
const (
	resolveStep = time.Minute     // how long the finding must have been absent
	updateStep  = 2 * time.Minute // the time between messages about further resources
	maxSteps    = 15
	// promptSteps is the number of messages in a streak after which one about further resources need not wait. One failure often
	// reaches several groups or brokers within minutes, and one that recovers while its message waits would never be named.
	promptSteps = 5
	streakGap   = time.Hour // the time without messages that ends a streak
)

// The pause after a failed attempt doubles from minRetry to maxRetry.
const minRetry, maxRetry = 10 * time.Second, 2 * time.Minute

// maxText limits the bytes of a summary, a cause and a remedy.
const maxText = 2000

// testMessage is the key of the last test message in health.Notifier.Sent, from which the other consoles learn that the webhook works.
const testMessage health.Name = "test"

// Sample is one evaluation of the health model, with its input.
type Sample struct {
	health.Observations
	health.Report
	ClusterID string // "" if the cluster has never responded
}

// Notifier posts the findings of one cluster to a webhook.
type Notifier struct {
	// LastWords, if set, is called when Run ends. It returns the findings for which the console's broker is exiting, and that no other
	// console can report.
	LastWords func() Sample

	url       *url.URL
	format    string
	cluster   string
	samples   chan Sample
	published atomic.Pointer[health.Notifier] // a copy of state
	tested    atomic.Bool                     // a test message has been delivered since the last sample

	// Only Run uses the other fields.
	state      health.Notifier
	timers     map[problem]timer
	sightings  map[health.Name]sighting
	recoveries map[problem]recovery
	backoff    sched.Backoff
	retryAt    time.Time
}

// New returns the notifier for the cluster with the given display name, or nil if webhook is empty. format is a value of
// console.webhook.format. broker is the broker that hosts the console, or nil for a standalone one. The error does not repeat the URL.
func New(webhook, format, cluster string, broker *int32) (*Notifier, error) {
	if webhook == "" {
		return nil, nil
	}
	parsed, ok := web.ParseURL(webhook)
	if !ok {
		return nil, errors.New("expected http[s]://host/path")
	}

	return &Notifier{
		url: parsed, format: chooseFormat(format, parsed.Hostname()), cluster: cluster, samples: make(chan Sample, 1),
		state:     health.Notifier{Broker: broker, Sent: map[health.Name]health.Notification{}},
		sightings: map[health.Name]sighting{}, recoveries: map[problem]recovery{},
		backoff: sched.Backoff{Min: minRetry, Max: maxRetry},
	}, nil
}

// Host returns the host and the port of the webhook. The rest of its URL is a secret.
func (n *Notifier) Host() string { return n.url.Host }

// Status returns the notifier's state as of its last sample or test. It returns nothing before the first, or if n is nil.
func (n *Notifier) Status() []health.Notifier {
	if n == nil || n.published.Load() == nil {
		return nil
	}

	status := *n.published.Load()
	if n.tested.Load() {
		status.Failure = ""
	}
	return []health.Notifier{status}
}

// Test posts a test message, whether or not this console is the one that sends. The error is a sentence for the user.
func (n *Notifier) Test(ctx context.Context, clusterID string) error {
	err := n.post(ctx, "Test", message{Status: "test", ClusterID: clusterID, Summary: "notifications reach this webhook"})
	if err == nil {
		n.tested.Store(true)
	}
	return err
}

// Observe passes a sample to Run. It never blocks: a sample is dropped while another is waiting for a slow receiver.
func (n *Notifier) Observe(s Sample) {
	select {
	case n.samples <- s:
	default:
	}
}

// Run processes samples until ctx ends.
func (n *Notifier) Run(ctx context.Context, log *slog.Logger) {
	for {
		select {
		case <-ctx.Done():
			n.sendLastWords(context.WithoutCancel(ctx), log)
			return
		case s := <-n.samples:
			n.process(ctx, s, log)
		}
	}
}

// sendLastWords makes one attempt to post each finding of LastWords.
func (n *Notifier) sendLastWords(ctx context.Context, log *slog.Logger) {
	if n.LastWords == nil {
		return
	}

	s := n.LastWords()
	for _, finding := range s.Findings {
		resources, _ := finding.Resources()
		if err := n.deliver(ctx, s, finding.Name, health.Notification{Summary: finding.Summary, Resources: resources}); err != nil {
			log.Warn("Failed to send a notification", "err", err)
		}
	}
}

func (n *Notifier) process(ctx context.Context, s Sample, log *slog.Logger) {
	n.state.SinceMs = cmp.Or(n.state.SinceMs, s.Now.UnixMilli())
	n.advanceTimers(s)
	if n.tested.Swap(false) {
		n.record(testMessage, health.Notification{AtMs: max(s.Now.UnixMilli(), n.state.Sent[testMessage].AtMs+1)})
	}
	maySend := n.coordinate(s.Notifiers) && !s.Now.Before(n.retryAt)

	var failure error
	var throttled throttledError
	for _, name := range health.Names() {
		next, due := n.nextNotification(s, name)
		if !due || !maySend || throttled.retryAfter > 0 {
			continue
		}

		// Unless it asks for a pause, the others are still tried, so that one message that the receiver rejects does not block them.
		if err := n.deliver(ctx, s, name, next); err != nil {
			failure = err
			throttled, _ = errors.AsType[throttledError](err)
			continue
		}
		log.Info("Sent a notification", "finding", name, "resolved", next.Resolved)
		n.record(name, next)
	}

	if failure != nil && ctx.Err() == nil {
		log.Warn("Failed to send a notification", "err", failure)
		n.state.Failure, n.retryAt = failure.Error(), s.Now.Add(max(n.backoff.Next(), throttled.retryAfter))
	}

	published := n.state
	published.Sent = maps.Clone(published.Sent)
	n.published.Store(&published)
}

// record notes that a console has delivered a message, which shows that the webhook works.
func (n *Notifier) record(name health.Name, sent health.Notification) {
	n.state.Sent[name], n.state.Failure = sent, ""
	n.backoff.Reset()
	if name == testMessage {
		// The sample may be older than the test, and other consoles report their failures until they have learned of it.
		delete(n.timers, problem{health.NotificationsFailing, health.WholeCluster()})
		n.retryAt = time.Time{}
	}

	// This console may have been stalled, or cut off from what another one has reported. Its earlier samples cannot resolve that.
	maps.DeleteFunc(n.recoveries, func(p problem, _ recovery) bool { return p.finding == name })
}

// coordinate adopts the messages that other built-in consoles have delivered, and reports whether this one is the sender.
func (n *Notifier) coordinate(all []health.Notifier) (isSender bool) {
	if n.state.Broker == nil {
		return true
	}

	isSender = true
	for _, peer := range all {
		if peer.Broker == nil || *peer.Broker == *n.state.Broker {
			continue
		}
		for name, sent := range peer.Sent {
			if sent.AtMs > n.state.Sent[name].AtMs {
				n.record(name, sent)
			}
		}

		isSender = isSender && compareSenders(n.state, peer) < 0
	}
	return isSender
}

// compareSenders orders built-in consoles by their claim to send. One whose messages fail comes last, because the fault may be in its own
// network or its own URL.
func compareSenders(a, b health.Notifier) int {
	if (a.Failure == "") != (b.Failure == "") {
		return cmp.Compare(a.Failure, b.Failure) // the empty one is less
	}
	return cmp.Or(cmp.Compare(a.SinceMs, b.SinceMs), cmp.Compare(*a.Broker, *b.Broker))
}

// nextNotification returns the message about a finding that is due, if any.
func (n *Notifier) nextNotification(s Sample, name health.Name) (next health.Notification, due bool) {
	last, finding := n.state.Sent[name], s.Find(name)
	firing := last.AtMs > 0 && !last.Resolved
	quietFor := s.Now.Sub(time.UnixMilli(last.AtMs))
	steps := time.Duration(min(last.Streak, maxSteps))

	next = last
	next.AtMs, next.Streak = max(s.Now.UnixMilli(), last.AtMs+1), last.Streak+1
	if quietFor > streakGap {
		next.Streak, steps = 1, 1
	}

	ruledOutFor := n.advanceRecoveries(s, name)
	if finding == nil {
		next.Resolved = true
		return next, firing && ruledOutFor >= steps*resolveStep
	}

	next.Resolved, next.Summary, next.Count = false, wording.Clip(finding.Summary, maxText), finding.Count
	next.Resources, next.Subjects = finding.Resources()
	lasted, spread := n.assess(s.Now, name, last, next)
	isUpdateDue := spread && (steps <= promptSteps || quietFor >= steps*updateStep)
	return next, name.Severity() != health.Notice && lasted && (!firing || isUpdateDue)
}

// assess reports whether any subject of next has had the finding for as long as its rule requires, and whether one of those is news after
// the last message.
func (n *Notifier) assess(now time.Time, name health.Name, last, next health.Notification) (lasted, spread bool) {
	grew := next.Count > max(last.Count, len(next.Subjects)) && name.CountIsNews()

	for _, subject := range next.Subjects {
		p := problem{name, subject}
		if t, running := n.timers[p]; !running || now.Sub(t.since) < name.AlertAfter() {
			continue
		}

		unreported := !slices.Contains(last.Subjects, subject)
		relapsed := n.recoveries[p].complete
		lasted = true
		if grew || unreported || relapsed {
			spread = true
		}
	}
	return lasted, spread
}

// deliver posts the message that next describes.
func (n *Notifier) deliver(ctx context.Context, s Sample, name health.Name, next health.Notification) error {
	m := message{
		Status: "resolved", ClusterID: s.ClusterID, Finding: name, Severity: name.AlertSeverity(),
		Summary: next.Summary, Resources: next.Resources,
	}

	if next.Resolved {
		return n.post(ctx, "RESOLVED", m)
	}
	finding := s.Find(name)
	m.Status, m.Cause, m.Remedy = "firing", wording.Clip(finding.Cause, maxText), wording.Clip(finding.Remedy, maxText)
	return n.post(ctx, strings.ToUpper(string(m.Severity)), m)
}
