package services

import (
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"os"
	"reflect"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/spf13/cobra"
	"github.com/twmb/franz-go/pkg/kfake"
	"golang.org/x/crypto/bcrypt"

	"github.com/brolga-io/brolga/internal/client/records/codec"
	"github.com/brolga-io/brolga/internal/launch/host"
	"github.com/brolga-io/brolga/internal/model/config/kafkaui"
	"github.com/brolga-io/brolga/internal/service/console"
	"github.com/brolga-io/brolga/internal/service/console/view"
)

// parsedConsole is what brolga console would serve.
type parsedConsole struct {
	console.Options
	auditFile string
}

func parseConsole(t *testing.T, in invocation) (parsed parsedConsole, output string, ok bool) {
	t.Helper()
	output, ok = in.run(t, Console(), func(h *host.Host) error {
		opts, err := standaloneConsoleOptions(h)
		if err == nil {
			parsed = parsedConsole{opts, h.Settings.String(host.AuditKey)}
		}
		return err
	})
	return parsed, output, ok
}

func mustParseConsole(t *testing.T, in invocation) parsedConsole {
	t.Helper()
	parsed, output, ok := parseConsole(t, in)
	if !ok {
		t.Fatalf("the console does not start with %+v:\n%s", in, output)
	}
	return parsed
}

// withConsole calls use with the URL of a running console.
func withConsole(t *testing.T, in invocation, use func(url string)) {
	t.Helper()
	output, ok := in.run(t, Console(), func(h *host.Host) error {
		err := startConsole(h)
		if err == nil {
			use(h.URLs[0])
		}
		return err
	})
	if !ok {
		t.Fatalf("the console does not start:\n%s", output)
	}
}

func TestConsoleArguments(t *testing.T) {
	a := mustParseConsole(t, invocation{
		args: "--bootstrap a:1,b:2 --name one --bootstrap=c:3 --read-only --listener http://0.0.0.0:9/x --allowed-host h.example,i.example",
	})
	if len(a.Clusters) != 2 {
		t.Errorf("got %d clusters, want 2", len(a.Clusters))
	} else if a.Clusters[0].Name != "one" {
		t.Errorf("the first cluster's name is %q, want one", a.Clusters[0].Name)
	} else if len(a.Clusters[0].Bootstrap) != 2 {
		t.Errorf("the first cluster has the bootstrap servers %q, want 2", a.Clusters[0].Bootstrap)
	}
	if !a.ReadOnly {
		t.Error("--read-only had no effect")
	}
	if a.Hosts[0] != "h.example" {
		t.Errorf("the first allowed host is %q, want h.example", a.Hosts[0])
	}

	for _, wrong := range []string{"--name x", "--bootstrap=", "rest", "--nothing", "--read-only=", "--oidc-required=", "--read-only=maybe"} {
		if _, _, ok := parseConsole(t, invocation{args: wrong}); ok {
			t.Errorf("%s is accepted", wrong)
		}
	}
}

func TestCommandConfigAppliesToOneCluster(t *testing.T) {
	files := map[string]string{"client": "security.protocol=SSL\nrequest.timeout.ms=1\n"}
	for line, want := range map[string]string{
		"--command-config FILE --bootstrap-server a:1":                         "map[security.protocol:SSL]",
		"-bootstrap a:1 --bootstrap-server b:1 --command-config FILE":          "map[]map[security.protocol:SSL]",
		"--bootstrap a:1 --property security.protocol=x --command-config FILE": "map[security.protocol:x]",
		"--command-config " + os.DevNull + " --bootstrap a:1 --property a=b":   "map[a:b]",
		"--command-config FILE":                                                       "",
		"--bootstrap a:1 --command-config FILE.missing":                               "",
		"--command-config FILE --bootstrap a:1 --command-config FILE --bootstrap b:1": "",
	} {
		a, output, ok := parseConsole(t, invocation{args: strings.ReplaceAll(line, "FILE", "{dir}/client"), files: files})
		var got strings.Builder
		for _, o := range a.Clusters {
			fmt.Fprint(&got, o.Properties)
		}
		if got.String() != want || ok == (want == "") {
			t.Errorf("%s: %s, %s, want %q", line, &got, output, want)
		}
	}
}

