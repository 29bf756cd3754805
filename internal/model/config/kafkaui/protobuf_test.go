package kafkaui

import (
	"fmt"
	"strings"
	"testing"
)

func TestProtobufFileIsTranslatedOrReported(t *testing.T) {
	const yaml = `SPRING_APPLICATION_JSON=
kafka.clusters:
  - defaultValueSerde: First
    serde:
      - name: First
        className: io.kafbat.ui.serdes.builtin.ProtobufFileSerde
        topicValuesPattern: a|b
        properties: {protobufFilesDir: /d, protobufMessageName: A, protobufMessageNameForKey: K}
      - name: ProtobufFile
        properties:
          protobufFiles: [/x, /y]
          protobufMessageNameByTopic: {auth.v1: B, auth-v1: C, "[Auth_v1]": D}`
	const k, serde = "KAFKA_CLUSTERS_0_", "KAFKA_CLUSTERS_0_SERDE_0_"
	for _, c := range []struct {
		environ       []string
		want, warning string
	}{
		{[]string{yaml}, `a|b=A[/d] Auth_v1=D[/x /y] auth-v1=C[/x /y] auth\.v1=B[/x /y] .*=A[/d]`, "only to values"},
		{[]string{serde + "NAME=ProtobufFile", serde + "PROPERTIES_PROTOBUFFILES=/x,/y", serde + "PROPERTIES_PROTOBUFMESSAGENAMEBYTOPIC_A_B=A"},
			`a\.b=A[/x /y]`, ""},
		{[]string{k + "NAME=k", k + "PROTOBUFFILE=/x", k + "PROTOBUFMESSAGENAME=A"}, ".*=A[/x]", ""},
		{[]string{k + "DEFAULTVALUESERDE=String", k + "PROTOBUFFILE=/x", k + "PROTOBUFMESSAGENAME=A"}, "", "applies to no topic"},
		{[]string{k + "PROTOBUFFILE=/x"}, "", "names a type"},
		{[]string{serde + "NAME=Custom", serde + "PROPERTIES_PROTOBUFMESSAGENAME=A"}, "", "PROTOBUFMESSAGENAME because the console does not"},
		{[]string{`SPRING_APPLICATION_JSON={"kafka.clusters.0.protobufMessageName=(": "A"}`}, "", "Ignoring"},
	} {
		s, err := Load(append(c.environ, "_=/bin/brolga"))
		if err != nil {
			t.Fatal(err)
		}
		var got []string
		for _, p := range s.ProtobufTypes(k) {
			got = append(got, fmt.Sprintf("%s=%s%s", p.Topics, p.Message.Value, p.Paths))
		}
		warnings, err := s.Check()
		warned := strings.Join(warnings, "\n")
		if err != nil {
			t.Errorf("%s: %v", c.environ, err)
		}
		if types := strings.Join(got, " "); types != c.want {
			t.Errorf("%s: got types %q, want %q", c.environ, types, c.want)
		}
		if !strings.Contains(warned, c.warning) || (c.warning == "" && warned != "") {
			t.Errorf("%s: got warnings %q, want %q", c.environ, warnings, c.warning)
		}
	}
}
