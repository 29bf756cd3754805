// Package ssotest is an OpenID Connect provider for tests. It logs in a preset user without a form, and lets a test
// tamper with its responses.
package ssotest
