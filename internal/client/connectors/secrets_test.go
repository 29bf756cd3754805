package connectors

import (
	"maps"
	"strings"
	"testing"
)

func TestSecretsAreHidden(t *testing.T) {
	secrets := map[string]string{
		"connection.password": "S3CRET", "azblob.account.key": "S3CRET", "snowflake.private.key.passphrase": "S3CRET", "apiKey": "S3CRET",
		"db.pwd": "S3CRET", "a.password": "${S3CRET", "b.password": "${file:/a:b}S3CRET",
		"a": "jdbc:postgresql://db/app?user=u&password=S3CRET", "b": "jdbc:mysql://u:S3CRET@db/app", "c": `{"private_key": "S3CRET"}`,
		"d": "Authorization: Bearer S3CRET", "e": "jdbc:oracle:thin:u/S3CRET@db", "f": "Endpoint=sb://x;SharedAccessKey=S3CRET",
		"g": "https://x/c?sv=1&sig=S3CRET", "h": "-----BEGIN RSA PRIVATE KEY-----\nS3CRET", "i": "mongodb://u:S3CRET@a:1,b:2/db",
	}
	for key, value := range FindSecrets(secrets, nil).Hide(secrets) {
		if strings.Contains(value, "S3CRET") {
			t.Errorf("%s is shown as %s", key, value)
		}
	}
	public := map[string]string{
		"key.converter": "org.apache.kafka.connect.storage.StringConverter", "topics": "orders,tokens", "tasks.max": "1",
		"connection.url": "jdbc:postgresql://db:5432/app", "connection.password": "${file:/run/db.properties:password}",
	}
	if got := FindSecrets(public, nil).Hide(public); !maps.Equal(got, public) {
		t.Errorf("Hide = %v, want %v", got, public)
	}
	trace := Redact("SQLException: jdbc:x://db?password=OTHER\nlogin S3CRET failed\n\tat a.B(B.java:1)", secrets)
	for _, secret := range []string{"S3CRET", "OTHER"} {
		if strings.Contains(trace, secret) {
			t.Errorf("the trace reveals %s: %s", secret, trace)
		}
	}
	if !strings.Contains(trace, "at a.B(B.java:1)") {
		t.Errorf("the trace has lost its stack frame: %s", trace)
	}
}
