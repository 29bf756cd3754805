//go:build integration

package commands

import (
	"bytes"
	"fmt"
	"reflect"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brolga-io/brolga/test/framework/harness"
)

func roundTrip(s shell) {
	s.run("brolga topic create from to -p 2 -c max.message.bytes=9000000 -c retention.ms=-1")
	var want []*kgo.Record
	for i, b := range [][]byte{
		nil, {}, []byte("null"), []byte("{ \"a\": 1.0 }\r\n"), {0xff, 0xfe, 0}, {0, 0, 0, 7}, {0x81, 0xa1, 'a', 0xcd, 0, 1},
		bytes.Repeat([]byte{0xff}, 1<<20),
	} {
		want = append(want, &kgo.Record{Topic: "from", Partition: 1, Key: b, Value: b, Timestamp: time.UnixMilli(int64(7 - i)),
			Headers: []kgo.RecordHeader{{Key: "h", Value: b}, {Key: "h"}, {Key: "", Value: []byte{}}}})
	}
	client := harness.NewFranz(s.T, s.address, kgo.RecordPartitioner(kgo.ManualPartitioner()), kgo.ProducerBatchMaxBytes(8<<20),
		kgo.ConsumeTopics("to"), kgo.RecordDeliveryTimeout(0))
	s.check(client.ProduceSync(s.Context(), want...).FirstErr())
	s.prints("brolga consume from --json | brolga produce to", "8 records written to to.")
	parts := func(r *kgo.Record) []any {
		return []any{r.Partition, r.Timestamp.UnixMilli(), r.Key, r.Value, r.Headers}
	}
	var copied []*kgo.Record
	for len(copied) < len(want) { // a poll can return nothing, for example after a metadata update
		fetches := client.PollFetches(s.Context())
		s.check(fetches.Err())
		copied = append(copied, fetches.Records()...)
	}
	for i, w := range want {
		if got := copied[i]; !reflect.DeepEqual(parts(got), parts(w)) {
			s.Errorf("offset %d: got %.200s", w.Offset, fmt.Sprint(parts(got)))
		}
	}
}

func producing(s shell) {
	s.run("brolga topic create small -c max.message.bytes=20000; brolga topic create keyed -p 7")
	s.run("seq 9 | brolga produce small --dry-run; seq 50000 | brolga produce small; brolga consume small | cmp - <(seq 50000)")
	s.exits(141, "brolga consume small | head -1", "^1$")
	s.exits(1, `printf 'a\nb\n%s\nc\n' "$(head -c 30000 /dev/urandom | base64 -w0)" | brolga produce small`,
		"2 records written.*line 3.*max.message.bytes")
	s.exits(1, `printf 'k:\nbad\nk:w\n' | brolga produce small --key-separator :`, "1 record written.*line 2")
	s.run("brolga produce small -k gone --tombstone -H a=b=c,d --compression zstd")
	s.prints(`brolga consume small --tail 4 --format '%k=%v%h{;%k:%v}\n'`, "null=a null=b k= gone=null;a:b=c,d")

	s.run("seq 30 | brolga produce keyed --tombstone; brolga produce keyed -k '' --tombstone")
	java := kgo.StickyKeyPartitioner(nil).ForTopic("keyed")
	for line := range strings.Lines(s.run(`brolga consume keyed --format '%p %k\n'`)) {
		got, key, _ := strings.Cut(strings.TrimSuffix(line, "\n"), " ")
		if want := java.Partition(&kgo.Record{Key: []byte(key)}, 7); got != strconv.Itoa(want) {
			s.Errorf("key %q is in partition %s, want %d", key, got, want)
		}
	}
	s.exits(1, "brolga consume keyed --json > all; brolga produce small --dry-run < all", "--repartition")
	s.exits(0, "brolga produce small --repartition < all", "31 records written")
	s.exits(2, `echo '{"key":"k","value":"v"}' | brolga produce small`, "0 records written.*--input json")
	s.run(`printf 'a\r\nb' | tee file | brolga produce small --value-file -; brolga consume small --tail 1 --format %v | cmp - file`)
	s.prints(`echo '{"value":"\ud83d\ude00"}' | brolga produce small --input json >&2; brolga consume small --tail 1`, "\U0001F600")
	s.exits(1, `printf '\0\0\0\0\1data' | brolga produce small; brolga consume small --tail 1`, "--registry.*--raw")
	s.exits(0, "brolga consume small --tail 1 --json", "valueError")
}

