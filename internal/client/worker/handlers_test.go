package worker

import (
	"bufio"
	"bytes"
	"context"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/brolga-io/brolga/internal/model/wire"
)

func verdict(err error) string {
	if err == nil {
		return "accept"
	}
	return [...]string{"release", "reject", "outage", "throttled", "doubtful"}[faultOf(err).blame]
}

func post(t *testing.T, url string, header http.Header) Handler {
	t.Helper()
	handler, err := Post(url, header.Clone)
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
		"accept": {200, 202, 204}, "reject": {422}, "outage": {301, 302, 307, 401, 503}, "throttled": {429},
		"doubtful": {403, 404, 405, 502}, "release": {400, 500, 504},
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
	handler := Command([]string{"sh", "-c", script}, io.Discard, writer, writer)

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
		"test $(wc -c) = 1048576": "accept", "exit 0": "accept", "exit 65": "reject", "exit 1": "release",
		"exit 75": "outage", "exit 126": "outage", "exit 127": "outage", "kill -9 $$": "release", "sleep 3600 & exit 1": "release",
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
		handler := Command([]string{path}, io.Discard, os.Stdout, os.Stderr)
		if err := handler(t.Context(), nil); verdict(err) != "outage" || !strings.Contains(err.Error(), "CRLF") {
			t.Errorf("%q: got %s: %v", text, verdict(err), err)
		}
	}
}

// serveBytes answers each connection with a response after its first read, and closes it.
func serveBytes(t *testing.T, response string) (url string) {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { listener.Close() })
	go func() {
		for {
			conn, err := listener.Accept()
			if err != nil {
				return
			}
			conn.Read(make([]byte, 100))
			conn.Write([]byte(response))
			conn.Close()
		}
	}()
	return "http://" + listener.Addr().String()
}

func TestResponseBeforeTheJobIsReadDecides(t *testing.T) {
	t.Parallel()
	job := make([]byte, 8<<20)
	for _, response := range []string{"HTTP/1.1 503 Maintenance\r\nContent-Length: 0\r\n\r\n", "\x15\x03\x03\x00\x02\x02\x46"} {
		handler := post(t, serveBytes(t, response), http.Header{})
		for range 30 {
			if err := handler(t.Context(), job); verdict(err) != "outage" {
				t.Fatalf("%q: got %s: %v", response, verdict(err), err)
			}
		}
	}
}

func TestFaultHasTheWaitAndTheRedirectButNoSecret(t *testing.T) {
	t.Parallel()
	for header, want := range map[string]time.Duration{
		"20": 20 * time.Second, "86400": time.Hour, "-1": 0, "Mon, 01 Jan 2001 00:00:00 GMT": 0,
	} {
		url := serveBytes(t, "HTTP/1.1 302 secret\r\nRetry-After: "+header+"\r\nLocation: https://u:secret@sso.test/login?secret\r\n\r\n")
		f := faultOf(post(t, url, http.Header{})(t.Context(), nil))
		if f.retryAfter != want {
			t.Errorf("Retry-After: %s gives %v, want %v", header, f.retryAfter, want)
		}
		if got := f.reason + "; " + f.Error(); got != "status 302; the handler responded with status 302, and redirects to sso.test/login" {
			t.Errorf("got %s", got)
		}
	}
}

func TestOnlyIsolatedFailuresCanUseAttempts(t *testing.T) {
	t.Parallel()
	for blamed, want := range map[blame][2]wire.Postponement{ // after a failure, and after a success
		jobFailed:   {wire.NotPostponed, wire.NotPostponed},
		jobRejected: {wire.NotPostponed, wire.NotPostponed},
		unavailable: {wire.PostponedFreely, wire.PostponedIsolated},
		notAtFault:  {wire.PostponedFreely, wire.PostponedFreely},
		doubtful:    {wire.PostponedDoubtfully, wire.ReleasedIsolated},
	} {
		for i, success := range []*time.Time{nil, new(time.Now())} {
			if got := (&fault{blame: blamed, success: success}).postponement(); got != want[i] {
				t.Errorf("blame %d, isolated %v: got %d, want %d", blamed, success != nil, got, want[i])
			}
		}
	}
}

func TestGuardKillsOnlyTheCommandsThatAreRunning(t *testing.T) {
	t.Parallel()
	var commands [2]*exec.Cmd
	for i := range commands {
		commands[i] = exec.Command("sleep", "3600")
		commands[i].SysProcAttr = &syscall.SysProcAttr{Setsid: true}
		if err := commands[i].Start(); err != nil {
			t.Fatal(err)
		}
	}
	RunGuard(strings.NewReader(fmt.Sprintf("%d true\n%d true\n%[2]d false\n", commands[0].Process.Pid, commands[1].Process.Pid)))

	for i, want := range []string{"signal: killed", "signal: terminated"} {
		commands[i].Process.Signal(syscall.SIGTERM)
		if got := fmt.Sprint(commands[i].Wait()); got != want {
			t.Errorf("command %d ended with %s, want %s", i, got, want)
		}
	}
}

func TestThrottledJobWithALongWaitDoesNotPauseTheWorkers(t *testing.T) {
	t.Parallel()
	for f, want := range map[*fault]bool{
		{blame: notAtFault, retryAfter: time.Minute}: false, {blame: notAtFault}: true, {blame: unavailable, retryAfter: time.Minute}: true,
	} {
		if f.suggestsOutage() != want {
			t.Errorf("blame %d and a wait of %v: want %v", f.blame, f.retryAfter, want)
		}
	}
}
