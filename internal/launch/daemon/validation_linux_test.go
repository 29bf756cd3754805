package daemon

import (
	"bufio"
	"bytes"
	"encoding/binary"
	"fmt"
	"io"
	"log/slog"
	"math/rand/v2"
	"net"
	"net/http"
	"runtime"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
	"golang.org/x/sys/unix"

	"github.com/brolga-io/brolga/internal/broker/node"
	"github.com/brolga-io/brolga/internal/launch/services"
	"github.com/brolga-io/brolga/internal/model/batch"
	"github.com/brolga-io/brolga/internal/model/config"
)

// brokerCPU returns the CPU time of this process without that of the calling thread, which is the client.
func brokerCPU() time.Duration {
	var process, thread unix.Timespec
	_ = unix.ClockGettime(unix.CLOCK_PROCESS_CPUTIME_ID, &process)
	_ = unix.ClockGettime(unix.CLOCK_THREAD_CPUTIME_ID, &thread)
	return time.Duration(process.Nano() - thread.Nano())
}

// BenchmarkSchemaValidation reports the broker's CPU time for a topic with validation relative to one without, for
// batches of 100 records of 100 bytes. The target is at most 1.25. Each iteration sends one request to each topic.
func BenchmarkSchemaValidation(b *testing.B) {
	check := func(err error) {
		if err != nil {
			b.Fatal(err)
		}
	}
	cfg, err := config.Load(config.Standalone(), settings(b.TempDir(), anyRegistryPort))
	check(err)
	n, err := startInstance(b.Context(), cfg, node.Options{Log: slog.New(slog.DiscardHandler)})
	check(err)
	defer n.Close()
	client, err := kgo.NewClient(kgo.SeedBrokers(n.Address("PLAINTEXT")))
	check(err)
	defer client.Close()
	for _, topic := range []string{"false", "true"} {
		_, err := kadm.NewClient(client).CreateTopic(b.Context(), 1, 1, map[string]*string{"confluent.value.schema.validation": &topic}, topic)
		check(err)
	}
	versions := n.URLs[services.RegistryKey] + "/subjects/true-value/versions"
	resp, err := http.Post(versions, "application/json", strings.NewReader(`{"schema":"\"int\""}`))
	check(err)
	resp.Body.Close()
	conn, err := net.Dial("tcp", n.Address("PLAINTEXT"))
	check(err)
	defer conn.Close()
	in := bufio.NewReader(conn)

	for _, codec := range []batch.Codec{batch.None, batch.LZ4} {
		b.Run(codec.String(), func(b *testing.B) {
			runtime.LockOSThread()
			defer runtime.UnlockOSThread()
			o := batch.NoProducer()
			o.Codec = codec
			records := batch.NewBuilder(o)
			for range 100 {
				records.Append(time.Now().UnixMilli(), nil, fmt.Appendf([]byte{0, 0, 0, 0, 1}, "%095d", rand.Uint64()))
			}
			run := func(topic string, requests int) time.Duration {
				req := &kmsg.ProduceRequest{Version: 7, Acks: 1, Topics: []kmsg.ProduceRequestTopic{
					{Topic: topic, Partitions: []kmsg.ProduceRequestTopicPartition{{Records: records.Build(nil)}}},
				}}
				frame, response := kmsg.NewRequestFormatter().AppendRequest(nil, req, 1), make([]byte, 1024)
				errorAt := 4 + 4 + 2 + len(topic) + 4 + 4 // after the correlation ID, the topic and the partition index
				started := brokerCPU()
				for range requests {
					_, err := conn.Write(frame)
					check(err)
					_, err = io.ReadFull(in, response[:4])
					check(err)
					_, err = io.ReadFull(in, response[:binary.BigEndian.Uint32(response)])
					check(err)
					if code := response[errorAt : errorAt+2]; !bytes.Equal(code, []byte{0, 0}) {
						b.Fatalf("error code %v", code)
					}
				}
				return brokerCPU() - started
			}
			var plain, validated time.Duration
			for left := b.N; left > 0; left -= 200 { // alternate, so that noise affects both
				plain += run("false", min(left, 200))
				validated += run("true", min(left, 200))
			}
			b.ReportMetric(float64(plain)/float64(b.N), "plain-cpu-ns/op")
			b.ReportMetric(float64(validated)/float64(plain), "cpu-ratio")
		})
	}
}
