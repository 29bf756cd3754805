// Package ephemeral tests `brolga server --ephemeral` as a process. With the integration build tag, it also installs the Python
// and npm packages and the jar, and runs the tests in the directory examples.
package ephemeral
