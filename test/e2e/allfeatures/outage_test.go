//go:build integration

package allfeatures

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/brolga-io/brolga/test/framework/harness"
)

const (
	bootstrap = " --bootstrap-server ADDRESS"
	registry  = " --registry REGISTRY"
	store     = " --config CONFIG"
)

// arguments makes each command contact the cluster. TestNothingWaitsSilently fails if a command is neither here nor in exempt.
var arguments = map[string]string{
	"acls":                       "--add --allow-principal User:a --operation Read --topic t" + bootstrap,
	"backup copy":                "b --to file://DIR/copy" + store,
	"backup create":              bootstrap,
	"backup delete":              "b --yes" + bootstrap,
	"backup list":                store,
	"backup verify":              store,
	"broker-api-versions":        bootstrap,
	"client-errors":              bootstrap,
	"client-metrics":             "--alter --name m --interval 60000" + bootstrap,
	"cluster cancel":             bootstrap,
	"cluster decommission":       "3 --dry-run" + bootstrap,
	"cluster maintenance":        "3 --dry-run" + bootstrap,
	"cluster rebalance":          "--dry-run" + bootstrap,
	"cluster recommission":       "3" + bootstrap,
	"cluster replication-factor": "3 --all-topics --dry-run" + bootstrap,
	"cluster status":             bootstrap,
	"cluster throttle":           "10M" + bootstrap,
	"config":                     bootstrap,
	"configs":                    "--alter --topic copy --add-config retention.bytes=-1" + bootstrap,
	"console-consumer":           "--topic t --from-beginning" + bootstrap,
	"console-producer":           "--topic copy" + bootstrap,
	"consumer-groups":            "--describe --group g" + bootstrap,
	"delegation-tokens":          "--describe --command-config /dev/null" + bootstrap,
	"delete-records":             "--offset-json-file DIR/offsets.json" + bootstrap,
	"doctor":                     bootstrap,
	"features":                   bootstrap + " describe",
	"get-offsets":                "--topic t --time 1" + bootstrap,
	"groups":                     "--list" + bootstrap,
	"leader-election":            "--election-type preferred --all-topic-partitions" + bootstrap,
	"log-dirs":                   "--describe" + bootstrap,
	"metadata-quorum":            bootstrap + " describe --status",
	"mirror assess":              "DIR/m.properties" + bootstrap,
	"mirror copy-access":         "DIR/m.properties" + bootstrap,
	"mirror copy-back":           "DIR/m.properties --topics t" + bootstrap,
	"mirror create":              "m --yes" + bootstrap,
	"mirror delete":              "m --yes" + bootstrap,
	"mirror failover":            "m --yes" + bootstrap,
	"mirror list":                bootstrap,
	"mirror pause":               "m" + bootstrap,
	"mirror promote":             "m" + bootstrap,
	"mirror resume":              "m" + bootstrap,
	"mirror status":              "m" + bootstrap,
	"mirror sync-group":          "m g" + bootstrap,
	"mirror update":              "m --throttle 1M --yes" + bootstrap,
	"mirror verify":              "DIR/m.properties" + bootstrap,
	"reassign-partitions":        "--list" + bootstrap,
	"replica-verification":       "--topics-include t --broker-list ADDRESS",
	"restore cluster":            "CONFIG --override log.dirs=DIR/new --from " + harness.StoreURL,
	"restore finish":             "--yes" + bootstrap,
	"restore status":             bootstrap,
	"restore topic":              "t --as restored" + bootstrap,
	"role add":                   "r User:a" + bootstrap,
	"role delete":                "r --yes" + bootstrap,
	"role explain":               "a --operation Read --topic t" + bootstrap,
	"role list":                  bootstrap,
	"role remove":                "r User:a --yes" + bootstrap,
	"schema check":               "DIR/s.avsc --topic t" + registry + bootstrap,
	"schema delete":              "s --yes" + registry,
	"schema diff":                "s" + registry,
	"schema export":              registry,
	"schema get":                 "s" + registry,
	"schema import":              "DIR/export.json" + registry,
	"schema list":                registry,
	"schema register":            "other DIR/s.avsc" + registry,
	"schema take-over":           "--yes" + registry,
	"secure":                     "--check" + bootstrap,
	"share-groups":               "--describe --group g" + bootstrap,
	"storage accept-loss":        "t-0" + bootstrap,
	"storage check":              bootstrap,
	"storage adopt":              "--yes" + bootstrap,
	"storage repair":             "t-0" + bootstrap,
	"storage claim":              "--yes" + bootstrap,
	"storage status":             bootstrap,
	"streams-application-reset":  "--application-id a --input-topics t --dry-run" + bootstrap,
	"streams-groups":             "--describe --group g" + bootstrap,
	"topics":                     "--create --topic new" + bootstrap,
	"transactions":               bootstrap + " list",

	"acl create":           "--principal a --producer --topic t" + bootstrap,
	"acl delete":           "--principal a --yes" + bootstrap,
	"acl list":             bootstrap,
	"apply":                "-f DIR/cluster.yaml" + bootstrap,
	"diff":                 "-f DIR/cluster.yaml" + bootstrap,
	"export":               bootstrap,
	"consume":              "t" + bootstrap,
	"group alter":          "g --set share.retry.backoff.ms=1s" + bootstrap,
	"group delete":         "moved --yes" + bootstrap,
	"group delete-offsets": "moved --topic t --yes" + bootstrap,
	"group describe":       "g" + bootstrap,
	"group list":           bootstrap,
	"group reset-offsets":  "moved --topic t --to-time 1d --yes" + bootstrap,
	"produce":              "copy --value v" + bootstrap,
	"redrive":              "t --yes" + bootstrap,
	"table create":         "copy" + bootstrap,
	"table delete":         "deleted --yes" + store + bootstrap,
	"table describe":       "t" + bootstrap,
	"table list":           bootstrap,
	"table reset":          "t --to current --yes" + store + bootstrap,
	"table stop":           "stopped" + bootstrap,
	"table view":           "t" + store + bootstrap,
	"topic add-partitions": "copy --total 9 --dry-run" + bootstrap,
	"topic alter":          "copy --set retention.bytes=-1" + bootstrap,
	"topic create":         "made" + bootstrap,
	"topic delete":         "made --yes" + bootstrap,
	"topic delete-records": "t --before-time 1d --dry-run" + bootstrap,
	"topic describe":       "t" + bootstrap,
	"topic list":           bootstrap,
	"user create":          "made --password-file DIR/s.avsc" + bootstrap,
	"user delete":          "made --yes" + bootstrap,
	"job list":             "workers" + bootstrap,
	"job retry":            "workers --topic t --yes" + bootstrap,
	"job skip":             "workers --topic t --yes" + bootstrap,
	"user list":            bootstrap,
	"user set-password":    "made --password-file DIR/s.avsc" + bootstrap,
	"work":                 "workers t --from-beginning" + bootstrap + " -- true",
}

