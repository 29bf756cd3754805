package web

import (
	"fmt"
	"strings"
)

// AnyOrigin allows every web site in a list of origins.
const AnyOrigin = "*"

// ParseOrigins returns origins in the form that browsers send in the Origin header. AnyOrigin is kept.
func ParseOrigins(list []string) (origins []string, _ error) {
	for _, text := range list {
		if text == AnyOrigin {
			origins = append(origins, text)
			continue
		}

		u, ok := ParseURL(strings.ToLower(text))
		if !ok || strings.Trim(u.Path, "/") != "" || u.RawQuery != "" || u.User != nil || strings.Contains(u.Host, "*") {
			return nil, fmt.Errorf("invalid origin %s: expected http[s]://host[:port] or %s", text, AnyOrigin)
		}

		// Browsers omit the default port of the scheme.
		defaultPort := map[string]string{"http": ":80", "https": ":443"}[u.Scheme]
		origins = append(origins, u.Scheme+"://"+strings.TrimSuffix(u.Host, defaultPort))
	}
	return origins, nil
}
