package mirror_test

import (
	"regexp"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
	"github.com/twmb/franz-go/pkg/sasl/scram"

	"github.com/brolga-io/brolga/internal/broker/mirror"
	"github.com/brolga-io/brolga/internal/cli/clitest"
	"github.com/brolga-io/brolga/internal/cli/process"
	"github.com/brolga-io/brolga/internal/model/adminapi"
	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/wire"
)

const failoverM, previewM = "brolga mirror failover m", "brolga mirror failover m --dry-run"

// restart makes the brokers forget what they have not stored.
func (c *cluster) restart() {
	c.t.Helper()
	check(c.t, c.RestartNode(c.ctx(), 1))
	c.expectStatus(`"name":"m"`)
}

// expectJobs requires that a share group receives exactly these values of t first.
func (c *cluster) expectJobs(group string, want ...string) {
	c.t.Helper()
	worker, ctx := c.connect(kgo.ShareGroup(group), kgo.ConsumeTopics("t")), c.ctx()
	defer worker.Close()
	var got []string
	for len(got) < len(want) && ctx.Err() == nil {
		for _, r := range worker.PollFetches(ctx).Records() {
			got = append(got, string(r.Value))
		}
	}
	if !slices.Equal(got, want) {
		c.t.Errorf("%s received %q, want %q", group, got, want)
	}
}

// reportRemedies are those for what a mirror does not copy, or cannot check.
var reportRemedies = []remedy{
	{
		name: "remove a group config that would win over the source's", records: "0:a 1:b", offset: 1, whole: true,
		advice: []string{"To get the source's instead, run brolga group alter … --unset … before the group moves"},
		follow: func(s *scene) {
			s.do(s.source, "brolga group alter g --set lag.warning.ms=2h")
			s.see(s.dest, verifyFile, `^Compared .* No differences were found\.\n$`)
			s.do(s.dest, "brolga group alter g --set lag.warning.ms=1h")
			s.see(s.dest, verifyFile, `WARNING  group g: lag.warning.ms is 7200000 in the source and 3600000 in the destination`)
			s.do(s.dest, regexp.MustCompile(`brolga group alter g --unset \S+`).FindString(s.last))
			s.do(s.dest, "brolga mirror promote m")
			s.see(s.dest, "kafka-configs --describe --group g", "lag.warning.ms=7200000")
		},
	},
	{
		name: "recover the jobs of a share group that had members", records: "0:a 1:b", offset: 1, whole: true,
		advice: []string{"to correct its position, stop its members and run %s", "brolga group reset-offsets %s --topic %s:%d --to-offset %d"},
		follow: func(s *scene) {
			s.source.setStart("workers", "t", 1)
			s.dest.setStart("workers", "t", 2)
			member := &kmsg.ShareGroupHeartbeatRequest{GroupID: "workers", MemberID: "m", SubscribedTopicNames: []string{"t"}}
			s.dest.request(s.dest.client, member, `"ErrorCode":0`)
			const named = "topic t: group workers: the share group has members.* may skip 1 job "
			s.see(s.dest, previewM, named)
			s.see(s.dest, promoteT+" --dry-run", named)
			check(s.T, s.source.Close())
			s.do(s.dest, failoverM+" --yes")
			check(s.T, matches(named, s.last))

			s.dest.expectStart("workers", "t", 2)
			member.MemberEpoch = -1 // it leaves
			s.dest.request(s.dest.client, member, `"ErrorCode":0`)
			s.do(s.dest, regexp.MustCompile(`brolga group reset-offsets .*`).FindString(s.last))
			s.dest.expectJobs("workers", "b")
		},
	},
	{
		name: "rewind a share group whose start offsets could not be stored", records: "0:a 1:b", offset: 1,
		advice: []string{"stop it and run brolga group reset-offsets GROUP --topic TOPIC --to-earliest"},
		follow: func(s *scene) {
			s.dest.setStart("workers", "t", 2)
			s.note(mirror.RewindAdvice)
			s.do(s.dest, strings.Replace(s.advised("brolga group reset-offsets"), "GROUP", "workers", 1))
			s.dest.expectJobs("workers", "a", "b")
		},
	},
	{
		name: "set the configs that the mirror may not read", records: "0:a 1:b", offset: 1, whole: true,
		advice: []string{"set their configs with brolga group alter"},
		follow: func(s *scene) {
			s.proxy.set(func(_, resp wire.Message) {
				if r, ok := resp.(*wire.DescribeConfigsResponse); ok && r.Results[0].ResourceName == "g" {
					r.Results[0].ErrorCode, r.Results[0].Configs = wire.GroupAuthorizationFailed, nil
				}
			})
			s.see(s.dest, previewM, "could not read all groups")
			check(s.T, s.source.Close())
			s.do(s.dest, failoverM)
			s.do(s.dest, "brolga group alter workers --set share.auto.offset.reset=earliest")
			s.dest.expectJobs("workers", "a", "b")
		},
	},
	{
		name: "verify a promoted topic whose source was unreachable", records: "0:a 1:b", offset: 1,
		advice: []string{"once that is reachable, run brolga mirror verify FILE"},
		follow: func(s *scene) {
			s.do(s.dest, promoteT)
			s.do(s.dest, promoteT)
			check(s.T, matches(`^TOPIC.*\n.*\n.*Nothing was changed, because an earlier command`, s.last))
			s.source.produce("t", "c")
			s.dest.install("127.0.0.1:1")
			s.dest.restart()
			for _, line := range []string{promoteT + " --dry-run", promoteT + " --json --yes", promoteT} {
				s.do(s.dest, line)
				check(s.T, matches("its source was not checked", s.last))
			}
			check(s.T, matches("Nothing was changed", s.last))
			s.dest.install(s.source.BootstrapServers())
			s.dest.expectCommand(s.expand(s.advised("brolga mirror verify")), nil, 1, "offsets 2 to 2, which come after the mirror stopped")
		},
	},
}

