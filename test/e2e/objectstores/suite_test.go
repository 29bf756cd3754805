//go:build integration

package objectstores

import (
	"bytes"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"log"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/brolga-io/brolga/internal/storage/remote/objstore"
	"github.com/brolga-io/brolga/internal/storage/remote/remotelog"
)

// suite describes a store. Settings are key=value; later ones take precedence, and an empty value removes a key.
type suite struct {
	settings []string
	least    []string // selects credentials with only the permissions in the guide
	address  string   // of the server; empty for a directory
	secrets  []string
	mistakes map[string]mistake
}

type mistake struct {
	settings []string
	want     error
}

func (s *suite) run(t *testing.T) {
	t.Run("SizesAndRanges", s.sizesAndRanges)
	t.Run("MissingObjects", s.missingObjects)
	t.Run("Listing", s.listing)
	t.Run("Creation", s.creation)
	t.Run("Access", s.access)
	if s.address == "" {
		t.Run("Timeouts", s.hungFile)
		t.Run("InterruptedUploads", s.interruptedFile)
		return
	}
	t.Run("Timeouts", s.hungServer)
	t.Run("InterruptedUploads", s.interruptedUploads)
	t.Run("InterruptedDownloads", s.interruptedDownloads)
	t.Run("Throttling", s.throttling)
	t.Run("ForeignResponses", s.foreignResponses)
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// open returns the store under a prefix that belongs to the test.
func (s *suite) open(t *testing.T, overrides ...string) objstore.Backend {
	t.Helper()
	settings := map[string]string{}
	for _, setting := range slices.Concat(s.settings, overrides) {
		key, value, _ := strings.Cut(setting, "=")
		if settings[key] = value; value == "" {
			delete(settings, key)
		}
	}
	root := settings["storage.url"] + "/" + t.Name()
	store, err := remotelog.OpenURL(root+"/", settings)
	must(t, err)
	if store.URL() != root {
		t.Errorf("the URL is %s, want %s", store.URL(), root)
	}
	return store
}

// through returns the store behind a proxy, whose handler may pass requests on to the server.
func (s *suite) through(t *testing.T, h func(http.ResponseWriter, *http.Request, http.Handler), overrides ...string) objstore.Backend {
	server := httputil.NewSingleHostReverseProxy(&url.URL{Scheme: "http", Host: s.address})
	server.ErrorLog = log.New(io.Discard, "", 0)
	proxy := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) { h(w, r, server) }))
	t.Cleanup(proxy.Close)
	var settings []string
	for _, setting := range s.settings {
		settings = append(settings, strings.Replace(setting, "http://"+s.address, proxy.URL, 1))
	}
	return s.open(t, slices.Concat(settings, s.least, overrides)...)
}

// fails checks that err is want, or any error if want is nil, and that it neither reveals a secret nor misreports an object.
func (s *suite) fails(t *testing.T, what string, err, want error) {
	t.Helper()
	if err == nil || (want != nil && !errors.Is(err, want)) {
		t.Errorf("%s: got %v, want an error (%v)", what, err, want)
		return
	}
	for _, kind := range []error{objstore.ErrNotFound, objstore.ErrShort, objstore.ErrExists} {
		if errors.Is(err, kind) && !errors.Is(want, kind) {
			t.Errorf("%s: the error is about the object: %v", what, err)
		}
	}
	if slices.ContainsFunc(s.secrets, func(secret string) bool { return strings.Contains(err.Error(), secret) }) {
		t.Errorf("%s: the error has a secret: %v", what, err)
	}
}

// everyRequest makes a request of each kind concurrently. The reads are of the object x.
func everyRequest(ctx context.Context, store objstore.Backend, result func(kind string, err error)) {
	var wg sync.WaitGroup
	wg.Go(func() { result("put", store.Put(ctx, "put", []byte("data"))) })
	wg.Go(func() { result("create", store.Create(ctx, "create", []byte("data"))) })
	wg.Go(func() { result("get", store.Get(ctx, "x", 0, make([]byte, 1))) })
	wg.Go(func() { result("list", store.List(ctx, "", func(objstore.Object) error { return nil })) })
	wg.Go(func() { result("delete", store.Delete(ctx, "delete")) })
	_, err := store.Read(ctx, "x", 100)
	result("read", err)
	wg.Wait()
}

// check runs a broker's first check.
func check(t *testing.T, store objstore.Store) error {
	storage := remotelog.New(remotelog.Options{Store: store})
	defer storage.Close()
	return storage.Check(t.Context())
}

func random(n int) []byte {
	data := make([]byte, n)
	rand.Read(data)
	return data
}

func expect(t *testing.T, store objstore.Backend, name string, want []byte) {
	t.Helper()
	if got, err := store.Read(t.Context(), name, int64(len(want))); err != nil || !bytes.Equal(got, want) {
		t.Errorf("%s differs: read %d of %d bytes, %v", name, len(got), len(want), err)
	}
}

