package container

import (
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestServicesKeepTheirKindAndProtections(t *testing.T) {
	file := filepath.Join(t.TempDir(), "ui.yml")
	if err := os.WriteFile(file, []byte("kafka.clusters: [{bootstrapServers: 'k:1'}]\nserver.port: 81"), 0o600); err != nil {
		t.Fatal(err)
	}
	const (
		ui       = "KAFKA_CLUSTERS_0_BOOTSTRAPSERVERS=k:1 "
		registry = "SCHEMA_REGISTRY_KAFKASTORE_BOOTSTRAP_SERVERS=k:1 "
		basic    = "SCHEMA_REGISTRY_AUTHENTICATION_METHOD=BASIC "
		shared   = "KAFKA_PORT=tcp://192.0.2.1:9092 SERVER_PORT=tcp://192.0.2.1:1 KAFKA_HOST=k KAFKA_SASL_JAAS_CONFIG=x NODE_ID=a"
	)
	broker := "KAFKA_LOG_DIRS=" + t.TempDir() + " "
	for _, c := range []struct {
		variables string
		code      int
		want      string
	}{
		{"DYNAMIC_CONFIG_ENABLED=true", 0, "console --listener"},
		{"SPRING_CONFIG_ADDITIONAL-LOCATION=" + file, 0, "console --listener http://0.0.0.0:81 "},
		{"SPRING_CONFIG_ADDITIONAL_LOCATION=/missing.yml", 1, "SPRING_CONFIG_ADDITIONAL_LOCATION"},
		{"AUTH_TYPE=LDAP SPRING_LDAP_URLS=ldap://a", 1, "AUTH_TYPE is not supported"},
		{ui + "KAFKA_CONTROLLER_PORT=9093 ZOO_PORT=2181", 0, "console --listener"},
		{ui + shared, 0, "console --listener http://0.0.0.0:8080 "},
		{ui + "KAFKA_ZOOKEEPER_CONNECT=z:1", 0, "WARN Ignoring KAFKA_ZOOKEEPER_CONNECT"},
		{ui + "AUTH_TYPE=LDAP", 1, "AUTH_TYPE is not supported"},
		{ui + "KAFKA_LISTENER_NAME_CONSOLE_SSL_CLIENT_AUTH=required", 1, "CLIENT_AUTH is not supported"},
		{broker + "AUTH_TYPE=LDAP DYNAMIC_CONFIG_ENABLED=true SPRING_CONFIG_LOCATION=/missing.yml", 0, "WARN Ignoring AUTH_TYPE"},
		{broker + ui + "AUTH_TYPE=LDAP", 1, "AUTH_TYPE is not supported"},
		{broker + ui + "AUTH_TYPE=LDAP KAFKA_CONSOLE_LISTENER=none", 0, "WARN Ignoring AUTH_TYPE"},
		{broker + "KAFKA_REST_AUTHENTICATION_METHOD=BASIC KAFKA_REST_SSL_KEYSTORE_LOCATION=/k", 0, "WARN Ignoring KAFKA_REST_AUTH"},
		{broker + basic, 0, "WARN Ignoring SCHEMA_REGISTRY_AUTH"},
		{broker + basic + "KAFKA_SCHEMA_REGISTRY_LISTENER=http://:1", 1, "METHOD is not supported"},
		{registry + shared + " DYNAMIC_CONFIG_ENABLED=true", 0, "is a schema registry"},
		{registry + basic, 0, "authentication.method (SCHEMA_REGISTRY_AUTHENTICATION_METHOD)"},
		{registry + "SCHEMA_REGISTRY_OPTS=-Djavax.net.ssl.trustStore=/t", 0, "kafkastore.ssl.truststore.location=/t"},
		{registry + "KAFKA_CONSOLE_USERS_FILE=/u", 0, "WARN Ignoring KAFKA_CONSOLE_USERS_FILE"},
	} {
		b := &fakeContainer{}
		h := b.host(strings.Fields(c.variables)...)
		h.Service = func(command string, args []string, _ chan os.Signal, _, stderr io.Writer) int {
			fmt.Fprintln(stderr, command, strings.Join(args, " "))
			return 0
		}
		code := Run([]string{"run"}, h)
		if got := fmt.Sprint(b.calls, &b.stdout, &b.stderr); code != c.code || !strings.Contains(got, c.want) {
			t.Errorf("%s: want %d and %q, got %d and\n%s", c.variables, c.code, c.want, code, got)
		}
	}
}
