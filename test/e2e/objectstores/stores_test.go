//go:build integration

package objectstores

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"syscall"
	"testing"

	"github.com/minio/minio-go/v7/pkg/credentials"

	"github.com/brolga-io/brolga/internal/storage/remote/objstore"
	"github.com/brolga-io/brolga/test/framework/azurite"
	"github.com/brolga-io/brolga/test/framework/fleet"
	"github.com/brolga-io/brolga/test/framework/harness"
	"github.com/brolga-io/brolga/test/framework/s3"
)

func TestDirectory(t *testing.T) {
	dir := t.TempDir()
	must(t, os.WriteFile(dir+"/file", nil, 0o600))
	s := &suite{
		settings: []string{"storage.url=file://" + dir},
		mistakes: map[string]mistake{"container": {[]string{"storage.url=file://" + dir + "/file"}, syscall.ENOTDIR}},
	}
	if os.Geteuid() != 0 {
		must(t, os.Mkdir(dir+"/locked", 0))
		s.mistakes["permission"] = mistake{[]string{"storage.url=file://" + dir + "/locked"}, objstore.ErrDenied}
	}
	s.run(t)
}

func TestMinIO(t *testing.T) {
	server := fleet.StartS3(t)
	guide, err := os.ReadFile(filepath.Join(harness.Root(t), "docs/operate/object-stores.md"))
	must(t, err)
	policy := string(regexp.MustCompile("(?s)```json(.*?)```").FindSubmatch(guide)[1])
	role, err := credentials.NewSTSAssumeRole("http://"+server.Address, credentials.STSAssumeRoleOptions{
		AccessKey: s3.AccessKey, SecretKey: s3.SecretKey,
		Policy: strings.NewReplacer("my-bucket", s3.Bucket, "production", "test").Replace(policy),
	})
	must(t, err)
	session, err := role.GetWithContext(nil)
	must(t, err)
	t.Setenv("AWS_ACCESS_KEY_ID", session.AccessKeyID)
	t.Setenv("AWS_SECRET_ACCESS_KEY", session.SecretAccessKey)
	t.Setenv("AWS_SESSION_TOKEN", session.SessionToken)
	const noID, noKey = "storage.s3.access.key.id=", "storage.s3.secret.access.key="
	s := &suite{
		settings: server.Properties(), address: server.Address, least: []string{noID, noKey},
		secrets: []string{s3.SecretKey, session.SecretAccessKey, session.SessionToken},
		mistakes: map[string]mistake{
			"key":        {[]string{"storage.s3.secret.access.key=" + s3.SecretKey + "2"}, objstore.ErrCredentials},
			"container":  {[]string{"storage.url=s3://other"}, objstore.ErrNoBucket},
			"permission": {[]string{noID, noKey, "storage.url=s3://other"}, objstore.ErrDenied},
		},
	}
	s.run(t)
}

func TestAzurite(t *testing.T) {
	server := azurite.Start(t, false)
	const key, token = "storage.azure.account.key=", "storage.azure.sas.token="
	s := &suite{
		settings: []string{"storage.url=" + azurite.URL, "storage.azure.endpoint=" + server.Endpoint(), key + azurite.Key},
		address:  server.Address, least: []string{key, token + azurite.SASToken("rwdl")}, secrets: []string{azurite.Key, "sig="},
		// Azurite reports a wrong signature as AuthorizationFailure, where Azure documents AuthenticationFailed.
		mistakes: map[string]mistake{
			"key":        {[]string{key + azurite.Key + "AAAB"}, objstore.ErrDenied},
			"token":      {[]string{key, token + azurite.SASToken("rwdl") + "A"}, objstore.ErrDenied},
			"container":  {[]string{"storage.url=" + strings.Replace(azurite.URL, "@", "2@", 1)}, objstore.ErrNoBucket},
			"permission": {[]string{key, token + azurite.SASToken("a")}, objstore.ErrDenied},
		},
	}
	s.run(t)
	for _, permissions := range []string{"wdl", "rdl", "rwl", "rwd"} {
		s.fails(t, permissions, check(t, s.open(t, key, token+azurite.SASToken(permissions))), objstore.ErrDenied)
	}
}
