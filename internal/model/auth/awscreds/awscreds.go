// Package awscreds finds the AWS credentials of this process, for S3 and for Amazon MSK, and renews them before they expire.
package awscreds

import (
	"cmp"
	"errors"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"syscall"
	"time"

	"github.com/minio/minio-go/v7/pkg/credentials"
	"gopkg.in/ini.v1"

	"github.com/brolga-io/brolga/internal/base/web"
)

// ErrNotFound means that no source has credentials.
var ErrNotFound = errors.New("no credentials were found")

// roleTimeout limits each request for the credentials of an IAM role. Outside a cloud, the address of the instance
// metadata service often drops packets.
const roleTimeout = 3 * time.Second

// Default returns the credentials of the environment variables, the shared credentials file or an IAM role (web identity, container
// or instance), in that order. It reads nothing before they are used. region selects the STS endpoint, and may be empty.
func Default(region string) *credentials.Credentials {
	transport := web.LimitedTransport{MaxBytes: 2 << 20, System: "the IAM service", Advice: "check its address and any proxy in front of it"}
	role := &credentials.IAM{Region: region, Client: &http.Client{Timeout: roleTimeout, Transport: transport}}
	return credentials.New(&providerChain{
		providers: []credentials.Provider{&credentials.EnvAWS{}, &credentials.FileAWSCredentials{}, role},
		places:    "the environment, the credentials file or an IAM role",
	})
}

// ForProfile is like Default, but never replaces the selected identity with another. Once it has selected a profile, there is
// no fallback, and a profile that assumes a role is an error. It makes no request.
func ForProfile(name string) (*credentials.Credentials, error) {
	// If name is empty, keys in the environment take precedence, as they do in Default.
	if keys, _ := new(credentials.EnvAWS).Retrieve(); name == "" && !keys.SignerType.IsAnonymous() {
		return Default(""), nil
	}

	profile := cmp.Or(name, os.Getenv("AWS_PROFILE"), "default")
	settings, err := profileSettings(profile)
	identity := regexp.MustCompile(`^(aws_(access|secret|session|security)_|sso_|login_|web_identity_|credential_process)`)
	hasIdentity := slices.ContainsFunc(settings, identity.MatchString)
	switch {
	case err != nil:
		return nil, err
	case slices.Contains(settings, "role_arn"): // minio-go would ignore it
		return nil, fmt.Errorf("the AWS profile %s assumes a role (role_arn), which is not supported: run this process with that role, "+
			"or select a profile whose credential_process assumes it", profile)
	case !hasIdentity && profile == "default" && os.Getenv("AWS_PROFILE") == "": // Kafka UI's examples name it even for a role
		return Default(""), nil
	}

	only := []credentials.Provider{&credentials.FileAWSCredentials{Profile: profile}}
	return credentials.New(&providerChain{providers: only, places: "the AWS profile " + profile}), nil
}

// profileSettings returns the names of a profile's settings. Unlike minio-go's, its errors do not quote a line, which may be a secret.
func profileSettings(profile string) (names []string, _ error) {
	for variable, name := range map[string]string{"AWS_CONFIG_FILE": "config", "AWS_SHARED_CREDENTIALS_FILE": "credentials"} {
		path := cmp.Or(os.Getenv(variable), filepath.Join(cmp.Or(os.Getenv("HOME"), "/"), ".aws", name))
		switch file, err := ini.LoadSources(ini.LoadOptions{InsensitiveKeys: true}, path); {
		case err == nil:
			names = slices.Concat(names, file.Section(profile).KeyStrings(), file.Section("profile "+profile).KeyStrings())
		case !errors.Is(err, os.ErrNotExist) && !errors.Is(err, syscall.ENOTDIR):
			return nil, fmt.Errorf("failed to read %s: check its permissions and syntax, or set %s", path, variable)
		}
	}
	return names, nil
}

// providerChain uses the first provider that has credentials. Unlike minio-go's chain, it fails if there is none instead
// of sending anonymous requests, whose rejection would look like a missing permission.
type providerChain struct {
	providers []credentials.Provider
	places    string // for errors
	current   credentials.Provider
}

// RetrieveWithCredContext implements credentials.Provider.
func (c *providerChain) RetrieveWithCredContext(cc *credentials.CredContext) (value credentials.Value, err error) {
	c.current = nil
	for _, p := range c.providers {
		if value, err = p.RetrieveWithCredContext(cc); err == nil && value.AccessKeyID != "" && value.SecretAccessKey != "" {
			c.current = p
			return value, nil
		}

		// minio-go's error for an unreadable file may quote a secret, so that of profileSettings replaces it.
		if file, ok := p.(*credentials.FileAWSCredentials); ok {
			_, unreadable := profileSettings(file.Profile)
			err = cmp.Or(unreadable, err)
		}
	}

	// The cause is not wrapped, because it would look like an error of the store or the broker.
	cause := fmt.Sprint(cmp.Or(err, errors.New("no access key is set")))
	return credentials.Value{}, fmt.Errorf("%w in %s (%s)", ErrNotFound, c.places, cause)
}

// Retrieve implements credentials.Provider.
func (c *providerChain) Retrieve() (credentials.Value, error) { return c.RetrieveWithCredContext(nil) }

// IsExpired implements credentials.Provider.
func (c *providerChain) IsExpired() bool { return c.current == nil || c.current.IsExpired() }
