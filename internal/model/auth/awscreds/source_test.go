package awscreds

import (
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
)

const roleKeys = `{"Code":"Success","AccessKeyId":%q,"SecretAccessKey":"s","Token":"t","Expiration":"2999-01-01T00:00:00Z"}`

// machine has a home directory without files, and mocks of the metadata service, a container's endpoint and STS.
type machine struct {
	home, url string
	requests  atomic.Int64
}

// newMachine replaces all AWS settings of this process, so that neither the real files nor a real service can be reached.
func newMachine(t *testing.T) *machine {
	for _, variable := range os.Environ() {
		if name, _, _ := strings.Cut(variable, "="); strings.HasPrefix(name, "AWS_") {
			t.Setenv(name, "")
		}
	}

	m := &machine{home: t.TempDir()}
	server := httptest.NewServer(m)
	t.Cleanup(server.Close)
	m.url = server.URL
	t.Setenv("HOME", m.home)
	t.Setenv("AWS_EC2_METADATA_SERVICE_ENDPOINT", m.url)
	t.Setenv("AWS_ENDPOINT_URL_STS", m.url)
	t.Setenv("AWS_MAX_ATTEMPTS", "1")
	return m
}

func (m *machine) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	m.requests.Add(1)
	switch action := r.FormValue("Action"); {
	case r.FormValue("RoleArn") == "denied":
		w.WriteHeader(http.StatusForbidden)
		fmt.Fprint(w, "<ErrorResponse><Error><Code>AccessDenied</Code></Error></ErrorResponse>")
	case action != "": // the key names the role, and the key that has assumed it
		_, signer, _ := strings.Cut(r.Header.Get("Authorization"), "Credential=")
		signer, _, _ = strings.Cut(signer, "/")
		fmt.Fprintf(w, "<%[1]sResponse><%[1]sResult><Credentials><AccessKeyId>%s:%s</AccessKeyId><SecretAccessKey>s</SecretAccessKey>"+
			"<SessionToken>t</SessionToken><Expiration>2999-01-01T00:00:00Z</Expiration></Credentials></%[1]sResult></%[1]sResponse>",
			action, r.FormValue("RoleArn"), signer)
	case r.URL.Path == "/container":
		fmt.Fprintf(w, roleKeys, "CONTAINER")
	case r.URL.Path == "/oversized":
		fmt.Fprintf(w, strings.Repeat(" ", maxResponseBytes)+roleKeys, "CONTAINER")
	case r.Method == http.MethodPut:
		w.Header().Set("X-Aws-Ec2-Metadata-Token-Ttl-Seconds", "300")
		fmt.Fprint(w, "token")
	case strings.HasSuffix(r.URL.Path, "/security-credentials/"):
		fmt.Fprint(w, "role")
	default:
		fmt.Fprintf(w, roleKeys, "INSTANCE")
	}
}

// write creates a file in the home directory, and returns its path.
func (m *machine) write(t *testing.T, name, text string) string {
	t.Helper()
	path := filepath.Join(m.home, name)
	if err := errors.Join(os.MkdirAll(filepath.Dir(path), 0o700), os.WriteFile(path, []byte(text), 0o700)); err != nil {
		t.Fatal(err)
	}
	return path
}

// expectError checks that a source fails with the given text, and without the secret hunter2.
func expectError(t *testing.T, s *source, want string) {
	t.Helper()
	keys, err := s.fetch()
	if !errors.Is(err, ErrNotFound) || !strings.Contains(err.Error(), want) {
		t.Errorf("profile %q: got the key %q and the error %v, want %q", s.profile, keys.AccessKeyID, err, want)
	}
	if strings.Contains(fmt.Sprint(err), "hunter2") {
		t.Errorf("profile %q: the error quotes a secret: %v", s.profile, err)
	}
}

