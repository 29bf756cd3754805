//go:build integration

package commands

import (
	"fmt"
	"testing"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
	"golang.org/x/sync/errgroup"

	"github.com/brolga-io/brolga/internal/cli/clitest"
	"github.com/brolga-io/brolga/test/framework/harness"
)

func topics(s shell) {
	s.exits(0, "brolga topic create t1 --dry-run", "will be created")
	s.run("brolga topic create t1 -p 2 -c cleanup.policy=compact,delete; seq 5 | brolga produce t1 -p 1 -k k")
	s.exits(1, "brolga topic create t1 t2", "t2 was created.*t1.*already exists")
	s.exits(1, "brolga topic alter t1 --set retention.ms=9999999", "can discard.*--yes")
	s.exits(1, "brolga topic alter t1 --unset cleanup.policy", "may discard.*--yes")
	s.exits(1, "brolga topic alter t1 --unset retention.mss", "no config")
	s.run("brolga topic alter t1 --set retention.ms=-1; brolga topic add-partitions t1 --total 3 -y")
	s.soonExits(0, "brolga topic describe t1", "3 partitions.*compact,delete topic retention.ms -1 topic")
	s.exits(0, "brolga topic delete-records t1 --all --dry-run -y", "5 records will be")
	s.exits(0, "brolga topic delete-records t1 --before-time 1h -y", "0 records deleted")
	s.run("brolga consume t1 -g slow -n 1; for n in 3 2; do brolga topic delete-records t1 -p 1 --before-offset $n -y; done")
	s.exits(1, "brolga consume t1 -g slow --follow -n 1", "Offsets 1 to 2 of partition 1 were deleted")
	s.prints("brolga consume t1", "4 5")
	s.run("brolga topic create t3 -c cleanup.policy=compact; brolga produce t3 -k k --value v")
	s.exits(1, "brolga topic delete-records t3 --all --dry-run", "0 records will be.*t3-0")
	s.exits(1, "brolga topic delete-records t3 --all -y", "0 records deleted.*t3-0")
	s.exits(1, "brolga topic delete t1", "--yes")
	s.exits(1, "brolga topic delete t1 t. -y", "Nothing was changed")
	s.prints("brolga topic delete t1 t. --if-exists -y", "Topic t1 was deleted.")
	s.soonExits(1, "brolga topic describe t1", "does not exist")
}

func units(s shell) {
	s.run("brolga topic create units -c retention.ms=7d -c retention.bytes=10GiB; seq 3 | brolga produce units")
	s.soonExits(0, "brolga topic describe units", "retention.bytes 10737418240 topic retention.ms 604800000 topic")
	s.exits(0, "brolga topic alter units -c retention.ms=168h --json", `"changed": false`)
	s.exits(1, "brolga topic alter units -c retention.ms=1d", "604800000 86400000.*can discard.*--yes")
	s.run("echo 'topics: [{name: units, partitions: 1, configs: {retention.ms: 7d, retention.bytes: 10GiB}}]' > f; brolga diff f")
	s.exits(1, "sed -i s/7d/6d/ f; brolga apply f", "604800000 -> 518400000.*can discard")
	s.exits(0, "brolga topic alter units -c retention.ms=8d", "691200000")
	s.exits(0, "brolga topic list 'unit?' --wide", `RECORDS SIZE units 1 1 3 \d+ bytes$`)
	s.exits(0, "brolga topics --bootstrap-server $BROLGA_BOOTSTRAP_SERVER --create --topic u --config retention.ms=7d || true", "type LONG")
}

