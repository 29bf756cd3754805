package objstore

import (
	"bytes"
	"cmp"
	"context"
	"crypto/x509"
	"encoding/xml"
	"errors"
	"fmt"
	"io"
	"maps"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"
	"time"
)

// azureVersion is the version of the Blob service's REST API. Listings mark directories since 2020-10-02.
const azureVersion = "2021-12-02"

// AzureOptions configures a store in Azure Blob Storage.
type AzureOptions struct {
	Host      string // of the store's URL, such as account.dfs.core.windows.net
	Container string
	Prefix    string // without leading or trailing slashes; may be empty

	// Endpoint is http[s]://account.domain[:port] or http[s]://host[:port]/account. The default comes from the AZURE_STORAGE_*
	// environment variables, or else from Host.
	Endpoint string
	// Key and SASToken are optional and exclude each other. Without them, credentials come from the AZURE_STORAGE_* environment
	// variables, a service principal, a workload identity or a managed identity, in that order.
	Key, SASToken string

	Timeout time.Duration // 0 selects DefaultTimeout
}

// Azure is a store in a container of Azure Blob Storage, with one block blob per object.
type Azure struct {
	rangeReader
	transport *http.Transport
	container url.URL
	root      string // the container as an abfss URL
	prefix    string
	authorize func(*http.Request) error
	timeout   time.Duration
	responded atomic.Bool // the server has responded to a request
}

// NewAzure returns a store in Azure Blob Storage. It reads the environment, but contacts no server.
func NewAzure(opts AzureOptions) (*Azure, error) {
	account, _, _ := strings.Cut(opts.Host, ".")
	if err := opts.addEnvironment(account); err != nil {
		return nil, err
	}
	endpoint, err := parseAzureEndpoint(cmp.Or(opts.Endpoint, "https://"+strings.Replace(opts.Host, ".dfs.", ".blob.", 1)), account)
	if err != nil {
		return nil, err
	}

	store := &Azure{container: *endpoint, root: "abfss://" + opts.Container + "@" + opts.Host, timeout: opts.Timeout}
	store.rangeReader = store.get
	store.container.Path += "/" + opts.Container
	if opts.Prefix != "" {
		store.prefix = opts.Prefix + "/"
	}
	store.transport = &http.Transport{
		Proxy:               http.ProxyFromEnvironment,
		DisableCompression:  true,
		MaxIdleConnsPerHost: idleConnections,
		IdleConnTimeout:     time.Minute,
		TLSHandshakeTimeout: DefaultTimeout,
	}

	switch {
	case opts.Key != "" && opts.SASToken != "":
		err = errors.New("invalid Azure credentials: set either an account key or a SAS token, not both")
	case opts.Key != "":
		store.authorize, err = sharedKeyAuthorizer(account, opts.Key)
	case opts.SASToken != "":
		store.authorize, err = sasAuthorizer(opts.SASToken)
	case endpoint.Scheme != "https":
		err = errors.New("an Azure identity requires an https endpoint; for an emulator, set AZURE_STORAGE_KEY or storage.azure.account.key")
	default:
		store.authorize, err = identityAuthorizer(store.transport)
	}
	if err != nil {
		return nil, err
	}
	return store, nil
}

// parseAzureEndpoint rejects the endpoint of another account, where objects would not be at the URL that the store reports.
func parseAzureEndpoint(endpoint, account string) (*url.URL, error) {
	u, err := url.Parse(strings.TrimSuffix(endpoint, "/"))
	valid := err == nil && (u.Scheme == "http" || u.Scheme == "https") && u.Host != "" && !strings.ContainsAny(endpoint, "@?#")
	if valid {
		accountInPath := u.Path == "/"+account
		accountInHost := u.Path == "" && strings.HasPrefix(u.Host, account+".")
		if accountInPath || accountInHost {
			return u, nil
		}
	}

	// The endpoint is omitted, because it may contain a SAS token.
	return nil, fmt.Errorf("invalid Azure endpoint: expected http[s]://%s.domain[:port] or http[s]://host[:port]/%[1]s", account)
}

// Close closes the idle connections.
func (a *Azure) Close() error {
	a.transport.CloseIdleConnections()
	return nil
}

// URL implements Backend.
func (a *Azure) URL() string { return strings.TrimSuffix(a.root+"/"+a.prefix, "/") }

// Put implements Store. The server verifies the content against the Content-MD5 header.
func (a *Azure) Put(ctx context.Context, name string, data []byte) error {
	return a.put(ctx, name, data, http.Header{})
}

