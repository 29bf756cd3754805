package codec

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/url"
	"strings"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/sr"

	"github.com/brolga-io/brolga/internal/base/wording"
	"github.com/brolga-io/brolga/internal/client/failure"
	"github.com/brolga-io/brolga/internal/client/schema/schemaclient"
)

const (
	requestTimeout   = 15 * time.Second
	maxResponseBytes = 16 << 20
	// ParallelRequests limits the concurrent registry requests of one operation.
	ParallelRequests = 8
)

// Dialer has the signature of net.Dialer.DialContext.
type Dialer = func(ctx context.Context, network, address string) (net.Conn, error)

// Registry is a connection to a schema registry with one set of credentials. It is safe for concurrent use.
type Registry struct {
	Config
	ctx    context.Context // bounds the lookups, which outlive their requests
	now    func() time.Time
	Client *schemaclient.Client

	mu     sync.Mutex
	usages map[lookupKey]usage
}

// Open returns a registry without sending a request. dial connects to http URLs and dialTLS to https URLs; dial may be
// nil. Idle connections are closed when ctx is canceled.
func Open(ctx context.Context, config Config, dial, dialTLS Dialer, now func() time.Time) (*Registry, error) {
	var next http.RoundTripper
	urls := config.URLs
	if config.BuiltIn != nil {
		// The URL is a placeholder, because BuiltIn does not dial.
		next, urls = config.BuiltIn(config.Principal, config.From), []string{"http://localhost"}
	} else {
		transport := &http.Transport{
			DialContext: dial, DialTLSContext: dialTLS, MaxIdleConnsPerHost: ParallelRequests, MaxConnsPerHost: 4 * ParallelRequests,
			IdleConnTimeout: 30 * time.Second, MaxResponseHeaderBytes: 64 << 10,
		}
		if len(urls) > 1 {
			transport.ResponseHeaderTimeout = requestTimeout / 3 // leaves time for the next server if one is frozen
		}
		context.AfterFunc(ctx, transport.CloseIdleConnections)
		next = transport
	}

	next = checkedTransport{next}
	if config.Token != nil && config.BuiltIn == nil {
		next = bearerTransport{next, config.Token}
	}

	opts := schemaclient.Options{URLs: urls, Transport: next, Timeout: requestTimeout, UserAgent: "brolga-console", Now: now}
	if config.User != "" {
		opts.Login = url.UserPassword(config.User, config.Password)
	}
	client, err := schemaclient.New(opts)
	if err != nil {
		return nil, err
	}
	return &Registry{Config: config, ctx: ctx, now: now, Client: client, usages: map[lookupKey]usage{}}, nil
}

// FromClient returns the registry behind an existing client, with the default subject names.
func FromClient(ctx context.Context, client *schemaclient.Client, now func() time.Time) *Registry {
	return &Registry{ctx: ctx, now: now, Client: client, usages: map[lookupKey]usage{}}
}

// bearerTransport adds the current token to each request.
type bearerTransport struct {
	next  http.RoundTripper
	token func() (string, error)
}

// RoundTrip implements http.RoundTripper.
func (t bearerTransport) RoundTrip(req *http.Request) (*http.Response, error) {
	token, err := t.token()
	if err != nil {
		return nil, err
	}
	req = req.Clone(req.Context())
	req.Header.Set("Authorization", "Bearer "+token)
	return t.next.RoundTrip(req)
}

// checkedTransport passes on only responses that can come from a schema registry. A user who enters the URL of another
// service therefore cannot read that service's responses.
type checkedTransport struct{ next http.RoundTripper }

// RoundTrip implements http.RoundTripper.
func (t checkedTransport) RoundTrip(req *http.Request) (*http.Response, error) {
	resp, err := schemaclient.Limit(t.next, maxResponseBytes).RoundTrip(req)
	if err != nil {
		return nil, err
	}

	defer resp.Body.Close()
	body, err := io.ReadAll(resp.Body)
	var rejection struct {
		Code int `json:"error_code"`
	}
	switch {
	case err != nil:
		return nil, err
	case resp.StatusCode == http.StatusUnauthorized && req.Header.Get("Authorization") == "":
		return nil, &failure.Error{
			Status: http.StatusBadGateway, Code: failure.CodeNotAvailable,
			Message: "The schema registry requires a login, but the console has no user name and password for it.",
		}
	case resp.StatusCode >= http.StatusBadRequest:
		// The body of an error is passed on only if it has a registry's error code.
		if json.Unmarshal(body, &rejection) != nil || rejection.Code == 0 {
			body = fmt.Appendf(nil, `{"message":"HTTP status %d"}`, resp.StatusCode)
		}
	case resp.StatusCode >= http.StatusMultipleChoices:
		return nil, errors.New("the response is a redirect, which is not followed; configure the final URL")
	case len(body) > 0 && !json.Valid(body):
		return nil, errors.New("the response is not JSON; check the URL")
	}

	checked := *resp
	checked.Body = io.NopCloser(bytes.NewReader(body))
	return &checked, nil
}

// Do sends a request with the given query parameters.
func (r *Registry) Do(ctx context.Context, method, path string, body, into any, params ...sr.Param) error {
	return r.Client.Do(sr.WithParams(ctx, params...), method, path, body, into)
}

// Get is Do for a GET request.
func (r *Registry) Get(ctx context.Context, path string, into any, params ...sr.Param) error {
	return r.Do(ctx, http.MethodGet, path, nil, into, params...)
}

// ErrorCode returns the registry's error code in err, or 0.
func ErrorCode(err error) int {
	if e, ok := errors.AsType[*sr.ResponseError](err); ok {
		return e.ErrorCode
	}
	return 0
}

