package mirror_test

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// forBothStops runs a test for a promotion and for a failover. plan and stop are the commands.
func forBothStops(t *testing.T, test func(s *scene, plan, stop string)) {
	t.Parallel()
	for _, verb := range []string{"promote", "failover"} {
		t.Run(verb, func(t *testing.T) {
			test(newScene(t), "brolga mirror "+verb+" m --dry-run", "brolga mirror "+verb+" m --yes")
		})
	}
}

// awaitRecorded waits until the destination has recorded everything that the source has now. Each of two markers is read after the
// earlier one has been stored.
func (s *scene) awaitRecorded() {
	s.Helper()
	for range 2 {
		name := fmt.Sprint("marker", len(s.ran))
		s.do(s.dest, "brolga group alter "+name+" --set lag.warning.ms=1")
		s.do(s.source, "brolga group alter "+name+" --set lag.warning.ms=2")
		s.source.commit(name, "t", 1)
		s.dest.expectOffset(name, "t", 1)
		s.dest.expectReport(`"group":"` + name + `","reason":"the source's lag.warning.ms=2 is not applied`)
	}
}

// expectGroupConfigs waits until the configs that groups set themselves are as given, in the form "a=1 b=2".
func (c *cluster) expectGroupConfigs(want string, groups ...string) {
	c.t.Helper()
	req := kmsg.NewPtrDescribeConfigsRequest()
	for _, name := range groups {
		req.Resources = append(req.Resources,
			kmsg.DescribeConfigsRequestResource{ResourceType: kmsg.ConfigResourceTypeGroupConfig, ResourceName: name})
	}
	c.expectMatch("^ok$", func() any {
		resp, err := req.RequestWith(c.ctx(), c.client)
		check(c.t, err)
		for _, r := range resp.Resources {
			var own []string
			for _, entry := range r.Configs {
				if entry.Source == kmsg.ConfigSourceGroupConfig {
					own = append(own, entry.Name+"="+*entry.Value)
				}
			}
			slices.Sort(own)
			if got := strings.Join(own, " "); got != want {
				return fmt.Sprintf("%s has %q instead of %q", r.ResourceName, got, want)
			}
		}
		return "ok"
	})
}

func TestQueueContinuesWithItsConfigsAfterARestartWithoutTheSource(t *testing.T) {
	s := newScene(t)
	s.source.setStart("workers", "t", 1)
	s.source.setStart("deleted", "t", 1)
	s.do(s.source, "brolga group alter workers --set share.delivery.order=key --set share.auto.offset.reset=latest")
	s.awaitRecorded()
	s.do(s.source, "kafka-share-groups --delete --group deleted")
	s.awaitRecorded()
	s.dest.expectStart("workers", "t", -1)
	s.dest.expectGroupConfigs("", "workers")

	// The source loses its group coordinator before it disappears.
	s.proxy.set(func(_, resp wire.Message) {
		switch r := resp.(type) {
		case *wire.ListGroupsResponse:
			r.Groups = nil
		case *wire.FindCoordinatorResponse:
			r.ErrorCode = wire.CoordinatorNotAvailable
		}
	})
	s.see(s.dest, statusM, "Offsets delayed: group .*")
	check(t, s.source.Close())
	check(t, os.Remove(filepath.Join(s.dest.dir, "m.properties")))
	s.dest.restart()

	s.do(s.dest, failoverM+" --yes")
	s.dest.expectGroupConfigs("share.auto.offset.reset=latest share.delivery.order=key", "workers")
	s.dest.expectStart("deleted", "t", -1)
	s.dest.expectJobs("workers", "b")

	s.dest.setStart("workers", "t", 2)
	s.do(s.dest, failoverM+" --yes")
	s.dest.expectStart("workers", "t", 2)
}

