package daemon

import (
	"crypto/tls"
	"fmt"
	"io"
	"net"
	"net/http"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
	"github.com/twmb/franz-go/pkg/sasl/plain"

	"github.com/brolga-io/brolga/internal/model/adminapi"
	"github.com/brolga-io/brolga/internal/service/console/view"
)

func TestRejectedWritesAreAFinding(t *testing.T) {
	t.Parallel()
	n, admin := startWithLogins(t)
	setACL(t, admin, "alice", "*", kmsg.ACLOperationAlter, allow)
	b := newBrowser(t, n, "127.0.0.1").login("alice")
	b.await(ownCluster+"/overview", containing(`"failingClients":0`))
	configs := map[string]*string{"max.message.bytes": new("1000")}
	must(kadm.NewClient(admin).CreateTopics(t.Context(), 1, 1, configs, "split", "batches", "single"))(t)
	// send produces one batch with records of these sizes.
	send := func(topic string, sizes ...int) {
		client := must(kgo.NewClient(kgo.SeedBrokers(n.address()), kgo.ClientID(topic), kgo.ManualFlushing(),
			kgo.ProducerBatchCompression(kgo.NoCompression())))(t)
		defer client.Close()
		for _, size := range sizes {
			client.Produce(t.Context(), &kgo.Record{Topic: topic, Value: make([]byte, size)}, nil)
		}
		check(t, client.Flush(t.Context()))
	}
	send("split", 600)
	send("single", 600)
	for range adminapi.FailingCount {
		send("split", 600, 600)
		send("batches", 600, 600)
		send("single", 2000)
	}
	b.await(ownCluster+"/overview", containing("Writes to topics batches, single keep being rejected"))
	mustContain(t, b.expect(http.StatusOK, "GET", ownCluster+"/overview", ""), `"failingClients":2`)
	list := decodeJSON[view.DenialList](t, b.expect(http.StatusOK, "GET", ownCluster+"/client-errors?topic=split&hideConsole=true", ""))
	mustEqual(t, len(list.Denials), 1)
	mustEqual(t, list.Denials[0].Failing, false)
	mustContain(t, list.Denials[0].Sentence, "value of 1000")
	mustContain(t, b.expect(http.StatusOK, "GET", ownCluster+"/denials?hideConsole=true", ""), `"matched":0`)
}

func TestRejectedLoginsAndMembersAreListed(t *testing.T) {
	t.Parallel()
	n, admin := startWithLogins(t)
	b := newBrowser(t, n, "127.0.0.1").login("alice")
	b.expect(http.StatusForbidden, "GET", ownCluster+"/client-errors", "")
	mustEqual(t, strings.Contains(b.expect(http.StatusOK, "GET", ownCluster+"/overview", ""), "failingClients"), false)
	setACL(t, admin, "alice", "*", kmsg.ACLOperationAlter, allow)

	const path = ownCluster + "/client-errors?hideConsole=true"
	secured := n.Address("SASL_PLAINTEXT")
	for _, portCheck := range []string{"", "GET / HTTP/1.0\r\n\r\n"} {
		conn := must(net.Dial("tcp", secured))(t).(*net.TCPConn)
		must(io.WriteString(conn, portCheck))(t)
		_ = conn.CloseWrite() // the broker may have closed it first
		_, _ = io.ReadAll(conn)
		conn.Close()
	}
	mustContain(t, b.expect(http.StatusOK, "GET", path, ""), `"matched":0`)

	for want, option := range map[string]kgo.Opt{
		"the client does not use SASL": kgo.ClientID("anonymous"),
		"the client uses TLS":          kgo.DialTLSConfig(&tls.Config{}),
		`"name":"alice"`:               kgo.SASL(plain.Auth{User: "alice", Pass: "hunter2"}.AsMechanism()),
		"an unknown user name":         kgo.SASL(plain.Auth{User: "hunter2", Pass: "alice"}.AsMechanism()),
	} {
		client := must(kgo.NewClient(kgo.SeedBrokers(secured), option))(t)
		mustEqual(t, client.Ping(t.Context()) != nil, true)
		client.Close()
		b.await(path, containing(want))
	}
	if text := b.expect(http.StatusOK, "GET", path, ""); strings.Contains(text, "hunter2") || strings.Contains(text, "User:alice") {
		t.Errorf("a failed login reveals a password or is charged to a user: %s", text)
	}

	join := &kmsg.JoinGroupRequest{Group: "hasty", SessionTimeoutMillis: 5, ProtocolType: "consumer"}
	must(admin.SeedBrokers()[0].Request(t.Context(), join))(t)
	b.await(path, containing("The timeout is 5 ms, but group.min.session.timeout.ms is 6000"))
}

func TestOvertakenAndVanishedConsumersAreListed(t *testing.T) {
	t.Parallel()
	n := start(t, t.TempDir(), "group.min.session.timeout.ms=1", "group.initial.rebalance.delay.ms=0")
	defer n.stop()
	u := newTableUser(t, n.address())
	listed := func() string {
		query := adminapi.ClientErrorsQuery{AllErrors: true}
		return fmt.Sprint(must(adminapi.Call[adminapi.ClientErrors](t.Context(), u.Broker(1), adminapi.ClientErrorsOperation, query))(t))
	}
	for range 4 {
		u.produce("t")
	}
	must(kadm.NewClient(u.Client).DeleteRecords(t.Context(), kadm.Offsets{"t": {0: {Topic: "t", At: 3}}}))(t)
	newTableUser(t, n.address(), kgo.ConsumePartitions(map[string]map[int32]kgo.Offset{"t": {0: kgo.NewOffset().At(1).WithEpoch(0)}}))
	awaitText(t, listed, "partition 0 was 2 below the oldest retained record")

	join := &kmsg.JoinGroupRequest{Group: "g", InstanceID: new("i"), SessionTimeoutMillis: 5, RebalanceTimeoutMillis: 600_000,
		ProtocolType: "consumer", Protocols: []kmsg.JoinGroupRequestProtocol{{Name: "range"}}}
	check(t, kerr.ErrorForCode(must(join.RequestWith(t.Context(), u.Client))(t).ErrorCode))
	awaitText(t, listed, "session timeout of 5 ms")
}

// librdkafka's consumers keep asking about a deleted topic that their pattern once matched.
func TestOnlyAClientThatWantsAMissingTopicCreatedCanBeFailing(t *testing.T) {
	t.Parallel()
	n := start(t, t.TempDir(), "auto.create.topics.enable=false")
	defer n.stop()
	broker := newTableUser(t, n.address()).Broker(1)
	for topic, create := range map[string]bool{"needed": true, "remembered": false} {
		req := &kmsg.MetadataRequest{Topics: []kmsg.MetadataRequestTopic{{Topic: &topic}}, AllowAutoTopicCreation: create}
		must(req.RequestWith(t.Context(), broker))(t)
		query := adminapi.ClientErrorsQuery{AllErrors: true, Topic: topic}
		result := must(adminapi.Call[adminapi.ClientErrors](t.Context(), broker, adminapi.ClientErrorsOperation, query))(t)
		mustEqual(t, len(result.Denials[0].AgesMs) > 0, create)
	}
}
