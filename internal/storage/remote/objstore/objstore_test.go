package objstore

import (
	"bytes"
	"context"
	"crypto/md5"
	"encoding/base64"
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/johannesboyne/gofakes3"
	"github.com/johannesboyne/gofakes3/backend/s3mem"
)

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func fakeS3(t *testing.T) (http.Handler, *s3mem.Backend) {
	backend := s3mem.New()
	must(t, backend.CreateBucket("logs"))
	return gofakes3.New(backend).Server(), backend
}

// serve returns a store whose server is h.
func serve(t *testing.T, h http.Handler, change func(*S3Options)) *S3 {
	server := httptest.NewServer(h)
	t.Cleanup(server.Close)
	o := S3Options{Bucket: "logs", Prefix: "a/b", Endpoint: server.URL, Region: "us-east-1", AccessKeyID: "id", SecretAccessKey: "secret"}
	if change != nil {
		change(&o)
	}
	s, err := NewS3(o)
	must(t, err)
	t.Cleanup(func() { s.Close() })
	return s
}

func names(t *testing.T, s Store, prefix string) (found []string) {
	t.Helper()
	must(t, s.List(t.Context(), prefix, func(o Object) error {
		found = append(found, fmt.Sprint(o.Name, ":", o.Size))
		return nil
	}))
	slices.Sort(found)
	return found
}

func TestStores(t *testing.T) {
	handler, _ := fakeS3(t)
	for kind, s := range map[string]Store{"s3": serve(t, handler, nil), "dir": NewDir(filepath.Join(t.TempDir(), "new", "store"), 0)} {
		t.Run(kind, func(t *testing.T) {
			ctx := t.Context()
			if got := names(t, s, "x/"); got != nil {
				t.Errorf("an empty store lists %v", got)
			}
			for _, name := range []string{"x/data/1", "x/data/2", "x/database/3"} {
				must(t, s.Put(ctx, name, []byte("0123456789")))
			}
			buf := make([]byte, 4)
			if must(t, s.Get(ctx, "x/data/1", 6, buf)); string(buf) != "6789" {
				t.Errorf("read %q", buf)
			}
			for _, off := range []int64{7, 10, 99} {
				if err := s.Get(ctx, "x/data/1", off, buf); !errors.Is(err, ErrShort) {
					t.Errorf("read at %d: %v", off, err)
				}
			}
			must(t, s.Delete(ctx, "x/data/1"))
			must(t, s.Delete(ctx, "x/data/1"))
			if err := s.Get(ctx, "x/data/1", 0, buf); !errors.Is(err, ErrNotFound) {
				t.Errorf("read of a deleted object: %v", err)
			}
			if got := names(t, s, "x/data/"); !slices.Equal(got, []string{"x/data/2:10"}) {
				t.Errorf("listed %v", got)
			}
			if got := names(t, s, ""); len(got) != 2 {
				t.Errorf("listed %v", got)
			}
			must(t, s.Put(ctx, "file", []byte("x")))
			must(t, s.Put(ctx, "w/1", []byte("x")))
			for _, store := range []Store{s, struct{ Store }{s}} {
				if got, err := Directories(ctx, store, "x/"); !slices.Equal(got, []string{"data", "database"}) {
					t.Errorf("directories under a prefix %v, %v", got, err)
				}
				if got, err := Directories(ctx, store, ""); !slices.Equal(got, []string{"w", "x"}) {
					t.Errorf("directories %v, %v", got, err)
				}
			}
			if err := s.List(ctx, "x/", func(Object) error { return os.ErrClosed }); !errors.Is(err, os.ErrClosed) {
				t.Errorf("the callback's error became %v", err)
			}
		})
	}
}

// A listing that ended early without an error would make every remaining object look missing.
func TestS3ListsAllPagesOrFails(t *testing.T) {
	handler, backend := fakeS3(t)
	for i := range 1500 {
		_, err := backend.PutObject("logs", fmt.Sprint("a/b/x/", i), nil, bytes.NewReader(nil), 0, nil)
		must(t, err)
	}
	s := serve(t, handler, nil)
	if got := names(t, s, "x/"); len(got) != 1500 {
		t.Errorf("listed %d objects", len(got))
	}
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	if err := s.List(ctx, "x/", func(Object) error { cancel(); return nil }); !errors.Is(err, context.Canceled) {
		t.Errorf("a cancelled listing returned %v", err)
	}
}

func TestS3RequestsTimeOut(t *testing.T) {
	release := make(chan struct{})
	defer close(release)
	s := serve(t, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Header.Get("Range") != "" { // stall in the middle of the body
			w.Header().Set("Last-Modified", time.Now().UTC().Format(http.TimeFormat))
			w.Header().Set("Content-Length", "4")
			w.Write([]byte("01"))
			w.(http.Flusher).Flush()
		}
		<-release
	}), func(o *S3Options) { o.Timeout = 20 * time.Millisecond })
	ctx := t.Context()
	for op, err := range map[string]error{"put": s.Put(ctx, "x", []byte("0")), "get": s.Get(ctx, "x", 0, make([]byte, 4)),
		"list": s.List(ctx, "", nil), "delete": s.Delete(ctx, "x")} {
		if !errors.Is(err, ErrTimeout) {
			t.Errorf("%s: %v", op, err)
		}
	}
}

