//go:build integration

package cli

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"sort"
	"strings"
	"testing"
)

func (r *replay) record(path string, s step, out output) {
	if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
		r.t.Fatal(err)
	}
	text := r.render(s, out)
	if before, err := os.ReadFile(path); err == nil && trimTrace(normalize(string(before))) == text {
		return // unchanged apart from run-specific values
	}
	if err := os.WriteFile(path, []byte(text), 0o644); err != nil {
		r.t.Fatal(err)
	}
}

func (r *replay) compare(t *testing.T, path string, s step, out output) {
	raw, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	got, want := r.render(s, out), trimTrace(normalize(string(raw)))
	if r.served != nil {
		want = withoutUnsupportedAPIs(want, s.flags)
	}
	if s.has("terse") {
		got, want = untilFirstErrorLine(got), untilFirstErrorLine(want)
	}
	if s.has("warns") {
		got, _, _ = strings.Cut(got, "WARN: Without --dry-run")
	}
	if s.has("unordered") {
		got, want = sortedLines(got), sortedLines(want)
	}
	if got == want {
		return
	}
	t.Errorf("%s differs:\n%s", path, lineDiff(want, got))
	if *showDiffers {
		t.Logf("printed:\n%s", got)
	}
}

// withoutUnsupportedAPIs applies the flags unsupported: and unlisted: to a recorded list of API versions.
func withoutUnsupportedAPIs(recorded string, flags []string) string {
	for _, flag := range flags {
		kind, apis, _ := strings.Cut(flag, ":")
		if with, ok := map[string]string{"unsupported": "${1}UNSUPPORTED${2}", "unlisted": ""}[kind]; ok {
			line := regexp.MustCompile(`(\t(?:` + strings.ReplaceAll(apis, ",", "|") + `)\(\d+\): ).*\](,?\n)`)
			recorded = line.ReplaceAllString(recorded, with)
		}
	}
	return recorded
}

// render formats a result as in the golden file: command, exit code and both streams.
func (r *replay) render(s step, out output) string {
	var b strings.Builder
	fmt.Fprintf(&b, "$ %s\n", quoteCommand(s.args))
	if s.stdin != "" {
		fmt.Fprintf(&b, "stdin %q\n", s.stdin)
	}
	fmt.Fprintf(&b, "exit %d\n--- stdout\n%s--- stderr\n%s", out.exit,
		r.anonymize(out.stdout), trimTrace(r.anonymize(out.stderr)))
	return b.String()
}

func quoteCommand(args []string) string {
	words := make([]string, len(args))
	for i, a := range args {
		if a == "" || strings.ContainsAny(a, " |;[]()<>&*'") {
			a = `"` + a + `"`
		}
		words[i] = a
	}
	return strings.Join(words, " ")
}

const (
	perfTime = `\d{4}-\d\d-\d\d \d\d:\d\d:\d\d:\d{3}|year \d{4}`
	perfRate = `(?:-?[\d.]+|-?Infinity|NaN)`
)

