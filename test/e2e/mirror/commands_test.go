//go:build integration

package mirror

import (
	"encoding/json"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brolga-io/brolga/test/framework/harness"
)

func TestVerifyFindsPlantedDifferences(t *testing.T) {
	t.Parallel()
	old, c := launch(t, newSource(t, "", authorizer...)), startDestination(t, authorizer...)
	fillWithEdgeCases(old)
	old.commit("billing", "orders", 3)
	old.create("private", 1) // the brokers' file omits this topic and group, but that of verify does not say so
	old.commit("private", "orders", 3)
	old.tool("configs --alter --topic trimmed --add-config retention.bytes=1000000")
	c.ConfigureMirror(t, "old", old.Bootstrap(), "mirror.topics=[^p].*,purged", "mirror.groups=billing")
	c.Mirror(t, 0, "create old --yes")
	file := c.ConfigureMirror(t, "admin", old.Bootstrap())
	c.Mirror(t, 0, "verify --json "+file, `"result": "equal"`)
	verify := "verify --timeout 0s " + file
	c.Mirror(t, 2, verify+" --topics orders --topics nothing", "No topic")
	c.Mirror(t, 2, "verify "+c.ConfigureMirror(t, "self", c.Bootstrap()), "same cluster")
	c.Mirror(t, 2, "verify "+c.ConfigureMirror(t, "other", harness.Start(t).Address), "no mirror")

	finish := old.begin(numbered("orders", 20, 25)...)
	c.Mirror(t, 0, "verify "+file, "transaction is open")
	c.Mirror(t, 0, "pause old --topics empty --dry-run")
	c.Mirror(t, 0, "status old", "empty +MIRRORING")
	c.Mirror(t, 0, "pause old --topics empty")
	old.produce(numbered("empty", 0, 3)...)
	c.Mirror(t, 2, verify, "INCOMPLETE +partition empty-0")
	c.Mirror(t, 0, "resume old")
	c.Mirror(t, 0, "update old --throttle 2MiB --yes")
	c.Mirror(t, 0, "list", "old .* 2.0 MiB/s")
	c.Mirror(t, 0, "verify "+file)
	c.Mirror(t, 1, "delete old --yes")

	c.Mirror(t, 1, "failover old", "--yes")
	c.Mirror(t, 0, "failover old --yes", "orders: .*aborted: 1")
	finish(kgo.TryCommit)
	old.commit("billing", "orders", 5)
	old.tool("configs --alter --topic codecs --add-config retention.ms=999999999")
	old.tool("topics --alter --topic purged --partitions 2")
	old.tool("acls --add --deny-principal User:eve --operation Read --topic orders")
	c.tool("acls --add --allow-principal User:bob --operation Read --topic ord --resource-pattern-type prefixed")
	_, err := c.admin.DeleteRecords(t.Context(), kadm.Offsets{"trimmed": {0: {Topic: "trimmed", At: 6}}})
	check(t, err)
	c.Mirror(t, 1, verify, `orders-0: Offset \d+ is missing in the destination \(read_committed\)`, "orders-0: .*after the mirror stopped",
		"group billing: .*5 in the source and 3", "codecs: retention.ms", "purged: .*2 partitions", "User:eve", "User:bob",
		"trimmed-0: Offset 4 is missing")
	c.tool("configs --alter --topic trimmed --add-config retention.bytes=100")
	old.tool("configs --alter --topic trimmed --add-config retention.bytes=100")
	c.Mirror(t, 0, verify+" --topics trimmed", "as the retention settings allow")
	c.Mirror(t, 1, "copy-back --topics orders "+file, "Another producer")
	c.Mirror(t, 0, "delete old --yes")
}

