package objstore

import (
	"cmp"
	"context"
	"crypto/hmac"
	"crypto/sha256"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"net"
	"net/http"
	"net/url"
	"os"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"
	"time"

	"golang.org/x/oauth2"
	"golang.org/x/oauth2/clientcredentials"
	"golang.org/x/sync/singleflight"

	"github.com/brolga-io/brolga/internal/base/textfile"
)

// addEnvironment completes the options from the variables of the Azure CLI, unless they name another account.
func (o *AzureOptions) addEnvironment(account string) error {
	// The keys are those of a connection string, in lower case.
	env := map[string]string{
		"accountname":           os.Getenv("AZURE_STORAGE_ACCOUNT"),
		"blobendpoint":          os.Getenv("AZURE_STORAGE_SERVICE_ENDPOINT"),
		"accountkey":            os.Getenv("AZURE_STORAGE_KEY"),
		"sharedaccesssignature": os.Getenv("AZURE_STORAGE_SAS_TOKEN"),
	}

	if connection := os.Getenv("AZURE_STORAGE_CONNECTION_STRING"); connection != "" && o.Key == "" && o.SASToken == "" {
		clear(env) // a connection string replaces the other variables
		for field := range strings.SplitSeq(connection, ";") {
			name, value, _ := strings.Cut(strings.TrimSpace(field), "=")
			env[strings.ToLower(name)] = value
		}
		if env["accountkey"] == "" && env["sharedaccesssignature"] == "" {
			return errors.New("invalid AZURE_STORAGE_CONNECTION_STRING: it needs an AccountKey or a SharedAccessSignature")
		}
	}

	if cmp.Or(env["accountname"], account) != account {
		return nil
	}
	o.Endpoint = cmp.Or(o.Endpoint, env["blobendpoint"])
	if o.Key == "" && o.SASToken == "" {
		o.Key, o.SASToken = env["accountkey"], env["sharedaccesssignature"]
	}
	return nil
}

func sharedKeyAuthorizer(account, encodedKey string) (func(*http.Request) error, error) {
	key, err := base64.StdEncoding.DecodeString(encodedKey)
	if err != nil {
		return nil, errors.New("invalid Azure account key: expected Base64; check storage.azure.account.key or AZURE_STORAGE_KEY")
	}

	return func(r *http.Request) error {
		mac := hmac.New(sha256.New, key)
		mac.Write([]byte(stringToSign(account, r)))
		r.Header.Set("Authorization", "SharedKey "+account+":"+base64.StdEncoding.EncodeToString(mac.Sum(nil)))
		return nil
	}, nil
}

// stringToSign follows https://learn.microsoft.com/rest/api/storageservices/authorize-with-shared-key. Its empty lines stand for
// the standard headers that this package never sends.
func stringToSign(account string, req *http.Request) string {
	length := ""
	if req.ContentLength > 0 {
		length = strconv.FormatInt(req.ContentLength, 10)
	}

	header, query := req.Header, req.URL.Query()
	lines := []string{
		req.Method, "", "", length, header.Get("Content-MD5"), "", "", "", "", header.Get("If-None-Match"), "", header.Get("Range"),
	}
	for _, name := range slices.Sorted(maps.Keys(header)) {
		if strings.HasPrefix(name, "X-Ms-") {
			lines = append(lines, strings.ToLower(name)+":"+header.Get(name))
		}
	}

	lines = append(lines, "/"+account+req.URL.EscapedPath())
	for _, name := range slices.Sorted(maps.Keys(query)) {
		lines = append(lines, name+":"+query.Get(name))
	}
	return strings.Join(lines, "\n")
}

func sasAuthorizer(token string) (func(*http.Request) error, error) {
	query, err := url.ParseQuery(strings.TrimPrefix(strings.TrimSpace(token), "?"))
	if err != nil || !query.Has("sig") || strings.Contains(token, "://") {
		return nil, errors.New("invalid Azure SAS token: expected only the query of a SAS URL, such as sv=...&sig=...; " +
			"check storage.azure.sas.token or AZURE_STORAGE_SAS_TOKEN")
	}

	return func(r *http.Request) error {
		r.URL.RawQuery = strings.TrimPrefix(r.URL.RawQuery+"&"+query.Encode(), "&")
		return nil
	}, nil
}

const (
	azureResource = "https://storage.azure.com"
	// A token is renewed from tokenMargin before it expires, at most once per tokenRetry.
	tokenMargin, tokenRetry = 5 * time.Minute, 10 * time.Second
	tokenTimeout            = 10 * time.Second
)

// azureIdentity caches an access token. Unlike oauth2.ReuseTokenSource, it renews it in the background and remembers a failure.
type azureIdentity struct {
	fetch func(context.Context) (*oauth2.Token, error)
	token atomic.Pointer[oauth2.Token]

	renewal singleflight.Group // guards the end and the error of the latest attempt
	fetched time.Time
	err     error
}

// identityAuthorizer selects one identity by the environment. It never falls back to another, which could have other permissions.
func identityAuthorizer(transport http.RoundTripper) (func(*http.Request) error, error) {
	id := &azureIdentity{fetch: managedIdentityToken}
	if os.Getenv("AZURE_CLIENT_SECRET") != "" || os.Getenv("AZURE_FEDERATED_TOKEN_FILE") != "" {
		id.fetch = func(ctx context.Context) (*oauth2.Token, error) { return entraToken(ctx, transport) }
	} else if os.Getenv("AZURE_CLIENT_CERTIFICATE_PATH") != "" {
		return nil, errors.New("AZURE_CLIENT_CERTIFICATE_PATH is not supported; use a client secret, or a workload or managed identity")
	}
	return id.authorize, nil
}

