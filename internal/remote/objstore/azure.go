package objstore

import (
	"cmp"
	"context"
	"encoding/xml"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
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
	transport *http.Transport
	container url.URL
	root      string // the container as an abfss URL
	prefix    string
	authorize func(*http.Request) error
	timeout   time.Duration
	responded atomic.Bool // the server has responded to a request
}

// NewAzure returns a store in Azure Blob Storage. It reads the environment, but contacts no server.
func NewAzure(o AzureOptions) (*Azure, error) {
	account, _, _ := strings.Cut(o.Host, ".")
	if err := o.addEnvironment(account); err != nil {
		return nil, err
	}
	endpoint, err := parseAzureEndpoint(cmp.Or(o.Endpoint, "https://"+strings.Replace(o.Host, ".dfs.", ".blob.", 1)), account)
	if err != nil {
		return nil, err
	}
	a := &Azure{container: *endpoint, root: "abfss://" + o.Container + "@" + o.Host, timeout: o.Timeout}
	a.container.Path += "/" + o.Container
	if o.Prefix != "" {
		a.prefix = o.Prefix + "/"
	}
	a.transport = &http.Transport{
		Proxy: http.ProxyFromEnvironment, DisableCompression: true,
		MaxIdleConnsPerHost: idleConnections, IdleConnTimeout: time.Minute, TLSHandshakeTimeout: DefaultTimeout,
	}
	switch {
	case o.Key != "" && o.SASToken != "":
		err = errors.New("invalid Azure credentials: set either an account key or a SAS token, not both")
	case o.Key != "":
		a.authorize, err = sharedKeyAuthorizer(account, o.Key)
	case o.SASToken != "":
		a.authorize, err = sasAuthorizer(o.SASToken)
	case endpoint.Scheme != "https":
		err = errors.New("an Azure identity requires an https endpoint; for an emulator, set AZURE_STORAGE_KEY or storage.azure.account.key")
	default:
		a.authorize, err = identityAuthorizer(a.transport)
	}
	if err != nil {
		return nil, err
	}
	return a, nil
}

// parseAzureEndpoint rejects the endpoint of another account, where objects would not be at the URL that the store reports.
func parseAzureEndpoint(endpoint, account string) (*url.URL, error) {
	u, err := url.Parse(strings.TrimSuffix(endpoint, "/"))
	valid := err == nil && (u.Scheme == "http" || u.Scheme == "https") && u.Host != "" && !strings.ContainsAny(endpoint, "@?#")
	if valid && (u.Path == "/"+account || u.Path == "" && strings.HasPrefix(u.Host, account+".")) {
		return u, nil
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

// Get implements Store.
func (a *Azure) Get(ctx context.Context, name string, off int64, buf []byte) error {
	if len(buf) == 0 {
		return nil // HTTP has no empty ranges
	}
	return a.get(ctx, name, off, int64(len(buf)), func(r *http.Response) error {
		return readRange(r.Body, r.Header, r.ContentLength, off, buf)
	})
}

// Read implements Backend.
func (a *Azure) Read(ctx context.Context, name string, limit int64) (data []byte, err error) {
	err = a.get(ctx, name, 0, limit+1, func(r *http.Response) (err error) {
		data, err = readAll(r.Body, r.ContentLength, limit)
		return err
	})
	if errors.Is(err, ErrShort) { // an empty object has no ranges
		return nil, nil
	}
	return data, err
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
	read := func(r *http.Response) (err error) {
		objects, marker, err = decodeAzurePage(r.Body)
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
	for _, b := range page.Blobs {
		if b.Type == "directory" || strings.HasSuffix(b.Name, "/") { // a hierarchical namespace lists directories as blobs
			continue
		}
		modified, err := http.ParseTime(b.Modified)
		if err != nil || b.Size < 0 {
			return nil, "", fmt.Errorf("invalid listing: %.200q has no valid size or modification time", b.Name)
		}
		objects = append(objects, Object{Name: b.Name, Size: b.Size, Modified: modified})
	}
	for _, o := range objects {
		if len(o.Name) > maxKeyBytes {
			return nil, "", fmt.Errorf("invalid listing: a name has more than %d bytes", maxKeyBytes)
		}
	}
	return objects, page.Marker, nil
}
