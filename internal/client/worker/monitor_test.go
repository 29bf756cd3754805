package worker

import (
	"errors"
	"net"
	"net/http"
	"net/http/httptest"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
)

func TestHealthFailsOnlyWhileTheBrokersKeepRefusing(t *testing.T) {
	t.Parallel()
	alert := &net.OpError{Op: "remote error", Err: errors.New("tls: expired certificate")}
	for err, want := range map[error]int{
		kerr.SaslAuthenticationFailed: 503, kerr.GroupMaxSizeReached: 503, kerr.UnknownTopicOrPartition: 503, alert: 503,
		kerr.CoordinatorNotAvailable: 200, &net.OpError{Op: "dial", Err: errors.New("connection refused")}: 200,
	} {
		now := time.Unix(0, 0)
		m := NewMonitor("g", "t", 1, func() time.Time { return now })
		expect := func(when string, want int) {
			response := httptest.NewRecorder()
			m.Handler().ServeHTTP(response, httptest.NewRequest(http.MethodGet, "/healthz", nil))
			if response.Code != want {
				t.Errorf("%v, %s: got status %d, want %d", err, when, response.Code, want)
			}
		}

		m.observe(joining, err)
		expect("at first", 200)
		now = now.Add(refusalPatience)
		m.observe(joining, err)
		m.observe(fetching, nil)
		expect("later", want)
		m.observe(joining, nil)
		expect("after a success", 200)
	}
}

func TestRepeatedPostponementsAreLoggedEachMinute(t *testing.T) {
	t.Parallel()
	var log postponementLog
	for _, step := range []struct {
		offset, second int64
		want           bool
	}{{1, 0, true}, {1, 1, false}, {2, 2, true}, {1, 61, false}, {1, 62, true}, {2, 63, false}} {
		if got := log.due(&delivery{offset: step.offset}, time.Unix(step.second, 0)); got != step.want {
			t.Errorf("%+v: got %v", step, got)
		}
	}
}
