package balancer

import (
	"encoding/json"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/brolga-io/brolga/internal/broker/controller"
	"github.com/brolga-io/brolga/internal/model/adminapi"
	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// table is a config resource of type metadata.BalancerResource.
type table string

const (
	// stateTable holds jobKey and surveyKey.
	stateTable table = "state"
	// pendingTable maps sequence numbers to chunks of moves that have not started.
	pendingTable table = "pending"
	// movingTable maps partitions to their moves in progress.
	movingTable table = "moving"
	// overridesTable records the configs that the job has changed.
	overridesTable table = "overrides"
	// balancedTable lists the brokers that an automatic rebalance has taken into account.
	balancedTable table = "balanced"
	modesTable    table = metadata.BrokerModesName

	// jobKey holds the running or the last job.
	jobKey = "job"
	// surveyKey asks all brokers for the sizes of their replicas while it is set.
	surveyKey = "survey"
)

// read returns the table, which must not be modified.
func (t table) read(image *metadata.Image) map[string]string {
	return image.Config(metadata.BalancerResource, string(t))
}

// set stores a value, or deletes the key if value is empty.
func (t table) set(e controller.Edit, key, value string) {
	if t.read(e.Image())[key] != value {
		e.SetConfig(metadata.Resource{Type: metadata.BalancerResource, Name: string(t)}, key, value)
	}
}

func (t table) clear(e controller.Edit) {
	for key := range t.read(e.Image()) {
		t.set(e, key, "")
	}
}

// idText formats a broker ID or a partition number.
func idText(id int32) string { return strconv.Itoa(int(id)) }

// job is the stored form of a job. Its CopiedBytes count completed moves only.
type job struct {
	// BalanceJob must have no JSON tag, because its fields are stored at the top level of the document.
	adminapi.BalanceJob
	// BusiestBytes is the most that any one broker sends or receives, which determines the duration.
	BusiestBytes int64 `json:"busiestBytes"`
	// InMaintenance lists the targets that return to maintenance if the job is canceled.
	InMaintenance []int32 `json:"inMaintenance"`
}

// loadJob returns the running or the last job, or nil.
func loadJob(image *metadata.Image) *job {
	j := new(job)
	if text := stateTable.read(image)[jobKey]; text == "" || json.Unmarshal([]byte(text), j) != nil {
		return nil
	}
	return j
}

func (j *job) running() bool { return j != nil && j.State == adminapi.Running }

func (j *job) id() string {
	if j == nil {
		return ""
	}
	return j.ID
}

func (j *job) save(e controller.Edit) { stateTable.set(e, jobKey, string(marshal(j))) }

func marshal(v any) []byte {
	b, err := json.Marshal(v)
	if err != nil {
		panic("BUG: " + err.Error()) // numbers and strings always encode successfully
	}
	return b
}

// findPartition returns the partition and its topic, or nil if it does not exist.
func findPartition(image *metadata.Image, p metadata.PartitionID) (*metadata.Topic, *metadata.Partition) {
	t := image.TopicByID(p.TopicID)
	if t == nil {
		return nil, nil
	}
	return t, t.Partition(p.Partition)
}

// move is a planned change of a partition's replicas.
type move struct {
	metadata.PartitionID
	from, to []int32
	// size is the size of one replica in bytes.
	size int64
}

// key returns the key of the move in movingTable.
func (m move) key() string { return m.TopicID.String() + ":" + idText(m.Partition) }

// added returns the brokers that have to copy the partition.
func (m move) added() []int32 { return difference(m.to, m.from) }

func (m move) bytes() int64 { return m.size * int64(len(m.added())) }

// encode returns one line: topic ID, partition, current replicas, new replicas and size.
func (m move) encode() string {
	return fmt.Sprintf("%s %d %s %s %d\n", m.TopicID, m.Partition, joinIDs(m.from), joinIDs(m.to), m.size)
}

// decodeMoves parses lines that encode has written, and ignores others.
func decodeMoves(text string) (moves []move) {
	for line := range strings.Lines(text) {
		fields := strings.Fields(line)
		if len(fields) != 5 {
			continue
		}
		topic, topicErr := wire.ParseUUID(fields[0])
		size, sizeErr := strconv.ParseInt(fields[4], 10, 64)
		partition, from, to := splitIDs(fields[1]), splitIDs(fields[2]), splitIDs(fields[3])
		if topicErr == nil && sizeErr == nil && len(partition) == 1 && from != nil && to != nil {
			moves = append(moves, move{PartitionID: metadata.PartitionID{TopicID: topic, Partition: partition[0]}, from: from, to: to, size: size})
		}
	}
	return moves
}

func joinIDs(ids []int32) string {
	texts := make([]string, len(ids))
	for i, id := range ids {
		texts[i] = idText(id)
	}
	return strings.Join(texts, ",")
}

// splitIDs returns nil if text is not a list of numbers.
func splitIDs(text string) (ids []int32) {
	for field := range strings.SplitSeq(text, ",") {
		id, err := strconv.ParseInt(field, 10, 32)
		if err != nil {
			return nil
		}
		ids = append(ids, int32(id))
	}
	return ids
}

const (
	// chunkBytes is the size at which a chunk of pending moves ends. A chunk is rewritten whenever moves in it start.
	chunkBytes = 4 << 10
	// chunksPerBatch limits the chunks that one edit stores.
	chunksPerBatch = 256
)

// chunk encodes moves as the values of pendingTable.
func chunk(moves []move) (chunks []string) {
	var b strings.Builder
	for i, m := range moves {
		b.WriteString(m.encode())
		if b.Len() >= chunkBytes || i == len(moves)-1 {
			chunks = append(chunks, b.String())
			b.Reset()
		}
	}
	return chunks
}

// chunkKey pads the number, so that the keys sort in the order of the plan.
func chunkKey(n int) string { return fmt.Sprintf("%08d", n) }

// movesInProgress returns the moves in movingTable, in a fixed order.
func movesInProgress(image *metadata.Image) (moves []move) {
	for _, text := range movingTable.read(image) {
		moves = append(moves, decodeMoves(text)...)
	}
	slices.SortFunc(moves, func(a, b move) int {
		if a.TopicID != b.TopicID {
			return slices.Compare(a.TopicID[:], b.TopicID[:])
		}
		return int(a.Partition - b.Partition)
	})
	return moves
}

// difference returns the elements of a that are not in b.
func difference(a, b []int32) (rest []int32) {
	for _, id := range a {
		if !slices.Contains(b, id) {
			rest = append(rest, id)
		}
	}
	return rest
}

func overlap(a, b []int32) bool {
	return slices.ContainsFunc(a, func(id int32) bool { return slices.Contains(b, id) })
}

// targetReplicas returns the replicas that a partition has after its reassignment, if any.
func targetReplicas(p *metadata.Partition) []int32 {
	if len(p.RemovingReplicas) == 0 {
		return p.Replicas
	}
	return difference(p.Replicas, p.RemovingReplicas)
}

// active reports whether a broker is registered, and neither fenced nor shutting down.
func active(image *metadata.Image, id int32) bool {
	b := image.Broker(id)
	return b != nil && b.Active()
}
