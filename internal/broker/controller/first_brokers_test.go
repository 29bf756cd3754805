package controller

import (
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/brolga-io/brolga/internal/model/wire"
)

// Settings of a controller that is not standalone.
var (
	oneVoter = []string{
		"listeners=PLAINTEXT://localhost:9092,CONTROLLER://localhost:9093", "controller.listener.names=CONTROLLER",
		"controller.quorum.voters=1@localhost:9093",
	}
	threeVoters = []string{oneVoter[0], oneVoter[1], "controller.quorum.voters=1@localhost:9093,2@localhost:9094,3@localhost:9095"}
)

func automaticCreation() *wire.CreateTopicsRequest {
	return &wire.CreateTopicsRequest{Topics: []wire.CreateTopicsRequestCreatableTopic{{Name: "t", NumPartitions: 1, ReplicationFactor: -1}}}
}

func TestFirstTopicWaitsForTheBrokers(t *testing.T) {
	t.Parallel()
	const gap, named = 500 * time.Millisecond, "default.replication.factor=1"
	for name, test := range map[string]struct {
		controller, firstBroker []string
		brokers                 int // they register one gap apart
		want                    time.Duration
		replicas                int
	}{
		"until three have registered": {controller: threeVoters, brokers: 3, want: 2 * gap, replicas: 3},
		"until registrations pause":   {controller: threeVoters, brokers: 2, want: gap + 3*time.Second, replicas: 2},
		"a single combined node":      {controller: oneVoter, brokers: 1, replicas: 1},
		"a standalone node":           {brokers: 1, replicas: 1},
		"a broker names the factor":   {controller: threeVoters, firstBroker: []string{named}, brokers: 1, replicas: 1},
		"the controller names it":     {controller: append([]string{named}, threeVoters...), brokers: 1, replicas: 1},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			synctest.Test(t, func(t *testing.T) {
				// The brokers send only one heartbeat.
				f := newFixture(t, append([]string{"broker.session.timeout.ms=60000"}, test.controller...)...)
				f.startSharing(11, test.firstBroker...)
				// The creation proceeds at the last registration, and that broker's heartbeat must not find the controller closed.
				var others sync.WaitGroup
				defer others.Wait()
				others.Go(func() {
					for id := 2; id <= test.brokers; id++ {
						time.Sleep(gap)
						f.startSharing(int32(10 + id))
					}
				})

				began := time.Now()
				f.wantDefaultFactor("t", test.replicas)
				if waited := time.Since(began); waited < test.want || waited > test.want+firstBrokersPoll {
					t.Errorf("the creation waited for %v, want %v", waited, test.want)
				}
			})
		})
	}
}

func TestCreationThatWaitsForBrokersBlocksNoOther(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		f := newFixture(t, oneVoter...)
		f.start(1) // in a process of its own
		waiting := make(chan error)
		go func() {
			_, err := f.c.CreateTopics(Caller{Broker: 1}, automaticCreation())
			waiting <- err
		}()
		synctest.Wait()

		began := time.Now()
		f.create("explicit", 1, 1)
		if waited := time.Since(began); waited != 0 {
			t.Errorf("a creation with a factor waited for %v", waited)
		}

		f.c.Resign()
		if err := <-waiting; err == nil {
			t.Error("the creation succeeded without waiting")
		}
		if waited := time.Since(began); waited > firstBrokersPoll {
			t.Errorf("the creation waited for %v after the controller had resigned", waited)
		}
	})
}

func TestOnlyANewClusterWaitsForBrokers(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		f := newFixture(t, threeVoters...)
		for second := 0; second < 40; second += 2 {
			f.startSharing(1) // it keeps restarting
			if got, want := f.c.AwaitsBrokers(automaticCreation()), second < 30; got != want {
				t.Errorf("after %d seconds, waiting is %v, want %v", second, got, want)
			}
			time.Sleep(2 * time.Second)
		}

		f.startSharing(2)
		if f.c.AwaitsBrokers(automaticCreation()) {
			t.Error("a broker that joins later causes a wait")
		}
	})
}
