package objstore

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"golang.org/x/oauth2"
)

const azureHost = "acct.dfs.core.windows.net"

// azureEnv replaces Azure's environment variables with space-separated assignments.
func azureEnv(t *testing.T, assignments string) {
	for _, variable := range os.Environ() {
		if name, _, _ := strings.Cut(variable, "="); strings.HasPrefix(name, "AZURE_") || strings.HasPrefix(name, "IDENTITY_") {
			t.Setenv(name, "")
		}
	}
	for assignment := range strings.FieldsSeq(assignments) {
		name, value, _ := strings.Cut(assignment, "=")
		t.Setenv(name, value)
	}
}

func TestAzureCredentials(t *testing.T) {
	// The token describes the request for it.
	tokens := http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Content-Type", "application/json")
		if r.FormValue("client_id") == "unknown" {
			w.WriteHeader(http.StatusBadRequest)
			fmt.Fprintf(w, `{"error":"invalid_client","error_description":"no such client %s"}`, r.FormValue("client_secret"))
			return
		}
		fmt.Fprintf(w, `{"access_token":"%s %s %v %s/%s","expires_in":"3600","expires_on":"99999999999"}`,
			r.Method, r.URL.Path, r.Form, r.Header.Get("Metadata"), r.Header.Get("X-Identity-Header"))
	})
	local, entra := httptest.NewServer(tokens), httptest.NewTLSServer(tokens)
	defer local.Close()
	defer entra.Close()
	file := filepath.Join(t.TempDir(), "token")
	must(t, os.WriteFile(file, []byte("jwt\n"), 0o600))
	app := "AZURE_AUTHORITY_HOST=" + entra.URL + "/ AZURE_TENANT_ID=tenant AZURE_CLIENT_ID=app "
	const connection, grant = "AZURE_STORAGE_CONNECTION_STRING=", "grant_type:[client_credentials] scope:[https://storage.azure.com/.default]"
	for _, c := range []struct{ env, sas, want string }{
		{env: "AZURE_STORAGE_KEY=a2V5", want: "https://acct.blob.core.windows.net/logs SharedKey acct:"},
		{env: "AZURE_STORAGE_KEY=a2V5", sas: "sig=option", want: "/logs?sig=option"},
		{env: "AZURE_STORAGE_SAS_TOKEN=?sig=s AZURE_STORAGE_SERVICE_ENDPOINT=https://acct.z1.test/", want: "https://acct.z1.test/logs?sig=s"},
		{env: connection + "AccountName=acct;AccountKey=aw==;BlobEndpoint=http://h:1/acct;", want: "http://h:1/acct/logs SharedKey acct:"},
		{env: connection + "SharedAccessSignature=sv=1&sig=s AZURE_STORAGE_KEY=a2V5", want: "/logs?sig=s&sv=1"},
		{env: connection + "UseDevelopmentStorage=true", sas: "sig=option", want: "/logs?sig=option"},
		{env: app + "AZURE_CLIENT_SECRET=s AZURE_AUTHORITY_HOST=" + entra.Listener.Addr().String(), want: "Bearer POST"},
		{env: connection + "AccountName=other;AccountKey=a2V5", want: "Bearer"},
		{env: "AZURE_STORAGE_ACCOUNT=other AZURE_STORAGE_SAS_TOKEN=sig=hunter2", want: "Bearer"},
		{want: "Bearer GET /metadata/identity/oauth2/token map[api-version:[2018-02-01] resource:[https://storage.azure.com]] true/"},
		{env: "AZURE_CLIENT_ID=app IDENTITY_HEADER=h IDENTITY_ENDPOINT=" + local.URL + "/msi",
			want: "Bearer GET /msi map[api-version:[2019-08-01] client_id:[app] resource:[https://storage.azure.com]] /h"},
		{env: app + "AZURE_CLIENT_SECRET=s", want: "Bearer POST /tenant/oauth2/v2.0/token map[client_id:[app] client_secret:[s] " + grant},
		{env: app + "AZURE_FEDERATED_TOKEN_FILE=" + file, want: "Bearer POST /tenant/oauth2/v2.0/token map[client_assertion:[jwt] " +
			"client_assertion_type:[urn:ietf:params:oauth:client-assertion-type:jwt-bearer] client_id:[app] " + grant},

		{env: app + "AZURE_CLIENT_SECRET=hunter2 AZURE_CLIENT_ID=unknown", want: "no such client"},
		{env: app + "AZURE_CLIENT_SECRET=hunter2 AZURE_AUTHORITY_HOST=" + local.URL, want: "must be an https URL"},
		{env: app + "AZURE_CLIENT_CERTIFICATE_PATH=/c", want: "not supported"},
		{env: "AZURE_CLIENT_ID=unknown", want: "no such client"},
		{env: "AZURE_STORAGE_KEY=hunter2", want: "expected Base64"},
		{env: "AZURE_STORAGE_KEY=a2V5 AZURE_STORAGE_SAS_TOKEN=sig=hunter2", want: "not both"},
		{env: "AZURE_STORAGE_SERVICE_ENDPOINT=http://h/acct", want: "requires an https endpoint"},
		{env: "AZURE_STORAGE_SERVICE_ENDPOINT=https://acct.test?sig=hunter2", want: "invalid Azure endpoint"},
		{env: connection + "BlobEndpoint=https://other.test;SharedAccessSignature=sig=hunter2", want: "invalid Azure endpoint"},
		{env: connection + "hunter2", want: "needs an AccountKey"},
		{sas: "https://acct.test/logs?sv=1&sig=hunter2", want: "invalid Azure SAS token"},
	} {
		azureEnv(t, c.env+" AZURE_POD_IDENTITY_AUTHORITY_HOST="+local.URL)
		a, err := NewAzure(AzureOptions{Host: azureHost, Container: "logs", SASToken: c.sas})
		got := fmt.Sprint(err)
		if err == nil {
			a.transport.TLSClientConfig = entra.Client().Transport.(*http.Transport).TLSClientConfig
			r := &http.Request{URL: &a.container, Header: http.Header{}}
			err = a.authorize(r)
			got = fmt.Sprintln(r.URL, r.Header.Get("Authorization"), err)
		}
		if !strings.Contains(got, c.want) || strings.Contains(got, "hunter2") {
			t.Errorf("%s: got %s, want %s", c.env, got, c.want)
		}
	}
}

