package ui

import (
	"bytes"
	"compress/gzip"
	"embed"
	"fmt"
	"html"
	"io"
	"io/fs"
	"mime"
	"net/http"
	"os"
	"path"
	"runtime"
	"strings"
	"unique"

	"github.com/brolga-io/brolga/docs"
)

//go:embed all:dist
var built embed.FS

// Pages serves the console's files.
type Pages struct{ files fs.FS }

// Open returns the UI files in the given directory, or the embedded files if the directory name is empty.
func Open(dir string) (*Pages, error) {
	if dir != "" {
		root, err := os.OpenRoot(dir)
		if err != nil {
			return nil, fmt.Errorf("failed to open the console UI files: %w", err)
		}
		return &Pages{root.FS()}, nil
	}
	files, err := fs.Sub(built, "dist")
	return &Pages{files}, err
}

// index is the HTML page that is served for every client-side route.
const index = "index.html"

// Serve responds with the file at a path or, if there is none, with the index page, which routes the path on the
// client. The path docs/ has the files of the documentation. prefix is the console's base path as the browser sees
// it. It returns false if it can serve neither.
func (p *Pages) Serve(w http.ResponseWriter, r *http.Request, name, prefix string) bool {
	name = strings.TrimPrefix(name, "/")
	if page, ok := strings.CutPrefix(name, "docs/"); ok {
		return (&Pages{docs.Files}).serveFile(w, r, page, false)
	}

	asset := strings.HasPrefix(name, "assets/")
	// The index page needs a base element, and a compressed file is served only under the name of its original.
	isServable := name != index && fs.ValidPath(name) && !compressed(name)
	if isServable && p.serveFile(w, r, name, asset) {
		return true
	}

	// A missing asset or script is an error, instead of HTML that the browser would try to run. Any extension that contains "js",
	// including .json, counts as that of a script. The pages of a cluster end with arbitrary names, such as that of a group.
	isScript := fs.ValidPath(name) && !strings.HasPrefix(name, "clusters/") && strings.Contains(path.Ext(name), "js")
	if asset || isScript {
		return false
	}
	return p.serveIndex(w, r, prefix)
}

func compressed(name string) bool {
	return strings.HasSuffix(name, ".gz") || strings.HasSuffix(name, ".br")
}

// serveFile sends a file, compressed if the browser supports it. It returns false if there is no such file. Browsers may cache an asset
// indefinitely.
func (p *Pages) serveFile(w http.ResponseWriter, r *http.Request, name string, asset bool) bool {
	accepts := r.Header.Get("Accept-Encoding")
	for _, form := range []struct{ suffix, encoding string }{{".br", "br"}, {".gz", "gzip"}, {"", ""}} {
		if form.encoding != "" && !strings.Contains(accepts, form.encoding) {
			continue
		}
		b, ok := p.readFile(name + form.suffix)
		if !ok {
			continue
		}
		p.send(w, r, name, form.encoding, b, asset)
		return true
	}

	if b, ok := p.readGzipped(name); ok {
		p.send(w, r, name, "", b, asset)
		return true
	}
	return false
}

func (p *Pages) send(w http.ResponseWriter, r *http.Request, name, encoding string, body []byte, asset bool) {
	header := w.Header()
	header.Set("Vary", "Accept-Encoding")
	header.Set("Content-Type", contentType(name))
	if encoding != "" {
		header.Set("Content-Encoding", encoding)
	}
	header.Set("Cache-Control", "no-cache")
	if asset {
		header.Set("Cache-Control", "public, max-age=31536000, immutable")
	}
	header.Set("Content-Length", fmt.Sprint(len(body)))

	if r.Method == http.MethodHead {
		return
	}
	// Anyone can request a file and never read it, so all responses share one copy.
	shared := unique.Make(string(body))
	_, _ = io.WriteString(w, shared.Value()) // fails only if the client has disconnected
	runtime.KeepAlive(shared)
}

// contentType returns the media type of a file. For the extensions listed here, it does not depend on the host's MIME configuration.
func contentType(name string) string {
	switch path.Ext(name) {
	case ".js", ".mjs":
		return "text/javascript; charset=utf-8"
	case ".css":
		return "text/css; charset=utf-8"
	case ".svg":
		return "image/svg+xml"
	case ".json", ".map", ".webmanifest":
		return "application/json"
	case ".woff2":
		return "font/woff2"
	case ".txt", ".md":
		return "text/plain; charset=utf-8"
	}
	if t := mime.TypeByExtension(path.Ext(name)); t != "" {
		return t
	}
	return "application/octet-stream"
}

// readFile returns the contents of a regular file, or false.
func (p *Pages) readFile(name string) ([]byte, bool) {
	info, err := fs.Stat(p.files, name)
	if err != nil || !info.Mode().IsRegular() {
		return nil, false
	}
	b, err := fs.ReadFile(p.files, name)
	return b, err == nil
}

// readGzipped decompresses a file for clients that do not accept gzip.
func (p *Pages) readGzipped(name string) ([]byte, bool) {
	b, ok := p.readFile(name + ".gz")
	if !ok {
		return nil, false
	}
	z, err := gzip.NewReader(bytes.NewReader(b))
	if err != nil {
		return nil, false
	}
	plain, err := io.ReadAll(z)
	return plain, err == nil
}

// serveIndex sends the index page with a base element, against which its relative links resolve.
func (p *Pages) serveIndex(w http.ResponseWriter, r *http.Request, prefix string) bool {
	body, ok := p.readFile(index)
	if !ok {
		if body, ok = p.readGzipped(index); !ok {
			return false
		}
	}

	base := []byte(`<head><base href="` + html.EscapeString(prefix) + `/">`)
	body = bytes.Replace(body, []byte("<head>"), base, 1)

	header := w.Header()
	header.Set("Content-Type", "text/html; charset=utf-8")
	header.Set("Cache-Control", "no-store")
	header.Set("Content-Length", fmt.Sprint(len(body)))
	if r.Method != http.MethodHead {
		_, _ = w.Write(body)
	}
	return true
}
