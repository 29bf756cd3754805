package harness

import (
	"io"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"testing"
)

// Metrics maps series, with their labels as in Prometheus's text format, to values.
type Metrics map[string]float64

// Scrape reads the metrics of the node whose metrics.listener is url.
func Scrape(t testing.TB, url string) Metrics {
	t.Helper()
	req, err := http.NewRequestWithContext(t.Context(), http.MethodGet, url+"/metrics", nil)
	if err != nil {
		t.Fatal(err)
	}
	resp, err := http.DefaultClient.Do(req)
	if err != nil {
		t.Fatal(err)
	}
	defer resp.Body.Close()
	text, err := io.ReadAll(resp.Body)
	if err != nil || resp.StatusCode != http.StatusOK {
		t.Fatalf("failed to scrape %s: %s, %v", url, resp.Status, err)
	}
	m := Metrics{}
	for line := range strings.Lines(string(text)) {
		if i := strings.LastIndexByte(line, ' '); i > 0 && line[0] != '#' {
			if m[line[:i]], err = strconv.ParseFloat(strings.TrimSpace(line[i:]), 64); err != nil {
				t.Fatal(err)
			}
		}
	}
	return m
}

// Sum adds up the series of a metric whose labels contain all of the given texts.
func (m Metrics) Sum(metric string, texts ...string) (sum float64) {
	for series, value := range m {
		name, labels, _ := strings.Cut(series, "{")
		if name == metric && !slices.ContainsFunc(texts, func(text string) bool { return !strings.Contains(labels, text) }) {
			sum += value
		}
	}
	return sum
}
