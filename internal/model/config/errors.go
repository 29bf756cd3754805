package config

// InvalidError is an invalid name or value. Its text is Kafka's message, which can be sent to a client (INVALID_CONFIG)
// or printed when startup fails.
type InvalidError struct{ Text string }

func (e *InvalidError) Error() string { return e.Text }

// invalidValue returns an error with Kafka's message for an invalid value.
func invalidValue(name, value, reason string) error {
	return &InvalidError{"Invalid value " + value + " for configuration " + name + ": " + reason}
}