// expectList compares a listing with entries of the form name:size.
func expectList(t *testing.T, store objstore.Store, prefix string, want ...string) {
	t.Helper()
	var got []string
	must(t, store.List(t.Context(), prefix, func(o objstore.Object) error {
		if time.Since(o.Modified).Abs() > time.Hour {
			return fmt.Errorf("%s was modified at %v", o.Name, o.Modified)
		}
		got = append(got, fmt.Sprint(o.Name, ":", o.Size))
		return nil
	}))
	if slices.Sort(got); !slices.Equal(got, want) {
		t.Errorf("listed %d objects under %q, want %d: %.300s", len(got), prefix, len(want), fmt.Sprint(got))
	}
}

func (s *suite) sizesAndRanges(t *testing.T) {
	store, ctx := s.open(t), t.Context()
	for _, size := range []int{130 << 20, 10, 1, 0} { // a table's largest files have about 128 MiB
		data := random(size)
		must(t, store.Put(ctx, "x", data))
		expect(t, store, "x", data)
		expectList(t, store, "", fmt.Sprint("x:", size))
		for _, r := range [][2]int{{0, size / 10}, {size / 3, size / 2}, {max(size-1, 0), size}} {
			buf := make([]byte, r[1]-r[0])
			if must(t, store.Get(ctx, "x", int64(r[0]), buf)); !bytes.Equal(buf, data[r[0]:r[1]]) {
				t.Errorf("the range %v of %d bytes differs", r, size)
			}
		}
		for _, off := range []int{max(size-1, 0), size, size + 100} {
			s.fails(t, fmt.Sprint("position ", off, " of ", size), store.Get(ctx, "x", int64(off), make([]byte, 2)), objstore.ErrShort)
		}
		if size > 0 {
			_, err := store.Read(ctx, "x", int64(size-1))
			s.fails(t, "read over the limit", err, objstore.ErrTooLarge)
		}
	}
}

func (s *suite) missingObjects(t *testing.T) {
	store, ctx := s.open(t, s.least...), t.Context()
	must(t, store.Put(ctx, "a/deleted", []byte("data")))
	must(t, store.Delete(ctx, "a/deleted"))
	for _, name := range []string{"a/deleted", "b/never"} {
		s.fails(t, name, store.Get(ctx, name, 0, make([]byte, 1)), objstore.ErrNotFound)
		_, err := store.Read(ctx, name, 1)
		s.fails(t, name, err, objstore.ErrNotFound)
		must(t, store.Delete(ctx, name))
		expectList(t, store, name[:2])
	}
}

func (s *suite) listing(t *testing.T) {
	store, ctx := s.open(t), t.Context()
	const odd = "a b+c&d=é%41"
	want := make([]string, 1010) // a page has 1,000
	errs := make([]error, len(want))
	var wg sync.WaitGroup
	for worker := range 10 {
		wg.Go(func() {
			for i := worker; i < len(want); i += 10 {
				name := fmt.Sprintf("data/%04d/x", i)
				want[i], errs[i] = name+":1", store.Put(ctx, name, []byte{1})
			}
		})
	}
	wg.Wait()
	must(t, errors.Join(errs...))
	for _, name := range []string{"database/x", "file", odd + "/x"} {
		must(t, store.Put(ctx, name, nil))
	}
	expectList(t, store, "data/", want...)
	expectList(t, store, odd+"/", odd+"/x:0")
	if got, err := objstore.Directories(ctx, store, ""); err != nil || !slices.Equal(got, []string{odd, "data", "database"}) {
		t.Errorf("directories %q, %v", got, err)
	}
	if got, err := objstore.Directories(ctx, store, "data/"); err != nil || len(got) != len(want) {
		t.Errorf("%d directories, %v", len(got), err)
	}
	s.fails(t, "callback", store.List(ctx, "database/", func(objstore.Object) error { return os.ErrClosed }), os.ErrClosed)
}

func (s *suite) creation(t *testing.T) {
	store, ctx := s.open(t), t.Context()
	for range 5 {
		var winners atomic.Int32
		var wg sync.WaitGroup
		for range 8 {
			wg.Go(func() {
				if err := objstore.CheckCreate(ctx, store); err != nil {
					t.Error(err)
				}
				data := random(1000)
				if err := store.Create(ctx, "x", data); err != nil {
					s.fails(t, "a rival", err, objstore.ErrExists)
					return
				}
				winners.Add(1)
				expect(t, store, "x", data)
			})
		}
		if wg.Wait(); winners.Load() != 1 {
			t.Errorf("%d callers created the object", winners.Load())
		}
		must(t, store.Delete(ctx, "x"))
	}
}

func (s *suite) access(t *testing.T) {
	must(t, check(t, s.open(t, s.least...)))
	must(t, objstore.CheckCreate(t.Context(), s.open(t, s.least...)))
	for name, m := range s.mistakes {
		store := s.open(t, m.settings...)
		s.fails(t, "check with a wrong "+name, check(t, store), m.want)
		everyRequest(t.Context(), store, func(kind string, err error) { s.fails(t, kind+" with a wrong "+name, err, m.want) })
	}
}