func TestOrderOfSources(t *testing.T) {
	m := newMachine(t)
	expectKey(t, New("", ""), "INSTANCE")
	t.Setenv("AWS_CONTAINER_CREDENTIALS_FULL_URI", m.url+"/container")
	expectKey(t, New("", ""), "CONTAINER")
	t.Setenv("AWS_WEB_IDENTITY_TOKEN_FILE", m.write(t, "token", "token"))
	t.Setenv("AWS_ROLE_ARN", "pod")
	expectKey(t, New("", ""), "pod:")

	m.write(t, ".aws/credentials", "[default]\naws_access_key_id=DEFAULT\naws_secret_access_key=s\n"+
		"[app]\naws_access_key_id=APP\naws_secret_access_key=s\n")
	expectKey(t, New("", ""), "DEFAULT")
	t.Setenv("AWS_PROFILE", "app")
	expectKey(t, New("", ""), "APP")

	t.Setenv("AWS_ACCESS_KEY_ID", "VARIABLE")
	t.Setenv("AWS_SECRET_ACCESS_KEY", "s")
	t.Setenv("AWS_PROFILE", "misspelled")
	expectKey(t, New("", ""), "VARIABLE")
	expectKey(t, New("app", ""), "APP")
	expectKey(t, New("default", ""), "DEFAULT")
}

func TestDefaultProfileWithoutAnIdentityIsIgnored(t *testing.T) {
	m := newMachine(t)
	for _, setting := range []string{"region=eu-west-1", "aws_account_id=1", "credential_source=Ec2InstanceMetadata", "s3=\n  a=b"} {
		m.write(t, ".aws/config", "[default]\n"+setting)
		expectKey(t, New("", ""), "INSTANCE")
		expectKey(t, New("default", ""), "INSTANCE")
	}

	t.Setenv("AWS_ACCESS_KEY_ID", "VARIABLE")
	t.Setenv("AWS_SECRET_ACCESS_KEY", "s")
	expectKey(t, New("default", ""), "VARIABLE")
	t.Setenv("AWS_PROFILE", "default")
	expectError(t, &source{profile: "default"}, "the AWS profile default")
}

func TestKeysDoNotDependOnUnrelatedSettings(t *testing.T) {
	m := newMachine(t)
	t.Setenv("AWS_CA_BUNDLE", filepath.Join(m.home, "missing"))
	m.write(t, ".aws/config", "[default]\nretry_mode=legacy\nca_bundle=missing\n[profile process]\nretry_mode=legacy\n"+
		`credential_process=echo '{"Version":1,"AccessKeyId":"PROCESS","SecretAccessKey":"s"}'`)
	m.write(t, ".aws/credentials", "\ufeff[default]\naws_access_key_id=\"FILE\"\naws_secret_access_key=s\naws_session_token=t\n")
	if keys, err := new(source).fetch(); keys.AccessKeyID != "FILE" || keys.SecretAccessKey != "s" || keys.SessionToken != "t" {
		t.Errorf("got %+v and the error %v", keys, err)
	}
	expectKey(t, New("process", ""), "PROCESS")

	m.write(t, ".aws/credentials", "[malformed")
	t.Setenv("AWS_RETRY_MODE", "invalid")
	t.Setenv("AWS_ACCESS_KEY_ID", "VARIABLE")
	t.Setenv("AWS_SECRET_ACCESS_KEY", "s")
	expectKey(t, New("", ""), "VARIABLE")
}

func TestMachinesRoleWorksWithTheLegacyRetryMode(t *testing.T) {
	m := newMachine(t)
	t.Setenv("AWS_RETRY_MODE", "legacy")
	expectKey(t, New("", ""), "INSTANCE")
	m.write(t, ".aws/config", "[default]\nretry_mode=legacy")
	expectKey(t, New("", ""), "INSTANCE")
}

func TestProfilesOfAWSsTools(t *testing.T) {
	m := newMachine(t)
	script := "#!/bin/sh\n" + `echo "{\"Version\":1,\"AccessKeyId\":\"PROCESS$#\",\"SecretAccessKey\":\"s\"}"`
	plain, spaced := m.write(t, "keys", script), m.write(t, "my tools/keys", script)
	m.write(t, ".aws/config", fmt.Sprintf(`
[profile static]
aws_access_key_id = STATIC
aws_secret_access_key = s
[profile plain]
credential_process = %[1]s
[profile quoted]
credential_process = "%[2]s"
[profile arguments]
credential_process = "%[2]s" a#b "c d"
[profile role]
role_arn = backups
source_profile = static
[profile role-of-process]
role_arn = backups
source_profile = plain
[profile role-of-arguments]
role_arn = backups
source_profile = arguments
[profile role-of-role]
role_arn = archive
source_profile = role-of-arguments
[profile  spaces]
credential_process = %[1]s
[spaces]
credential_process = false
[profile role-of-instance]
role_arn = backups
credential_source = Ec2InstanceMetadata
`, plain, spaced))

	for profile, want := range map[string]string{
		"plain": "PROCESS0", "quoted": "PROCESS0", "arguments": "PROCESS2",
		"role": "backups:STATIC", "role-of-process": "backups:PROCESS0", "role-of-instance": "backups:INSTANCE",
		"role-of-arguments": "backups:PROCESS2", "role-of-role": "archive:backups:PROCESS2", "spaces": "PROCESS0",
	} {
		expectKey(t, New(profile, ""), want)
	}
}

