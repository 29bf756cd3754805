//go:build integration

package monitoring

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"go.yaml.in/yaml/v3"

	"github.com/brolga-io/brolga/internal/base/sched/waittest"
	"github.com/brolga-io/brolga/test/framework/harness"
)

// startService starts a standalone service, and returns the host and port of its metrics.
func (s *site) startService(command string, args ...string) (*harness.Process, string) {
	metrics := s.newURL()
	args = append([]string{command, "--bootstrap-server", s.Bootstrap(), "--listener", s.newURL(), "--metrics-listener", metrics}, args...)
	p := harness.BrolgaTools().Start(s, filepath.Base(harness.Binary(s)), args...)
	p.Stdout.Until(s, waittest.Timeout, "the service is available", func(text string) bool { return strings.Contains(text, "is available") })
	return p, hostPort(metrics)
}

// process is a kind of process: a node, or the standalone service with that command.
type process struct {
	service           string
	console, registry bool // whether it has one, built in or not
}

func standalone(service string) process {
	return process{service: service, console: service == "console", registry: service == "schema-registry"}
}

// member is a process of a deployment.
type member struct {
	process
	scrape object // its scrape configuration without the target, or nil if the deployment does not expose its metrics
	labels object // from service discovery
}

// deployment is what the files of a shipped deployment say about its processes.
type deployment struct {
	cluster, rules string
	members        []member
}

func (s *site) read(path string) string {
	text, err := os.ReadFile(filepath.Join(harness.Root(s), path))
	s.must(err)
	return string(text)
}

// asInGuide returns a member that is scraped as the monitoring guide describes.
func (s *site) asInGuide(cluster string, p process, exposed bool) member {
	if !exposed {
		return member{process: p}
	}
	job, guide := strings.TrimSuffix("brolga-"+p.service, "-"), s.read("docs/operate/monitoring.md")
	if !strings.Contains(guide, "`"+job+"`") && !strings.Contains(guide, "job_name: "+job+"\n") {
		s.Errorf("the guide does not mention the job %s", job)
	}
	labels := object{"job": job, "cluster": cluster}
	if p.service != "console" {
		return member{p, object{}, labels}
	}
	var jobs []object
	s.must(yaml.Unmarshal([]byte(regexp.MustCompile("(?s)  - job_name: brolga-console\n[^`]*").FindString(guide)), &jobs))
	return member{p, jobs[0], labels}
}

func (s *site) compose(path string) deployment {
	var file struct {
		Services map[string]struct {
			Command     string
			Ports       []string
			Environment map[string]string
		}
	}
	s.must(yaml.Unmarshal([]byte(s.read(path)), &file))
	d := deployment{cluster: path, rules: readRules(s.T)}
	for name, service := range file.Services {
		env := service.Environment
		if strings.HasPrefix(service.Command, "brolga console") || env["KAFKA_CLUSTERS_0_NAME"] != "" {
			d.members = append(d.members, member{process: standalone("console")})
			continue
		}
		port := strings.TrimPrefix(cmp.Or(env["KAFKA_METRICS_LISTENER"], "9404"), "http://0.0.0.0:")
		published := slices.ContainsFunc(service.Ports, func(p string) bool { return strings.HasSuffix(p, ":"+port) })
		if !published {
			s.Errorf("%s does not publish the metrics of %s", path, name)
		}
		d.members = append(d.members, s.asInGuide(path, process{
			console:  env["KAFKA_CONSOLE_LISTENER"] != "none" && env["ZOOKEEPER_CLIENT_PORT"] == "",
			registry: env["KAFKA_SCHEMA_REGISTRY_LISTENER"] != "",
		}, published))
	}
	return d
}

// packages returns the node as installed, or with the standalone services in place of the built-in ones.
func (s *site) packages(cluster string, services bool) deployment {
	has := func(file, pattern string) bool {
		return regexp.MustCompile("(?m)" + pattern).MatchString(s.read("deploy/package/" + file))
	}
	const exposes = "^metrics.listener=http"
	node := process{console: !services && has("server.properties", "^console.listener=http")}
	members := []member{s.asInGuide(cluster, node, has("server.properties", exposes))}
	if services {
		members = append(members,
			s.asInGuide(cluster, standalone("console"), has("console.env", "^BROLGA.*--name "+cluster+" .*--metrics-listener http")),
			s.asInGuide(cluster, standalone("schema-registry"), has("schema-registry.properties", exposes)),
			s.asInGuide(cluster, standalone("http-proxy"), has("http-proxy.properties", exposes)))
	}
	return deployment{cluster, readRules(s.T), members}
}

// manifest has the fields of the chart's objects that decide what is scraped.
type manifest struct {
	Kind     string
	Metadata struct {
		Name   string
		Labels map[string]string
	}
	Data map[string]string
	Spec struct {
		Groups    []object
		Selector  object
		Ports     []struct{ Name string }
		Endpoints []struct {
			Port              string
			HonorLabels       bool `yaml:"honorLabels"`
			Relabelings       []object
			MetricRelabelings []object `yaml:"metricRelabelings"`
		}
		Template struct {
			Metadata struct{ Labels map[string]string }
			Spec     struct {
				Containers []struct{ Ports []struct{ Name string } }
			}
		}
	}
}

