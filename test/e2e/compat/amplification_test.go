//go:build integration && linux

package compat

import (
	"context"
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"reflect"
	"regexp"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
	"golang.org/x/sys/unix"

	"github.com/brolga-io/brolga/internal/model/wire"
	"github.com/brolga-io/brolga/test/framework/harness"
)

// amplifier fills a request. Each outermost array gets outer elements and each array directly inside those gets inner.
type amplifier struct {
	name         string
	outer, inner int
	text         func(i int) string
}

var amplifiers = []amplifier{
	{"many names", 60_000, 1, strconv.Itoa},
	{"a million names", 1_000_000, 0, func(int) string { return "" }},
	{"one large resource many times", 19_000, 0, func(int) string { return "wide" }},
	{"one large resource with many parts", 1, 120_000, func(int) string { return "wide" }},
	{"a long name with many parts", 1, 60_000, func(int) string { return strings.Repeat("z", 32_000) }},
	{"an expanding pattern", 1, 1, func(int) string { return "(?:" + strings.Repeat("a", 3000) + "){1000}" }},
}

func (a amplifier) fill(v reflect.Value, depth, i int) {
	switch v.Kind() {
	case reflect.Struct:
		if m, ok := v.Addr().Interface().(interface{ SetDefaults() }); ok {
			m.SetDefaults()
		}
		for f := range v.NumField() {
			switch name := v.Type().Field(f).Name; {
			case name == "ResourceType":
				v.Field(f).SetInt(2) // resource type: topic
			case name == "Acks":
				v.Field(f).SetInt(1)
			case name == "SessionEpoch":
				v.Field(f).SetInt(0) // epoch 0 opens a session
			case strings.Contains(name, "Timeout") || name == "AllowAutoTopicCreation":
				v.Field(f).SetZero()
			case v.Field(f).CanSet():
				a.fill(v.Field(f), depth, i)
			}
		}
	case reflect.Pointer:
		if v.Type().Elem().Kind() == reflect.String {
			v.Set(reflect.New(v.Type().Elem()))
			a.fill(v.Elem(), depth, i)
		}
	case reflect.String:
		if depth < 2 {
			v.SetString(a.text(i))
		}
	case reflect.Int32:
		if depth >= 2 {
			v.SetInt(int64(i))
		}
	case reflect.Slice:
		n := []int{a.outer, a.inner, 0}[min(depth, 2)]
		if v.Type().Elem().Kind() == reflect.Uint8 || n == 0 {
			return
		}
		v.Set(reflect.MakeSlice(v.Type(), n, n))
		for j := range n {
			a.fill(v.Index(j), depth+1, j)
		}
	}
}

// frameOf encodes a request with its length and header.
func frameOf(req wire.Request, version int16) []byte {
	frame := wire.RequestHeader{APIKey: req.APIKey(), APIVersion: version}.Append(make([]byte, 4))
	frame = req.Append(frame, version)
	binary.BigEndian.PutUint32(frame, uint32(len(frame)-4))
	return frame
}

// attackerDialer returns the dialer of attacker i. Each has its own address, and so its own share of the request budget.
func attackerDialer(i int) *net.Dialer {
	return &net.Dialer{LocalAddr: &net.TCPAddr{IP: net.IPv4(127, 0, 1, byte(1+i))}}
}

// attackedNode is a node that is limited to 1 GiB, with a well-behaved client. Any client may produce to the topic
// "normal", read the topic "wide" and use the group "wide". The records of "wide" decompress to 200 MiB.
type attackedNode struct {
	*harness.Broker
	console string // base URL of the HTTP API
	client  *kgo.Client
}