func groups(s shell) {
	s.run("brolga topic create g -p 2; seq 9 | brolga produce g -p 0")
	s.prints("brolga consume g -g g1 -n 2; brolga consume g -g g1 -n 1", "1 2 3")
	s.exits(1, "brolga consume g -g g1 > /dev/full", "no space")
	s.exits(1, "brolga group reset-offsets g1 --to-latest", "--yes")
	s.exits(0, "brolga group reset-offsets g1 --to-latest --dry-run", "6 skipped")
	s.prints("brolga group list --topic g | awk 'NR > 1 {print $1, $2, $3, $4, $5}'", "g1 classic Empty 0 6")
	s.exits(0, "brolga group reset-offsets g2 --to-group g1 -y", "g 0 - 3.*does not exist")
	s.run("echo g,0,6 > plan.csv")
	for _, c := range [][2]string{
		{"--topic g:0 --shift-by -2", "2"}, {"--to-offset 7", "8"}, {"--to-time 1h", "1"}, {"--to-latest", ""}, {"--to-earliest", "1"},
		{"--shift-by 9223372036854775807", ""}, {"--from-file plan.csv", "7"},
	} {
		s.prints("brolga group reset-offsets g1 -y "+c[0]+" >&2; brolga consume g -g g1 -n 1", c[1])
	}

	member, out := s.background("consume g -g g1 --follow -n 3")
	out.WaitLines(2)
	s.soonExits(0, "brolga group describe g1", "g1 classic Stable 1 0.*g:0,1")
	for _, command := range []string{"group reset-offsets g1 --to-earliest -y", "group delete g1 g2 -y", "consume g -g g1"} {
		s.exits(1, "brolga "+command, "has 1 member")
	}
	s.exits(1, "brolga group delete-offsets g1 --topic g --dry-run", "subscribed")
	s.exits(1, "brolga group delete-offsets g1 --topic g -y", "subscribed")
	s.run("seq 10 12 | brolga produce g -p 0")
	s.check(member.Wait())
	s.prints("brolga consume g -g g1", "11 12")
	s.run("brolga group delete-offsets g1 --topic g:0 -y")
	s.exits(0, "brolga group describe g1", "END LAG g 1 0 0 0$")
	s.prints("brolga group delete g1 g2 -y; brolga group list --topic g", "Group g1 was deleted. Group g2 was deleted.")
}

// manyGroups has more groups than the console describes in one poll.
func manyGroups(s shell) {
	s.run("brolga topic create many; seq 7 | brolga produce many")
	admin, offsets := harness.Admin(s.T, s.address), kadm.Offsets{}
	offsets.AddOffset("many", 0, 0, -1)
	var commits errgroup.Group
	for i := range 310 {
		commits.Go(func() error { return admin.CommitAllOffsets(s.Context(), fmt.Sprint("many-", i), offsets) })
	}
	s.check(commits.Wait())
	s.prints("brolga group list --topic many | awk '$5 == 7' | wc -l", "310")
}

func otherGroupTypes(s shell) {
	s.run("brolga topic create kinds -p 2; seq 4 | brolga produce kinds -p 0")
	topic := kgo.ConsumeTopics("kinds")
	topology := []clitest.Subtopology{{SubtopologyID: "0", SourceTopics: []string{"kinds"}}}
	for kind, leave := range map[string]func(){
		"share":    harness.NewFranz(s.T, s.address, topic, kgo.ShareGroup("share")).Close,
		"consumer": harness.NewFranz(s.T, s.address, topic, kgo.ConsumerGroup("consumer"), kgo.ServerSideBalancer()).Close,
		"streams":  clitest.StreamsMember{Group: "streams", Process: "p", Topology: topology}.Join(s.T, s.address),
	} {
		s.soonExits(0, "brolga group list --type "+kind, kind+" "+kind+` \w+ 1`)
		leave()
		s.soonExits(0, "brolga group reset-offsets --topic kinds --to-offset 1 -y "+kind, "reset")
		s.soonExits(0, "brolga group describe "+kind, kind+" Empty 0 3 .* kinds 0 1 4 3")
	}
	s.exits(1, "brolga group delete-offsets share --topic kinds:0 -y", "whole topic")
	s.run("for g in share consumer streams; do brolga group delete-offsets $g --topic kinds -y; done")
	s.prints("brolga group list --topic kinds", "")
	s.run("brolga group delete share consumer streams -y")
}

func acls(s shell) {
	s.run(`brolga acl create --principal a --operation all --cluster --dry-run
		brolga acl create --principal a --producer --topic sales. --transactional-id tx --prefixed
		brolga acl create --principal a --operation write --topic sales.eu --deny
		brolga acl create --principal many --operation read,DescribeConfigs --topic $(seq -s, 600)`)
	s.soonExits(0, "brolga acl list --principal many | grep -c User:many", "^1200$")
	s.exits(0, "brolga acl create --principal a --operation write --topic sales.eu", "DENY ACL takes precedence")
	s.exits(2, "brolga acl create --principal a --operation write --group g", "no effect")
	for _, mistake := range []string{"a --topic 'sec*'", "a --topic 'pub, secret'", "role:r --topic t", "'User: a' --topic t"} {
		s.exits(1, "brolga acl create --deny --operation read --principal "+mistake, "would never match")
	}
	s.soonExits(0, "brolga acl list --topic sales.eu | grep -c User:a", "^5$")
	s.prints("brolga acl list --topic sales.eu --operation describe | grep -c User:a", "3")
	s.exits(1, "brolga acl delete --topic sales.us -y", "no ACL matches")
	s.exits(0, "brolga acl delete --principal a --dry-run", "6 ACLs will be")
	s.exits(0, "brolga acl delete --principal a --producer --topic sales. --transactional-id tx --prefixed -y", "5 ACLs deleted")
	s.run("brolga acl delete --principal many -y; brolga acl delete --principal a -y")
	s.soonExits(0, "brolga acl list --principal a | tail -n +2", `^User:a DENY WRITE TOPIC sales.eu LITERAL \*$`)
}

