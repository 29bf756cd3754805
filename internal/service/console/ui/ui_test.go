package ui

import (
	"bytes"
	"compress/gzip"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"regexp"
	"runtime"
	"strings"
	"sync"
	"testing"
	"testing/fstest"
)

func packed(t *testing.T, text string) []byte {
	t.Helper()
	var b bytes.Buffer
	z := gzip.NewWriter(&b)
	if _, err := z.Write([]byte(text)); err != nil {
		t.Fatal(err)
	}
	if err := z.Close(); err != nil {
		t.Fatal(err)
	}
	return b.Bytes()
}

func ask(p *Pages, path, accepts string) (*httptest.ResponseRecorder, bool) {
	w := httptest.NewRecorder()
	r := httptest.NewRequest(http.MethodGet, "/", nil)
	r.Header.Set("Accept-Encoding", accepts)
	return w, p.Serve(w, r, path, "/base")
}

// TestContentEncoding verifies that a file is sent compressed if the client supports it.
func TestContentEncoding(t *testing.T) {
	p := &Pages{fstest.MapFS{
		"index.html":         {Data: []byte("<html><head></head>page")},
		"assets/a-1.js.br":   {Data: []byte("brotli")},
		"assets/a-1.js.gz":   {Data: packed(t, "plain a")},
		"assets/b-1.css":     {Data: []byte("plain b")},
		"assets/b-1.css.gz":  {Data: packed(t, "plain b")},
		"favicon.svg":        {Data: []byte("<svg/>")},
		"assets/dir/x-1.txt": {Data: []byte("x")},
	}}
	for _, c := range []struct{ path, accepts, encoding, body, kind, cache string }{
		{"/assets/a-1.js", "gzip, deflate, br", "br", "brotli", "text/javascript; charset=utf-8", "public, max-age=31536000, immutable"},
		{"/assets/a-1.js", "", "", "plain a", "text/javascript; charset=utf-8", "public, max-age=31536000, immutable"},
		{"/assets/b-1.css", "gzip", "gzip", "", "text/css; charset=utf-8", "public, max-age=31536000, immutable"},
		{"/assets/b-1.css", "identity", "", "plain b", "text/css; charset=utf-8", "public, max-age=31536000, immutable"},
		{"/favicon.svg", "", "", "<svg/>", "image/svg+xml", "no-cache"},
		{"/clusters/x", "", "", `<html><head><base href="/base/"></head>page`, "text/html; charset=utf-8", "no-store"},
		{"/clusters/x/groups/a.json", "", "", `<html><head><base href="/base/"></head>page`, "text/html; charset=utf-8", "no-store"},
		{"/topics/a.b", "", "", `<html><head><base href="/base/"></head>page`, "text/html; charset=utf-8", "no-store"},
		{"/", "br", "", `<html><head><base href="/base/"></head>page`, "text/html; charset=utf-8", "no-store"},
		{"/assets/a-1.js.br", "br", "", "", "", ""},
		{"/assets/dir", "", "", "", "", ""},
		{"/assets/../index.html", "", "", "", "", ""},
		{"/missing.js", "", "", "", "", ""},
	} {
		w, ok := ask(p, c.path, c.accepts)
		h := w.Header()
		if c.kind == "" {
			if ok {
				t.Errorf("%s returned %q", c.path, w.Body)
			}
			continue
		}
		if !ok {
			t.Errorf("%s for %q: not served", c.path, c.accepts)
			continue
		}
		for name, want := range map[string]string{"Content-Encoding": c.encoding, "Content-Type": c.kind, "Cache-Control": c.cache} {
			if got := h.Get(name); got != want {
				t.Errorf("%s for %q: %s is %q, want %q", c.path, c.accepts, name, got, want)
			}
		}
		if c.body != "" && w.Body.String() != c.body {
			t.Errorf("%s for %q: body is %q, want %q", c.path, c.accepts, w.Body, c.body)
		}
	}
}

