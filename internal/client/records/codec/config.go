package codec

import (
	"cmp"
	"errors"
	"fmt"
	"net/http"
	"net/netip"
	"strings"

	"github.com/brolga-io/brolga/internal/base/web"
	"github.com/brolga-io/brolga/internal/model/auth"
)

// Config describes the schema registry of a cluster. The zero value means that it has none.
type Config struct {
	// URLs are the addresses of the registry's servers, without credentials. They are tried in order.
	URLs []string
	// PublicURLs, if set, are the addresses to show to users, because URLs work only in the console's network.
	PublicURLs []string
	// User and Password are for basic authentication, which is not used if User is "".
	User, Password string
	// UseLogin replaces User and Password with the credentials of the user who has logged in to the cluster.
	UseLogin bool
	// Token, if set, returns the bearer token of a single sign-on user.
	Token func() (string, error)
	// TLS holds Java client properties for https, such as ssl.truststore.location.
	TLS map[string]string
	// KeyTemplate and ValueTemplate are the names of a topic's subjects, with %s in place of the topic. The defaults
	// are %s-key and %s-value.
	KeyTemplate, ValueTemplate string

	// BuiltIn, if set, serves the requests in this process, authorized as Principal at the address From. URLs is then
	// only for display, and is empty if the registry is not listening.
	BuiltIn   func(auth.Principal, netip.Addr) http.RoundTripper
	Principal auth.Principal
	From      netip.Addr
}

// maxURLs is the maximum number of servers of one registry.
const maxURLs = 10

// ParseURLs parses a comma-separated list of URLs, which may contain credentials. It returns the zero Config for an
// empty list. The error does not contain the input.
func ParseURLs(list string) (Config, error) {
	var config Config
	for entry := range strings.SplitSeq(list, ",") {
		if entry = strings.TrimSpace(entry); entry == "" {
			continue
		}

		u, ok := web.ParseURL(entry)
		if !ok || u.Hostname() == "" || strings.ContainsAny(entry, "?#") {
			return Config{}, errors.New("invalid schema registry URL: expected http[s]://[user:password@]host:port[/path]")
		}

		// There is one login for all servers: that of the last URL that has one.
		if u.User != nil {
			config.User = u.User.Username()
			config.Password, _ = u.User.Password()
		}
		u.User = nil
		config.URLs = append(config.URLs, strings.TrimSuffix(u.String(), "/"))
	}

	if len(config.URLs) > maxURLs {
		return Config{}, fmt.Errorf("a schema registry can have at most %d URLs", maxURLs)
	}
	return config, nil
}

// Configured reports whether the cluster has a registry.
func (c *Config) Configured() bool { return len(c.URLs) > 0 || c.BuiltIn != nil }

// ClientURLs returns the addresses at which users reach the registry. The result is empty if the registry is not listening.
func (c *Config) ClientURLs() []string {
	if len(c.PublicURLs) > 0 {
		return c.PublicURLs
	}
	return c.URLs
}

// AuthorizesUsers reports whether the registry sees each console user's own identity.
func (c *Config) AuthorizesUsers() bool { return c.BuiltIn != nil || c.UseLogin }

// CheckTemplate returns an error unless a subject name template is empty or contains %s exactly once.
func CheckTemplate(template string) error {
	if template != "" && strings.Count(template, "%s") != 1 {
		return fmt.Errorf("invalid subject name template %q: it must contain %%s once, in place of the topic", template)
	}
	return nil
}

func (c *Config) template(key bool) string {
	if key {
		return cmp.Or(c.KeyTemplate, "%s-key")
	}
	return cmp.Or(c.ValueTemplate, "%s-value")
}

// SubjectOf returns the name of the subject for a topic's keys or values.
func (c *Config) SubjectOf(topic string, key bool) string {
	return strings.Replace(c.template(key), "%s", topic, 1)
}

// TopicOf returns the existing topic that a subject is named after, or "". The part is "" for a name of the form
// <topic>-<record name>, which TopicRecordNameStrategy uses for both keys and values.
func (c *Config) TopicOf(subject string, exists func(topic string) bool) (topic string, part PayloadPart) {
	for _, part := range []PayloadPart{PartKey, PartValue} {
		prefix, suffix, _ := strings.Cut(c.template(part == PartKey), "%s")
		rest, hasPrefix := strings.CutPrefix(subject, prefix)
		if topic, hasSuffix := strings.CutSuffix(rest, suffix); hasPrefix && hasSuffix && exists(topic) {
			return topic, part
		}
	}

	// Without the dot of a namespace, a record name cannot be told apart from the end of another topic's name.
	if i := strings.LastIndexByte(subject, '-'); i > 0 && strings.Contains(subject[i:], ".") && exists(subject[:i]) {
		return subject[:i], ""
	}
	return "", ""
}