func TestCredentialsInTheFileReachOnlyTheFirstCluster(t *testing.T) {
	const file = "bootstrap.servers=first:1\nclient.security.protocol=SASL_PLAINTEXT\nclient.sasl.mechanism=PLAIN\n" +
		"client.sasl.jaas.config=" + plainLogin + "\nschema.registry.url=http://ada:hunter2@first:2\nconnect.urls=http://ada:hunter2@first:3\n" +
		"schema.registry.ssl.keystore.location=/hunter2.p12\nschema.registry.ssl.keystore.password=hunter2\n"
	for name, in := range map[string]invocation{
		"flag":                  {args: "-b first:1 -b second:1"},
		"flag with a registry":  {args: "-b first:1 -b second:1 --schema-registry https://second:2"},
		"flag with its own TLS": {args: "-b first:1 -b second:1 --command-config {dir}/client", files: tlsClient},
		"variables":             {variables: "KAFKA_CLUSTERS_0_BOOTSTRAPSERVERS=second:1 KAFKA_CLUSTERS_0_SCHEMAREGISTRY=https://second:2"},
	} {
		t.Run(name, func(t *testing.T) {
			in.file = file
			clusters := mustParseConsole(t, in).Clusters
			if len(clusters) != 2 {
				t.Fatalf("got %d clusters, want 2", len(clusters))
			}

			first, second := clusters[0], clusters[1]
			checkContains(t, first.Properties["sasl.jaas.config"], "hunter2")
			checkContains(t, first.Registry.Password, "hunter2")
			checkContains(t, first.Registry.TLS["ssl.keystore.password"], "hunter2")
			checkNoPassword(t, fmt.Sprint(second.Properties, second.Registry.Password, second.Registry.TLS))
			if len(second.Connect) > 0 {
				t.Error("the second cluster has the first one's Kafka Connect")
			}
		})
	}
}

func TestOverrideMustPrecedeTheSecondCluster(t *testing.T) {
	const override = " --override client.ssl.key.password=hunter2"
	mustParseConsole(t, invocation{args: "-b a:1" + override + " -b b:1"})
	for _, args := range []string{"-b a:1 -b b:1" + override, "-b a:1" + override + " -b b:1" + override + " -b c:1"} {
		checkRefusal(t, Console(), invocation{args: args}, "put it before the second --bootstrap-server")
	}
}

func TestClientSettingsNeedBootstrapServers(t *testing.T) {
	for name, variables := range map[string]string{"no cluster": "", "Kafka UI's cluster": "KAFKA_CLUSTERS_0_BOOTSTRAPSERVERS=k:1"} {
		t.Run(name, func(t *testing.T) {
			_, output, ok := parseConsole(t, invocation{file: "client.security.protocol=SSL", variables: variables})
			if ok {
				t.Error("the console ignores client.security.protocol")
			}
			checkContains(t, output, "Set bootstrap.servers")
		})
	}
}

func TestSettingsOfAMissingClusterAreReported(t *testing.T) {
	const kafkaUI = "KAFKA_CLUSTERS_0_BOOTSTRAPSERVERS=k:1"
	for _, c := range []struct {
		key, value, variables string
		isIgnored             bool
	}{
		{"cluster.name", "a", kafkaUI, true},
		{historyKey, "/history", kafkaUI, true},
		{publicRegistryKey, "http://r:1", kafkaUI, true},
		{consoleRegistryKey, "http://r:1", kafkaUI, false},
		{connectKey, "http://c:1", kafkaUI, false},
		{consoleRegistryKey, "http://r:1", "", true},
		{connectKey, "http://c:1", "", true},
	} {
		t.Run(c.key, func(t *testing.T) {
			_, output, ok := parseConsole(t, invocation{file: c.key + "=" + c.value, variables: c.variables})
			if !ok || strings.Contains(output, "WARN Ignoring "+c.key+" because bootstrap.servers is not set") != c.isIgnored {
				t.Errorf("%+v: started: %t, output: %s", c, ok, output)
			}
		})
	}
}