// Explain converts the error of a registry request or of the schema parser to a user-facing error. It returns nil for nil.
func Explain(err error) error {
	if err == nil {
		return nil
	}
	if own, ok := errors.AsType[*failure.Error](err); ok {
		return own
	}

	explained := &failure.Error{Status: http.StatusBadGateway, Code: failure.CodeNotAvailable}
	response, rejected := errors.AsType[*sr.ResponseError](err)
	network, unreachable := errors.AsType[*url.Error](err)
	switch text := Sentence(err.Error()); {
	case errors.Is(err, context.DeadlineExceeded) || errors.Is(err, context.Canceled) || (unreachable && network.Timeout()):
		explained.Status, explained.Code = http.StatusGatewayTimeout, failure.CodeTimedOut
		explained.Message = "The schema registry did not respond in time."
	case unreachable:
		explained.Message = "The schema registry is unavailable: " + wording.Clip(network.Err.Error(), 300) + "."
	case !rejected:
		return failure.Invalid("schema", text)
	case response.StatusCode == http.StatusUnauthorized:
		// Only a registry from Open reports missing credentials separately. The commands and the HTTP proxy use FromClient.
		explained.Message = "The schema registry rejected the credentials, or none were provided."
	case response.StatusCode == http.StatusForbidden:
		return failure.Forbidden("The schema registry denied access: " + text)
	case schemaclient.IsNotFound(err):
		return failure.NotFound(text)
	case response.ErrorCode == sr.ErrInvalidSchema.Code:
		return failure.Invalid("schema", text)
	case response.ErrorCode == sr.ErrReferenceExists.Code: // the registry's own message has only a raw key
		explained.Status, explained.Code = http.StatusConflict, failure.CodeInvalid
		explained.Message = "Another schema refers to this one. Even a soft-deleted schema prevents a permanent deletion."
	case response.StatusCode == http.StatusConflict || response.StatusCode == http.StatusUnprocessableEntity:
		explained.Status, explained.Code = http.StatusConflict, failure.CodeInvalid
		explained.Message = text
	default:
		explained.Message = "The schema registry returned an error: " + text
	}
	return explained
}

// Reason returns the user-facing message of an error.
func Reason(err error) string {
	f, _ := failure.Explain(Explain(err))
	return f.Message
}

// Sentence truncates an error message, capitalizes it and adds a period.
func Sentence(text string) string {
	text = strings.ToValidUTF8(wording.Clip(strings.TrimSuffix(strings.TrimSpace(text), "."), 2000), "")
	if text != "" && text[0] >= 'a' && text[0] <= 'z' {
		text = strings.ToUpper(text[:1]) + text[1:]
	}
	return text + "."
}

// Definition returns a version, which may be soft-deleted. Version 0 is the latest one that is not.
func (r *Registry) Definition(ctx context.Context, subject string, version int) (schemaclient.Definition, error) {
	if version == 0 {
		return r.Client.Version(ctx, subject, schemaclient.Latest)
	}
	return r.Client.Version(sr.WithParams(ctx, sr.ShowDeleted), subject, version)
}

// VersionsByID returns the versions that have a schema.
func (r *Registry) VersionsByID(ctx context.Context, id int, params ...sr.Param) ([]SubjectVersion, error) {
	return schemaclient.List[SubjectVersion](ctx, r.Client, fmt.Sprintf("/schemas/ids/%d/versions", id), params...)
}

// ResolveSubject returns the name of a subject, which differs if it is an alias, or "" if it has no version that is not deleted.
func (r *Registry) ResolveSubject(ctx context.Context, subject string) (string, error) {
	d, err := r.Definition(ctx, subject, 0)
	switch {
	case schemaclient.IsNotFound(err):
		return "", nil
	case err != nil:
		return "", Explain(err)
	}
	return cmp.Or(d.Subject, subject), nil
}

// PayloadPart is the key or the value of a record.
type PayloadPart string

// Parts of a record.
const (
	PartKey   PayloadPart = "key"
	PartValue PayloadPart = "value"
)

// Values implements Enum.
func (PayloadPart) Values() []string { return []string{"key", "value"} }

// SchemaType is the language of a schema.
type SchemaType string

// Values implements Enum.
func (SchemaType) Values() []string { return []string{"AVRO", "PROTOBUF", "JSON"} }

// SubjectVersion identifies a version of a subject.
type SubjectVersion struct {
	Subject string `json:"subject"`
	Version int    `json:"version"`
	Deleted bool   `json:"deleted,omitempty" doc:"Whether the version is soft-deleted."`
}

// RecordSchema identifies the schema of a key or a value. When producing, id or guid takes precedence over subject and
// version. Protobuf that was decoded without a schema ID has only type and message.
type RecordSchema struct {
	ID       int        `json:"id,omitempty"`
	GUID     string     `json:"guid,omitempty"`
	Subject  string     `json:"subject,omitempty"`
	Version  int        `json:"version,omitempty" doc:"When producing, the default is the latest version."`
	Type     SchemaType `json:"type,omitempty" doc:"Ignored when producing."`
	Message  string     `json:"message,omitempty" doc:"Full name of the Protobuf message. When producing, the default is the first one."`
	InHeader bool       `json:"inHeader,omitempty" doc:"Whether the schema is identified by a header rather than by a prefix of the data."`
}

// HasID reports whether the data has a schema ID or GUID. s may be nil.
func (s *RecordSchema) HasID() bool { return s != nil && (s.ID != 0 || s.GUID != "") }
