// Package secure implements `brolga secure`, which sets up and checks TLS and authentication.
package secure
