//go:build integration

package console

import (
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"testing"
)

// TestConnect tests the Connect page against a fake of the Kafka Connect 4.4 REST API.
func TestConnect(t *testing.T) {
	t.Parallel()
	connect := httptest.NewServer(&fakeConnect{task: failedTask})
	defer connect.Close()
	address := strings.Replace(connect.URL, "http://", "http://etl:secret@", 1)
	w := newWorld(t, "console.connect.urls=warehouse="+address)
	runBrowser(t, "connect.test.mjs", w.env("CONNECT_URL="+connect.URL)...)
}

// fakeConnect is a Kafka Connect worker with one sink connector, whose failed task recovers when it is restarted.
type fakeConnect struct {
	mu   sync.Mutex
	task string
}

const (
	failedTask = `{"id":0,"state":"FAILED","worker_id":"127.0.0.1:8083","trace":"org.apache.kafka.connect.errors.ConnectException: ` +
		`Tolerance exceeded in error handler\n\tat ` +
		`org.apache.kafka.connect.runtime.errors.RetryWithToleranceOperator.execAndHandleError(RetryWithToleranceOperator.java:260)"}`
	runningTask = `{"id":0,"state":"RUNNING","worker_id":"127.0.0.1:8083"}`
)

func (f *fakeConnect) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	f.mu.Lock()
	defer f.mu.Unlock()
	w.Header().Set("Content-Type", "application/json")
	if user, password, _ := r.BasicAuth(); user != "etl" || password != "secret" {
		w.WriteHeader(http.StatusUnauthorized)
		return
	}
	switch r.Method + " " + r.URL.String() {
	case "GET /":
		io.WriteString(w, `{"version":"4.4.0","commit":"x","kafka_cluster_id":"y"}`)
	case "GET /connectors?expand=status&expand=info":
		io.WriteString(w,
			`{"orders/sink":{"info":{"name":"orders/sink","config":{"connector.class":"com.example.JdbcSink","topics":"orders",`+
				`"connection.password":"geheim"},
			"tasks":[{"connector":"orders/sink","task":0}],"type":"sink"},
			"status":{"name":"orders/sink","connector":{"state":"RUNNING","worker_id":"127.0.0.1:8083","version":"1"},"tasks":[`+
				f.task+`],"type":"sink"}}}`)
	case "POST /connectors/orders%2Fsink/restart?includeTasks=true&onlyFailed=true":
		f.task = runningTask
		w.WriteHeader(http.StatusAccepted)
		io.WriteString(w, `{}`)
	default:
		w.WriteHeader(http.StatusNotFound)
		io.WriteString(w, `{"error_code":404,"message":"HTTP 404 Not Found"}`)
	}
}
