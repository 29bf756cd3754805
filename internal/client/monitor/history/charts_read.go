package history

import (
	"math"
	"time"

	"github.com/brolga-io/brolga/internal/client/jsontype"
	"github.com/brolga-io/brolga/internal/model/adminapi"
)

// maxSampleAge is the age of the newest point at which a chart ends in a gap.
const maxSampleAge jsontype.Millis = 150 * 1000

// walk calls visit for each point of a period, and for an unknown point wherever collection was interrupted.
func (c *charts) walk(now time.Time, period time.Duration, visit func(*point)) {
	gap := func(at jsontype.Millis) {
		visit(&point{at: at, brokers: BrokerValues{Unknown, Unknown, Unknown, Unknown}})
	}

	from, previous := millis(now.Add(-period)), jsontype.Millis(0)
	for _, list := range [][]point{c.merged, c.recent} {
		for i := range list {
			p := &list[i]
			if p.at < from {
				continue
			}
			if previous > 0 && p.since > previous && p.at > previous+1 {
				gap(previous + 1)
			}
			visit(p)
			previous = p.at
		}
	}

	if previous > 0 && millis(now)-previous > maxSampleAge {
		gap(millis(now))
	}
}

func (v *Viewer) seesSeries(key seriesKey) bool {
	return key.Topic != unnamed && v.Topic(key.Topic) && (key.Group == "" || v.Group(key.Group))
}

// Cluster returns the charts of a cluster for the period before now. They are totals of the topics and groups that the
// viewer may describe. The brokers' byte rates cannot be split by topic, so they require permission for everything.
func (s *Store) Cluster(viewer *Viewer, now time.Time, period time.Duration) ClusterHistory {
	s.mu.Lock()
	defer s.mu.Unlock()

	visible := make([]bool, len(s.charts.series))
	for id, series := range s.charts.series {
		visible[id] = viewer.seesSeries(series.key) && series.key.Group != adminapi.TableGroup
	}

	total := func(rows []row) (rate, value float64) {
		for _, r := range rows {
			if r.id == 0 && !viewer.Everything {
				return Unknown, Unknown // the unnamed rest may include the viewer's topics
			}
			if r.id == 0 || visible[r.id] {
				rate, value = sum(rate, float64(r.rate)), sum(value, float64(r.value))
			}
		}
		return rate, value
	}

	var result ClusterHistory
	s.charts.walk(now, period, func(p *point) {
		records, growth := total(p.topics)
		committed, lag := total(p.groups)
		result.Times = append(result.Times, p.at)
		appendValue(&result.RecordsIn, records, p.known.Records)
		appendValue(&result.LogGrowth, growth, p.known.Growth && viewer.Describe)
		appendValue(&result.RecordsOut, committed, p.known.Groups && p.since < p.at)
		appendValue(&result.Lag, lag, p.known.Groups)
		appendValue(&result.BytesIn, float64(p.brokers.BytesIn), viewer.DescribeConfigs && viewer.Everything)
		appendValue(&result.BytesOut, float64(p.brokers.BytesOut), viewer.DescribeConfigs && viewer.Everything)
		appendValue(&result.ProduceMs, float64(p.brokers.ProduceMs), viewer.DescribeConfigs)
		appendValue(&result.FetchMs, float64(p.brokers.FetchMs), viewer.DescribeConfigs)
	})
	return result
}

// appendValue appends a value, rounded to three decimals, or Unknown if it is negative or known is false.
func appendValue(line *[]float64, value float64, known bool) {
	if !known || value < 0 {
		value = Unknown
	}
	*line = append(*line, math.Round(value*1000)/1000)
}

// Groups returns the charts of some groups for the period before now, counting only the topics that the viewer may
// describe. A chart begins with the group's first sample; groups without samples are omitted.
func (s *Store) Groups(viewer *Viewer, now time.Time, period time.Duration, names ...string) map[string]GroupHistory {
	s.mu.Lock()
	defer s.mu.Unlock()

	type chart struct {
		times                   []jsontype.Millis
		lag, committed, members []float64
		current                 GroupValues // the sum of the group's rows in the point that is being visited
		present                 bool        // that point has a row for the group
	}
	byName := make(map[string]*chart, len(names))
	for _, name := range names {
		byName[name] = &chart{}
	}

	byID := make([]*chart, len(s.charts.series))
	for id, series := range s.charts.series {
		if c := byName[series.key.Group]; c != nil && series.key.Group != "" && viewer.seesSeries(series.key) {
			byID[id] = c
		}
	}

	s.charts.walk(now, period, func(p *point) {
		for _, r := range p.groups {
			if r.id == 0 || byID[r.id] == nil {
				continue
			}
			c := byID[r.id]
			c.present = true
			c.current = GroupValues{
				Lag: sum(c.current.Lag, float64(r.value)), Committed: sum(c.current.Committed, float64(r.rate)), Members: int(r.members),
			}
		}

		for _, c := range byName {
			if c.present || len(c.times) > 0 {
				c.times = append(c.times, p.at)
				appendValue(&c.lag, c.current.Lag, c.present)
				appendValue(&c.committed, c.current.Committed, c.present)
				appendValue(&c.members, float64(c.current.Members), c.present && c.current.Lag >= 0 && c.current.Members < math.MaxUint16)
			}
			c.current, c.present = GroupValues{}, false
		}
	})

	all := map[string]GroupHistory{}
	for name, c := range byName {
		if len(c.times) > 0 {
			all[name] = GroupHistory{
				Lag: Series{Times: c.times, Values: c.lag}, Out: Series{Times: c.times, Values: c.committed},
				Members: Series{Times: c.times, Values: c.members},
			}
		}
	}
	return all
}

// LastSample returns the time of the newest sample, or zero if there is none.
func (s *Store) LastSample() time.Time {
	s.mu.Lock()
	defer s.mu.Unlock()
	if n := len(s.charts.recent); n > 0 {
		return time.UnixMilli(int64(s.charts.recent[n-1].at))
	}
	return time.Time{}
}
