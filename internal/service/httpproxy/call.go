package httpproxy

import (
	"bytes"
	"encoding/json"
	"errors"
	"io"
	"mime"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brolga-io/brolga/internal/base/web"
)

// call is a request and its response.
type call struct {
	*Server
	http.ResponseWriter
	identity
	request     *http.Request
	control     *http.ResponseController
	resource    resource
	session     *session
	contentType string
	held        []func() // what to release when the call ends, in reverse order
	reserved    int64    // of responseBytes
}

// hold makes the end of the call release a resource.
func (c *call) hold(release func()) { c.held = append(c.held, release) }

func (c *call) release() { c.releaseFrom(0) }

// releaseFrom releases all but the first n resources.
func (c *call) releaseFrom(n int) {
	for _, release := range slices.Backward(c.held[n:]) {
		release()
	}
	c.held = c.held[:n]
}

// reserve waits for n units of a limit, and holds them.
func (c *call) reserve(l limit, n int) error {
	release, err := l.take(c.request.Context(), c.User, int64(n))
	if err == nil {
		c.hold(release)
	}
	return err
}

// respond sends the result of a handler; see route. Errors in sending are ignored, because they cannot be reported to the client.
func (c *call) respond(result any, err error) {
	if err != nil {
		c.respondError(explain(err))
		return
	}

	switch result.(type) {
	case nil:
		// The handler has responded, but the server has yet to end the response. That can come long after the last part of a stream,
		// whose deadline has passed.
		_ = c.control.SetWriteDeadline(time.Now().Add(c.timing.write))
	case noContent:
		c.WriteHeader(http.StatusNoContent)
		_ = c.send(nil)
	default:
		_ = c.sendBody(http.StatusOK, marshal(result))
	}
}

func (c *call) respondError(apiErr *apiError) {
	if c.isEventSource() && (apiErr.temporary() || endsStream(apiErr)) {
		// An EventSource neither shows the body of an error response nor connects again after one.
		c.startEvents()
		_ = c.send(appendErrorEvent(nil, apiErr, c.lastEventID()))
		return
	}

	switch apiErr.status() {
	case http.StatusUnauthorized:
		if c.opts.Password != nil {
			c.Header().Add("WWW-Authenticate", `Basic realm="HTTP proxy", charset="UTF-8"`)
		}
		if c.opts.Token != nil {
			c.Header().Add("WWW-Authenticate", `Bearer realm="HTTP proxy"`)
		}
	case http.StatusTooManyRequests:
		c.counts.rejected.Add(1)
		c.Header().Set("Retry-After", "1")
	}

	// An error contains no records, so its media type names no embedded format.
	if c.contentType != typeJSON {
		c.contentType = typeV2
	}
	_ = c.sendBody(apiErr.status(), marshal(apiErr))
}

// sendBody sends a whole response. An error means that the client has not received it.
func (c *call) sendBody(status int, body []byte) error {
	if status >= http.StatusInternalServerError && status != http.StatusNotImplemented {
		c.counts.errors.Add(1)
	}

	c.Header().Set("Content-Type", c.contentType)
	c.Header().Set("Content-Length", strconv.Itoa(len(body)))
	c.WriteHeader(status)
	return c.send(body)
}

// send writes a part of the response, and fails if the client does not accept it in time.
func (c *call) send(part []byte) error {
	_ = c.control.SetWriteDeadline(time.Now().Add(c.timing.write))
	if len(part) > 0 {
		if _, err := c.Write(part); err != nil {
			return err
		}
	}
	return c.control.Flush()
}

// reserveResponse raises the memory that the call holds for a response to size bytes, until releaseResponse. Only one call at a time
// can exceed its user's share. It does not wait, because the caller holds records.
func (c *call) reserveResponse(size int) error {
	if int64(size) > c.responseBytes.share && c.oversized.Load() != c {
		if !c.oversized.CompareAndSwap(nil, c) {
			return c.responseBytes.exceeded()
		}
	}

	// A small response needs no reservation, and one that is larger than the user's share takes all of that.
	more := min(int64(size), c.responseBytes.share) - c.reserved
	if size <= 2*freeBytes || more <= 0 {
		return nil
	}

	if !c.responseBytes.TryAcquire(c.User, more) {
		return c.responseBytes.exceeded()
	}
	c.reserved += more
	return nil
}

// reserveRecord must be called before a record is written as size bytes of JSON, after others bytes of the same response.
func (c *call) reserveRecord(r *kgo.Record, size, others int) error {
	if most := c.responseBytes.total; int64(size) > most {
		return unreadable(r.Topic, r.Partition, r.Offset, "it exceeds "+strconv.FormatInt(most>>20, 10)+" MiB as JSON")
	}
	return c.reserveResponse(others + size)
}

// releaseResponse releases what reserveResponse has reserved, if anything.
func (c *call) releaseResponse() {
	if c.reserved > 0 {
		c.responseBytes.Release(c.User, c.reserved)
		c.reserved = 0
	}
	c.oversized.CompareAndSwap(c, nil)
}