var normalizers = []struct {
	pattern *regexp.Regexp
	with    string
}{
	{regexp.MustCompile(`\[\d{4}-\d\d-\d\d \d\d:\d\d:\d\d,\d{3}\]`), "[<time>]"},
	// brolga follows Kafka's error about a range with the setting that widens it.
	{regexp.MustCompile(` To widen the range, .*`), ""},
	// The IDs, HMACs and dates of delegation tokens, and the names that kafka-client-metrics generates.
	{regexp.MustCompile(`(?m)^[\w-]{22} [A-Za-z0-9+/]{86}== `), "<id> <hmac> "},
	{regexp.MustCompile(`hmac :[A-Za-z0-9+/]{86}==`), "hmac :<hmac>"},
	{regexp.MustCompile(`(tokenId : |client metrics config for )[\w-]{22}`), "$1<id>"},
	{regexp.MustCompile(`\d{4}-\d\d-\d\dT\d\d:\d\d([ <\n])`), "<date>$1"},
	{regexp.MustCompile(`TopicId: [A-Za-z0-9_-]{22}`), "TopicId: <id>"},
	{regexp.MustCompile(`(console-consumer|till-1|consumer-Pizza-1)-[0-9a-f]{8}-[0-9a-f]{4}-[0-9a-f]{4}-[0-9a-f]{4}-[0-9a-f]{12}`),
		"$1-xxxxxxxx-xxxx-xxxx-xxxx-xxxxxxxxxxxx"},
	{regexp.MustCompile(`console-consumer-\d{1,5}\b`), "console-consumer-<n>"},
	{regexp.MustCompile(`(?m)^(console-consumer-<n>) +(\w+) *$`), "$1 $2"},
	{regexp.MustCompile(`([\d.]+|Infinity) records/sec \(([\d.]+|Infinity) MB/sec\), [\d.]+ ms avg latency, [\d.]+ ` +
		`ms max latency(, \d+ ms 50th, \d+ ms 95th, \d+ ms 99th, \d+ ms 99.9th)?\.`),
		"<n> records/sec (<n> MB/sec), <n> ms avg latency, <n> ms max latency$3."},
	{regexp.MustCompile(`, \d+ ms 50th, \d+ ms 95th, \d+ ms 99th, \d+ ms 99.9th`), ", <n> ms 50th, <n> ms 95th, <n> ms 99th, <n> ms 99.9th"},
	// In the results of kafka-consumer-perf-test, totals are kept while times and rates are
	// removed.
	{regexp.MustCompile(`(?m)^(` + perfTime + `), (` + perfTime + `|0), ([\d.]+), [\d.]+, (\d+), [\d.]+, -?\d+, -?\d+, ` +
		perfRate + `, ` + perfRate + `$`),
		"$1, $2, $3, <rate>, $4, <rate>, <ms>, <ms>, <rate>, <rate>"},
	{regexp.MustCompile(perfTime), "<time>"},
	{regexp.MustCompile(`perf-consumer-\d+\) *`), "perf-consumer-<n>)"},
	{regexp.MustCompile(`(?m)<time>, <time>, ([\d.]+), ` + perfRate + `, ` + perfRate + `, (\d+), \d+$`),
		"<time>, <time>, $1, <rate>, <rate>, $2, <ms>"},
	{regexp.MustCompile(`(?m)^(\d+)\t[\d.E-]+$`), "$1\t<ms>"},
	{regexp.MustCompile(`Avg latency: [\d.]+ ms`), "Avg latency: <ms> ms"},
	{regexp.MustCompile(`Percentiles: 50th = \d+, 99th = \d+, 99.9th = \d+`), "Percentiles: 50th = <ms>, 99th = <ms>, 99.9th = <ms>"},
	{regexp.MustCompile(`"avg_throughput":(?:[\d.E-]+|"NaN"|"Infinity")`), `"avg_throughput":<n>`},
	// argparse4j wraps long paths at a position that depends on the test directory.
	{regexp.MustCompile(`/missing\.\nproperties`), "/missing.properties"},
	// kafka-features and kafka-metadata-quorum print metadata log offsets, and feature levels that the recorded tool
	// does not support yet.
	{regexp.MustCompile(`\bEpoch: \d+`), "Epoch: <n>"},
	{regexp.MustCompile(`(?:UNKNOWN 33|4\.4-IV2) +`), "<latest> "},
	{regexp.MustCompile(`(Supported metadata\.version are: .*4\.3-IV0)(?:, 4\.\d-IV\d)+`), "$1<newer>"},
	{regexp.MustCompile(`(default +is +)4\.\d-IV\d`), "$1<latest>"},
	// kafka-transactions prints the start time and duration of a transaction.
	{regexp.MustCompile(`\t\d{13} +\t\d+ +\t`), "\t<ms>\t<ms>\t"},
	{regexp.MustCompile(`\t\d{13} *\t`), "\t<ms>\t"},
	{regexp.MustCompile(`(?m)^(ClusterId|LeaderId|LeaderEpoch|HighWatermark): +\S+`), "$1: <any>"},
	{regexp.MustCompile(`(?m)^(\d+) *\t(\S{22}) *\t\d+ *\t(\d+) *\t[^\t]+\t[^\t]+\t(Leader|Follower|Observer) *\t$`),
		"<node>\t<id>\t<n>\t<n>\t<ms>\t<ms>\t$4"},
	// In brolga, every voter has a directory ID. In Kafka, that requires kraft.version 1.
	{regexp.MustCompile(`"directoryId": "\S{22}", `), ""},
	{regexp.MustCompile(`"/[^",]*/data"`), `"<dir>"`},
	{regexp.MustCompile(`127\.0\.0\.1 \d{4,5} +`), "127.0.0.1 <port> "},
	{regexp.MustCompile(`CONTROLLER://127\.0\.0\.1:\d+`), "CONTROLLER://<address>"},
	{regexp.MustCompile(`(?m)(MaxFollowerLag|MaxFollowerLagTimeMs): +-?\d+`), "$1: <n>"},
	{regexp.MustCompile(`(?m)^\d{4}-\d\d-\d\d \d\d:\d\d:\d\d,\d{3}: `), "<time>: "},
	{regexp.MustCompile(`"logDir":"[^"]*"`), `"logDir":"<dir>"`},
	{regexp.MustCompile(`CreateTime:\d{13}`), "CreateTime:<ms>"},
	{regexp.MustCompile(`imestamp":\d{13}`), `imestamp":<ms>`},
	{regexp.MustCompile(`deadlineMs=\d+, tries=\d+, nextAllowedTryMs=-?\d+\) timed out at \d+ after \d+ attempt`),
		"deadlineMs=<ms>, tries=<n>, nextAllowedTryMs=<ms>) timed out at <ms> after <n> attempt"},
	{regexp.MustCompile(`(?m)^\d\.\d\.\d$`), "<version>"},
	{regexp.MustCompile(`correlation id \d+`), "correlation id <n>"},
	// With the consumer protocol, members generate their own IDs, and the Go library's are longer than Java's.
	{regexp.MustCompile(`[A-Za-z0-9_-]{22}(?:==)? +/127\.0\.0\.1`), "<member> /127.0.0.1"},
	{regexp.MustCompile(`CONSUMER-ID +HOST`), "CONSUMER-ID HOST"},
	{regexp.MustCompile(`(?m)^\s+at [\w.$/]+.*\n`), ""},
	{regexp.MustCompile(`(?m)^\s+\.\.\. \d+ more\n`), ""},
	{regexp.MustCompile(`(?m)^Caused by: .*\n`), ""},
	// Printed by Kafka's CSV parser when its first guess at the format is wrong.
	{regexp.MustCompile(`(?m)^com\.fasterxml\.jackson.*\n at .*\n`), ""},
	{regexp.MustCompile(`directory id [A-Za-z0-9_-]{22}`), "directory id <id>"},
	{regexp.MustCompile(`directory\.id=[A-Za-z0-9_-]{22}`), "directory.id=<id>"},
	{regexp.MustCompile(`Exception in thread "main" [\w.$]+: `), ""},
	{regexp.MustCompile(`(?m)^Exception in thread "main" ([\w.$]+)$`), "$1"},
	{regexp.MustCompile(`(?m)^Bootstrap metadata: .*\n`), ""},
	{regexp.MustCompile(`(?m)^[A-Za-z0-9_-]{22}$`), "<uuid>"},
	{regexp.MustCompile(`Cluster ID: [A-Za-z0-9_-]{22}`), "Cluster ID: <uuid>"},
	// These columns are printed only if one of them is non-empty.
	{regexp.MustCompile(`(?m)\tElr: \tLastKnownElr: $`), ""},
	// Warnings that the Java consumers log about their own state.
	{
		regexp.MustCompile(`(?m)^.*(Heartbeat to leave group cannot be sent|Consumer triggered an unsubscribe ` +
			`event|Close timeout of \d+ ms expired).*\n`), "",
	},
	{regexp.MustCompile(`(?m)^.*Not updating high watermark for partition .*\n`), ""},
	// kafka-acls puts an extra space before its first rule, and the order of the rules is random.
	{regexp.MustCompile(`(?m)^ \t\(principal=`), "\t(principal="},
	// Every cluster of brolga stores this key, which Kafka does not have.
	{regexp.MustCompile(`(?m)^  log\.durability=.*\n`), ""},
	// A notice that promotes the new protocol and is not part of the result.
	{regexp.MustCompile(`(?m)^The consumer rebalance protocol \(KIP-848\) is production-ready!.*\n`), ""},
}

