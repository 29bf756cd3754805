package mirror_test

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brolga-io/brolga/embedded"
	"github.com/brolga-io/brolga/internal/model/adminapi"
	"github.com/brolga-io/brolga/internal/model/wire"
)

func dryRun() adminapi.MirrorChange { return adminapi.MirrorChange{Name: "m", DryRun: true} }

// expectReport waits until the report of a failover would match.
func (c *cluster) expectReport(want string) {
	c.t.Helper()
	c.expectMatch(want, func() any {
		result, err := adminapi.ChangeMirror(c.ctx(), c.client, adminapi.MirrorFailoverOperation, dryRun())
		return cmp.Or[any](err, result)
	})
}

func TestDeletedAndRecreatedTopicDelaysNoOffsets(t *testing.T) {
	forBothVersions(t, func(t *testing.T, legacy bool) {
		source, dest, _ := newPair(t, legacy)
		source.createTopic("input", 1)
		source.produce("input", "a", "b", "c")
		source.commit("g", "t", 1)
		dest.expectOffset("g", "t", 1)
		source.deleteTopic("t")
		source.commit("g", "input", 1)
		dest.expectOffset("g", "input", 1)
		dest.expectReport(`"topic":"t","reason":"its source topic was deleted or replaced.*may be ahead of its records`)

		source.createTopic("t", 1)
		source.produce("t", "a", "b", "x") // only the stored state tells this topic from the old one
		source.commit("g", "t", 2)
		source.commit("g", "input", 2)
		dest.expectOffset("g", "input", 2)
		dest.expectStatus(`"conflicts":\[{"topic":"t","reason":"it has replaced the one that was copied`)
		dest.expectReport(`"topic":"t","reason":"all records \(3 offsets\) of the source's topic are missing`)
		dest.expectOffset("g", "t", 1)
		dest.expect("t", "0:a 1:b")

		dest.deleteTopic("t")
		dest.expect("t", "0:a 1:b 2:x")
		dest.expectOffset("g", "t", 2)
	})
}

func TestDivergedTopicDelaysOffsetsUntilItIsDeleted(t *testing.T) {
	source, dest, p := newPair(t, false)
	source.createTopic("input", 1)
	source.produce("input", "a")
	dest.expect("input", "0:a")
	p.reconnect(func() {
		p.tamper = func(_, resp wire.Message) {
			if r, ok := resp.(*wire.ListOffsetsResponse); ok {
				for _, topic := range r.Topics {
					topic.Partitions[0].Offset = min(topic.Partitions[0].Offset, 1)
				}
			}
		}
	})
	dest.expectStatus(`"offsetObstacles":\[{"topic":"t","reason":"it has failed`)
	source.commit("g", "input", 1)
	dest.expectReport(`"group":"g","reason":"its offsets may be missing`)
	dest.expectOffset("g", "input", -1)
	source.deleteTopic("t")
	dest.expectOffset("g", "input", 1)
}

// The snapshot with the old topic's offset waits for a transaction until the new topic has been copied.
func TestWaitingSnapshotIsNotStoredForALaterCopy(t *testing.T) {
	source, dest, _ := newPair(t, true)
	source.createTopic("slow", 1)
	dest.run("pause", topics("t"), done) // so that its offset is not stored for the old copy
	source.commit("old", "t", 2)
	end := source.begin("slow", "s")
	dest.expectStatus(`"offsetObstacles":\[{"topic":"slow"`)
	source.deleteTopic("t")
	dest.expectStatus(`"cause":"the source topic has been deleted`)
	source.createTopic("t", 1)
	source.produce("t", "x", "y", "z")
	dest.deleteTopic("t")
	dest.expect("t", "0:x 1:y 2:z")
	end(true)
	source.commit("new", "t", 1)
	dest.expectOffset("new", "t", 1)
	check(t, matches("^-1$", dest.committed("old", "t")))
}

