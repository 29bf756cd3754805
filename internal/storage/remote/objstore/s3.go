package objstore

import (
	"bytes"
	"cmp"
	"context"
	"crypto/md5" //nolint:gosec // Content-MD5 is S3's integrity check
	"crypto/x509"
	"encoding/base64"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"github.com/minio/minio-go/v7"
	"github.com/minio/minio-go/v7/pkg/credentials"
	"github.com/minio/minio-go/v7/pkg/encrypt"

	"github.com/brolga-io/brolga/internal/base/web"
	"github.com/brolga-io/brolga/internal/model/auth/awscreds"
)

// S3Options configures a store on an S3-compatible server.
type S3Options struct {
	Bucket string
	Prefix string // without leading or trailing slashes; may be empty

	Endpoint  string // http[s]://host[:port]; empty selects Amazon S3
	Region    string // if empty, the server is asked for the bucket's location
	PathStyle *bool  // nil selects virtual hosts for the public clouds and paths for other endpoints
	KMSKey    string // key for SSE-KMS; empty leaves encryption to the bucket's settings

	// AccessKeyID and SecretAccessKey are optional. Without them, credentials come from the AWS environment variables,
	// an AWS profile or an IAM role (web identity, container or instance), in that order.
	AccessKeyID, SecretAccessKey string

	Timeout time.Duration // 0 selects DefaultTimeout
}

// S3 is a store on an S3-compatible server.
type S3 struct {
	rangeReader
	client         minio.Core
	transport      *http.Transport
	bucket, prefix string
	encryption     encrypt.ServerSide
	timeout        time.Duration
	responded      atomic.Bool // the server has responded to a request
}

var (
	errBrokenResponse = errors.New("the response broke off")
	errRangeIgnored   = errors.New("the server ignored the requested range")
)

const (
	// httpAttempts is the number of times that a request is sent if it fails with a transient error.
	httpAttempts = 3
	// idleConnections is enough to reuse the connections of all concurrent downloads and uploads.
	idleConnections = 128
	maxKeyBytes     = 1024 // as in Amazon S3
)

// NewS3 returns a store on an S3-compatible server. It does not contact the server or look for credentials.
func NewS3(opts S3Options) (*S3, error) {
	endpoint, err := url.Parse(cmp.Or(opts.Endpoint, "https://s3.amazonaws.com"))
	if err != nil || endpoint.Host == "" || (endpoint.Scheme != "http" && endpoint.Scheme != "https") {
		return nil, errors.New("invalid S3 endpoint: expected http://host[:port] or https://host[:port]")
	}

	store := &S3{bucket: opts.Bucket, timeout: opts.Timeout}
	store.rangeReader = store.get
	if opts.Prefix != "" {
		store.prefix = opts.Prefix + "/"
	}

	options := &minio.Options{
		Secure: endpoint.Scheme == "https", Region: opts.Region, MaxRetries: httpAttempts, Creds: newCredentials(&opts),
	}
	if store.transport, err = minio.DefaultTransport(options.Secure); err != nil {
		return nil, fmt.Errorf("failed to create the S3 client: %w", err)
	}
	store.transport.MaxIdleConnsPerHost = idleConnections
	store.transport.ResponseHeaderTimeout = 0 // every request has its own deadline
	options.Transport = limited(pagingTransport{recoveringTransport{store.transport}}, "the object store")

	if opts.PathStyle != nil {
		options.BucketLookup = minio.BucketLookupDNS
		if *opts.PathStyle {
			options.BucketLookup = minio.BucketLookupPath
		}
	}
	if opts.KMSKey != "" {
		if store.encryption, err = encrypt.NewSSEKMS(opts.KMSKey, nil); err != nil {
			return nil, fmt.Errorf("invalid KMS key: %w", err)
		}
	}

	if store.client.Client, err = minio.New(endpoint.Host, options); err != nil {
		return nil, fmt.Errorf("failed to create the S3 client: %w", err)
	}

	// The client replaces Amazon's host names with its own for the region. VPC interface endpoints do not always resolve the dual-stack
	// names, but IPv6 requires them. Only the setting for acceleration keeps a host as it is, and it refuses buckets with dots.
	dualStack := strings.Contains(endpoint.Host, "dualstack.")
	store.client.SetS3EnableDualstack(dualStack)
	if dualStack && !strings.Contains(opts.Bucket, ".") {
		store.client.SetS3TransferAccelerate(endpoint.Host)
	}
	return store, nil
}

// limited bounds all responses except the ranges of objects, which are read into the caller's buffer. A page of a listing has up
// to 1,000 keys.
func limited(next http.RoundTripper, system string) http.RoundTripper {
	return web.LimitedTransport{Next: next, MaxBytes: 2 << 20, System: system, Advice: "check its address and any proxy in front of it"}
}

