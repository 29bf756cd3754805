package apply

import (
	"io/fs"
	"strings"
	"testing"
)

func parseText(text string) (*File, error) {
	p := &parser{}
	p.lookupEnv = func(name string) (string, bool) { return map[string]string{"SET": "s3cret"}[name], name == "SET" }
	p.readFile = func(_, name string) ([]byte, error) {
		if text, ok := map[string]string{"pw": "s3cret\n", "empty": "\n"}[name]; ok {
			return []byte(text), nil
		}
		return nil, fs.ErrNotExist
	}
	return p.parse(source{name: "f", text: []byte(text)})
}

var mistakes = map[string]string{
	"# nothing":                                                     "f:1: the file is empty",
	"- a":                                                           "f:1: the file must be a mapping",
	"topics: []\n---\nacls: []":                                     "f:2: the file has a second YAML document",
	"topics: []\ntopics: []":                                        `f:2: invalid YAML: mapping key "topics" already defined`,
	"topics:\n\t- name: a":                                          "f:2: invalid YAML",
	"topics: &a [*a]":                                               "contains itself",
	"acls: []\ntopic:\n- name: a":                                   `f:2: unknown field "topic"`,
	"topics:":                                                       "f:1: topics must be a list",
	"topics: [orders]":                                              "f:1: a topic must be a mapping",
	"topics: [{}]":                                                  `f:1: a topic requires the field "name"`,
	"topics:\n- name: a b":                                          "f:2: invalid topic name",
	"topics:\n- name: !env NAME":                                    "f:2: name has the unsupported YAML tag",
	"topics:\n- name: _schemas":                                     "f:2: _schemas is an internal topic",
	"topics:\n- name: a.b\n- name: a_b":                             "f:3: topic a_b is already defined on line 2",
	"topics:\n- name: a\n  partitions: 0":                           "f:3: partitions must be a whole number",
	"topics:\n- name: a\n  configs:\n    x: 1":                      `f:4: unknown topic config "x"`,
	"configs:\n  log.retention.ms: 7GiB":                            "f:2: invalid value 7GiB",
	"configs:\n  log.cleanup.policy:":                               "f:2: log.cleanup.policy has no value",
	"configs:\n  log.retention.hours: 1":                            "f:2: log.retention.hours cannot be changed",
	"configs:\n  ssl.key.password: s3cret":                          "f:2: ssl.key.password is a secret",
	"users:\n- name: a\n  password: s3cret":                         "f:3: the file must not contain passwords",
	"users:\n- name: a\n  passwordEnv: UNSET":                       "f:3: the environment variable UNSET",
	"users:\n- name: a\n  passwordFile: empty":                      "f:3: failed to read the password",
	"users:\n- name: a\n- name: a":                                  "f:3: user a is already defined",
	"roles:\n- name: r\n  members:\n  - alice":                      `f:4: invalid value "alice"`,
	"acls:\n- principal: alice":                                     "f:2: invalid principal",
	"acls:\n- resource: topic\n  host:":                             "f:3: host has no value",
	"acls:\n- resource: topic\n  permission: no":                    "f:3: invalid permission",
	"acls:\n- operations: [Any]":                                    `f:2: invalid value "Any"`,
	"quotas:\n- {user: a, ip: b, limits: {}}":                       "f:2: a quota applies either",
	"quotas:\n- limits: {producer_byte_rate: 1MB}":                  "f:2: producer_byte_rate must be a positive number",
	"schemas:\n- {subject: s, file: a.avsc}":                        "f:2: failed to read the schema",
	"schemas:\n- {subject: s, type: avro, schema: x}":               "f:2: invalid avro schema",
	"schemas:\n- {subject: s, references: [{name: n, subject: s}]}": "f:2: a schema must come after",
}

func TestMistakesAreReportedWithTheirLines(t *testing.T) {
	t.Parallel()
	for text, want := range mistakes {
		if _, err := parseText(text); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: got %v, want %s", text, err, want)
		} else if strings.Contains(err.Error(), "s3cret") {
			t.Errorf("%q: the error reveals the password: %v", text, err)
		}
	}
}

func TestValuesKeepTheirSpelling(t *testing.T) {
	t.Parallel()
	f, err := parseText(`
topics:
  - &base {name: 007, partitions: 010, configs: {cleanup.policy: [compact, delete], retention.ms: 9223372036854775807}}
  - {<<: *base, name: no}
users: [{name: 1e3, passwordFile: pw}]
`)
	if err != nil {
		t.Fatal(err)
	}
	merged := f.Topics[1]
	for _, c := range []struct{ what, got, want string }{
		{"the first topic's name", f.Topics[0].Name, "007"},
		{"the merged topic's name", merged.Name, "no"},
		{"cleanup.policy", merged.Configs["cleanup.policy"], "compact,delete"},
		{"retention.ms", merged.Configs["retention.ms"], "9223372036854775807"},
		{"the user's name", f.Users[0].Name, "1e3"},
		{"the password", f.Users[0].password, "s3cret"},
	} {
		if c.got != c.want {
			t.Errorf("%s is %q, want %q", c.what, c.got, c.want)
		}
	}
	if merged.Partitions != 10 {
		t.Errorf("the merged topic has %d partitions, want 10", merged.Partitions)
	}
}

func TestAliasesCountTowardsTheFileSize(t *testing.T) {
	t.Parallel()
	policy := "[&s " + strings.Repeat("x", 100_000) + strings.Repeat(",*s", 400) + "]"
	_, err := parseText("topics:\n- name: a\n  configs:\n    cleanup.policy: " + policy)
	if err == nil || !strings.Contains(err.Error(), "with its aliases expanded") {
		t.Errorf("got %.200v", err)
	}
}

func FuzzParse(f *testing.F) {
	for text := range mistakes {
		f.Add(text)
	}
	f.Fuzz(func(t *testing.T, text string) {
		if file, err := parseText(text); (file == nil) == (err == nil) {
			t.Errorf("got %v and %v", file, err)
		}
	})
}
