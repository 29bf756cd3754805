package console

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/brolga-io/brolga/internal/console/sampler"
	"github.com/brolga-io/brolga/internal/console/view"
	"github.com/brolga-io/brolga/internal/console/wording"
)

// verdict describes the state of a cluster, with the worst problem first.
func (c *call) verdict(k *cluster, m *sampler.Metadata, g *sampler.Groups, e *sampler.Ends) view.Verdict {
	var findings []view.Finding
	add := func(f view.Finding) { findings = append(findings, f) }
	if status, problem := k.Status(); status == view.StatusOffline {
		add(view.Finding{Status: view.LevelBad, Code: "unreachable", Brief: problem, Sentence: problem,
			Fix: "What is shown is what was known last. Check that the brokers run and can be reached from here."})
	}
	findOffline(k, m, add)
	c.findReplicas(k, m, add)
	if m.Controller < 0 {
		add(view.Finding{Status: view.LevelBad, Code: "no_controller", Brief: "there is no active controller",
			Sentence: "There is no active controller: nothing can be created, changed or elected.",
			Fix:      "Check that most of the controllers run.", Command: k.quorumCommand()})
	}
	findGroups(k, g, e, add)
	return summary(m, findings)
}

func findOffline(k *cluster, m *sampler.Metadata, add func(view.Finding)) {
	var down []int32
	for _, b := range m.Brokers {
		if !b.Online {
			down = append(down, b.ID)
		}
	}
	if len(down) > 0 {
		brief, fix := fmt.Sprintf("broker %d is down", down[0]), "Start it again; it catches up by itself."
		if len(down) > 1 {
			brief, fix = fmt.Sprintf("brokers %s are down", wording.IDs(down)), "Start them again; they catch up by themselves."
		}
		add(view.Finding{Status: view.LevelBad, Code: "broker_down", Broker: &down[0], Brief: brief, Sentence: capital(brief) + ".", Fix: fix})
	}
	n, where := 0, []string{}
	first := ""
	for _, name := range m.Names {
		if t := m.Topics[name]; t.Offline > 0 {
			n += t.Offline
			where = append(where, name)
			first = where[0]
		}
	}
	if n > 0 {
		add(view.Finding{Status: view.LevelBad, Code: "offline_partitions", Topic: first,
			Brief: wording.CountThat(n, "partition", "has no leader", "have no leader"),
			Sentence: fmt.Sprintf("%s without a leader, in %s: nothing can be read or written there.",
				wording.Count(n, "partition"), firstNames(where)),
			Fix:     "Start the brokers that have their replicas.",
			Command: k.command("kafka-topics", "--describe", "--unavailable-partitions").String()})
	}
}

// maxISRTopics is the maximum number of under-replicated topics whose min.insync.replicas is
// requested.
const maxISRTopics = 200

// findReplicas finds under-replicated partitions, and those among them that reject writes.
func (c *call) findReplicas(k *cluster, m *sampler.Metadata, add func(view.Finding)) {
	under, underMin, oneLess := 0, 0, true
	var where, blocked []string
	for _, name := range m.Names {
		if t := m.Topics[name]; t.UnderReplicated > 0 {
			under += t.UnderReplicated
			where = append(where, name)
			for _, p := range t.Partitions {
				oneLess = oneLess && len(p.Replicas)-len(p.ISR) <= 1
			}
		}
	}
	some := where[:min(len(where), maxISRTopics)]
	known := k.TopicConfigs.Get(c, k.Now(), some)
	for _, name := range some {
		t := m.Topics[name]
		least, before := known[name].MinISR, underMin
		for _, p := range t.Partitions {
			if p.Leader >= 0 && len(p.ISR) < least {
				underMin++
			}
		}
		if underMin > before {
			blocked = append(blocked, name)
		}
	}
	if underMin > 0 {
		add(view.Finding{Status: view.LevelBad, Code: "under_min_isr", Topic: blocked[0],
			Brief: wording.CountThat(underMin, "partition", "refuses", "refuse") + " writes with acks=all",
			Sentence: fmt.Sprintf("%s with fewer in-sync replicas than min.insync.replicas, in %s: writes with acks=all fail there.",
				wording.Count(underMin, "partition"), firstNames(blocked)),
			Fix: "Bring the missing brokers back.", Command: k.command("kafka-topics", "--describe", "--under-min-isr-partitions").String()})
	}
	if under > 0 {
		brief := wording.CountThat(under, "partition", "has a replica less", "have a replica less")
		if !oneLess {
			brief = wording.CountThat(under, "partition", "lacks replicas", "lack replicas")
		}
		add(view.Finding{Status: view.LevelWarning, Code: "under_replicated", Topic: where[0], Brief: brief,
			Sentence: fmt.Sprintf("%s with replicas that are not in sync, in %s.", wording.Count(under, "partition"), firstNames(where)),
			Fix:      "They catch up when their brokers run; if they do not, look at those brokers' logs and disks.",
			Command:  k.command("kafka-topics", "--describe", "--under-replicated-partitions").String()})
	}
}

func findGroups(k *cluster, g *sampler.Groups, e *sampler.Ends, add func(view.Finding)) {
	if g == nil {
		return
	}
	const least = 10
	var growing []string
	for _, name := range g.Names {
		if !strings.HasPrefix(name, redriveGroup("")) && g.Groups[name].Lag(e, "") >= least && k.History.TrendOf(name) == view.TrendGrowing {
			growing = append(growing, name)
		}
	}
	if len(growing) > 0 {
		brief := fmt.Sprintf("group %s is falling behind", growing[0])
		if len(growing) > 1 {
			brief = fmt.Sprintf("%d groups are falling behind", len(growing))
		}
		add(view.Finding{Status: view.LevelWarning, Code: "lag_growing", Group: growing[0], Brief: brief,
			Sentence: fmt.Sprintf("The lag grows: %s.", firstNames(growing)), Fix: "Its page says why."})
	}
}

// firstNames lists the first of many names.
func firstNames(names []string) string {
	const maxNames = 3
	if len(names) <= maxNames {
		return strings.Join(names, ", ")
	}
	return fmt.Sprintf("%s and %d more", strings.Join(names[:maxNames], ", "), len(names)-maxNames)
}

// summary puts all findings into one sentence, the worst first.
func summary(m *sampler.Metadata, findings []view.Finding) view.Verdict {
	v := view.Verdict{Status: view.LevelGood, Findings: findings}
	if len(findings) == 0 {
		v.Sentence = fmt.Sprintf("Healthy: %s, %s, every replica in sync.",
			wording.Count(m.Online(), "broker"), wording.Count(m.Partitions, "partition"))
		if m.Partitions == 0 {
			v.Sentence = fmt.Sprintf("Healthy: %s, no topics yet.", wording.Count(m.Online(), "broker"))
		}
		return v
	}
	order := []view.Level{view.LevelBad, view.LevelWarning, view.LevelInfo, view.LevelGood}
	slices.SortStableFunc(findings, func(a, b view.Finding) int {
		return cmp.Compare(slices.Index(order, a.Status), slices.Index(order, b.Status))
	})
	v.Status = findings[0].Status
	briefs := make([]string, len(findings))
	for i, f := range findings {
		briefs[i] = strings.TrimSuffix(f.Brief, ".")
	}
	v.Sentence = capital(strings.Join(briefs, "; ")) + "."
	return v
}