func TestFailedOverNameIsMirroredAgainForANewTopic(t *testing.T) {
	for name, c := range map[string]struct{ legacy, deletedFirst bool }{
		"deleted before the failover": {false, true}, "deleted after the failover": {false, false}, "without topic IDs": {true, true},
	} {
		t.Run(name, func(t *testing.T) {
			source, dest, _ := newPair(t, c.legacy)
			if c.deletedFirst {
				source.deleteTopic("t")
				dest.expectStatus(`"FAILED"`)
			}
			dest.run("failover", topics("t"), done)
			dest.deleteTopic("t")
			if !c.deletedFirst {
				dest.expectStatus(`"conflicts":\[{"topic":"t","reason":"it was promoted or failed over`)
				source.deleteTopic("t")
			}
			source.createTopic("t", 1)
			source.produce("t", "x")
			dest.expect("t", "0:x")
		})
	}
}

func TestPromotedNameIsMirroredAgainOnRequest(t *testing.T) {
	source, dest, _ := newPair(t, false)
	dest.run("promote", topics(), done)
	source.deleteTopic("t")
	source.createTopic("t", 1)
	source.produce("t", "x")
	dest.expectStatus(`"conflicts":\[{"topic":"t","reason":"this cluster's topic.*and then run brolga mirror resume NAME --topics TOPIC"`)
	dest.deleteTopic("t")
	dest.expectStatus(`"conflicts":\[{"topic":"t","reason":"it was promoted.*run brolga mirror resume m --topics t"`)
	dest.run("resume", topics(), done)
	dest.run("resume", topics(".*"), "No topic of mirror m matches")
	dest.run("resume", adminapi.MirrorChange{Name: "m", Topics: []string{"t"}, DryRun: true}, done)
	source.createTopic("later", 1)
	source.produce("later", "a")
	dest.expect("later", "0:a")
	dest.expectReport(`"topic":"t","reason":"all records \(1 offset\) of the source's topic are missing: it was promoted`)
	dest.run("resume", topics("t"), done)
	dest.expect("t", "0:x")
}

func TestUncopiedTopicsAreReportedAfterARestartWithoutTheSource(t *testing.T) {
	source, dest, p := newPair(t, false)
	dest.createTopic("both", 1)
	dest.run("pause", topics(), done)
	source.createTopic("both", 1)
	source.createTopic("new", 1)
	const conflicts = `"conflicts":\[{"topic":"both".*{"topic":"new","reason":"the mirror is paused`
	dest.expectMatch(conflicts, func() any {
		stored, err := adminapi.Call[adminapi.MirrorStatus](dest.ctx(), dest.client, adminapi.MirrorStatusOperation,
			adminapi.MirrorQuery{MetadataOnly: true})
		return cmp.Or[any](err, stored)
	})
	p.reconnect(func() { p.target = "" })
	check(t, dest.RestartNode(dest.ctx(), 1))
	dest.expectStatus(conflicts)
	dest.run("failover", topics(), `"topic":"both","reason":"all records of.*"topic":"new","reason":"all records of`)
	dest.expectStatus(`"conflicts":\[{"topic":"both","reason":"it was not being copied when`)
}

func TestFailoverNamesOffsetsThatTheSourceHasDeleted(t *testing.T) {
	source, dest, _ := newPair(t, false)
	for _, name := range []string{"deleted", "kept"} {
		source.commit(name, "t", 1)
		dest.expectOffset(name, "t", 1)
	}
	_, err := source.admin.DeleteGroup(source.ctx(), "deleted")
	check(t, err)
	dest.expectReport(`{"topic":"t","group":"deleted","reason":"it has offsets that the mirror no longer finds[^{]*\],`) // and no later one
	dest.expectOffset("deleted", "t", 1)
}

func (c *cluster) setDefault(key, value string) {
	c.t.Helper()
	_, err := c.admin.AlterBrokerConfigs(c.ctx(), []kadm.AlterConfig{{Name: key, Value: &value}})
	check(c.t, err)
}

