//go:build integration

package helm

import (
	"os"
	"regexp"
	"strings"
	"testing"
)

func TestValuesInTheStoreGuide(t *testing.T) {
	guide, err := os.ReadFile("docs/operate/object-stores.md")
	if err != nil {
		t.Fatal(err)
	}
	cases := []struct{ set, want, unwanted string }{
		{"", `eks.amazonaws.com/role-arn: arn|KAFKA_STORAGE_S3_REGION value: "eu-west-1"`, "AWS_"},
		{"", `azure.workload.identity/client-id:|azure.workload.identity/use: "true"|KAFKA_STORAGE_URL value: "abfss://`, "AZURE_"},
		{"storage.endpoint=https://myaccount.test", "name: brolga-azure key: AZURE_STORAGE_CONNECTION_STRING|STORAGE_AZURE_ENDPOINT", "AWS_"},
		{"", `name: brolga-gcs key: AWS_SECRET_ACCESS_KEY|KAFKA_STORAGE_S3_ENDPOINT value: "https://storage.googleapis.com"`, "AZURE_"},
	}
	examples := regexp.MustCompile("(?s)```yaml(.*?)```").FindAllStringSubmatch(string(guide), -1)
	if len(examples) != len(cases) {
		t.Fatalf("the guide has %d examples, want %d", len(examples), len(cases))
	}
	for i, c := range cases {
		out, err := run(examples[i][1], tool(t, "helm"), "template", "brolga", chart, "--values", "-", "--set", c.set)
		if err != nil {
			t.Fatal(err)
		}
		out = strings.Join(strings.Fields(out), " ")
		for want := range strings.SplitSeq(c.want, "|") {
			if !strings.Contains(out, want) || strings.Contains(out, c.unwanted) {
				t.Errorf("example %d lacks %s or has %s", i+1, want, c.unwanted)
			}
		}
	}
}
