package lab

import (
	"fmt"
	"io"
	"net/http"
	"strings"
	"testing"

	"github.com/brolga-io/brolga/internal/launch/proctest"
)

func TestConsoleRemembersAddedClusters(t *testing.T) {
	t.Parallel()
	var ports proctest.Ports
	t.Cleanup(ports.Release)
	port, err := ports.Reserve(1)
	if err != nil {
		t.Fatal(err)
	}
	lab, _ := testLab(t)
	lab.o.Console, lab.o.Log = fmt.Sprint("http://127.0.0.1:", port), terminalLog(io.Discard)

	// Each request goes to a console that has just started.
	request := func(method, body string) string {
		t.Helper()
		stop, err := serveConsole(lab)
		if err != nil {
			t.Fatal(err)
		}
		defer stop()

		req, err := http.NewRequestWithContext(t.Context(), method, lab.o.Console+"/api/v1/clusters", strings.NewReader(body))
		if err != nil {
			t.Fatal(err)
		}
		req.Header.Set("Content-Type", "application/json")
		req.Close = true
		resp, err := http.DefaultClient.Do(req)
		if err != nil {
			t.Fatal(err)
		}
		defer resp.Body.Close()
		text, err := io.ReadAll(resp.Body)
		if err != nil || resp.StatusCode != http.StatusOK {
			t.Fatalf("%s: %s %s, %v", method, resp.Status, text, err)
		}
		return string(text)
	}

	request(http.MethodPost, fmt.Sprintf(`{"name": "Staging", "bootstrapServers": [%q]}`, lab.o.bootstrap()[0]))
	if list := request(http.MethodGet, ""); !strings.Contains(list, `"id":"staging"`) {
		t.Errorf("the added cluster is missing from %s", list)
	}
}

func TestTerminalShowsOnlyErrors(t *testing.T) {
	t.Parallel()
	var out strings.Builder
	log := terminalLog(&out)
	log.Warn("A broker is down")
	log.Error("Console request failed", "id", "0123abcd")
	if got := out.String(); strings.Count(got, "\n") != 1 || !strings.Contains(got, "0123abcd") {
		t.Errorf("got %q, want only the error", got)
	}
}
