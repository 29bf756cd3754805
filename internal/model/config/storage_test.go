package config

import (
	"slices"
	"strings"
	"testing"
)

func TestStorageSettings(t *testing.T) {
	const aiven = "remote.log.storage.system.enable=true " + storageClassKey + "=" + aivenPackage + "RemoteStorageManager "
	const s3 = aiven + "rsm.config.storage.backend.class=" + aivenPackage + "storage.s3.S3Storage rsm.config.storage.s3.bucket.name=logs "
	const azure = "logs@acct.dfs.core.windows.net"
	for _, c := range []struct {
		settings string
		want     StorageLocation
		err      string
	}{
		{settings: "storage.url="},
		{settings: storageClassKey + "=com.example.Unused"},
		{settings: "storage.url=s3://logs", want: StorageLocation{Bucket: "logs"}},
		{settings: "storage.url=s3://logs/a/b/", want: StorageLocation{Bucket: "logs", Prefix: "a/b"}},
		{settings: "storage.url=file:///srv/tiered/", want: StorageLocation{Directory: "/srv/tiered"}},
		{settings: "storage.url=abfss://" + azure + "/a/", want: StorageLocation{Azure: true, Bucket: azure, Prefix: "a"}},
		{settings: "storage.url=abfss://" + azure + "/a?sig=hunter2", err: "storage.azure.sas.token"},
		{settings: "storage.url=abfss://" + azure + ".example.com", err: "abfss://container@"},
		{settings: "storage.url=abfss://key:hunter2" + azure, err: "abfss://container@"},
		{settings: "storage.url=abfss://logs/a", err: "abfss://container@"},
		{settings: "storage.url=abfss://" + azure + " tables.url=abfss://" + azure + "/t", err: "must not overlap"},
		{settings: "storage.azure.endpoint=https://acct.blob.core.windows.net?sig=hunter2", err: "credentials belong"},
		{settings: "storage.url=file://tiered", err: "file:///absolute/path"},
		{settings: "storage.url=s3://key:hunter2@logs", err: "expected s3://bucket"},
		{settings: "storage.url=s3://logs/../other", err: "expected s3://bucket"},
		{settings: "storage.url=https://minio:9000/logs", err: "storage.s3.endpoint"},
		{settings: "storage.url=s3://logs storage.s3.endpoint=minio:9000", err: "expected http://host"},
		{settings: "storage.url=s3://logs storage.s3.endpoint=http://key:hunter2@minio", err: "expected http://host"},
		{settings: "storage.url=s3://logs storage.s3.secret.access.key=hunter2", err: "must be set together"},
		{settings: "storage.url=s3://logs remote.log.storage.system.enable=false", err: "Remove one"},
		{settings: "remote.log.storage.system.enable=true " + storageClassKey + "=com.example.Other", err: "set storage.url"},
		{settings: s3 + "rsm.config.key.prefix=kafka/", want: StorageLocation{Bucket: "logs", Prefix: "kafka"}},
		{settings: s3 + "storage.url=s3://own", want: StorageLocation{Bucket: "own"}},
		{settings: s3 + "rsm.config.encryption.enabled=true", err: "client-side encryption"},
		{settings: aiven + "rsm.config.storage.backend.class=" + aivenPackage + "storage.azure.AzureBlobStorage", err: "Only S3Storage"},
		{settings: aiven + "rsm.config.storage.backend.class=" + aivenPackage + "storage.filesystem.FileSystemStorage " +
			"rsm.config.storage.root=/srv", want: StorageLocation{Directory: "/srv"}},
	} {
		s, err := Load(Standalone(), strings.Fields(c.settings))
		if err != nil || c.err != "" {
			if err == nil || c.err == "" || !strings.Contains(err.Error(), c.err) {
				t.Errorf("%s: got error %v, want %q", c.settings, err, c.err)
			} else if strings.Contains(err.Error(), "hunter2") {
				t.Errorf("%s: the error reveals the secret: %v", c.settings, err)
			}
			continue
		}
		got, ok := s.StorageLocation()
		if ok != (c.want != StorageLocation{}) || (ok && got != c.want) {
			t.Errorf("%s: got location %+v, %t, want %+v", c.settings, got, ok, c.want)
		}
		if enabled := s.Bool(storageEnableKey); enabled != ok {
			t.Errorf("%s: got %s=%t, want %t", c.settings, storageEnableKey, enabled, ok)
		}
	}

	s, err := Load(Standalone(), strings.Fields(s3+"rsm.config.storage.s3.region=eu-west-1 rsm.config.chunk.size=4194304 "+
		"rsm.config.storage.s3.endpoint.url=http://minio:9000 rsm.config.storage.s3.path.style.access.enabled=TRUE "+
		"rsm.config.storage.aws.access.key.id=id rsm.config.storage.aws.secret.access.key=secret"))
	if err != nil {
		t.Fatal(err)
	}
	for key, want := range map[string]string{"region": "eu-west-1", "endpoint": "http://minio:9000", "path.style": "true",
		"access.key.id": "id", "secret.access.key": "secret"} {
		if got := s.String("storage.s3." + key); got != want {
			t.Errorf("storage.s3.%s is %q, want %q", key, got, want)
		}
	}
	if !slices.Equal(s.Unknown(), []string{"rsm.config.chunk.size"}) {
		t.Errorf("unknown keys: %v", s.Unknown())
	}
}

func TestStorageEndpointSchemeIsCaseInsensitive(t *testing.T) {
	if _, err := Load(Standalone(), []string{"storage.url=s3://logs", "storage.s3.endpoint=HTTPS://minio:9000"}); err != nil {
		t.Error(err)
	}
}
