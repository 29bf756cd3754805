// Package e2e groups the end-to-end suites, which test the built binary with real clients, tools and browsers. Nearly all of their tests
// have the integration build tag. test/README.md says what each suite proves and how to run it.
package e2e