// marshal returns one line of JSON.
func marshal(v any) []byte {
	var out bytes.Buffer
	encoder := json.NewEncoder(&out)
	encoder.SetEscapeHTML(false)
	if err := encoder.Encode(v); err != nil {
		panic("BUG: a response cannot be encoded: " + err.Error())
	}
	return out.Bytes()
}

func tooLarge(limit int) error {
	return fail(http.StatusRequestEntityTooLarge, "The request exceeds the limit of %d bytes.", limit)
}

// readBody returns the body, which is not nil even if it is empty.
func (c *call) readBody(limit int) (body []byte, err error) {
	if err := c.checkEncoding(); err != nil {
		return nil, err
	}
	if c.request.ContentLength > int64(limit) {
		return nil, tooLarge(limit)
	}

	if size := int(c.request.ContentLength); size >= 0 {
		if err := c.reserveBody(size); err != nil {
			return nil, err
		}
		body = make([]byte, size)
		_, err = io.ReadFull(c.request.Body, body)
	} else {
		body, err = c.readChunked(limit)
	}
	if _, explained := errors.AsType[*apiError](err); explained {
		return nil, err
	}
	if err != nil {
		return nil, fail(http.StatusBadRequest, "Failed to read the request: %v", err)
	}

	c.hold(web.KeepConn(c.request.Context()))
	return body, nil
}

// readChunked reads a body of unknown length.
func (c *call) readChunked(limit int) (body []byte, err error) {
	// The reservation grows by one size class at a time. Reading one byte more than a class allows shows whether the body exceeds it.
	for _, size := range []int{freeBytes, mediumBytes, limit} {
		if err := c.reserveBody(size); err != nil {
			return nil, err
		}

		more := io.LimitReader(c.request.Body, int64(size+1-len(body)))
		body, err = io.ReadAll(io.MultiReader(bytes.NewReader(body), more))
		if err != nil || len(body) <= size {
			return body, err
		}
	}
	return nil, tooLarge(limit)
}

// reserveBody waits for the memory of a body. Each class of sizes has its own limit, so that large bodies cannot hold up smaller ones,
// and bodies that grow cannot wait for each other.
func (c *call) reserveBody(size int) error {
	switch {
	case size <= freeBytes:
		return nil
	case size <= mediumBytes:
		return c.reserve(c.mediumBodies, 1)
	}
	return c.reserve(c.bodyBytes, size)
}

func (c *call) checkEncoding() error {
	if encoding := c.request.Header.Get("Content-Encoding"); encoding != "" && encoding != "identity" {
		return fail(http.StatusUnsupportedMediaType, "The Content-Encoding %.50q is not supported. Send the body uncompressed.", encoding)
	}
	return nil
}

func (c *call) mediaType() string {
	name, _, _ := mime.ParseMediaType(c.request.Header.Get("Content-Type")) // the name is "" if it is invalid
	return name
}

// decode reads a JSON body that contains no records. It leaves into unchanged if the body is empty.
func (c *call) decode(into any) error {
	body, err := c.readBody(maxControlBytes)
	if err != nil || len(bytes.TrimSpace(body)) == 0 {
		return err
	}

	if name := c.mediaType(); name != typeJSON && !strings.HasSuffix(name, "+json") {
		return fail(http.StatusUnsupportedMediaType, "Set the Content-Type to %s.", typeV2)
	}

	// Decoding takes memory for each value, so their number is limited as well as the size of the body.
	if web.CountJSONValues(body) > 6*maxAssigned {
		return fail(http.StatusRequestEntityTooLarge, "The request has too many values.")
	}
	return unmarshal(body, into)
}

// parameters returns the query of a request, and rejects any other names than those given, because they are probably misspelled.
func (c *call) parameters(single []string, repeated ...string) (url.Values, error) {
	query, err := url.ParseQuery(c.request.URL.RawQuery)
	if err != nil {
		return nil, fail(http.StatusBadRequest, "Invalid query: %v. Encode the parameters, as curl --url-query does.", err)
	}

	for name, values := range query {
		switch {
		case slices.Contains(repeated, name):
		case !slices.Contains(single, name):
			known := strings.Join(slices.Concat(single, repeated), ", ")
			return nil, fail(http.StatusBadRequest, "Unknown parameter %.50q. The parameters are %s.", name, known)
		case len(values) > 1:
			return nil, fail(http.StatusBadRequest, "The parameter %s is given more than once.", name)
		}
	}
	return query, nil
}

func badParameter(name, expected string) error {
	return fail(http.StatusBadRequest, "Invalid parameter %s: expected %s.", name, expected)
}

// flag returns a Boolean parameter. Its name alone means true.
func flag(query url.Values, name string, fallback bool) (bool, error) {
	if query.Get(name) == "" {
		return fallback || query.Has(name), nil
	}

	value, err := strconv.ParseBool(query.Get(name))
	if err != nil {
		return false, badParameter(name, "true or false")
	}
	return value, nil
}

// link returns the absolute URL of a path.
func (c *call) link(segments ...string) string {
	base := c.opts.BaseURL
	if base == "" && c.request.TLS != nil {
		base = "https://" + c.request.Host
	} else if base == "" {
		base = "http://" + c.request.Host
	}

	for _, segment := range segments {
		base += "/" + url.PathEscape(segment)
	}
	return base
}
