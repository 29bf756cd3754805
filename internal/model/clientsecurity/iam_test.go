package clientsecurity

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/brolga-io/brolga/internal/model/auth"
)

const mskBroker = "b-1.shop.abc123.c2.kafka.eu-west-1.amazonaws.com:9098"

func writeFile(t *testing.T, text string) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), "file")
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	return path
}

// isolateAWS replaces the AWS settings of this machine with a container role. Its keys are ROLE1, which has expired, and then ROLE2.
func isolateAWS(t *testing.T) {
	for _, variable := range os.Environ() {
		if name, _, _ := strings.Cut(variable, "="); strings.HasPrefix(name, "AWS_") {
			t.Setenv(name, "")
		}
	}
	t.Setenv("HOME", os.DevNull)
	t.Setenv("AWS_EC2_METADATA_DISABLED", "true")
	var issued atomic.Int64
	role := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		n := issued.Add(1)
		expires := time.Now().Add(time.Duration(n-1)*time.Hour - time.Minute)
		fmt.Fprintf(w, `{"AccessKeyId":"ROLE%d","SecretAccessKey":"s","Token":"t","Expiration":%q}`, n, expires.Format(time.RFC3339))
	}))
	t.Cleanup(role.Close)
	t.Setenv("AWS_CONTAINER_CREDENTIALS_FULL_URI", role.URL)
	t.Setenv("AWS_ENDPOINT_URL_STS", role.URL) // it cannot answer for STS
}

// The signatures are those of SigV4QueryAuth in botocore 1.45, for 2000-01-01 (the start of a synctest bubble) and a validity of 900 s.
func TestIAMSignatureEqualsThatOfAWS(t *testing.T) {
	isolateAWS(t)
	t.Setenv("AWS_ACCESS_KEY_ID", "AKIDEXAMPLE")
	t.Setenv("AWS_SECRET_ACCESS_KEY", "secret/key+1")
	t.Setenv("AWS_REGION", "ap-south-1")
	for _, c := range []struct{ address, token, want string }{
		{mskBroker, "session/token+ =", "5a47c6ededbc29ceed38817a93b15c03fe580e6a55986b517f3cd525efc86e81"},
		{"boot-abc.c1.kafka-serverless.us-east-2.amazonaws.com:9098", "", "a3d8aa858c5bb5612bb69a07b6e69ba79c68b313d3b58b303bf75ddc10997e9f"},
		{"kafka.internal:9098", "", "0770d495bdf295815bfab067a10b53cffd4b3680841738c6a12b40eda0633772"},
	} {
		t.Setenv("AWS_SESSION_TOKEN", c.token)
		for _, props := range []map[string]string{
			saslProps(auth.MSKIAM, auth.IAMModule, "", clientHandlerKey+"="+iamHandler),
			saslProps(auth.OAuthBearer, auth.OAuthModule, "", loginHandlerKey+"="+iamBearerHandler, clientHandlerKey+"="+iamBearerHandler),
		} {
			synctest.Test(t, func(t *testing.T) {
				var sent map[string]string
				err := json.Unmarshal([]byte(firstMessage(t, mustLogin(t, props), c.address)), &sent)
				if err != nil {
					t.Fatal(err)
				}
				if got := sent["x-amz-signature"]; got != c.want {
					t.Errorf("%s: sent the signature %q, want %q", c.address, got, c.want)
				}
				if got := sent["x-amz-security-token"]; got != c.token {
					t.Errorf("%s: sent the security token %q, want %q", c.address, got, c.token)
				}
			})
		}
	}
}

func TestIAMCredentialsAreRenewed(t *testing.T) {
	isolateAWS(t)
	l := mustLogin(t, saslProps(auth.MSKIAM, auth.IAMModule, "awsDebugCreds=true awsProfileName=default"))
	for _, key := range []string{"ROLE1/", "ROLE2/", "ROLE2/"} {
		if got := firstMessage(t, l, mskBroker); !strings.Contains(got, key) {
			t.Errorf("sent %s, want the key %s", got, key)
		}
	}
	if _, _, err := l.Authenticate(t.Context(), "kafka.internal:9098"); !strings.Contains(fmt.Sprint(err), "set AWS_REGION") {
		t.Errorf("without a region: %v", err)
	}
}

func TestIAMNeverFallsBackToAnotherIdentity(t *testing.T) {
	isolateAWS(t)
	t.Setenv("AWS_SHARED_CREDENTIALS_FILE", writeFile(t, "[app]\naws_access_key_id=APP\naws_secret_access_key=s\n"+
		"[reader]\naws_access_key_id=ADMIN\naws_secret_access_key=s\n"))
	t.Setenv("AWS_CONFIG_FILE", writeFile(t, "[default]\nrole_arn=r\n[profile reader]\nROLE_ARN=r\nsource_profile=reader\n[profile empty]\n"))
	t.Setenv("AWS_SECRET_ACCESS_KEY", "s")
	for _, c := range []struct{ options, profile, key, want string }{
		{"awsProfileName=app", "reader", "ENV", "APP/"},
		{"", "app", "", "APP/"},
		{"", "app", "ENV", "ENV/"},
		{"awsProfileName=typo", "", "ENV", "no credentials were found in the AWS profile typo"},
		{"", "empty", "", "no credentials were found in the AWS profile empty"},
		{"awsProfileName=reader", "", "", "no credentials were found in the AWS profile reader"},
		{"", "", "", "no credentials were found in the AWS profile default"},
	} {
		t.Setenv("AWS_PROFILE", c.profile)
		t.Setenv("AWS_ACCESS_KEY_ID", c.key)
		var sent []byte
		s, err := Translate(saslProps(auth.MSKIAM, auth.IAMModule, c.options), OperatorHost())
		if err == nil {
			_, sent, err = s.Login.Authenticate(t.Context(), mskBroker)
		}
		if got := fmt.Sprint(string(sent), err); !strings.Contains(got, c.want) {
			t.Errorf("%+v: got %s", c, got)
		}
	}
}
