package metrics

import (
	"strconv"
	"sync"
	"time"
)

// Request counts the requests of one API in one version (RequestMetrics).
type Request struct {
	Requests Counter
}

// API measures the requests of an API across all versions. As in Kafka, local time is spent processing the request,
// remote time waiting for data, replicas, a coordinator or the controller, and send time writing the response.
type API struct {
	Total  Histogram // from reading the request to the end of sending the response
	Local  Histogram
	Remote Histogram
	Send   Histogram

	name     string
	mu       sync.RWMutex
	versions map[int16]*Request
	errors   map[string]*Counter
}

// Version returns the counters of one version of the API. Callers should cache the result.
func (a *API) Version(version int16) *Request {
	a.mu.RLock()
	r := a.versions[version]
	a.mu.RUnlock()
	if r != nil {
		return r
	}

	a.mu.Lock()
	defer a.mu.Unlock()
	if r = a.versions[version]; r == nil {
		if a.versions == nil {
			a.versions = map[int16]*Request{}
		}
		r = &Request{}
		a.versions[version] = r
	}
	return r
}

// Error returns the counter for a Kafka error name, such as NONE.
func (a *API) Error(name string) *Counter {
	a.mu.RLock()
	c := a.errors[name]
	a.mu.RUnlock()
	if c != nil {
		return c
	}

	a.mu.Lock()
	defer a.mu.Unlock()
	if c = a.errors[name]; c == nil {
		if a.errors == nil {
			a.errors = map[string]*Counter{}
		}
		c = &Counter{}
		a.errors[name] = c
	}
	return c
}

// Requests holds the metrics of all APIs.
type Requests struct {
	mu     sync.RWMutex
	byName map[string]*API
}

// API returns the metrics of an API by its name, such as Produce. Callers should cache the result.
func (r *Requests) API(name string) *API {
	r.mu.RLock()
	a := r.byName[name]
	r.mu.RUnlock()
	if a != nil {
		return a
	}

	r.mu.Lock()
	defer r.mu.Unlock()
	if a = r.byName[name]; a == nil {
		if r.byName == nil {
			r.byName = map[string]*API{}
		}
		a = &API{name: name}
		r.byName[name] = a
	}
	return a
}

// collect reports requests, errors and times of every API that was used.
func (r *Requests) collect(out *emitter, now time.Time) {
	r.mu.RLock()
	defer r.mu.RUnlock()

	const prefix = "kafka_network_requestmetrics_"
	requests := out.desc(prefix+"requests_total", "Requests received.", "request", "version")
	errs := out.desc(prefix+"errors_total", "Responses by error; successful responses are counted as NONE.", "request", "error")

	for _, api := range r.byName {
		api.mu.RLock()
		for version, counters := range api.versions {
			out.counter(requests, counters.Requests.Value(), api.name, strconv.Itoa(int(version)))
		}
		for name, c := range api.errors {
			out.counter(errs, c.Value(), api.name, name)
		}
		api.mu.RUnlock()

		out.histogram(prefix+"totaltimems", "Total time in milliseconds from receiving a request to sending its response.",
			"request", api.name, api.Total.snapshot(now))
		out.histogram(prefix+"localtimems", "Time in milliseconds spent processing a request.", "request", api.name, api.Local.snapshot(now))
		out.histogram(prefix+"remotetimems", "Time in milliseconds that a request waited for data, replicas, a coordinator or the controller.",
			"request", api.name, api.Remote.snapshot(now))
		out.histogram(prefix+"responsesendtimems", "Time in milliseconds spent sending a response.", "request", api.name, api.Send.snapshot(now))

		// The goroutine that reads a request also processes it and writes the response: there are
		// no queues.
		for _, queue := range []string{"requestqueuetimems", "responsequeuetimems"} {
			out.histogram(prefix+queue, "Always 0, because brolga has no request or response queue.", "request", api.name,
				snapshot{count: api.Total.count.Load(), quantiles: noQuantiles()})
		}
	}
}

// noQuantiles returns the quantiles of a time that is always zero.
func noQuantiles() map[float64]float64 {
	none := make(map[float64]float64, len(quantiles))
	for _, q := range quantiles {
		none[q] = 0
	}
	return none
}