func TestAzureTokensAreRenewed(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var fetches int
		var failure error
		id := &azureIdentity{fetch: func(context.Context) (*oauth2.Token, error) {
			time.Sleep(time.Second)
			fetches++
			return &oauth2.Token{AccessToken: fmt.Sprint(fetches), Expiry: time.Now().Add(time.Hour)}, failure
		}}
		for i, step := range []struct {
			after   time.Duration
			failure error
			want    string
		}{
			{0, nil, "Bearer 1"}, {50 * time.Minute, nil, "Bearer 1"}, {6 * time.Minute, nil, "Bearer 1"}, {0, nil, "Bearer 2"},
			{56 * time.Minute, os.ErrClosed, "Bearer 2"}, {time.Second, nil, "Bearer 2"}, {4 * time.Minute, os.ErrClosed, ""},
			{0, nil, ""}, {tokenRetry, nil, "Bearer 5"},
		} {
			time.Sleep(step.after)
			failure = step.failure
			r := &http.Request{Header: http.Header{}}
			err := id.authorize(r)
			time.Sleep(2 * time.Second) // for a renewal in the background
			synctest.Wait()
			if got := r.Header.Get("Authorization"); got != step.want || errors.Is(err, ErrNoCredentials) != (got == "") {
				t.Errorf("step %d: %q, %v", i, got, err)
			}
		}
	})
}

// azurePage has a byte order mark and a directory, which Azurite never sends.
const azurePage = "\ufeff" + `<?xml version="1.0" encoding="utf-8"?><EnumerationResults><Blobs>
<Blob><Name>d</Name><Properties><ResourceType>directory</ResourceType></Properties></Blob>
<Blob><Name>d/x</Name><Properties><Last-Modified>Mon, 05 Jan 2026 10:00:00 GMT</Last-Modified><Content-Length>7</Content-Length>
</Properties></Blob></Blobs><NextMarker /></EnumerationResults>`

func TestAzureListsAllPagesOrFails(t *testing.T) {
	azureEnv(t, "")
	const empty = "<EnumerationResults><Blobs/><NextMarker>2!a+b=</NextMarker></EnumerationResults>"
	for _, second := range []string{azurePage, empty, "<html></html>", azurePage[:len(azurePage)-5]} {
		pages := map[string]string{"": empty, "2!a+b=": second}
		server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			fmt.Fprint(w, pages[r.FormValue("marker")])
		}))
		t.Cleanup(server.Close)
		a, err := NewAzure(AzureOptions{Host: azureHost, Container: "logs", Endpoint: server.URL + "/acct", Key: "a2V5"})
		must(t, err)
		if second == azurePage {
			if got := fmt.Sprint(names(t, a, "")); got != "[d/x:7]" {
				t.Errorf("listed %s", got)
			}
		} else if a.List(t.Context(), "", nil) == nil {
			t.Errorf("accepted %s", second)
		}
	}
}

func FuzzAzurePage(f *testing.F) {
	f.Add(azurePage)
	f.Fuzz(func(t *testing.T, page string) {
		objects, _, _ := decodeAzurePage(strings.NewReader(page))
		for _, o := range objects {
			if o.Size < 0 || len(o.Name) > maxKeyBytes {
				t.Errorf("accepted %+v", o)
			}
		}
	})
}

func TestUnknownAuthorityGetsAdviceAboutCertificates(t *testing.T) {
	server := httptest.NewTLSServer(http.NotFoundHandler())
	defer server.Close()
	t.Setenv("AWS_ACCESS_KEY_ID", "id")
	t.Setenv("AWS_SECRET_ACCESS_KEY", "secret")
	azure, err := NewAzure(AzureOptions{Host: azureHost, Container: "logs", Endpoint: server.URL + "/acct", Key: "a2V5"})
	must(t, err)
	s3, err := NewS3(S3Options{Bucket: "logs", Endpoint: server.URL, Region: "us-east-1"})
	must(t, err)
	for _, store := range []Store{azure, s3} {
		if err := store.List(t.Context(), "", nil); !HasAdvice(err) || !strings.Contains(err.Error(), "unknown authority); set SSL_CERT_FILE") {
			t.Errorf("%T: %v", store, err)
		}
	}
}
