//go:build integration

package commands

import (
	"io"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/brolga-io/brolga/test/framework/harness"
)

// seedExport writes records with a schema, a tombstone, binary data, a detected format, awkward headers and a large value.
const seedExport = `brolga topic create from to -c max.message.bytes=9000000
for topic in from to; do
  echo '{"type":"record","name":"R","fields":[{"name":"n","type":["null","int","long"]}]}' |
    brolga schema register $topic-value - --type avro
done
echo '{"n": {"long": 1}}' | brolga produce from --key k
brolga produce from --key k --tombstone
brolga topic create bytes bytes-copy -c max.message.bytes=9000000
brolga produce bytes --input json <<'END'
{"key":"AP/+","keyEncoding":"base64","value":"gaJpZM0E0g==","valueEncoding":"base64"}
{"key":"","value":"","headers":[{"name":"h","value":null},{"name":"h","value":""}]}
{"value":"{ \"a\": \"<\u2028\" }\r\n","headers":[{"name":"/w==","nameEncoding":"base64","value":"gaJpZM0E0g==","valueEncoding":"base64"}]}
{"value":"AAAAAGNkYXRh","valueEncoding":"base64"}
END
head -c 3000000 /dev/zero | tr '\0' '\377' | brolga produce bytes --value-file -`

func TestConsoleExportLoadsAgain(t *testing.T) {
	t.Parallel()
	if harness.Kafka() {
		t.Skip("Kafka has no console")
	}
	console := "http://" + freeAddress(t)
	s := newShell(t, harness.Start(t, "console.listener="+console, "schema.registry.listener=http://"+freeAddress(t)).Address)
	s.run(seedExport)

	for from, to := range map[string]string{"from": "to", "bytes": "bytes-copy"} {
		response, err := http.Get(console + "/api/v1/clusters/brolga/topics/" + from + "/messages/export")
		s.check(err)
		export, err := io.ReadAll(response.Body)
		s.check(err)
		s.check(response.Body.Close())

		// consume exits with 1 after it has printed a record that it cannot decode.
		if want := s.run("brolga consume " + from + " --json || true"); string(export) != want {
			t.Errorf("the console exported\n%.2000s\nbut consume printed\n%.2000s", export, want)
		}

		s.check(os.WriteFile(filepath.Join(s.dir, "export.ndjson"), export, 0o600))
		s.run("brolga produce " + to + " < export.ndjson")
		want := strings.ReplaceAll(s.run("brolga consume --raw --json "+from), `"topic":"`+from, `"topic":"`+to)
		if got := s.run("brolga consume --raw --json " + to); got != want {
			t.Errorf("the copy has\n%.2000s\nwant\n%.2000s", got, want)
		}
	}
}
