//go:build integration

package commands

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/brolga-io/brolga/test/framework/harness"
)

// TestClientErrors makes the mistakes that the page describes, and checks that each client reports every text that is listed for it.
func TestClientErrors(t *testing.T) {
	harness.FullOnly(t)
	t.Parallel()
	page, err := os.ReadFile(filepath.Join(harness.Root(t), "docs/reference/client-errors.md"))
	if err != nil {
		t.Fatal(err)
	}
	for client, program := range map[string]string{"Java": "testdata/Mistakes.java", "librdkafka": "testdata/mistakes.py"} {
		t.Run(client, func(t *testing.T) {
			s := start(t, harness.Start)
			s.run(`brolga topic create orders; brolga topic create compacted -c cleanup.policy=compact
				brolga produce orders --value tea; echo secret | brolga user create alice --password-file -`)
			p := harness.Scripts().WithEnv(s.env...).Start(t, program)
			code := p.Wait(t, 5*time.Minute)
			output := p.Stdout.String() + p.Stderr.String()
			if code != 0 {
				t.Fatalf("exit code %d:\n%s", code, output)
			}
			lines := regexp.MustCompile("(?m)^- "+client+": `(.*)`$").FindAllStringSubmatch(string(page), -1)
			if len(lines) == 0 {
				t.Fatal("the page lists no errors")
			}
			for _, line := range lines {
				for text := range strings.SplitSeq(line[1], "`, `") {
					if !strings.Contains(output, text) {
						t.Errorf("the client did not report %q", text)
					}
				}
			}
			if t.Failed() {
				t.Log(output)
			}
		})
	}
}
