// Package budget limits the total memory used by the requests of a console.
package budget
