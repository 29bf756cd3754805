// Package authtest issues certificates for tests. They are valid for 127.0.0.1 and are written as PEM files.
package authtest
