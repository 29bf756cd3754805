package remotelog

import (
	"context"
	"errors"
	"net/http"
	"net/http/httptest"
	"net/http/httptrace"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/johannesboyne/gofakes3"
	"github.com/johannesboyne/gofakes3/backend/s3mem"

	"github.com/brolga-io/brolga/internal/model/config"
	"github.com/brolga-io/brolga/internal/storage/remote/objstore"
	"github.com/brolga-io/brolga/internal/storage/remote/objstore/objstoretest"
)

func openStore(t testing.TB, settings ...string) objstore.Store {
	t.Helper()
	cfg, err := config.Load(config.Standalone(), settings)
	must(t, err)
	store, err := OpenStore(cfg)
	must(t, err)
	return store
}

// s3Settings returns the settings for the bucket "logs" on a server.
func s3Settings(endpoint string, more ...string) []string {
	return append([]string{"storage.url=s3://logs/kafka", "storage.s3.endpoint=" + endpoint, "storage.s3.region=eu-west-3",
		"storage.s3.access.key.id=key", "storage.s3.secret.access.key=secret"}, more...)
}

func fakeS3(t testing.TB) *httptest.Server {
	backend := s3mem.New()
	must(t, backend.CreateBucket("logs"))
	server := httptest.NewServer(gofakes3.New(backend).Server())
	t.Cleanup(server.Close)
	return server
}

func TestRealStores(t *testing.T) {
	dir := t.TempDir()
	for _, settings := range [][]string{{"storage.url=file://" + dir}, s3Settings(fakeS3(t).URL)} {
		p := newPartition(t)
		p.leader = p.broker(Options{Store: openStore(t, settings...)})
		must(t, p.leader.Check(t.Context()))
		p.fill(2, 1<<20)
		p.checkRead(p.on(p.broker(Options{Store: openStore(t, settings...)})), query(3))
	}
	if files, _ := os.ReadDir(filepath.Join(dir, DataPrefix(testStorageID))); len(files) != 2 {
		t.Errorf("the directory has %d objects", len(files))
	}
	if store := openStore(t); store != nil {
		t.Errorf("there is a store without storage.url: %v", store)
	}
}

func TestS3Settings(t *testing.T) {
	requests, release := make(chan *http.Request, 10), make(chan struct{})
	server := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		if requests <- r; r.Method == http.MethodDelete {
			<-release
		}
	}))
	defer server.Close()
	defer close(release)
	must(t, openStore(t, s3Settings(server.URL, "storage.s3.kms.key=alias/logs")...).Put(t.Context(), "x", nil))
	r := <-requests
	if r.URL.Path != "/logs/kafka/x" {
		t.Errorf("the path is %s, want /logs/kafka/x", r.URL.Path)
	}
	for _, want := range []string{"Credential=key/", "/eu-west-3/"} {
		if auth := r.Header.Get("Authorization"); !strings.Contains(auth, want) {
			t.Errorf("the authorization %q lacks %q", auth, want)
		}
	}
	if key := r.Header.Get("X-Amz-Server-Side-Encryption-Aws-Kms-Key-Id"); key != "alias/logs" {
		t.Errorf("the KMS key is %q, want alias/logs", key)
	}

	ctx, cancel := context.WithTimeout(t.Context(), 10*time.Second)
	defer cancel()
	hurried := openStore(t, s3Settings(server.URL, "storage.request.timeout.ms=100")...)
	if err := hurried.Delete(ctx, "x"); !errors.Is(err, objstore.ErrTimeout) {
		t.Errorf("a hung request returned %v", err)
	}

	// The host name of a virtual host does not resolve, so the request is observed before it connects.
	var host string
	ctx = httptrace.WithClientTrace(ctx, &httptrace.ClientTrace{GetConn: func(address string) {
		host = address
		cancel()
	}})
	openStore(t, s3Settings("http://s3.invalid", "storage.s3.path.style=false")...).Delete(ctx, "x")
	if host != "logs.s3.invalid:80" {
		t.Errorf("the request went to %q", host)
	}
}

func TestCheckRemovesOnlyItsOwnLeftovers(t *testing.T) {
	inBubble(t, func(t *testing.T, p *partition) {
		must(t, p.store.Put(t.Context(), checkPrefix+"list.txt", nil))
		p.inject(objstoretest.Fault{LoseResponse: true})
		p.leader.Check(t.Context())
		p.inject(objstoretest.Fault{})
		for _, want := range []int{2, 1} {
			if must(t, p.leader.Check(t.Context())); len(p.store.Names("")) != want {
				t.Errorf("the store has %v", p.store.Names(""))
			}
			time.Sleep(2 * checkMaxAge)
		}
	})
}

func TestStoreInALogDirectoryIsRejected(t *testing.T) {
	for dir, rejected := range map[string]bool{"/a": true, "/b/store-1": true, "/meta/x/y": true, "/a-store": false, "/": false} {
		cfg, err := config.Load(config.Standalone(), []string{"log.dirs=/a,/b/", "metadata.log.dir=/meta", "storage.url=file://" + dir})
		must(t, err)
		if _, err := OpenStore(cfg); (err != nil) != rejected {
			t.Errorf("%s: got %v", dir, err)
		}
	}
}

func TestOpenURL(t *testing.T) {
	settings := map[string]string{"storage.url": "s3://other", "storage.s3.endpoint": "http://127.0.0.1:1", "node.id": "x"}
	store, err := OpenURL("file://"+t.TempDir(), settings)
	must(t, err)
	must(t, store.Put(t.Context(), "a/b", []byte("x")))
	_, err = OpenURL("s3://bucket/prefix", settings)
	must(t, err)
	for _, url := range []string{"", "/var/backups", "file://relative", "s3://key:secret@bucket"} {
		if _, err := OpenURL(url, nil); err == nil || strings.Contains(err.Error(), "secret") {
			t.Errorf("%q: got %v", url, err)
		}
	}
	if _, err := OpenURL("s3://bucket", map[string]string{"storage.s3.endpoint": "localhost"}); err == nil {
		t.Error("an invalid endpoint was accepted")
	}
}

func TestAzureSettings(t *testing.T) {
	requests := make(chan string, 1)
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		requests <- r.URL.String() + " " + r.Header.Get("Authorization")
		w.WriteHeader(http.StatusUnauthorized)
	}))
	defer server.Close()
	for setting, want := range map[string]string{"account.key=a2V5": " SharedKey acct:", "sas.token=?sv=1&sig=a%2Bb": "?sig=a%2Bb&sv=1 "} {
		store := openStore(t, "storage.url=abfss://logs@acct.dfs.core.windows.net/kafka", "storage.azure.endpoint="+server.URL+"/acct",
			"storage.azure."+setting)
		err := advise(store.Put(t.Context(), "x", nil))
		if !errors.Is(err, objstore.ErrCredentials) || strings.Contains(err.Error(), "AWS") {
			t.Fatalf("%s: %v", setting, err)
		}
		if got := <-requests; !strings.HasPrefix(got, "/acct/logs/kafka/x"+want) {
			t.Errorf("%s: requested %s", setting, got)
		}
	}
}
