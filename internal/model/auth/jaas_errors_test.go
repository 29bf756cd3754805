package auth

import (
	"fmt"
	"strings"
	"testing"
)

// TestJAASErrorsOmitPasswords deletes or replaces each character of an entry in turn.
func TestJAASErrorsOmitPasswords(t *testing.T) {
	const entry = ScramModule + ` required username="a" password="hunter2" secondUsername="b" secondPassword="x;hunter2 hunter2${hunter2}";`
	for i := range len(entry) {
		for _, typo := range []string{"", `"`, "'", ";", " ", "=", "\n", `\`} {
			text := entry[:i] + typo + entry[i+1:]
			_, valueErr := ParseJAAS(text)
			file, err := LoadJAASFile("-Djava.security.auth.login.config=f", func(string) ([]byte, error) {
				return []byte("KafkaServer { " + text + " };"), nil
			})
			if err == nil {
				_, err = file.Server("main", ScramSHA512)
			}
			if got := fmt.Sprint(valueErr, err); strings.Contains(got, "hunter2") {
				t.Errorf("%s: %s", text, got)
			}
		}
	}
}

func TestInvisibleCharactersHideNoJAASOption(t *testing.T) {
	t.Parallel()
	entry, err := ParseJAAS(PlainModule + " required \u00a0\u00a0username\u00a0=\u00a0'u'\u200b password='\u00a0p';")
	if err != nil {
		t.Fatal(err)
	}
	for option, want := range map[string]string{"username": "u", "password": "\u00a0p"} {
		if got := entry.Options[option]; got != want {
			t.Errorf("%s is %q, want %q", option, got, want)
		}
	}
}