// hungFile reads a named pipe, which blocks like a file on a hung mount.
func (s *suite) hungFile(t *testing.T) {
	store := s.open(t, "storage.request.timeout.ms=100")
	dir := strings.TrimPrefix(store.URL(), "file://")
	must(t, os.MkdirAll(dir, 0o700))
	must(t, syscall.Mkfifo(dir+"/x", 0o600))
	s.fails(t, "get", store.Get(t.Context(), "x", 0, make([]byte, 1)), objstore.ErrTimeout)
}

func (s *suite) hungServer(t *testing.T) {
	release := make(chan struct{})
	defer close(release)
	store := s.through(t, func(http.ResponseWriter, *http.Request, http.Handler) { <-release }, "storage.request.timeout.ms=100")
	everyRequest(t.Context(), store, func(kind string, err error) { s.fails(t, kind, err, objstore.ErrTimeout) })
}

// leavesNothing checks that uploads of 2 MiB to a store that interrupts them have no effect.
func (s *suite) leavesNothing(t *testing.T, interrupting objstore.Backend) {
	store, ctx := s.open(t), t.Context()
	must(t, store.Put(ctx, "old", []byte("old")))
	s.fails(t, "put", interrupting.Put(ctx, "old", random(2<<20)), nil)
	s.fails(t, "create", interrupting.Create(ctx, "new", random(2<<20)), nil)
	expect(t, store, "old", []byte("old"))
	expectList(t, store, "", "old:3")
}

func (s *suite) interruptedFile(t *testing.T) {
	var limit syscall.Rlimit
	must(t, syscall.Getrlimit(syscall.RLIMIT_FSIZE, &limit))
	must(t, syscall.Setrlimit(syscall.RLIMIT_FSIZE, &syscall.Rlimit{Cur: 2<<20 - 1, Max: limit.Max}))
	defer func() { must(t, syscall.Setrlimit(syscall.RLIMIT_FSIZE, &limit)) }()
	s.leavesNothing(t, s.open(t))
}

func (s *suite) interruptedUploads(t *testing.T) {
	for _, damage := range []func([]byte) []byte{
		func(body []byte) []byte { return body[:len(body)/2] },
		func(body []byte) []byte { return random(len(body)) },
	} {
		s.leavesNothing(t, s.through(t, func(w http.ResponseWriter, r *http.Request, server http.Handler) {
			body, _ := io.ReadAll(r.Body)
			r.Body = io.NopCloser(bytes.NewReader(damage(body)))
			server.ServeHTTP(w, r)
		}))
	}
}

func (s *suite) interruptedDownloads(t *testing.T) {
	data := random(1000)
	must(t, s.open(t).Put(t.Context(), "x", data))
	var requests atomic.Int32
	store := s.through(t, func(w http.ResponseWriter, r *http.Request, server http.Handler) {
		if requests.Add(1)%2 == 1 {
			w = halfWriter{w}
		}
		server.ServeHTTP(w, r)
	})
	expect(t, store, "x", data)
	expectList(t, store, "", "x:1000")
}

// halfWriter breaks the connection in the middle of the first write.
type halfWriter struct{ http.ResponseWriter }

func (w halfWriter) Write(p []byte) (int, error) {
	w.ResponseWriter.Write(p[:len(p)/2])
	http.NewResponseController(w.ResponseWriter).Flush()
	panic(http.ErrAbortHandler)
}

func (s *suite) throttling(t *testing.T) {
	must(t, s.open(t).Put(t.Context(), "x", []byte("data")))
	throttled := func(times int32) objstore.Backend {
		var attempts sync.Map
		return s.through(t, func(w http.ResponseWriter, r *http.Request, server http.Handler) {
			n, _ := attempts.LoadOrStore(r.URL.Path+r.Header.Get("Range"), new(atomic.Int32))
			if n.(*atomic.Int32).Add(1) > times {
				server.ServeHTTP(w, r)
				return
			}
			w.Header().Set("X-Ms-Error-Code", "ServerBusy")
			http.Error(w, "<Error><Code>SlowDown</Code></Error>", http.StatusServiceUnavailable)
		})
	}
	everyRequest(t.Context(), throttled(4), func(kind string, err error) { s.fails(t, kind, err, nil) })
	for times, ctx := range map[int32]context.Context{2: t.Context(), 4: objstore.WithRetries(t.Context())} {
		everyRequest(ctx, throttled(times), func(kind string, err error) {
			if err != nil {
				t.Errorf("%s, throttled %d times: %v", kind, times, err)
			}
		})
		must(t, s.open(t).Delete(ctx, "create"))
	}
}

func (s *suite) foreignResponses(t *testing.T) {
	for _, h := range []func(http.ResponseWriter, *http.Request, http.Handler){
		func(w http.ResponseWriter, r *http.Request, _ http.Handler) {
			http.Error(w, "no route for "+r.RequestURI, http.StatusNotFound)
		},
		func(http.ResponseWriter, *http.Request, http.Handler) { panic(http.ErrAbortHandler) },
	} {
		everyRequest(t.Context(), s.through(t, h), func(kind string, err error) { s.fails(t, kind, err, nil) })
	}
}
