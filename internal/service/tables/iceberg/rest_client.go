package iceberg

import (
	"bytes"
	"cmp"
	"context"
	"crypto/x509"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"strings"
	"sync/atomic"
	"time"

	"golang.org/x/oauth2"
	"golang.org/x/oauth2/clientcredentials"

	"github.com/brolga-io/brolga/internal/base/web"
	"github.com/brolga-io/brolga/internal/storage/remote/objstore"
)

const (
	restTimeout = 30 * time.Second
	// statusTokenExpired is the REST API's alternative to 401.
	statusTokenExpired = 419
)

// RESTOptions describe an external catalog. Only URL is required.
type RESTOptions struct {
	URL       string // without /v1
	Warehouse string
	// Token is a fixed bearer token.
	Token string
	// ClientID and ClientSecret obtain tokens from TokenURL, which defaults to the catalog's own endpoint. Scope defaults to catalog.
	ClientID, ClientSecret, TokenURL, Scope string
}

// restClient sends authenticated requests to a catalog.
type restClient struct {
	o     RESTOptions
	http  *http.Client
	root  atomic.Pointer[string] // the URL with the prefix that the catalog has asked for
	token atomic.Pointer[oauth2.Token]
}

func newRESTClient(o RESTOptions) (*restClient, error) {
	o.URL = strings.TrimRight(o.URL, "/")
	o.TokenURL = cmp.Or(o.TokenURL, o.URL+"/v1/oauth/tokens")
	for _, text := range []string{o.URL, o.TokenURL} {
		if u, ok := web.ParseURL(text); !ok || u.User != nil {
			return nil, errors.New("invalid URL of the catalog or its token endpoint: expected http[s]://host[:port][/path], without credentials")
		}
	}

	// A redirect can turn a commit into a GET, whose success would be taken for that of the commit.
	return &restClient{o: o, http: web.NewClient(nil, restTimeout, web.RefuseRedirects)}, nil
}

// responseError is a catalog's rejection of a request.
type responseError struct {
	status  int
	message string
}

func (e *responseError) Error() string {
	return fmt.Sprintf("the catalog responded with status %d: %.500s", e.status, cmp.Or(e.message, http.StatusText(e.status)))
}

// Is takes only the catalog's own 404 for a missing table or namespace, and not that of a proxy.
func (e *responseError) Is(target error) bool {
	if target == ErrNoTable {
		return e.status == http.StatusNotFound && e.message != ""
	}
	return target == ErrConflict && e.status == http.StatusConflict
}

// call sends a request for a path such as /namespaces. request and response may be nil.
func (c *restClient) call(ctx context.Context, method, path string, request, response any) error {
	if c.root.Load() == nil {
		if err := c.configure(ctx); err != nil {
			return fmt.Errorf("failed to read the configuration of the catalog %s: %v", c.o.URL, err) // never ErrNoTable
		}
	}
	return c.send(ctx, method, *c.root.Load()+path, request, response)
}

// configure asks the catalog for the prefix of its paths.
func (c *restClient) configure(ctx context.Context) error {
	address := c.o.URL + "/v1/config"
	if c.o.Warehouse != "" {
		address += "?warehouse=" + url.QueryEscape(c.o.Warehouse)
	}

	var config struct{ Defaults, Overrides struct{ Prefix string } }
	if err := c.send(ctx, http.MethodGet, address, nil, &config); err != nil {
		return err
	}

	c.root.Store(new(strings.TrimRight(c.o.URL+"/v1/"+cmp.Or(config.Overrides.Prefix, config.Defaults.Prefix), "/")))
	return nil
}

// send repeats a request once with a new token if the catalog rejects the old one.
func (c *restClient) send(ctx context.Context, method, address string, request, response any) (err error) {
	var body []byte
	if request != nil {
		if body, err = json.Marshal(request); err != nil {
			return err
		}
	}

	status, text, err := c.exchange(ctx, method, address, body)
	if (status == http.StatusUnauthorized || status == statusTokenExpired) && c.o.ClientID != "" {
		c.token.Store(nil)
		status, text, err = c.exchange(ctx, method, address, body)
	}

	switch {
	case err != nil:
		return err
	case status >= http.StatusMultipleChoices:
		var rejection struct{ Error struct{ Message string } }
		_ = json.Unmarshal(text, &rejection) // the status is enough
		return &responseError{status, rejection.Error.Message}
	case len(text) > MaxMetadataBytes:
		return fmt.Errorf("the catalog's response exceeds %d MiB; expire the table's snapshots", MaxMetadataBytes>>20)
	case response == nil:
		return nil
	}
	return json.Unmarshal(text, response)
}

// exchange sends one request. The text has one byte more than MaxMetadataBytes if the response is too large.
func (c *restClient) exchange(ctx context.Context, method, address string, body []byte) (status int, text []byte, err error) {
	token, err := c.bearerToken(ctx)
	if err != nil {
		return 0, nil, err
	}

	req, err := http.NewRequestWithContext(ctx, method, address, bytes.NewReader(body))
	if err != nil {
		return 0, nil, err
	}
	req.Header.Set("Content-Type", "application/json")
	if token != "" {
		req.Header.Set("Authorization", "Bearer "+token)
	}

	resp, err := c.http.Do(req)
	if errors.As(err, new(x509.UnknownAuthorityError)) {
		return 0, nil, fmt.Errorf("%w; %s", err, objstore.AuthorityAdvice)
	}
	if err != nil {
		return 0, nil, err
	}
	defer resp.Body.Close()

	text, err = io.ReadAll(io.LimitReader(resp.Body, MaxMetadataBytes+1))
	return resp.StatusCode, text, err
}

// bearerToken returns the fixed token, which may be "", or one for the client's credentials, which it keeps until it expires.
func (c *restClient) bearerToken(ctx context.Context) (string, error) {
	if c.o.ClientID == "" {
		return c.o.Token, nil
	}
	if token := c.token.Load(); token.Valid() {
		return token.AccessToken, nil
	}

	login := clientcredentials.Config{
		ClientID: c.o.ClientID, ClientSecret: c.o.ClientSecret, TokenURL: c.o.TokenURL, Scopes: []string{cmp.Or(c.o.Scope, "catalog")},
		AuthStyle: oauth2.AuthStyleInParams, // as Iceberg's own clients do
	}
	token, err := login.Token(context.WithValue(ctx, oauth2.HTTPClient, c.http))
	if rejected, ok := errors.AsType[*oauth2.RetrieveError](err); ok { // its body may echo the secret
		err = fmt.Errorf("status %d %.100s", rejected.Response.StatusCode, rejected.ErrorCode)
	}
	if err != nil {
		return "", fmt.Errorf("failed to obtain a token from %s: %w", c.o.TokenURL, err)
	}

	c.token.Store(token)
	return token.AccessToken, nil
}