func TestLowerStartOffsetWins(t *testing.T) {
	forBothStops(t, func(s *scene, plan, stop string) {
		for group, local := range map[string]int64{"ahead": 2, "behind": 0} {
			s.source.setStart(group, "t", 1)
			s.dest.setStart(group, "t", local)
		}
		s.awaitRecorded()
		s.see(s.dest, plan, "(?s)group ahead: [^\n]*the lower one wins.*group behind: [^\n]*the lower one wins")
		s.dest.expectStart("ahead", "t", 2)

		s.do(s.dest, stop)
		s.dest.expectStart("ahead", "t", 1)
		s.dest.expectStart("behind", "t", 0)
	})
}

func TestPartitionsWithoutAStartOffsetSkipNoJobs(t *testing.T) {
	forBothStops(t, func(s *scene, _, stop string) {
		s.proxy.set(func(_, resp wire.Message) {
			if r, ok := resp.(*wire.DescribeShareGroupOffsetsResponse); ok {
				for _, g := range r.Groups {
					for _, topic := range g.Topics {
						if first := &topic.Partitions[0]; g.GroupId == "unfetched" {
							first.StartOffset = -1
						} else {
							first.PartitionIndex, first.StartOffset = 1, 0
						}
					}
				}
			}
		})
		s.do(s.source, "kafka-topics --alter --topic t --partitions 2")
		s.source.setStart("unfetched", "t", 1)
		s.source.setStart("elsewhere", "t", 1)
		s.awaitRecorded()

		s.do(s.dest, stop)
		s.dest.expectStart("unfetched", "t", 0)
		s.dest.expectStart("elsewhere", "t", 0)
	})
}

// An open transaction keeps snapshots from being stored, so the output of the completed jobs may be missing.
func TestStartOffsetsRiseOnlyWithTheCopyButFallAtOnce(t *testing.T) {
	s := newScene(t)
	s.source.setStart("rising", "t", 1)
	s.source.setStart("rewound", "t", 2)
	s.awaitRecorded()
	s.source.begin("u", "output")
	s.dest.expectStatus(`"offsetObstacles":\[{"topic":"u"`)

	s.source.setStart("rising", "t", 2)
	s.source.setStart("rewound", "t", 1)
	s.source.setStart("new", "t", 1)
	s.dest.setStart("new", "t", 2)
	s.see(s.dest, previewM, "group new: .*the lower one wins")
	s.do(s.dest, failoverM+" --yes")
	for group, want := range map[string]int64{"rising": 1, "rewound": 1, "new": 0} {
		s.dest.expectStart(group, "t", want)
	}
}

func TestConfigsAreAppliedUnlessTheDestinationHasItsOwn(t *testing.T) {
	forBothStops(t, func(s *scene, plan, stop string) {
		s.do(s.source, "brolga topic alter t --set deletion.protection.enable=true")
		s.do(s.source, "brolga topic alter u --set deletion.protection.enable=true")
		s.do(s.dest, "brolga topic alter u --set deletion.protection.enable=false")
		s.do(s.source, "brolga group alter unstarted --set share.delivery.order=key --set share.delivery.count.limit=7")
		s.do(s.dest, "brolga group alter unstarted --set share.delivery.count.limit=3")
		s.proxy.set(func(_, resp wire.Message) {
			if r, ok := resp.(*wire.DescribeConfigsResponse); ok {
				for i := range r.Results {
					if result := &r.Results[i]; result.ResourceName == "unstarted" {
						result.Configs = append(result.Configs, wire.DescribeConfigsResponseDescribeConfigsResourceResult{
							Name: "a.future.config", Value: new("1"), ConfigSource: int8(kmsg.ConfigSourceGroupConfig),
						})
					}
				}
			}
		})
		s.see(s.dest, plan, "(?s)topic u: the source's deletion.protection.enable=true is not applied: [^\n]*=false wins.*"+
			"group unstarted: the source's a.future.config=1 is not applied: Unknown group config.*"+
			"the source's share.delivery.count.limit=7 is not applied: this cluster's share.delivery.count.limit=3 wins")
		s.dest.expectGroupConfigs("share.delivery.count.limit=3", "unstarted")
		s.do(s.dest, "brolga topic delete t --dry-run")

		s.do(s.dest, stop)
		s.dest.expectGroupConfigs("share.delivery.count.limit=3 share.delivery.order=key", "unstarted")
		s.see(s.dest, "brolga topic delete t --dry-run", "protected by deletion.protection.enable")
		s.do(s.dest, "brolga topic delete u --dry-run")
	})
}

