//go:build integration

package backup

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brolga-io/brolga/internal/model/adminapi"
	"github.com/brolga-io/brolga/test/framework/fleet"
	"github.com/brolga-io/brolga/test/framework/s3"
)

// The benchmarks measure backup and restore against their performance targets. `make bench NAME=backup` runs them.

// BenchmarkRequests takes 100 backups of 10 changing and 100 idle partitions, which makes small segments merge three times.
func BenchmarkRequests(b *testing.B) {
	const backups, changing, records, size = 100, 10, 100, 10_000
	store := fleet.StartS3(b)
	for i := 0; b.Loop(); i++ {
		p := startProxy(b, store, false)
		c := start(b, 1, append(store.Properties(), p.endpoint, fmt.Sprint("storage.url=", s3.URL, i))...)
		c.create("changing", changing)
		c.create("idle", 100)
		c.produce("idle", 100, 10)
		c.run("backup create")
		c.run("backup create")
		before, _, _ := p.counts()
		c.run("backup create")
		writes, sent, _ := p.counts()
		fixed := writes - before
		for range backups {
			c.produce("changing", records, size)
			c.run("backup create")
		}
		allWrites, allSent, _ := p.counts()
		b.ReportMetric(float64(fixed), "writes/idle-backup")
		b.ReportMetric(float64(allWrites-writes-backups*fixed)/(backups*changing), "PUTs/changed-partition")
		b.ReportMetric(float64(allSent-sent)/(backups*records*size), "uploaded/produced")
	}
}

// BenchmarkPause reports the median and the longest pause of the high watermarks on one broker, relative to the limit of 100 ms.
// A thousand of the partitions have records.
func BenchmarkPause(b *testing.B) {
	for _, partitions := range []int{10_000, 100_000} {
		b.Run(fmt.Sprint(partitions), func(b *testing.B) {
			c := start(b, 1, "storage.url=file://"+b.TempDir())
			for i := range partitions / 1000 {
				c.create(fmt.Sprint("t", i), 1000)
			}
			c.produce("t0", 1000, 10)
			broker := c.Client(b, adminapi.ClientOptions()...).SeedBrokers()[0]
			for b.Loop() {
				var pauses []float64
				for range 7 {
					c.run("backup create")
					s, err := adminapi.Call[adminapi.BackupStatus](b.Context(), broker, adminapi.BackupStatusOperation, nil)
					if err != nil {
						b.Fatal(err)
					}
					pauses = append(pauses, float64(s.Jobs[len(s.Jobs)-1].PauseMicros)/100_000)
				}
				slices.Sort(pauses)
				b.ReportMetric(pauses[len(pauses)/2], "median/limit")
				b.ReportMetric(pauses[len(pauses)-1], "max/limit")
			}
		})
	}
}

// BenchmarkFirstRead compares the time from starting `brolga restore cluster` to reading the oldest record, for backups of 10 MiB
// and 1,000 MiB.
func BenchmarkFirstRead(b *testing.B) {
	store := fleet.StartS3(b)
	for i := 0; b.Loop(); i++ {
		var medians []float64
		for _, mib := range []int{10, 1000} {
			url := fmt.Sprint(s3.URL, i, "-", mib)
			c := start(b, 1, append(store.Properties(), "storage.url="+url)...)
			c.create("t", 1)
			c.produce("t", mib*20, 1<<20/20)
			c.run("backup create")
			c.kill()
			var seconds []float64
			for round := range 7 {
				began := time.Now()
				restored := restore(b, 1, append(store.Properties(), fmt.Sprint("storage.url=", url, "-", round)), "--from", url)
				client := restored.Client(b, kgo.ConsumeTopics("t"))
				poll(b, client, 1)
				seconds = append(seconds, time.Since(began).Seconds())
				client.Close()
				restored.kill()
			}
			slices.Sort(seconds)
			medians = append(medians, seconds[len(seconds)/2])
		}
		b.Logf("median seconds: %.3f", medians)
		b.ReportMetric(medians[1]/medians[0], "large/small")
	}
}