func TestUnusableProfileIsNeitherReplacedNorQuoted(t *testing.T) {
	m := newMachine(t)
	const others = "\n[profile static]\naws_access_key_id=A\naws_secret_access_key=s\n[profile garbage]\ncredential_process=echo hunter2\n"
	for settings, want := range map[string]string{
		"aws_access_key_id=A":                    "1, partial credentials",
		"role_arn=r":                             "role_arn with source_profile",
		"role_arn=r\nsource_profile=misspelled":  "misspelled",
		"role_arn=denied\nsource_profile=static": "AccessDenied",
		"role_arn=r\nsource_profile=garbage":     "did not print keys",
		"role_arn=r\nsource_profile=default":     "the AWS profile default",
		"web_identity_token_file=f":              "requires role_arn",
		"login_session=arn":                      "the AWS profile default",
		"aws_secret_access_key hunter2":          "check its permissions and syntax",

		"credential_process=echo hunter2":                    "did not print keys",
		`credential_process=echo '{"Expiration":"hunter2"}'`: "did not print keys",
		"credential_process=echo hunter2 && exit 3":          "exit status 3",
	} {
		m.write(t, ".aws/config", "[default]\n"+settings+others)
		expectError(t, new(source), want)
	}

	m.write(t, ".aws/config", "\ufeff[default]\nrole_arn=r\nsource_profile=static"+others)
	expectError(t, new(source), "config begins with a byte order mark")

	m.write(t, ".aws/config", "[profile empty]\nregion=eu-west-1\n")
	for _, profile := range []string{"empty", "misspelled"} {
		expectError(t, &source{profile: profile}, "the AWS profile "+profile)
		t.Setenv("AWS_PROFILE", profile)
		expectError(t, new(source), "the AWS profile "+profile)
	}
}

func TestErrorOutputOfAProcessIsDiscarded(t *testing.T) {
	m := newMachine(t)
	m.write(t, ".aws/config", "[default]\ncredential_process=echo hunter2 >&2\n[profile role]\nrole_arn=r\nsource_profile=default")
	reader, writer, err := os.Pipe()
	if err != nil {
		t.Fatal(err)
	}
	defer reader.Close()
	defer func(original *os.File) { os.Stderr = original }(os.Stderr)
	os.Stderr = writer

	expectError(t, new(source), "did not print keys")
	expectError(t, &source{profile: "role"}, "did not print keys")
	writer.Close()
	if output, _ := io.ReadAll(reader); len(output) > 0 {
		t.Errorf("this process printed %q", output)
	}
}

func TestProfileThatDisappearsIsNotReplaced(t *testing.T) {
	m := newMachine(t)
	m.write(t, ".aws/credentials", "[default]\naws_access_key_id=A\naws_secret_access_key=s\n")
	s := new(source)
	expectKey(t, &Cache{fetch: s.fetch}, "A")

	m.write(t, ".aws/credentials", "")
	expectError(t, s, "the AWS profile default")
}

func TestCredentialsFileHasNoPrefixedProfiles(t *testing.T) {
	const secret = "\naws_secret_access_key=s\n"
	newMachine(t).write(t, ".aws/credentials", "[default]\naws_access_key_id=A"+secret+"[profile default]\naws_access_key_id=B"+secret)
	expectKey(t, New("", ""), "A")
}

func TestMetadataServiceCanBeDisabled(t *testing.T) {
	m := newMachine(t)
	t.Setenv("AWS_EC2_METADATA_DISABLED", "true")
	expectError(t, new(source), "AWS_EC2_METADATA_DISABLED")
	if n := m.requests.Load(); n > 0 {
		t.Errorf("the metadata service received %d requests", n)
	}
}

func TestOversizedResponseIsRejected(t *testing.T) {
	m := newMachine(t)
	t.Setenv("AWS_CONTAINER_CREDENTIALS_FULL_URI", m.url+"/oversized")
	expectError(t, new(source), "IAM role")
}