func TestReverseMirrorOverwritesGroupConfigs(t *testing.T) {
	forBothStops(t, func(s *scene, plan, stop string) {
		const unchanged = "share.delivery.order=key"
		s.source.setStart("workers", "t", 1)
		s.do(s.source, "brolga group alter workers --set share.delivery.delay.ms=1000 --set share.retry.backoff.ms=5 --set "+unchanged)
		s.do(s.source, "brolga group alter workers --set share.delivery.count.limit=3")
		s.moveAll()
		s.do(s.dest, "brolga group alter workers --set share.delivery.delay.ms=3600000 --set lag.warning.ms=7 --unset share.retry.backoff.ms")
		s.do(s.dest, "brolga topic alter t --set deletion.protection.enable=true")
		s.do(s.source, "brolga topic alter t --set deletion.protection.enable=false")
		s.dest.expectGroupConfigs("lag.warning.ms=7 share.delivery.count.limit=3 share.delivery.delay.ms=3600000 "+unchanged, "workers")
		s.do(s.source, reverseM)

		s.see(s.source, plan, "(?s)group workers: this cluster's share.retry.backoff.ms=5 is removed.*"+
			"group workers: it gets the source's lag.warning.ms=7.*"+
			"group workers: the source's share.delivery.delay.ms=3600000 replaces this cluster's 1000")
		s.see(s.source, plan, "topic t: the source's deletion.protection.enable=true is not applied")
		if strings.Contains(s.last, unchanged) {
			s.Errorf("the plan names a config that does not change: %s", s.last)
		}
		s.source.expectGroupConfigs("share.delivery.count.limit=3 share.delivery.delay.ms=1000 "+unchanged+" share.retry.backoff.ms=5", "workers")

		s.do(s.source, stop)
		s.source.expectGroupConfigs("lag.warning.ms=7 share.delivery.count.limit=3 share.delivery.delay.ms=3600000 "+unchanged, "workers")
	})
}

func TestReverseMirrorKeepsADeadLetterTopicThatWasNeverCopied(t *testing.T) {
	forBothStops(t, func(s *scene, _, stop string) {
		const letters = "errors.deadletterqueue.topic.name=dlq.mine"
		s.dest.install(s.source.BootstrapServers(), "mirror.topics=t,u")
		s.source.setStart("workers", "t", 1)
		s.do(s.source, "kafka-configs --alter --group workers --add-config "+letters)
		s.moveAll()
		s.dest.expectGroupConfigs("", "workers")
		s.do(s.source, reverseM)

		s.do(s.source, stop)
		s.source.expectGroupConfigs(letters, "workers")
	})
}

func TestReverseMirrorOverwritesTheConfigsOfAGroupOnlyWithItsFirstTopic(t *testing.T) {
	forBothStops(t, func(s *scene, _, stop string) {
		s.source.setStart("both", "t", 1)
		s.source.setStart("both", "u", 0)
		s.source.setStart("later", "u", 0)
		s.moveAll()
		for _, group := range []string{"both", "later"} {
			s.do(s.source, "brolga group alter "+group+" --set share.delivery.count.limit=2")
			s.do(s.dest, "brolga group alter "+group+" --set share.delivery.count.limit=3")
		}
		s.do(s.source, reverseM)
		s.see(s.source, "brolga mirror failover m --dry-run", "both[^\n]*may run again") // the start offsets have been recorded

		s.do(s.source, stop+" --topics t")
		s.source.expectGroupConfigs("share.delivery.count.limit=3", "both")
		s.do(s.source, "brolga group alter both --set share.delivery.count.limit=9 --set share.delivery.order=key")

		s.do(s.source, stop+" --topics u")
		s.source.expectGroupConfigs("share.delivery.count.limit=9 share.delivery.order=key", "both")
		s.source.expectGroupConfigs("share.delivery.count.limit=3", "later")
	})
}