// loginAdvice is followed by TestFailoverReportRestoresAccessWithoutTheSource.
var loginAdvice = []string{
	"for each that brolga user list lacks, run brolga user create USER --mechanism MECHANISM",
	"create the missing ones with kafka-acls, brolga role add, kafka-configs and kafka-delegation-tokens",
}

func TestFailoverReportRestoresAccessWithoutTheSource(t *testing.T) {
	t.Parallel()
	asRoot := func(c *cluster) *cluster {
		c.flags = []string{"--command-config", clitest.WriteProperties(t, strings.Join(c.loginOf("root"), "\n"))}
		return c
	}
	more := []string{
		"listener.name.client.sasl.enabled.mechanisms=PLAIN,SCRAM-SHA-256,SCRAM-SHA-512", "delegation.token.secret.key=key",
		"listener.name.client.scram-sha-256.sasl.jaas.config=org.apache.kafka.common.security.scram.ScramLoginModule required;",
		"listener.name.client.scram-sha-512.sasl.jaas.config=org.apache.kafka.common.security.scram.ScramLoginModule required;",
	}
	s := &scene{T: t, source: asRoot(newSecureCluster(t, more...)), dest: asRoot(newSecureCluster(t, more...))}
	s.connection = s.source.loginOf("root")
	grant := func(c *cluster) {
		s.do(c, "kafka-acls --add --allow-principal Role:readers --operation Read --topic t --group g")
		s.do(c, "brolga role add readers User:shop")
		s.do(c, "kafka-configs --alter --user shop --add-config producer_byte_rate=1000000")
	}
	s.source.createTopic("t", 1)
	s.source.produce("t", "a", "b")
	s.source.commit("g", "t", 1)
	s.do(s.source, "kafka-configs --alter --user shop --add-config SCRAM-SHA-256=[password=change-me]")
	grant(s.source)
	s.start("root")
	s.dest.expectOffset("g", "t", 1)
	s.see(s.dest, verifyFile, `(?s)WARNING  quotas: .*user="shop".*WARNING  users: .*cannot log in here with SCRAM-SHA-256: shop\.`)
	check(t, s.source.Close())
	s.do(s.dest, failoverM)
	s.expectPrinted(loginAdvice)

	create := strings.NewReplacer("USER", "shop", "MECHANISM", "SCRAM-SHA-256").Replace(s.advised("brolga user create"))
	s.seeNo("brolga user list", "shop")
	password := func(env *process.Env) {
		env.Getenv = func(key string) string { return map[string]string{"BROLGA_USER_PASSWORD": "change-me"}[key] }
	}
	s.dest.expectCommand(create, password, 0, "shop")
	grant(s.dest)
	s.do(s.dest, "kafka-delegation-tokens --create --max-life-time-period -1 --owner-principal User:shop")
	token := regexp.MustCompile(`(\S{22}) +(\S{88})`).FindStringSubmatch(s.last)
	if token == nil {
		t.Fatalf("there is no token in:\n%s", s.last)
	}
	for _, login := range []scram.Auth{{User: "shop", Pass: "change-me"}, {User: token[1], Pass: token[2], IsToken: true}} {
		shop := s.dest.with(kgo.SASL(login.AsSha256Mechanism()))
		shop.expect("t", "0:a 1:b")
		shop.expectOffset("g", "t", 1)
	}
	s.see(s.dest, "kafka-configs --describe --user shop", "producer_byte_rate=1000000")
}

func TestFailoverReportSaysWhatANewCoordinatorCannotKnow(t *testing.T) {
	t.Parallel()
	const unknown = "the mirror's coordinator has changed"
	s := &scene{T: t, source: newCluster(t), dest: newCluster(t)}
	s.source.createTopic("t", 1)
	s.source.produce("t", "a", "b")
	s.source.commit("g", "t", 1)
	s.dest.mirror(s.source)
	s.dest.expectOffset("g", "t", 1)
	s.dest.commit("g", "t", 2)
	s.see(s.dest, previewM, "group g: .*take precedence")
	s.seeNo(previewM, unknown)
	check(t, s.source.Close())
	s.dest.restart()
	s.do(s.dest, failoverM)
	check(t, matches(unknown+".*may skip records", s.last))
}

