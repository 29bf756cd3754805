package services

import "testing"

func TestTableWriterWithoutACatalog(t *testing.T) {
	const file = "bootstrap.servers=127.0.0.1:1\ntopics=a\ntables.url=file://{dir}/tables\nlisteners=none\n"
	for name, c := range map[string]struct {
		setting, want string
		starts        bool
	}{
		"says who may use it":      {"", "The table catalog may be used by nobody", true},
		"validates the users file": {"users.file={dir}/missing", "{dir}/missing", false},
	} {
		t.Run(name, func(t *testing.T) {
			output, ok := invocation{file: file + c.setting}.run(t, TableWriter(), startTableWriter)
			if ok != c.starts {
				t.Errorf("started: %t, want %t", ok, c.starts)
			}
			checkContains(t, output, c.want)
		})
	}
}
