//go:build integration

package helm

import (
	"maps"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"
)

func TestAlertingRulesAreValid(t *testing.T) {
	const rules = "deploy/monitoring/alerts.yml"
	if _, err := run("", tool(t, "promtool"), "check", "rules", "--lint-fatal", rules); err != nil {
		t.Error(err)
	}
}

func TestLint(t *testing.T) {
	examples, _ := filepath.Glob(chart + "/examples/*.yaml")
	for _, values := range append(examples, chart+"/values.yaml") {
		if _, err := run("", tool(t, "helm"), "lint", "--strict", chart, "--values", values); err != nil {
			t.Error(err)
		}
	}
}

func TestMistakesInValuesAreRejected(t *testing.T) {
	for _, c := range []struct{ values, want string }{
		{`{"replica": 3}`, "'replica' not allowed"},
		{`{"tables": {"url": "file:///tables"}}`, "/tables/url"},
		{`{"tables": {"sharedSubjects": ["a"]}}`, "requires tables.url"},
		{`{"tables": {"allowedTopics": ["a"]}}`, "requires tables.url"},
		{`{"tableWriter": {"enabled": true, "topics": ["a"]}}`, "tables.url in its config"},
		{`{"config": {"console.webhook.url": "http://a/b"}}`, "see the values under console.webhookSecret"},
		{`{"extraEnv": [{"name": "KAFKA_CONSOLE_WEBHOOK_URL", "value": "http://a/b"}]}`, "set console.webhookSecret instead"},
		{`{"console": {"enabled": false, "webhookSecret": "hook"}}`, "console.webhookSecret requires console.enabled"},
		{`{"replicas": 0}`, "/replicas"},
		{`{"tls": {"enabled": "no"}}`, "/tls/enabled"},
		{`{"persistence": {"size": 10}}`, "/persistence/size"},
		{`{"controllers": {"replicas": 2}}`, "/controllers/replicas"},
		{`{"controllers": {"replicas": 5}}`, "controllers.replicas (5) exceeds replicas (3)"},
		{`{"persistence": {"enabled": false}}`, "requires a single node"},
		{`{"config": {"log": {"retention": {"hours": 1}}}}`, "/config/log"},
		{`{"config": {"KAFKA_NUM_PARTITIONS": 1}}`, "KAFKA_NUM_PARTITIONS"},
		{`{"config": {"listeners": "PLAINTEXT://:9092"}}`, "listeners is determined by the chart"},
		{`{"replicas": 1, "config": {"min.insync.replicas": 2}}`, "min.insync.replicas (2) exceeds replicas (1)"},
		{`{"podLabels": {"app.kubernetes.io/name": "kafka"}}`, "podLabels must not set app.kubernetes.io/name"},
		{`{"topics": [{"name": "a b"}]}`, "/topics/0/name"},
		{`{"topics": [{"name": "a", "replicationFactor": 4}]}`, "replicationFactor of a (4) exceeds"},
		{`{"topics": [{"name": "a"}, {"name": "a"}]}`, "a is listed twice"},
		{`{"auth": {"nodeUsers": ["node", "node2"]}}`, "auth.nodeUsers requires auth.existingSecret"},
		{`{"tls": {"caSecret": "ca"}}`, "the Secret ca was not found"},
		{`{"tls": {"caSecret": "ca", "existingSecret": "tls"}}`, "tls.caSecret requires tls.enabled and no tls.existingSecret"},
		{`{"users": [{"name": "admin"}]}`, "admin is a built-in user"},
		{`{"users": [{"name": "a", "password": "secret"}]}`, "'password' not allowed"},
		{`{"users": [{"name": "a.b"}, {"name": "A_b"}]}`, "would share the Secret brolga-user-a-b"},
		{`{"users": [{"name": "a", "acls": [{"resource": "topic", "operations": ["Read"]}]}]}`, "needs a name"},
		{`{"users": [{"name": "a", "acls": [{"resource": "cluster", "operations": ["Produce"]}]}]}`, "/users/0/acls/0/operations/0"},
		{`{"users": [{"name": "a"}], "auth": {"enabled": false}}`, "require auth.enabled"},
		{`{"tls": {"enabled": false, "existingSecret": "mine"}}`, "requires tls.enabled"},
		{`{"tls": {"existingSecret": "mine", "extraHosts": ["a"]}}`, "only to generated certificates"},
		{`{"external": {"enabled": true}, "auth": {"enabled": false}}`, "everyone on the network"},
		{`{"external": {"enabled": true}, "tls": {"existingSecret": "mine"}}`, "external.host is required"},
		{`{"external": {"enabled": true, "host": "kafka.example.com"}}`, "must contain {ordinal}"},
		{`{"external": {"enabled": true, "type": "NodePort", "sourceRanges": ["10.0.0.0/8"]}}`, "requires external.type=LoadBalancer"},
		{`{"storage": {"url": "file:///data"}}`, "/storage/url"},
		{`{"storage": {"region": "eu-west-1"}}`, "require storage.url"},
		{`{"storage": {"url": "abfss://c@a", "kmsKey": "k"}}`, "only to S3"},
		{`{"tables": {"url": "abfss://c@a"}, "storage": {"region": "r"}}`, "only to S3"},
		{`{"tables": {"url": "abfss://c@a"}, "storage": {"url": "s3://b"}}`, "both on Azure"},
		{`{"backup": {"intervalMs": 900000}}`, "backup settings require storage.url"},
		{`{"storage": {"url": "s3://b"}, "backup": {"intervalMs": 900}}`, "/backup/intervalMs"},
		{`{"storage": {"url": "s3://b"}, "backup": {"excludeTopics": ["a.*b"]}}`, "/backup/excludeTopics"},
		{`{"users": [{"name": "brolga-console"}]}`, "brolga-console is a built-in user"},
		{`{"console": {"tlsSecret": "mine"}}`, "console.tlsSecret requires tls.existingSecret"},
		{`{"config": {"listener.name.console.ssl.client.auth": "required"}}`, "standaloneServices=false"},
		{`{"config": {"console.users.file": "/u"}, "auth": {"enabled": false}, "schemaRegistry": {"enabled": true}}`, "could not log in"},
		{`{"serviceMonitor": {"enabled": true}}`, "requires networkPolicy.monitoring"},
		{`{"prometheusRule": {"enabled": true}}`, "requires serviceMonitor.enabled"},
		{`{"fullnameOverride": "` + strings.Repeat("a", 41) + `"}`, "at most 40"},
	} {
		_, err := run(c.values, tool(t, "helm"), "template", "brolga", chart, "--values", "-")
		wantError(t, err, c.want)
	}
}

