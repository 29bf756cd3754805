package console

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/brolga-io/brolga/internal/console/sampler"
	"github.com/brolga-io/brolga/internal/console/view"
	"github.com/brolga-io/brolga/internal/console/wording"
)

// explainLag explains why a group is behind, as far as the protocol reveals it. The most
// likely reason comes first.
func explainLag(k *cluster, s *sampler.Group, e *sampler.Ends, blocking []sampler.BlockingTransaction, v *view.Group) []view.Finding {
	if v.Lag < 0 {
		return []view.Finding{{Status: view.LevelInfo, Code: "no_offsets", Group: s.Name,
			Sentence: "The group has no committed offsets: it never committed, or keeps them elsewhere."}}
	}
	if v.Lag == 0 {
		return []view.Finding{{Status: view.LevelGood, Code: "caught_up", Group: s.Name, Sentence: "The group has read everything."}}
	}
	var all []view.Finding
	add := func(level view.Level, code, fix, sentence string, args ...any) {
		all = append(all, view.Finding{Status: level, Code: code, Group: s.Name, Fix: fix, Sentence: fmt.Sprintf(sentence, args...)})
	}
	describe := k.command("kafka-consumer-groups", "--describe", "--group", s.Name, "--members", "--verbose").String()
	assigned, idle := 0, 0
	for _, m := range s.Members {
		assigned += len(m.Assigned)
		if len(m.Assigned) == 0 {
			idle++
		}
	}
	if n, where := leaderless(k, s); n > 0 {
		add(view.LevelBad, "no_leader", "Start the brokers that are down.", "%s without a leader among those it reads: %s.",
			wording.Count(n, "partition"), where)
	}
	all, heldLag := addBlocking(all, s, blocking)
	switch {
	case len(s.Members) == 0:
		add(view.LevelWarning, "no_members", "Start a consumer with this group.id.", "Nobody is reading: the group has no members.")
	case strings.Contains(s.State, "Rebalance") || s.State == "Assigning" || s.State == "Reconciling":
		add(view.LevelWarning, "rebalancing",
			"If this stays so, a member joins and leaves again and again: look at its log, session.timeout.ms and max.poll.interval.ms.",
			"The members are just sharing out the partitions (%s); nobody reads meanwhile.", s.State)
	case v.Out == 0 && s.Kind == kindShare:
		add(view.LevelWarning, "not_accepting", "Look whether the members get on with what they hold, and say what became of it.",
			"It has %s, but the oldest record is not done.", wording.Count(len(s.Members), "member"))
	case v.Out == 0 && heldLag < int64(v.Lag):
		add(view.LevelWarning, "not_committing",
			"Look whether the consumer processes records, and whether enable.auto.commit or its own commits work.",
			"It has %s, but the committed offsets do not move.", wording.Count(len(s.Members), "member"))
	}
	if hot, share := hotPartition(s, e, int64(v.Lag)); hot != nil && len(s.Commits) > 1 &&
		!slices.ContainsFunc(blocking, func(h sampler.BlockingTransaction) bool { return h.TopicPartition == *hot }) {
		add(view.LevelWarning, "hot_partition", "One partition is read by one member: spread the keys, or make reading one record faster.",
			"%.0f %% of the lag is in one partition, %s-%d.", share*100, hot.Topic, hot.Partition)
	}
	if n := len(s.Members); n > 0 && n < assigned && v.Out > 0 && v.Trend != view.TrendFalling {
		add(view.LevelInfo, "few_members", "Start more members: up to one for each partition.",
			"%s for %s; more members could read more at a time.", wording.Count(n, "member"), wording.Count(assigned, "partition"))
	}
	if v.Out > 0 && v.In > v.Out {
		add(view.LevelWarning, "too_slow", "Add members up to the number of partitions, or make reading one record faster.",
			"%.1f records a second are written, %.1f are read.", v.In, v.Out)
	}
	if idle > 0 {
		add(view.LevelInfo, "idle_members", "More members than partitions cannot read more.", "%s without a partition.",
			wording.Count(idle, "member"))
	}
	if v.DrainMs != nil && v.Trend == view.TrendFalling {
		add(view.LevelGood, "catching_up", "", "It is catching up: about %s at this pace.", duration(int64(*v.DrainMs)))
	}
	if len(all) == 0 {
		add(view.LevelInfo, "behind", "", "It is %d records behind and reads %.1f a second.", v.Lag, v.Out)
	}
	all[0].Command = describe
	return all
}