func TestReverseMirrorKeepsConfigsThatTheSourceHidesOrThisClusterRejects(t *testing.T) {
	forBothStops(t, func(s *scene, plan, stop string) {
		const configs = "share.delivery.count.limit=3"
		for _, group := range []string{"hidden", "invalid"} {
			s.source.setStart(group, "t", 1)
			s.do(s.source, "brolga group alter "+group+" --set "+configs)
		}
		s.moveAll()
		proxy := newProxy(s.T, s.dest.BootstrapServers())
		proxy.set(func(_, resp wire.Message) {
			r, ok := resp.(*wire.DescribeConfigsResponse)
			for i := 0; ok && i < len(r.Results); i++ {
				switch result := &r.Results[i]; result.ResourceName {
				case "hidden":
					result.ErrorCode, result.Configs = wire.GroupAuthorizationFailed, nil
				case "invalid":
					result.Configs = []wire.DescribeConfigsResponseDescribeConfigsResourceResult{
						{Name: "share.delivery.count.limit", Value: new("1000"), ConfigSource: int8(kmsg.ConfigSourceGroupConfig)},
					}
				}
			}
		})
		s.source.install(proxy.listener.Addr().String())
		s.do(s.source, reverseM)

		s.see(s.source, plan, "(?s)group hidden: this cluster's "+configs+" stays.*group invalid: [^\n]*limit=1000 is not applied")
		s.do(s.source, stop)
		s.source.expectGroupConfigs(configs, "hidden", "invalid")
	})
}

func TestStoppingSomeTopicsLeavesTheGroupsOfOthersAlone(t *testing.T) {
	forBothStops(t, func(s *scene, _, stop string) {
		s.source.setStart("here", "u", 0)
		s.source.setStart("elsewhere", "t", 1)
		for _, group := range []string{"here", "elsewhere", "g"} {
			s.do(s.source, "brolga group alter "+group+" --set lag.warning.ms=5")
		}
		s.awaitRecorded()

		s.do(s.dest, stop+" --topics u")
		s.dest.expectGroupConfigs("lag.warning.ms=5", "here")
		s.dest.expectGroupConfigs("", "elsewhere", "g")
		s.dest.expectStart("elsewhere", "t", -1)

		s.do(s.dest, "brolga mirror sync-group m elsewhere")
		s.dest.expectGroupConfigs("lag.warning.ms=5", "elsewhere")
		s.dest.expectGroupConfigs("", "g")
	})
}

func TestSourceChoosesOnlyADeadLetterTopicThatTheFilePermits(t *testing.T) {
	forBothStops(t, func(s *scene, plan, stop string) {
		s.dest.install(s.source.BootstrapServers(), "mirror.topics=t,u,dlq.permitted")
		s.source.createTopic("dlq.permitted", 1, "errors.deadletterqueue.group.enable=true", "retention.ms=1209600000",
			"max.message.bytes=9000000")
		for _, group := range []string{"permitted", "secret"} {
			s.do(s.source, "kafka-configs --alter --group "+group+" --add-config errors.deadletterqueue.topic.name=dlq."+group)
		}
		s.awaitRecorded()
		s.see(s.dest, plan, "group secret: the source's errors.deadletterqueue.topic.name=dlq.secret is not applied: .* does not permit")
		s.dest.expectStatus(`"topic":"dlq.permitted"`)

		s.do(s.dest, stop)
		s.dest.expectGroupConfigs("errors.deadletterqueue.topic.name=dlq.permitted", "permitted")
		s.dest.expectGroupConfigs("", "secret")
		s.dest.expectConfigs("dlq.permitted",
			`\[errors.deadletterqueue.group.enable=true max.message.bytes=9000000 retention.ms=1209600000\]`)
	})
}