func TestMetricsAdmitOnlyTheReleaseAndTheNamedMonitoring(t *testing.T) {
	t.Parallel()
	const prometheus = `"monitoring": [{"podSelector": {"matchLabels": {"app": "prometheus"}}}]`
	for values, want := range map[string]string{
		`{}`: "",
		`{"serviceMonitor": {"enabled": true}, "networkPolicy": {` + prometheus + `}}`: " from: - podSelector: matchLabels: app: prometheus",
	} {
		out, err := run(values, tool(t, "helm"), "template", "brolga", chart, "--values", "-", "--show-only", "templates/networkpolicy.yaml")
		if err != nil {
			t.Fatal(err)
		}

		// The release's own rules come first. The one for clients is the first that has no from by default.
		_, forOthers, _ := strings.Cut(strings.Join(strings.Fields(out), " "), "- ports:")
		_, peers, isOpened := strings.Cut(forOthers, "- port: 9404")
		if isOpened != (want != "") || peers != want {
			t.Errorf("%s: the rules for other pods are %s, want the metrics to admit %q", values, forOthers, want)
		}
	}
}

func TestServiceMonitorNeedsNoPeersWithoutANetworkPolicy(t *testing.T) {
	t.Parallel()
	const values = `{"serviceMonitor": {"enabled": true}, "networkPolicy": {"enabled": false}}`
	if _, err := run(values, tool(t, "helm"), "template", "brolga", chart, "--values", "-"); err != nil {
		t.Error(err)
	}
}

