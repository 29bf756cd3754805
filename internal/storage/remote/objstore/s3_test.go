package objstore

import (
	"errors"
	"fmt"
	"io"
	"net/http"
	"strconv"
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

// respondWith answers all requests of a store without a network.
type respondWith func(*http.Request) string

func (respond respondWith) RoundTrip(r *http.Request) (*http.Response, error) {
	body := respond(r)
	if err := r.Context().Err(); err != nil {
		return nil, err
	}
	return &http.Response{StatusCode: http.StatusOK, Header: http.Header{}, Body: io.NopCloser(strings.NewReader(body)), Request: r}, nil
}

func offlineS3(t *testing.T, o S3Options, respond respondWith) *S3 {
	o.AccessKeyID, o.SecretAccessKey = "id", "secret"
	o.Endpoint = "http://" + o.Endpoint
	s, err := NewS3(o)
	must(t, err)
	s.transport.RegisterProtocol("http", respond)
	return s
}

func emptyPage(next string) string {
	return fmt.Sprintf("<ListBucketResult><IsTruncated>%t</IsTruncated><NextContinuationToken>%s</NextContinuationToken></ListBucketResult>",
		next != "", next)
}

func TestS3TimeoutAppliesToEachEmptyPage(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		delay time.Duration
		step  int
		want  error
	}{
		"prompt pages":  {delay: 900 * time.Millisecond, step: 1},
		"slow page":     {delay: 1100 * time.Millisecond, step: 1, want: ErrTimeout},
		"repeated page": {delay: 900 * time.Millisecond, step: 0, want: ErrTimeout},
	} {
		synctest.Test(t, func(t *testing.T) {
			options := S3Options{Bucket: "logs", Endpoint: "store.invalid", Region: "us-east-1", Timeout: time.Second}
			s := offlineS3(t, options, func(r *http.Request) string {
				time.Sleep(c.delay)
				page, _ := strconv.Atoi(r.URL.Query().Get("continuation-token"))
				if page == 10 {
					return emptyPage("")
				}
				return emptyPage(strconv.Itoa(page + c.step))
			})
			if err := s.List(t.Context(), "", nil); !errors.Is(err, c.want) {
				t.Errorf("%s: got %v, want %v", name, err, c.want)
			}
		})
	}
}

func TestS3UsesDualStackOnlyIfConfigured(t *testing.T) {
	t.Parallel()
	for _, c := range []struct{ bucket, endpoint, region, want string }{
		{"logs", "s3.amazonaws.com", "eu-west-1", "logs.s3.eu-west-1.amazonaws.com"},
		{"logs", "s3.dualstack.eu-west-1.amazonaws.com", "", "logs.s3.dualstack.eu-west-1.amazonaws.com"},
		{"logs", "s3.dualstack.eu-west-1.amazonaws.com", "us-east-1", "logs.s3.dualstack.eu-west-1.amazonaws.com"},
		{"logs", "s3.dualstack.xx-new-1.amazonaws.com", "xx-new-1", "logs.s3.dualstack.xx-new-1.amazonaws.com"},
		{"logs", "s3-fips.dualstack.us-east-2.amazonaws.com", "us-east-2", "logs.s3-fips.dualstack.us-east-2.amazonaws.com"},
		{"my.logs", "s3.dualstack.eu-west-1.amazonaws.com", "eu-west-1", "my.logs.s3.dualstack.eu-west-1.amazonaws.com"},
	} {
		var host string
		s := offlineS3(t, S3Options{Bucket: c.bucket, Endpoint: c.endpoint, Region: c.region}, func(r *http.Request) string {
			host = r.URL.Host
			return emptyPage("")
		})
		must(t, s.List(t.Context(), "", nil))
		if host != c.want {
			t.Errorf("%+v: the request went to %s", c, host)
		}
	}
}