// expectConfigs waits until a topic's effective retention.ms and its overrides match, in the form "1000 [a=1 b=2]".
func (c *cluster) expectConfigs(topic, want string) {
	c.t.Helper()
	c.expectMatch(want, func() any {
		described, err := c.admin.DescribeTopicConfigs(c.ctx(), topic)
		check(c.t, err)
		var retention string
		var overrides []string
		for _, config := range described[0].Configs {
			if config.Key == "retention.ms" {
				retention = config.MaybeValue()
			}
			if config.Source == kmsg.ConfigSourceDynamicTopicConfig {
				overrides = append(overrides, config.Key+"="+config.MaybeValue())
			}
		}
		slices.Sort(overrides)
		return retention + " [" + strings.Join(overrides, " ") + "]"
	})
}

func TestStoppedTopicOverridesOnlyWhatItMust(t *testing.T) {
	for _, stop := range []string{"promote", "failover"} {
		t.Run(stop, func(t *testing.T) {
			source, dest, _ := newPair(t, false, "segment.ms=604800000", "flush.ms=5000")
			dest.setDefault("log.retention.ms", "70000000")
			dest.setDefault("log.index.interval.bytes", "100")
			dest.expectConfigs("t", "^604800000 ")
			source.setDefault("log.retention.ms", "80000000")
			dest.expectConfigs("t", "^80000000 ")
			_, err := source.admin.AlterTopicConfigs(source.ctx(), []kadm.AlterConfig{
				{Op: kadm.DeleteConfig, Name: "flush.ms"}, {Name: "retention.bytes", Value: new("-1")},
			}, "t")
			check(t, err)
			dest.expectConfigs("t", "flush.ms=9223372036854775807")

			dest.setDefault("log.retention.ms", "80000000")
			dest.createTopic("plain", 1)
			dest.expectConfigs("plain", "^80000000 ")
			dest.run(stop, topics(), done)
			dest.setDefault("log.retention.ms", "90000000")
			dest.expectConfigs("t", `^90000000 \[index.interval.bytes=4096 retention.bytes=-1 segment.ms=604800000\]$`)
		})
	}
}

func TestAutomaticCreationIsRejectedOnlyWhileTopicsAreMirrored(t *testing.T) {
	t.Parallel()
	source, dest := newCluster(t), newCluster(t, settings("auto.create.topics.enable=true")...)
	source.createTopic("t", 1)
	dest.mirror(source)
	request := func() any {
		req := kmsg.MetadataRequest{AllowAutoTopicCreation: true, Topics: []kmsg.MetadataRequestTopic{{Topic: new("new")}}}
		resp, err := req.RequestWith(dest.ctx(), dest.client)
		check(t, err)
		return fmt.Sprint(kerr.ErrorForCode(resp.Topics[0].ErrorCode))
	}
	check(t, matches("POLICY_VIOLATION", request()))
	dest.run("promote", topics(), done)
	dest.expectMatch("<nil>", request)
}

func TestOverrideRemainsUnlessAllBrokersHaveTheDefault(t *testing.T) {
	t.Parallel()
	source, dest := newCluster(t), newCluster(t, embedded.WithNodes(3))
	source.createTopic("t", 1)
	dest.mirror(source)
	_, err := dest.admin.AlterBrokerConfigs(dest.ctx(), []kadm.AlterConfig{{Name: "log.retention.ms", Value: new("1000")}}, 3)
	check(t, err)
	dest.run("promote", topics(), done)
	dest.expectConfigs("t", `^604800000 \[retention.ms=604800000\]$`)
}

func TestOverrideRemainsWhileABrokerIsDown(t *testing.T) {
	t.Parallel()
	source, dest := newCluster(t), newCluster(t, embedded.WithNodes(3), embedded.WithNodeConfig(3, "log.retention.hours", "1"))
	source.createTopic("t", 1)
	dest.mirror(source)
	dest.expectConfigs("t", "^604800000 ")
	check(t, dest.StopNode(3))
	dest.expectMatch("keep the source's defaults as topic configs", func() any {
		_, output := dest.command(previewM, nil)
		return output
	})
	dest.expectMatch(done, func() any {
		_, output := dest.command("brolga mirror failover m --yes --json", nil)
		return strings.ReplaceAll(output, " ", "")
	})
	dest.expectStatus(`"state":"STOPPED"`)
	dest.expectConfigs("t", `^604800000 \[.*\bretention.ms=604800000`)
}
