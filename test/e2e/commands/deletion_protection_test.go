//go:build integration

package commands

import (
	"errors"
	"fmt"
	"path/filepath"
	"strings"
	"testing"

	"github.com/brolga-io/brolga/internal/base/sched/waittest"
	"github.com/brolga-io/brolga/test/framework/harness"
)

const protection = "deletion.protection.enable"

// startProtected starts a broker with the protected topic orders, which has one record, and the ordinary topic scratch.
func startProtected(t *testing.T, settings ...string) shell {
	if harness.Kafka() {
		t.Skip("Kafka has no deletion protection")
	}
	t.Parallel()
	s := newShell(t, harness.Start(t, settings...).Address)
	s.run(`brolga apply - <<< 'topics: [{name: orders, configs: {` + protection + `: true, segment.ms: 9999}}, {name: scratch}]'
brolga produce orders --value kept`)
	return s
}

func TestCommandsNameTheDeletionProtectionBeforeTheyChangeAnything(t *testing.T) {
	s := startProtected(t)
	for _, command := range []string{
		"topic delete orders scratch --yes",
		"topic delete orders --dry-run",
		"topic delete-records orders --all --yes",
		"topic delete-records orders --all --dry-run",
		"apply - --yes --prune topics <<< 'topics: [{name: added}]'",
		"diff - --prune topics <<< 'topics: []'",
	} {
		s.exits(1, "brolga "+command, protection)
	}
	s.prints("brolga topic list | grep -o -e orders -e scratch -e added", "orders scratch")
	s.prints("brolga consume orders --format %v", "kept")

	s.exits(0, "brolga apply - --yes --prune configs <<< 'topics: [{name: orders}]'", "segment.ms")
	s.exits(0, "brolga export", protection+`: "?true`)

	s.run("brolga apply - <<< 'topics: [{name: orders, configs: {" + protection + ": false}}]'")
	s.exits(0, "brolga apply - --yes --prune configs <<< 'topics: [{name: orders}]'", protection)
	s.exits(0, "brolga apply - --yes --prune topics <<< 'topics: []'", "Applied 2 changes")
}

// Without DescribeConfigs, the commands learn of the protection only from the brokers' rejection.
func TestDeletionProtectionIsNamedToAUserWhoCannotReadConfigs(t *testing.T) {
	s := startProtected(t, authorizer, "allow.everyone.if.no.acl.found=true")
	s.run(`brolga apply - <<< 'acls: [{principal: "User:ANONYMOUS", resource: topic, name: "*", operations: [Delete]}]'`)

	s.exits(1, "brolga topic delete-records orders --all --yes", protection)
	s.exits(1, "brolga topic delete orders --yes", protection)
	s.exits(0, "brolga apply - --dry-run --prune topics <<< 'topics: []'", "It is unknown whether all of the topics can be deleted")
	s.exits(0, "brolga topic delete scratch --yes", "was deleted")
	s.exits(1, "brolga apply - --yes --prune topics <<< 'topics: []'", protection)
}

func TestConsoleShowsAndRespectsTheDeletionProtection(t *testing.T) {
	console, audit := "http://"+freeAddress(t), filepath.Join(t.TempDir(), "audit.json")
	s := startProtected(t, "console.listener="+console, "audit.log.file="+audit)
	var list struct{ Clusters []struct{ ID string } }
	waittest.Eventually(t, func() error { return request(t, "GET", console+"/api/v1/clusters", "", &list) })
	topics := console + "/api/v1/clusters/" + list.Clusters[0].ID + "/topics/"

	waittest.Eventually(t, func() error {
		var orders, scratch struct{ Protected bool }
		err := errors.Join(request(t, "GET", topics+"orders", "", &orders), request(t, "GET", topics+"scratch", "", &scratch))
		if err != nil || !orders.Protected || scratch.Protected {
			return fmt.Errorf("orders: %+v, scratch: %+v, error: %w", orders, scratch, err)
		}
		return nil
	})

	for _, query := range []string{"?dryRun=true", ""} {
		for _, r := range []struct{ method, path, body string }{
			{"DELETE", "orders", ""}, {"POST", "orders/purge", ""}, {"POST", "orders/delete-records", `{"all":true}`},
		} {
			if err := request(t, r.method, topics+r.path+query, r.body, new(any)); !strings.Contains(fmt.Sprint(err), protection) {
				t.Errorf("%s %s%s: got %v, want an error that names the config", r.method, r.path, query, err)
			}
		}

		for _, action := range []string{"purge", "delete"} {
			var bulk struct{ Results []struct{ Problem string } }
			s.check(request(t, "POST", topics+"bulk"+query, `{"action":"`+action+`","topics":["orders","scratch"]}`, &bulk))
			if got := bulk.Results[0].Problem; !strings.Contains(got, protection) {
				t.Errorf("%s%s: the problem of orders is %q, which does not name the config", action, query, got)
			}
			if got := bulk.Results[1].Problem; got != "" {
				t.Errorf("%s%s: scratch has the problem %q", action, query, got)
			}
		}
	}
	s.prints("brolga consume orders --format %v", "kept")

	s.check(request(t, "PATCH", topics+"orders/configs", `{"unset":["`+protection+`"]}`, new(any)))
	s.check(request(t, "POST", topics+"bulk", `{"action":"config","topics":["orders"],"set":{"`+protection+`":"false"}}`, new(any)))
	for _, route := range []string{"changeTopicConfigs", "bulkTopics"} {
		s.soonExits(0, "cat "+audit, `"request":"`+route+`","outcome":"Succeeded"[^}]*`+protection)
	}
}