// exempt matches the commands that are servers, need no cluster, or are variants of the console producer and consumer.
var exempt = regexp.MustCompile(`^(server.*|console|http-proxy|schema-registry|table-writer|lab|container|kubernetes|` +
	`completion|dump-log|health|help|kafka-.*|profile|log|quorum|version|` +
	`.*-console-.*|console-share-consumer|verifiable-.*|.*-perf-test|e2e-latency)$`)

// commands returns the commands and subcommands that the binary lists.
func commands(t *testing.T) (all []string) {
	listed := regexp.MustCompile(`(?m)^ +([a-z-]+)  +\S`)
	for line := range strings.Lines(harness.BrolgaTools().Run(t, "", "brolga", "__complete", "").Stdout) {
		name, _, ok := strings.Cut(line, "\t")
		if !ok || exempt.MatchString(name) {
			continue
		}
		_, subcommands, ok := strings.Cut(harness.BrolgaTools().Run(t, "", "brolga", name, "--help").Stdout, "ommands:\n")
		if !ok || arguments[name] != "" {
			all = append(all, name)
			continue
		}
		subcommands, _, _ = strings.Cut(subcommands, "\n\n")
		for _, m := range listed.FindAllStringSubmatch(subcommands, -1) {
			if m[1][0] != '-' {
				all = append(all, name+" "+m[1])
			}
		}
	}
	return all
}

// bodies holds valid requests for some routes. The other routes that take a body get an empty object.
var bodies = map[string]string{
	"createTopic": `{"name":"created","partitions":1}`, "copyMessages": `{"position":"oldest","to":"copy"}`,
	"restoreTopic": `{"topic":"t","as":"again"}`, "setPassword": `{"name":"u","password":"a long password"}`,
	"createUser": `{"name":"u","password":"a long password"}`,
}

// deadline is the promised ten seconds, with an allowance for a busy machine.
const deadline = 15 * time.Second

// TestNothingWaitsSilently runs every command and calls every route of the console during an outage. Each must either end in time
// for a reason of its own, or name the cause.
func TestNothingWaitsSilently(t *testing.T) {
	for cause, inject := range map[string]func(*cluster){
		"quorum|active controller": func(c *cluster) {
			for _, peer := range c.Peers() {
				peer.Kill()
			}
		},
		"store": func(c *cluster) { c.Store.Stall(c.t) },
	} {
		t.Run(cause, func(t *testing.T) {
			c := start(t, 10)
			fill := c.prepareCommands()
			names, named := commands(t), regexp.MustCompile(`\b(`+cause+`)\b`)
			inject(c)
			<-time.After(4 * time.Second) // lets the sessions and the last success of the store expire
			var running sync.WaitGroup
			slots := make(chan struct{}, 10) // more waiting commands can overload a small machine, which is a different outage
			for _, name := range names {
				if arguments[name] == "" {
					t.Errorf("brolga %s has no entry in arguments", name)
					continue
				}
				slots <- struct{}{}
				running.Go(func() {
					defer func() { <-slots }()
					c.checkCommand(fill(name+" "+arguments[name]), named)
				})
			}
			running.Wait()
			c.checkRoutes(named)
		})
	}
}