func TestPrecedenceOfDynamicConfigEnabled(t *testing.T) {
	const variable, override = "DYNAMIC_CONFIG_ENABLED=", "--override " + dynamicKey + "="
	for name, c := range map[string]struct {
		invocation
		dynamic, fixed bool
	}{
		"default":                      {},
		"the file enables it":          {invocation{file: dynamicKey + "=true"}, true, false},
		"the file disables it":         {invocation{file: dynamicKey + "=false"}, false, true},
		"an empty variable":            {invocation{file: dynamicKey + "=false", variables: variable}, false, true},
		"the variable enables it":      {invocation{file: dynamicKey + "=false", variables: variable + "yes"}, true, false},
		"the variable disables it":     {invocation{file: dynamicKey + "=true", variables: variable + "off"}, false, true},
		"--override enables it again":  {invocation{args: override + "true", variables: variable + "false"}, true, false},
		"--override disables it again": {invocation{args: override + "false", variables: variable + "true"}, false, true},
	} {
		t.Run(name, func(t *testing.T) {
			if got := mustParseConsole(t, c.invocation); got.DynamicClusters != c.dynamic || got.FixedClusters != c.fixed {
				t.Errorf("dynamic: %t, fixed: %t; want %t and %t", got.DynamicClusters, got.FixedClusters, c.dynamic, c.fixed)
			}
		})
	}
}

func TestRegistryCAFileAppliesToAllClusters(t *testing.T) {
	const args = "-b a:1 --schema-registry https://a:2 -b b:1 --schema-registry https://b:2 --schema-registry-ca-file /ca.pem"
	for _, cluster := range mustParseConsole(t, invocation{args: args}).Clusters {
		if got := cluster.Registry.TLS["ssl.truststore.location"]; got != "/ca.pem" {
			t.Errorf("the registry of %s trusts %q, want /ca.pem", cluster.Name, got)
		}
	}
}

func TestProvidersAreNotResolvedForVisitors(t *testing.T) {
	// The user whose login succeeds shows which password the console has sent.
	const reference = "${env:SECRET}"
	kafka, err := kfake.NewCluster(kfake.NumBrokers(1), kfake.EnableSASL(),
		kfake.Superuser("PLAIN", "literal", reference), kfake.Superuser("PLAIN", "resolved", "hunter2"))
	if err != nil {
		t.Fatal(err)
	}
	defer kafka.Close()

	in := invocation{file: envProvider + "listeners=${env:LISTENER}", variables: "SECRET=hunter2 LISTENER=http://127.0.0.1:0"}
	withConsole(t, in, func(url string) {
		for user, wantAdded := range map[string]bool{"literal": true, "resolved": false} {
			jaas := strings.NewReplacer("ada", user, "hunter2", reference).Replace(plainLogin)
			body, _ := json.Marshal(view.NewCluster{
				Name: user, BootstrapServers: kafka.ListenAddrs(),
				Properties: map[string]string{"security.protocol": "SASL_PLAINTEXT", "sasl.mechanism": "PLAIN", "sasl.jaas.config": jaas},
			})
			resp, err := http.Post(url+"/api/v1/clusters?dryRun=true", "application/json", strings.NewReader(string(body)))
			if err != nil {
				t.Fatal(err)
			}

			text, _ := io.ReadAll(resp.Body)
			resp.Body.Close()
			if added := resp.StatusCode == http.StatusOK; added != wantAdded {
				t.Errorf("user %s: %s %s", user, resp.Status, text)
			}
		}
	})
}

// TestLoggedURLIsUsable verifies that the logged URL is usable in a browser when the console listens on all interfaces.
func TestLoggedURLIsUsable(t *testing.T) {
	for listener, want := range map[string]string{
		"http://0.0.0.0:0/x": `^http://localhost:\d+/x$`, "http://[::]:0": `^http://localhost:\d+$`,
		"http://127.0.0.1:0": `^http://127\.0\.0\.1:\d+$`,
	} {
		withConsole(t, invocation{args: "--listener " + listener}, func(where string) {
			if !regexp.MustCompile(want).MatchString(where) {
				t.Errorf("%s is reported as %s", listener, where)
			}
			resp, err := http.Get(where)
			if err != nil {
				t.Fatal(err)
			}
			resp.Body.Close()
		})
	}
}

