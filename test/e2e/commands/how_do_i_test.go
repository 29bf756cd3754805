//go:build integration

package commands

import (
	"fmt"
	"strings"
	"testing"

	"github.com/brolga-io/brolga/test/framework/fleet"
	"github.com/brolga-io/brolga/test/framework/harness"
)

// answer describes the effect of the commands below one heading.
type answer struct {
	confirm bool   // the last command asks for confirmation
	brokers int    // the size of its own cluster, or 0 for the shared broker
	prepare string // runs before the commands
	inspect string // shows the effect; if it is empty, the commands do
	want    string // a pattern for that output
}

// shop writes three records, of which the group has read the first.
const shop = `brolga topic create orders --partitions 2 --replication-factor 1
printf '%s\n' alice:tea bob:cup carol:pot | brolga produce orders --key-separator : --partition 0
brolga consume orders --group billing --count 1
`

func answers() map[string]answer {
	const (
		describe  = "brolga kafka-topics --bootstrap-server $BROLGA_BOOTSTRAP_SERVER --describe --topic orders"
		resume    = "brolga consume orders --group billing"
		sendLarge = "kcat -P -b $BROLGA_BOOTSTRAP_SERVER -t orders -p 1 -X message.max.bytes=10485760 large"
	)
	return map[string]answer{
		"List topics": {want: `\borders\b`},
		"Get a topic's size on disk and latest offsets": {want: `SIZE 3 [1-9]\d* bytes .* END 0 1 1 1 0 3 `},
		"Purge or truncate a topic": {
			confirm: true, inspect: "brolga produce orders -p 0 --value new >/dev/null; brolga consume orders --format '%o %v'", want: "^3 new$",
		},
		"Delete a topic":                            {confirm: true, inspect: "! brolga consume orders", want: "does not exist"},
		"Change the retention (message TTL)":        {inspect: describe, want: `retention.ms=2592000000\b`},
		"Find out why old messages are not deleted": {want: `expires at .* retention.ms=604800000`},
		"Increase the number of partitions":         {confirm: true, inspect: describe, want: "PartitionCount: 6 "},
		"Rename a topic, or reduce its partitions": {
			prepare: "brolga produce orders -p 1 --key dave --value jug",
			inspect: `brolga consume purchases --format '%p:%k:%v\n' | sort`, want: "^0:alice:tea 0:bob:cup 0:carol:pot 0:dave:jug$",
		},
		"Increase the replication factor": {confirm: true, brokers: 3, inspect: describe, want: `(Isr: \d,\d,\d.*){2}`},
		"Send a message with a key and headers": {
			inspect: `brolga consume orders --format '%k %v %h{%k=%v}\n'`, want: "alice paid source=shop",
		},
		"Send a file to a topic":                      {prepare: "seq 5 >lines.txt", inspect: "brolga consume orders | wc -l", want: "^8$"},
		"Consume from a specific offset or timestamp": {want: "^pot$"},
		"Send large messages": {
			prepare: "head -c 10000000 /dev/zero >large; ! " + sendLarge,
			inspect: sendLarge + "; kcat -C -b $BROLGA_BOOTSTRAP_SERVER -t orders -p 1 -c 1 -q -f %S", want: "^10000000$",
		},
		"Read all messages from the beginning": {want: "^tea cup pot$"},
		"View the last messages":               {want: "^cup pot$"},
		"Find a message by key":                {want: "^tea$"},
		"Count the messages in a topic":        {prepare: `brolga produce orders --value $'two\nlines'`, want: "^4$"},
		"Delete a single message": {
			prepare: "brolga produce orders -p 1 --key alice --value jug",
			inspect: "brolga consume orders --json", want: `("key":"alice","value":null.*){2}`,
		},
		"Check consumer lag":                            {want: `orders 0 1 3 2\b`},
		"Reset offsets to replay or reprocess messages": {confirm: true, inspect: resume, want: "^tea cup pot$"},
		"Skip a bad message (poison pill)":              {confirm: true, inspect: resume, want: "^pot$"},
		"Delete a consumer group":                       {confirm: true, inspect: "! brolga group describe billing", want: "not found"},
	}
}

// TestHowDoI runs every example of the page on a topic and a group of its own, and checks its effect.
func TestHowDoI(t *testing.T) {
	t.Parallel()
	shared := harness.Start(t)
	blocks := harness.CodeBlocks(t, "docs/use/how-do-i.md")
	if len(blocks) != len(answers()) {
		t.Errorf("the page has %d examples, want %d", len(blocks), len(answers()))
	}
	for i, block := range blocks {
		t.Run(block.Heading, func(t *testing.T) {
			a, ok := answers()[block.Heading]
			if !ok {
				t.Fatal("add the effect of this example to answers")
			}
			address := shared.Address
			if a.brokers > 0 {
				address = fleet.Start(t, a.brokers, "offsets.topic.num.partitions=1").Bootstrap()
			}
			s := newShell(t, address)
			rename := strings.NewReplacer("orders", fmt.Sprint("orders-", i), "billing", fmt.Sprint("billing-", i)).Replace
			s.run(rename(shop + a.prepare))
			script := rename(strings.TrimSpace(block.Text))
			if a.confirm {
				script += " --yes"
			}
			if a.inspect == "" {
				s.exits(0, script, rename(a.want))
				return
			}
			s.run(script)
			s.soonExits(0, rename(a.inspect), rename(a.want))
		})
	}
}
