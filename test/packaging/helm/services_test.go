//go:build integration

package helm

import (
	"errors"
	"fmt"
	"net/http/cookiejar"
	"regexp"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brolga-io/brolga/internal/base/sched/waittest"
	"github.com/brolga-io/brolga/internal/base/version"
)

func TestOnlyASingleNodeHasBuiltInServices(t *testing.T) {
	for values, standalone := range map[string]bool{
		"replicas=3": true, "replicas=1,controllers.dedicated=true": true, "replicas=1,standaloneServices=true": true,
		"replicas=1": false, "standaloneServices=false": false,
	} {
		out, err := run("", tool(t, "helm"), "template", "brolga", chart, "--set", "schemaRegistry.enabled=true,"+values)
		if err != nil || (strings.Count(out, "kind: Deployment") == 2) != standalone || strings.Contains(out, "0.0.0.0:808") == standalone {
			t.Errorf("%s: %v\n%s", values, err, out)
		}
		if strings.Count(out, " image: ") != strings.Count(out, "/brolga:"+version.Source+`"`) {
			t.Errorf("%s: an image is not pinned to %s", values, version.Source)
		}
		for manifest := range strings.SplitSeq(out, "\n---") {
			if strings.Contains(manifest, "kind: Deployment") && regexp.MustCompile(`brolga-(ca|auth)|serviceAccountName`).MatchString(manifest) {
				t.Errorf("a service has the nodes' credentials:\n%s", manifest)
			}
		}
	}
}

func TestHTTPProxyHasNoCredentials(t *testing.T) {
	out, err := run("", tool(t, "helm"), "template", "brolga", chart, "--show-only", "templates/deployments.yaml",
		"--set", `replicas=1,httpProxy.enabled=true,httpProxy.config.access\.control\.allow\.origin=https://shop.example`)
	if err != nil || strings.Contains(out, "auth") || strings.Contains(out, "password") {
		t.Errorf("%v\n%s", err, out)
	}
	for _, want := range []string{"- --login", "--override=access.control.allow.origin=https://shop.example"} {
		if !strings.Contains(out, want) {
			t.Errorf("the Deployment lacks %s:\n%s", want, out)
		}
	}
}

// TestStandaloneServices moves the console and the schema registry out of the brokers, adds the HTTP proxy, uses them, and kills them.
func TestStandaloneServices(t *testing.T) {
	t.Parallel()
	r := newRelease(t, "--set", `schemaRegistry.enabled=true,config.audit\.log\.file=/tmp/audit.log`)
	r.values = append(r.values, "--values", r.write("values.yaml", initialResources), "--set", "standaloneServices=false")
	r.install()
	r.connectGenerated()
	r.awaitRollout()
	r.awaitProvisioning()
	password := string(r.secret("brolga-user-shop")["password"])
	admin, shop := "https://admin:"+r.password+"@brolga:8081", "https://shop:"+password+"@brolga:8081"
	r.check(r.post(admin+"/subjects/payroll-value/versions", object{"schema": `"int"`}))
	verify := r.load()
	r.helm(upgrade("standaloneServices=true,httpProxy.enabled=true")...)
	r.awaitRollout()
	r.awaitProvisioning()
	checkEndpoints(r)

	r.check(r.post(shop+"/subjects/ordered-value/versions", object{"schema": `"string"`}))
	_, err := httpGet(r.web(), shop+"/schemas/ids/1")
	wantError(t, err, "403")
	_, err = r.admin.CreateTopic(t.Context(), 1, 3, map[string]*string{"confluent.value.schema.validation": new("true")}, "ordered")
	r.check(err)
	for id, want := range map[byte]error{1: kerr.InvalidRecord, 2: nil} {
		producer := r.client("shop", password, kgo.RecordDeliveryTimeout(waittest.Timeout))
		err := producer.ProduceSync(t.Context(), &kgo.Record{Topic: "ordered", Value: []byte{0, 0, 0, 0, id, 0}}).FirstErr()
		if !errors.Is(err, want) {
			t.Errorf("schema %d: got %v, want %v", id, err, want)
		}
	}
	checkHTTPProxy(r, password)
	proxyLog := r.kubectl("logs", "--selector", "app.kubernetes.io/component=http-proxy", "--tail", "-1")
	if !strings.Contains(proxyLog, `"User:shop"`) {
		t.Errorf("the proxy's log lacks the audit events:\n%s", proxyLog)
	}
	r.awaitConsole("shop", password, "/subjects", "ordered-value")
	r.awaitConsole("shop", password, "/events", "ordered")
	waittest.EventuallyEvery(t, pollInterval, func() error {
		text, err := httpGet(r.web(), "http://brolga-console-metrics:9404/metrics")
		if err == nil && !strings.Contains(text, `brolga_health_finding{cluster="brolga",finding="group_late"`) {
			err = fmt.Errorf("the console does not export the findings about groups:\n%s", text)
		}
		return err
	})
	for _, service := range []string{"schema-registry", "http-proxy"} {
		text, err := httpGet(r.web(), "http://brolga-"+service+"-metrics:9404/metrics")
		if !strings.Contains(text, "brolga_"+strings.ReplaceAll(service, "-", "_")) {
			t.Errorf("%s does not export its metrics: %v\n%s", service, err, text)
		}
	}
	r.kubectl("delete", "pods", "--selector", "app.kubernetes.io/component=console")
	r.awaitRollout()

	broker := r.pod("brolga-0").container().ContainerID
	for _, component := range []string{"console", "schema-registry"} {
		user, selector := "brolga-"+component, "app.kubernetes.io/component="+component
		own := r.client(user, string(r.secret("brolga-user-" + user)["password"]), kgo.ConsumeTopics("orders"))
		wantError(t, own.PollFetches(t.Context()).Err(), "TOPIC_AUTHORIZATION_FAILED")
		own.Close()
		for pod := range strings.FieldsSeq(r.kubectl("get", "pods", "--selector", selector, "--output", "jsonpath={..metadata.name}")) {
			// The first process of a container ignores SIGKILL from inside it. The shell can die with the container.
			r.tryExec(pod, "sh", "-c", "kill -ABRT 1")
			r.awaitCrash(pod + " exited with 2")
		}
	}
	r.check(r.client("shop", password).ProduceSync(t.Context(), &kgo.Record{Topic: "orders"}).FirstErr())
	verify()
	if r.pod("brolga-0").container().ContainerID != broker {
		t.Error("a broker was restarted")
	}
	r.kubectl("delete", "pods", "--selector", "app.kubernetes.io/component in (console,schema-registry)")
	r.awaitRollout()
	r.awaitConsole("shop", password, "/events", "ordered")
	r.awaitConsole("shop", password, "/subjects", "ordered-value")
}