func TestStorageValuesConfigureOnlyBrokers(t *testing.T) {
	const values = `{"controllers": {"dedicated": true}, "storage": {"url": "s3://b/p", "region": "eu-west-1", "existingSecret": "s3"}}`
	out, err := run(values, tool(t, "helm"), "template", "brolga", chart, "--values", "-")
	if err != nil {
		t.Fatal(err)
	}
	for _, want := range []string{"KAFKA_STORAGE_URL", `"s3://b/p"`, "KAFKA_STORAGE_S3_REGION", "key: AWS_SECRET_ACCESS_KEY"} {
		if n := strings.Count(out, want); n != 1 {
			t.Errorf("%s occurs %d times, want once", want, n)
		}
	}
}

func TestBackupValuesConfigureOnlyBrokers(t *testing.T) {
	const values = `{"controllers": {"dedicated": true}, "storage": {"url": "s3://b/p"},
		"backup": {"intervalMs": 3600000, "retentionMs": 2592000000, "excludeTopics": ["a", "tmp-*"]}}`
	out, err := run(values, tool(t, "helm"), "template", "brolga", chart, "--values", "-")
	if err != nil {
		t.Fatal(err)
	}
	out = strings.Join(strings.Fields(out), " ")
	for _, want := range []string{`INTERVAL_MS value: "3600000"`, `RETENTION_MS value: "2592000000"`, `EXCLUDE_TOPICS value: "a,tmp-*"`} {
		if n := strings.Count(out, "KAFKA_BACKUP_"+want); n != 1 {
			t.Errorf("%s occurs %d times, want once", want, n)
		}
	}
}

func TestMirrorCredentialsReachOnlyBrokers(t *testing.T) {
	const values = `{"controllers": {"dedicated": true}, "mirroring": {"existingSecret": "sources"}}`
	out, err := run(values, tool(t, "helm"), "template", "brolga", chart, "--values", "-")
	if err != nil {
		t.Fatal(err)
	}
	out = strings.Join(strings.Fields(out), " ")
	for _, want := range []string{
		`KAFKA_MIRROR_CONFIG_DIR value: "/etc/brolga/mirrors"`, "mountPath: /etc/brolga/mirrors", `secretName: "sources"`,
	} {
		if n := strings.Count(out, want); n != 1 {
			t.Errorf("%s occurs %d times, want once", want, n)
		}
	}
}

func TestWebhookReachesOnlyTheConsole(t *testing.T) {
	const hook = `"console": {"webhookSecret": "hook"}, "schemaRegistry": {"enabled": true}, "config": {"console.webhook.format": "teams"}`
	for layout, want := range map[string]string{
		`"replicas": 1`: "StatefulSet metadata: name: brolga ",
		`"replicas": 3`: "Deployment metadata: name: brolga-console ",
		`"standaloneServices": false, "controllers": {"dedicated": true}`: "StatefulSet metadata: name: brolga ",
	} {
		out, err := run("{"+hook+", "+layout+"}", tool(t, "helm"), "template", "brolga", chart, "--values", "-")
		if err != nil {
			t.Fatal(err)
		}

		objects := slices.DeleteFunc(strings.Split(strings.Join(strings.Fields(out), " "), "--- "), func(object string) bool {
			return !strings.Contains(object, `KAFKA_CONSOLE_WEBHOOK_URL valueFrom: secretKeyRef: {name: "hook", key: url}`)
		})
		if len(objects) != 1 || !strings.Contains(objects[0], want) {
			t.Errorf("with %s, the URL is in %.200q, want only in %q", layout, objects, want)
		} else if !strings.Contains(objects[0], `KAFKA_CONSOLE_WEBHOOK_FORMAT value: "teams"`) {
			t.Errorf("with %s, the console does not get the format", layout)
		}
	}
}

