package peer

import (
	"errors"
	"net"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/brolga-io/brolga/internal/base/sched/waittest"
)

func TestSlowLookupServesLaterDials(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		answers := make(chan []string, 1)
		d := &Dialer{LookupHost: func(string) ([]string, error) {
			if found := <-answers; found != nil {
				return found, nil
			}
			return nil, errors.New("no such host")
		}}
		defer close(answers)
		expect := func(when string, took time.Duration, want ...string) {
			t.Helper()
			synctest.Wait()
			begin := time.Now()
			got, err := d.resolve("node", time.Second)
			if !slices.Equal(got, want) {
				t.Errorf("%s: got %v, want %v", when, got, want)
			}
			if (err != nil) != (want == nil) {
				t.Errorf("%s: got the error %v, want an error: %t", when, err, want == nil)
			}
			if elapsed := time.Since(begin); elapsed != took {
				t.Errorf("%s: took %v, want %v", when, elapsed, took)
			}
		}
		expect("at first", time.Second)
		expect("while that lookup runs", time.Second)
		answers <- []string{"old"}
		expect("after it", refreshWait, "old")
		answers <- []string{"old"}
		answers <- []string{"new"}
		expect("when DNS is fast", 0, "new")
		answers <- nil
		expect("when the name is gone", 0)
		expect("when DNS is slow again", time.Second)
	})
}

func TestDialerTriesEveryAddress(t *testing.T) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	_, port, _ := net.SplitHostPort(l.Addr().String())
	d := &Dialer{LookupHost: func(string) ([]string, error) { return []string{"127.0.0.2", "127.0.0.1"}, nil }}
	nc, err := d.Dial("node:"+port, waittest.Timeout)
	if err != nil {
		t.Fatal(err)
	}
	nc.Close()
	if _, err := d.Dial("node:1", waittest.Timeout); !Refused(err) {
		t.Errorf("a closed port: got %v, want a refusal", err)
	}
}
