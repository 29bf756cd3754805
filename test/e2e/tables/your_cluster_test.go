//go:build integration

package tables

import (
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brolga-io/brolga/internal/base/sched/waittest"
	"github.com/brolga-io/brolga/test/framework/fleet"
	"github.com/brolga-io/brolga/test/framework/harness"
)

// The user has only the ACLs that the guide grants. The test replaces the addresses, and does without TLS.
func TestGuideForAKafkaCluster(t *testing.T) {
	t.Parallel()
	const login = "org.apache.kafka.common.security.plain.PlainLoginModule required"
	address, console, dir := fmt.Sprint("127.0.0.1:", harness.FreePort(t)), freeURL(t), t.TempDir()
	kafka := fleet.External(harness.StartKafka(t,
		fmt.Sprintf("listeners=PLAINTEXT://127.0.0.1:%d,USERS://%s", harness.FreePort(t), address),
		"listener.security.protocol.map=PLAINTEXT:PLAINTEXT,USERS:SASL_PLAINTEXT", "sasl.enabled.mechanisms=PLAIN",
		"listener.name.users.plain.sasl.jaas.config="+login+` user_analyst="secret" user_admin="secret";`,
		"authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer", "super.users=User:ANONYMOUS;User:admin").Address)
	admin := kafka.Admin(t)
	_, err := admin.CreateTopics(t.Context(), 1, 1, nil, "orders", "private")
	check(t, err)
	check(t, kafka.Client(t, kgo.UnknownTopicRetries(-1)).ProduceSync(t.Context(),
		&kgo.Record{Topic: "orders", Value: []byte("margherita")}).FirstErr())
	waittest.Eventually(t, func() error {
		return admin.CommitAllOffsets(t.Context(), "billing", kadm.Offsets{"orders": {0: {Topic: "orders", LeaderEpoch: -1}}})
	})

	blocks := harness.CodeBlocks(t, "docs/use/your-kafka-cluster.md")
	if len(blocks) != 6 {
		t.Fatalf("the guide has %d code blocks, but this test runs 6", len(blocks))
	}
	properties := strings.ReplaceAll(blocks[0].Text, "SASL_SSL", "SASL_PLAINTEXT")
	check(t, os.WriteFile(dir+"/client.properties", []byte(properties), 0o600),
		os.WriteFile(dir+"/admin.properties", []byte(strings.ReplaceAll(properties, "analyst", "admin")), 0o600))
	shell := func(text string) *exec.Cmd {
		cmd := exec.Command("sh", "-ec", strings.NewReplacer("kafka.example.com:9092", address, "brolga ", `"$BROLGA" `).Replace(text))
		cmd.Dir = dir
		cmd.Env = append(os.Environ(), "BROLGA="+harness.Binary(t), "BROLGA_CONFIG_DIR="+dir, "XDG_CONFIG_HOME="+dir)
		return cmd
	}
	check(t, prints(shell(blocks[1].Text), "added"))

	awaitListener(t, harness.StartProgram(t, shell("exec "+strings.TrimSpace(blocks[2].Text)+" --name k --listener "+console)), console)
	for page, want := range map[string]string{
		"overview": "No problems found", "topics": `"bytes":"-1"`, "topics/orders/messages": "margherita", "groups/billing": `"lag":"1"`,
		"quorum": "You need DESCRIBE", "brokers/1/configs": "You need DESCRIBE_CONFIGS",
	} {
		waittest.Eventually(t, func() error { return serves(console+"/api/v1/clusters/k/"+page, want) })
	}
	check(t, prints(shell(blocks[3].Text), "\nNo problems found.\n"))
	expectGroups(t, admin, "billing")

	harness.StartProgram(t, shell("exec "+blocks[4].Text))
	python, err := filepath.Abs(installed(t, "python/venv/bin/python", "readers"))
	check(t, err)
	waittest.WithinEvery(t, patience, time.Second, func() error {
		query := exec.Command(python, filepath.Join(harness.Root(t), "test/e2e/tables/python/sql.py"))
		query.Dir, query.Stdin = dir, strings.NewReader(blocks[5].Text)
		return prints(query, "| b'margherita' |")
	})
	expectGroups(t, admin, "billing", "brolga-tables")
}

func prints(cmd *exec.Cmd, want string) error {
	output, err := cmd.CombinedOutput()
	if err != nil || !strings.Contains(string(output), want) {
		return errors.Join(err, fmt.Errorf("%s printed %q, want %q", cmd, output, want))
	}
	return nil
}

func serves(url, want string) error {
	response, err := http.Get(url)
	if err != nil {
		return err
	}
	defer response.Body.Close()
	body, err := io.ReadAll(response.Body)
	if err == nil && !strings.Contains(string(body), want) {
		return fmt.Errorf("%s returned %s, want %s", url, body, want)
	}
	return err
}

func expectGroups(t *testing.T, admin *kadm.Client, want ...string) {
	t.Helper()
	waittest.Eventually(t, func() error {
		listed, err := admin.ListGroups(t.Context())
		if err == nil && !slices.Equal(listed.Groups(), want) {
			return fmt.Errorf("got the groups %v, want %v", listed.Groups(), want)
		}
		return err
	})
}
