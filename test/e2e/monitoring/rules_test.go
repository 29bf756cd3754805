//go:build integration

package monitoring

import (
	"fmt"
	"os/exec"
	"slices"
	"strings"
	"testing"
)

// pod returns a series of a pod in a namespace, with the labels that the Prometheus Operator gives it. values is in promtool's
// notation, with one sample every 30 seconds.
func pod(namespace string, address int, selector, values string) object {
	name, labels, _ := strings.Cut(strings.TrimSuffix(selector, "}"), "{")
	const format = `%s{job="brolga",namespace=%q,service="brolga-headless",instance="10.0.0.%d:9404",%s}`
	return object{"series": fmt.Sprintf(format, name, namespace, address, labels), "values": values}
}

func finding(name string) string { return fmt.Sprintf("brolga_health_finding{finding=%q}", name) }

// relabel returns the series with a text in their labels replaced.
func relabel(all []object, from, to string) (changed []object) {
	for _, s := range all {
		changed = append(changed, object{"series": strings.Replace(s["series"].(string), from, to, 1), "values": s["values"]})
	}
	return changed
}

// checkRules verifies which alerts fire during 25 minutes, and which still do at the end. Both are lists of "name severity".
func checkRules(t *testing.T, rules string, input []object, ever, atEnd string) {
	s, dir := &site{T: t}, t.TempDir()
	var checks []object
	const firing = `ALERTS{alertstate="firing"}`
	for selector, alerts := range map[string]string{"last_over_time(" + firing + "[1h])": ever, firing: atEnd} {
		samples := []object{}
		for pair := range slices.Chunk(strings.Fields(alerts), 2) {
			samples = append(samples, object{"labels": fmt.Sprintf(`{alertname=%q,severity=%q,namespace="prod"}`, pair[0], pair[1]), "value": 1})
		}
		checks = append(checks, object{"expr": "group by (alertname, severity, namespace) (" + selector + ")", "eval_time": "25m",
			"exp_samples": samples})
	}
	s.write(dir+"/alerts.yml", rules)
	s.writeJSON(dir+"/test.yml", object{"rule_files": []string{"alerts.yml"}, "evaluation_interval": "30s",
		"tests": []object{{"interval": "30s", "input_series": input, "promql_expr_test": checks}}})
	if out, err := exec.Command(tool(t, "prometheus", "promtool"), "test", "rules", dir+"/test.yml").CombinedOutput(); err != nil {
		t.Errorf("%v\n%s", err, out)
	}
}

// rollingRestart returns the series of eight nodes, each of which is down for two minutes as soon as the previous one is back.
func rollingRestart(newAddresses bool) (all []object) {
	for _, name := range []string{"broker_down", "controller_down", "under_replicated"} {
		all = append(all, pod("prod", 99, finding(name), "0x3 1x31 0x20"))
	}
	for i := range 8 {
		stop := 4 + 4*i
		if newAddresses {
			all = append(all, pod("prod", i, "up", fmt.Sprintf("1x%d 0 stale", stop-1)), pod("prod", 10+i, "up", fmt.Sprintf("_x%d 1x50", stop+4)))
		} else {
			all = append(all, pod("prod", i, "up", fmt.Sprintf("1x%d 0x3 1x50", stop-1)))
		}
	}
	return all
}

