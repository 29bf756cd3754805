// Package budget limits the memory that all requests of a console use together.
package budget
