package api

import (
	"bytes"
	"testing"
	"time"

	"github.com/brolga-io/brolga/internal/base/vfs/vfstest"
	"github.com/brolga-io/brolga/internal/broker/replica"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// FuzzProduceRequest compares the hand-written parser with the generated decoder. Both accept
// the same requests and return the same content.
func FuzzProduceRequest(f *testing.F) {
	for version := int16(3); version <= 13; version++ {
		req := produceTo("topic", 3, -1, records("a"))
		req.TopicData = append(req.TopicData, produceTo("u", 0, 1, nil).TopicData...)
		f.Add(version, req.Append(nil, version))
	}
	f.Fuzz(func(t *testing.T, version int16, body []byte) {
		version = 3 + (version&0x7fff)%11
		header := []byte{0, 0, 0, byte(version), 0, 0, 0, 1, 0xff, 0xff}
		if version >= produceFlexibleFrom {
			header = append(header, 0)
		}
		var view produceRequest
		took := view.parse(append(header, body...), maxElements)
		var want wire.ProduceRequest
		r := wire.NewReader(body)
		want.Decode(r, version)
		if took != (r.Err() == nil) {
			t.Fatalf("version %d: view took it: %v, decoder: %v", version, took, r.Err())
		}
		if !took {
			return
		}
		requireEqual(t, view.acks, want.Acks, "version %d: acks", version)
		requireEqual(t, view.timeoutMs, want.TimeoutMs, "version %d: timeout", version)
		requireEqual(t, len(view.topics), len(want.TopicData), "version %d: topics", version)
		requireEqual(t, view.transactionalID == nil, want.TransactionalId == nil, "version %d: whether the transactional ID is null", version)
		for i, topic := range want.TopicData {
			got := view.topics[i]
			requireEqual(t, string(got.name), topic.Name, "version %d topic %d: name", version, i)
			requireEqual(t, got.id, topic.TopicId, "version %d topic %d: ID", version, i)
			requireEqual(t, got.count, len(topic.PartitionData), "version %d topic %d: partitions", version, i)
			for j, p := range topic.PartitionData {
				part := view.partitions[got.first+j]
				requireEqual(t, part.index, p.Index, "version %d topic %d partition %d: index", version, i, j)
				if !bytes.Equal(part.records, p.Records) || (part.records == nil) != (p.Records == nil) {
					t.Fatalf("version %d topic %d partition %d: got the records %#v, want %#v", version, i, j, part.records, p.Records)
				}
			}
		}
	})
}

// FuzzDataPath sends arbitrary frames for the APIs of the data path. The next valid request
// must work.
func FuzzDataPath(f *testing.F) {
	for key, req := range map[int16]wire.Request{
		0: produceTo("t", 0, 1, records("a")), 1: fetchFrom("t", 0, 0), 2: &wire.ListOffsetsRequest{},
		18: softwareRequest("a", "1"), 22: &wire.InitProducerIdRequest{}, 23: &wire.OffsetForLeaderEpochRequest{},
	} {
		api, _ := wire.LookupAPI(key)
		for version := api.MinVersion; version <= api.MaxVersion; version++ {
			f.Add(key, version, req.Append(nil, version))
		}
	}
	b := newDataBrokerWith(f, vfstest.NewMem(), replica.FetchLimits{MaxWait: time.Millisecond})
	b.topic("t", 1)
	f.Fuzz(func(t *testing.T, key, version int16, body []byte) {
		h := wire.RequestHeader{APIKey: key, APIVersion: version, CorrelationID: 1}
		if _, known := wire.LookupAPI(key); !known {
			return
		}
		switch key {
		case 0, 1, 2, 18, 22, 23:
		default:
			return // these APIs depend on components that this test does not set up
		}
		b.replay(rawFrame(h.Append(nil), body), 3, 3)
		c := &client{t: t, c: b.dial()}
		defer c.c.Close()
		if got := c.produce(9, produceTo("t", 0, 1, records("next"))); got.ErrorCode != 0 {
			t.Fatalf("the next produce: %v", got.ErrorCode.Name())
		}
	})
}