func TestRulesOnSyntheticSeries(t *testing.T) {
	const salvaged, started = "brolga_replica_salvagedlogs_total", "process_start_time_seconds"
	prod := func(address int, selector, values string) object { return pod("prod", address, selector, values) }
	up := prod(0, "up", "1x50")
	standby := []object{pod("standby", 20, "up", "1x50"), pod("standby", 20, finding("no_quorum"), "0x50")}
	neighbor := relabel(standby, `"standby",service="brolga`, `"prod",service="other-brolga`)
	labeled := relabel(standby, `"standby"`, `"prod",cluster="other"`)
	noQuorum := []object{up, prod(0, finding("no_quorum"), "0 0 1x48")}
	for name, c := range map[string]struct {
		input    []object
		alerts   string
		resolves bool
	}{
		"no quorum beside a cluster in another namespace": {input: slices.Concat(noQuorum, standby), alerts: "KafkaNoQuorum critical"},
		"no quorum beside a release in the namespace":     {input: slices.Concat(noQuorum, neighbor), alerts: "KafkaNoQuorum critical"},
		"no quorum beside a cluster with another label":   {input: slices.Concat(noQuorum, labeled), alerts: "KafkaNoQuorum critical"},
		"all nodes down beside a healthy cluster": {
			input:  append([]object{prod(0, "up", "1 1 0x48")}, standby...),
			alerts: "KafkaClusterUnreachable critical KafkaNodeUnreachable critical",
		},
		"all pods gone": {input: []object{prod(0, "up", "1x4 stale")}, alerts: "KafkaClusterMissing critical"},
		"all pods gone beside a healthy cluster": {
			input: append([]object{prod(0, "up", "1x4 stale")}, standby...), alerts: "KafkaClusterMissing critical",
		},
		"the only pod is replaced": {input: []object{prod(0, "up", "1x4 0 stale"), prod(1, "up", "_x8 1x50")}},
		"a restart that one scrape sees": {input: []object{
			up, prod(1, "up", "1 1 0 1x50"), prod(0, finding("broker_down"), "0 0 1 0x50"), prod(0, finding("no_quorum"), "0 0 1 0x50"),
			prod(0, finding("offline_partitions"), "0 0 1 0x50"), prod(0, finding("under_min_isr"), "0 0 1 0x50"),
		}},
		"a rolling restart of servers": {input: rollingRestart(false)},
		"a rolling restart of pods":    {input: rollingRestart(true)},
		"a broker stays down": {
			input:  []object{up, prod(1, "up", "1x4 0x50"), prod(0, finding("broker_down"), "0x4 1x50")},
			alerts: "KafkaBrokerDown critical KafkaNodeUnreachable critical",
		},
		"a broker is down while another cluster restarts": {
			input:    append(relabel(rollingRestart(true), "prod", "standby"), up, prod(0, finding("broker_down"), "0x4 1x20 0x30")),
			alerts:   "KafkaBrokerDown critical",
			resolves: true,
		},
		"a broker stays down while another restarts": {
			input: []object{up, prod(1, "up", "1x43 0 1x10"), prod(0, finding("broker_down"), "0x4 1x50"),
				prod(0, finding("controller_down"), "0x4 1x50"), prod(0, finding("under_replicated"), "0x4 1x50")},
			alerts: "KafkaBrokerDown critical KafkaControllerDown warning KafkaPartitionsUnderReplicated warning",
		},
		"three rolling restarts rotate a password": {input: []object{
			prod(0, "up", "1 "+strings.Repeat("0x3 1x11 ", 3)+"1 1"), prod(1, "up", "1x4 "+strings.Repeat("0x3 1x11 ", 3)),
			prod(2, "up", "1x8 "+strings.Repeat("0x3 1x11 ", 3)), prod(3, "up", "1x12 "+strings.Repeat("0x3 1x11 ", 3)),
			prod(99, finding("broker_down"), "0 1x47 0 0"),
		}},
		"two of three nodes are down": { // without a quorum, the last node omits broker_down
			input: []object{up, prod(1, "up", "1x4 0x50"), prod(2, "up", "1x4 0x50"), prod(0, finding("no_quorum"), "0x4 1x50"),
				prod(0, finding("controller_down"), "0x50"), prod(0, finding("broker_down"), "0x4 stale")},
			alerts: "KafkaNoQuorum critical KafkaNodeUnreachable critical",
		},
		"a broker keeps crashing": {
			input:  []object{up, prod(1, "up", strings.Repeat("1 0 0 ", 20)), prod(0, finding("broker_down"), "1x50")},
			alerts: "KafkaBrokerDown critical",
		},
		"a decommissioned node is still a target": {
			input:  []object{up, prod(1, "up", "1x4 0x50"), prod(0, finding("broker_down"), "0x50")},
			alerts: "KafkaNodeUnreachable warning",
		},
		"a clock is ahead": {
			input:  []object{up, prod(0, "brolga_server_time_seconds", "1200+30x50"), prod(0, "scrape_duration_seconds", "0.1x50")},
			alerts: "BrolgaClockSkew warning",
		},
		"a slow scrape is not a wrong clock": {
			input: []object{up, prod(0, "brolga_server_time_seconds", "8+30x50"), prod(0, "scrape_duration_seconds", "9x50")},
		},
		"a long reassignment": {input: []object{
			up, prod(0, finding("under_replicated"), "5x50"), prod(0, "kafka_server_replicamanager_underreplicatedpartitions", "0x50"),
		}},
		"a replaced pod finds damage": {
			input: []object{up, prod(0, salvaged, "0x4 stale"), prod(1, salvaged, "_x6 1x50")}, alerts: "BrolgaLogDamaged warning", resolves: true,
		},
		"the next process finds as much damage": {
			input: []object{up, prod(0, salvaged, "1x50"), prod(0, started, "0x44 1350x5")}, alerts: "BrolgaLogDamaged warning",
		},
		"a failed scrape does not repeat old damage": {
			input: []object{up, prod(0, salvaged, "1x28 stale _ _ 1x20")}, alerts: "BrolgaLogDamaged warning", resolves: true,
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			atEnd := c.alerts
			if c.resolves {
				atEnd = ""
			}
			checkRules(t, readRules(t), c.input, c.alerts, atEnd)
		})
	}
}
