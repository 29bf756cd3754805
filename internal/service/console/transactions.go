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
func (c *call) latestTransactions(cluster *cluster) (*sampler.Transactions, error) {
	cluster.AwaitSamples(c) // for the groups that wait
	if t := cluster.LatestTransactions(c); t != nil {
		return t, nil
	}
	return nil, cmp.Or(cluster.Transactions.Problem(), c.NoResponseYet())
}

func (c *call) listTransactions(query view.TransactionQuery) (view.TransactionPage, error) {
	cluster := c.cluster
	snapshot, err := c.latestTransactions(cluster)
	if err != nil {
		return view.TransactionPage{}, err
	}
	if snapshot.TooOld {
		return view.TransactionPage{}, kerr.UnsupportedVersion
	}

	all, missing := snapshot.Open, snapshot.Missing
	if query.All {
		ids := cluster.TransactionalIDs.Fresh(c, cluster.Now, cluster.TransactionalIDs.Interval())
		if ids == nil {
			return view.TransactionPage{}, cmp.Or(cluster.TransactionalIDs.Problem(), c.NoResponseYet())
		}
		all, missing = snapshot.WithIdle(ids), cmp.Or(missing, ids.Missing)
	}

	page := view.TransactionPage{Total: len(all), AsOf: jsontype.Millis(snapshot.At.UnixMilli())}
	if missing != nil {
		page.Problem = "Some transactions may be missing: " + failure.ExplainFrom("A broker", missing).Message
	}

	rows := matchingTransactions(all, query)
	sortTransactions(rows, query.Sort, query.Desc)
	page.Matched = len(rows)
	rows = pageOf(rows, query.Offset, query.Limit)
	if query.All {
		rows = cluster.WithDetails(c, rows)
	}

	ends := cluster.Ends.Newest.Load()
	blocking := cluster.BlockingTransactions(snapshot, ends)
	const maxPartitions = 20
	for _, txn := range rows {
		page.Transactions = append(page.Transactions, c.transactionView(txn, snapshot, query.Topic, maxPartitions, blocking))
	}
	return page, nil
}

// matchingTransactions returns the transactions that match the search text, by transactional ID or producer ID, and the topic of a query.
func matchingTransactions(all []*sampler.Transaction, q view.TransactionQuery) []*sampler.Transaction {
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

// sortTransactions sorts rows by a column. When sorting by age, producers without an open transaction come last.
func sortTransactions(rows []*sampler.Transaction, by view.TransactionSort, desc bool) {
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
func (c *call) transactionView(
	txn *sampler.Transaction, snapshot *sampler.Transactions, topic string, maxPartitions int,
	blocking map[clusterinfo.TopicPartition]sampler.BlockingTransaction,
) view.Transaction {
	result := view.Transaction{ID: txn.ID, State: txn.State, Coordinator: txn.Coordinator, ProducerID: jsontype.Int64(txn.Producer),
		Epoch: txn.Epoch, TimeoutMs: jsontype.Millis(txn.TimeoutMs), Partitions: len(txn.Partitions),
		AsOf: jsontype.Millis(snapshot.At.UnixMilli())}
	result.Hanging = txn.Hanging() && !txn.MayBeHidden
	result.Checked = snapshot.MayBlock(txn)
	if txn.Began >= 0 {
		began := jsontype.Millis(txn.Began)
		result.Began = &began
	}

	for _, p := range txn.Partitions {
		row := view.TransactionPartition{Topic: p.Topic, Partition: p.Partition, Hanging: p.Hanging != nil && !txn.MayBeHidden}
		if p.From >= 0 {
			from := jsontype.Int64(p.From)
			row.From = &from
		}
		if h, ok := blocking[p.TopicPartition]; ok && h.Transaction == txn {
			row.HoldsUp, row.Waiting, row.Groups = true, jsontype.Int64(h.End-h.Stable), c.cluster.WaitingGroups(c, h)
			result.Groups = append(result.Groups, row.Groups...)
		}
		if (topic == "" || p.Topic == topic) && len(result.PartitionList) < maxPartitions {
			result.PartitionList = append(result.PartitionList, row)
		}
	}

	slices.Sort(result.Groups)
	result.Groups = slices.Compact(result.Groups)
	return result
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
	cluster := c.cluster
	id, err := c.producerID()
	if err != nil {
		return view.Transaction{}, err
	}

	snapshot, err := c.latestTransactions(cluster)
	if err != nil {
		return view.Transaction{}, err
	}
	txn := snapshot.Get(id)
	if txn == nil {
		if txn, err = cluster.LastTransaction(c, id); err != nil {
			return view.Transaction{}, err
		}
	}

	blocking := cluster.BlockingTransactions(snapshot, cluster.Ends.Newest.Load())
	const maxPartitions = 1000
	return c.transactionView(txn, snapshot, "", maxPartitions, blocking), nil
}
