// Package subjects lists, describes and changes the subjects of a schema registry for the console's pages, and checks a schema
// against records. Package records/codec provides the connection. Errors are of type *failure.Error.
package subjects