func TestMissingDeadLetterTopicIsCreated(t *testing.T) {
	forBothStops(t, func(s *scene, plan, stop string) {
		s.do(s.source, "kafka-configs --alter --group workers --add-config errors.deadletterqueue.topic.name=dlq.missing")
		s.awaitRecorded()
		s.see(s.dest, plan, "group workers: its dead-letter topic dlq.missing was not copied, so it gets an empty one")
		s.source.setStart("workers", "t", 1)
		s.do(s.dest, "brolga mirror sync-group m workers")
		s.seeNo("kafka-topics --list", "dlq") // the mirror may yet copy it

		s.do(s.dest, stop)
		s.dest.expectGroupConfigs("errors.deadletterqueue.topic.name=dlq.missing", "workers")
		s.see(s.dest, "kafka-configs --describe --topic dlq.missing", "errors.deadletterqueue.group.enable=true")
	})
}

func TestReportNamesTheConfigsThatOnlyTheDestinationSets(t *testing.T) {
	forBothStops(t, func(s *scene, plan, _ string) {
		s.source.setStart("workers", "t", 1)
		s.do(s.dest, "brolga group alter workers --set share.delivery.count.limit=2")
		s.awaitRecorded()
		s.see(s.dest, plan, "group workers: this cluster's share.delivery.count.limit=2 stays, although the source is not known to set it")
	})
}

func TestDeniedGroupHidesNoShareGroupsConfigs(t *testing.T) {
	s := newScene(t)
	s.proxy.set(func(_, resp wire.Message) {
		if r, ok := resp.(*wire.DescribeConfigsResponse); ok {
			for i := range r.Results {
				if result := &r.Results[i]; result.ResourceType == metadata.GroupResource && result.ResourceName != "workers" {
					result.ErrorCode, result.Configs = wire.GroupAuthorizationFailed, nil
				}
			}
		}
	})
	s.do(s.source, "brolga group alter workers --set share.delivery.order=key --set lag.warning.ms=2")
	s.do(s.dest, "brolga group alter workers --set lag.warning.ms=1")
	s.source.setStart("denied", "t", 1)
	s.source.setStart("workers", "t", 1)
	s.see(s.dest, previewM, "(?s)group workers: the source's lag.warning.ms.*could not read all groups")
	s.do(s.dest, failoverM+" --yes")
	s.dest.expectGroupConfigs("lag.warning.ms=1 share.delivery.order=key", "workers")
}

func TestFailoverAppliesTheConfigsOfTenThousandGroups(t *testing.T) {
	t.Parallel()
	slow := settings("mirror.offsets.interval.ms=2000", "mirror.discovery.interval.ms=2000")
	s := &scene{T: t, source: newCluster(t), dest: newCluster(t, slow...)}
	s.source.createTopic("t", 1)

	var groups []string
	for i := range 10_000 {
		groups = append(groups, fmt.Sprintf("application-%05d", i))
	}
	for chunk := range slices.Chunk(groups, 2000) {
		req := kmsg.NewPtrIncrementalAlterConfigsRequest()
		for _, name := range chunk {
			req.Resources = append(req.Resources, kmsg.IncrementalAlterConfigsRequestResource{
				ResourceType: kmsg.ConfigResourceTypeGroupConfig, ResourceName: name,
				Configs: []kmsg.IncrementalAlterConfigsRequestResourceConfig{
					{Name: "share.delivery.order", Value: new("key")}, {Name: "share.isolation.level", Value: new("read_committed")},
				},
			})
		}
		resp, err := req.RequestWith(s.source.ctx(), s.source.client)
		check(t, err)
		check(t, kerr.ErrorForCode(resp.Resources[0].ErrorCode))
	}

	s.dest.mirror(s.source)
	s.seeNo(previewM, "could not read all groups")
	check(t, s.source.Close())
	s.do(s.dest, failoverM+" --yes")
	for chunk := range slices.Chunk(groups, 1000) {
		s.dest.expectGroupConfigs("share.delivery.order=key share.isolation.level=read_committed", chunk...)
	}
}