func ranges(s shell) {
	s.run(`brolga topic create ranges -p 2
		printf '{"partition":%d,"value":%d,"timestamp":170000000000%d}\n' 0 1 1  0 5 5  0 2 2  0 7 7  1 3 3  1 6 6 |
			brolga produce ranges --input json --allow-expired`)
	for flags, want := range map[string]string{
		"": "1 3 5 2 6 7", "-p 1": "3 6", "-n 2": "1 3", "--tail 2": "6 7", "--tail 0": "", "--tail 99 -p 1": "3 6",
		"-o 1 --until-offset 3": "5 2 6", "--until-offset 0": "", "--since 1700000000005": "5 6 7", "--until 1700000000003": "1 2",
		"--filter 'value < 6' --filter 'value > 2'": "3 5", "--filter 'value < 7' -p 0 --tail 1": "2", "--search 7": "7", "--since 1h": "",
	} {
		s.prints("brolga consume ranges "+flags, want)
	}
	s.exits(0, "brolga consume ranges -p 1 -o 9", "outside partition 1")
	s.exits(1, "brolga consume ranges -p 2", "no partition 2")
	s.exits(1, "brolga consume ranges --value-deserializer long", "failed to decode 6 records")
}

func following(s shell) {
	s.run("brolga topic create live; seq 3 | brolga produce live")
	follower, out := s.background("consume live --tail 1 --follow --filter 'value != 4' -n 3")
	out.WaitLines(1)
	s.run("seq 4 5 | brolga produce live; brolga topic add-partitions live --total 2 -y")
	s.soonExits(0, "brolga produce live -p 1 --value 6", "")
	s.check(follower.Wait())
	if got := oneLine(out.String()); got != "3 5 6" {
		s.Errorf("got %q", got)
	}
	follower, out = s.background("consume live --follow")
	out.WaitLines(6)
	s.run("brolga topic delete live -y")
	if err := follower.Wait(); err == nil || !strings.Contains(out.String(), "live was deleted") {
		s.Errorf("got %v: %s", err, out)
	}
}

func transactions(s shell) {
	s.run("brolga topic create txn txn-dlq")
	client := harness.NewFranz(s.T, s.address, kgo.TransactionalID("txn"))
	for _, value := range []string{"first", "aborted", "second", "open"} {
		s.check(client.BeginTransaction())
		origin := []kgo.RecordHeader{{Key: "__streams.errors.topic", Value: []byte("txn")}}
		s.check(client.ProduceSync(s.Context(), &kgo.Record{Topic: "txn-dlq", Value: []byte(value), Headers: origin}).FirstErr())
		if value != "open" {
			s.check(client.EndTransaction(s.Context(), value != "aborted"))
		}
	}
	s.exits(0, "brolga consume txn-dlq", "open transaction.* offset 6 on. first second$")
	s.prints("brolga consume txn-dlq --tail 1", "second")
	s.prints("brolga consume txn-dlq --isolation read_uncommitted", "first aborted second open")
	s.run("brolga consume txn-dlq -g ahead --isolation read_uncommitted; brolga consume txn-dlq -g ahead")
	s.exits(0, "brolga group describe ahead", "txn-dlq 0 7 7 0")
	s.prints("brolga redrive txn-dlq -y >&2; brolga consume txn", "first second")
	progress, err := harness.Admin(s.T, s.address).FetchOffsets(s.Context(), "sent-back.txn-dlq")
	if at := progress["txn-dlq"][0].At; err != nil || at != 5 {
		s.Errorf("the gaps between transactions take up room in the progress: offset %d, %v", at, err)
	}
}

