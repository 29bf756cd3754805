package console

import (
	"cmp"
	"slices"
	"strconv"
	"strings"

	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/brolga-io/brolga/internal/client/clusterinfo"
	"github.com/brolga-io/brolga/internal/client/failure"
	"github.com/brolga-io/brolga/internal/client/jsontype"
	"github.com/brolga-io/brolga/internal/client/monitor/sampler"
	"github.com/brolga-io/brolga/internal/service/console/view"
)

// latestTransactions returns the latest snapshot of open transactions, or an error if none is available.
func (c *call) latestTransactions(k *cluster) (*sampler.Transactions, error) {
	if t := k.LatestTransactions(c); t != nil {
		return t, nil
	}
	return nil, cmp.Or(k.Transactions.Problem(), c.NoResponseYet())
}

func (c *call) listTransactions(q view.TransactionQuery) (view.TransactionPage, error) {
	k := c.k
	t, err := c.latestTransactions(k)
	if err != nil {
		return view.TransactionPage{}, err
	}
	if t.TooOld {
		return view.TransactionPage{}, kerr.UnsupportedVersion
	}

	all, missing := t.Open, t.Missing
	if q.All {
		ids := k.TransactionalIDs.Fresh(c, k.Now, k.TransactionalIDs.Interval())
		if ids == nil {
			return view.TransactionPage{}, cmp.Or(k.TransactionalIDs.Problem(), c.NoResponseYet())
		}
		all, missing = t.WithIdle(ids), cmp.Or(missing, ids.Missing)
	}

	page := view.TransactionPage{Total: len(all), AsOf: jsontype.Millis(t.At.UnixMilli())}
	if missing != nil {
		f, _ := failure.Explain(missing)
		page.Problem = "Some transactions may be missing: " + f.Message
	}

	rows := findTxns(all, q)
	sortTxns(rows, q.Sort, q.Desc)
	page.Matched = len(rows)
	rows = pageOf(rows, q.Offset, q.Limit)
	if q.All {
		rows = k.WithDetails(c, rows)
	}

	e := k.Ends.Newest.Load()
	blocking := k.BlockingTransactions(t, e)
	groups := c.blockedGroups()
	const maxPartitions = 20
	for _, s := range rows {
		page.Transactions = append(page.Transactions, transactionView(s, t, q.Topic, maxPartitions, blocking, groups))
	}
	return page, nil
}

// findTxns returns the transactions that match the search text, by transactional ID or producer ID, and the topic of a query.
func findTxns(all []*sampler.Transaction, q view.TransactionQuery) []*sampler.Transaction {
	words := strings.Fields(strings.ToLower(q.Search))
	var found []*sampler.Transaction
	for _, s := range all {
		if !containsAll(s.ID, words) && q.Search != strconv.FormatInt(s.Producer, 10) {
			continue
		}
		if q.Topic != "" && !slices.ContainsFunc(s.Partitions, func(p sampler.TransactionPartition) bool { return p.Topic == q.Topic }) {
			continue
		}
		found = append(found, s)
	}
	return found
}

// sortTxns sorts rows by a column. When sorting by age, producers without an open transaction come last.
func sortTxns(rows []*sampler.Transaction, by view.TransactionSort, desc bool) {
	column := func(a, b *sampler.Transaction) int {
		switch by {
		case "id":
			return cmp.Compare(a.ID, b.ID)
		case "state":
			return cmp.Compare(a.State, b.State)
		case "producerId":
			return cmp.Compare(a.Producer, b.Producer)
		case "partitions":
			return cmp.Compare(len(a.Partitions), len(b.Partitions))
		}
		return cmp.Compare(b.Began, a.Began)
	}

	byAge := by == "" || by == "age"
	desc = desc || by == "" // by default, the oldest comes first
	idle := func(s *sampler.Transaction) int {
		if byAge && !s.Open() && !s.Hanging() {
			return 1
		}
		return 0
	}

	slices.SortStableFunc(rows, func(a, b *sampler.Transaction) int {
		order := column(a, b)
		if desc {
			order = -order
		}
		return cmp.Or(cmp.Compare(idle(a), idle(b)), order, cmp.Compare(a.ID, b.ID), cmp.Compare(a.Producer, b.Producer))
	})
}

// transactionView converts a transaction for the API, listing at most maxPartitions partitions. If topic is not empty,
// only its partitions are listed.
func transactionView(
	s *sampler.Transaction, t *sampler.Transactions, topic string, maxPartitions int,
	blocking map[clusterinfo.TopicPartition]sampler.BlockingTransaction, groups map[string][]string,
) view.Transaction {
	v := view.Transaction{ID: s.ID, State: s.State, Coordinator: s.Coordinator, ProducerID: jsontype.Int64(s.Producer),
		Epoch: s.Epoch, TimeoutMs: jsontype.Millis(s.TimeoutMs), Partitions: len(s.Partitions), AsOf: jsontype.Millis(t.At.UnixMilli())}
	v.Hanging = s.Hanging() && !s.MayBeHidden
	if s.Began >= 0 {
		began := jsontype.Millis(s.Began)
		v.Began = &began
	}

	for _, p := range s.Partitions {
		row := view.TransactionPartition{Topic: p.Topic, Partition: p.Partition, Hanging: p.Hanging != nil && !s.MayBeHidden}
		if p.From >= 0 {
			from := jsontype.Int64(p.From)
			row.From = &from
		}
		if h, ok := blocking[p.TopicPartition]; ok && h.Transaction == s {
			row.HoldsUp, row.Waiting, row.Groups = true, jsontype.Int64(h.End-h.Stable), groups[p.Topic+"-"+text(p.Partition)]
			v.Groups = append(v.Groups, row.Groups...)
		}
		if (topic == "" || p.Topic == topic) && len(v.PartitionList) < maxPartitions {
			v.PartitionList = append(v.PartitionList, row)
		}
	}

	slices.Sort(v.Groups)
	v.Groups = slices.Compact(v.Groups)
	return v
}

// producerID parses the producer ID in the request path.
func (c *call) producerID() (int64, error) {
	id, err := strconv.ParseInt(c.pathValue("producer"), 10, 64)
	if err != nil || id < 0 {
		return 0, failure.NotFound("Producer ID not found.")
	}
	return id, nil
}

// transaction returns the details of a producer's open transaction, or of its last transaction if none is open.
func (c *call) transaction() (view.Transaction, error) {
	k := c.k
	id, err := c.producerID()
	if err != nil {
		return view.Transaction{}, err
	}

	t, err := c.latestTransactions(k)
	if err != nil {
		return view.Transaction{}, err
	}
	s := t.Get(id)
	if s == nil {
		if s, err = k.LastTransaction(c, id); err != nil {
			return view.Transaction{}, err
		}
	}

	blocking := k.BlockingTransactions(t, k.Ends.Newest.Load())
	const maxPartitions = 1000
	return transactionView(s, t, "", maxPartitions, blocking, c.blockedGroups()), nil
}

// blockedGroups returns the groups that an open transaction has blocked beyond their limits, by partition as in orders-2.
func (c *call) blockedGroups() map[string][]string {
	c.k.AwaitSamples(c)
	found := map[string][]string{}
	for _, b := range cmp.Or(c.k.Blocked.Newest.Load(), &sampler.BlockedGroups{}).Groups {
		for _, p := range b.Partitions {
			found[p] = append(found[p], b.Group)
		}
	}
	return found
}