func startAttackedNode(t *testing.T) *attackedNode {
	console := fmt.Sprintf("http://127.0.0.1:%d", harness.FreePort(t))
	b := harness.Start(t, "authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer", "super.users=User:ANONYMOUS",
		"console.listener="+console, "console.allow.anonymous=true", "telemetry.enable=true")
	client, err := kgo.NewClient(kgo.SeedBrokers(b.Address), kgo.DefaultProduceTopic("normal"),
		kgo.DisableIdempotentWrite(), // an idempotent producer ignores its deadline, and would hang if the node exited
		kgo.RecordPartitioner(kgo.ManualPartitioner()), kgo.ProducerBatchCompression(kgo.ZstdCompression()), kgo.ProducerBatchMaxBytes(16<<20))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(client.Close)
	admin := kadm.NewClient(client)
	allow := func() *kadm.ACLBuilder {
		return kadm.NewACLs().Allow("User:ANONYMOUS").ResourcePatternType(kadm.ACLPatternLiteral)
	}
	_, err1 := admin.CreateTopic(t.Context(), 1, 1, nil, "normal")
	_, err2 := admin.CreateTopic(t.Context(), 300, 1, nil, "wide")
	_, err3 := admin.CreateACLs(t.Context(), allow().Topics("normal").Operations(kadm.OpWrite))
	_, err4 := admin.CreateACLs(t.Context(), allow().Topics("wide").Groups("wide").Operations(kadm.OpRead, kadm.OpDescribeConfigs))
	err = errors.Join(err1, err2, err3, err4)
	for range 25 {
		err = errors.Join(err, client.ProduceSync(t.Context(), &kgo.Record{Topic: "wide", Value: make([]byte, 8<<20)}).FirstErr())
	}
	if err != nil {
		t.Fatal(err)
	}
	b.Stop(t)
	// The broker reads its limit when it starts, so the limit has to be inherited.
	b.Wrapper = []string{"sh", "-c", `ulimit -d 1048576; exec "$@"`, "sh"}
	b.Restart(t, "super.users=User:nobody")
	var limit unix.Rlimit
	if err := unix.Prlimit(b.Pid(), unix.RLIMIT_DATA, nil, &limit); err != nil || limit.Cur != 1<<30 {
		t.Fatalf("the broker's limit is %d: %v", limit.Cur, err)
	}
	return &attackedNode{b, console + "/api/v1", client}
}

// cpuTime returns the user and system time that the node has used.
func (n *attackedNode) cpuTime(t *testing.T) time.Duration {
	var ts unix.Timespec
	const cpuClockSched = 2 // see clock_getcpuclockid(3)
	if err := unix.ClockGettime(int32(^n.Pid()<<3|cpuClockSched), &ts); err != nil {
		t.Fatalf("the node has exited: %v", err)
	}
	return time.Duration(ts.Nano())
}

// attack runs four attackers concurrently. The well-behaved client must be able to produce during and after the attack,
// and the attack must not consume much log space or CPU time.
func (n *attackedNode) attack(t *testing.T, what string, attacker func(*net.Dialer)) {
	t.Helper()
	logged, cpu := len(n.Log()), n.cpuTime(t)
	var attackers sync.WaitGroup
	for i := range 4 {
		attackers.Go(func() { attacker(attackerDialer(i)) })
	}
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	err := n.client.ProduceSync(ctx, kgo.StringRecord(what)).FirstErr()
	attackers.Wait()
	if err := errors.Join(err, n.client.ProduceSync(ctx, kgo.StringRecord(what)).FirstErr()); err != nil {
		t.Fatalf("during %s: %v", what, err)
	}
	if size := len(n.Log()) - logged; size > 256<<10 {
		t.Errorf("%s wrote %d bytes of log", what, size)
	}
	if used := n.cpuTime(t) - cpu; used > 10*time.Second {
		t.Errorf("%s used %s of CPU time", what, used)
	}
}

// TestNoRequestExhaustsMemory verifies that a node limited to 1 GiB keeps serving a normal client while it receives requests
// that expand as much as possible, for every API that it lists and every route of the console.
func TestNoRequestExhaustsMemory(t *testing.T) {
	if harness.Kafka() {
		t.Skip("Kafka has no such budget")
	}
	n := startAttackedNode(t)
	t.Run("APIs", n.attackAPIs)
	t.Run("routes", n.attackRoutes)
	t.Run("stalled readers", n.attackWithoutReading)
}

func (n *attackedNode) attackAPIs(t *testing.T) {
	served, err := kmsg.NewPtrApiVersionsRequest().RequestWith(t.Context(), n.client)
	if err != nil {
		t.Fatal(err)
	}
	for _, api := range served.ApiKeys {
		for i, a := range amplifiers {
			if (i == 1 || i == 3) && !harness.Full() && api.ApiKey > wire.APIKeyOffsetFetch && api.ApiKey%8 != 7 {
				continue // skip the slowest cases
			}
			version := api.MaxVersion
			switch api.ApiKey {
			case wire.APIKeyFetch, wire.APIKeyProduce:
				version = 12 // the last version with topic names
			case wire.APIKeyOffsetCommit, wire.APIKeyOffsetFetch:
				version = 9
			case wire.APIKeyJoinGroup:
				version = 4 // the coordinator responds with a member ID instead of waiting for a rebalance
			}
			req := wire.NewRequest(api.ApiKey)
			if api.ApiKey == wire.APIKeyAdmin {
				req = new(wire.AdminRequest)
			}
			a.fill(reflect.ValueOf(req).Elem(), 0, 0)
			frame := frameOf(req, version)
			n.attack(t, fmt.Sprintf("%s with %s", kmsg.NameForKey(api.ApiKey), a.name), func(d *net.Dialer) {
				sendAndDiscard(d, n.Address, frame)
			})
		}
	}
}