func TestCopyAccess(t *testing.T) {
	t.Parallel()
	old, c := launch(t, newSource(t, "", authorizer...)), startDestination(t, authorizer...)
	old.tool("acls --add --allow-principal User:* --deny-principal User:eve --operation Read --topic ord --resource-pattern-type prefixed")
	old.tool("acls --add --allow-principal User:root --operation Alter --cluster")
	old.tool("configs --alter --user alice --client-defaults --add-config producer_byte_rate=1000000")
	old.tool("configs --alter --ip 192.0.2.1 --add-config connection_creation_rate=77")
	c.tool("acls --add --allow-principal User:local --operation Read --group g")
	c.tool("acls --add --allow-principal User:operator --operation Alter --cluster")
	c.tool("configs --alter --user alice --client-defaults --add-config producer_byte_rate=5,consumer_byte_rate=6")
	expect := func(present, absent string) {
		t.Helper()
		got := c.tool("acls --list") + c.tool("configs --describe --entity-type users --entity-type clients") +
			c.tool("configs --describe --entity-type ips")
		for _, word := range strings.Fields(present + " " + absent) {
			if strings.Contains(got, word) != strings.Contains(present, word) {
				t.Fatalf("want %s but not %s in:\n%s", present, absent, got)
			}
		}
	}
	command := "copy-access " + c.ConfigureMirror(t, "admin", old.Bootstrap())
	c.Mirror(t, 0, command+" --dry-run --prune", "Create ACL: DENY User:eve", "Delete ACL: ALLOW User:local", `\(replaces 5\)`)
	c.Mirror(t, 0, command+" --dry-run --json", `"permission": "DENY"`)
	c.Mirror(t, 1, command, "--yes")
	expect("User:local", "User:eve 1000000")
	c.Mirror(t, 0, command+" --yes")
	expect("User:eve User:* User:local 1000000 consumer_byte_rate rate=77", "User:root")
	c.Mirror(t, 0, command+" --yes --prune")
	expect("User:eve User:operator 1000000", "User:local consumer_byte_rate")
	c.Mirror(t, 0, command+" --prune", "nothing to change")
	old.tool("role add contractors User:carol")
	old.tool("acls --add --deny-principal Role:contractors --operation Read --topic orders")
	c.Mirror(t, 1, command+" --yes", "would not apply to .*User:carol")
	c.tool("role add contractors User:carol")
	c.Mirror(t, 0, command+" --yes")
	startDestination(t).Mirror(t, 1, command+" --yes", "authorizer.class.name")
}

func TestRoleMembersAreCompared(t *testing.T) {
	t.Parallel()
	old, c := launch(t, newSource(t, "", authorizer...)), startDestination(t, authorizer...)
	old.create("payroll", 1)
	old.tool("acls --add --allow-principal Role:readers --deny-principal Role:suspended --operation Read --topic payroll")
	old.tool("role add readers User:alice")
	c.tool("role add readers User:eve")
	file := c.mirrorFrom(old)
	members := []string{"Role:readers: .*not apply to User:alice", "Role:readers: .*also apply to User:eve"}
	c.Mirror(t, 0, "assess "+file, members...)
	c.Mirror(t, 0, "copy-access --yes "+file, members...)
	old.tool("role add suspended User:bob")
	c.Mirror(t, 1, "copy-access --yes "+file, "Role:suspended: .*User:bob", "brolga role add suspended")
	c.Mirror(t, 1, "verify "+file, append(members, "DIFFERENCE +Role:suspended: .*User:bob")...)
	c.tool("role add suspended User:bob")
	c.tool("role add readers User:alice")
	c.tool("role remove readers User:eve --yes")
	c.Mirror(t, 0, "verify "+file, "unknown whether super.users")
}

