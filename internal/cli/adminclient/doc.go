// Package adminclient provides the code shared by the tool families: an admin client with the retry behavior and error
// messages of Java's, common requests, and output formatting. Request errors are java.Exception values.
package adminclient
