// Package validation implements broker-side schema ID validation, which the topic configs
// confluent.key.schema.validation and confluent.value.schema.validation enable.
//
// As in Confluent Server, it checks that each record's schema ID is registered under the expected subject. It does not
// decode the data.
package validation
