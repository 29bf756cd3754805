//go:build integration

package monitoring

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/brolga-io/brolga/test/framework/harness"
)

func readRules(t *testing.T) string {
	rules, err := os.ReadFile(filepath.Join(harness.Root(t), "deploy/monitoring/alerts.yml"))
	if err != nil {
		t.Fatal(err)
	}
	return string(rules)
}

// tool returns the path of a program that scripts/deps.sh installs in bin/tools.
func tool(t *testing.T, group, path string) string {
	program := filepath.Join(harness.Root(t), "bin/tools", group, path)
	if _, err := os.Stat(program); err != nil {
		harness.FailMissing(t, path+" (DEPS="+group+")")
	}
	return program
}

type object = map[string]any

func (s *site) writeJSON(path string, value any) {
	text, err := json.Marshal(value)
	s.must(err)
	s.write(path+".tmp", string(text))
	s.must(os.Rename(path+".tmp", path))
}

// startPrometheus starts a Prometheus with the given scrape configurations, and one for the targets that are passed to discover.
func (s *site) startPrometheus(rules, interval string, jobs ...object) {
	dir := s.TempDir()
	s.targetsFile = dir + "/targets.json"
	s.discover()
	s.write(dir+"/alerts.yml", rules)
	s.writeJSON(dir+"/prometheus.yml", object{
		"global": object{"scrape_interval": interval, "evaluation_interval": interval}, "rule_files": []string{"alerts.yml"},
		"scrape_configs": append(jobs, object{"job_name": "discovered", "file_sd_configs": []object{{"files": []string{s.targetsFile}}}}),
	})
	s.prometheus = s.newURL()
	cmd := exec.CommandContext(s.Context(), tool(s.T, "prometheus", "prometheus"), "--config.file="+dir+"/prometheus.yml",
		"--storage.tsdb.path="+dir+"/data", "--web.listen-address="+strings.TrimPrefix(s.prometheus, "http://"))
	s.must(cmd.Start())
	s.Cleanup(func() { _ = cmd.Wait() }) // the end of the test kills it
}

// discover replaces the targets of Prometheus.
func (s *site) discover(groups ...object) { s.writeJSON(s.targetsFile, append([]object{}, groups...)) }

func hostPort(url string) string { return strings.TrimPrefix(url, "http://") }

// targets returns the nodes as a target group.
func (s *site) targets(cluster string) object {
	var addresses []string
	for _, n := range s.Nodes {
		addresses = append(addresses, hostPort(n.Get("metrics.listener")))
	}
	return object{"targets": addresses, "labels": object{"job": "brolga", "cluster": cluster}}
}

// watch starts a Prometheus that scrapes the nodes, and checks that the healthy cluster has no alert. The only change to the rules is
// that they wait for two seconds instead of minutes.
func (s *site) watch() {
	s.startPrometheus(regexp.MustCompile(`(?m)(^ +for:) .*$|(offset) 1m`).ReplaceAllString(readRules(s.T), "$1$2 2s"), "1s")
	s.discover(s.targets("prod"))
	s.await(fmt.Sprintf("count(sum_over_time(up[1m]) > 2) == %d unless on () ALERTS", len(s.Nodes)), time.Minute)
}

func (s *site) write(path, text string) { s.must(os.WriteFile(path, []byte(text), 0o600)) }

func (s *site) query(expression string) (result []json.RawMessage, err error) {
	resp, err := http.Get(s.prometheus + "/api/v1/query?query=" + url.QueryEscape(expression))
	if err != nil {
		return nil, err
	}
	defer resp.Body.Close()
	var body struct {
		Data struct{ Result []json.RawMessage }
	}
	err = json.NewDecoder(resp.Body).Decode(&body)
	return body.Data.Result, err
}

// await waits until an expression has a result.
func (s *site) await(expression string, limit time.Duration) {
	s.Helper()
	for deadline, tick := time.Now().Add(limit), time.Tick(500*time.Millisecond); ; <-tick {
		if result, _ := s.query(expression); len(result) > 0 {
			return
		}
		if time.Now().After(deadline) {
			alerts, err := s.query("count by (alertname, alertstate) (ALERTS)")
			s.Fatalf("no result for %s; the alerts are %s, %v", expression, alerts, err)
		}
	}
}

// fires waits for alerts that name the cluster.
func (s *site) fires(names ...string) {
	s.Helper()
	s.firesWithin(time.Minute, names...)
}

func (s *site) firesWithin(limit time.Duration, names ...string) {
	s.Helper()
	for _, name := range names {
		s.await(fmt.Sprintf(`ALERTS{alertname=%q, alertstate="firing", cluster="prod"}`, name), limit)
	}
}

// TestEveryAlertHasAFault fails if a rule is added without a test in faults_test.go.
func TestEveryAlertHasAFault(t *testing.T) {
	faults, err := os.ReadFile("faults_test.go")
	if err != nil {
		t.Fatal(err)
	}
	for _, rule := range regexp.MustCompile(`- alert: (\w+)`).FindAllStringSubmatch(readRules(t), -1) {
		if !regexp.MustCompile(`s\.fires.*"` + rule[1] + `"`).Match(faults) {
			t.Errorf("no test makes %s fire", rule[1])
		}
	}
}