// Close closes the idle connections.
func (s *S3) Close() error {
	s.transport.CloseIdleConnections()
	return nil
}

// Put implements Store. The server verifies the content against the Content-MD5 header.
func (s *S3) Put(ctx context.Context, name string, data []byte) error {
	return s.put(ctx, name, data, minio.PutObjectOptions{})
}

// Create implements Backend.
func (s *S3) Create(ctx context.Context, name string, data []byte) error {
	var options minio.PutObjectOptions
	options.SetMatchETagExcept("*") // If-None-Match: *
	return s.put(ctx, name, data, options)
}

// URL implements Backend.
func (s *S3) URL() string { return strings.TrimSuffix("s3://"+s.bucket+"/"+s.prefix, "/") }

func (s *S3) put(ctx context.Context, name string, data []byte, options minio.PutObjectOptions) error {
	sum := contentMD5(data)
	options.DisableContentSha256 = true // the signature covers Content-MD5, so hashing the body a second time would add nothing
	options.ServerSideEncryption = s.encryption
	return s.do(ctx, "write", name, len(data), func(ctx context.Context) error {
		_, err := s.client.PutObject(ctx, s.bucket, s.prefix+name, bytes.NewReader(data), int64(len(data)), sum, "", options)
		return err
	})
}

// do sends a request that transfers n bytes. Each attempt has its own deadline.
func (s *S3) do(ctx context.Context, verb, name string, n int, request func(context.Context) error) error {
	for retries := new(retrier); ; {
		attempt, cancel := context.WithTimeoutCause(ctx, deadline(s.timeout, n), ErrTimeout)
		err := request(attempt)
		result := s.wrap(attempt, verb, name, err) // before cancel, which would become the cause of the error
		cancel()
		if !s.waitForRetry(ctx, retries, err) {
			return result
		}
	}
}

// contentMD5 returns the value of the Content-MD5 header. It hashes in chunks, because the runtime cannot preempt a single
// call: a garbage collection would stall all requests until the whole object is hashed.
func contentMD5(data []byte) string {
	h := md5.New() //nolint:gosec // see the import
	for chunk := range slices.Chunk(data, 64<<10) {
		h.Write(chunk)
	}
	return base64.StdEncoding.EncodeToString(h.Sum(nil))
}

func (s *S3) get(ctx context.Context, name string, off, n int64, read func(*http.Response) error) error {
	var options minio.GetObjectOptions
	if err := options.SetRange(off, off+n-1); err != nil {
		return err
	}

	return s.do(ctx, "read", name, int(n), func(ctx context.Context) error {
		body, info, header, err := s.client.GetObject(ctx, s.bucket, s.prefix+name, options)
		if err != nil {
			return err
		}
		defer body.Close()
		if err := read(&http.Response{Body: body, Header: header, ContentLength: info.Size}); err != nil {
			return cmp.Or(ctx.Err(), err)
		}
		return nil
	})
}

// Delete implements Store.
func (s *S3) Delete(ctx context.Context, name string) error {
	err := s.do(ctx, "delete", name, 0, func(ctx context.Context) error {
		return s.client.RemoveObject(ctx, s.bucket, s.prefix+name, minio.RemoveObjectOptions{})
	})
	if errors.Is(err, ErrNotFound) {
		return nil
	}
	return err
}

// List implements Store. The timeout applies to each page of the listing.
func (s *S3) List(ctx context.Context, prefix string, fn func(Object) error) error {
	return s.list(ctx, prefix, true, func(o Object) error {
		if strings.HasSuffix(o.Name, "/") { // some servers and consoles represent directories as objects
			return nil
		}
		return fn(o)
	})
}

// list lists the keys under prefix. Unless it is recursive, it returns each directory as one name that ends with a slash.
// After a transient error, a recursive listing continues behind its last key, and another one starts over.
func (s *S3) list(ctx context.Context, prefix string, recursive bool, fn func(Object) error) error {
	options := minio.ListObjectsOptions{Prefix: s.prefix + prefix, Recursive: recursive}
	for retries := new(retrier); ; {
		cause, err := s.listOnce(ctx, prefix, options, func(o Object) error {
			if recursive {
				options.StartAfter = s.prefix + o.Name
				*retries = retrier{} // the listing has made progress, so the next failure gets all its retries
			}
			return fn(o)
		})
		if !s.waitForRetry(ctx, retries, cause) {
			return err
		}
	}
}