func TestGroupLagWarningOption(t *testing.T) {
	for value, want := range map[string]time.Duration{"30m": 30 * time.Minute, "1500": 1500 * time.Millisecond, "-1": -time.Millisecond,
		"0": 0, "-2": 0, "soon": 0} {
		a, output, ok := parseConsole(t, invocation{args: "--group-lag-warning=" + value})
		if a.LagWarning != want || ok == (want == 0) {
			t.Errorf("%s: got %v, %s", value, a.LagWarning, output)
		}
	}
}

func TestUsersSeeThePublicURLOfTheRegistry(t *testing.T) {
	for line, want := range map[string]string{
		"-b a:1 --schema-registry http://a:2":                                         "[http://a:2]",
		"-b a:1 --schema-registry http://a:2 --schema-registry-public-url http://b:3": "[http://b:3]",
		"-b a:1 --schema-registry-public-url http://b:3 --schema-registry http://a:2": "[http://b:3]",
		"-b a:1 --schema-registry-public-url http://b:3":                              "",
		"-b a:1 --schema-registry http://a:2 --schema-registry-public-url b":          "",
	} {
		a, output, ok := parseConsole(t, invocation{args: line})
		got := ""
		if ok {
			got = fmt.Sprint(a.Clusters[0].Registry.ClientURLs())
		}
		if got != want {
			t.Errorf("%s: got %q, %s; want %q", line, got, output, want)
		}
	}
}

func TestSchemaRegistryFlag(t *testing.T) {
	got := mustParseConsole(t, invocation{args: "--bootstrap k:9092 --schema-registry http://ada:pw@r:8081"}).Clusters[0].Registry
	if len(got.TLS) == 0 {
		got.TLS = nil
	}
	if want := (codec.Config{URLs: []string{"http://r:8081"}, User: "ada", Password: "pw"}); !reflect.DeepEqual(got, want) {
		t.Errorf("got %+v, want %+v", got, want)
	}

	_, output, ok := parseConsole(t, invocation{args: "--bootstrap k:9092 --schema-registry ada:hunter2@r"})
	if ok {
		t.Error("a URL without a scheme is accepted")
	}
	checkNoPassword(t, output)
}

func TestProtobufTypeOptionAndVariable(t *testing.T) {
	const dir = "../../client/records/codec/testdata/proto"
	const good = "orders-*=shop.Order:" + dir
	with := func(option, variable string) invocation {
		return invocation{args: "-b localhost:1 --protobuf-type " + option, variables: "KAFKA_CONSOLE_PROTOBUF_TYPES=" + variable}
	}

	if types := mustParseConsole(t, with(good, good)).Clusters[0].Types; len(types) != 2 {
		t.Errorf("got %d types, want 2", len(types))
	} else if !types[0].Topics.MatchString("orders-eu") {
		t.Errorf("pattern %v does not match orders-eu", types[0].Topics)
	}
	for _, bad := range []invocation{with("orders=shop.Order", good), with(good, "orders=Order:"+dir)} {
		if _, _, ok := parseConsole(t, bad); ok {
			t.Errorf("%+v was accepted", bad)
		}
	}
}

