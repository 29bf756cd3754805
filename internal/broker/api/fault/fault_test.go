package fault

import (
	"bytes"
	"context"
	"encoding/json"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/brolga-io/brolga/internal/model/adminapi"
	"github.com/brolga-io/brolga/internal/model/wire"
)

func TestInvalidRulesAreRejected(t *testing.T) {
	for rule, want := range map[string]string{
		`"api":"Produse","error":19`:                          "unknown API",
		`"api":"Vote","error":19`:                             "between nodes",
		`"api":"SaslHandshake","error":19`:                    "not supported",
		`"api":"Produce"`:                                     "no effect",
		`"api":"Produce","error":"OOPS"`:                      "unknown error",
		`"api":"Produce","error":0`:                           "unknown error",
		`"api":"Produce","error":9999`:                        "unknown error",
		`"api":"Produce","error":19,"dropResponse":true`:      "cannot both",
		`"api":"Produce","error":19,"count":0`:                "count",
		`"api":"Produce","error":19,"count":-2`:               "count",
		`"api":"Produce","error":19,"topics":"a"`:             "unknown field",
		`"api":"Produce","error":19,"topic":"a*b"`:            "not a topic name",
		`"api":"Produce","error":19,"partition":-1`:           "negative",
		`"api":"Produce","delayMs":-1`:                        "delay must",
		`"api":"Produce","delayMs":1e300`:                     "delay must",
		`"api":"Fetch","error":19,"group":"g"`:                "by group",
		`"api":"Heartbeat","error":19,"topic":"a"`:            "by topic",
		`"api":"Metadata","error":19,"partition":0`:           "by partition",
		`"api":"CreateAcls","error":19`:                       "cannot be injected",
		`"api":"Fetch","error":1,"clientId":"brolga-console"`: "belongs to brolga",
	} {
		s := session{injector: &Injector{}}
		if _, err := s.execute(t.Context(), []byte(`{"op":"inject","fault":{`+rule+`}}`)); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want %q", rule, err, want)
		}
	}
}

func TestOnlySelectedRequestsMatch(t *testing.T) {
	var in Injector
	h, err := in.Add(Rule{API: "OFFSET_COMMIT", Group: "g", Topic: "t", Partition: new(int32(0)), Error: "NotCoordinator", Count: Unlimited})
	if err != nil {
		t.Fatal(err)
	}
	selected := []Target{{"g", "t", 0}}
	for clientID, targets := range map[string][]Target{
		"other parts": {{"h", "t", 0}, {"g", "u", 0}, {"g", "t", 1}}, "no parts": nil,
		adminapi.ConsoleClientID: selected, wire.NodeClientPrefix + "1-fetcher": selected,
	} {
		if in.Match(wire.APIKeyOffsetCommit, clientID, targets) != nil {
			t.Errorf("matched %s", clientID)
		}
	}
	if in.Match(wire.APIKeyOffsetCommit, "node-1-app", selected) != h {
		t.Error("the selected request did not match")
	}
	in.Clear()
	h.Remove()
	if in.Match(wire.APIKeyOffsetCommit, "app", selected) != nil {
		t.Error("a removed rule matched")
	}
}

func TestCountIsExactUnderConcurrency(t *testing.T) {
	var in Injector
	h, err := in.Add(Rule{API: "Produce", DropResponse: true, Count: 500})
	if err != nil {
		t.Fatal(err)
	}
	var matched atomic.Int32
	var requests sync.WaitGroup
	for range 1000 {
		requests.Go(func() {
			if in.Match(wire.APIKeyProduce, "app", nil) != nil {
				matched.Add(1)
			}
		})
	}
	requests.Wait()
	hits, remaining := h.Counts()
	if hits != 500 {
		t.Errorf("got %d hits, want 500", hits)
	}
	if remaining != 0 {
		t.Errorf("%d hits remain, want 0", remaining)
	}
	if got := matched.Load(); got != 500 {
		t.Errorf("%d requests matched, want 500", got)
	}
}

type noNodes struct{}

func (noNodes) Stop(...int) error                     { return nil }
func (noNodes) Start(context.Context, ...int) error   { return nil }
func (noNodes) Restart(context.Context, ...int) error { return nil }

func FuzzCommands(f *testing.F) {
	f.Add(`{"op":"inject","fault":{"api":"Fetch","topic":"t","partition":1,"error":6,"delayMs":0.5,"count":-1}}
{"op":"status","id":1}
{"op":"clear"}
{"op":"stop","nodes":[1,2]}
{"op":"remove","id":1}
{"op":"remove","id":2}`)
	f.Add(strings.Repeat("x", 2*maxCommandBytes) + "\n{}")
	f.Fuzz(func(t *testing.T, commands string) {
		var replies bytes.Buffer
		if err := new(Injector).Serve(t.Context(), strings.NewReader(commands+"\n"), &replies, noNodes{}); err != nil {
			t.Fatal(err)
		}
		unanswered := strings.Count(commands, "\n") + 1
		for line := range bytes.Lines(replies.Bytes()) {
			if !json.Valid(line) {
				t.Errorf("invalid reply %q", line)
			}
			unanswered--
		}
		if unanswered != 0 {
			t.Errorf("%d commands have no reply", unanswered)
		}
	})
}
