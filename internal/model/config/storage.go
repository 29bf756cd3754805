package config

import (
	"net/url"
	"path"
	"regexp"
	"slices"
	"strings"
)

const (
	storageURLKey    = "storage.url"
	storageEnableKey = "remote.log.storage.system.enable"
	storageClassKey  = "remote.log.storage.manager.class.name"

	aivenPackage = "io.aiven.kafka.tieredstorage."
)

// StorageURLForms lists the valid forms of a store's URL, for messages.
const StorageURLForms = "s3://bucket/prefix, abfss://container@account.dfs.core.windows.net/prefix or file:///absolute/path"

// azureAuthority admits only Azure's own domains, so that a URL alone cannot direct a token to another host.
const azureAuthority = `^[a-z0-9][a-z0-9-]{1,61}[a-z0-9]@[a-z0-9]{3,24}\.dfs\.core\.(windows\.net|usgovcloudapi\.net|chinacloudapi\.cn)$`

// IsAzureURL reports whether a store's URL, which need not be valid, selects Azure Blob Storage.
func IsAzureURL(value string) bool { return strings.HasPrefix(value, "abfss://") }

// StorageLocation is a parsed storage.url. Either Bucket or Directory is set.
type StorageLocation struct {
	Azure     bool
	Bucket    string // on Azure, container@host
	Prefix    string // without leading or trailing slashes; may be empty
	Directory string // absolute
}

// StorageLocation returns the location of the object store; ok is false if none is configured.
func (s *Static) StorageLocation() (location StorageLocation, ok bool) {
	return parseStorageURL(s.String(storageURLKey))
}

// parseStorageURL parses one of the StorageURLForms. The location is meaningless if the result is false.
func parseStorageURL(value string) (StorageLocation, bool) {
	if dir, ok := strings.CutPrefix(value, "file://"); ok {
		return StorageLocation{Directory: path.Clean(dir)}, path.IsAbs(dir)
	}

	scheme, rest, _ := strings.Cut(value, "://")
	bucket, prefix, _ := strings.Cut(rest, "/")
	prefix = strings.Trim(prefix, "/")

	azure := IsAzureURL(value) && regexp.MustCompile(azureAuthority).MatchString(bucket)
	s3 := scheme == "s3" && len(bucket) >= 3 && len(bucket) <= 63 && !strings.ContainsAny(bucket, ":@ ")
	hasQueryOrFragment := strings.ContainsAny(rest, "?#")
	cleanPrefix := prefix == "" || path.Clean("/"+prefix) == "/"+prefix
	ok := (azure || s3) && !hasQueryOrFragment && cleanPrefix
	return StorageLocation{Azure: azure, Bucket: bucket, Prefix: prefix}, ok
}

// checkStorage validates the storage.* keys, after deriving them from a plug-in's settings if there are any. The errors
// omit URLs, into which users may have put credentials.
func (s *Static) checkStorage() error {
	if s.String(storageClassKey) != "" && (s.Bool(storageEnableKey) || s.String(storageURLKey) != "") {
		if err := s.translateStoragePlugin(); err != nil {
			return err
		}
	}

	if strings.ContainsAny(s.String("storage.azure.endpoint"), "@?;") { // the key is not a password, so its value is shown
		return invalid("Invalid value for configuration storage.azure.endpoint: credentials belong in storage.azure.account.key or ",
			"storage.azure.sas.token.")
	}
	if strings.ContainsAny(s.String("storage.s3.endpoint"), "@?") {
		return invalid("Invalid value for configuration storage.s3.endpoint: expected http://host[:port] or https://host[:port]. ",
			"Credentials belong in storage.s3.access.key.id and storage.s3.secret.access.key.")
	}

	if s.String(storageURLKey) == "" {
		return nil
	}

	if _, ok := s.StorageLocation(); !ok {
		return invalid("Invalid value for configuration storage.url: expected ", StorageURLForms, ". ",
			"The address of an S3-compatible server belongs in storage.s3.endpoint, and a SAS token in storage.azure.sas.token.")
	}
	if endpoint := s.String("storage.s3.endpoint"); endpoint != "" {
		u, err := url.Parse(endpoint)
		if err != nil || !isHTTP(u) || !strings.EqualFold(strings.TrimSuffix(endpoint, "/"), u.Scheme+"://"+u.Host) {
			return invalid("Invalid value for configuration storage.s3.endpoint: expected http://host[:port] or https://host[:port].")
		}
	}

	if (s.String("storage.s3.access.key.id") == "") != (s.String("storage.s3.secret.access.key") == "") {
		return invalid("storage.s3.access.key.id and storage.s3.secret.access.key must be set together.")
	}

	if s.IsSet(storageEnableKey) && !s.Bool(storageEnableKey) {
		return invalid("storage.url enables tiered storage, but ", storageEnableKey, " is false. Remove one of the two settings.")
	}

	s.set[storageEnableKey] = "true" // clients read this key to find out whether the broker supports tiering
	return nil
}

