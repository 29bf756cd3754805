package registry

import (
	"bufio"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"iter"
	"mime"
	"net/http"
	"net/netip"
	"net/url"
	"runtime/debug"
	"strconv"
	"strings"

	"github.com/brolga-io/brolga/internal/base/textfile"
	"github.com/brolga-io/brolga/internal/base/web"
	"github.com/brolga-io/brolga/internal/model/auth"
	"github.com/brolga-io/brolga/internal/service/registry/store"
)

// Media types.
const (
	mediaV1      = "application/vnd.schemaregistry.v1+json"
	mediaDefault = "application/vnd.schemaregistry+json"
	mediaJSON    = "application/json"
)

// call is a request in progress.
type call struct {
	*Server
	ctx   context.Context
	r     *http.Request
	user  User
	from  netip.Addr
	query url.Values
	body  []byte
	// params are the variable segments of the path. context is that of a /contexts/name prefix, if prefixed.
	params   []string
	context  string
	prefixed bool
	// compared holds the results of the comparisons so far.
	compared map[comparison][]string
	// allowed is the last permission for a change that was granted.
	allowed *auth.Request
	// mayChange is set if the route makes changes, and changed once the request has made one.
	mayChange, changed bool
	// granted is what the user's PermissionSource has reported, and undecided has the topics about which it must be asked.
	granted   Permissions
	undecided map[string]bool
}

// Results of handlers that are not encoded with encoding/json.
type (
	// rawBody is written as it is.
	rawBody []byte
	// jsonArray is written one encoded element at a time, so that a large listing needs little memory.
	jsonArray iter.Seq[[]byte]
	// noContent is status 204.
	noContent struct{}
)

// serve serves the request of an authenticated user.
func (s *Server) serve(w http.ResponseWriter, r *http.Request, user User, from netip.Addr) {
	c := &call{Server: s, ctx: r.Context(), r: r, user: user, from: from, context: store.DefaultContext}
	result, err := c.run()
	c.auditChange(result, err)
	s.respondTo(c.client(), w, r, result, err)
}

// run finds the request's route and returns the result of its handler.
func (c *call) run() (result any, err error) {
	defer func() {
		if p := recover(); p != nil { // a request from the console would otherwise take the node down
			c.o.Log.Error("The schema registry failed to handle a request", "panic", fmt.Sprint(p), "stack", string(debug.Stack()))
			result, err = nil, statusError(http.StatusInternalServerError)
		}
	}()

	rt, err := c.match()
	if err != nil {
		return nil, err
	}
	c.mayChange = rt.changes()
	if c.r.URL.RawQuery != "" {
		c.query = c.r.URL.Query()
		if err := c.checkQuery(); err != nil {
			return nil, err
		}
	}

	// A cached route is tried on the state in memory first. Most errors, such as an unknown ID, may only mean that this node is
	// behind, so the request is then handled again below.
	if rt.freshness == cached && c.query.Get("format") == "" && c.log.Loaded() {
		result, err = c.withPermissions(rt, func() (any, error) { return rt.handle(c) })
		if err == nil || hasCode(err, http.StatusServiceUnavailable) { // the common case needs no timer
			return result, err
		}
	}

	ctx, cancel := context.WithTimeout(c.ctx, requestTimeout)
	defer cancel()
	c.ctx = ctx

	if rt.method == http.MethodPost || rt.method == http.MethodPut {
		release, err := c.receiveBody()
		defer release()
		if err != nil {
			return nil, err
		}
	}

	if c.keptConns.TryAcquire(c.client(), 1) { // the user's other connections may be closed to make room
		defer c.keptConns.Release(c.client(), 1)
		defer web.KeepConn(ctx)()
	}
	return c.withPermissions(rt, func() (any, error) { return c.dispatch(rt) })
}

// dispatch calls the handler of a route, on state that is as fresh as the route requires.
func (c *call) dispatch(rt *route) (result any, err error) {
	if rt.freshness == direct {
		return rt.handle(c)
	}
	err = c.read(rt.method == http.MethodPost || c.query.Get("format") != "", func() (err error) {
		result, err = rt.handle(c)
		return err
	})
	return result, err
}

// read calls handle after catching up with the topic. If that fails or takes longer than staleAfter, and the topic has been loaded and
// the client accepts stale state, handle is tried on the state in memory. After an error there, read waits for the topic and calls it
// again. parses says whether handle may parse schemas.
func (c *call) read(parses bool, handle func() error) error {
	if inner := handle; parses {
		handle = func() error { return c.compute(inner) }
	}

	// A client that cannot use stale state sends max-age=0. The test is not for no-cache, which Java's HTTP client adds to the
	// requests of serializers.
	if c.log.Loaded() && c.r.Header.Get("Cache-Control") != "max-age=0" {
		ctx, cancel := context.WithTimeout(c.ctx, staleAfter)
		stale := c.log.CatchUp(ctx) != nil
		cancel()
		if !stale {
			return handle()
		}
		if c.log.Loaded() {
			if err := handle(); err == nil || len(c.undecided) > 0 { // withPermissions repeats an undecided request
				return err
			}
		}
	}

	if err := c.log.CatchUp(c.ctx); err != nil {
		return err
	}
	return handle()
}

// update makes the change that decide returns, and logs it. decide may be called several times.
func (c *call) update(decide func() (store.Records, error)) error {
	return withSlot(c.ctx, c.writers, c.client(), func() error { return c.write(decide) })
}

// write is update for a caller that holds the user's writer slot.
func (c *call) write(decide func() (store.Records, error)) error {
	changed := false
	err := c.log.Update(c.ctx, func() (records store.Records, err error) {
		records, err = decide()
		if len(c.undecided) > 0 {
			return nil, statusError(http.StatusForbidden) // withPermissions repeats the request
		}
		changed = len(records) > 0
		return records, err
	})

	if err == nil && changed {
		c.changed = true
		c.audit(c.allowed, "Allowed")
	}
	return err
}

