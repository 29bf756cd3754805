//go:build integration

package console

import (
	"context"
	"net"
	"os/exec"
	"strconv"
	"strings"
	"syscall"
	"testing"

	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brolga-io/brolga/internal/base/sched/waittest"
	"github.com/brolga-io/brolga/test/framework/harness"
)

// TestTransactions tests the display of committed, aborted and open transactions of an Apache Kafka cluster.
func TestTransactions(t *testing.T) {
	t.Parallel()
	chromium(t)
	const topic = "transactions"
	fake, err := kfake.NewCluster(kfake.NumBrokers(1), kfake.SeedTopics(1, topic))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(fake.Close)
	bootstrap := fake.ListenAddrs()[0]
	client := harness.NewFranz(t, bootstrap, kgo.TransactionalID("writer"), kgo.DefaultProduceTopic(topic))
	for _, what := range []string{"committed", "aborted", "open"} {
		err := client.BeginTransaction()
		if err == nil {
			err = client.ProduceSync(t.Context(), kgo.StringRecord("record "+what)).FirstErr()
		}
		if err == nil && what != "open" {
			err = client.EndTransaction(t.Context(), kgo.TransactionEndTry(what == "committed"))
		}
		if err != nil {
			t.Fatal(err)
		}
	}
	runBrowser(t, "transactions.test.mjs", envOf(t, startConsole(t, bootstrap), bootstrap)...)
}

// startConsole runs "brolga console" for a cluster until the end of the test, and returns its
// address.
func startConsole(t *testing.T, bootstrap string, args ...string) string {
	t.Helper()
	url := "http://" + net.JoinHostPort("127.0.0.1", strconv.Itoa(harness.FreePort(t)))
	return startConsoleAt(t, url, append(args, "--bootstrap", bootstrap)...)
}

// startConsoleAt runs brolga console with the given arguments, and returns url.
func startConsoleAt(t *testing.T, url string, args ...string) string {
	t.Helper()
	args = append([]string{"console", "--listener", url, "--state-file", ""}, args...)
	cmd := exec.CommandContext(context.WithoutCancel(t.Context()), harness.Binary(t), args...)
	var out harness.Output
	cmd.Stdout, cmd.Stderr = &out, &out
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		cmd.Process.Signal(syscall.SIGTERM)
		if err := cmd.Wait(); err != nil {
			t.Errorf("the console ended with %v:\n%s", err, out.String())
		}
	})
	out.Until(t, waittest.Timeout, "the console", func(text string) bool { return strings.Contains(text, url) })
	return url
}
