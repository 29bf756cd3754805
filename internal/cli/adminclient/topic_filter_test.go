package adminclient

import (
	"strings"
	"testing"
)

func TestTopicFilter(t *testing.T) {
	for _, c := range []struct{ pattern, matches, not string }{
		{"mail", "mail", "mailbox amail"},
		{"mail.*", "mail mailbox", "amail"},
		{"a,b", "a b", "ab a,b"},
		{" a , b ", "a b", "c"},
		{`"quoted"`, "quoted", `"quoted"`},
		{"a|bc", "a bc", "ac abc"},
		{"", "", "a"},
	} {
		f, err := NewTopicFilter(c.pattern)
		if err != nil {
			t.Fatal(err)
		}
		for _, name := range strings.Fields(c.matches) {
			if !f.Matches(name) {
				t.Errorf("%q does not match %s", c.pattern, name)
			}
		}
		for _, name := range strings.Fields(c.not) {
			if f.Matches(name) {
				t.Errorf("%q matches %s", c.pattern, name)
			}
		}
	}
	if _, err := NewTopicFilter("a["); err == nil || err.Error() != "a[ is an invalid regex." {
		t.Errorf("bad pattern: %v", err)
	}
}
