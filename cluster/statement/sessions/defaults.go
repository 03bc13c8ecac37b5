package sessions

import (
	"cmp"
	"slices"
	"strings"

	"github.com/winnowdb/winnow/proto/diag"
	"github.com/winnowdb/winnow/proto/settings"
)

// The defaults of the process are a layer below the settings of a session. They are not in its State, so scheduled
// queries, browsers and tokens follow a changed default, such as a new encryption key.

// recorded lists the exceptions: the settings that say what the text of a statement means, and where it runs.
var recorded = settings.ListOf(
	settings.Dialect, settings.Compatibility, settings.Engine, settings.DecimalLiterals, settings.QuotedIdentifiers,
	settings.DateFormatter, settings.NullsLast, settings.GroupByPosition, settings.OrderByPosition,
	settings.ExistingPartitions, settings.Quoting,
)

// effective returns the settings over the defaults. The caller holds s.mu, and does not change the result.
func (s *Session) effective() map[string]string { return settings.Over(s.cfg.Defaults, s.settings) }

// CheckDefault returns an error unless a setting can be a default of the process. Unlike Check, it tolerates nothing,
// since nobody may be there to read a warning.
func CheckDefault(key, value string) *diag.Error {
	if reason := IdleDefault(key); reason != "" {
		return diag.Errorf(diag.Config, "%s", reason)
	}
	if settings.Find(key) != nil {
		return checkSetting(key, value)
	}
	return diag.Errorf(diag.Config, "no setting %q", key).
		WithHint("%s", cmp.Or(diag.DidYouMean(key, settings.All.Keys()), "winnow help settings lists them"))
}

// IdleDefault returns why a key that is not misspelt has no effect as a default, or "". Hive's jobs have such keys.
func IdleDefault(key string) string {
	if settings.RunID.Names(key) { // all sessions would be one run, and skip each other's INSERTs
		return key + " has no effect as a default: set it in the session"
	}
	if settings.Find(key) != nil || settings.Own(key) || mayBeMisspelt(key) {
		return ""
	}
	return cmp.Or(settings.Unheeded(key), key+" is no setting, and has no effect as a default")
}

// mayBeMisspelt reports whether an unknown key resembles a setting. Objects must not go unencrypted for a wrong guess.
func mayBeMisspelt(key string) bool {
	if rest, ofBucket := strings.CutPrefix(key, "fs.s3a.bucket."); ofBucket {
		_, option, _ := strings.Cut(rest, ".")
		key = "fs.s3a." + option
	}
	aboutEncryption := strings.HasPrefix(key, "fs.s3") && (strings.Contains(key, "crypt") || strings.Contains(key, ".sse"))
	isAsLong := func(near string) bool { return max(len(near)-len(key), len(key)-len(near)) <= 2 }
	return aboutEncryption || slices.ContainsFunc(diag.Nearest(key, settings.All.Keys()), isAsLong)
}

// CheckDefaults is CheckDefault for all values, and also checks that they fit together.
func CheckDefaults(values map[string]string) *diag.Error {
	needsKMS, hasKMS := false, false
	for key, value := range values {
		if err := CheckDefault(key, value); err != nil {
			return err
		}
		d := settings.Find(key)
		needsKMS = needsKMS || settings.NeedsKMS(d) && value != ""
		hasKMS = hasKMS || d == settings.Encryption.Declaration && settings.IsKMS(value)
	}
	if needsKMS && !hasKMS {
		return diag.Errorf(diag.Config, "an encryption key or context is set, but no algorithm that uses it").
			WithHint("add %s=SSE-KMS", settings.Encryption.Key)
	}
	return nil
}
