//go:build integration

package cluster

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/sr"

	"github.com/brolga-io/brolga/internal/base/sched/waittest"
	"github.com/brolga-io/brolga/test/framework/fleet"
	"github.com/brolga-io/brolga/test/framework/harness"
)

// TestSchemaIDsSurviveKillsAndPauses registers distinct schemas on three nodes at once, while the leader of _schemas is
// alternately killed and paused.
func TestSchemaIDsSurviveKillsAndPauses(t *testing.T) {
	t.Parallel()
	f := fleet.New(t, 3, "broker.session.timeout.ms=3000", "broker.heartbeat.interval.ms=500")
	var clients []*sr.Client
	for id := int32(1); id <= 3; id++ {
		url := fmt.Sprintf("http://127.0.0.1:%d", harness.FreePort(t))
		f.Node(id).Set("schema.registry.listener=" + url)
		f.Format(t, f.Node(id))
		f.Node(id).Start(t)
		client, err := sr.NewClient(sr.URLs(url), sr.HTTPClient(&http.Client{Timeout: time.Minute}))
		if err != nil {
			t.Fatal(err)
		}
		clients = append(clients, client)
	}
	f.AwaitBrokers(t, 3)

	ctx, stop := context.WithCancel(t.Context())
	var writers sync.WaitGroup
	defer writers.Wait()
	defer stop()
	var mu sync.Mutex
	var acknowledged []sr.SubjectSchema
	var progress [3]atomic.Int32
	for w := range 6 {
		writers.Go(func() {
			pace := time.NewTicker(20 * time.Millisecond)
			defer pace.Stop()
			for i := 0; ctx.Err() == nil; i++ {
				<-pace.C
				s := sr.SubjectSchema{Subject: fmt.Sprint("shared-", i%20)}
				s.Schema.Schema = fmt.Sprintf(`{"type":"record","name":"R","fields":[{"name":"f%d_%d","type":"int","default":0}]}`, w, i)
				if clients[w%3].Do(ctx, http.MethodPost, "/subjects/"+s.Subject+"/versions", s.Schema, &s) == nil {
					mu.Lock()
					acknowledged = append(acknowledged, s)
					mu.Unlock()
					progress[w%3].Add(1)
				}
			}
		})
	}
	awaitProgress := func(except int32) {
		for i := range progress {
			want := progress[i].Load() + 20
			waittest.Eventually(t, func() error {
				if int32(i+1) != except && progress[i].Load() < want {
					return fmt.Errorf("node %d registers no schemas", i+1)
				}
				return nil
			})
		}
	}
	rounds := 2
	if harness.Full() {
		rounds = 8
	}
	awaitProgress(0)
	admin := f.Admin(t)
	for round := range rounds {
		var leader int32
		waittest.Eventually(t, func() error {
			topics, err := admin.ListTopics(ctx, "_schemas")
			if p := topics["_schemas"].Partitions[0]; err != nil || len(p.ISR) < 3 {
				return fmt.Errorf("ISR %v: %v", p.ISR, err)
			}
			leader = topics["_schemas"].Partitions[0].Leader
			return nil
		})
		if round%2 == 0 {
			f.Node(leader).Freeze(t)
			awaitProgress(leader)
			f.Node(leader).Signal(syscall.SIGCONT)
		} else {
			f.Node(leader).Kill()
			awaitProgress(leader)
			f.Node(leader).Start(t)
		}
		awaitProgress(0)
	}
	stop()
	writers.Wait()
	checkRegistrations(t, f, clients, acknowledged)
}

// checkRegistrations checks that no record of the topic reuses an ID or a version, and that every node has every
// acknowledged schema.
func checkRegistrations(t *testing.T, f *fleet.Fleet, clients []*sr.Client, acknowledged []sr.SubjectSchema) {
	ids, keys := map[int]bool{}, map[string]bool{}
	for _, r := range harness.AllRecords(t, f.Addresses()[0], "_schemas") {
		var s sr.SubjectSchema
		switch err := json.Unmarshal(r.Value, &s); {
		case err != nil:
			t.Errorf("invalid record %s %s: %v", r.Key, r.Value, err)
		case ids[s.ID]:
			t.Errorf("the record %s %s reuses the ID %d", r.Key, r.Value, s.ID)
		case keys[string(r.Key)]:
			t.Errorf("the record %s %s reuses its key", r.Key, r.Value)
		}
		ids[s.ID], keys[string(r.Key)] = true, true
	}
	for i, client := range clients {
		all, err := client.AllSchemas(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		stored := map[string]bool{}
		for _, s := range all {
			stored[fmt.Sprint(s.Subject, s.Version, s.ID, s.Schema.Schema)] = true
		}
		for _, s := range acknowledged {
			if !stored[fmt.Sprint(s.Subject, s.Version, s.ID, s.Schema.Schema)] {
				t.Errorf("node %d has lost %+v", i+1, s)
			}
		}
	}
	t.Logf("%d acknowledged registrations, %d records", len(acknowledged), len(keys))
}
