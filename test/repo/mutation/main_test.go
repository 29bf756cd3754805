package main

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

const sampleCode = `package main

func double(n int) int { return n * 2 }

func main() { print(double(3)) }
`

const sampleTests = `package main

import (
	"os"
	"os/exec"
	"testing"
	"time"
)

func TestDouble(t *testing.T) {
	if double(2) != 4 {
		t.Fail()
	}
}

func TestBinary(t *testing.T) {
	if out, _ := exec.Command("go", "run", ".").CombinedOutput(); string(out) != "6" {
		t.Fail()
	}
}

func TestBroken(t *testing.T) { t.Fail() }

func TestEnd(t *testing.T) {
	t.Run("as told", func(t *testing.T) {
		switch double(2) {
		case 0:
			t.Skip()
		case 2:
			self, _ := os.FindProcess(os.Getpid())
			self.Kill()
			<-time.After(time.Minute)
		case 6:
			go panic("in another goroutine")
			<-time.After(time.Minute)
		}
	})
}
`

func TestRunCountsOnlyFailingTestsAsCatches(t *testing.T) {
	cases := []struct{ name, test, old, new, want string }{
		{"fails", "TestDouble", "n * 2", "n * 3", "caught   fails:"},
		{"binary", "TestBinary", "n * 2", "n * 3", "caught   binary:"},
		{"panics", "TestEnd/as_told", "n * 2", "n * 3", "caught   panics:"},
		{"passes", "TestDouble", "n * 2", "n * n", "SURVIVED passes:"},
		{"invalid", "TestDouble", "n * 2", "m", "ERROR    invalid: . TestDouble: the build failed"},
		{"ambiguous", "TestDouble", "double", "triple", `ERROR    ambiguous: . TestDouble: main.go contains "double" 2 times`},
		{"skipped", "TestEnd/as_told", "n * 2", "0", "ERROR    skipped: . TestEnd/as_told: the test was skipped"},
		{"killed", "TestEnd/as_told", "n * 2", "n", "ERROR    killed: . TestEnd/as_told: the test was killed"},
		{"missing", "TestEnd/as", "n * 2", "n * 3", "ERROR    missing: . TestEnd/as: without the mutant, the test did not run"},
		{"broken", "TestBroken", "n * 2", "n * 3", "ERROR    broken: . TestBroken: without the mutant, the test fails"},
	}
	files := map[string]string{"go.mod": "module sample\n", "main.go": sampleCode, "main_test.go": sampleTests}
	for _, c := range cases {
		text := fmt.Sprintf("bug: Wrong.\nfile: main.go\ntest: . %s\n-- old --\n%s\n-- new --\n%s\n", c.test, c.old, c.new)
		files[mutantDir+"/"+c.name+".txt"] = text
	}
	root := t.TempDir()
	if err := os.MkdirAll(filepath.Join(root, mutantDir), 0o700); err != nil {
		t.Fatal(err)
	}
	for name, text := range files {
		if err := os.WriteFile(filepath.Join(root, name), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}

	var out strings.Builder
	if err := run(t.Context(), root, nil, &out); err == nil {
		t.Error("run = nil, want an error because some mutants are not caught")
	}
	wants := []string{"10 mutants: 3 caught, 1 survived, 6 errors"}
	for _, c := range cases {
		wants = append(wants, c.want)
	}
	for _, want := range wants {
		if !strings.Contains(out.String(), want) {
			t.Errorf("output lacks %q; got:\n%s", want, &out)
		}
	}
	if got, err := os.ReadFile(filepath.Join(root, "main.go")); err != nil || string(got) != sampleCode {
		t.Errorf("main.go after the run = %q, %v, want it unchanged", got, err)
	}
	if err := run(t.Context(), root, []string{"fails"}, &out); err != nil {
		t.Errorf("run of one caught mutant = %v, want nil", err)
	}
	if err := run(t.Context(), root, []string{"unknown"}, &out); err == nil {
		t.Error("run of an unknown mutant = nil, want an error")
	}
}

func TestTimeoutIsNotACatch(t *testing.T) {
	const events = `{"Action":"run","Test":"TestA"}
{"Action":"output","Test":"TestA","Output":"panic: test timed out after 5m0s\n"}
{"Action":"fail"}
`
	if _, _, err := classify("TestA", []byte(events), false); err == nil {
		t.Error("classify = nil, want an error")
	}
}
