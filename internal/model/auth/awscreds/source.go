package awscreds

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/config"
	"github.com/aws/aws-sdk-go-v2/credentials/processcreds"
	"github.com/aws/aws-sdk-go-v2/credentials/stscreds"
	"github.com/aws/aws-sdk-go-v2/service/sts"
	"github.com/aws/smithy-go/logging"
	"github.com/aws/smithy-go/middleware"
	smithyhttp "github.com/aws/smithy-go/transport/http"
	"gopkg.in/ini.v1"
)

// Limits on each request for keys.
const (
	requestTimeout   = 5 * time.Second
	maxResponseBytes = 2 << 20
)

// source selects where the keys come from, and obtains them from there.
type source struct {
	profile, region string
	// pinned is set once a profile has had keys, so that a file that is being rewritten cannot select the machine's role.
	pinned bool
}

// fetch reads the environment and the files again, and obtains new keys.
func (s *source) fetch() (aws.Credentials, error) {
	env, _ := config.NewEnvConfig() // LoadDefaultConfig reports invalid variables, which do not matter to keys in the environment
	if s.profile == "" && env.Credentials.HasKeys() {
		return env.Credentials, nil
	}

	profile := cmp.Or(s.profile, env.SharedConfigProfile, "default")
	files := []string{
		cmp.Or(env.SharedConfigFile, config.DefaultSharedConfigFilename()),
		cmp.Or(env.SharedCredentialsFile, config.DefaultSharedCredentialsFilename()),
	}
	profiles, err := readProfiles(files)
	if err != nil {
		return aws.Credentials{}, notFound(profile, err)
	}
	settings := profiles[profile]

	// The name default does not select a profile by itself, because Kafka UI's examples have it even for a role.
	identity := regexp.MustCompile(`^(aws_(access|secret|session|security)_|sso_|login_|web_identity_|credential_process|role_arn)`)
	hasIdentity := slices.ContainsFunc(slices.Collect(maps.Keys(settings)), identity.MatchString)
	selected := s.pinned || hasIdentity || profile != "default" || env.SharedConfigProfile != ""
	if !selected {
		profile = ""
		if env.Credentials.HasKeys() {
			return env.Credentials, nil
		}
		if settings["credential_source"] != "" || settings["retry_mode"] == "legacy" { // AWS's CLI accepts these, but the SDK fails
			files = []string{os.DevNull, os.DevNull}
		}
	}

	keys, err := s.retrieve(profile, files, profiles)
	if err != nil {
		return keys, notFound(profile, err)
	}
	s.pinned = selected
	return keys, nil
}

// retrieve obtains the keys of a profile, or those of the machine's role if profile is empty. files has the config file and the
// credentials file.
func (s *source) retrieve(profile string, files []string, profiles map[string]map[string]string) (aws.Credentials, error) {
	ctx, cancel := context.WithTimeout(context.Background(), processcreds.DefaultTimeout)
	defer cancel()

	// Keys and processes bypass the SDK, which fails on a byte order mark and on settings that only its own requests would use.
	if settings := profiles[profile]; settings["role_arn"] == "" && settings["sso_role_name"] == "" {
		keys := aws.Credentials{
			AccessKeyID:     settings["aws_access_key_id"],
			SecretAccessKey: settings["aws_secret_access_key"],
			SessionToken:    settings["aws_session_token"],
		}
		if keys.HasKeys() {
			return keys, nil
		}
		if settings["credential_process"] != "" {
			return processProvider(profile, profiles).Retrieve(ctx)
		}
	}
	for _, path := range files { // the SDK would silently skip the first profile
		if text, _ := os.ReadFile(path); profile != "" && bytes.HasPrefix(text, []byte("\ufeff")) {
			return aws.Credentials{}, fmt.Errorf("%s begins with a byte order mark; save it without one", path)
		}
	}
	if os.Getenv("AWS_RETRY_MODE") == "legacy" { // the SDK fails on this mode of AWS's CLI, and no option overrides the variable
		_ = os.Unsetenv("AWS_RETRY_MODE")
	}

	cfg, err := config.LoadDefaultConfig(ctx,
		config.WithSharedConfigProfile(profile),
		config.WithSharedConfigFiles(files[:1]),
		config.WithSharedCredentialsFiles(files[1:]),
		config.WithDefaultRegion(cmp.Or(s.region, "aws-global")),
		config.WithLogger(logging.Nop{}),
		config.WithAssumeRoleCredentialOptions(func(role *stscreds.AssumeRoleOptions) {
			if client, ok := role.Client.(*sts.Client); ok && aws.IsCredentialsProvider(client.Options().Credentials, new(processcreds.Provider)) {
				role.Client = sts.New(client.Options(), func(o *sts.Options) { o.Credentials = processProvider(profile, profiles) })
			}
		}),
		config.WithAPIOptions([]func(*middleware.Stack) error{func(stack *middleware.Stack) error {
			return stack.Deserialize.Add(middleware.DeserializeMiddlewareFunc("limitRequest", limitRequest), middleware.After)
		}}))
	if err != nil {
		return aws.Credentials{}, err
	}

	origin := cfg.Credentials.(aws.CredentialProviderSource).ProviderSources()[0]
	if profile != "" && (origin == aws.CredentialSourceHTTP || origin == aws.CredentialSourceIMDS) {
		return aws.Credentials{}, errors.New("it has neither keys nor a source of them, such as role_arn with source_profile")
	}

	keys, err := cfg.Credentials.Retrieve(ctx)
	if err == nil && !keys.HasKeys() {
		err = errors.New("the response has no access key")
	}
	return keys, err
}

