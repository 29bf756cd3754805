package mirror_test

import (
	"encoding/binary"
	"io"
	"net"
	"sync"
	"testing"

	"github.com/brolga-io/brolga/internal/model/wire"
)

// proxy stands between a mirror and a single source broker. It advertises itself, and can change, hold or cut the responses.
type proxy struct {
	t        *testing.T
	listener net.Listener

	mu     sync.Mutex
	target string
	// legacy limits the versions to those of Kafka 2.4.
	legacy bool
	frozen bool
	tamper func(req, resp wire.Message)
	conns  []net.Conn
}

// reads has the only requests that a mirror may send, with their newest versions in Kafka 2.4.
var reads = map[int16]int16{
	wire.APIKeyFetch: 11, wire.APIKeyListOffsets: 5, wire.APIKeyMetadata: 9, wire.APIKeyOffsetFetch: 6, wire.APIKeyFindCoordinator: 3,
	wire.APIKeyDescribeGroups: 5, wire.APIKeyListGroups: 3, wire.APIKeyApiVersions: 3, wire.APIKeyDescribeConfigs: 2,
	wire.APIKeySaslHandshake: 1, wire.APIKeySaslAuthenticate: 1, wire.APIKeyAdmin: -1, wire.APIKeyConsumerGroupDescribe: -1,
	wire.APIKeyShareGroupDescribe: -1, wire.APIKeyStreamsGroupDescribe: -1, wire.APIKeyDescribeShareGroupOffsets: -1,
	wire.APIKeyListConfigResources: -1, wire.APIKeyReadShareGroupStateSummary: -1, wire.APIKeyReadShareGroupState: -1,
}

func newProxy(t *testing.T, target string) *proxy {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	check(t, err)
	p := &proxy{t: t, listener: listener, target: target}
	t.Cleanup(func() {
		listener.Close()
		p.reconnect(func() {})
	})
	go func() {
		for nc, err := listener.Accept(); err == nil; nc, err = listener.Accept() {
			go p.serve(nc)
		}
	}()
	return p
}

func (p *proxy) locked(f func()) {
	p.mu.Lock()
	defer p.mu.Unlock()
	f()
}

// reconnect changes the proxy and cuts its connections.
func (p *proxy) reconnect(change func()) {
	p.locked(func() {
		change()
		for _, nc := range p.conns {
			nc.Close()
		}
	})
}

func (p *proxy) set(tamper func(req, resp wire.Message)) { p.locked(func() { p.tamper = tamper }) }

// onRecords returns a tamper function for the partitions of fetch responses that have records.
func onRecords(change func(*wire.FetchResponsePartitionData)) func(req, resp wire.Message) {
	return func(_, resp wire.Message) {
		if r, ok := resp.(*wire.FetchResponse); ok {
			for _, t := range r.Responses {
				for i := range t.Partitions {
					if len(t.Partitions[i].Records) > 0 {
						change(&t.Partitions[i])
					}
				}
			}
		}
	}
}

func readFrame(nc net.Conn) ([]byte, error) {
	var size uint32
	if err := binary.Read(nc, binary.BigEndian, &size); err != nil {
		return nil, err
	}
	b := make([]byte, size)
	_, err := io.ReadFull(nc, b)
	return b, err
}

func writeFrame(nc net.Conn, b []byte) {
	_, _ = nc.Write(append(binary.BigEndian.AppendUint32(nil, uint32(len(b))), b...)) // the next read fails too
}

func (p *proxy) serve(client net.Conn) {
	defer client.Close()
	var target string
	p.locked(func() { target, p.conns = p.target, append(p.conns, client) })
	broker, err := net.Dial("tcp", target)
	if err != nil {
		return
	}
	defer broker.Close()
	for request, err := readFrame(client); err == nil; request, err = readFrame(client) {
		writeFrame(broker, request)
		response, err := readFrame(broker)
		if err != nil {
			return
		}
		if response = p.rewrite(request, response); response != nil {
			writeFrame(client, response)
		}
	}
}

func (p *proxy) rewrite(request, response []byte) []byte {
	p.mu.Lock()
	defer p.mu.Unlock()
	in, out := wire.NewReader(request), wire.NewReader(response)
	h, _ := wire.DecodeRequestHeader(in)
	if _, ok := reads[h.APIKey]; !ok {
		p.t.Errorf("the mirror sent a request with key %d", h.APIKey)
	}
	if p.frozen {
		return nil
	}
	if h.APIKey == wire.APIKeyAdmin {
		return response
	}
	req, resp := wire.NewRequest(h.APIKey), wire.NewResponse(h.APIKey)
	_, _ = wire.DecodeResponseHeader(out, h.APIKey, h.APIVersion)
	req.Decode(in, h.APIVersion)
	resp.Decode(out, h.APIVersion)
	port := int32(p.listener.Addr().(*net.TCPAddr).Port)
	switch r := resp.(type) {
	case *wire.MetadataResponse:
		for i := range r.Brokers {
			r.Brokers[i].Port = port
		}
	case *wire.FindCoordinatorResponse:
		r.Port = port
		for i := range r.Coordinators {
			r.Coordinators[i].Port = port
		}
	case *wire.ApiVersionsResponse:
		for i, k := range r.ApiKeys {
			if p.legacy {
				r.ApiKeys[i].MaxVersion = reads[k.ApiKey]
			}
		}
	}
	if p.tamper != nil {
		p.tamper(req, resp)
	}
	return resp.Append(wire.AppendResponseHeader(nil, h.APIKey, h.APIVersion, h.CorrelationID), h.APIVersion)
}
