//go:build integration

package compat

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/brolga-io/brolga/internal/base/sched/waittest"
	"github.com/brolga-io/brolga/test/framework/harness"
)

// TestClientsGuide runs the producer and the consumer of each language exactly as docs/use/clients.md shows them.
func TestClientsGuide(t *testing.T) {
	t.Parallel()
	harness.NotInProfile(t, "the examples do not authenticate")
	guide, err := os.ReadFile(filepath.Join(harness.Root(t), "docs/use/clients.md"))
	if err != nil {
		t.Fatal(err)
	}
	programs := regexp.MustCompile("(?s)`(\\w+\\.\\w+)`:\n\n```\\w+\n(.*?)```").FindAllStringSubmatch(string(guide), -1)
	if len(programs) != 8 {
		t.Fatalf("found %d programs, want a producer and a consumer in four languages", len(programs))
	}
	for i := 0; i < len(programs); i += 2 {
		t.Run(filepath.Ext(programs[i][1])[1:], func(t *testing.T) {
			broker := harness.Start(t, "group.initial.rebalance.delay.ms=0")
			harness.CreateTopic(t, broker.Address, "greetings", 1)
			save := func(program []string) string {
				path := filepath.Join(t.TempDir(), program[1])
				if err := os.WriteFile(path, []byte(strings.ReplaceAll(program[2], "localhost:9092", broker.Address)), 0o600); err != nil {
					t.Fatal(err)
				}
				return path
			}
			if r := harness.RunScript(t, save(programs[i])); r.Code != 0 {
				t.Fatalf("the producer exited with %d: %s%s", r.Code, r.Stdout, r.Stderr)
			}
			consumer := harness.Scripts().Start(t, save(programs[i+1]))
			consumer.Stdout.Until(t, waittest.Timeout, "the record", func(out string) bool { return strings.Contains(out, "alice: hello\n") })
		})
	}
}
