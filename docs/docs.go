// Package docs embeds the documentation for users, so that the console shows the guides of its own release.
package docs

import "embed"

// Files has the Markdown pages, the OpenAPI descriptions and the pictures of the console.
//
//go:embed README.md explanation/*.md operate/*.md reference/*.md reference/*.json tutorials/*.md use/*.md use/screenshots/*.png
var Files embed.FS

// HTTPProxyOpenAPI is the OpenAPI description of the HTTP proxy, which the proxy serves too.
//
//go:embed reference/http-proxy-openapi.json
var HTTPProxyOpenAPI string
