// Package admin has what the tool families share: an admin client with the retries and error
// messages of Java's, the requests that more than one family sends, and output formatting. Errors
// of requests are java.Exception values.
package admin
