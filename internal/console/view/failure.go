package view

// Failure is the body of every unsuccessful response.
type Failure struct {
	Error Problem `json:"error"`
}

// Problem describes an error for the user.
type Problem struct {
	ID      string `json:"id,omitempty" doc:"ID under which the server logged the cause. Set only for unexpected errors."`
	Code    string `json:"code" doc:"A Kafka error name such as TOPIC_ALREADY_EXISTS, or one of the console's codes: INVALID_REQUEST, NOT_FOUND, UNAUTHENTICATED, READ_ONLY, FORBIDDEN, CLUSTER_OFFLINE, TIMED_OUT, TOO_MANY_REQUESTS, NOT_AVAILABLE, INTERNAL."`
	Message string `json:"message" doc:"Human-readable error message."`
	Field   string `json:"field,omitempty" doc:"The invalid request field, as name or name.key."`
	Hint    string `json:"hint,omitempty" doc:"Suggested remedy."`
}

// Done is the response to a change. With ?dryRun=true it only describes the effect.
type Done struct {
	Message  string   `json:"message" doc:"Summary of the change."`
	Command  string   `json:"command" doc:"Equivalent command line."`
	DryRun   bool     `json:"dryRun" doc:"Whether the request was only validated and nothing was changed."`
	Warnings []string `json:"warnings"`
	Risks    []string `json:"risks,omitempty" doc:"How the change can destroy records or change access. Only a dry run has them."`
}

// DryRun is the query parameter that all mutating requests accept.
type DryRun struct {
	DryRun bool `json:"dryRun,omitempty" doc:"Validate the request and return the equivalent command line without making any change."`
}