// anonymize replaces run-specific values with placeholders.
func (r *replay) anonymize(s string) string {
	if host, port, ok := strings.Cut(r.Controller, ":"); ok {
		s = strings.ReplaceAll(s, r.Controller, "{{controller}}")
		s = strings.ReplaceAll(s, host+" "+port, "{{controller}}")
	}
	if r.Bootstrap != "" {
		host, port, _ := strings.Cut(r.Bootstrap, ":")
		s = strings.ReplaceAll(s, r.Bootstrap, "{{bootstrap}}")
		s = strings.ReplaceAll(s, host+" "+port, "{{bootstrap}}")
		s = strings.ReplaceAll(s, ":"+port, ":{{port}}")
	}
	s = strings.ReplaceAll(s, r.variables["sasl"], "{{sasl}}")
	s = strings.ReplaceAll(s, r.dir, "{{dir}}")
	s = strings.ReplaceAll(s, ":"+r.deadPort, ":{{deadport}}")
	if s != "" && !strings.HasSuffix(s, "\n") {
		s += "<no newline>\n"
	}
	return normalize(s)
}

// normalize removes insignificant differences. It is also applied to the recordings, so that a new rule does not
// require recording them again.
func normalize(s string) string {
	s = alignGroupStates(s)
	for _, n := range normalizers {
		s = n.pattern.ReplaceAllString(s, n.with)
	}
	return collapseRepeats(hashOrder.ReplaceAllStringFunc(s, sortList))
}

