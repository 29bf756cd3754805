package console

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brolga-io/brolga/internal/client/records"
	"github.com/brolga-io/brolga/internal/service/console/view"
)

type exportedLine = records.JSONRecord[*string]

func TestExportIsOldestFirst(t *testing.T) {
	t.Parallel()
	w := newTestEnv(t)
	w.topic("t", 2)
	w.fill("t", 2, 6, func(i int) string { return text(i) })
	next := get[view.MessagePage](w, "GET", "topics/t/messages?limit=2", nil).Next

	for query, want := range map[string]string{
		"":                            "0 1 2 3 4 5",
		"limit=3":                     "3 4 5",
		"limit=9":                     "0 1 2 3 4 5",
		"limit=2&partitions=0":        "2 4",
		"limit=2&until=1700000004000": "2 3",
		"limit=1&q=key-1":             "1",
		"limit=2&position=oldest":     "0 1",
		"cursor=" + next:              "0 1 2 3",
		"limit=1&cursor=" + next:      "3",
	} {
		_, export := w.send("GET", "topics/t/messages/export?"+query, nil)
		var got []string
		for _, line := range readLines[exportedLine](t, export) {
			got = append(got, *line.Value)
		}
		if !slices.Equal(got, strings.Fields(want)) {
			t.Errorf("%q: got %v, want %s", query, got, want)
		}
	}
}

func TestCSVExportHasBinaryDataInBase64(t *testing.T) {
	t.Parallel()
	w := newTestEnv(t)
	w.topic("t", 1)
	record := &kgo.Record{
		Topic: "t", Value: []byte{0, 0xff}, Timestamp: time.UnixMilli(1), Headers: []kgo.RecordHeader{{Key: "h", Value: []byte("v")}},
	}
	if err := w.client().ProduceSync(t.Context(), record).FirstErr(); err != nil {
		t.Fatal(err)
	}

	_, got := w.send("GET", "topics/t/messages/export?format=csv", nil)
	const want = "partition,offset,timestamp,key,value,headers,encoding,keyDeserializer,valueDeserializer,keyError,valueError\n" +
		`0,0,1970-01-01T00:00:00.001Z,,AP8=,"[{""name"":""h"",""value"":""dg==""}]",base64,,,,` + "\n"
	if got != want {
		t.Errorf("got\n%swant\n%s", got, want)
	}
}

func TestRawExportHasTheStoredBytes(t *testing.T) {
	t.Parallel()
	w := newTestEnv(t)
	w.topic("t", 1)
	w.fill("t", 1, 1, func(int) string { return "\x81\xa2id\xcd\x04\xd2" }) // {"id":1234} in MessagePack

	for query, want := range map[string]string{
		"format=csv":                 "1234}",
		"format=csv&raw=true":        ",gaJpZM0E0g==,",
		"format=csv&raw=true&q=1234": ",gaJpZM0E0g==,",
		"raw=true":                   `"value":"gaJpZM0E0g=="`,
	} {
		if _, got := w.send("GET", "topics/t/messages/export?"+query, nil); !strings.Contains(got, want) {
			t.Errorf("%s: %s lacks %s", query, got, want)
		}
	}
}

func TestRequestBodyMayHaveAByteOrderMark(t *testing.T) {
	t.Parallel()
	w := newTestEnv(t)
	if status, _, body := w.raw("POST", "/api/v1/clusters/fake/topics", "\ufeff"+`{"name":"t"}`); status/100 != 2 {
		t.Errorf("got %d %s", status, body)
	}
}
