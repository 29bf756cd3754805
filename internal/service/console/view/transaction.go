package view

import (
	"github.com/brolga-io/brolga/internal/client/jsontype"
	"github.com/brolga-io/brolga/internal/client/manage"
)

// TransactionQuery selects a page of transactions.
type TransactionQuery struct {
	Search string          `json:"q,omitempty" doc:"Case-insensitive substring of the transactional ID, or a producer ID."`
	All    bool            `json:"all,omitempty" doc:"Include transactional IDs that have no open transaction."`
	Topic  string          `json:"topic,omitempty" doc:"Return only transactions that are open in this topic, and list only its partitions."`
	Sort   TransactionSort `json:"sort,omitempty" doc:"Default: by age, oldest first. IDs without an open transaction come last."`
	Desc   bool            `json:"desc,omitempty"`
	Offset int             `json:"offset,omitempty"`
	Limit  int             `json:"limit,omitempty" doc:"Default: 100."`
}

// TransactionSort is a column to sort transactions by.
type TransactionSort string

// Values implements Enum.
func (TransactionSort) Values() []string {
	return []string{"age", "id", "state", "producerId", "partitions"}
}

// TransactionPage is a page of transactions.
type TransactionPage struct {
	Transactions []Transaction   `json:"transactions"`
	Total        int             `json:"total"`
	Matched      int             `json:"matched"`
	Problem      string          `json:"problem,omitempty" doc:"Reason why the list is incomplete, such as an unreachable coordinator."`
	AsOf         jsontype.Millis `json:"asOf"`
}

// Transaction is the open or last transaction of a producer.
type Transaction struct {
	ID            string                 `json:"id" doc:"Transactional ID; empty if it is hidden, or if no coordinator tracks the producer."`
	State         string                 `json:"state" doc:"Transaction state, such as Ongoing, PrepareCommit or CompleteAbort; empty if no coordinator tracks the producer."`
	Hanging       bool                   `json:"hanging" doc:"Whether the transaction is open in some partitions but not tracked by any coordinator."`
	Coordinator   int32                  `json:"coordinator" doc:"-1 if there is none."`
	ProducerID    jsontype.Int64         `json:"producerId"`
	Epoch         int32                  `json:"epoch" doc:"-1 if unknown."`
	TimeoutMs     jsontype.Millis        `json:"timeoutMs" doc:"transaction.timeout.ms; 0 if unknown."`
	Began         *jsontype.Millis       `json:"began,omitempty" doc:"Start time. For a hanging transaction, the time of its last write."`
	Partitions    int                    `json:"partitions"`
	PartitionList []TransactionPartition `json:"partitionList" doc:"Limited to the first 20 partitions in list responses."`
	Groups        []string               `json:"groups" doc:"Groups that have consumed everything before the transaction. With read_committed, they are blocked until it ends."`
	Checked       bool                   `json:"checked" doc:"Whether groups is known. It is not for the first ten seconds."`
	AsOf          jsontype.Millis        `json:"asOf"`
}

// TransactionPartition is a partition that a transaction writes to.
type TransactionPartition struct {
	Topic     string          `json:"topic"`
	Partition int32           `json:"partition"`
	From      *jsontype.Int64 `json:"from,omitempty" doc:"Offset of the transaction's first record; absent if it has no pending records in the partition."`
	HoldsUp   bool            `json:"holdsUp" doc:"Whether this is the oldest open transaction in the partition, which blocks read_committed consumers."`
	Waiting   jsontype.Int64  `json:"waiting" doc:"Number of offsets that read_committed consumers cannot read yet; 0 unless holdsUp is true."`
	Hanging   bool            `json:"hanging"`
	Groups    []string        `json:"groups"`
}

// AbortTransaction aborts an open transaction. With ?dryRun=true the response only describes
// the effect.
type AbortTransaction struct {
	Epoch int32            `json:"epoch" doc:"The producer epoch that was displayed. It prevents aborting a later transaction of the same producer."`
	Began *jsontype.Millis `json:"began,omitempty" doc:"The start time that was displayed."`
}

// AbortedTransaction is the result of aborting a transaction.
type AbortedTransaction struct {
	jsontype.Done
	Blocked    string                   `json:"blocked,omitempty" doc:"Reason why the transaction cannot be aborted now."`
	Partitions []manage.PartitionResult `json:"partitions" doc:"Per-partition results. Set only for a hanging transaction."`
}
