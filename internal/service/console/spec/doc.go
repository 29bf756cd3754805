// Package spec generates the description of the console's HTTP API: an OpenAPI document and TypeScript types for the
// UI. Both are derived from the route table and the Go types that it uses.
//
// The output depends only on the table, so a test can check that the committed files are up to date. All functions are
// pure and safe for concurrent use.
package spec
