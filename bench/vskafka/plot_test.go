package vskafka

import (
	"encoding/xml"
	"errors"
	"io"
	"math"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestPlots(t *testing.T) {
	rows := func(b, k, f float64, rows ...benchmarkRow) outcome {
		o := outcome{benchmark: benchmark{rows: rows}}
		h := repetition{steady: true}
		for range rows {
			h.brolga, h.kafka, h.baseline = append(h.brolga, b), append(h.kafka, k), append(h.baseline, f)
		}
		o.repetitions = []repetition{h}
		return o
	}
	nan := math.NaN()
	table := comparison{outcomes: []outcome{
		rows(1, 8, 0.5, benchmarkRow{name: "produce-small", desc: "many & small <records>", unit: "s", minSpeedup: 3}),
		rows(2, nan, 1, benchmarkRow{name: "produce-large"}),
		rows(nan, 5, 1, benchmarkRow{name: "fetch-tail"}), // no value for brolga
		rows(3, nan, nan, benchmarkRow{name: "fetch-catch-up"}),
		rows(1, 0.5, nan, benchmarkRow{name: "latency-p50"}, benchmarkRow{name: "latency-p99"}),
		rows(1, 7, 1, benchmarkRow{name: "produce-replicated", minSpeedup: 2.5}),
	}}
	report := filepath.Join(t.TempDir(), "table.md")
	table.report = report
	if err := table.write(); err != nil {
		t.Fatal(err)
	}
	text, err := os.ReadFile(report)
	if err != nil {
		t.Fatal(err)
	}
	for family, bars := range map[string]int{"produce": 3 + 8, "latency": 3 + 4} { // three rectangles belong to the legend
		name := "table/" + family + ".svg"
		if !strings.Contains(string(text), "("+name+")") {
			t.Errorf("the report does not show %s", name)
		}
		drawing, err := os.ReadFile(filepath.Join(filepath.Dir(report), name))
		if err != nil {
			t.Fatal(err)
		}
		if got := strings.Count(string(drawing), "<rect"); got != bars {
			t.Errorf("%s has %d bars, want %d", name, got, bars)
		}
		if strings.Contains(string(drawing), "NaN") || strings.Contains(string(drawing), "width=\"-") {
			t.Errorf("%s contains an invalid length: %s", name, drawing)
		}
		for d := xml.NewDecoder(strings.NewReader(string(drawing))); ; {
			if _, err := d.Token(); errors.Is(err, io.EOF) {
				break
			} else if err != nil {
				t.Fatalf("%s: %v", name, err)
			}
		}
	}
	if strings.Contains(string(text), "table/fetch.svg") {
		t.Error("got a plot for a family with nothing to compare")
	}
}