func users(s shell) {
	s.exits(2, "BROLGA_SASL_PASSWORD=admin brolga user create u", "BROLGA_USER_PASSWORD")
	s.exits(1, "BROLGA_USER_PASSWORD=x brolga user set-password u", "does not exist")
	s.run("echo secret > file; brolga user create u --password-file file --dry-run")
	s.run("brolga user create u --password-file file --mechanism scram-sha-256")
	s.soonExits(0, "as u topic list --sasl-mechanism SCRAM-SHA-256", "No topics")
	s.exits(1, "BROLGA_USER_PASSWORD=x brolga user create u", "already exists")
	s.run("echo new | brolga user set-password u --password-file - --mechanism SCRAM-SHA-512")
	s.soonExits(0, "PASSWORD=new; as u topic list; as u topic list --sasl-mechanism SCRAM-SHA-256", "No topics")
	s.exits(1, "brolga user delete u nobody -y", "nobody: User not found. Nothing was changed")
	s.prints("brolga user delete u nobody --if-exists -y", "User u was deleted.")
	s.soonExits(1, "brolga user list | grep '^u '", "")
}

func leastPrivilege(s shell) {
	s.run(`brolga topic create own own-dlq other; export BROLGA_USER_PASSWORD=secret
		brolga produce own-dlq --value letter -H __connect.errors.topic=own; brolga consume other -g other
		brolga acl create --principal writer --operation write --topic own
		brolga acl create --principal writer --operation read --topic own-dlq
		brolga acl create --principal writer --operation describe --group sent-back.own-dlq
		brolga acl create --principal reader --operation read --topic own --group own
		brolga acl create --principal writer --operation alter-configs --topic own
		brolga acl create --principal writer --operation describe-configs --topic own --deny
		brolga user create reader; brolga user create writer`)
	s.soonExits(0, "as writer produce own --value v", "1 record written")
	s.exits(1, "as writer topic alter own --set retention.ms=-1", "unknown whether this change discards.*--yes")
	s.exits(0, "as writer topic alter own --set retention.ms=-1 -y", "1 config of own changed")
	s.exits(1, "as writer redrive own-dlq -y", "READ on group sent-back.own-dlq")
	s.prints("as reader consume own; as reader consume own -g own", "v v")
	s.exits(0, "as reader group reset-offsets own --to-earliest -y; as reader group list", `LAG (WAIT )?own classic Empty 0 1( \w+s)?$`)
	s.exits(0, "as reader topic describe own", "DESCRIBE_CONFIGS.*1 partition")
	s.prints("as reader topic list --wide", "TOPIC PARTITIONS REPLICAS RECORDS SIZE own 1 1 1 -")
	s.exits(0, "as writer redrive own-dlq -y --untracked", "1 record from own-dlq redriven")
	for command, need := range map[string]string{
		"reader produce own --value v": "WRITE on topic own", "writer consume own": "READ on topic own",
		"reader consume other": "DESCRIBE on topic other", "reader topic delete other --if-exists -y": "DESCRIBE on topic other",
		"reader group describe other": "DESCRIBE on group other", "reader group delete other --if-exists -y": "DESCRIBE on group other",
		"reader topic create new": "CREATE on topic new", "reader group delete own -y": "DELETE on group own",
		"reader acl list": "DESCRIBE on the cluster", "reader user list": "DESCRIBE on the cluster",
	} {
		s.exits(1, "as "+command, "You need "+need)
	}
}

// The advice must neither skip the retained records nor rewind the other partition.
func TestAdviceForOvertakenGroup(t *testing.T) {
	t.Parallel()
	s := start(t, harness.Start)
	s.run(`brolga topic create t -p 2; for p in 0 1; do echo read | brolga produce t -p $p; done; brolga consume t -g ledger
		seq 5 | brolga produce t -p 0; brolga topic delete-records t -p 0 --before-offset 4 -y`)
	s.exits(0, "brolga group describe ledger", "Records were deleted.*brolga group reset-offsets GROUP --shift-by 0")
	s.run("brolga group reset-offsets ledger --shift-by 0 -y")
	s.prints("kcat -b $BROLGA_BOOTSTRAP_SERVER -G ledger -e -q t", "4 5")
}
