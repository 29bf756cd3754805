//go:build integration

package console

import (
	"fmt"
	"net"
	"net/http"
	"net/http/httptest"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brolga-io/brolga/internal/base/sched/waittest"
	"github.com/brolga-io/brolga/test/framework/harness"
)

// world is a broker with a console. It also performs the actions that the browser tests request.
type world struct {
	t       *testing.T
	broker  *harness.Broker
	url     string
	control *httptest.Server
}

// newWorld starts a broker with a console on a separate port. For an Apache Kafka it starts a
// separate console.
func newWorld(t *testing.T, overrides ...string) *world {
	t.Helper()
	chromium(t)
	w := &world{t: t}
	if harness.Kafka() {
		w.broker = harness.Start(t, overrides...)
		w.url = startConsole(t, w.broker.Address)
	} else {
		w.url = "http://" + net.JoinHostPort("127.0.0.1", strconv.Itoa(harness.FreePort(t)))
		w.broker = harness.Start(t, append(overrides, "console.listener="+w.url)...)
		waittest.Eventually(t, func() error { // the console opens its port after the broker does
			conn, err := new(net.Dialer).DialContext(t.Context(), "tcp", strings.TrimPrefix(w.url, "http://"))
			if err != nil {
				return err
			}
			return conn.Close()
		})
	}
	mux := http.NewServeMux()
	mux.HandleFunc("POST /flood", w.flood)
	mux.HandleFunc("POST /stop", func(http.ResponseWriter, *http.Request) { w.broker.Stop(t) })
	mux.HandleFunc("POST /start", func(http.ResponseWriter, *http.Request) { w.broker.Restart(t) })
	w.control = httptest.NewServer(mux)
	t.Cleanup(w.control.Close)
	return w
}

// envOf returns the environment variables that the browser's tests need for a console and its
// cluster.
func envOf(t *testing.T, url, bootstrap string) []string {
	return []string{"CONSOLE_URL=" + url, "BOOTSTRAP=" + bootstrap, "BROLGA_BINARY=" + harness.Binary(t), "SCREENSHOTS=" + screenshots(t)}
}

func (w *world) env(more ...string) []string {
	return append(envOf(w.t, w.url, w.broker.Address), append(more, "CONTROL_URL="+w.control.URL)...)
}

// flood produces records to the topic tail at a constant rate.
func (w *world) flood(response http.ResponseWriter, r *http.Request) {
	messages, err1 := strconv.Atoi(r.FormValue("messages"))
	seconds, err2 := strconv.Atoi(r.FormValue("seconds"))
	if err1 != nil || err2 != nil || seconds < 1 {
		http.Error(response, "messages and seconds are whole numbers", http.StatusBadRequest)
		return
	}
	go w.runFlood(messages, seconds)
}

func (w *world) runFlood(messages, seconds int) {
	client := harness.NewFranz(w.t, w.broker.Address)
	const perSecond = 20
	turns := seconds * perSecond
	tick := time.NewTicker(time.Second / perSecond)
	defer tick.Stop()
	sent := 0
	for turn := 1; turn <= turns; turn++ {
		for ; sent < messages*turn/turns; sent++ {
			value := fmt.Sprintf(`{"number":%d,"text":"a message of the flood, as long as messages are"}`, sent)
			client.Produce(w.t.Context(), &kgo.Record{Topic: "tail", Value: []byte(value)}, nil)
		}
		select {
		case <-tick.C:
		case <-w.t.Context().Done():
			return
		}
	}
	if err := client.Flush(w.t.Context()); err != nil {
		w.t.Logf("the flood ended early: %v", err)
	}
}

// fill creates a fixture for tests that need exact values or an idle group: 200 records of various kinds, and a group that has
// consumed 50 of them. Other tests use startDemo.
func (w *world) fill() {
	w.t.Helper()
	harness.CreateTopic(w.t, w.broker.Address, "orders", 5)
	harness.CreateTopic(w.t, w.broker.Address, "tail", 3)
	client := harness.NewFranz(w.t, w.broker.Address, kgo.RecordPartitioner(kgo.ManualPartitioner()))
	var records []*kgo.Record
	for i := range 200 {
		r := &kgo.Record{
			Topic: "orders", Partition: int32(i % 5), Key: fmt.Appendf(nil, "order-%d", i),
			Value:   fmt.Appendf(nil, `{"id":%d,"customer":"c-%d","amount":%d.50,"lines":[{"sku":"a-1","count":2}]}`, i, i%7, i),
			Headers: []kgo.RecordHeader{{Key: "trace", Value: fmt.Appendf(nil, "t-%d", i)}},
		}
		switch i % 50 {
		case 11:
			r.Value = nil
		case 12:
			r.Value = []byte{0, 1, 2, 0xff, 0xfe}
		case 13:
			r.Key = nil
		}
		records = append(records, r)
	}
	if err := client.ProduceSync(w.t.Context(), records...).FirstErr(); err != nil {
		w.t.Fatal(err)
	}
	harness.AwaitEviction(w.t, w.broker.Address, "orders")
	reader := harness.NewFranz(w.t, w.broker.Address, kgo.ConsumerGroup("Pizza"), kgo.ConsumeTopics("orders"), kgo.DisableAutoCommit())
	for read := 0; read < 50; {
		fetches := reader.PollRecords(w.t.Context(), 50-read)
		if err := fetches.Err(); err != nil {
			w.t.Fatal(err)
		}
		read += fetches.NumRecords()
	}
	if err := reader.CommitUncommittedOffsets(w.t.Context()); err != nil {
		w.t.Fatal(err)
	}
	reader.Close()
}