func (n *attackedNode) attackRoutes(t *testing.T) {
	var api struct{ Paths map[string]map[string]any }
	description, err := os.ReadFile("../../../docs/reference/console-openapi.json")
	if err := errors.Join(err, json.Unmarshal(description, &api)); err != nil || len(api.Paths) == 0 {
		t.Fatalf("failed to read the routes: %v", err)
	}
	names := strings.NewReplacer("{cluster}", "brolga", "{topic}", "wide", "{group}", "wide", "{part}", "value", "{broker}", "1")
	bodies := map[string]string{
		"an empty object": `{}`,
		"a long list":     `{"messages":[` + strings.Repeat("{},", 600_000) + `{}]}`,
		"deep nesting":    strings.Repeat(`{"a":`, 300_000),
		"a long string":   `{"user":"` + strings.Repeat("a", 31<<20) + `"}`,
	}
	for path, methods := range api.Paths {
		url := n.console + regexp.MustCompile(`{\w+}`).ReplaceAllString(names.Replace(path), "0")
		for method := range methods {
			for name, body := range bodies {
				if method == "get" && body != `{}` {
					continue
				}
				n.attack(t, fmt.Sprintf("%s %s with %s", method, path, name), func(d *net.Dialer) {
					requestAndDiscard(d, strings.ToUpper(method), url, body)
				})
			}
		}
	}
	if status := requestAndDiscard(attackerDialer(0), "GET", n.console+"/clusters/brolga/topics/wide", ""); status != http.StatusOK {
		t.Errorf("the console responds with status %d after the attacks", status)
	}
}

// attackWithoutReading verifies that a client that does not read the responses to its large fetches does not delay the large
// requests of another client.
func (n *attackedNode) attackWithoutReading(t *testing.T) {
	fetch := &wire.FetchRequest{}
	amplifier{outer: 1, inner: 120_000, text: func(int) string { return "wide" }}.fill(reflect.ValueOf(fetch).Elem(), 0, 0)
	frame := frameOf(fetch, 12)
	for i := range 3 {
		conn, err := attackerDialer(0).Dial("tcp", n.Address)
		if err != nil {
			t.Fatal(err)
		}
		defer conn.Close()
		conn.SetDeadline(time.Now().Add(time.Minute))
		if _, err = conn.Write(frame); err == nil && i == 0 {
			_, err = conn.Read(make([]byte, 1)) // the first response is being sent, and the others wait for its memory
		}
		if err != nil {
			t.Fatal(err)
		}
	}
	metadata := &wire.MetadataRequest{}
	amplifier{outer: 2_000, text: strconv.Itoa}.fill(reflect.ValueOf(metadata).Elem(), 0, 0)
	for range 20 {
		if err := sendAndDiscard(&net.Dialer{}, n.Address, frameOf(metadata, 9)); err != nil {
			t.Fatalf("a large request of another client failed: %v", err)
		}
	}
}

// sendAndDiscard sends a request and reads its response. It fails if the broker closes the connection instead, or does not
// respond within 20 seconds.
func sendAndDiscard(d *net.Dialer, address string, frame []byte) error {
	conn, err := d.Dial("tcp", address)
	if err != nil {
		return err
	}
	defer conn.Close()
	conn.SetDeadline(time.Now().Add(20 * time.Second))
	var size [4]byte
	if _, err = conn.Write(frame); err == nil {
		if _, err = io.ReadFull(conn, size[:]); err == nil {
			_, err = io.CopyN(io.Discard, conn, int64(binary.BigEndian.Uint32(size[:])))
		}
	}
	return err
}

// requestAndDiscard sends an HTTP request and reads the beginning of the response, which may be an endless stream. It returns
// the status, or 0 if the connection fails.
func requestAndDiscard(d *net.Dialer, method, url, body string) int {
	client := http.Client{Transport: &http.Transport{DialContext: d.DialContext, DisableKeepAlives: true}, Timeout: 20 * time.Second}
	req, err := http.NewRequest(method, url, strings.NewReader(body))
	if err != nil {
		return 0
	}
	req.Header.Set("Content-Type", "application/json")
	resp, err := client.Do(req)
	if err != nil {
		return 0
	}
	defer resp.Body.Close()
	io.CopyN(io.Discard, resp.Body, 1)
	return resp.StatusCode
}
