package apply

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// inTree changes to a new directory with these files. A text that starts with "-> " is the target of a symbolic link.
func inTree(t *testing.T, files map[string]string) {
	t.Chdir(t.TempDir())
	for name, text := range files {
		err := os.MkdirAll(filepath.Dir(name), 0o700)
		if target, isLink := strings.CutPrefix(text, "-> "); err == nil && isLink {
			err = os.Symlink(target, name)
		} else if err == nil {
			err = os.WriteFile(name, []byte(text), 0o600)
		}
		if err != nil {
			t.Fatal(err)
		}
	}
}

func TestFilesOutsideTheTreeAreNotRead(t *testing.T) {
	inTree(t, map[string]string{
		"repo-secrets/a": "{}", "repo/sub/a": "{}", "repo/out": "-> ../repo-secrets/a", "repo/dir": "-> ../repo-secrets", "repo/in": "-> sub/a",
		"link": "-> repo",
	})
	top, _ := os.Getwd()
	for name, inside := range map[string]bool{
		"sub/a": true, "in": true, "../repo/sub/a": true, top + "/repo/sub/a": true,
		"../repo-secrets/a": false, "out": false, "dir/a": false, top + "/repo-secrets/a": false, top + "/repo/dir/../repo-secrets/a": false,
	} {
		for _, text := range []string{"schemas: [{subject: s, type: json, file: FILE}]", "users: [{name: u, passwordFile: FILE}]"} {
			if err := os.WriteFile("repo/c.yaml", []byte(strings.Replace(text, "FILE", name, 1)), 0o600); err != nil {
				t.Fatal(err)
			}
			for _, path := range []string{"repo/c.yaml", "link/c.yaml"} {
				if _, err := (Loader{}).Load(path); (err == nil) != inside {
					t.Errorf("%s in %s: got the error %v, want success: %t", name, path, err, inside)
				} else if err != nil && !strings.Contains(err.Error(), "--allow-dir") {
					t.Errorf("%s in %s: the error does not mention --allow-dir: %v", name, path, err)
				}
			}
			if _, err := (Loader{AllowedDirs: []string{"repo-secrets"}}).Load("repo/c.yaml"); err != nil {
				t.Errorf("%s in an allowed directory: %v", name, err)
			}
			if _, err := Load("repo/c.yaml", nil); err != nil {
				t.Errorf("%s in a seed file: %v", name, err)
			}
		}
	}
	const text = "users: [{name: u, passwordFile: repo/in}]"
	if _, err := (Loader{Stdin: strings.NewReader(text)}).Load("-"); err == nil {
		t.Error("standard input could name a file")
	}
	if _, err := (Loader{Stdin: strings.NewReader(text), AllowedDirs: []string{"."}}).Load("-"); err != nil {
		t.Error(err)
	}
}

func TestAStreamHasNoDirectory(t *testing.T) {
	for path, want := range map[string]string{"/dev/stdin": "", "/dev/fd/63": "", "/tmp/../dev/stdin": "", "a.yaml": "."} {
		if got := dirOf(path); got != want {
			t.Errorf("%s: got %q, want %q", path, got, want)
		}
	}
}

func TestSeveralFiles(t *testing.T) {
	const all = "configs: {message.max.bytes: 9}\ntopics: [{name: a}]\nschemas: [{subject: s, type: json, schema: '{}'}]\n"
	inTree(t, map[string]string{
		"d/a.yaml": all, "d/team/b.yml": "configs: {log.retention.ms: 1}\ntopics: [{name: b}]", "d/.git/x.yaml": "x", "d/.x.yaml": "x",
		"d/README": "x", "again.yaml": "\n" + all, "broken.yaml": "topics:\n\t- a", "none/x": "x", "links/d": "-> ../d",
		"escapes/a.yaml": "-> ../d/a.yaml",
	})
	f, err := Loader{}.Load("d")
	if err != nil {
		t.Fatal(err)
	}
	if len(f.Topics) != 2 {
		t.Fatalf("got the topics %+v, want 2", f.Topics)
	}
	if len(f.Configs) != 2 {
		t.Fatalf("got the configs %v, want 2", f.Configs)
	}
	for _, c := range [][2]string{
		{"again.yaml", "again.yaml:2: config message.max.bytes is already defined on line 1 of d/a.yaml"},
		{"again.yaml", "again.yaml:3: topic a is already defined on line 2 of d/a.yaml"},
		{"again.yaml", "again.yaml:4: subject s is already defined on line 3 of d/a.yaml"},
		{"broken.yaml", "broken.yaml:2: invalid YAML"}, {"none", "has no .yaml"}, {"links", "symbolic link"}, {"escapes", "is outside"},
	} {
		if _, err := (Loader{}).Load("d", c[0]); err == nil || !strings.Contains(err.Error(), c[1]) {
			t.Errorf("got %v, want %s", err, c[1])
		}
	}
}

func TestVariables(t *testing.T) {
	t.Parallel()
	var warning string
	load := func(name string, variables map[string]string) (*File, error) {
		l := Loader{Stdin: strings.NewReader("users:\n- name: " + name), Variables: variables, Warn: func(text string) { warning = text }}
		l.LookupEnv = func(string) (string, bool) { return "s3cret", true }
		return l.Load("-")
	}
	variables := map[string]string{"A": "x\nacls: ${A}"}
	if f, err := load("${A}-$${A}-$A", variables); err != nil {
		t.Errorf("with variables: %v", err)
	} else if want := "x\nacls: ${A}-${A}-$A"; f.Users[0].Name != want {
		t.Errorf("with variables, the name is %q, want %q", f.Users[0].Name, want)
	}
	if warning != "" {
		t.Errorf("with variables, the warning is %q, want none", warning)
	}
	for _, name := range []string{"a${SECRET}", "a${A", "${A:-b}"} {
		if _, err := load(name, variables); err == nil || !strings.Contains(err.Error(), "stdin:2: ${") {
			t.Errorf("%s: got %v", name, err)
		}
	}
	if f, err := load("$${A}${A}", nil); err != nil {
		t.Errorf("without variables: %v", err)
	} else if want := "$${A}${A}"; f.Users[0].Name != want {
		t.Errorf("without variables, the name is %q, want %q", f.Users[0].Name, want)
	}
	if !strings.Contains(warning, "--env") {
		t.Errorf("without variables, the warning is %q, want it to mention --env", warning)
	}
}
