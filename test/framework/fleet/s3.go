package fleet

import (
	"fmt"
	"testing"

	"github.com/brolga-io/brolga/test/framework/harness"
	"github.com/brolga-io/brolga/test/framework/s3"
)

// StartS3 starts an S3 server on a free port, and kills it at the end of the test.
func StartS3(t testing.TB) *s3.Server {
	t.Helper()
	binary, err := s3.Binary(harness.Root(t))
	if err != nil {
		harness.FailMissing(t, "MinIO")
	}
	s := &s3.Server{Binary: binary, Dir: t.TempDir(), Address: fmt.Sprint("127.0.0.1:", harness.FreePort(t))}
	t.Cleanup(func() { s.Kill() })
	if err := s.Start(t.Context()); err != nil {
		t.Fatal(err)
	}
	return s
}
