package settings

import (
	"maps"
	"strings"
)

// Over returns the settings that apply if values override defaults. The keys of both are in lower case. The result may
// be one of the arguments, and must not be changed.
func Over(defaults, values map[string]string) map[string]string {
	if len(values) == 0 && len(defaults) > 0 {
		return defaults
	}
	var all map[string]string
	for key, value := range defaults {
		if isOverridden(key, values) {
			continue
		}
		if all == nil {
			all = maps.Clone(values)
		}
		all[key] = value
	}
	if all == nil {
		return values
	}
	return all
}

func isOverridden(key string, values map[string]string) bool {
	if _, given := values[key]; given {
		return true
	}
	d, bucket := findWithBucket(key)
	if d == nil {
		return false
	}
	_, given := textFor(d, bucket, values)
	if given || !NeedsKMS(d) {
		return given
	}
	algorithm, given := textFor(Encryption.Declaration, bucket, values)
	return given && !IsKMS(algorithm)
}

// textFor is like Declaration.Text, but prefers the value for a bucket, which may be "".
func textFor(d *Declaration, bucket string, values map[string]string) (string, bool) {
	for _, key := range d.Keys() {
		if text, given := values[bucketKey(bucket, key)]; given {
			return text, true
		}
	}
	return d.Text(values)
}

// NeedsKMS reports whether a setting is an error unless IsKMS is true of the algorithm.
func NeedsKMS(d *Declaration) bool {
	return d == EncryptionKey.Declaration || d == EncryptionContext.Declaration
}

// IsKMS reports whether a value of Encryption uses a key of KMS.
func IsKMS(text string) bool {
	algorithm, _ := Encryption.parse(text)
	return algorithm == EncryptKMS || algorithm == EncryptKMSTwice
}

// OfS3 returns the settings of S3 among values, whose keys are in lower case.
func OfS3(values map[string]string) map[string]string {
	values = maps.Clone(values)
	maps.DeleteFunc(values, func(key, _ string) bool { return !strings.HasPrefix(key, s3Prefix) })
	return values
}