// listOnce makes one attempt. cause is the client's error, if err comes from that.
func (s *S3) listOnce(ctx context.Context, prefix string, options minio.ListObjectsOptions, fn func(Object) error) (cause, err error) {
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)

	// The timer starts again with each page, and does not run during fn. A server that repeats an empty page forever still times out.
	timeout := deadline(s.timeout, 0)
	timer := time.AfterFunc(timeout, func() { cancel(ErrTimeout) })
	defer timer.Stop()
	var page string
	ctx = context.WithValue(ctx, onPageKey{}, func(token string) {
		if token != page {
			page = token
			timer.Reset(timeout)
		}
	})

	for listed := range s.client.ListObjectsIter(ctx, s.bucket, options) {
		if listed.Err != nil {
			return listed.Err, s.wrap(ctx, "list", prefix, listed.Err)
		}
		if len(listed.Key) > maxKeyBytes {
			err := fmt.Errorf("the store lists a key of more than %d bytes; check its address", maxKeyBytes)
			return nil, s.wrap(ctx, "list", prefix, err)
		}

		timer.Stop()
		if name, ok := strings.CutPrefix(listed.Key, s.prefix); ok && name != "" {
			if err := fn(Object{Name: name, Size: listed.Size, Modified: listed.LastModified}); err != nil {
				return nil, err
			}
		}
		timer.Reset(timeout)
	}
	return ctx.Err(), s.wrap(ctx, "list", prefix, ctx.Err()) // the iterator ends silently if it is cancelled
}

type onPageKey struct{}

// pagingTransport reveals the pages of a listing, which the client hides. It passes the continuation token of each request to the function
// that the context has under onPageKey.
type pagingTransport struct{ next http.RoundTripper }

// RoundTrip implements http.RoundTripper.
func (t pagingTransport) RoundTrip(r *http.Request) (*http.Response, error) {
	if onPage, ok := r.Context().Value(onPageKey{}).(func(string)); ok {
		onPage(r.URL.Query().Get("continuation-token"))
	}
	return t.next.RoundTrip(r)
}

// wrap names the request in err and classifies it.
func (s *S3) wrap(ctx context.Context, verb, name string, err error) error {
	if err == nil {
		return nil
	}

	var response minio.ErrorResponse
	var network net.Error
	switch {
	case errors.As(err, &response) && response.Code == "NoSuchKey" && response.XMLName.Local == "":
		// The client makes up this code for any 404 that it cannot parse.
		err = fmt.Errorf("%w (HTTP 404 without an S3 error code)", ErrUnreachable)
	case errors.As(err, &response):
		err = fmt.Errorf("%.100s: %.1000s", response.Code, strings.TrimSuffix(response.Error(), "."))
		if kind := classify(&response); kind != nil {
			err = fmt.Errorf("%w (%w)", kind, err)
		}
	case errors.Is(err, ErrNoCredentials): // it needs no classification
	case ctx.Err() != nil:
		err = context.Cause(ctx)
	case errors.As(err, new(x509.UnknownAuthorityError)):
		err = advised(ErrUnreachable, cmp.Or(errors.Unwrap(err), err).Error(), AuthorityAdvice)
	case errors.As(err, &network):
		err = fmt.Errorf("%w (%w)", ErrUnreachable, cmp.Or(errors.Unwrap(network), err))
	}
	return fmt.Errorf("failed to %s s3://%s/%s%s: %w", verb, s.bucket, s.prefix, name, err)
}

// classify returns the error of this package that corresponds to a response, or nil.
func classify(response *minio.ErrorResponse) error {
	switch response.Code {
	case "NoSuchKey":
		return ErrNotFound
	case "PreconditionFailed":
		return ErrExists
	case "InvalidRange":
		return ErrShort
	case "NoSuchBucket", "InvalidBucketName":
		return ErrNoBucket
	case "InvalidAccessKeyId", "SignatureDoesNotMatch", "ExpiredToken", "InvalidToken":
		return ErrCredentials
	case "AccessDenied", "AllAccessDisabled":
		return ErrDenied
	case "AuthorizationHeaderMalformed", "PermanentRedirect", "InvalidRegion", "IllegalLocationConstraintException":
		return ErrRegion
	}
	return nil
}

func newCredentials(o *S3Options) *credentials.Credentials {
	if o.AccessKeyID != "" {
		return credentials.NewStaticV4(o.AccessKeyID, o.SecretAccessKey, "")
	}
	return credentials.New(awsProvider{awscreds.New("", o.Region)})
}

// awsProvider implements credentials.Provider.
type awsProvider struct{ cache *awscreds.Cache }

// RetrieveWithCredContext returns the current keys.
func (p awsProvider) RetrieveWithCredContext(cc *credentials.CredContext) (credentials.Value, error) {
	keys, err := p.cache.Keys(cmp.Or(cc.Context, context.Background()))
	return credentials.Value{AccessKeyID: keys.AccessKeyID, SecretAccessKey: keys.SecretAccessKey, SessionToken: keys.SessionToken}, err
}

// Retrieve returns the current keys.
func (p awsProvider) Retrieve() (credentials.Value, error) {
	return p.RetrieveWithCredContext(new(credentials.CredContext))
}

// IsExpired makes the client ask the cache for every request.
func (awsProvider) IsExpired() bool { return true }
