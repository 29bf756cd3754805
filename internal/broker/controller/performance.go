package controller

import (
	"fmt"
	"log/slog"
	"reflect"
	"strings"
	"sync"
	"time"

	"github.com/brolga-io/brolga/internal/broker/shard"
	"github.com/brolga-io/brolga/internal/model/config"
	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// performance logs slow decisions, measured until they are committed, like Kafka's
// EventPerformanceMonitor.
type performance struct {
	log *slog.Logger
	// A decision that takes longer than logThreshold is logged immediately
	// (controller.performance.always.log.threshold.ms). period is the interval between summaries
	// (controller.performance.sample.period.ms); it is 0, which disables them, unless configured.
	logThreshold, period time.Duration

	mu          sync.Mutex
	periodStart time.Duration // start of the current period
	events      int
	total       time.Duration
	slowest     time.Duration
	name        string // name of the slowest event
}

func newPerformance(static *config.Static, log *slog.Logger) *performance {
	p := &performance{log: log, logThreshold: time.Duration(static.Long("controller.performance.always.log.threshold.ms")) * time.Millisecond}
	if key := "controller.performance.sample.period.ms"; static.IsSet(key) {
		p.period = time.Duration(static.Long(key)) * time.Millisecond
	}
	return p
}

// observe records a decision with the given start and end times.
func (p *performance) observe(name string, began, ended time.Duration) {
	took := ended - began
	if took > p.logThreshold {
		p.log.Error(fmt.Sprintf("Exceptionally slow controller event %s took %d ms.", name, took.Milliseconds()))
	}

	if p.period == 0 {
		return
	}

	p.mu.Lock()
	defer p.mu.Unlock()

	// There is no timer: the first decision after the end of a period logs its summary.
	if over := ended - p.periodStart; over >= p.period {
		if p.events > 0 {
			p.log.Info(fmt.Sprintf("In the last %d ms period, %d controller events were completed, which took an average of %.2f ms each. "+
				"The slowest event was %s, which took %.2f ms.",
				over.Milliseconds(), p.events, ms(p.total)/float64(p.events), p.name, ms(p.slowest)))
		}
		p.periodStart = ended
		p.events = 0
		p.total = 0
		p.slowest = 0
	}

	p.events++
	p.total += took
	if took >= p.slowest {
		p.slowest, p.name = took, name
	}
}

func ms(d time.Duration) float64 { return d.Seconds() * 1000 }

// eventOf derives the name of a decision from the type of its response.
func eventOf[T any]() string {
	name := strings.TrimSuffix(strings.TrimPrefix(reflect.TypeFor[T]().String(), "*wire."), "Response")
	if name == "struct {}" {
		return "AlterPartition" // its response is built partition by partition
	}
	return name
}

// noOpTimer is the key of the timer for no-op records.
type noOpTimer struct{}

// scheduleNoOp periodically writes a NoOpRecord, so that readers can see the metadata log advancing (KIP-835). brolga's
// nodes do not depend on these records, so they are only written if the interval is configured.
func (m *machine) scheduleNoOp() {
	intervalMs := m.Static.Applied("metadata.max.idle.interval.ms")
	if intervalMs == 0 {
		return
	}

	m.shard.Schedule(noOpTimer{}, intervalMs, func(int64) shard.Result {
		m.scheduleNoOp()

		d, err := m.decision()
		if err != nil {
			return shard.Result{}
		}
		d.add(&wire.NoOpRecord{})
		return shard.Result{Records: d.encode(d.image.Feature(metadata.MetadataVersion))}
	})
}
