//go:build integration

package mirror

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/brolga-io/brolga/internal/base/sched/waittest"
	"github.com/brolga-io/brolga/test/framework/harness"
)

// guide runs the commands of a document.
type guide struct {
	t        *testing.T
	document string
	dir      string            // the working directory
	local    *strings.Replacer // replaces the document's addresses and paths
}

// save writes the document's client configuration to a file, with some pairs of texts replaced.
func (g *guide) save(file string, replacements ...string) {
	text, err := os.ReadFile(filepath.Join(harness.Root(g.t), g.document))
	block := regexp.MustCompile(`(?m)^    bootstrap.servers=.*\n(    .*\n)*`).FindString(string(text))
	block = g.local.Replace(strings.NewReplacer(append(replacements, "    ", "")...).Replace(block))
	check(g.t, err, os.WriteFile(file, []byte(block), 0o600))
}

// variable matches the parts of an output that depend on alignment and compression.
var variable = regexp.MustCompile(` +([\d.]+ (bytes|KiB))?`)

// run runs the commands of a section, each of which must succeed and print the lines below it. The function for a command's prefix in
// before performs the step that the text describes at that point.
func (g *guide) run(heading string, before map[string]func()) {
	for _, command := range harness.DocumentedCommands(g.t, g.document, heading) {
		line := strings.Join(command.Words, " ")
		for prefix, step := range before {
			if strings.HasPrefix(line, prefix) {
				step()
				delete(before, prefix)
			}
		}
		if strings.HasPrefix(line, "brolga mirror status") { // the reader watches it
			waittest.Eventually(g.t, func() error { return g.try(line, command.Text) })
			continue
		}
		check(g.t, g.try(line, command.Text))
	}
	for prefix := range before {
		g.t.Errorf("%s has no command %s", g.document, prefix)
	}
}

func (g *guide) try(line, shown string) error {
	shell := harness.Shell(g.t, g.dir)
	fmt.Fprintln(shell.Stdin, g.local.Replace(line))
	shell.Stdin.Close()
	code := shell.Wait(g.t, 3*time.Minute)
	g.t.Logf("$ %s\n%s%s", line, shell.Stderr, shell.Stdout)
	if code != 0 {
		return fmt.Errorf("%s: exit code %d", line, code)
	}
	for part := range strings.SplitSeq(shown, "...\n") {
		if !strings.Contains("\n"+variable.ReplaceAllString(shell.Stdout.String(), " "), "\n"+variable.ReplaceAllString(part, " ")) {
			return fmt.Errorf("%s did not print:\n%s", line, part)
		}
	}
	return nil
}

// fillForGuide creates the topic and the group that the documents use as examples.
func fillForGuide(c *cluster) {
	c.create("orders", 1)
	c.produce(numbered("orders", 0, 100)...)
	c.commit("billing", "orders", 98)
}

// TestMigrationGuide uses a source that lets everyone use the resources without ACLs, which a careless ACL would close.
func TestMigrationGuide(t *testing.T) {
	t.Parallel()
	prepared := newSource(t, harness.KafkaPinned)
	address, trust := secure(t, prepared)
	prepared.Nodes[0].Set("super.users=User:ANONYMOUS;User:admin", "allow.everyone.if.no.acl.found=true")
	old, c := launch(t, prepared), startDestination(t, authorizer...)
	old.tool("configs --alter --user admin --add-config SCRAM-SHA-512=[password=change-me]")
	old.tool("acls --add --allow-principal User:shop --operation Write --topic orders")
	old.tool("acls --add --allow-principal User:shop --operation Read --group bill --resource-pattern-type prefixed")
	old.tool("configs --alter --user shop --add-config SCRAM-SHA-512=[password=change-me]")
	old.create("unguarded", 1)
	fillForGuide(old)
	g := guide{t, "docs/use/moving-from-kafka.md", t.TempDir(), strings.NewReplacer("old:9093", address, "new:9092", c.Bootstrap(),
		"/etc/brolga/old-ca.pem", trust, "/etc/brolga/mirrors", c.Nodes[0].Get("mirror.config.dir"))}
	g.save(filepath.Join(g.dir, "old.properties"))
	g.save(filepath.Join(g.dir, "admin.properties"), `"mirror"`, `"admin"`, "mirror.topics=.*", "", "mirror.groups=.*", "")
	g.save(filepath.Join(g.dir, "shop.properties"), `"mirror"`, `"shop"`)
	g.run("Mirror a cluster", map[string]func(){
		"brolga mirror assess old.properties": func() {
			check(t, g.try("brolga mirror assess admin.properties | grep '^ *kafka-acls ' | sh -e", ""))
		},
		// A topic and a group without ACLs must still be open, also to the mirror. They are not part of the guide's later examples.
		"brolga mirror create": func() {
			const flags = " --bootstrap-server old:9093 --command-config shop.properties --topic unguarded"
			check(t, g.try("echo record | kafka-console-producer --sync"+flags, ""))
			check(t, g.try("kafka-console-consumer --group unguarded --from-beginning --max-messages 1"+flags, "record\n"))
			check(t, g.try("brolga mirror assess old.properties", "unguarded 1 1 74 bytes\n"))
			old.tool("consumer-groups --delete --group unguarded")
			old.tool("topics --delete --topic unguarded")
		},
	})
}

func TestFailoverDrill(t *testing.T) {
	t.Parallel()
	queues := []string{"share.coordinator.state.topic.replication.factor=1", "share.coordinator.state.topic.min.isr=1"}
	east, west := launch(t, newSource(t, "", queues...)), startDestination(t, queues...)
	fillForGuide(east)
	east.tool("group alter workers --set share.auto.offset.reset=earliest --set share.isolation.level=read_committed")
	east.tool("configs --alter --user shop --add-config SCRAM-SHA-512=[password=change-me]")
	const work = "console-share-consumer --topic orders --group workers --max-messages "
	east.tool(work + "100")
	east.tool("share-groups --reset-offsets --group workers --topic orders --to-latest --execute") // its last jobs may be unacknowledged
	g := guide{t, "docs/operate/mirroring.md", t.TempDir(), strings.NewReplacer("east:9092", east.Bootstrap(), "west:9092", west.Bootstrap())}
	for name, other := range map[string]*cluster{"east": west, "west": east} {
		g.save(filepath.Join(g.dir, name+".properties"), "east", name)
		g.save(filepath.Join(other.Nodes[0].Get("mirror.config.dir"), name+".properties"), "east", name)
	}
	g.run("Failover drill", map[string]func(){
		"brolga mirror verify":   func() { west.AwaitMirror(t, 0, "status east --json", `"groups": \[\s*"billing",\s*"workers"`) },
		"brolga mirror failover": east.Nodes[0].Kill,
		"brolga mirror create west": func() {
			if jobs := strings.Fields(west.tool(work + "1")); jobs[0] != "100" {
				t.Errorf("the share group received %v", jobs)
			}
			east.Nodes[0].Start(t)
			east.AwaitBrokers(t, 1)
		},
		"kafka-share-groups": func() {
			east.AwaitMirror(t, 0, "failover west --dry-run", "group workers: .*the lower one wins")
		},
	})
}