func TestTableWritersGetTheirOwnSettings(t *testing.T) {
	const values = `{"tables": {"url": "s3://lake/a", "allowedTopics": ["a*", "b"]}, "storage": {"existingSecret": "nodes-key", "region": "r"},
		"tableWriter": {"enabled": true, "topics": ["c", "d"], "storageSecret": "writer-key", "config": {"tables.url": "s3://lake/c"}}}`
	out, err := run(values, tool(t, "helm"), "template", "brolga", chart, "--values", "-")
	if err != nil {
		t.Fatal(err)
	}
	out = strings.Join(strings.Fields(out), " ")
	for _, want := range []string{
		`KAFKA_TABLES_URL value: "s3://lake/a"`, `KAFKA_TABLES_ALLOWED_TOPICS value: "a*,b"`, "KAFKA_STORAGE_S3_REGION", "https://0.0.0.0:8181",
		"nodes-key key: AWS_ACCESS_KEY_ID", "writer-key", "--override=topics=c,d", "--override=tables.url=s3://lake/c", "- port: 8181",
		"--password-file=brolga-table-writer=", "targetPort: catalog", "targetPort: table-writer",
	} {
		if n := strings.Count(out, want); n != 1 {
			t.Errorf("%s occurs %d times, want once", want, n)
		}
	}
}

func TestTableWritersGetTheirSharedSubjects(t *testing.T) {
	const values = `{"tables": {"url": "s3://lake/a", "sharedSubjects": ["a.*", "b"]}, "tableWriter": {"enabled": true, "topics": ["c"],
		"sharedSubjects": ["com.shop.*", "money-value"], "config": {"tables.url": "s3://lake/c"}}}`
	out, err := run(values, tool(t, "helm"), "template", "brolga", chart, "--values", "-")
	if err != nil {
		t.Fatal(err)
	}
	out = strings.Join(strings.Fields(out), " ")
	for _, want := range []string{
		`KAFKA_TABLES_SHARED_SUBJECTS value: "a.*,b"`, "--override=tables.shared.subjects=com.shop.*,money-value",
		"name: com.shop. operations: - Describe patternType: prefixed principal: User:brolga-table-writer",
		"name: money operations: - Describe principal: User:brolga-table-writer",
	} {
		if !strings.Contains(out, want) {
			t.Errorf("the manifests lack %s", want)
		}
	}
}

// TestUsersPatternNamesAllUsersOfTheChart checks the users that docs/operate/strimzi.md exempts from deletion.
func TestUsersPatternNamesAllUsersOfTheChart(t *testing.T) {
	const values = `{"users": [{"name": "shop.eu"}], "schemaRegistry": {"enabled": true}, "provisioning": {
		"acls": [{"principal": "User:*", "resource": "group", "name": "g", "operations": ["Read"]},
			{"principal": "Role:analysts", "resource": "group", "name": "g", "operations": ["Read"]}],
		"quotas": [{"user": "batch", "limits": {"producer_byte_rate": 1}}, {"clientId": "c", "limits": {"producer_byte_rate": 1}}]}}`
	out, err := run(values, tool(t, "helm"), "template", "brolga", chart, "--values", "-", "--show-only", "templates/provision.yaml")
	const want = `users-pattern: "admin|shop\\.eu|brolga-console|brolga-schema-registry|batch|\\*"`
	if err != nil || !strings.Contains(out, want) {
		t.Errorf("want %s, got %v:\n%s", want, err, out)
	}
}

