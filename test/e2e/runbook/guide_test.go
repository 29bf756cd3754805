//go:build integration

package runbook

import (
	"crypto/tls"
	"errors"
	"fmt"
	"regexp"
	"strings"
	"testing"

	"github.com/brolga-io/brolga/internal/base/sched/waittest"
)

var codeBlock = regexp.MustCompile("(?ms)^```sh\n(.*?)^```$")

// walk executes the code blocks of a document in order.
type walk struct {
	*site
	sections map[string][]string // the blocks that have not been executed, by heading
	records  int                 // acknowledged records in the topic orders
}

func (w *walk) open(path string) {
	w.sections = map[string][]string{}
	for section := range strings.SplitSeq(read(w.T, path), "\n## ") {
		heading, _, _ := strings.Cut(section, "\n")
		for _, block := range codeBlock.FindAllStringSubmatch(section, -1) {
			w.sections[heading] = append(w.sections[heading], block[1])
		}
	}
}

// next executes the next block of a section and returns its output.
func (w *walk) next(heading string) string {
	w.Helper()
	blocks := w.sections[heading]
	if len(blocks) == 0 {
		w.Fatalf("the section %q has no more commands", heading)
	}
	if w.sections[heading] = blocks[1:]; len(blocks) == 1 {
		delete(w.sections, heading)
	}
	return w.run(blocks[0])
}

// finish executes the remaining blocks of a section. It then checks that the cluster has three voters, accepts the
// application's records and still has all earlier ones.
func (w *walk) finish(heading string) {
	w.Helper()
	for len(w.sections[heading]) > 0 {
		w.next(heading)
	}
	const replication = "kafka-metadata-quorum $admin describe --replication"
	w.awaitMatches(replication, `\A.*\n([123]\s.*(Leader|Follower)\s*\n){3}(4\s.*\n)?\z`, 1)
	w.run(`sed -e 's/=PLAIN/=SCRAM-SHA-512/' -e 's/plain.PlainLoginModule.*/scram.ScramLoginModule required username="shop" ` +
		`password="change-me";/' brolga-secure/clients/client.properties > shop.properties`)
	const shop = "--bootstrap-server b1:9092 --command-config shop.properties --topic orders"
	w.run(fmt.Sprintf("seq %d %d | sed 's/.*/&\t&/' | kafka-console-producer %s --reader-property parse.key=true",
		w.records+1, w.records+120, shop))
	w.records += 120
	w.run(fmt.Sprintf("kafka-console-consumer %s --group shop --command-property enable.auto.commit=false --from-beginning "+
		"--max-messages %d | sort -n | diff - <(seq %[2]d)", shop, w.records))
	w.Logf("finished %q", heading)
}

// TestGuide executes every command of the guide and the runbook, and causes the failures that the guide repairs.
func TestGuide(t *testing.T) {
	w := &walk{site: newSite(t)}
	w.overrides = []string{"--override", "offsets.topic.num.partitions=3", "--override", "group.initial.rebalance.delay.ms=0"}
	w.open(guidePath)

	w.finish("First production cluster")
	w.awaitMatches("kafka-topics $admin --describe --topic orders", `Isr: \d,\d,\d`, 12)
	w.finish("Sizing")

	w.finish("Adding a node")
	if !regexp.MustCompile(`Replicas: [\d,]*4`).MatchString(w.run("kafka-topics $admin --describe")) {
		t.Error("the new broker has no replicas")
	}
	w.finish("Removing a node")
	w.awaitMatches("kafka-topics $admin --describe", `Replicas: [\d,]*4`, 0)

	if output := w.next("Replacing a disk"); output != "" {
		t.Errorf("partitions depend on one broker:\n%s", output)
	}
	w.next("Replacing a disk")
	w.loseDisk("b2")
	w.finish("Replacing a disk")

	// b1 has all records only if it is in sync, which await checks.
	w.run("await b1 b2 b3")
	w.loseDisk("b2")
	w.loseDisk("b3")
	w.finish("Lost quorum")

	w.fullDisk()
	w.certificates()
	w.run("touch dist/brolga_1.0.0_linux_amd64.deb")
	w.next("Backups") // the restarts of the upgrade apply the settings
	w.finish("Upgrades")
	w.next("Backups")
	w.drill()
	for heading := range w.sections {
		t.Errorf("the commands in %q were not executed", heading)
	}

	w.open(runbookPath)
	for heading := range w.sections {
		for len(w.sections[heading]) > 0 {
			w.next(heading)
		}
	}
	w.finish("the runbook")
}

// fullDisk makes b1's disk count as full by reserving more space than it has, and later "enlarges" it again.
func (w *walk) fullDisk() {
	normal := w.overrides
	w.overrides = append([]string{"--override", "log.dir.reserve.bytes=1000000000000000000"}, normal...)
	w.run("ssh b1 sudo systemctl restart brolga")
	w.awaitMatches("brolga doctor $admin --json", `"disk_full"`, 1)
	if output := w.next("Full disk"); !strings.Contains(output, `"partition":"orders-`) {
		w.Errorf("the largest partitions are not listed:\n%s", output)
	}
	w.next("Full disk")
	w.awaitMatches("kafka-topics $admin --describe --topic orders", "retention.bytes=", 1)
	w.overrides = normal
	w.run("ssh b1 sudo systemctl restart brolga\nawait b1")
	w.finish("Full disk")
}

// drill destroys all disks. finish then reads the records as the restored user, with the restored ACLs.
func (w *walk) drill() {
	const heading = "Disaster recovery drill"
	w.run("kafka-consumer-groups $admin --reset-offsets --group audit --topic orders --to-earliest --execute")
	w.next(heading)
	for _, server := range []string{"b1", "b2", "b3"} {
		w.loseDisk(server)
	}
	w.finish(heading)
	w.awaitMatches("kafka-consumer-groups $admin --describe --group audit", `^audit\s+orders\s+\d+\s+0\s`, 12)
	w.awaitMatches("brolga doctor $admin", `^The last good backup is .* old\.$`, 1)
}

// serial returns the serial number of a server's certificate.
func (w *walk) serial(server string) string {
	dialer := tls.Dialer{Config: &tls.Config{InsecureSkipVerify: true}} // the tools verify the certificate
	conn, err := dialer.DialContext(w.Context(), "tcp", w.local(server+":9092"))
	w.check(err)
	defer conn.Close()
	return conn.(*tls.Conn).ConnectionState().PeerCertificates[0].SerialNumber.String()
}

// certificates checks that every node serves a new certificate without a restart.
func (w *walk) certificates() {
	old := map[string]string{"b1": w.serial("b1"), "b2": w.serial("b2"), "b3": w.serial("b3")}
	w.next("Certificates")
	for server := range old {
		waittest.Eventually(w.T, func() error {
			if w.serial(server) == old[server] {
				return errors.New(server + " still has its old certificate")
			}
			return nil
		})
	}
	w.finish("Certificates")
}
