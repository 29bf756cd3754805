// Package failure defines the console's error responses: an HTTP status, an error code and a user-facing message.
// Explain converts any error to this form, including broker and network errors.
package failure
