// Package framework groups the libraries that the suites share. They start brokers, clients and object stores, read the files of
// stopped nodes, and check what clients have observed.
package framework
