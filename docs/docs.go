// Package docs embeds the documentation for users, so that the console shows the guides of its own release.
package docs

import "embed"

// Files has the Markdown pages, without their images.
//
//go:embed README.md explanation/*.md operate/*.md reference/*.md tutorials/*.md use/*.md
var Files embed.FS