// alignGroupStates pads a list of groups as if its longest random name had five digits. In one run of a hundred, none has.
func alignGroupStates(s string) string {
	digits := 0
	for _, m := range regexp.MustCompile(`(?m)^console-consumer-(\d{1,5}) +\w+ *$`).FindAllStringSubmatch(s, -1) {
		digits = max(digits, len(m[1]))
	}
	if digits == 0 {
		return s
	}
	return regexp.MustCompile(`(?m)^(\S+)( +\w+ +)$`).ReplaceAllString(s, "${1}"+strings.Repeat(" ", 5-digits)+"${2}")
}

// trimTrace removes the empty line at the end of a Java stack trace.
func trimTrace(s string) string {
	if rest, ok := strings.CutSuffix(s, "\n\n"); ok {
		return rest + "\n"
	}
	return s
}

// hashOrder matches the lists that Kafka's tools print in random order.
var hashOrder = regexp.MustCompile(`(?m)(Valid (states|types) are: |requires one of the following scenarios: \[|takes (one of these|the ` +
	`following) options: |Detected group ids: )(.*)$|(Option combination \"\[|only supports operations \[)(.*?)(\](?:\" can't be used.*)?)$`)

func sortList(line string) string {
	m := hashOrder.FindStringSubmatch(line)
	if m[5] != "" {
		words := strings.Split(m[6], ", ")
		sort.Strings(words)
		return m[5] + strings.Join(words, ", ") + m[7]
	}
	list := strings.TrimSuffix(m[4], "]]")
	if list != m[4] {
		list += "]"
	}
	words := strings.Split(list, ", ")
	sort.Strings(words)
	return m[1] + strings.Join(words, ", ")
}

// collapseRepeats removes repeated log lines, because the number of retries depends on timing.
func collapseRepeats(s string) string {
	seen := map[string]bool{}
	var b strings.Builder
	for _, l := range strings.SplitAfter(s, "\n") {
		if strings.HasPrefix(l, "[<time>]") {
			if seen[l] {
				continue
			}
			seen[l] = true
		}
		b.WriteString(l)
	}
	return b.String()
}

// untilFirstErrorLine removes everything after the first line on stderr.
func untilFirstErrorLine(s string) string {
	out, errs, _ := strings.Cut(s, "--- stderr\n")
	first, _, _ := strings.Cut(errs, "\n")
	return out + "--- stderr\n" + first
}

func sortedLines(s string) string {
	lines := strings.Split(s, "\n")
	sort.Strings(lines)
	return strings.Join(lines, "\n")
}

// lineDiff returns the lines that appear in only one of the two texts, in order.
func lineDiff(want, got string) string {
	w, g := strings.Split(want, "\n"), strings.Split(got, "\n")
	var b strings.Builder
	for i, j := 0, 0; i < len(w) || j < len(g); {
		switch {
		case i < len(w) && j < len(g) && w[i] == g[j]:
			i, j = i+1, j+1
		case i < len(w) && (j >= len(g) || !contains(g[j:], w[i])):
			fmt.Fprintf(&b, "-%q\n", w[i])
			i++
		default:
			fmt.Fprintf(&b, "+%q\n", g[j])
			j++
		}
	}
	return b.String()
}

func contains(lines []string, line string) bool {
	for _, l := range lines {
		if l == line {
			return true
		}
	}
	return false
}