// prepareCommands creates what the arguments refer to, and returns a function that fills in their placeholders.
func (c *cluster) prepareCommands() func(line string) []string {
	dir := c.t.TempDir()
	replacer := strings.NewReplacer("ADDRESS", c.Address, "REGISTRY", c.registry, "DIR", dir, "CONFIG", c.Dir+"/server.properties")
	fill := func(line string) []string { return strings.Fields(replacer.Replace(line)) }
	run := func(line string) string {
		r := harness.BrolgaTools().Run(c.t, "", "brolga", fill(line)...)
		if r.Code != 0 {
			c.t.Fatalf("%s: %+v", line, r)
		}
		return r.Stdout
	}
	write := func(name, text string) {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600); err != nil {
			c.t.Fatal(err)
		}
	}
	write("offsets.json", `{"version":1,"partitions":[{"topic":"copy","partition":0,"offset":0}]}`)
	write("m.properties", "bootstrap.servers="+c.Address)
	write("cluster.yaml", "topics: [{name: applied}]")
	write("s.avsc", `"string"`)
	run("schema register s DIR/s.avsc" + registry)
	write("export.json", run("schema export"+registry))
	run("table create t" + bootstrap)
	for _, topic := range []string{"deleted", "stopped"} {
		run("topic create " + topic + bootstrap)
		run("produce " + topic + " --value v" + bootstrap)
		run("table create " + topic + bootstrap)
	}
	run("backup create b" + bootstrap)
	return fill
}

// symptom matches errors that an outage causes, and mistakes in the test's own command lines.
var symptom = regexp.MustCompile(`(?i)time(d )?out|deadline|unreachable|EOF|canceled|unknown flag|usage:|accepts \d`)

func (c *cluster) checkCommand(args []string, cause *regexp.Regexp) {
	p := harness.BrolgaTools().Start(c.t, "brolga", args...)
	defer p.Kill()
	began := time.Now()
	for {
		exited := p.AwaitExit(100 * time.Millisecond)
		output := p.Stdout.String() + p.Stderr.String()
		switch {
		case cause.MatchString(output), exited && args[0] != "doctor" && (p.ExitState().Success() || !symptom.MatchString(output)):
			c.t.Logf("%.1f s: brolga %s: %.120q", time.Since(began).Seconds(), args[:2], output)
			return
		case exited || time.Since(began) > deadline:
			c.t.Errorf("brolga %s does not name the cause after %s: %.600s", args, time.Since(began), output)
			return
		}
	}
}

// checkRoutes calls the routes in the console's API description, which is generated from its route table.
func (c *cluster) checkRoutes(cause *regexp.Regexp) {
	var api struct {
		Paths map[string]map[string]struct{ OperationID string }
	}
	b, err := os.ReadFile(filepath.Join(harness.Root(c.t), "docs/reference/console-openapi.json"))
	if err := errors.Join(err, json.Unmarshal(b, &api)); err != nil {
		c.t.Fatal(err)
	}
	fill := strings.NewReplacer("{cluster}", "brolga", "{topic}", "t", "{partition}", "0", "{part}", "value", "{subject}", "s")
	var running sync.WaitGroup
	for path, methods := range api.Paths {
		for method, route := range methods {
			path := regexp.MustCompile(`{\w+}`).ReplaceAllString(fill.Replace(path), "1")
			switch {
			case slices.Contains([]string{"openStream", "tailMessages"}, route.OperationID):
				continue // these never end
			case slices.Contains([]string{"deleteTopic", "purgeTopic"}, route.OperationID):
				path += "?dryRun=true" // the other routes need the topic
			}
			running.Go(func() {
				ctx, cancel := context.WithTimeout(c.t.Context(), deadline)
				defer cancel()
				began := time.Now()
				status, text := c.call(ctx, strings.ToUpper(method), path, cmp.Or(bodies[route.OperationID], "{}"))
				if status == 0 || (status >= http.StatusBadGateway && !cause.MatchString(text)) {
					c.t.Errorf("%s %s does not name the cause: %d %.600s", method, path, status, text)
				}
				c.t.Logf("%.1f s: %s: %d %.120q", time.Since(began).Seconds(), route.OperationID, status, text)
			})
		}
	}
	running.Wait()
}
