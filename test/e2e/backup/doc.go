// Package backup tests backup and restore with real processes, clients and S3. The tests need the build tag integration and
// `make deps DEPS="s3 azure"`. Package apps has the test with Kafka Streams and broker failures.
package backup
