//go:build integration && linux

package compat

import (
	"context"
	"encoding/binary"
	"fmt"
	"io"
	"net"
	"reflect"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
	"golang.org/x/sys/unix"

	"github.com/brolga-io/brolga/internal/wire"
	"github.com/brolga-io/brolga/test/harness"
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
				v.Field(f).SetInt(2) // a topic
			case name == "Acks":
				v.Field(f).SetInt(1)
			case name == "SessionEpoch":
				v.Field(f).SetInt(0) // opens a session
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

// TestNoRequestExhaustsMemory sends requests that expand as much as possible, of every API that the broker lists, from four
// connections at once. The client may describe the resource "wide" and do nothing else. The broker is limited to 1 GiB, and
// has to serve another client throughout.
func TestNoRequestExhaustsMemory(t *testing.T) {
	if harness.Kafka() {
		t.Skip("Kafka has no such budget")
	}
	b := harness.Start(t, "authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer", "super.users=User:ANONYMOUS")
	client, err := kgo.NewClient(kgo.SeedBrokers(b.Address), kgo.DefaultProduceTopic("normal"))
	if err != nil {
		t.Fatal(err)
	}
	defer client.Close()
	admin := kadm.NewClient(client)
	_, err1 := admin.CreateTopic(t.Context(), 1, 1, nil, "normal")
	_, err2 := admin.CreateTopic(t.Context(), 300, 1, nil, "wide")
	_, err3 := admin.CreateACLs(t.Context(), kadm.NewACLs().Allow("User:ANONYMOUS").Topics("normal").Operations(kadm.OpWrite).
		ResourcePatternType(kadm.ACLPatternLiteral))
	_, err4 := admin.CreateACLs(t.Context(), kadm.NewACLs().Allow("User:ANONYMOUS").Topics("wide").
		Operations(kadm.OpDescribe, kadm.OpDescribeConfigs).ResourcePatternType(kadm.ACLPatternLiteral))
	if err1 != nil || err2 != nil || err3 != nil || err4 != nil {
		t.Fatal(err1, err2, err3, err4)
	}
	b.Stop(t)
	// The broker reads its limit when it starts, so the limit has to be inherited.
	b.Wrapper = []string{"sh", "-c", `ulimit -d 1048576; exec "$@"`, "sh"}
	b.Restart(t, "super.users=User:nobody")
	var limit unix.Rlimit
	if err := unix.Prlimit(b.Pid(), unix.RLIMIT_DATA, nil, &limit); err != nil || limit.Cur != 1<<30 {
		t.Fatalf("the broker's limit is %d: %v", limit.Cur, err)
	}
	served, err := kmsg.NewPtrApiVersionsRequest().RequestWith(t.Context(), client)
	if err != nil {
		t.Fatal(err)
	}
	for _, api := range served.ApiKeys {
		for i, a := range amplifiers {
			if i == 1 && !harness.Full() && api.ApiKey%8 != 7 && api.ApiKey != wire.APIKeyMetadata {
				continue // the slowest one
			}
			version := api.MaxVersion
			if api.ApiKey == wire.APIKeyFetch || api.ApiKey == wire.APIKeyProduce {
				version = 12 // the last with topic names
			}
			req := wire.NewRequest(api.ApiKey)
			a.fill(reflect.ValueOf(req).Elem(), 0, 0)
			frame := wire.RequestHeader{APIKey: api.ApiKey, APIVersion: version}.Append(make([]byte, 4))
			frame = req.Append(frame, version)
			binary.BigEndian.PutUint32(frame, uint32(len(frame)-4))
			what, logged := fmt.Sprintf("%s with %s", kmsg.NameForKey(api.ApiKey), a.name), len(b.Log())
			var attackers sync.WaitGroup
			for range 4 {
				attackers.Go(func() { sendAndDiscard(b.Address, frame) })
			}
			ctx, cancel := context.WithTimeout(t.Context(), 30*time.Second)
			err := client.ProduceSync(ctx, kgo.StringRecord(what)).FirstErr()
			attackers.Wait()
			if err == nil {
				err = client.ProduceSync(ctx, kgo.StringRecord(what)).FirstErr()
			}
			if cancel(); err != nil {
				t.Fatalf("during %s: %v", what, err)
			}
			if n := len(b.Log()) - logged; n > 256<<10 {
				t.Errorf("%s wrote %d bytes of log", what, n)
			}
		}
	}
}

// sendAndDiscard sends a request and reads its response. The broker may close the connection instead.
func sendAndDiscard(address string, frame []byte) {
	conn, err := net.Dial("tcp", address)
	if err != nil {
		return
	}
	defer conn.Close()
	conn.SetDeadline(time.Now().Add(20 * time.Second))
	var size [4]byte
	if _, err := conn.Write(frame); err == nil {
		if _, err := io.ReadFull(conn, size[:]); err == nil {
			io.CopyN(io.Discard, conn, int64(binary.BigEndian.Uint32(size[:])))
		}
	}
}
