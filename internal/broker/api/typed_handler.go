package api

import (
	"reflect"
	"sync"

	"github.com/brolga-io/brolga/internal/broker/server"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// handler handles a request. It reads the body from r and appends the response to the header that is already in out. An
// error closes the connection.
type handler func(a *API, c *Call, r *wire.Reader, out *server.Response) error

// typed turns a method that takes and returns messages into a handler. A nil response closes the connection. Error
// codes are downgraded to those that the request's version supports.
func typed[PQ request[Q], PR response[R], Q, R any](method func(*API, *Call, PQ) PR) handler {
	errorFields := sync.OnceValue(func() errorFields { return errorFieldsOf(reflect.TypeFor[R]()) })
	downgrades := downgradesOf(PQ(new(Q)).APIKey())
	readOnly := isDescribeAPI(PQ(new(Q)).APIKey())

	return func(a *API, c *Call, reader *wire.Reader, out *server.Response) error {
		req, start := PQ(new(Q)), *reader // start is a copy, from which the request can be decoded again
		if err := a.decode(c, reader, req); err != nil {
			return err
		}

		if readOnly {
			dropRepeats(reflect.ValueOf(req).Elem())
			if reader.Elements() > maxRepeats*maxRepeats { // as in dropRepeats, a short request is left as it is
				dropRepeatedPartitions(req)
			}
		}
		if err := a.reserveResponse(c, req); err != nil {
			return err
		}

		// This is decided first, because the authorization and the handler may change the request.
		audited := a.isAudited(c, req)
		resp := method(a, c, req)
		if resp == nil {
			return server.ErrClose
		}
		if audited {
			req = PQ(new(Q)) // authorization has removed the denied resources from the first copy
			req.Decode(new(start), c.Version)
			a.auditChange(c, req, resp)
		}

		fields := errorFields()
		c.errors = errorCounts{}
		fields.each(reflect.ValueOf(resp).Elem(), func(code *wire.ErrorCode) {
			if known := downgrades.forVersion(c.Version, *code); known != *code {
				*code = known
			}
			c.errors.add(*code)
		})
		if c.pending == nil { // the server counts pending error codes
			c.row.countErrors(&c.errors)
		}

		if c.errors.others != nil && !isOwnClient(c.ClientID()) {
			a.recordErrors(c, req, reflect.ValueOf(resp).Elem(), fields)
		}

		if c.quotas.table != nil {
			a.setThrottleTime(c, resp)
		}
		out.B = resp.Append(out.B, c.Version)
		return nil
	}
}

// request and response are the pointer types of messages, so that typed can allocate them.
type request[Q any] interface {
	*Q
	wire.Request
}

type response[R any] interface {
	*R
	wire.Message
}
