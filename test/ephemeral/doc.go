// Package ephemeral tests `brolga server --ephemeral` as a process, and runs the pytest, JUnit and Node.js fixtures in
// the directory examples. The tests of the fixtures have the integration build tag.
package ephemeral
