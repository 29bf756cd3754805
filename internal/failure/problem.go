package failure

// Problem describes an error for the user.
type Problem struct {
	ID      string `json:"id,omitempty" doc:"ID under which the server logged the cause. Set only for unexpected errors."`
	Code    string `json:"code" doc:"A Kafka error name such as TOPIC_ALREADY_EXISTS, or one of the console's codes: INVALID_REQUEST, NOT_FOUND, UNAUTHENTICATED, READ_ONLY, FORBIDDEN, CLUSTER_OFFLINE, TIMED_OUT, TOO_MANY_REQUESTS, NOT_AVAILABLE, INTERNAL."`
	Message string `json:"message" doc:"Human-readable error message."`
	Field   string `json:"field,omitempty" doc:"The invalid request field, as name or name.key."`
	Hint    string `json:"hint,omitempty" doc:"Suggested remedy."`
}