func redriving(s shell) {
	s.run(`brolga topic create work work-dlq -c max.message.bytes=30000
		seq -f %0100g 5000 | tee want | brolga produce work-dlq -H __connect.errors.topic=work`)
	s.exits(1, "brolga redrive work-dlq", "5000 work.*--yes")
	s.exits(0, "brolga redrive work-dlq --dry-run", "5000 records from work-dlq will be")
	s.exits(1, `brolga redrive work-dlq -y --filter 'value matches "[02468]$"'`, "too scattered")
	s.exits(0, "brolga redrive work-dlq -y --filter 'offset < 10'", "10 records from")
	s.run("brolga produce work-dlq --value 'no dead letter'")
	s.exits(1, "brolga redrive work-dlq -y", "4990 records from work-dlq redriven. 10 already redriven. 1 cannot")
	s.run("brolga consume work | cmp - want")
	s.exits(0, "brolga redrive work-dlq -y --again -o 7 --until-offset 8", "1 record from")
	s.run(`brolga topic create race race-dlq; seq 3000 | tee sent | brolga produce race-dlq -H __connect.errors.topic=race
		for i in 1 2 3; do brolga redrive race-dlq -y & done; wait
		brolga consume race | cmp - sent`)
	s.run(`brolga topic create table -c cleanup.policy=compact; brolga topic create table-dlq
		seq -f k:%g 600 | brolga produce table-dlq --key-separator : -H __connect.errors.topic=table
		brolga produce table-dlq --value 'no key' -H __connect.errors.topic=table
		seq -f k:%g 601 1200 | brolga produce table-dlq --key-separator : -H __connect.errors.topic=table`)
	s.exits(1, "brolga redrive table-dlq -y", "1200 records from table-dlq redriven. 1 cannot")
	s.run("brolga consume table | cmp - <(seq 1200)")
	s.exits(1, "brolga group delete sent-back.work-dlq -y; brolga redrive work-dlq --dry-run", "5000 records from.*1 cannot")
	// A share group's dead letter has only a pointer. Its original is gone, and might have had the header.
	s.run(`brolga topic create gone gone-dlq; echo '{"value":null}' |
		brolga produce gone-dlq --input json -H __dlq.errors.topic=gone -H __dlq.errors.partition=0 -H __dlq.errors.offset=0`)
	s.exits(1, `brolga redrive gone-dlq -y --filter 'headers.tenant == "acme"'`, "original record no longer exists")
}

func TestSchemas(t *testing.T) {
	t.Parallel()
	s := startWithRegistry(t)
	s.run(`brolga topic create proto proto-copy
		echo 'syntax = "proto3"; message A { string a = 1; } message B { int32 n = 1; }' > s.proto
		brolga schema register proto-value s.proto
		echo '{"n":7}' | brolga produce proto --value-schema proto-value:1 --value-message B
		brolga consume proto --json | tee line | brolga produce proto-copy; sed -i 's/n\\":7/n\\":8/' line`)
	s.exits(1, "brolga produce proto-copy < line", "edited")
	s.run("brolga produce proto-copy --value-schema 1 --value-message B < line")
	s.prints("brolga consume proto-copy --filter 'value.n > 6'", `{"n":7} {"n":8}`)
	s.exits(1, `echo '{"x":1}' | brolga produce proto --value-schema latest`, "line 1.*does not match")
	down := "brolga consume proto --request-timeout 1s --registry http://" + freeAddress(s.T)
	s.exits(1, down, "failed to decode 1 record")
	s.exits(1, down+" --filter 'value.n == 7'", "might match")
	s.exits(0, down+" --raw", "")
	s.exits(1, down+` --filter 'not value contains "n"'`, "might match")
	s.exits(0, down+" --filter 'offset == 9'", "^$")
	s.exits(0, down+" --raw --search missing", "^$")
	s.exits(1, "brolga produce proto-copy --value-schema 1 < line", "type B, not A")

	s.run(`brolga topic create union; fields='"type":"record","fields":[{"name":"id","type":"int"}]'
		echo '[{"name":"Created",'$fields'},{"name":"Deleted",'$fields'}]' > s.avsc; brolga schema register union-value s.avsc
		echo '{"Deleted":{"id":100}}' | brolga produce union --value-schema latest
		brolga consume union --json | brolga produce union --value-schema latest
		cmp <(brolga consume union --raw -n 1) <(brolga consume union --raw -o 1)
		printf '\0\0\0\0\77poison' | brolga produce union --raw`)
	s.exits(1, strings.Replace(down, "proto", "union -n 1", 1), "failed to decode") // it has the size of a long
	for _, group := range []string{"plain", "member --follow", "filtered --filter 'value.id == 1'"} {
		s.exits(1, "brolga consume union -g "+group, "stays at offset 2")
		s.exits(0, "brolga group describe "+strings.Fields(group)[0], "union 0 2 3 1")
	}
	s.exits(1, "brolga topic delete _schemas", "stores the schemas.*--yes")
	s.exits(1, "brolga produce _schemas -k k --value v", "--force")
	s.exits(1, "brolga produce proto --raw -k k --value v -H __connect.errors.topic=_schemas; brolga redrive proto -y",
		"only the schema registry")
}
