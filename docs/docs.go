// Package docs embeds the documentation for users, so that the console shows the guides of its own release.
package docs

import "embed"

// Files has the Markdown pages and the pictures of the console.
//
//go:embed README.md explanation/*.md operate/*.md reference/*.md tutorials/*.md use/*.md use/screenshots/*.png
var Files embed.FS
