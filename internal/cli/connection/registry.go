package connection

import (
	"cmp"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/sr"

	"github.com/brolga-io/brolga/internal/base/textfile"
	"github.com/brolga-io/brolga/internal/base/web"
	"github.com/brolga-io/brolga/internal/client/schema/schemaclient"
	"github.com/brolga-io/brolga/internal/model/auth"
)

// DefaultRegistry is the default of schema.registry.url.
const DefaultRegistry = "http://localhost:8081"

// RegistryTimeout is the default timeout of a request to a schema registry.
const RegistryTimeout = time.Minute

const registryPrefix = "schema.registry."

// NewRegistry creates a schema registry client from the properties of Confluent's client: schema.registry.url, and
// basic.auth.credentials.source, basic.auth.user.info, bearer.auth.token and ssl.*, each with or without the prefix
// "schema.registry.". It does not connect.
func NewRegistry(props Props, now func() time.Time) (*schemaclient.Client, error) {
	return NewRegistryWithTimeout(props, now, RegistryTimeout)
}

// NewRegistryWithTimeout is NewRegistry with another timeout for requests.
func NewRegistryWithTimeout(props Props, now func() time.Time, timeout time.Duration) (*schemaclient.Client, error) {
	get := func(key string) string { return cmp.Or(props[registryPrefix+key], props[key]) }
	urls, err := RegistryURLs(props)
	if err != nil {
		return nil, err
	}

	opts := schemaclient.Options{BearerToken: get("bearer.auth.token"), Timeout: timeout, Now: now}
	for _, u := range urls {
		opts.URLs = append(opts.URLs, u.String())
	}
	if slices.ContainsFunc(urls, func(u *url.URL) bool { return u.Scheme == "https" }) {
		if opts.TLS, err = registryTLS(props); err != nil {
			return nil, ConfigError(err.Error())
		}
	}

	switch source, info := get("basic.auth.credentials.source"), get("basic.auth.user.info"); {
	case opts.BearerToken != "": // a token takes precedence over any login
	case source == "SASL_INHERIT":
		entry, err := Host().JAAS(props, props["sasl.mechanism"])
		if err != nil {
			return nil, ConfigError(err.Error())
		}
		if entry.Options["username"] != "" {
			opts.Login = url.UserPassword(entry.Options["username"], entry.Options["password"])
		}
	case source == "USER_INFO" || (source == "" && info != ""):
		user, password, ok := strings.Cut(info, ":")
		if !ok {
			return nil, ConfigError("Invalid value for configuration basic.auth.user.info: expected user:password")
		}
		opts.Login = url.UserPassword(user, password)
	case source != "" && source != "URL":
		return nil, ConfigError("Invalid value " + source + " for configuration basic.auth.credentials.source: " +
			"String must be one of: URL, USER_INFO, SASL_INHERIT")
	}

	return schemaclient.New(opts)
}

// RegistryURLs parses schema.registry.url, a comma-separated list in which the scheme defaults to http.
func RegistryURLs(props Props) ([]*url.URL, error) {
	var urls []*url.URL
	for text := range strings.SplitSeq(cmp.Or(props["schema.registry.url"], DefaultRegistry), ",") {
		if text = strings.TrimSpace(text); !strings.Contains(text, "://") {
			text = "http://" + text
		}
		u, ok := web.ParseURL(text)
		if !ok {
			return nil, ConfigError("Invalid value for configuration schema.registry.url: expected http[s]://host:port")
		}
		urls = append(urls, u)
	}
	return urls, nil
}

// registryTLS loads the ssl.* properties. If any of them has the registry's prefix, those without it are ignored.
func registryTLS(props Props) (*auth.TLS, error) {
	prefix := ""
	for key := range props {
		if strings.HasPrefix(key, registryPrefix+"ssl.") {
			prefix = registryPrefix
		}
	}

	lookup := func(key string) (string, bool) {
		value, set := props[prefix+key]
		return value, set
	}
	return auth.LoadTLS(lookup, textfile.Read)
}

// ExplainRegistryError adds the error code or a remedy to an error from a registry client.
func ExplainRegistryError(err error) error {
	if e, ok := errors.AsType[*sr.ResponseError](err); ok {
		switch {
		case e.StatusCode == http.StatusUnauthorized:
			return fmt.Errorf("%w; set basic.auth.user.info to user:password", err)
		case e.ErrorCode == 0 && e.StatusCode == http.StatusTooManyRequests:
			return fmt.Errorf("%s %s returned HTTP status 429; try again when the registry's rate limit allows it", e.Method, e.URL)
		case e.ErrorCode == 0:
			return fmt.Errorf("%s %s returned HTTP status %d; check that the URL is that of a schema registry", e.Method, e.URL, e.StatusCode)
		}
		return fmt.Errorf("%w; error code: %d", err, e.ErrorCode)
	}
	if e, ok := errors.AsType[*url.Error](err); ok {
		return fmt.Errorf("failed to reach the schema registry: %w; check the URL and the broker's schema.registry.listener", e)
	}
	return err
}
