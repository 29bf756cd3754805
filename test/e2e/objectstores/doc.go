// Package objectstores has the conformance suite that every object store must pass. It needs the build tag integration and
// `make deps DEPS="s3 azure"`.
package objectstores