// TestAPIServer needs no running pods. Each installation also checks the pod templates against the Pod Security Standard.
func TestAPIServer(t *testing.T) {
	t.Parallel()
	subtest := func(name string, test func(c *namespace)) {
		t.Run(name, func(t *testing.T) {
			c := newNamespace(t)
			c.kubectl("create", "quota", "no-pods", "--hard", "pods=0")
			test(c)
		})
	}
	subtest("accepts every option", acceptsEveryOption)
	subtest("reports a privileged pod", func(c *namespace) {
		_, err := c.tryHelm("install", "brolga", chart, "--set", "securityContext.allowPrivilegeEscalation=true")
		wantError(c.T, err, "would violate PodSecurity")
	})
	subtest("keeps generated secrets", keepsGeneratedSecrets)
	subtest("protects the output of helm template", protectsRenderedSecrets)
	subtest("does not undo a rotation", keepsRotatedSecrets)
	subtest("rolls back to the first revision", func(c *namespace) {
		c.helm("install", "brolga", chart)
		c.helm(upgrade("minReadySeconds=1")...)
		c.helm("rollback", "brolga", "1", "--no-hooks")
	})
	subtest("rejects breaking changes", func(c *namespace) {
		c.helm("install", "brolga", chart)
		for change, want := range map[string]string{
			"controllers.dedicated=true": "cannot be changed after the installation",
			"firstNodeId=1":              "cannot be changed after the installation",
			"tls.enabled=false":          "cannot change SASL_SSL with generated certificates to SASL_PLAINTEXT",
			"tls.existingSecret=mine":    "to SASL_SSL with existing certificates",
			"persistence.size=20Gi":      "--cascade=orphan",
		} {
			_, err := c.tryHelm(upgrade(change)...)
			wantError(c.T, err, want)
		}
		template := func() string {
			return c.kubectl("get", "statefulset", "brolga", "--output", "jsonpath={.spec.template}")
		}
		before := template()
		if c.helm(upgrade("replicas=7")...); template() != before {
			c.Error("adding brokers restarts the existing ones")
		}
	})
}

func acceptsEveryOption(c *namespace) {
	const everything = "test/packaging/helm/testdata/everything.yaml"
	const definitions = "test/packaging/helm/testdata/servicemonitor-crd.yaml"
	c.kubectl("create", "--filename", definitions)
	c.Cleanup(func() {
		c.helm("uninstall", "brolga", "--ignore-not-found")
		c.kubectl("delete", "--filename", definitions)
	})
	c.kubectl("wait", "--for", "condition=established", "--filename", definitions)
	for _, values := range []string{chart + "/examples/development.yaml", chart + "/examples/production.yaml", everything} {
		// Unlike Helm, kubectl rejects unknown and duplicate fields, and it also submits the hook.
		_, err := c.tryKubectl(c.helm("template", "brolga", chart, "--values", values), "create", "--dry-run=server", "--filename", "-")
		c.check(err)
	}
	c.helm("install", "brolga", chart, "--values", everything)
	const kinds = "statefulsets,deployments,poddisruptionbudgets,networkpolicies,servicemonitors,prometheusrules,configmaps,services"
	objects := c.kubectl("get", kinds, "--output", "json")
	objects = strings.Join(strings.Fields(objects), "")
	want, err := os.ReadFile("test/packaging/helm/testdata/everything.txt")
	c.check(err)
	for line := range strings.Lines(string(want)) {
		if text := strings.Join(strings.Fields(line), ""); !strings.Contains(objects, text) {
			c.Errorf("no object contains %s", text)
		}
	}
}

// keepsRotatedSecrets upgrades with a values file that predates a rotation.
func keepsRotatedSecrets(c *namespace) {
	c.helm("install", "brolga", chart)
	ca := c.secret("brolga-ca")
	c.kubectl("create", "secret", "tls", "next", "--cert", c.write("ca.crt", string(ca["tls.crt"])),
		"--key", c.write("ca.key", string(ca["tls.key"])))
	const auth, authority = "auth.existingSecret=next", "tls.caSecret=next"
	c.helm(upgrade(auth, authority)...)
	for kept, forgotten := range map[string]string{auth: authority, authority: auth} {
		_, err := c.tryHelm("upgrade", "brolga", chart, "--set", kept)
		wantError(c.T, err, forgotten)
	}
	c.helm("upgrade", "brolga", chart, "--set", auth+","+authority)
}

