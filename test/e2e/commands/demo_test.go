//go:build integration

package commands

import (
	"fmt"
	"regexp"
	"strings"
	"syscall"
	"testing"

	"github.com/brolga-io/brolga/internal/base/sched/waittest"
	"github.com/brolga-io/brolga/test/framework/harness"
)

// TestDemo stages the demo's incidents with the commands that the lab and its console offer.
func TestDemo(t *testing.T) {
	if harness.Kafka() {
		t.Skip("the lab runs brolga")
	}
	t.Parallel()
	port, console := harness.FreePorts(t, 4), "http://"+freeAddress(t)
	w := &twin{shell: newShell(t, fmt.Sprintf("localhost:%d", port)), user: newShell(t, "127.0.0.1:1"), api: console + "/api/v1"}
	w.exits(1, "brolga lab --demo --secure", "does not support --secure")
	w.exits(1, "brolga lab --demo --registry-port 0", "needs the schema registry")
	arguments := fmt.Sprintf(`lab --demo --brokers 2 --dir "it's" --port %d --controller-port %d --registry-port %d --http-proxy-port 0 `+
		"--console %s", port, port+2, harness.FreePorts(t, 11), console)
	start := func() (banner string, stop func()) {
		lab, out := w.background(arguments)
		waittest.Eventually(t, func() error { return expect(strings.Contains(out.String(), "Ctrl-C"), out.String()) })
		stop = func() { _ = lab.Process.Signal(syscall.SIGTERM); _ = lab.Wait() }
		t.Cleanup(stop)
		return out.String(), stop
	}
	control := func(path, action string) {
		w.user.run(field(w.send("POST", "/lab/"+path+"?dryRun=true", `{"action":"`+action+`"}`), "command"))
	}
	banner, stop := start()
	w.soonExits(0, "brolga consume dlq.mailer", `"email":"[a-z.]+\.example\.com"`)
	w.soonExits(0, "brolga consume shipments -n 1", `"carrier"`)
	w.soonExits(0, "brolga table list", `orders +current`)
	for partition := range int32(6) { // a record can be skipped only after a commit
		w.awaitCommit(partition, 1)
	}

	_, commands, _ := strings.Cut(banner[:strings.Index(banner, "Ctrl-C")], "second terminal:")
	w.user.exits(0, commands, `"currency".* poison-record running .*billing`)
	partition, offset := w.awaitStuck()
	control("demo/billing", "stop")
	w.run(fmt.Sprintf("brolga group reset-offsets billing --topic orders:%d --shift-by 1 --yes", partition))
	control("demo/billing", "start")
	w.soonExits(0, `brolga lab status --dir "it's"`, "poison-record stopped")
	w.awaitCommit(partition, offset+2)

	w.send("POST", "/lab/demo/poison-record", `{"action":"start"}`)
	partition, offset = w.awaitStuck()
	control("demo/poison-record", "stop")
	w.awaitCommit(partition, offset+1)

	control("brokers/2", "stop")
	var offered []string
	waittest.Eventually(t, func() error {
		offered = fields(w.send("GET", "/clusters/lab/overview", ""), "command")
		return expect(len(offered) > 0, "no finding")
	})
	for _, command := range offered {
		if out, _ := w.user.command(command).CombinedOutput(); !regexp.MustCompile(`(?i)broker 2|1,2 +1 |Observer`).Match(out) {
			t.Errorf("the command of a finding does not show the outage: %s\n%s", command, out)
		}
	}
	control("brokers/2", "start")
	w.awaitCommit(0, w.committed()[0]+2)
	stop()
	_, stop = start()
	w.awaitCommit(0, w.committed()[0]+2)
	stop() // the end of the test would kill the lab, and leave its brokers writing to the directory
}

func expect(ok bool, state any) error {
	if !ok {
		return fmt.Errorf("not yet: %v", state)
	}
	return nil
}

// committed returns the offsets of billing by partition.
func (w *twin) committed() map[int32]int64 {
	all := map[int32]int64{}
	fetched, _ := harness.Admin(w.T, w.address).FetchOffsets(w.Context(), "billing")
	for partition, offset := range fetched["orders"] {
		all[partition] = offset.At
	}
	return all
}

func (w *twin) awaitCommit(partition int32, atLeast int64) {
	w.Helper()
	waittest.Eventually(w.T, func() error {
		now := w.committed()
		return expect(now[partition] >= atLeast, now)
	})
}

// awaitStuck returns the position of the newest poison record once billing has committed later records of the other partitions.
func (w *twin) awaitStuck() (partition int32, offset int64) {
	w.Helper()
	waittest.Eventually(w.T, func() error {
		found := w.run(`brolga consume orders --filter 'value.currency == "???"' --format '%d %p %o\n' | sort -n | tail -1 | cut -d' ' -f2-`)
		_, err := fmt.Sscan(found, &partition, &offset)
		return err
	})
	w.soonExits(0, fmt.Sprintf("brolga consume orders -p %d -o %d", partition, offset+1), "order-")
	ends, err := harness.Admin(w.T, w.address).ListEndOffsets(w.Context(), "orders")
	w.check(err)
	other := (partition + 1) % 6
	w.awaitCommit(other, ends["orders"][other].Offset+1)
	if at := w.committed()[partition]; at != offset && offset > 0 {
		w.Fatalf("billing is at offset %d of partition %d, but the poison record is at %d", at, partition, offset)
	}
	return partition, offset
}