func TestLoginsThatCannotBeApplied(t *testing.T) {
	const sasl = " KAFKA_CLUSTERS_0_PROPERTIES_SECURITY_PROTOCOL=SASL_PLAINTEXT"
	for variables, want := range map[string]string{
		"AUTH_TYPE=LOGIN_FORM": "SPRING_SECURITY_USER_PASSWORD",
		"AUTH_TYPE=LOGIN_FORM SPRING_SECURITY_USER_PASSWORD=pw" + sasl:                     "AUTH_TYPE",
		"KAFKA_CONSOLE_USERS_FILE=/u" + sasl:                                               "KAFKA_CONSOLE_USERS_FILE",
		"KAFKA_CONSOLE_READ_ONLY=maybe":                                                    "KAFKA_CONSOLE_READ_ONLY",
		"KAFKA_CONSOLE_OIDC_REQUIRED=true":                                                 "KAFKA_CONSOLE_OIDC_",
		"KAFKA_CONSOLE_OIDC_ISSUER_URL=https://localhost:1 KAFKA_CONSOLE_OIDC_CLIENT_ID=c": "KAFKA_CONSOLE_OIDC_ISSUER_URL",
	} {
		t.Run(want, func(t *testing.T) {
			in := invocation{args: "--listener http://127.0.0.1:0", variables: variables + " KAFKA_CLUSTERS_0_BOOTSTRAPSERVERS=localhost:1"}
			output, ok := in.run(t, Console(), startConsole)
			if ok {
				t.Errorf("the console starts with %s", variables)
			}
			checkContains(t, output, want)
		})
	}
}

func TestConsoleVariables(t *testing.T) {
	t.Setenv("KAFKA_CONSOLE_ALLOWED_HOSTS", "a, b")
	a := mustParseConsole(t, invocation{
		args: "-b k:1 --users-file /flag",
		variables: "KAFKA_CONSOLE_READ_ONLY=true KAFKA_CONSOLE_USERS_FILE=/variable KAFKA_AUDIT_LOG_FILE=" + os.DevNull +
			" KAFKA_CONSOLE_OIDC_PARAMETERS=c=1,d=2 KAFKA_CONSOLE_CONNECT_URLS=http://c:1 KAFKA_CONSOLE_SCHEMA_REGISTRY_URL=http://r:1",
	})
	k := a.Clusters[0]
	got := fmt.Sprintln(a.ReadOnly, a.Hosts, a.UsersFile, a.auditFile, a.SSO.Parameters, len(k.Connect), k.Registry.URLs)
	if got != "true [a b localhost] /flag /dev/null [c=1 d=2] 1 [http://r:1]\n" {
		t.Error(got)
	}
}

func TestAuditSettingsOfKafkaUI(t *testing.T) {
	for variables, want := range map[string]string{
		"TOPICAUDITENABLED=true":                                "/dev/stdout",
		"CONSOLEAUDITENABLED=true":                              "/dev/stdout",
		"CONSOLEAUDITENABLED=false":                             "",
		"TOPICAUDITENABLED=true KAFKA_AUDIT_LOG_FILE=/dev/null": "/dev/null",
	} {
		t.Run(variables, func(t *testing.T) {
			a := mustParseConsole(t, invocation{variables: "KAFKA_CLUSTERS_0_BOOTSTRAPSERVERS=k:1 KAFKA_CLUSTERS_0_AUDIT_" + variables})
			if a.auditFile != want {
				t.Errorf("the audit file is %q, want %q", a.auditFile, want)
			}
		})
	}
}

func TestHashPasswordReadsOneLine(t *testing.T) {
	for input, want := range map[string]string{"pw": "pw", " p w \n": " p w ", "pw\r\nrest\n": "pw", "": "", "\npw": ""} {
		var hash strings.Builder
		cmd := &cobra.Command{}
		cmd.SetIn(strings.NewReader(input))
		cmd.SetOut(&hash)

		err := hashPassword(cmd, nil)
		if err == nil {
			err = bcrypt.CompareHashAndPassword([]byte(strings.TrimSpace(hash.String())), []byte(want))
		}
		if (err != nil) != (want == "") {
			t.Errorf("input %q: got the error %v, want the password %q", input, err, want)
		}
	}
}

func TestConsoleDoesNotClaimToIgnoreItsOwnVariables(t *testing.T) {
	for _, def := range consoleDefs() {
		for _, name := range def.Synonyms {
			if !strings.HasPrefix(name, "KAFKA_") {
				continue
			}
			ui, _ := kafkaui.Load([]string{name + "=value"})
			if warnings, err := ui.Check(); len(warnings) > 0 || err != nil {
				t.Errorf("%s: %v %v", name, warnings, err)
			}
		}
	}
}
