package resourcelimits

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"net/url"
	"runtime/debug"
	"strings"
	"testing"
	"time"

	"github.com/brolga-io/brolga/internal/client/connectors"
	"github.com/brolga-io/brolga/internal/client/schema/schemaclient"
	"github.com/brolga-io/brolga/internal/model/auth/oauth"
	"github.com/brolga-io/brolga/internal/storage/remote/objstore"
)

// TestEndlessResponsesAreRejected gives each HTTP client a response that stays well-formed for 300 MiB.
func TestEndlessResponsesAreRejected(t *testing.T) {
	defer debug.SetMemoryLimit(debug.SetMemoryLimit(256 << 20))
	for _, c := range []struct {
		system, start, item string
		call                func(ctx context.Context, address string) error
	}{
		{"the identity provider", `{"keys":[`, "{},", func(ctx context.Context, address string) error {
			at, _ := url.Parse(address)
			_, err := oauth.NewClient(0, 0, nil).Get(ctx, at)
			return err
		}},
		{"Kafka Connect", "{", `"c":{},`, func(ctx context.Context, address string) error {
			_, err := connectors.Cluster{URL: address}.List(ctx)
			return err
		}},
		{"the schema registry", "[", `"subject",`, func(ctx context.Context, address string) error {
			client, err := schemaclient.New(schemaclient.Options{URLs: []string{address}, Now: time.Now})
			if err == nil {
				_, err = client.Subjects(ctx)
			}
			return err
		}},
		{"the object store", "<ListBucketResult>", "<Contents><Key>k</Key></Contents>", func(ctx context.Context, address string) error {
			o := objstore.S3Options{Bucket: "bucket", Endpoint: address, Region: "r", AccessKeyID: "a", SecretAccessKey: "s"}
			store, err := objstore.NewS3(o)
			if err != nil {
				return err
			}
			return store.List(ctx, "", func(objstore.Object) error { return nil })
		}},
	} {
		server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
			_, err := io.WriteString(w, c.start)
			items := strings.Repeat(c.item, 1<<20/len(c.item))
			for i := 0; i < 300 && err == nil; i++ {
				_, err = io.WriteString(w, items)
			}
		}))
		if err := c.call(t.Context(), server.URL); !strings.Contains(fmt.Sprint(err), "the response of "+c.system+" exceeds the limit of") {
			t.Errorf("%s: %v", c.system, err)
		}
		server.Close()
	}
}