func TestS3Errors(t *testing.T) {
	for code, want := range map[string]error{"NoSuchBucket": ErrNoBucket, "SignatureDoesNotMatch": ErrCredentials,
		"InvalidAccessKeyId": ErrCredentials, "AccessDenied": ErrDenied, "AuthorizationHeaderMalformed": ErrRegion} {
		s := serve(t, http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
			w.WriteHeader(http.StatusForbidden)
			fmt.Fprintf(w, "<Error><Code>%s</Code><Message>details</Message></Error>", code)
		}), nil)
		if err := s.Put(t.Context(), "x", nil); !errors.Is(err, want) || !strings.Contains(err.Error(), "s3://logs/a/b/x") {
			t.Errorf("%s: %v", code, err)
		}
	}
	closed := httptest.NewServer(nil)
	closed.Close()
	s := serve(t, nil, func(o *S3Options) { o.Endpoint = closed.URL })
	if err := s.Put(t.Context(), "x", nil); !errors.Is(err, ErrUnreachable) {
		t.Errorf("closed port: %v", err)
	}
	s = serve(t, http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Last-Modified", time.Now().UTC().Format(http.TimeFormat))
		w.Write([]byte("0123"))
	}), nil)
	if err := s.Get(t.Context(), "x", 2, make([]byte, 2)); err == nil {
		t.Error("a response that ignores the range was accepted")
	}
}

func TestS3PutHeadersAndCredentials(t *testing.T) {
	var header atomic.Pointer[http.Header]
	record := http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) { header.Store(&r.Header) })
	var hasRole atomic.Bool
	role := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		if !hasRole.Load() {
			w.WriteHeader(http.StatusNotFound)
		}
		fmt.Fprint(w, `{"AccessKeyId":"role","SecretAccessKey":"s","Token":"t","Expiration":"2999-01-01T00:00:00Z"}`)
	}))
	defer role.Close()
	file := filepath.Join(t.TempDir(), "credentials")
	for _, variable := range os.Environ() {
		if name, _, _ := strings.Cut(variable, "="); strings.HasPrefix(name, "AWS_") {
			t.Setenv(name, "")
		}
	}
	t.Setenv("AWS_EC2_METADATA_DISABLED", "true")
	t.Setenv("AWS_SHARED_CREDENTIALS_FILE", file)
	t.Setenv("AWS_CONFIG_FILE", file+".none")
	t.Setenv("AWS_CONTAINER_CREDENTIALS_FULL_URI", role.URL)
	open := func(id string) *S3 {
		return serve(t, record, func(o *S3Options) { o.AccessKeyID, o.KMSKey = id, "alias/logs" })
	}
	signs := func(s *S3, id string) {
		t.Helper()
		must(t, s.Put(t.Context(), "x", []byte("data")))
		if got := header.Load().Get("Authorization"); !strings.Contains(got, "Credential="+id+"/") {
			t.Errorf("signed with %s, want %s", got, id)
		}
	}
	s := open("")
	if err := s.Put(t.Context(), "x", nil); !errors.Is(err, ErrNoCredentials) {
		t.Errorf("without credentials: %v", err)
	}
	hasRole.Store(true)
	signs(s, "role")
	must(t, os.WriteFile(file, []byte("[default]\naws_access_key_id=file\naws_secret_access_key=s\n"), 0o600))
	signs(open(""), "file")
	t.Setenv("AWS_PROFILE", "misspelled")
	if err := open("").Put(t.Context(), "x", nil); !errors.Is(err, ErrNoCredentials) {
		t.Errorf("with a misspelled profile: %v", err)
	}
	t.Setenv("AWS_ACCESS_KEY_ID", "variable")
	t.Setenv("AWS_SECRET_ACCESS_KEY", "s")
	signs(open(""), "variable")
	signs(open("setting"), "setting")

	sum := md5.Sum([]byte("data"))
	if h := header.Load(); h.Get("Content-Md5") != base64.StdEncoding.EncodeToString(sum[:]) ||
		h.Get("X-Amz-Server-Side-Encryption-Aws-Kms-Key-Id") != "alias/logs" {
		t.Errorf("headers: %v", h)
	}
}