func (id *azureIdentity) authorize(req *http.Request) error {
	// A renewal that is due runs in the background. The request waits for it only if there is no valid token.
	renewed := id.renewal.DoChan("", id.renew)
	if !id.token.Load().Valid() {
		select {
		case result := <-renewed:
			if !id.token.Load().Valid() {
				return advised(ErrNoCredentials, fmt.Sprint("failed to get a token for an Azure identity: ", result.Err),
					"check the identity, or set AZURE_STORAGE_KEY or AZURE_STORAGE_SAS_TOKEN for this account")
			}
		case <-req.Context().Done():
			return context.Cause(req.Context())
		}
	}
	id.token.Load().SetAuthHeader(req)
	return nil
}

// renew fetches a token if one is due. Its error explains why the token is invalid, and means nothing while it is valid.
func (id *azureIdentity) renew() (any, error) {
	token := id.token.Load()
	fresh := token != nil && time.Until(token.Expiry) > tokenMargin
	if fresh || time.Since(id.fetched) < tokenRetry {
		return nil, id.err
	}

	ctx, cancel := context.WithTimeout(context.Background(), tokenTimeout)
	defer cancel()
	if token, id.err = id.fetch(ctx); id.err == nil {
		id.token.Store(token)
		id.err = errors.New("it has expired; check this host's clock") // the only reason left to reject it
	}
	id.fetched = time.Now()
	return nil, id.err
}

// entraToken gets a token from Microsoft Entra ID, for a service principal or a workload identity.
func entraToken(ctx context.Context, transport http.RoundTripper) (*oauth2.Token, error) {
	tenant := os.Getenv("AZURE_TENANT_ID")
	authority := cmp.Or(os.Getenv("AZURE_AUTHORITY_HOST"), "login.microsoftonline.com")
	if !strings.Contains(authority, "://") {
		authority = "https://" + authority
	}

	cfg := clientcredentials.Config{
		ClientID:     os.Getenv("AZURE_CLIENT_ID"),
		ClientSecret: os.Getenv("AZURE_CLIENT_SECRET"),
		AuthStyle:    oauth2.AuthStyleInParams,
		TokenURL:     strings.TrimSuffix(authority, "/") + "/" + tenant + "/oauth2/v2.0/token",
		Scopes:       []string{azureResource + "/.default"},
	}
	if tenant == "" || cfg.ClientID == "" || !strings.HasPrefix(authority, "https://") {
		return nil, errors.New("AZURE_TENANT_ID and AZURE_CLIENT_ID are required, and AZURE_AUTHORITY_HOST must be an https URL")
	}

	secret := cfg.ClientSecret
	if secret == "" {
		assertion, err := textfile.Read(os.Getenv("AZURE_FEDERATED_TOKEN_FILE")) // every time, because Kubernetes rotates it
		if err != nil {
			return nil, err
		}
		secret = strings.TrimSpace(string(assertion))
		cfg.EndpointParams = url.Values{
			"client_assertion":      {secret},
			"client_assertion_type": {"urn:ietf:params:oauth:client-assertion-type:jwt-bearer"},
		}
	}

	// Redirects are not followed, because the request has the secret in its body.
	client := &http.Client{
		Transport:     limited(transport, "Microsoft Entra ID"),
		CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
	}
	token, err := cfg.Token(context.WithValue(ctx, oauth2.HTTPClient, client))
	if rejection, ok := errors.AsType[*oauth2.RetrieveError](err); ok { // its own message may have the whole body
		return nil, fmt.Errorf("HTTP %d %.300q", rejection.Response.StatusCode,
			strings.ReplaceAll(rejection.ErrorDescription, secret, "[hidden]"))
	}
	return token, err
}

// managedIdentityToken gets a token from the instance metadata service, or from its equivalent in App Service and Container Apps.
func managedIdentityToken(ctx context.Context) (*oauth2.Token, error) {
	endpoint := cmp.Or(os.Getenv("AZURE_POD_IDENTITY_AUTHORITY_HOST"), "http://169.254.169.254") + "/metadata/identity/oauth2/token"
	version := "2018-02-01"
	header := http.Header{"Metadata": {"true"}}
	if secret := os.Getenv("IDENTITY_HEADER"); secret != "" {
		endpoint = os.Getenv("IDENTITY_ENDPOINT")
		version = "2019-08-01"
		header = http.Header{"X-Identity-Header": {secret}}
	}

	query := url.Values{"api-version": {version}, "resource": {azureResource}}
	if client := os.Getenv("AZURE_CLIENT_ID"); client != "" {
		query.Set("client_id", client)
	}

	req, err := http.NewRequestWithContext(ctx, http.MethodGet, endpoint+"?"+query.Encode(), http.NoBody)
	if err != nil {
		return nil, err
	}
	req.Header = header

	// The service is local, so a proxy must not be used.
	const dialTimeout = 3 * time.Second // outside a cloud, the address of the metadata service often drops packets
	direct := &http.Transport{DisableKeepAlives: true, DialContext: (&net.Dialer{Timeout: dialTimeout}).DialContext}
	resp, err := limited(direct, "the managed identity service").RoundTrip(req)
	if err != nil {
		return nil, err
	}
	defer resp.Body.Close()

	var body struct {
		Token       string      `json:"access_token"`
		ExpiresOn   json.Number `json:"expires_on"`
		Description string      `json:"error_description"`
	}
	err = json.NewDecoder(resp.Body).Decode(&body)
	expiry, expiryErr := body.ExpiresOn.Int64()
	if err != nil || expiryErr != nil || body.Token == "" {
		return nil, fmt.Errorf("the managed identity service returned no valid token: HTTP %d %.300q", resp.StatusCode, body.Description)
	}
	return &oauth2.Token{AccessToken: body.Token, Expiry: time.Unix(expiry, 0)}, nil
}