// Create implements Backend.
func (a *Azure) Create(ctx context.Context, name string, data []byte) error {
	return a.put(ctx, name, data, http.Header{"If-None-Match": {"*"}})
}

func (a *Azure) put(ctx context.Context, name string, data []byte, header http.Header) error {
	header.Set("X-Ms-Blob-Type", "BlockBlob")
	header.Set("Content-MD5", contentMD5(data))
	return a.do(ctx, "write", len(data), &azureRequest{method: http.MethodPut, name: name, header: header, body: data})
}

func (a *Azure) get(ctx context.Context, name string, off, n int64, read func(*http.Response) error) error {
	header := http.Header{"Range": {fmt.Sprintf("bytes=%d-%d", off, off+n-1)}}
	return a.do(ctx, "read", int(n), &azureRequest{method: http.MethodGet, name: name, header: header, read: read})
}

// Delete implements Store.
func (a *Azure) Delete(ctx context.Context, name string) error {
	err := a.do(ctx, "delete", 0, &azureRequest{method: http.MethodDelete, name: name})
	if errors.Is(err, ErrNotFound) {
		return nil
	}
	return err
}

// List implements Store. The timeout applies to each page of the listing.
func (a *Azure) List(ctx context.Context, prefix string, fn func(Object) error) error {
	return a.list(ctx, prefix, true, fn)
}

// list lists the blobs under prefix. Unless it is recursive, it returns each directory as one name that ends with a slash.
func (a *Azure) list(ctx context.Context, prefix string, recursive bool, fn func(Object) error) error {
	query := url.Values{"restype": {"container"}, "comp": {"list"}, "maxresults": {strconv.Itoa(listPage)}}
	if a.prefix+prefix != "" {
		query.Set("prefix", a.prefix+prefix)
	}
	if !recursive {
		query.Set("delimiter", "/")
	}

	var objects []Object
	var marker string
	read := func(resp *http.Response) (err error) {
		objects, marker, err = decodeAzurePage(resp.Body)
		if marker != "" && marker == query.Get("marker") {
			return errors.New("the server repeats a page of the listing")
		}
		return err
	}

	for {
		if err := a.do(ctx, "list", 0, &azureRequest{method: http.MethodGet, name: prefix, query: query, read: read}); err != nil {
			return err
		}

		for _, o := range objects {
			if !strings.HasPrefix(o.Name, a.prefix+prefix) {
				continue
			}
			o.Name = o.Name[len(a.prefix):]
			if err := fn(o); err != nil {
				return err
			}
		}
		if marker == "" { // even an empty page may be followed by others
			return nil
		}
		query.Set("marker", marker)
	}
}

// decodeAzurePage returns the blobs and prefixes in a response to List Blobs, and the marker of the next page, if any.
func decodeAzurePage(r io.Reader) (objects []Object, marker string, err error) {
	var page struct {
		XMLName  xml.Name `xml:"EnumerationResults"`
		Marker   string   `xml:"NextMarker"`
		Prefixes []string `xml:"Blobs>BlobPrefix>Name"`
		Blobs    []struct {
			Name     string `xml:"Name"`
			Size     int64  `xml:"Properties>Content-Length"`
			Modified string `xml:"Properties>Last-Modified"`
			Type     string `xml:"Properties>ResourceType"`
		} `xml:"Blobs>Blob"`
	}
	if err := xml.NewDecoder(r).Decode(&page); err != nil {
		return nil, "", fmt.Errorf("invalid listing: %.200s", err.Error())
	}

	for _, name := range page.Prefixes {
		objects = append(objects, Object{Name: name})
	}
	for _, blob := range page.Blobs {
		if blob.Type == "directory" || strings.HasSuffix(blob.Name, "/") { // a hierarchical namespace lists directories as blobs
			continue
		}
		modified, err := http.ParseTime(blob.Modified)
		if err != nil || blob.Size < 0 {
			return nil, "", fmt.Errorf("invalid listing: %.200q has no valid size or modification time", blob.Name)
		}
		objects = append(objects, Object{Name: blob.Name, Size: blob.Size, Modified: modified})
	}
	if slices.ContainsFunc(objects, func(o Object) bool { return len(o.Name) > maxKeyBytes }) {
		return nil, "", fmt.Errorf("invalid listing: a name has more than %d bytes", maxKeyBytes)
	}
	return objects, page.Marker, nil
}

// azureRequest is a request for a blob or, if it has a query, for the container.
type azureRequest struct {
	method, name string
	query        url.Values
	header       http.Header
	body         []byte
	read         func(*http.Response) error // consumes a successful response; may be nil
}

