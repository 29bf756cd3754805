// Package restcatalog serves tables through the read-only part of Iceberg's REST catalog API. It admits clients like the schema
// registry, and shows a table only to those who may read its topic. It never hands out credentials for the store.
package restcatalog

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/netip"
	"strings"
	"time"

	"github.com/brolga-io/brolga/internal/base/fair"
	"github.com/brolga-io/brolga/internal/base/web"
	"github.com/brolga-io/brolga/internal/model/auth"
	"github.com/brolga-io/brolga/internal/service/registry"
	"github.com/brolga-io/brolga/internal/service/tables/iceberg"
)

const (
	requestTimeout = 30 * time.Second
	// maxLoads limits the requests that read the store or send its metadata. One user can have half of them.
	maxLoads = 4
)

// Warehouse is the part of *tables.Warehouse that the catalog uses.
type Warehouse interface {
	Names(ctx context.Context) ([]string, error)
	Load(ctx context.Context, topic string) (*iceberg.Table, error)
}

type catalog struct {
	o         registry.Options
	warehouse Warehouse
	namespace string
	gate      *registry.Gate
	loads     *fair.Semaphore[string]
}

// Listen serves the tables of a namespace until the result is closed. Requests fail once ctx has ended. It uses TLS, MaxConns
// and the options of registry.NewGate. If the port cannot be opened, the error wraps web.ErrListen.
func Listen(ctx context.Context, address web.Address, warehouse Warehouse, namespace string, opts registry.Options) (*web.Server, error) {
	server, err := web.Listen(address, web.Options{
		TLS: opts.TLS, MaxConns: opts.MaxConns, ConnContext: registry.ConnContext, Log: opts.Log,
		ReadTimeout: 2 * requestTimeout, WriteTimeout: 2 * requestTimeout,
	})
	if err != nil {
		return nil, err
	}

	server.Serve(ctx, newHandler(ctx, warehouse, namespace, opts))
	return server, nil
}

func newHandler(ctx context.Context, warehouse Warehouse, namespace string, o registry.Options) http.Handler {
	k := &catalog{
		o:         o,
		warehouse: warehouse,
		namespace: namespace,
		gate:      registry.NewGate(ctx, "Table Catalog", o),
		loads:     fair.NewSemaphore[string](maxLoads, maxLoads/2),
	}

	mux := http.NewServeMux()
	var endpoints []string
	for _, route := range []struct {
		pattern string
		handle  func(*call) error
	}{
		{"GET /v1/namespaces", (*call).listNamespaces},
		{"GET /v1/namespaces/{namespace}", (*call).loadNamespace},
		{"HEAD /v1/namespaces/{namespace}", (*call).loadNamespace},
		{"GET /v1/namespaces/{namespace}/tables", (*call).listTables},
		{"GET /v1/namespaces/{namespace}/tables/{table}", (*call).loadTable},
		{"HEAD /v1/namespaces/{namespace}/tables/{table}", (*call).loadTable},
	} {
		mux.Handle(route.pattern, k.handler(route.handle))
		endpoints = append(endpoints, strings.Replace(route.pattern, "/v1/", "/v1/{prefix}/", 1))
	}

	mux.Handle("GET /v1/config", k.handler(func(c *call) error {
		return c.respond(object{"defaults": object{}, "overrides": object{}, "endpoints": endpoints})
	}))
	mux.Handle("/", k.handler((*call).unsupported))
	mux.HandleFunc("POST /v1/oauth/tokens", func(w http.ResponseWriter, _ *http.Request) {
		writeJSON(w, http.StatusBadRequest, object{"error": "unsupported_grant_type", "error_description": "This catalog issues no " +
			"tokens. Set the client's token to user:password, or use the token endpoint of your identity provider."})
	})
	return mux
}

type object = map[string]any

// apiError is an error in the form of Iceberg's specification.
type apiError struct {
	Code    int    `json:"code"`
	Type    string `json:"type"`
	Message string `json:"message"`
}

func (e *apiError) Error() string { return e.Message }

// accessError converts an error of the gate.
func accessError(err error) error {
	status := registry.StatusOf(err)
	switch status {
	case http.StatusUnauthorized:
		return &apiError{status, "NotAuthorizedException", err.Error() + " A password can also be sent as the token user:password."}
	case http.StatusForbidden:
		return &apiError{status, "ForbiddenException", err.Error()}
	}
	return &apiError{status, "ServiceUnavailableException", err.Error()}
}

// call is a request in progress.
type call struct {
	*catalog
	ctx  context.Context
	w    http.ResponseWriter
	r    *http.Request
	user registry.User
	from netip.Addr
}

// handler adapts a route's function. An error other than an apiError is logged, and its text is kept from the client.
func (k *catalog) handler(handle func(*call) error) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		ctx, cancel := context.WithTimeout(r.Context(), requestTimeout)
		defer cancel()

		err := (&call{catalog: k, ctx: ctx, w: w, r: r}).run(handle)
		if err == nil {
			return
		}

		response, expected := errors.AsType[*apiError](err)
		if !expected {
			k.o.Log.Warn("The table catalog failed to read the store", "err", err)
			response = &apiError{http.StatusServiceUnavailable, "ServiceUnavailableException", "Failed to read the store. See the server's log."}
		}
		writeJSON(w, response.Code, object{"error": response})
	}
}