func keepsGeneratedSecrets(c *namespace) {
	values := []string{"brolga", chart, "--set", "users[0].name=shop"}
	secrets := func() map[string]map[string][]byte {
		return map[string]map[string][]byte{"ca": c.secret("brolga-ca"), "auth": c.secret("brolga-auth"), "user": c.secret("brolga-user-shop")}
	}
	c.helm(append([]string{"install"}, values...)...)
	first := secrets()
	unchanged := func(after string) {
		c.Helper()
		if !maps.EqualFunc(first, secrets(), func(a, b map[string][]byte) bool { return reflect.DeepEqual(a, b) }) {
			c.Fatalf("the Secrets changed after %s", after)
		}
		if ca := c.kubectl("get", "configmap", "brolga-ca", "--output", `jsonpath={.data.ca\.crt}`); ca != string(first["ca"]["tls.crt"]) {
			c.Fatalf("the ConfigMap has another certificate after %s", after)
		}
	}
	c.helm(upgrade("replicas=4", "topics[0].name=orders")...)
	unchanged("an upgrade")
	c.helm("uninstall", "brolga")
	c.helm(append([]string{"install"}, values...)...)
	unchanged("a new installation")
	wantMutable(c, "ConfigMap/brolga-ca", "Secret/brolga-user-brolga-console", "Secret/brolga-user-shop")

	// As documented, the output of helm template replaces the mutable objects, but not the nodes' credentials.
	wantError(c.T, applyTemplate(c, values), "immutable")
	replaced := secrets()
	for name, wantKept := range map[string]bool{"ca": true, "auth": true, "user": false} {
		if kept := reflect.DeepEqual(first[name], replaced[name]); kept != wantKept {
			c.Errorf("after applying the output of helm template, the %s Secret is kept: %v", name, kept)
		}
	}
	wantMutable(c)
	first = replaced
	c.kubectl("delete", "configmap", "brolga-ca")
	c.helm(append([]string{"upgrade"}, values...)...)
	unchanged("the documented repair")
	wantMutable(c, "ConfigMap/brolga-ca")

	c.kubectl("patch", "configmap", "brolga-ca", "--patch", `{"immutable": true}`)
	c.helm(append([]string{"upgrade"}, values...)...)
	wantMutable(c)

	// With existing Secrets, the output is reproducible.
	values = append(values, "--set", "tls.existingSecret=a,auth.existingSecret=b,users[0].existingSecret=c,console.existingSecret=d")
	if render := append([]string{"template"}, values...); c.helm(render...) != c.helm(render...) { //nolint:staticcheck // two runs
		c.Error("helm template has random output with existing Secrets")
	}
}

// protectsRenderedSecrets applies the output of helm template twice, as a GitOps tool would.
func protectsRenderedSecrets(c *namespace) {
	values := []string{"brolga", chart, "--set", "users[0].name=shop"}
	data := func() string {
		return c.kubectl("get", "configmaps,secrets", "--selector", instance, "--output", "jsonpath={..data}")
	}
	c.check(applyTemplate(c, values))
	before := data()
	wantError(c.T, applyTemplate(c, values), "immutable")
	if data() != before {
		c.Error("the credentials were replaced")
	}
}

func applyTemplate(c *namespace, values []string) error {
	rendered := c.helm(append([]string{"template", "--show-only", "templates/secrets.yaml"}, values...)...)
	_, err := c.tryKubectl(rendered, "apply", "--server-side", "--force-conflicts", "--filename", "-")
	return err
}

// wantMutable checks that exactly these of the objects with credentials are mutable.
func wantMutable(c *namespace, want ...string) {
	c.Helper()
	out := c.kubectl("get", "configmaps,secrets", "--selector", instance, "--field-selector", "metadata.name!=brolga-provision",
		"--output", "go-template={{range .items}}{{if not .immutable}}{{.kind}}/{{.metadata.name}} {{end}}{{end}}")
	if got := strings.Fields(out); !slices.Equal(got, want) {
		c.Errorf("the mutable objects are %v, want %v", got, want)
	}
}