// do sends a request that transfers n bytes. Each attempt has its own deadline.
func (a *Azure) do(ctx context.Context, verb string, n int, request *azureRequest) error {
	for retries := new(retrier); ; {
		attempt, cancel := context.WithTimeoutCause(ctx, deadline(a.timeout, n), ErrTimeout)
		retriable, err := a.send(attempt, request)
		ended := context.Cause(attempt) // before cancel, which would become the cause
		cancel()
		if err == nil {
			return nil
		}

		// An attempt that has timed out is repeated only under WithRetries. The lack of credentials is reported even then, because it says
		// more than the timeout.
		attempts, period := httpAttempts, retryPeriod
		if ended != nil && !errors.Is(err, ErrNoCredentials) {
			attempts, err = 1, ended
		}
		if !a.responded.Load() {
			period = firstRetryPeriod
		}
		if !retriable || !retries.waitForRetry(ctx, attempts, period) {
			return fmt.Errorf("failed to %s %s/%s: %w", verb, a.URL(), request.name, err)
		}
	}
}

// send makes one attempt, and reports whether another one might succeed.
func (a *Azure) send(ctx context.Context, request *azureRequest) (retriable bool, err error) {
	target := a.container
	if request.query == nil {
		target.Path += "/" + a.prefix + request.name
	}
	target.RawQuery = strings.ReplaceAll(request.query.Encode(), "+", "%20")
	req, err := http.NewRequestWithContext(ctx, request.method, target.String(), bytes.NewReader(request.body))
	if err != nil {
		return false, err
	}

	maps.Copy(req.Header, request.header)
	req.Header.Set("X-Ms-Date", time.Now().UTC().Format(http.TimeFormat))
	req.Header.Set("X-Ms-Version", azureVersion)
	if err := a.authorize(req); err != nil {
		return true, err
	}

	// An http.Client would follow redirects, and put the URL with its SAS token into errors.
	resp, err := limited(recoveringTransport{a.transport}, "the object store").RoundTrip(req)
	if errors.As(err, new(x509.UnknownAuthorityError)) {
		return true, advised(ErrUnreachable, err.Error(), AuthorityAdvice)
	}
	if err != nil {
		return true, advised(ErrUnreachable, err.Error(), "check the account in the URL, the endpoint and the network")
	}
	defer resp.Body.Close()

	a.responded.Store(true)
	if resp.StatusCode >= http.StatusMultipleChoices {
		_, _ = io.Copy(io.Discard, resp.Body) // only to reuse the connection
		corruptedInTransit := resp.Header.Get("X-Ms-Error-Code") == "Md5Mismatch"
		return transientStatus(resp.StatusCode) || corruptedInTransit, azureError(resp)
	}

	if request.read != nil {
		err = request.read(resp)
	}
	return !finalReadError(err), err
}

// azureError classifies a failed request. Only Azure's own code means that an object is missing, because a 404 may also concern
// the container or come from a proxy. The body is omitted, because it may quote a SAS token.
func azureError(resp *http.Response) error {
	code := resp.Header.Get("X-Ms-Error-Code")
	detail := strings.TrimSpace(fmt.Sprintf("HTTP %d %.100s", resp.StatusCode, code))
	switch {
	case code == "BlobNotFound":
		return ErrNotFound
	case code == "BlobAlreadyExists", code == "ConditionNotMet":
		return ErrExists
	case resp.StatusCode == http.StatusRequestedRangeNotSatisfiable:
		return ErrShort
	case code == "ContainerNotFound", code == "ContainerBeingDeleted":
		return advised(ErrNoBucket, detail, "create the container or correct the URL")
	case code == "AuthenticationFailed", resp.StatusCode == http.StatusUnauthorized:
		return advised(ErrCredentials, detail, "check this host's clock, and that the key, SAS token or identity is valid for this account")
	case resp.StatusCode == http.StatusForbidden:
		return advised(ErrDenied, detail, "check the key or SAS token (permissions rwdl), "+
			"the identity's role (Storage Blob Data Contributor) and the account's firewall")
	}
	return fmt.Errorf("the server responded with %s", detail)
}

// advisedError is an error that says what to do.
type advisedError struct{ error }

// Unwrap returns the error with its advice.
func (e advisedError) Unwrap() error { return e.error }

func advised(kind error, detail, advice string) error {
	return advisedError{fmt.Errorf("%w (%s); %s", kind, detail, advice)}
}

// HasAdvice reports whether an error of a store already says what to do, in the terms of that store.
func HasAdvice(err error) bool { return errors.As(err, new(advisedError)) }
