// Package ui embeds and serves the console's built web UI.
//
// File names under assets contain a content hash, so browsers may cache them indefinitely; all other files are
// revalidated. Files that were compressed at build time are served compressed. Only the embedded files, or those in a
// development directory, can be requested.
//
// Pages is immutable after Open and safe for concurrent use. It performs no authentication.
package ui