func TestDirSyncsBeforePutReturns(t *testing.T) {
	parent := t.TempDir()
	d := NewDir(filepath.Join(parent, "store"), 0)
	var synced []string
	d.sync = func(f *os.File) error {
		name := strings.TrimPrefix(f.Name(), parent)
		if strings.Contains(name, tempDir) {
			name = "file"
		}
		synced = append(synced, name)
		return nil
	}
	must(t, d.Put(t.Context(), "x/1", []byte("data")))
	if want := []string{"file", "/store/x", "/store", ""}; !slices.Equal(synced, want) {
		t.Errorf("synced %q, want %q", synced, want)
	}
	d.sync = func(*os.File) error { return os.ErrInvalid }
	if d.Put(t.Context(), "x/2", nil) == nil {
		t.Error("Put succeeded although the sync failed")
	}
	if got := names(t, d, "x/"); len(got) != 1 {
		t.Errorf("after a failed sync, the objects are %v, want only the first", got)
	}
	if got := names(t, d, tempDir+"/"); len(got) != 0 {
		t.Errorf("a failed sync left the temporary files %v", got)
	}
}

func TestDirTimesOutAndCleansUp(t *testing.T) {
	d := NewDir(t.TempDir(), 0)
	must(t, d.Put(t.Context(), "x/1", nil))
	for name, age := range map[string]time.Duration{"abandoned": 2 * tempMaxAge, "running": 0} {
		path := filepath.Join(d.root, tempDir, name)
		must(t, os.WriteFile(path, nil, 0o600))
		must(t, os.Chtimes(path, time.Time{}, time.Now().Add(-age)))
	}
	if got := names(t, d, tempDir+"/"); !slices.Equal(got, []string{tempDir + "/running:0"}) {
		t.Errorf("temporary files: %v", got)
	}
	if err := d.Put(t.Context(), "../x", nil); err == nil {
		t.Error("a name outside the directory was accepted")
	}
	release := make(chan struct{})
	defer close(release)
	d.timeout = time.Millisecond
	if err := d.do(t.Context(), "read", "x/1", 0, func(string) error { <-release; return nil }); !errors.Is(err, ErrTimeout) {
		t.Errorf("a hung file system returned %v", err)
	}
}

func TestUnmountedDirectoryIsAnOutage(t *testing.T) {
	root := filepath.Join(t.TempDir(), "store")
	d, ctx := NewDir(root, 0), t.Context()
	if err := errors.Join(d.Put(ctx, "a", []byte("a")), os.Rename(root, root+".away"), os.Mkdir(root, 0o755)); err != nil {
		t.Fatal(err)
	}
	for _, err := range []error{d.Put(ctx, "b", nil), d.Get(ctx, "a", 0, make([]byte, 1)), d.List(ctx, "", nil), d.Delete(ctx, "a")} {
		if !errors.Is(err, errUnmounted) {
			t.Errorf("got %v, want %v", err, errUnmounted)
		}
	}
	if err := errors.Join(os.Remove(root), os.Rename(root+".away", root), d.Get(ctx, "a", 0, make([]byte, 1))); err != nil {
		t.Error(err)
	}
}

func TestCreateAndRead(t *testing.T) {
	handler, _ := fakeS3(t)
	dir, ctx := t.TempDir(), t.Context()
	for url, s := range map[string]Backend{"s3://logs/a/b": serve(t, handler, nil), "file://" + dir: NewDir(dir+"/", 0)} {
		if s.URL() != url {
			t.Errorf("URL %s, want %s", s.URL(), url)
		}
		must(t, CheckCreate(ctx, s))
		must(t, CheckCreate(ctx, s))
		if _, err := s.Read(ctx, "x/1", 1); !errors.Is(err, ErrNotFound) {
			t.Errorf("%s: missing object: %v", url, err)
		}
		data := bytes.Repeat([]byte("abc"), 1<<20)
		must(t, s.Create(ctx, "x/1", data))
		if err := s.Create(ctx, "x/1", []byte("rival")); !errors.Is(err, ErrExists) {
			t.Errorf("%s: second creation: %v", url, err)
		}
		if got, err := s.Read(ctx, "x/1", 3<<20); err != nil || !bytes.Equal(got, data) {
			t.Errorf("%s: read %d bytes, %v", url, len(got), err)
		}
		if _, err := s.Read(ctx, "x/1", 3<<20-1); !errors.Is(err, ErrTooLarge) {
			t.Errorf("%s: over the limit: %v", url, err)
		}
	}
}

func TestS3Conditions(t *testing.T) {
	ignoring := serve(t, http.HandlerFunc(func(http.ResponseWriter, *http.Request) {}), nil)
	if err := CheckCreate(t.Context(), ignoring); err == nil || !strings.Contains(err.Error(), "ignores conditional writes") {
		t.Errorf("a server that ignores the condition: %v", err)
	}
	var conflicts atomic.Int32
	s := serve(t, http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		if conflicts.Add(-1) >= 0 {
			w.WriteHeader(http.StatusConflict)
			fmt.Fprint(w, "<Error><Code>ConditionalRequestConflict</Code></Error>")
		}
	}), nil)
	conflicts.Store(1)
	must(t, s.Create(t.Context(), "x", nil))
	conflicts.Store(100)
	if err := s.Create(t.Context(), "x", nil); err == nil || errors.Is(err, ErrExists) {
		t.Errorf("lasting conflicts: %v", err)
	}
}
