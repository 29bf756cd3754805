// Package serviceaccess tests who may use the console, the schema registry, the HTTP proxy and the table catalog, in a broker and
// standalone, for each kind of security. It knows only what an operator knows: the binary, its files, flags and variables.
package serviceaccess
