package view

import "github.com/brolga-io/brolga/internal/failure"

// Failure is the body of every unsuccessful response.
type Failure struct {
	Error failure.Problem `json:"error"`
}

// DryRun is the query parameter that all mutating requests accept.
type DryRun struct {
	DryRun bool `json:"dryRun,omitempty" doc:"Validate the request and return the equivalent command line without making any change."`
}
