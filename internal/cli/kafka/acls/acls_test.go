package acls

import (
	"io"
	"strings"
	"testing"

	"golang.org/x/text/encoding/unicode"

	"github.com/brolga-io/brolga/internal/cli/clitest"
)

// answers returns how three prompts understand their input, as y or n for each. It calls afterFirst after the first.
func answers(t *testing.T, stdin io.Reader, afterFirst func()) (got string) {
	t.Helper()
	env, _, _ := clitest.Env("")
	env.Stdin = stdin
	tool := &aclTool{aclOptions: newACLOptions(), env: env}
	if err := tool.parse(env, strings.Fields("--bootstrap-server unused:1 --remove --topic t")); err != nil {
		t.Fatal(err)
	}

	for i := range 3 {
		got += map[bool]string{true: "y", false: "n"}[tool.confirmed("Sure?")]
		if i == 0 {
			afterFirst()
		}
	}
	return got
}

func TestPipedRepliesAreText(t *testing.T) {
	t.Parallel()
	for text, want := range map[string]string{"y\nn\nY": "yny", "y\r\ny\r\n": "yyn", "\ny\nyes\n": "nyn", "y\n\n": "ynn", "": "nnn"} {
		for _, saved := range []string{text, "\ufeff" + text} {
			if got := answers(t, strings.NewReader(saved), func() {}); got != want {
				t.Errorf("%q: got %s, want %s", saved, got, want)
			}
		}
	}
}

func TestFirstReplyMayBeInUTF16(t *testing.T) {
	t.Parallel()
	saved, _ := unicode.UTF16(unicode.LittleEndian, unicode.UseBOM).NewEncoder().String("y\r\nn\r\n")
	if got := answers(t, strings.NewReader(saved), func() {}); got != "ynn" {
		t.Errorf("got %s, want ynn", got)
	}
}

func TestShortReplyDoesNotWaitForMore(t *testing.T) {
	t.Parallel()
	later := strings.NewReader("n\ny\n")
	got := answers(t, io.MultiReader(strings.NewReader("y\n"), later), func() {
		if later.Len() == 0 {
			t.Error("the first prompt waited for the second reply")
		}
	})
	if got != "yny" {
		t.Errorf("got %s, want yny", got)
	}
}