// processProvider runs the credential_process of a profile, or that of its last source_profile. The SDK's provider would break a
// command that begins and ends with a quote, and give it this process's input and error output.
func processProvider(profile string, profiles map[string]map[string]string) aws.CredentialsProvider {
	for range profiles { // no chain is longer
		profile = cmp.Or(profiles[profile]["source_profile"], profile)
	}
	return processcreds.NewProviderCommand(processcreds.NewCommandBuilderFunc(func(ctx context.Context) (*exec.Cmd, error) {
		cmd := exec.CommandContext(ctx, "sh", "-c", profiles[profile]["credential_process"]) //nolint:gosec // the operator's own command
		cmd.WaitDelay = time.Second                                                          // its children may keep the output open
		return cmd, nil
	}))
}

// notFound describes the failure of a profile, or of the machine's role if profile is empty.
func notFound(profile string, cause error) error {
	place := "the AWS profile " + profile
	if profile == "" {
		place = "the environment, the credentials file or an IAM role"
	}

	// The SDK quotes output that it cannot parse, which may have a secret.
	if exit, ok := errors.AsType[*exec.ExitError](cause); ok {
		cause = fmt.Errorf("credential_process ended with %w; run it to see why", exit)
	} else if errors.As(cause, new(*processcreds.ProviderError)) {
		cause = errors.New("credential_process did not print keys in AWS's format; run it to see why")
	}

	// The cause is not wrapped, because it would look like an error of the store or the broker.
	return fmt.Errorf("%w in %s (%.1000s)", ErrNotFound, place, strings.Join(strings.Fields(cause.Error()), " "))
}

// readProfiles returns the settings of each profile. Unlike the SDK, it fails if a file is unreadable or malformed. Its errors do not
// quote a line, which may be a secret.
func readProfiles(files []string) (map[string]map[string]string, error) {
	profiles := map[string]map[string]string{}
	options := ini.LoadOptions{Loose: true, InsensitiveKeys: true, PreserveSurroundedQuote: true, SpaceBeforeInlineComment: true}
	for i, path := range files {
		if _, err := os.Stat(filepath.Dir(path)); err != nil {
			continue // a service often has no access to its home directory
		}

		file, err := ini.LoadSources(options, path)
		if err != nil {
			return nil, fmt.Errorf("failed to read %s: check its permissions and syntax", path)
		}
		for _, section := range file.Sections() {
			name, prefixed := strings.CutPrefix(section.Name(), "profile ")
			name = strings.TrimSpace(name)
			if inConfig := i == 0; prefixed != inConfig && section.Name() != "default" {
				continue // the config file requires the prefix, except for the default, and the credentials file forbids it
			}

			settings := map[string]string{}
			maps.Copy(settings, profiles[name])
			for key, value := range section.KeysHash() {
				if key != "credential_process" { // whose quotes are for the shell
					value = strings.Trim(value, `"'`)
				}
				settings[key] = value
			}
			profiles[name] = settings
		}
	}
	return profiles, nil
}

// limitRequest limits the duration of one of the SDK's requests, and the size of its response.
func limitRequest(ctx context.Context, in middleware.DeserializeInput, next middleware.DeserializeHandler) (
	middleware.DeserializeOutput, middleware.Metadata, error) {
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()

	out, metadata, err := next.HandleDeserialize(ctx, in)
	if err != nil {
		return out, metadata, err
	}

	resp := out.RawResponse.(*smithyhttp.Response)
	defer resp.Body.Close()
	body, err := io.ReadAll(io.LimitReader(resp.Body, maxResponseBytes)) // the SDK cannot parse a truncated one
	resp.Body = io.NopCloser(bytes.NewReader(body))
	return out, metadata, err
}
