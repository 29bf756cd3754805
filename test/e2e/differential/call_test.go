//go:build integration

package differential

import (
	"fmt"
	"math/rand/v2"
	"reflect"
	"time"

	"github.com/brolga-io/brolga/internal/broker/api"
	"github.com/brolga-io/brolga/internal/model/wire"
)

const (
	timeoutMs         = 30_000
	longTimeoutMs     = 900_000 // never expires during a sequence
	unknownProducerID = 1 << 40 // and above
	anyValue          = 1       // in the filters of ACLs
)

// A sequence starts with the topics a and b. The last two can be created by streams groups.
var allTopics = []string{"a", "b", "c", "d.e", "d_e", "changelog", "repartition"}

// clients is what the clients of a sequence have learned from one broker.
type clients struct {
	prefix, user string
	topicIDs     map[string]wire.UUID // an ID is kept after its topic has been deleted
	producers    map[string]*producer
	members      map[string]*member
	fetchSession fetchSession
	pending      map[string]bool // the partitions for which a group has ever been sent a transactional offset
}

func newClients(prefix, user string) *clients {
	return &clients{
		prefix: prefix, user: user, topicIDs: map[string]wire.UUID{}, producers: map[string]*producer{}, members: map[string]*member{},
		pending: map[string]bool{},
	}
}

// choices determine a request, given the state of the clients.
type choices struct {
	// Seed 0 selects the first alternative of every choice, which gives the most ordinary request.
	seed uint64
	// actor is the number of the member or producer, starting at 1. With 0, the seed selects it.
	actor int
	// careful excludes the choices that are made rarely, which are mostly mistakes.
	careful bool
	// topic and group override the corresponding choice.
	topic, group string
}

// builder builds a request. It must make the same choices in the same order whichever broker it is called for.
type builder func(*call) wire.Request

// call is a request to one broker.
type call struct {
	*clients
	choices
	random     *rand.Rand
	oldClients bool
	unusual    bool // a rare choice has been made
	patience   time.Duration

	request  wire.Request
	version  int16
	clientID string   // requests with the same client ID share a connection
	member   *member  // the sender, if it is the member of a group
	joins    bool     // the request is a heartbeat with epoch 0
	followUp builder  // a request to send after the response
	remarks  []string // facts for the transcript that the request does not show
	learn    func(wire.Message)
}

func newCall(s *session, to *side, c choices) *call {
	random := rand.New(rand.NewPCG(c.seed, 0))
	return &call{clients: to.clients, choices: c, random: random, oldClients: s.oldClients, patience: s.patience, clientID: "client"}
}

// onResponse registers the function that updates the clients' state.
func onResponse[R wire.Message](c *call, f func(R)) {
	c.learn = func(resp wire.Message) { f(resp.(R)) }
}

func (c *call) intN(n int) int {
	if c.seed == 0 {
		return 0
	}
	return c.random.IntN(n)
}

func (c *call) oneIn(n int) bool { return c.intN(n) == n-1 }

// rarely is true at most once for a request, because a request with two mistakes shows only which check comes first.
func (c *call) rarely() bool {
	unusual := c.oneIn(12) && !c.careful && !c.unusual
	c.unusual = c.unusual || unusual
	return unusual
}

func pick[T any](c *call, values ...T) T { return values[c.intN(len(values))] }

// mostly returns usual or, rarely, one of the others.
func mostly[T any](c *call, usual T, others ...T) T {
	if c.rarely() {
		return pick(c, others...)
	}
	return usual
}

// some returns one element or, less often, up to three. They name different resources: what a broker does with duplicates is covered
// by the checklist of invalid input.
func some[T any](c *call, element func() T) []T {
	var elements []T
	seen := map[string]bool{}
	n := newNormalizer(c.prefix)
	for range mostly(c, pick(c, 1, 1, 1, 1, 2), 0, 3) {
		e := element()
		identity := n.convert("", reflect.ValueOf(e)).identity()
		if identity == "" || !seen[identity] {
			elements = append(elements, e)
		}
		seen[identity] = true
	}
	return elements
}

func versionRange(key int16) (lowest, highest int16) {
	lowest, highest, _ = api.SupportedVersions(key)
	return lowest, highest
}

// oldVersions are the highest versions that Kafka 3.1's client sends, where later ones have changed the protocol.
var oldVersions = map[int16]int16{
	wire.APIKeyProduce: 9, wire.APIKeyEndTxn: 3, wire.APIKeyTxnOffsetCommit: 3, wire.APIKeyInitProducerId: 4,
	wire.APIKeyAddPartitionsToTxn: 3, wire.APIKeyAddOffsetsToTxn: 3, wire.APIKeyOffsetCommit: 8, wire.APIKeyOffsetFetch: 8,
	wire.APIKeyJoinGroup: 7, wire.APIKeyLeaveGroup: 4,
}

// useVersion selects the version of the request, which is any supported one in a quarter of the cases.
func (c *call) useVersion(key int16) {
	lowest, highest := versionRange(key)
	c.version = highest
	if old, changed := oldVersions[key]; changed && c.oldClients {
		c.version = old
	}
	if c.oneIn(4) && !c.careful {
		c.version = lowest + int16(c.intN(int(highest-lowest)+1))
	}
}

func (c *call) topicName() string {
	if c.topic != "" {
		return c.prefix + c.topic
	}
	return c.prefix + mostly(c, pick(c, "a", "a", "a", "b"), "c")
}

// topicID returns an ID that no topic has if the topic has never existed.
func (c *call) topicID(name string) wire.UUID {
	if id, known := c.topicIDs[name]; known {
		return id
	}
	return wire.UUID{0: 1, 15: name[len(name)-1]}
}

func (c *call) partition() int32 { return mostly(c, pick[int32](c, 0, 0, 0, 1), 2, -1) }

func (c *call) partitions() []int32 { return some(c, c.partition) }

func (c *call) leaderEpoch() int32 { return mostly[int32](c, -1, 0, 50) }

func (c *call) groupID() string {
	if c.group != "" {
		return c.prefix + c.group
	}
	return mostly(c, c.prefix+"g", c.prefix+"h", c.prefix+"h", c.prefix+"h")
}

// actorNumber returns a number from 1 to n, preferring the low ones.
func (c *call) actorNumber(n int) int {
	if c.actor != 0 {
		return c.actor
	}
	return 1 + min(c.intN(n), c.intN(n+1))
}

// nullable returns nil for an empty string.
func nullable(s string) *string {
	if s == "" {
		return nil
	}
	return &s
}

func stateKey(parts ...any) string { return fmt.Sprintln(parts...) }

func stateOf[T any](states map[string]*T, initial T, key ...any) *T {
	name := stateKey(key...)
	if states[name] == nil {
		states[name] = &initial
	}
	return states[name]
}