// isHTTP reports whether u is an http or https URL with a host.
func isHTTP(u *url.URL) bool { return (u.Scheme == "http" || u.Scheme == "https") && u.Host != "" }

// translateStoragePlugin derives the storage.* keys from the settings of Aiven's RemoteStorageManager. Keys that are set
// explicitly take precedence. The settings that it uses are no longer reported as unknown.
func (s *Static) translateStoragePlugin() error {
	if class := s.String(storageClassKey); class != aivenPackage+"RemoteStorageManager" {
		return invalidValue(storageClassKey, class, "Java plug-ins cannot be loaded. Tiered storage is built in: remove this setting and "+
			"set storage.url to "+StorageURLForms+".")
	}

	prefix := s.String("remote.log.storage.manager.impl.prefix")
	// take returns a setting of the plug-in, and removes it from the unknown keys.
	take := func(name string) string {
		s.unknown = slices.DeleteFunc(s.unknown, func(unknown string) bool { return unknown == prefix+name })
		return s.unknownValues[prefix+name]
	}

	// Ignoring this setting would store data with less protection than the operator asked for.
	if strings.EqualFold(take("encryption.enabled"), "true") {
		return invalid(prefix, "encryption.enabled is true, but client-side encryption is not supported. Remove the setting and use ",
			"server-side encryption (storage.s3.kms.key).")
	}

	derived := [][2]string{
		{"storage.s3.region", take("storage.s3.region")},
		{"storage.s3.endpoint", take("storage.s3.endpoint.url")},
		{"storage.s3.path.style", take("storage.s3.path.style.access.enabled")},
		{"storage.s3.access.key.id", take("storage.aws.access.key.id")},
		{"storage.s3.secret.access.key", take("storage.aws.secret.access.key")},
	}

	bucket := take("storage.s3.bucket.name")
	root := take("storage.root")
	keyPrefix := take("key.prefix")
	switch backend := take("storage.backend.class"); {
	case s.String(storageURLKey) != "":
		// The explicit URL takes precedence, so the backend does not matter.
	case backend == aivenPackage+"storage.s3.S3Storage" && bucket != "":
		derived = append(derived, [2]string{storageURLKey, "s3://" + path.Join(bucket, keyPrefix)})
	case backend == aivenPackage+"storage.filesystem.FileSystemStorage" && root != "":
		derived = append(derived, [2]string{storageURLKey, "file://" + path.Join(root, keyPrefix)})
	default:
		return invalidValue(prefix+"storage.backend.class", backend, "Only S3Storage with "+prefix+"storage.s3.bucket.name and "+
			"FileSystemStorage with "+prefix+"storage.root are supported. For another store, set storage.url and "+
			"the storage.s3.* or storage.azure.* keys.")
	}

	for _, setting := range derived {
		name, value := setting[0], setting[1]
		if value == "" || s.String(name) != "" {
			continue
		}

		d, _ := Broker(name)
		value, err := d.Parse(value)
		if err != nil {
			return err
		}
		s.set[name] = value
	}
	return nil
}
