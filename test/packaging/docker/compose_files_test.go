//go:build integration

package docker

import (
	"fmt"
	"strings"
	"testing"

	"github.com/brolga-io/brolga/internal/base/sched/waittest"
)

// composeFile is an existing compose file that was written for another image.
type composeFile struct {
	name    string
	broker  string // the service in which commands are run
	inside  string // bootstrap address inside that container
	outside string // bootstrap address on the host
	volume  bool
	log     string // a line that the broker logs once
}

// TestComposeFiles verifies that existing Compose files work when only the image name is changed. All containers become
// healthy, and the lab's commands work both inside a container and through the published port. Topics survive down and
// up or, for files without volumes, stop and start. Files that publish different ports run concurrently.
func TestComposeFiles(t *testing.T) {
	const started = "started (kafka.server.KafkaServer)"
	for ports, files := range map[string][]composeFile{
		"bitnami": {
			{"bitnami-page", "kafka", "localhost:9092", "localhost:9094", true, "The console is available at http://localhost:8080"},
			{"bitnami-cluster", "kafka-1", "localhost:9092", "localhost:9193", true, started},
		},
		"9092": {
			{"debezium", "kafka", "kafka:9092", "localhost:9092", false, started},
			{"wurstmeister", "kafka", "localhost:9092", "localhost:9092", false, "Initial topic test is ready"},
			{"authorizer", "kafka1", "localhost:19092", "127.0.0.1:9092", false, started},
		},
	} {
		t.Run(ports, func(t *testing.T) {
			t.Parallel()
			for _, f := range files {
				t.Run(f.name, f.run)
			}
		})
	}
}

func (f composeFile) run(t *testing.T) {
	p := upAs(t, f.name, "test/packaging/docker/testdata/compose/"+f.name+".yml")
	p.awaitAll()
	in := func(stdin string, words ...string) result {
		return run(t, stdin, append(append(append([]string{}, p.compose...), "exec", "-T", f.broker), words...)...)
	}
	if r := in("", "kafka-topics", "--create", "--topic", "mailbox", "--bootstrap-server", f.inside); r.stdout != "Created topic mailbox.\n" {
		t.Errorf("kafka-topics --create exited with %d: %q %q", r.code, r.stdout, r.stderr)
	}
	in("inside\n", "kafka-console-producer.sh", "--topic", "mailbox", "--bootstrap-server", f.inside)
	run(t, "outside\n", "bin/kafka-console-producer", "--topic", "mailbox", "--bootstrap-server", f.outside)
	r := in("", "kafka-console-consumer", "--topic", "mailbox", "--group", "Pizza", "--from-beginning", "--max-messages", "2",
		"--timeout-ms", "30000", "--bootstrap-server", f.inside)
	if r.stdout != "inside\noutside\n" {
		t.Errorf("the consumer exited with %d: %q %q", r.code, r.stdout, r.stderr)
	}
	if log := p.do("logs", "--no-color", f.broker); strings.Count(log, f.log) != 1 {
		t.Errorf("want %q exactly once in the log:\n%s", f.log, log)
	}
	if f.name == "bitnami-page" {
		awaitClusterPage(t)
	}
	if f.volume {
		p.do("down")
		p.do("up", "--detach")
	} else {
		p.do("stop")
		p.do("start")
	}
	p.awaitAll()
	r = run(t, "", "bin/kafka-console-consumer", "--topic", "mailbox", "--from-beginning", "--max-messages", "2",
		"--timeout-ms", "30000", "--bootstrap-server", f.outside)
	if r.stdout != "inside\noutside\n" {
		t.Errorf("after the next start: %q %q", r.stdout, r.stderr)
	}
}

// TestRESTProxyImage verifies that the image replaces Confluent's proxy, next to a registry in a third container.
func TestRESTProxyImage(t *testing.T) {
	p := upAs(t, "rest-proxy", "test/packaging/docker/testdata/compose/rest-proxy.yml")
	p.awaitAll()
	postRecord(t, "http://localhost:18082/topics/mailbox", "avro", `{"value_schema": "\"string\"", "records": [{"value": "over HTTP"}]}`)
	out := p.do("exec", "-T", "broker", "brolga", "consume", "mailbox", "--count", "1",
		"-b", "broker:29092", "--registry", "http://schema-registry:8081")
	if !strings.Contains(out, `"over HTTP"`) {
		t.Errorf("the topic contains %q", out)
	}
}

// postRecord produces the first record of a topic through an HTTP proxy.
func postRecord(t *testing.T, url, format, body string) {
	t.Helper()
	contentType := "Content-Type: application/vnd.kafka." + format + ".v2+json"
	if out := must(t, "curl", "--silent", "--header", contentType, "--data", body, url); !strings.Contains(out, `"offset":0`) {
		t.Errorf("POST %s: %s", url, out)
	}
}

// awaitClusterPage waits until the console lists the cluster defined by its environment variables.
func awaitClusterPage(t *testing.T) {
	t.Helper()
	waittest.Eventually(t, func() error {
		if list := page(t, "http://127.0.0.1:8080/api/v1/clusters"); !strings.Contains(list, `"name":"local"`) ||
			!strings.Contains(list, `"status":"online"`) {
			return fmt.Errorf("the page has %s", list)
		}
		return nil
	})
}

// awaitAll waits until all containers of a file are healthy.
func (p *project) awaitAll() {
	p.Helper()
	names := must(p.T, "docker", "ps", "--all", "--filter", "label=com.docker.compose.project="+p.name, "--format", "{{.Names}}")
	awaitHealthy(p.T, strings.Fields(names)...)
}