// render returns the objects of a release with monitoring, by kind.
func (s *site) render(namespace, values string) map[string][]manifest {
	out, err := exec.Command(tool(s.T, "helm", "bin/helm"), "template", "brolga", filepath.Join(harness.Root(s), "deploy/helm/brolga"),
		"--namespace", namespace, "--set", "serviceMonitor.enabled=true,prometheusRule.enabled=true,grafanaDashboard.enabled=true,"+values,
		"--set", "networkPolicy.monitoring[0].podSelector.matchLabels.app=prometheus",
	).CombinedOutput()
	if err != nil {
		s.Fatalf("%v\n%s", err, out)
	}
	all := map[string][]manifest{}
	for decoder := yaml.NewDecoder(bytes.NewReader(out)); ; {
		var m manifest
		err := decoder.Decode(&m)
		if errors.Is(err, io.EOF) {
			return all
		}
		s.must(err)
		all[m.Kind] = append(all[m.Kind], m)
	}
}

func (s *site) rulesOf(release map[string][]manifest) string {
	rules, err := yaml.Marshal(object{"groups": release["PrometheusRule"][0].Spec.Groups})
	s.must(err)
	return string(rules)
}

func selects(selector object, labels map[string]string) bool {
	for key, value := range selector {
		if labels[key] != value {
			return false
		}
	}
	return true
}

// relabelConfigs translates the field names of the Prometheus Operator.
func relabelConfigs(all []object) []object {
	configs := []object{}
	for _, relabeling := range all {
		config := object{}
		for key, value := range relabeling {
			config[strings.Replace(key, "Label", "_label", 1)] = value
		}
		configs = append(configs, config)
	}
	return configs
}

// podNameLabel is set by the service discovery of Kubernetes.
const podNameLabel = "__meta_kubernetes_pod_name"

// chart follows each ServiceMonitor to its Services and their pods, as the Prometheus Operator does.
func (s *site) chart(namespace, values string) deployment {
	release := s.render(namespace, values)
	d := deployment{cluster: namespace + "/brolga", rules: s.rulesOf(release)}
	for _, workload := range slices.Concat(release["StatefulSet"], release["Deployment"]) {
		pods := workload.Spec.Template
		serves := func(port string) bool {
			return slices.Contains(pods.Spec.Containers[0].Ports, struct{ Name string }{port})
		}
		m := member{process: process{console: serves("console"), registry: serves("registry")}}
		if workload.Kind == "Deployment" {
			m.process = standalone(pods.Metadata.Labels["app.kubernetes.io/component"])
		}
		for _, monitor := range release["ServiceMonitor"] {
			for _, service := range release["Service"] {
				e := monitor.Spec.Endpoints[0]
				if selects(monitor.Spec.Selector["matchLabels"].(object), service.Metadata.Labels) && serves(e.Port) &&
					selects(service.Spec.Selector, pods.Metadata.Labels) && slices.Contains(service.Spec.Ports, struct{ Name string }{e.Port}) {
					m.labels = object{"namespace": namespace, "service": service.Metadata.Name, podNameLabel: "brolga-0"}
					m.scrape = object{"honor_labels": e.HonorLabels, "relabel_configs": relabelConfigs(e.Relabelings),
						"metric_relabel_configs": relabelConfigs(e.MetricRelabelings)}
				}
			}
		}
		d.members = append(d.members, m)
	}
	return d
}

// selectors returns the series that the rules need in a deployment.
func (d deployment) selectors() (all []string) {
	unused := []string{"brolga_mirror_"} // no deployment comes with a mirror
	if !slices.ContainsFunc(d.members, func(m member) bool { return m.console }) {
		unused = append(unused, `finding="group_`, `finding="connect`, `finding="writes_rejected"`)
	}
	if !slices.ContainsFunc(d.members, func(m member) bool { return m.registry }) {
		unused = append(unused, "brolga_schema_registry_")
	}
	for _, m := range d.members {
		// The console of the Compose files is not scraped, because the built-in ones export the same.
		if m.service != "" && !strings.HasSuffix(d.cluster, ".yml") {
			all = append(all, fmt.Sprintf(`up{job="brolga-%s"} == 1`, m.service))
		}
	}
	if len(all) == 0 {
		unused = append(unused, `job=~"brolga-`)
	}
	if pod, ok := d.members[0].labels[podNameLabel]; ok { // the rules recognize a replaced pod only if it keeps its instance
		all = append(all, fmt.Sprintf(`up{job="brolga",instance=%q}`, pod))
	}
	selector := regexp.MustCompile(`\b(up\b|(brolga|kafka|process)_\w+)(\{[^}]*\})?`)
	for _, expression := range regexp.MustCompile(`expr: .*`).FindAllString(d.rules, -1) {
		all = append(all, selector.FindAllString(expression, -1)...)
	}
	slices.Sort(all)
	return slices.DeleteFunc(slices.Compact(all), func(selector string) bool {
		return slices.ContainsFunc(unused, func(part string) bool { return strings.Contains(selector, part) })
	})
}

