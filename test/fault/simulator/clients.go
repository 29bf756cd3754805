package simulator

import (
	"fmt"
	"math/rand/v2"
	"time"

	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// clients holds all clients of the cluster in a run.
type clients struct {
	w         *simulation
	nextID    int32
	nextPID   int64
	nextValue int
	producers []*producer
	readers   []*reader
	admin     *admin

	txnClients []*txnClient
	nextTxn    int
	nextConn   uint64

	keys           map[string]string // key of each value in the compacted topic
	groupPartition int32             // __consumer_offsets partition of the classic group, as reported by a coordinator
	nextCommit     int64

	consumers          []*consumer
	consumersPartition int32 // __consumer_offsets partition of the consumer group
	consumerCommits    int   // number of acknowledged commits

	shareMembers        []*shareMember
	shareGroupPartition int32 // __consumer_offsets partition of the share group

	streams streamsApp

	scripts          []*script
	offsetAdmin      *offsetAdmin
	shareOffsetAdmin *shareOffsetAdmin
}

// client is a simulated client with its own, possibly stale, metadata.
type client struct {
	w     *simulation
	id    int32 // ID of the client's machine
	rng   *rand.Rand
	image *metadata.Image
}

func (c *clients) client() client {
	id := firstClient + c.nextID
	c.nextID++
	return client{w: c.w, id: id, rng: c.w.rng(fmt.Sprint("client ", id)), image: metadata.Empty()}
}

// anyNode returns a random node to bootstrap from.
func (c *client) anyNode() int32 { return 1 + int32(c.rng.IntN(len(c.w.nodes))) }

// refresh requests the metadata from a random node.
func (c *client) refresh(then func()) {
	c.w.request(c.id, nil, c.anyNode(), "metadata", requestLimit, func(p *process, reply func(any)) {
		if p.feed.published {
			reply(p.feed.image)
		}
	}, func(response any, err error) {
		if image, ok := response.(*metadata.Image); ok && image.EndOffset() >= c.image.EndOffset() {
			c.image = image
		}
		then()
	})
}

// partition returns the client's metadata of a partition, or nil.
func (c *client) partition(topic string, number int32) (*metadata.Topic, *metadata.Partition) {
	t := c.image.TopicByName(topic)
	if t == nil {
		return nil, nil
	}
	return t, t.Partition(number)
}

func (c *client) pause(least, most time.Duration) time.Duration {
	return least + time.Duration(c.rng.Int64N(int64(most-least)))
}

// produced is the response to a Produce request with one batch.
type produced struct {
	durable bool // the leader had no session with the controller, so it may not lose the batch even with acks=1
	code    wire.ErrorCode
	offset  int64
}
