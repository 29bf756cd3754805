//go:build integration

package docker

import (
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/brolga-io/brolga/internal/base/sched/waittest"
)

// secrets returns a world-readable directory with the files that the secured Compose files mount.
func secrets(t *testing.T) string {
	t.Helper()
	dir := t.TempDir()
	put := func(name, text string) {
		path := filepath.Join(dir, name)
		for _, err := range []error{os.MkdirAll(filepath.Dir(path), 0o755), os.WriteFile(path, []byte(text), 0o644), os.Chmod(dir, 0o755)} {
			if err != nil {
				t.Fatal(err)
			}
		}
	}
	for from, to := range map[string][]string{
		"node.jks": {"node.jks"}, "trust.jks": {"trust.jks"}, "node.p12": {"node.p12", "bitnami/kafka.keystore.jks"},
		"trust.p12": {"trust.p12", "bitnami/kafka.truststore.jks"},
	} {
		text, err := os.ReadFile(filepath.Join("internal/model/auth/testdata", from))
		if err != nil {
			t.Fatal(err)
		}
		for _, name := range to {
			put(name, string(text))
		}
	}
	put("store_creds", "secret\n")
	put("key_creds", "other1\n")
	const plain = `org.apache.kafka.common.security.plain.PlainLoginModule required`
	put("kafka_server_jaas.conf", "KafkaServer {\n  "+plain+`
  username="admin" password="admin-secret" user_admin="admin-secret" user_alice="alice-secret";
};
Client { org.apache.zookeeper.server.auth.DigestLoginModule required username="x" password="y"; };
`)
	const tls = "ssl.truststore.type=PKCS12\nssl.truststore.location=/etc/kafka/secrets/trust.p12\n" +
		"ssl.truststore.password=secret\nssl.endpoint.identification.algorithm=\n"
	put("secured-apache.properties", tls+
		"security.protocol=SSL\nssl.keystore.type=PKCS12\nssl.keystore.location=/etc/kafka/secrets/node.p12\nssl.keystore.password=secret\n")
	put("secured-confluent.properties",
		tls+"security.protocol=SASL_SSL\nsasl.mechanism=PLAIN\nsasl.jaas.config="+plain+` username="alice" password="alice-secret";`)
	put("secured-bitnami.properties", tls+"security.protocol=SASL_SSL\nsasl.mechanism=SCRAM-SHA-512\n"+
		`sasl.jaas.config=org.apache.kafka.common.security.scram.ScramLoginModule required username="bob" password="bob-secret";`)
	return dir
}

// TestSecuredComposeFiles verifies that Compose files with TLS and SASL, written for each of the images, start with
// only the image name changed. The topics in BROLGA_TOPICS are created without a plaintext listener.
func TestSecuredComposeFiles(t *testing.T) {
	t.Setenv("SECRETS", secrets(t))
	for _, name := range []string{"secured-confluent", "secured-apache", "secured-bitnami"} {
		t.Run(name, func(t *testing.T) {
			t.Parallel() // these Compose files publish no ports
			p := upAs(t, name, "test/packaging/docker/testdata/compose/"+name+".yml")
			list := func(more ...string) result {
				words := append([]string{"exec", "-T", "broker", "kafka-topics", "--bootstrap-server", "broker:9092", "--list"}, more...)
				return run(t, "", append(append([]string{}, p.compose...), words...)...)
			}
			waittest.Eventually(t, func() error {
				if r := list("--command-config", "/etc/kafka/secrets/"+name+".properties"); !strings.Contains(r.stdout, "orders\n") {
					return fmt.Errorf("ended with %d: %s%s", r.code, r.stdout, r.stderr)
				}
				return nil
			})
			if r := list(); r.code == 0 {
				t.Errorf("without TLS and a login: %q", r.stdout)
			}
		})
	}
}

// TestSecureComposeFile verifies that `brolga secure`, run from the image alone, secures this repository's Compose
// files.
func TestSecureComposeFile(t *testing.T) {
	here := t.TempDir()
	must(t, "docker", "run", "--rm", "--user", fmt.Sprint(os.Getuid()), "--volume", here+":"+here, "--workdir", here,
		"brolga/brolga", "brolga", "secure")
	dir := filepath.Join(here, "brolga-secure")
	p := upAs(t, "brolgalab", "docker-compose-multiple-kafka.yml", filepath.Join(dir, "docker-compose-multiple-kafka.yml"))
	p.awaitAll()
	roots := x509.NewCertPool()
	if text, err := os.ReadFile(dir + "/ca.pem"); err != nil || !roots.AppendCertsFromPEM(text) {
		t.Fatal(err)
	}
	browser := &http.Client{Transport: &http.Transport{TLSClientConfig: &tls.Config{RootCAs: roots}}}
	resp, err := browser.Get("https://localhost:8080/")
	if err != nil {
		t.Fatal(err)
	}
	resp.Body.Close()
	for _, url := range []string{"8080/api/v1/clusters/brolga/topics", "8081/subjects", "8092/topics"} {
		resp, err := browser.Get("https://localhost:" + url)
		if err != nil {
			t.Fatal(err)
		}
		resp.Body.Close()
		if resp.StatusCode != http.StatusUnauthorized {
			t.Errorf("%s without a login: %s", url, resp.Status)
		}
	}

	for node, port := range map[string]string{"kafka1": "9404", "kafka2": "9405", "kafka3": "9406"} {
		r := runInContainer(t, "kafka-console", "", "curl", "-s", node+":9404/metrics", node+":"+port+"/metrics")
		if r.stdout != "" {
			t.Errorf("another container can read the metrics of %s", node)
		}
	}

	topics := func(bin, at, config string) []string {
		return []string{
			bin, "--bootstrap-server", at, "--command-config", config, "--create", "--topic", "t" + strings.ReplaceAll(at, ":", ""),
			"--replication-factor", "3",
		}
	}
	if r := run(t, "", topics("bin/kafka-topics", "localhost:9093", dir+"/clients/client.properties")...); r.code != 0 {
		t.Errorf("on the host: %s%s", r.stdout, r.stderr)
	}
	// Nothing listens on port 9092 in this container, so the default address must be another.
	must(t, "docker", "exec", "kafka2", "sh", "-ec", `grep -v ^bootstrap.servers /etc/kafka/secrets/client.properties >/tmp/login
		brolga group list --command-config /tmp/login`)
	if r := runInContainer(t, "kafka1", "", topics("kafka-topics", "kafka2:19093", "/etc/kafka/secrets/client.properties")...); r.code != 0 {
		t.Errorf("in a container: %s%s", r.stdout, r.stderr)
	}
}