func TestSettingsAndAuthorizersAreCompared(t *testing.T) {
	t.Parallel()
	old := launch(t, newSource(t, "", append([]string{
		"allow.everyone.if.no.acl.found=true", "transaction.max.timeout.ms=3600000", "group.consumer.regex.refresh.interval.ms=20000",
		"transaction.two.phase.commit.enable=true", "delegation.token.secret.key=a", "vendor.setting=1", "num.io.threads=3",
	}, authorizer...)...))
	c := startDestination(t, append([]string{"delegation.token.secret.key=b", "group.max.size=9"}, authorizer...)...)
	old.create("t", 1)
	old.tool("configs --alter --entity-type brokers --entity-default --add-config min.insync.replicas=2")
	old.tool("configs --alter --group idle --add-config share.auto.offset.reset=earliest")
	c.tool("configs --alter --group idle --add-config share.auto.offset.reset=latest")
	old.tool("configs --alter --user shop --add-config producer_byte_rate=1000000")
	old.tool("acls --add --allow-principal User:shop --operation Create --cluster")
	file := c.mirrorFrom(old)
	const everyone = "access: allow.everyone.if.no.acl.found is true in the source and false"
	report := c.Mirror(t, 0, "assess "+file, "WARNING +"+everyone, "transaction.max.timeout.ms: It is 3600000 in the source and 900000",
		"min.insync.replicas: It is 2 .* 1 ", "group.max.size: .* 9 ", "refresh.interval.ms: It is 20000", "not support two-phase",
		"unknown.*: delegation.token.secret.key.\n", "does not have .*: vendor.setting", "group idle: share.auto.offset.reset.*earliest.*latest",
		"cluster resource .*User:shop", "quotas: ", "unknown whether super.users")
	if strings.Contains(report, "num.io.threads") || strings.Contains(report, "kafka-acls") {
		t.Errorf("the report has an invisible setting or needless ACLs:\n%s", report)
	}
	c.tool("configs --alter --group idle --add-config share.auto.offset.reset=earliest")
	if report := c.Mirror(t, 0, "assess "+file); strings.Contains(report, "group idle") {
		t.Errorf("the report has an equal group config:\n%s", report)
	}
	c.Mirror(t, 1, "verify "+file, "DIFFERENCE +"+everyone)
	c.Mirror(t, 0, "verify --skip-acls "+file)

	open := launch(t, newSource(t, ""))
	open.create("u", 1)
	file = c.ConfigureMirror(t, "open", open.Bootstrap())
	c.Mirror(t, 0, "assess "+file, "WARNING +access: Only the destination has an authorizer")
	c.Mirror(t, 0, "create open --yes")
	c.Mirror(t, 1, "verify "+file, "DIFFERENCE +ACLs: Only the destination has an authorizer")

	c.tool("acls --add --allow-principal User:local --operation Read --topic *")
	old.Mirror(t, 0, "copy-access --dry-run "+old.ConfigureMirror(t, "new", c.Bootstrap()), "first ACL closes it")
}

func TestAssess(t *testing.T) {
	t.Parallel()
	old, c := launch(t, newSource(t, "", authorizer...)), startDestination(t)
	old.create("fine", 1, "min.insync.replicas=1")
	old.create("brief", 1, "cleanup.policy=compact", "delete.retention.ms=1000")
	old.create("stuck", 1)
	old.create("taken", 1)
	c.create("taken", 1)
	old.produce(numbered("fine", 0, 10)...)
	old.begin(&kgo.Record{Topic: "stuck", Timestamp: time.Now().Add(-time.Hour)})
	old.tool("configs --alter --user alice --add-config SCRAM-SHA-512=[password=secret]")
	old.Client(t, kgo.ShareGroup("workers"), kgo.ConsumeTopics("fine"))
	file := c.ConfigureMirror(t, "old", old.Bootstrap())
	c.AwaitMirror(t, 1, "assess "+file, `fine +1 +10 +\d+ bytes`, "WARNING +partition stuck-0", "find-hanging", "BLOCKER +topic taken",
		"topic brief: .*delete.retention.ms", "topic fine: .*min.insync.replicas", "alice", "group workers", "no authorizer", "omits")
	r := harness.BrolgaTools().Run(t, "", "brolga", "mirror", "assess", file, "--topics", "fine|taken", "--json")
	if r.Code != 0 || !json.Valid([]byte(r.Stdout)) {
		t.Errorf("without a destination: %+v", r)
	}
}

// TestVerifyAllowsThePromotionOfAnUnverifiedTopic leaves the continuity check nothing to compare after a pause.
func TestVerifyAllowsThePromotionOfAnUnverifiedTopic(t *testing.T) {
	t.Parallel()
	old, c := launch(t, newSource(t, "")), startDestination(t)
	old.create("t", 1, compacting...)
	old.produce(numbered("t", 0, 1)...)
	file := c.mirrorFrom(old)
	c.awaitEnd("t", 1)
	c.Mirror(t, 0, "pause old")
	old.compactAway("t", func(r *kgo.Record) bool { return r.Offset == 0 })
	c.Mirror(t, 0, "resume old")
	c.AwaitMirror(t, 0, "status old", "Unverified: topic t")
	c.Mirror(t, 1, "promote old --yes", "verify")
	c.awaitEnd("t", old.end("t"))
	c.Mirror(t, 0, "verify "+file, "now verified")
	c.Mirror(t, 0, "promote old --yes")
}