// TestEveryAlertHasItsSeriesInEveryDeployment reads from each deployment's files which processes it runs and how they are scraped.
// Prometheus then scrapes local processes of the same kinds in that way.
func TestEveryAlertHasItsSeriesInEveryDeployment(t *testing.T) {
	s := alertSite(t, 1)
	const everything = "schemaRegistry.enabled=true,httpProxy.enabled=true"
	deployments := []deployment{
		s.compose("docker-compose.yml"), s.compose("docker-compose-multiple-kafka.yml"),
		s.compose("deploy/zookeeper-era/docker-compose.yml"), s.compose("deploy/zookeeper-era/docker-compose-multiple-kafka.yml"),
		s.packages("installed", false), s.packages("brolga", true),
		s.chart("default", "replicas=3"), s.chart("single", "replicas=1,"+everything), s.chart("bare", "console.enabled=false"),
		s.chart("dedicated", "controllers.dedicated=true,"+everything), s.chart("built-in", "standaloneServices=false,"+everything),
	}
	connect := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { fmt.Fprint(w, "{}") }))
	defer connect.Close()
	s.start()
	start := func(p process) (address string) {
		switch p.service {
		case "":
			node := newSite(t, 1)
			if p.console {
				node.Node(1).Set("console.listener="+s.newURL(), "console.connect.urls="+connect.URL)
			}
			if p.registry {
				node.Node(1).Set("schema.registry.listener=" + s.newURL())
			}
			node.start()
			node.brolga("topics --create --topic t")
			node.produce("t", 1, 1)
			address = hostPort(node.Node(1).Get("metrics.listener"))
		case "console":
			_, address = s.startService(p.service, "--name", "brolga", "--state-file", "", "--connect", connect.URL)
		default:
			_, address = s.startService(p.service)
		}
		return address
	}
	addresses := map[process]string{}
	var jobs []object
	for _, d := range deployments {
		scraped := map[process]bool{}
		for _, m := range d.members {
			if m.scrape == nil || scraped[m.process] {
				continue
			}
			scraped[m.process] = true
			if addresses[m.process] == "" {
				addresses[m.process] = start(m.process)
			}
			job := maps.Clone(m.scrape)
			job["job_name"] = fmt.Sprint("job", len(jobs))
			job["static_configs"] = []object{{"targets": []string{addresses[m.process]}, "labels": m.labels}}
			jobs = append(jobs, job)
		}
	}
	s.startPrometheus("groups: []", "5s", jobs...)
	for _, d := range deployments {
		missing := d.selectors()
		if len(missing) < 40 {
			t.Fatalf("the rules of %s have only the selectors %s", d.cluster, missing)
		}
		waittest.EventuallyEvery(t, time.Second, func() error {
			missing = slices.DeleteFunc(missing, func(selector string) bool {
				found, _ := s.query(fmt.Sprintf(`%s and on (cluster) label_replace(vector(1), "cluster", %q, "", "")`, selector, d.cluster))
				return len(found) > 0
			})
			if len(missing) > 0 {
				return fmt.Errorf("%s lacks %s", d.cluster, strings.Join(missing, ", "))
			}
			return nil
		})
	}
}

func TestChartInstallsRulesAndDashboardForItsRelease(t *testing.T) {
	harness.FullOnly(t)
	s := &site{T: t}
	release := s.render("prod", "replicas=3")
	rules := s.rulesOf(release)
	lost := []object{pod("prod", 0, "up", "1x50"), pod("prod", 0, finding("no_quorum"), "1x50")}
	console := relabel(lost[:1], `"brolga",namespace="prod",service="brolga-headless`,
		`"brolga-console",namespace="prod",service="brolga-console-metrics`)
	checkRules(t, rules, slices.Concat(lost, console), "KafkaNoQuorum critical", "KafkaNoQuorum critical")
	others := slices.Concat(relabel(lost, "prod", "standby"), relabel(lost, "brolga-headless", "other-brolga-headless"))
	const neverStarted = "KafkaClusterMissing critical BrolgaServiceUnreachable warning"
	checkRules(t, rules, others, neverStarted, neverStarted)

	i := slices.IndexFunc(release["ConfigMap"], func(m manifest) bool { return m.Metadata.Labels["grafana_dashboard"] == "1" })
	if i < 0 || len(release["ConfigMap"][i].Data) != 1 {
		t.Fatal("the release has no dashboard")
	}
	for name, text := range release["ConfigMap"][i].Data {
		var dashboard struct {
			UID    string
			Panels []object
		}
		s.must(json.Unmarshal([]byte(text), &dashboard))
		if dashboard.UID+".json" != name {
			t.Errorf("%s has the UID %q, want its file name", name, dashboard.UID)
		}
		if len(dashboard.Panels) == 0 {
			t.Errorf("%s has no panels", name)
		}
		if want := `up{cluster=\"prod/brolga\"`; !strings.Contains(text, want) {
			t.Errorf("%s lacks the release's query %s:\n%s", name, want, text)
		}
	}
}
