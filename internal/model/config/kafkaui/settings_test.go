package kafkaui

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

// load loads variables in which DIR stands for a directory with one file.
func load(t *testing.T, file, text string, environ ...string) (Settings, error) {
	t.Helper()
	dir := t.TempDir()
	if err := os.WriteFile(filepath.Join(dir, file), []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	for i := range environ {
		environ[i] = strings.ReplaceAll(environ[i], "DIR", dir)
	}
	return Load(environ)
}

func TestSpellingsAndSources(t *testing.T) {
	const nested, location = "kafka:\n  clusters:\n    - readOnly: yes\n", "SPRING_CONFIG_ADDITIONAL-LOCATION=DIR/a.yml"
	for _, c := range []struct{ file, text, variables string }{
		{"a", "", "KAFKA_CLUSTERS_0_READ_ONLY=1"},
		{"a", "", "kafka.clusters[0].read-only=ON"},
		{"a", "", "JAVA_OPTS=-Dkafka.clusters.0.readOnly=true KAFKA_CLUSTERS_0_READONLY=false"},
		{"a", "", `SPRING_APPLICATION_JSON={"kafka":{"clusters":[{"readOnly":true}]}}`},
		{"a.yml", nested, location + " KAFKA_CLUSTERS_0_READONLY="},
		{"a.yml", "---\n---\na: b\n---\n" + nested, "spring.config.location=optional:file:DIR/none.yml,classpath:/x.yml,file:DIR/a.yml"},
		{"a.yml", "base: &b {readOnly: true}\nkafka.clusters: [{<<: *b}]", location},
		{"a.yml", "kafka.clusters[0].readOnly: ${A:${B:true}}", location},
		{"a.yml", "kafka.clusters[0].readOnly: ${A:false}", location + " A=true"},
		{"a.yml", nested, "DYNAMIC_CONFIG_ENABLED=true DYNAMIC_CONFIG_PATH=DIR/a.yml KAFKA_CLUSTERS_0_READONLY=false"},
		{"application-p.yml", nested, "SPRING_CONFIG_LOCATION=DIR/ SPRING_PROFILES_INCLUDE=p"},
		{"a", "", "_JAVA_OPTIONS=-Dkafka.clusters.0.readOnly=true"},
		{"a.yml", nested, "DYNAMIC_CONFIG_PATH=DIR/a.yml"},
		{"application-p.properties", "kafka.clusters[0].readOnly=true", "SPRING_CONFIG_LOCATION=DIR/ SPRING_PROFILES_ACTIVE=o,p"},
	} {
		s, err := load(t, c.file, c.text, strings.Fields(c.variables)...)
		if err != nil {
			t.Errorf("%+v: %v", c, err)
		} else if !s.On("KAFKA_CLUSTERS_0_READONLY") {
			t.Errorf("%+v: the cluster is not read-only", c)
		} else if !s.Recognized() {
			t.Errorf("%+v: the settings are not recognized", c)
		}
	}
}

func TestUnusableFiles(t *testing.T) {
	for _, text := range []string{"a: [", "a: &a [*a]", "spring.config.import: roles.yml", "spring.config.activate.on-profile: dev"} {
		if _, err := load(t, "a.yml", text, "SPRING_CONFIG_LOCATION=DIR/a.yml"); !strings.Contains(fmt.Sprint(err), "a.yml") {
			t.Errorf("%s: %v", text, err)
		}
	}
	if _, err := load(t, "a.yml", "", "SPRING_CONFIG_LOCATION=DIR/b.yml"); !strings.Contains(fmt.Sprint(err), "SPRING_CONFIG_LOCATION") {
		t.Errorf("a missing file: %v", err)
	}
}

func TestReplacedClusterKeepsOnlyItsRestrictions(t *testing.T) {
	s, err := load(t, "a.yml", "pin: 007\nkafka.clusters: [{readOnly: true, properties: {sasl.jaas.config: x}}, {name: second}]",
		"SPRING_CONFIG_LOCATION=DIR/a.yml", "KAFKA_CLUSTERS_0_NAME=b", "KAFKA_CLUSTERS_0_BOOTSTRAPSERVERS=b:1")
	if err != nil {
		t.Fatal(err)
	}
	if got := s.Get("PIN"); got != "007" {
		t.Errorf("got PIN %q, want 007", got)
	}
	if !s.On("KAFKA_CLUSTERS_0_READONLY") {
		t.Error("the cluster is no longer read-only")
	}
	if got := s.Properties("KAFKA_CLUSTERS_0_PROPERTIES", ""); len(got) > 0 {
		t.Errorf("the cluster keeps the properties %v, want none", got)
	}
	if got, want := s.List("KAFKA_CLUSTERS"), []string{"KAFKA_CLUSTERS_0_"}; !slices.Equal(got, want) {
		t.Errorf("got clusters %q, want %q", got, want)
	}
}

func TestRules(t *testing.T) {
	const k, form = "KAFKA_CLUSTERS_0_", " AUTH_TYPE=LOGIN_FORM"
	const audit = " " + k + "AUDIT_CONSOLEAUDITENABLED=true"
	for want, cases := range map[string][]string{
		"refused": {
			"AUTH_TYPE=LDAP", "auth.type=oauth2", "AUTH_ENABLED=true", "RBAC_ROLES_0_NAME=a", k + "MASKING_0_TYPE=REMOVE",
			k + "AUDIT_LEVEL=all" + audit, k + "AUDIT_REQUIREAUDITTOPIC=true" + audit,
			"SERVER_SSL_KEY_STORE=/k", k + "READONLY=maybe", k + "PROPERTIES_SASL_MECHANISM=GSSAPI",
			k + "SCHEMAREGISTRYAUTH_OAUTH_CLIENTSECRET=hunter2", k + "CONSUMERPROPERTIES_SASL_JAAS_CONFIG=hunter2", "KAFKA_CONSOLE_USER_FILE=/u",
			"SPRING_SECURITY_USER_PASSWORD={sha256}hunter2" + form, "SPRING_SECURITY_USER_PASSWORD=${UNSET}" + form,
			"SERVER_REACTIVE_SESSION_TIMEOUT=10m" + form, "SPRING_CONFIG_IMPORT=configtree:/run/", "KAFKA_CONFIG_SANITIZER_PATTERNS=pin",
			"SPRING_SECURITY_USER_NAME=a:b" + form, k + "PROPERTIES_SASL_JAAS_CONFIG=x.Krb5LoginModule",
		},
		"ignored": {
			k + "AUDIT_TOPICAUDITENABLED=true", k + "AUDIT_LEVEL=ALL", k + "AUDIT_REQUIREAUDITTOPIC=true",
			"KAFKA_CLUSTERS_1_AUDIT_LEVEL=ALL" + audit, k + "AUDIT_REQUIREAUDITTOPIC=false" + audit,
			k + "PROPERTIES_CLIENT_DNS_LOOKUP=use_all_dns_ips", k + "PROPERTIES_REQUEST_TIMEOUT_MS=1", k + "METRICS_SSL=true",
			k + "AUDIT_TOPICAUDITENABLED=false", "SERVER_SSL_KEY_STORE=/k SERVER_SSL_ENABLED=false", "SPRING_LDAP_URLS=ldap://a",
			"SPRING_SECURITY_USER_PASSWORD=hunter2", "AUTH_ENABLED=false", "SERVER_REACTIVE_SESSION_TIMEOUT=86400" + form,
			"KAFKA_CONSOLE_PORT=1", "SPRING_CONFIG_IMPORT=optional:configserver:http://a", k + "PROPERTIES_PROTOCOL=SASL",
		},
		"silent": {
			k + "AUDIT_CONSOLEAUDITENABLED=true", k + "AUDIT_LEVEL=ALTER_ONLY" + audit, k + "AUDIT_TOPICAUDITENABLED=false" + audit,
			"KAFKA_CONSOLE_AUTH_SERVICE_HOST=h",
			"AUTH_TYPE=disabled", "AUTH_TYPE=", "AUTH_SERVICE_HOST=a", "AUTH_SECRET=a", k + "PROPERTIES_SSL_KEY_PASSWORD=a", k + "SSL_VERIFY=false",
			"SPRING_SECURITY_USER_PASSWORD=a" + form, "KAFKA_CONSOLE_OIDC_REQUIRED=true", k + "KAFKACONNECT_0_KEYSTORELOCATION=/k",
		},
	} {
		for _, variables := range cases {
			s, _ := Load(strings.Fields(variables))
			warnings, err := s.Check()
			name, _, _ := strings.Cut(variables, "=")
			got, text := "silent", fmt.Sprint(warnings, err)
			if strings.Contains(text, name+" is not supported") {
				got = "refused"
			} else if strings.Contains(text, "Ignoring "+name+" ") {
				got = "ignored"
			}
			if got != want || strings.Contains(text, "hunter2") {
				t.Errorf("%s is %s, want %s: %s", variables, got, want, text)
			}
		}
	}
}

func FuzzParse(f *testing.F) {
	f.Add([]byte("a: &a {b: [1, ~, '${c:d}']}\nkafka.clusters: [{<<: *a}]\n---\n"))
	f.Fuzz(func(_ *testing.T, text []byte) {
		if s := (Settings{}); s.parse("a.yml", text) == nil {
			s.expand(nil).List("KAFKA_CLUSTERS")
		}
	})
}
