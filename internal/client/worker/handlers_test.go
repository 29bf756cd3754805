package worker

import (
	"bufio"
	"bytes"
	"context"
	"errors"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"
)

func verdict(err error) string {
	switch {
	case err == nil:
		return "accept"
	case errors.As(err, new(rejection)):
		return "reject"
	case errors.As(err, new(outage)):
		return "outage"
	}
	return "release"
}

func post(t *testing.T, url string, header http.Header) Handler {
	t.Helper()
	handler, err := Post(url, header)
	if err != nil {
		t.Fatal(err)
	}
	return handler
}

func TestStatusDecides(t *testing.T) {
	t.Parallel()
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		status, _ := strconv.Atoi(string(body))
		if r.URL.Path == "/moved" {
			t.Error("a redirect was followed")
		}
		w.Header().Set("Location", "/moved")
		w.WriteHeader(status)
	}))
	defer server.Close()

	handler := post(t, server.URL, http.Header{})
	for want, statuses := range map[string][]int{
		"accept": {200, 202, 204}, "reject": {422}, "outage": {301, 302, 307, 401, 429, 503}, "release": {400, 403, 404, 500, 502, 504},
	} {
		for _, status := range statuses {
			if got := verdict(handler(t.Context(), []byte(strconv.Itoa(status)))); got != want {
				t.Errorf("status %d: got %s, want %s", status, got, want)
			}
		}
	}
}

func TestOnlyAConnectionThatBreaksAfterTheJobUsesAnAttempt(t *testing.T) {
	t.Parallel()
	var calls atomic.Int32
	// The server responds with the job's text and closes the connection, without announcing that.
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		calls.Add(1)
		body, _ := io.ReadAll(r.Body)
		conn, _, _ := http.NewResponseController(w).Hijack()
		conn.Write(body)
		conn.Close()
	}))
	// This header would allow package http to repeat a request.
	handler := post(t, strings.Replace(server.URL, "//", "//user:secret@", 1)+"/secret", http.Header{"Idempotency-Key": {"1"}})
	check := func(response, want string) {
		t.Helper()
		err := handler(t.Context(), []byte(response))
		if got := verdict(err); got != want {
			t.Errorf("%q: got %s, want %s: %v", response, got, want, err)
		}
		if err != nil && strings.Contains(err.Error(), "secret") {
			t.Errorf("the error has the job or the URL: %v", err)
		}
	}

	const complete = "HTTP/1.1 200 OK\r\nContent-Length: 0\r\n\r\n"
	check(complete, "accept")
	check(complete, "accept")
	check("", "release")
	check("secret\r\n", "release")
	check("HTTP/1.1 200 OK\r\nContent-Length: 9\r\n\r\nhalf", "release")
	if n := calls.Load(); n != 5 {
		t.Errorf("the server had %d calls, want 5", n)
	}

	server.Close()
	check(complete, "outage")
}

func TestUntrustedCertificateIsAnOutage(t *testing.T) {
	t.Parallel()
	server := httptest.NewTLSServer(http.NotFoundHandler())
	defer server.Close()
	if err := post(t, server.URL, http.Header{})(t.Context(), []byte("{}")); verdict(err) != "outage" {
		t.Errorf("got %v", err)
	}
}

func TestCredentialsInTheURLAreSent(t *testing.T) {
	t.Parallel()
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if user, password, _ := r.BasicAuth(); user+":"+password != "user:secret" {
			w.WriteHeader(http.StatusUnauthorized)
		}
	}))
	defer server.Close()
	if err := post(t, strings.Replace(server.URL, "//", "//user:secret@", 1), http.Header{})(t.Context(), []byte("{}")); err != nil {
		t.Error(err)
	}
}

// runScript starts a job that is too large for a pipe. The output ends when the script and all its children have ended.
func runScript(ctx context.Context, t *testing.T, script string) (output *bufio.Reader, result <-chan error) {
	t.Helper()
	reader, writer, err := os.Pipe()
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { reader.Close() })
	handler, err := Command([]string{"sh", "-c", script}, writer, writer)
	if err != nil {
		t.Fatal(err)
	}

	done := make(chan error, 1)
	go func() {
		defer writer.Close()
		done <- handler(ctx, bytes.Repeat([]byte("x"), 1<<20))
	}()
	return bufio.NewReader(reader), done
}

func TestExitCodeDecides(t *testing.T) {
	t.Parallel()
	for script, want := range map[string]string{
		"test $(wc -c) = 1048576": "accept", "exit 0": "accept", "exit 65": "reject", "exit 1": "release", "exit 127": "release",
		"kill -9 $$": "release", "sleep 3600 & exit 1": "release",
	} {
		output, result := runScript(t.Context(), t, script)
		if got := verdict(<-result); got != want {
			t.Errorf("%s: got %s, want %s", script, got, want)
		}
		io.Copy(io.Discard, output)
	}
}

func TestChildOfASuccessfulCommandIsNotAwaited(t *testing.T) {
	t.Parallel()
	output, result := runScript(t.Context(), t, "exec 3<&0; sleep 3600 <&3 & echo $!")
	line, _ := output.ReadString('\n')
	child, err := strconv.Atoi(strings.TrimSpace(line))
	if err != nil {
		t.Fatal(err)
	}
	defer syscall.Kill(child, syscall.SIGKILL)
	if err := <-result; err != nil {
		t.Error(err)
	}
}

func TestCancelingEndsChildrenAndNeverAccepts(t *testing.T) {
	t.Parallel()
	for _, trap := range []string{"", "exit 0"} {
		ctx, cancel := context.WithCancel(t.Context())
		output, result := runScript(ctx, t, "trap '"+trap+"' TERM; sleep 3600 & echo started; wait")
		output.ReadString('\n')
		cancel()
		if got := verdict(<-result); got != "release" {
			t.Errorf("with trap %q: got %s", trap, got)
		}
		io.Copy(io.Discard, output)
	}
}

// The test is not parallel, because another test's fork could keep the script open for writing.
func TestScriptThatCannotStartIsAnOutageWithACause(t *testing.T) {
	for _, text := range []string{"#!/bin/sh\r\ncat\r\n", "cat\n", "#!/missing/interpreter\n"} {
		path := filepath.Join(t.TempDir(), "script")
		if err := os.WriteFile(path, []byte(text), 0o700); err != nil {
			t.Fatal(err)
		}
		handler, err := Command([]string{path}, os.Stdout, os.Stderr)
		if err != nil {
			t.Fatal(err)
		}
		if err := handler(t.Context(), nil); verdict(err) != "outage" || !strings.Contains(err.Error(), "CRLF") {
			t.Errorf("%q: got %s: %v", text, verdict(err), err)
		}
	}
}