// TestEmbedded verifies that the embedded files are complete and that the UI loads nothing from other sites.
func TestEmbedded(t *testing.T) {
	p, err := Open("")
	if err != nil {
		t.Fatal(err)
	}
	w, ok := ask(p, "/", "")
	page := w.Body.String()
	if !ok || !strings.Contains(page, `<base href="/base/">`) {
		t.Fatalf("the page is %s", page)
	}
	for _, outside := range []string{`src="http`, `href="http`, `src="//`, `href="//`, "<style", "onload="} {
		if strings.Contains(page, outside) {
			t.Errorf("the page has %s", outside)
		}
	}
	for part := range strings.SplitSeq(page, `"`) {
		if path, ok := strings.CutPrefix(part, "./assets/"); ok {
			if w, ok := ask(p, "/assets/"+path, "gzip, br"); !ok || w.Body.Len() == 0 {
				t.Errorf("assets/%s is missing", path)
			}
		}
	}
	if _, err := Open("/does/not/exist"); err == nil {
		t.Error("a missing directory was opened")
	}
}

// TestGuidesAreServed verifies that every guide to which the UI links is embedded.
func TestGuidesAreServed(t *testing.T) {
	p, guides := &Pages{fstest.MapFS{}}, []string{"README"}
	sources, err := filepath.Glob("src/pages/*/*.tsx")
	if err != nil {
		t.Fatal(err)
	}
	for _, source := range sources {
		text, err := os.ReadFile(source)
		if err != nil {
			t.Fatal(err)
		}
		for _, match := range regexp.MustCompile(`\bguide=(\S+?)[\s>]`).FindAllSubmatch(text, -1) {
			guides = append(guides, strings.Trim(string(match[1]), `"`))
		}
	}
	if len(guides) < 20 {
		t.Fatalf("found only these links: %v", guides)
	}
	for _, guide := range guides {
		if w, ok := ask(p, "/docs/"+guide+".md", "gzip"); !ok || !strings.Contains(w.Body.String(), "# ") {
			t.Errorf("docs/%s.md is not served", guide)
		}
	}
	for _, name := range []string{"/docs/reference/console-openapi.json", "/docs/reference/http-proxy-openapi.json"} {
		w, ok := ask(p, name, "")
		if !ok || w.Header().Get("Content-Type") != "application/json" || !strings.Contains(w.Body.String(), `"openapi"`) {
			t.Errorf("%s is not served as JSON", name)
		}
	}
	for _, name := range []string{"/docs/use/missing.md", "/docs/use", "/docs/../go.mod", "/docs/docs.go"} {
		if _, ok := ask(p, name, ""); ok {
			t.Errorf("%s is served", name)
		}
	}
}

// stalledWriter is the response to a client that does not read.
type stalledWriter struct {
	http.ResponseWriter
	writing chan<- struct{}
	resume  <-chan struct{}
}

func (w stalledWriter) Write(b []byte) (int, error) {
	w.writing <- struct{}{}
	<-w.resume
	runtime.KeepAlive(b)
	return 0, http.ErrAbortHandler
}

func (w stalledWriter) WriteString(s string) (int, error) {
	defer runtime.KeepAlive(s)
	return w.Write(nil)
}

func liveHeap() int64 {
	runtime.GC()
	var stats runtime.MemStats
	runtime.ReadMemStats(&stats)
	return int64(stats.HeapAlloc)
}

func TestClientsThatDoNotReadShareOneCopyOfAFile(t *testing.T) {
	const clients, size = 40, 1 << 20
	p := &Pages{fstest.MapFS{"assets/a.js.gz": {Data: packed(t, strings.Repeat("a", size))}}}
	writing, resume := make(chan struct{}), make(chan struct{})
	var running sync.WaitGroup
	before := liveHeap()
	for range clients {
		w := stalledWriter{httptest.NewRecorder(), writing, resume}
		running.Go(func() { p.Serve(w, httptest.NewRequest(http.MethodGet, "/", nil), "/assets/a.js", "") })
		<-writing
	}
	if held := liveHeap() - before; held > clients*size/4 {
		t.Errorf("%d clients hold %d MiB", clients, held>>20)
	}
	close(resume)
	running.Wait()
}
