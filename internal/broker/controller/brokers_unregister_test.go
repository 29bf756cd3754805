package controller

import (
	"testing"

	"github.com/brolga-io/brolga/internal/model/wire"
)

func (l *partitionFixture) unregister(id int32) {
	l.t.Helper()
	resp, err := l.c.UnregisterBroker(Caller{}, &wire.UnregisterBrokerRequest{BrokerId: id})
	if err != nil || resp.ErrorCode != wire.None {
		l.t.Fatalf("%+v, %v", resp, err)
	}
}

func TestUnregisterBroker(t *testing.T) {
	l := newPartitionFixture(t, []int32{1, 2, 3}, "min.insync.replicas", "3")
	l.unregister(1)
	l.mustBe("without its leader", "leader 2 epoch 1 isr [2 3] elr [1]")
	if b := l.image().Broker(1); b != nil {
		t.Fatalf("%+v", b)
	}
	if resp := l.heartbeat(1, l.epochs[1]); resp.ErrorCode != wire.StaleBrokerEpoch {
		t.Fatalf("%+v", resp)
	}
	resp, err := l.c.UnregisterBroker(Caller{}, &wire.UnregisterBrokerRequest{BrokerId: 1})
	if err != nil {
		t.Fatal(err)
	}
	if resp.ErrorCode != wire.BrokerIdNotRegistered {
		t.Fatalf("again: got %s, want BROKER_ID_NOT_REGISTERED", resp.ErrorCode.Name())
	}
	if want := "Broker ID 1 is not currently registered"; *resp.ErrorMessage != want {
		t.Fatalf("again: the message is %q, want %q", *resp.ErrorMessage, want)
	}
	// The previous epoch is ignored, because the broker is unknown.
	l.restart(1, true)
	l.mustBe("back", "leader 2 epoch 1 isr [2 3]")
	l.check()
}

// If the unregistered broker had the last replica and registers again, that replica becomes leader in the recovering
// state.
func TestUnregisterTheLastReplica(t *testing.T) {
	l := newPartitionFixture(t, []int32{1, 2})
	l.fence(2)
	l.unregister(1)
	l.mustBe("without a leader", "leader -1 epoch 1 isr [] elr [1] last [1]")
	l.restart(1, true)
	l.mustBe("back", "leader -1 epoch 1 isr [] last [1]")
	l.unfence(2)
	l.mustBe("the other", "leader -1 epoch 1 isr [] last [1]")
	l.unfence(1)
	l.mustBe("unfenced", "leader 1 epoch 2 isr [1] recovering")
	l.check()
}