// addBlocking adds the transactions that a group waits for, and returns how much of its lag
// they explain.
func addBlocking(all []view.Finding, s *sampler.Group, blocking []sampler.BlockingTransaction) ([]view.Finding, int64) {
	lag := int64(0)
	partitions := map[*sampler.Transaction][]string{}
	var txns []*sampler.Transaction // the oldest first
	for _, h := range blocking {
		l, _ := sampler.LagOf(sampler.PartitionEnds{End: h.End}, s.Commits[h.TopicPartition].Offset)
		lag += l
		if partitions[h.Transaction] == nil {
			txns = append(txns, h.Transaction)
		}
		partitions[h.Transaction] = append(partitions[h.Transaction], fmt.Sprintf("%s-%d", h.Topic, h.Partition))
	}
	const most = 3
	for _, t := range txns[:min(most, len(txns))] {
		f := view.Finding{Status: view.LevelWarning, Code: "open_transaction", Group: s.Name,
			Sentence: fmt.Sprintf("Held up by an open transaction in %s.", firstNames(partitions[t])),
			Fix:      "With isolation.level=read_committed nothing after it is read until it ends."}
		if t != nil {
			producer := view.Int64(t.Producer)
			f.Producer = &producer
			ms := blocking[slices.IndexFunc(blocking, func(h sampler.BlockingTransaction) bool { return h.Transaction == t })].OpenMs
			f.Sentence = fmt.Sprintf("Held up by %s for %s, in %s.", transactionName(t), duration(ms), firstNames(partitions[t]))
		}
		all = append(all, f)
	}
	return all, lag
}

// blockingTransactions returns the transactions that a group waits for.
func (c *call) blockingTransactions(k *cluster, s *sampler.Group, e *sampler.Ends) []sampler.BlockingTransaction {
	if s.Lag(e, "") <= 0 || len(s.Members) == 0 {
		return nil
	}
	const timeout = 500 * time.Millisecond
	ctx, cancel := context.WithTimeout(c, timeout)
	defer cancel()
	t := k.LatestTransactions(ctx)
	if t == nil {
		return nil // the page does without it, and is updated when it arrives
	}
	var blocking []sampler.BlockingTransaction
	for p, h := range k.BlockingTransactions(t, e) {
		if _, reads := s.Commits[p]; reads && k.IsWaiting(ctx, s, h) {
			blocking = append(blocking, h)
		}
	}
	slices.SortFunc(blocking, func(a, b sampler.BlockingTransaction) int {
		return cmp.Or(cmp.Compare(b.OpenMs, a.OpenMs), sampler.ComparePartitions(a.TopicPartition, b.TopicPartition))
	})
	return blocking
}

func leaderless(k *cluster, s *sampler.Group) (n int, where string) {
	m := k.Meta.Newest.Load()
	if m == nil {
		return 0, ""
	}
	for p := range s.Commits {
		t := m.Topics[p.Topic]
		if t != nil && int(p.Partition) < len(t.Partitions) && t.Partitions[p.Partition].Leader < 0 {
			n++
			where = fmt.Sprintf("%s-%d", p.Topic, p.Partition)
		}
	}
	return n, where
}

// hotPartition returns the partition that has most of the lag, if there is one.
func hotPartition(s *sampler.Group, e *sampler.Ends, lag int64) (*sampler.TopicPartition, float64) {
	const most, least = 0.8, 100
	if lag < least {
		return nil, 0
	}
	for p, c := range s.Commits {
		if l, ok := sampler.LagOf(e.Get(p.Topic, p.Partition), c.Offset); ok && float64(l) > most*float64(lag) {
			return &p, float64(l) / float64(lag)
		}
	}
	return nil, 0
}

// duration formats a duration for a sentence.
func duration(ms int64) string {
	s := ms / 1000
	switch {
	case s < 1:
		return "a second"
	case s < 120:
		return fmt.Sprintf("%d seconds", s)
	case s < 7200:
		return fmt.Sprintf("%d minutes", s/60)
	case s < 48*3600:
		return fmt.Sprintf("%d hours", s/3600)
	}
	return fmt.Sprintf("%d days", s/86400)
}
