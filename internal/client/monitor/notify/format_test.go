package notify

import (
	"encoding/json"
	"io"
	"maps"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"
	"time"
	"unicode/utf8"
)

func TestHostSelectsTheFormat(t *testing.T) {
	t.Parallel()
	for host, want := range map[string]string{
		"discord.com": "discord", "canary.Discord.com.": "discord", "discordapp.com": "discord", "chat.googleapis.com": "google-chat",
		"prod-1.westus.logic.azure.com:443": "teams", "a.b.environment.api.powerplatform.com:443": "teams",
		"hooks.slack.com": "generic", "notdiscord.com": "generic", "discord.com.example": "generic", "example.com/discord.com": "generic",
	} {
		// New does not connect.
		if n, _ := New("https://"+host+"/hook", "auto", "prod", nil); n.format != want {
			t.Errorf("%s: got %s, want %s", host, n.format, want)
		}
		if n, _ := New("https://"+host+"/hook", "generic", "prod", nil); n.format != "generic" {
			t.Errorf("%s: the setting was replaced by %s", host, n.format)
		}
	}
}

// postToMock returns the body that a mock receives for a message.
func postToMock(t *testing.T, format, path string, m message) []byte {
	bodies := make(chan []byte, 1)
	mock := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		bodies <- body
	}))
	defer mock.Close()

	n, _ := New(mock.URL+path, format, "prod", nil)
	if err := n.post(t.Context(), "CRITICAL", m); err != nil {
		t.Fatal(err)
	}
	return <-bodies
}

func TestStrictChatsGetOnlyATextThatFits(t *testing.T) {
	t.Parallel()
	for _, chat := range []struct {
		format, path, field string
		limit               int
	}{
		{"discord", "/api/webhooks/1/a", "content", 2000},
		{"discord", "/api/webhooks/1/a/slack?wait=true", "text", 2000},
		{"google-chat", "/v1/spaces/a/messages", "text", 4096},
	} {
		for _, filler := range []string{"", "x", "@", "\x00", "😀"} {
			long := strings.Repeat(filler, maxText)
			m := message{ClusterID: long, Summary: "down" + long, Cause: "why" + long, Remedy: "restart"}
			var body map[string]string
			if err := json.Unmarshal(postToMock(t, chat.format, chat.path, m), &body); err != nil || len(body) != 1 {
				t.Fatalf("%s: got %.20q, %v; want one field", chat.path, body, err)
			}

			text := body[chat.field]
			if len(text) > chat.limit || strings.ContainsRune(text, utf8.RuneError) {
				t.Errorf("%s, %q: the text has %d bytes, or a broken character", chat.path, filler, len(text))
			}
			for _, want := range []string{"CRITICAL in cluster `prod", "`: `down", "`\nCause: `why", "`\nRemedy: `restart`"} {
				if !strings.Contains(text, want) {
					t.Errorf("%s, %q: the text lacks %q", chat.path, filler, want)
				}
			}
		}
	}
}

func TestTeamsGetsACardBesideTheGenericFields(t *testing.T) {
	t.Parallel()
	m := message{ClusterID: "id", Summary: `"a" is 100% down`, Cause: "why", Remedy: "restart"}
	fields := []string{"cause", "cluster", "clusterId", "finding", "remedy", "resources", "severity", "status", "summary", "text"}
	for format, want := range map[string][]string{
		"auto": fields, "generic": fields, "teams": slices.Concat([]string{"attachments"}, fields, []string{"type"}),
	} {
		var body map[string]any
		err := json.Unmarshal(postToMock(t, format, "/", m), &body)
		if got := slices.Sorted(maps.Keys(body)); !slices.Equal(got, want) {
			t.Errorf("%s: got the fields %v, %v; want %v", format, got, err, want)
		}
	}

	body := string(postToMock(t, "teams", "/", m))
	for _, want := range []string{
		`"type":"message","attachments":[{"contentType":"application/vnd.microsoft.card.adaptive","content":{`, `"type":"AdaptiveCard"`,
		`"body":[{"type":"TextBlock","wrap":true,"text":"CRITICAL in cluster `, `\"a\" is 100% down`, `\n\nRemedy: `,
	} {
		if !strings.Contains(body, want) {
			t.Errorf("%s lacks %s", body, want)
		}
	}
}

func TestNothingIsSentBeforeRetryAfter(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	w.mu.Lock()
	w.status, w.retryAfter = http.StatusTooManyRequests, "180"
	w.mu.Unlock()
	w.fullDisks, w.failedConnectors = []int32{1}, []string{"sink"}
	w.pass(3 * time.Minute)
	w.respondWith(http.StatusOK)
	if w.attempts != 1 {
		t.Errorf("got %d attempts, want 1", w.attempts)
	}

	w.pass(interval)
	if len(w.messages) != 2 {
		t.Errorf("got the messages %q, want both findings", w.log)
	}
}