// run admits the client and checks the namespace before it calls handle.
func (c *call) run(handle func(*call) error) (err error) {
	// Every engine can send a fixed bearer token, but not all support Basic authentication. A real token has no colon (RFC 6750).
	scheme, token, _ := strings.Cut(c.r.Header.Get("Authorization"), " ")
	if name, password, ok := strings.Cut(token, ":"); ok && strings.EqualFold(scheme, "Bearer") {
		c.r.SetBasicAuth(name, password)
	}

	if c.user, c.from, err = c.gate.Admit(c.w, c.r); err == nil {
		_, err = c.gate.Readable(c.ctx, c.user, c.from, nil) // a standalone catalog learns only here that it is locked
	}
	if err != nil {
		return accessError(err)
	}

	c.resolveDottedName()
	for _, name := range []string{c.r.PathValue("namespace"), c.r.URL.Query().Get("parent")} {
		if name != "" && name != c.namespace {
			return &apiError{http.StatusNotFound, "NoSuchNamespaceException", "The only namespace is " + c.namespace + "."}
		}
	}

	return handle(c)
}

// resolveDottedName serves clients that split a table's full name at its last dot, and so ask for orders in kafka.db.public instead of
// db.public.orders in kafka. It rewrites the request, so that authorization applies to the real topic.
func (c *call) resolveDottedName() {
	const levelSeparator = "\x1f"
	table := c.r.PathValue("table")
	full := strings.ReplaceAll(c.r.PathValue("namespace"), levelSeparator, ".") + "." + table
	if topic, ok := strings.CutPrefix(full, c.namespace+"."); ok && table != "" {
		c.r.SetPathValue("namespace", c.namespace)
		c.r.SetPathValue("table", topic)
	}
}

func (c *call) unsupported() error {
	if c.r.Method == http.MethodGet || c.r.Method == http.MethodHead {
		return &apiError{http.StatusNotFound, "NotFoundException", "This is an Iceberg REST catalog. /v1/config lists its endpoints."}
	}
	return &apiError{http.StatusForbidden, "ForbiddenException", "This catalog is read-only. Manage its tables with brolga table, or " +
		"use an external catalog (tables.catalog.url) if other engines must change them."}
}

func (c *call) listNamespaces() error {
	if c.r.URL.Query().Get("parent") != "" {
		return c.respond(object{"namespaces": [][]string{}})
	}
	return c.respond(object{"namespaces": [][]string{{c.namespace}}})
}

func (c *call) loadNamespace() error {
	return c.respond(object{"namespace": []string{c.namespace}, "properties": object{}})
}

func (c *call) listTables() error {
	return c.withSlot(func() error {
		names, err := c.warehouse.Names(c.ctx)
		if err != nil {
			return err
		}
		if names, err = c.gate.Readable(c.ctx, c.user, c.from, names); err != nil {
			return accessError(err)
		}

		identifiers := []object{}
		for _, name := range names {
			// Names includes deleted tables. One that is damaged stays in the list, and does not hide the others.
			if _, err := c.warehouse.Load(c.ctx, name); !errors.Is(err, iceberg.ErrNoTable) {
				identifiers = append(identifiers, object{"namespace": []string{c.namespace}, "name": name})
			}
		}
		return c.respond(object{"identifiers": identifiers})
	})
}

func (c *call) loadTable() error {
	topic := c.r.PathValue("table")
	// A table that the user may not read looks like one that does not exist.
	missing := &apiError{http.StatusNotFound, "NoSuchTableException",
		fmt.Sprintf("Table %.250q does not exist, or you lack the Read permission on its topic.", topic)}

	readable, err := c.gate.Readable(c.ctx, c.user, c.from, []string{topic})
	if err != nil {
		return accessError(err)
	}

	if len(readable) == 0 {
		c.gate.Audit(c.r, &auth.Request{Principal: c.user.Principal, Host: c.from, Operation: auth.Read, Resource: auth.Topic, Name: topic},
			"Denied")
		return missing
	}

	return c.withSlot(func() error {
		table, err := c.warehouse.Load(c.ctx, topic)
		if errors.Is(err, iceberg.ErrNoTable) {
			return missing
		} else if err != nil {
			return err
		}
		return c.respond(object{"metadata-location": table.MetadataLocation, "metadata": table.JSON, "config": object{}})
	})
}

// withSlot runs f as one of maxLoads. Clients without a login are told apart by their addresses.
func (c *call) withSlot(f func() error) error {
	owner := c.user.Principal.String()
	if c.user.Principal.Is(auth.Anonymous) {
		owner = c.from.String()
	}

	if err := c.loads.Acquire(c.ctx, owner, 1); err != nil {
		return err
	}
	defer c.loads.Release(owner, 1)
	defer web.KeepConn(c.ctx)()
	return f()
}

func (c *call) respond(body object) error {
	if c.r.Method == http.MethodHead {
		c.w.WriteHeader(http.StatusNoContent)
	} else {
		writeJSON(c.w, http.StatusOK, body)
	}
	return nil
}

func writeJSON(w http.ResponseWriter, status int, body object) {
	w.Header().Set("Content-Type", "application/json")
	w.Header().Set("Cache-Control", "no-store")
	w.Header().Set("X-Content-Type-Options", "nosniff")
	w.WriteHeader(status)
	_ = json.NewEncoder(w).Encode(body) // the client has disconnected
}