// checkHTTPProxy verifies that the proxy reaches the brokers and the registry as its caller.
func checkHTTPProxy(r *release, password string) {
	const body = `{"value_schema_id": 2, "records": [{"value": "text"}]}`
	shop := "https://shop:" + password + "@brolga-http-proxy:8082"
	for url, want := range map[string]int{
		shop + "/topics/ordered": 200, shop + "/topics/payroll": 403, "https://brolga-http-proxy:8082/topics/ordered": 401,
	} {
		resp, err := r.web().Post(url, "application/vnd.kafka.avro.v2+json", strings.NewReader(body))
		r.check(err)
		resp.Body.Close()
		if resp.StatusCode != want {
			r.Errorf("POST %s: %s, want %d", resp.Request.URL.Redacted(), resp.Status, want)
		}
	}
}

// checkEndpoints verifies that Kubernetes routes each port of the Service brolga to the right pods.
func checkEndpoints(r *release) {
	want := map[string]*regexp.Regexp{
		"9092": regexp.MustCompile(`^( ?brolga-\d)*$`), "8081": regexp.MustCompile(`^( ?brolga-schema-registry-\S+)*$`),
	}
	waittest.EventuallyEvery(r.T, pollInterval, func() error {
		out := r.kubectl("get", "endpointslices", "--selector", "kubernetes.io/service-name=brolga", "--output",
			`jsonpath={range .items[*]}{..port}={..targetRef.name};{end}`)
		routed := 0
		for slice := range strings.SplitSeq(out, ";") {
			ports, pods, _ := strings.Cut(slice, "=")
			for port := range strings.FieldsSeq(ports) {
				routed += len(strings.Fields(pods))
				if !want[port].MatchString(pods) {
					return fmt.Errorf("port %s is routed to %s", port, pods)
				}
			}
		}
		if routed != 5 {
			return fmt.Errorf("want three brokers and two registries: %s", out)
		}
		return nil
	})
}

// awaitConsole logs in, and waits until a route of the cluster returns a text. The user must not see the topic payroll.
func (r *release) awaitConsole(user, password, route, text string) {
	r.Helper()
	const api = "https://brolga-console:8080/api/v1"
	browser := r.web()
	browser.Jar, _ = cookiejar.New(nil)
	resp, err := browser.Post(api+"/login", "application/json", strings.NewReader(fmt.Sprintf(`{"user":%q,"password":%q}`, user, password)))
	r.check(err)
	resp.Body.Close()
	waittest.EventuallyEvery(r.T, pollInterval, func() error {
		body, err := httpGet(browser, api+"/clusters/brolga"+route)
		if strings.Contains(body, "payroll") {
			r.Fatalf("%s reveals a hidden topic: %s", route, body)
		}
		if err == nil && !strings.Contains(body, text) {
			err = fmt.Errorf("%s lacks %s: %s", route, text, body)
		}
		return err
	})
}
