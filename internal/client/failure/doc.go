// Package failure defines the errors of Kafka clients in the form in which users see them: an error code, a message and a hint. An
// HTTP status code serves as the class of an error. Explain converts any error to this form, including broker and network errors.
// Denials remembers authorization failures, so that a poll does not repeat them.
package failure