// receiveBody reads the request body. The caller must call release, even after an error.
func (c *call) receiveBody() (release func(), err error) {
	release = func() {}
	if header := c.r.Header.Get("Content-Type"); header != "" {
		switch media, _, _ := mime.ParseMediaType(header); media {
		case mediaV1, mediaDefault, mediaJSON, "application/octet-stream":
		default:
			return release, fail(http.StatusUnsupportedMediaType, "Unsupported media type: set Content-Type to %s.", mediaV1)
		}
	}

	tooLarge := func() error {
		return fail(http.StatusRequestEntityTooLarge, "The request is too large: the limit is %d bytes.", maxBodyBytes)
	}
	if c.r.ContentLength > maxBodyBytes {
		return release, tooLarge()
	}
	if c.r.Body == nil {
		return release, nil
	}

	body := textfile.NewReader(c.r.Body)
	// Only a body that fills the small buffer needs a share of the budget. If its length is unknown, that is the largest allowed.
	if c.body, err = io.ReadAll(io.LimitReader(body, smallBodyBytes)); err == nil && len(c.body) == smallBodyBytes {
		size := c.r.ContentLength
		if size <= 0 {
			size = maxBodyBytes
		}
		if c.bodies.Acquire(c.ctx, c.client(), size) != nil {
			return release, fail(http.StatusTooManyRequests, "Too many large requests are in progress. Try again later.")
		}
		release = func() { c.bodies.Release(c.client(), size) }
		var rest []byte
		// The extra byte reveals a body that exceeds the limit.
		rest, err = io.ReadAll(io.LimitReader(body, maxBodyBytes-smallBodyBytes+1))
		c.body = append(c.body, rest...)
	}

	switch {
	case err != nil:
		return release, fail(http.StatusBadRequest, "Failed to read the request: %v", err)
	case len(c.body) > maxBodyBytes:
		return release, tooLarge()
	}
	return release, nil
}

// decode decodes the request body. Unknown fields are ignored, because clients send those of newer registries.
func (c *call) decode(into any) error {
	if text := strings.TrimSpace(string(c.body[:min(len(c.body), 16)])); text == "null" || len(c.body) == 0 {
		return fail(http.StatusUnprocessableEntity, "The request body must not be empty.")
	}

	if web.CountJSONValues(c.body) > maxBodyValues {
		return fail(http.StatusRequestEntityTooLarge, "The request has more than %d JSON values.", maxBodyValues)
	}
	if err := json.Unmarshal(c.body, into); err != nil {
		return fail(http.StatusBadRequest, "Invalid request body: %v", err)
	}
	return nil
}

// maxBodyValues limits the JSON values in a request, because three bytes can decode to a struct of hundreds.
const maxBodyValues = 10_000

// flag returns a boolean query parameter. Python clients send True.
func (c *call) flag(name string) bool { return strings.EqualFold(c.query.Get(name), "true") }

// page returns the part of items that the parameters offset and limit select. It is never nil.
func page[T any](c *call, items []T) []T {
	offset, _ := strconv.Atoi(c.query.Get("offset")) // validated by checkQuery
	limit, _ := strconv.Atoi(c.query.Get("limit"))
	if items = items[min(max(offset, 0), len(items)):]; len(items) == 0 {
		return []T{}
	}
	if limit > 0 && limit < len(items) {
		return items[:limit]
	}
	return items
}

// respond is respondTo for a request that has no user.
func (s *Server) respond(w http.ResponseWriter, r *http.Request, result any, err error) {
	s.respondTo(client{}, w, r, result, err)
}

// respondTo writes the result of a handler or its error. Write errors mean that the client has gone.
func (s *Server) respondTo(who client, w http.ResponseWriter, r *http.Request, result any, err error) {
	status := http.StatusOK
	if err != nil {
		apiErr := toAPIError(err)
		status, result = apiErr.status(), apiErr
	}

	var body []byte
	var elements jsonArray
	switch result := result.(type) {
	case noContent:
		status = http.StatusNoContent
	case rawBody:
		body = result
	case jsonArray:
		elements = result
	default:
		body = store.Marshal(result)
	}

	// The charge is capped at one client's share, so that any response can be sent. A listing holds one element at a time.
	size := min(int64(len(body)), responseBudget/2)
	if elements != nil {
		size = maxRecordBytes
	}
	if size > smallBodyBytes {
		if !s.responses.TryAcquire(who, size) {
			s.respond(w, r, nil, fail(http.StatusTooManyRequests, "Too many large responses are in progress. Try again later."))
			return
		}
		defer s.responses.Release(who, size)
	}

	w.Header()["Content-Type"] = []string{mediaType(r.Header.Get("Accept"))}
	w.WriteHeader(status)
	if elements != nil {
		_ = writeArray(bufio.NewWriter(w), elements)
	} else {
		_, _ = w.Write(body)
	}
}

// mediaType returns the most specific of the API's media types that a client accepts.
func mediaType(accept string) string {
	for _, media := range []string{mediaV1, mediaDefault, mediaJSON} {
		if strings.Contains(accept, media) {
			return media
		}
	}
	return mediaV1
}

func writeArray(w *bufio.Writer, elements jsonArray) error {
	err, separator := w.WriteByte('['), ""
	for element := range elements {
		_, _ = w.WriteString(separator) // a bufio.Writer keeps its first error
		if _, err = w.Write(element); err != nil {
			return err
		}
		separator = ","
	}
	return errors.Join(err, w.WriteByte(']'), w.Flush())
}
