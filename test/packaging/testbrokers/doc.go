// Package testbrokers tests the disposable brokers that users start in their own tests. It runs `brolga server --ephemeral` as a
// process. With the integration build tag, it also installs the Python and npm packages and the jar, and runs the tests in the
// directory examples.
package testbrokers
