package lint_test

import (
	"regexp"
	"strings"
	"testing"
)

// Helm cannot read files outside the chart.
func TestChartHasTheCurrentRulesAndDashboard(t *testing.T) {
	for _, name := range []string{"alerts.yml", "grafana-dashboard.json"} {
		if readTracked(t, "deploy/monitoring/"+name) != readTracked(t, "deploy/helm/brolga/files/"+name) {
			t.Errorf("the chart's %s differs; run cp deploy/monitoring/* deploy/helm/brolga/files", name)
		}
	}
}

func TestAlertsAndDashboardKeepClustersApart(t *testing.T) {
	rules := readTracked(t, "deploy/monitoring/alerts.yml")
	for _, m := range regexp.MustCompile(`\b(?:by|on) \((.*?)\)|\b(?:sum|min|max|count|avg|group) ?\(`).FindAllStringSubmatch(rules, -1) {
		if !strings.HasPrefix(m[1], "cluster, namespace, service, job") {
			t.Errorf("%s mixes the series of different clusters", m[0])
		}
	}
	for _, m := range regexp.MustCompile(`summary: "(.*)`).FindAllStringSubmatch(rules, -1) {
		if !strings.HasPrefix(m[1], "{{ or $labels.cluster $labels.namespace $labels.job }}: ") {
			t.Errorf("%s does not start with the cluster", m[0])
		}
	}
	dashboard := readTracked(t, "deploy/monitoring/grafana-dashboard.json")
	for _, selector := range regexp.MustCompile(`\b(?:kafka|brolga|process)_\w+(?:\{.*?\})?`).FindAllString(dashboard, -1) {
		if !strings.Contains(selector, `job=\"brolga\",cluster=\"$cluster\"`) {
			t.Errorf("the dashboard shows %s for all clusters", selector)
		}
	}
}
