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
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/brolga-io/brolga/test/harness"
)

func readRules(t *testing.T) string {
	rules, err := os.ReadFile(filepath.Join(harness.Root(t), "deploy/monitoring/alerts.yml"))
	if err != nil {
		t.Fatal(err)
	}
	return string(rules)
}

// watch starts a Prometheus that scrapes the nodes, and checks that the healthy cluster has no alert. The only change to the rules is
// that a condition has to last for two seconds instead of minutes.
func (s *site) watch() {
	program := filepath.Join(harness.Root(s), "bin/tools/prometheus/prometheus")
	if _, err := os.Stat(program); err != nil {
		harness.FailMissing(s, "Prometheus (DEPS=prometheus)")
	}
	var targets []string
	for _, n := range s.Nodes {
		targets = append(targets, strconv.Quote(strings.TrimPrefix(n.Get("metrics.listener"), "http://")))
	}
	dir := s.TempDir()
	s.write(dir+"/alerts.yml", regexp.MustCompile(`(?m)^( +for:) .*$`).ReplaceAllString(readRules(s.T), "$1 2s"))
	s.write(dir+"/prometheus.yml", `{global: {scrape_interval: 1s, evaluation_interval: 1s}, rule_files: [alerts.yml], `+
		`scrape_configs: [{job_name: brolga, static_configs: [{targets: [`+strings.Join(targets, ", ")+`]}]}]}`)
	s.prometheus = s.newURL()
	cmd := exec.CommandContext(s.Context(), program, "--config.file="+dir+"/prometheus.yml", "--storage.tsdb.path="+dir+"/data",
		"--web.listen-address="+strings.TrimPrefix(s.prometheus, "http://"))
	s.must(cmd.Start())
	s.Cleanup(func() { _ = cmd.Wait() }) // the end of the test kills it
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

// fires waits for alerts.
func (s *site) fires(names ...string) {
	s.Helper()
	s.firesWithin(time.Minute, names...)
}

func (s *site) firesWithin(limit time.Duration, names ...string) {
	s.Helper()
	for _, name := range names {
		s.await(fmt.Sprintf(`ALERTS{alertname=%q, alertstate="firing"}`, name), limit)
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
