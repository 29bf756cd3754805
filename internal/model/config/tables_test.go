package config

import (
	"math"
	"strings"
	"testing"
	"time"
)

func TestTableSettingsAreValidated(t *testing.T) {
	const catalog = "tables.url=s3://lake tables.catalog.url=https://catalog/api "
	for _, c := range [][2]string{
		{"tables.url=./tables", "Invalid value for configuration tables.url"},
		{"tables.url=s3://lake/a storage.url=s3://lake/ab", ""},
		{"tables.url=s3://lake/a storage.url=s3://other/a", ""},
		{"tables.url=s3://lake/a storage.url=s3://lake", "overlap storage.url"},
		{"tables.url=s3://lake/a/ storage.url=s3://lake/a/b", "overlap storage.url"},
		{"tables.url=file:///a/c/../b storage.url=file:///a/b", "overlap storage.url"},
		{"tables.url=file:///data/tables log.dirs=/other,/data", "overlap the log directory /data"},
		{"tables.url=file:///data metadata.log.dir=/data/meta", "overlap the log directory /data/meta"},
		{"tables.url=file:///", "overlap the log directory"},
		{"tables.url=file:///data-tables log.dirs=/data", ""},
		{"tables.url=s3://lake/data log.dirs=/data", ""},
		{"tables.catalog.token=t", "requires tables.catalog.url"},
		{"tables.catalog.url=http://user:secret@catalog", "without credentials"},
		{catalog + "tables.catalog.client.id=a", "requires tables.catalog.client.secret"},
		{catalog + "tables.catalog.client.id=a tables.catalog.client.secret=b", ""},
		{catalog + "tables.catalog.client.id=a tables.catalog.client.secret=b tables.catalog.token=t", "not both"},
	} {
		_, err := Load(Standalone(), strings.Fields(c[0]))
		if (err == nil) != (c[1] == "") || (err != nil && !strings.Contains(err.Error(), c[1])) {
			t.Errorf("%s: got %v, want %q", c[0], err, c[1])
		}
	}
}

func TestTableRetentionNeverOverflows(t *testing.T) {
	for ms, want := range map[int64]time.Duration{-1: 0, 0: time.Millisecond, 1000: time.Second, math.MaxInt64: 0} {
		if got := TableRetention(ms); got != want {
			t.Errorf("%d: got %v, want %v", ms, got, want)
		}
	}
}

func TestMirrorsDoNotCopyTableConfigs(t *testing.T) {
	if copied := MirroredValues(map[string]string{"table.enable": "true", "table.retention.ms": "1"}); len(copied) > 0 {
		t.Error(copied)
	}
}
