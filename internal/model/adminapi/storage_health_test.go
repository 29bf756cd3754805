package adminapi

import (
	"strings"
	"testing"
	"time"

	"github.com/brolga-io/brolga/internal/model/health"
)

func TestHealthOfBackups(t *testing.T) {
	const hour = 3_600_000
	now := time.UnixMilli(100 * hour)
	old := Backup{Name: "old", TimeMs: 90 * hour, Complete: true}
	failed, succeeded := BackupJob{Done: true, Error: "timeout"}, BackupJob{Done: true}
	for name, c := range map[string]struct {
		backups BackupStatus
		restore RestoreStatus
		want    string // the start of the summary
	}{
		"unused":       {backups: BackupStatus{Coordinator: -1, Unavailable: "No store."}, want: "Healthy"},
		"no store":     {backups: BackupStatus{IntervalMs: hour, Coordinator: -1, Unavailable: "No store."}, want: "The cluster has no good"},
		"starting":     {backups: BackupStatus{IntervalMs: hour, Coordinator: -1, URL: "u", Unavailable: "No store."}, want: "Healthy"},
		"all fenced":   {backups: BackupStatus{IntervalMs: hour, Coordinator: -1, URL: "u", Backups: []Backup{old}}, want: "The last good"},
		"first backup": {backups: BackupStatus{IntervalMs: hour, ScheduledSinceMs: 99 * hour, Jobs: []BackupJob{{Error: "x"}}}, want: "Healthy"},
		"failed":       {backups: BackupStatus{IntervalMs: hour, Jobs: []BackupJob{succeeded, failed, {}}}, want: "The cluster has no good"},
		"recovered":    {backups: BackupStatus{IntervalMs: hour, Jobs: []BackupJob{failed, succeeded}}, want: "Healthy"},
		"copying": {
			backups: BackupStatus{IntervalMs: hour, Unavailable: "Copying."}, restore: RestoreStatus{SourceURL: "u"}, want: "Healthy",
		},
		"only bad ones since": {
			backups: BackupStatus{IntervalMs: hour, ScheduledSinceMs: hour,
				Backups: []Backup{old, {TimeMs: 99 * hour, Complete: true, Damaged: true}, {TimeMs: 100 * hour}}},
			want: "The last good backup is 10 hours old; 1 backup is damaged.",
		},
	} {
		// A damaged backup is not a loss of tiered data.
		o := (&StorageStatus{Collection: &Collection{Damaged: []string{"backup b", "hold h"}}}).Observe(1, now)
		o.Backups, o.Restore = c.backups.Observe(&c.restore, now), c.restore.Observe()
		r := health.Evaluate(health.Observations{Now: now, ObjectStores: health.Current([]health.ObjectStore{o}, now)})
		if !strings.HasPrefix(r.Summary, c.want) {
			t.Errorf("%s: %s", name, r.Summary)
		}
	}
}