func TestFailoverReportNamesATopicThatWasBeingReversed(t *testing.T) {
	s := newScene(t)
	s.moveAll()
	s.source.produce("t", "only in the old cluster")
	s.source.command(reverseM+" --timeout 1s", agree)
	s.source.expectStatus("REVERSING")
	s.do(s.source, failoverM+" --yes")
	check(t, matches("topic t: it was being reversed", s.last))
}

func TestListsHaveOneSyntax(t *testing.T) {
	t.Parallel()
	s := &scene{T: t, source: newCluster(t), dest: newCluster(t)}
	s.connection = []string{"bootstrap.servers=" + s.source.BootstrapServers()}
	for _, topic := range []string{"t", "uu", "x", "y"} {
		s.source.createTopic(topic, 1)
	}
	s.source.produce("t", "a", "b")
	for _, group := range []string{"billing", "audit", "a,b", "one", "two"} {
		s.source.commit(group, "t", 1)
	}
	s.dest.install(s.source.BootstrapServers(), "mirror.topics=t, u{1,2}, x, y")
	s.do(s.dest, `brolga mirror create m --topics t,u{1,2} --topics x,y --exclude-topics x,y --groups billing,audit,a\,b,one,two `+
		"--exclude-groups one,two --yes")
	check(t, matches(`Created mirror m for 2 topics \(t, uu\)`, s.last))
	s.dest.expectStatus(`"groups":\["a,b","audit","billing"\]`)
	s.dest.expectOffset("billing", "t", 1)
	s.see(s.dest, "brolga mirror verify FILE --topics t,uu", `2 topics, and 3 groups. No differences were found\.`)
	s.see(s.dest, "brolga mirror pause m --topics t,uu --dry-run", "Would pause 2 topics")
	s.dest.expectCommand(failoverM+" --yes --topics ,", nil, 1, "No topic of mirror m matches")
	s.do(s.dest, "brolga mirror promote m --topics uu --group billing,audit")
	check(t, matches("(?s)Group billing also.*Group audit also", s.last))
}

func TestAFilterThatMatchesNothingIsAWarning(t *testing.T) {
	s := newScene(t)
	const reason = ": this filter matches nothing"
	s.do(s.dest, "brolga mirror update m --topics t,u,tpyo --exclude-topics secrte --groups g,biling --exclude-groups audti")
	check(t, matches("topic secrte"+reason+".*\n.*topic tpyo"+reason+".*\n.*group audti"+reason+".*\n.*group biling"+reason, s.last))

	// Earlier releases stored a list as one expression.
	s.dest.install(s.source.BootstrapServers(), "mirror.topics=t,u,oops")
	s.dest.run("update", adminapi.DefineMirror{Name: "m", Confirmed: true, Settings: adminapi.MirrorSettings{Groups: []string{"g,h"}}}, done)
	for _, line := range []string{statusM, verifyFile, "brolga mirror promote m --dry-run", previewM} {
		s.see(s.dest, line, "(?s)topic oops"+reason+".*group g,h"+reason)
	}
	for _, line := range []string{statusM, verifyFile, assessFile} {
		s.see(s.dest, line+" --topics t,nope", `No topic .*matches "?nope`)
	}
}

func TestMirrorSaysThatTableConfigsAreNotCopied(t *testing.T) {
	s := newScene(t)
	s.do(s.source, "brolga topic alter t --set table.enable=true")
	s.see(s.dest, "brolga mirror update m --topics t,u", "topic t: its table.* configs are not copied")
}

// Kafka logs each group whose configs it denies, and the principal of an older mirror has no permission for any.
func TestDeniedGroupConfigsAreNotRequestedForEveryGroup(t *testing.T) {
	s := newScene(t)
	for _, group := range []string{"h", "i", "j"} {
		s.source.commit(group, "t", 1)
	}
	s.dest.expectOffset("j", "t", 1)
	s.seeNo(previewM, "could not read all groups")
	var denying atomic.Bool
	var others atomic.Int32
	s.proxy.set(func(_, resp wire.Message) {
		if r, ok := resp.(*wire.DescribeConfigsResponse); ok && r.Results[0].ResourceType == metadata.GroupResource {
			for i := range r.Results {
				if first := r.Results[i].ResourceName == "g"; first || denying.Load() { // an earlier pass may be under way
					r.Results[i].ErrorCode, r.Results[i].Configs = wire.GroupAuthorizationFailed, nil
					denying.Store(true)
					if !first {
						others.Add(1)
					}
				}
			}
		}
	})
	s.see(s.dest, previewM, "could not read all groups")
	if n := others.Load(); n > 0 {
		t.Errorf("the configs of %d more groups were requested after the first", n)
	}
}
