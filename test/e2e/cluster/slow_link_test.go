//go:build integration

package cluster

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"strings"
	"sync"
	"testing"
	"time"
)

// startSlowProxy forwards connections to an address and limits the rate of the responses.
func startSlowProxy(t *testing.T, to string, bytesPerSecond int) (address string) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithCancel(context.Background())
	var running sync.WaitGroup
	forward := func(near net.Conn) {
		defer near.Close()
		far, err := net.Dial("tcp", to)
		if err != nil {
			return
		}
		defer far.Close()
		defer context.AfterFunc(ctx, func() { near.Close(); far.Close() })()
		running.Go(func() {
			_, _ = io.Copy(far, near) // returns when the connection closes
			far.Close()
		})
		tick := time.NewTicker(20 * time.Millisecond)
		defer tick.Stop()
		for err == nil {
			<-tick.C
			_, err = io.CopyN(near, far, int64(bytesPerSecond/50))
		}
	}
	running.Go(func() {
		for {
			nc, err := l.Accept()
			if err != nil {
				return
			}
			running.Go(func() { forward(nc) })
		}
	})
	t.Cleanup(func() {
		cancel()
		l.Close()
		running.Wait()
	})
	return l.Addr().String()
}

// TestBrokerBehindASlowLink verifies that a broker joins the cluster even if transferring the metadata takes longer
// than the controller timeout, as long as data keeps arriving.
func TestBrokerBehindASlowLink(t *testing.T) {
	t.Parallel()
	f := separate(t, 2)
	for _, n := range f.Nodes[:4] {
		f.Format(t, n)
		n.Start(t)
	}
	f.AwaitBrokers(t, 1)
	ctx := limit(t)
	var throttled []string
	for i := range 3000 {
		throttled = append(throttled, fmt.Sprintf("%d:1", i))
	}
	value := strings.Join(throttled, ",")
	for i := range 40 { // 1 MB
		topic := fmt.Sprint("t", i)
		if resp, err := f.Admin(t).CreateTopic(ctx, 1, 1, map[string]*string{"leader.replication.throttled.replicas": &value},
			topic); unlessExists(errors.Join(err, resp.Err)) != nil {
			t.Fatal(err, resp.Err)
		}
	}
	late := f.Nodes[4]
	var voters []string
	for _, n := range f.Nodes[:3] {
		voters = append(voters, fmt.Sprintf("%d@%s", n.ID, startSlowProxy(t, n.Controller, 300_000)))
	}
	late.Set("controller.quorum.voters=" + strings.Join(voters, ","))
	f.Format(t, late)
	began := time.Now()
	late.Start(t)
	f.AwaitBrokers(t, 2)
	if took := time.Since(began); took < 2*time.Second {
		t.Errorf("the metadata took only %v: the link was not slow", took)
	}
}
