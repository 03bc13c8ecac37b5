// Package settings declares the settings of a session. Each setting is declared once, with its type, default and description. A value is checked against
// its declaration when it is set, and is parsed into its type when it is read. A key has an effect if it is declared. Package property declares the
// properties of tables and scheduled queries in the same way.
//
// Read Setting first.
package settings

import (
	"context"
	"maps"
	"slices"
	"strings"

	"github.com/winnowdb/winnow/proto/diag"
)

// Declaration describes a setting or a property, whatever its type.
type Declaration struct {
	Key     string // in lower case; a * stands for a name, as of a column
	Older   string // a second key with the same meaning, or ""; Key takes precedence
	Default string // "": it has none
	Doc     string // its effect, for the manual
	Type    string // the SQL type of its values: boolean, bigint or varchar
	Wanted  string // the values that are allowed, such as "true or false"; "": any text
	Example string // an allowed value that is not the default
	Wrong   string // a value that is refused; "" if there is none

	allows func(text string) bool
}

// Setting is a declaration whose values are read as type T. Values are stored as their original text, in a map indexed by key.
//
// Operations that few callers need are functions rather than methods. The compiler generates each method of a generic type again in every package that
// uses the type, and most packages read settings.
type Setting[T any] struct {
	*Declaration
	parse func(text string) (T, bool)
}

// Declared is a Setting of any type.
type Declared interface{ declaration() *Declaration }

func (d *Declaration) declaration() *Declaration { return d }

// Keys returns the keys of the setting: d.Key, followed by d.Older if that is set.
func (d *Declaration) Keys() []string {
	if d.Older == "" {
		return []string{d.Key}
	}
	return []string{d.Key, d.Older}
}

// beginDifferently is a quick test that rules out most declarations: both keys begin with a small letter, but not the same.
func beginDifferently(a, b string) bool {
	isSmall := func(key string) bool { return key != "" && 'a' <= key[0] && key[0] <= 'z' }
	return isSmall(a) && isSmall(b) && a[0] != b[0]
}

// Names reports whether key is one of the keys of d, in any letter case.
func (d *Declaration) Names(key string) bool { return d.names(key, strings.ToLower(key)) }

// names is Names for a caller that has the key in lower case too.
func (d *Declaration) names(key, lower string) bool {
	if beginDifferently(key, d.Key) && (d.Older == "" || beginDifferently(key, d.Older)) {
		return false
	}
	if star := strings.IndexByte(d.Key, '*'); star >= 0 {
		return len(lower) >= len(d.Key) && strings.HasPrefix(lower, d.Key[:star]) && strings.HasSuffix(lower, d.Key[star+1:])
	}
	return strings.EqualFold(key, d.Key) || d.Older != "" && strings.EqualFold(key, d.Older)
}

// Text returns the setting's unparsed value in values, and whether there is one. If both of the setting's keys are present, a non-empty value takes
// precedence over an empty one.
func (d *Declaration) Text(values map[string]string) (string, bool) {
	text, ok := find(values, d.Key)
	if text == "" && d.Older != "" {
		if older, given := find(values, d.Older); given {
			return older, true
		}
	}
	return text, ok
}

// find returns the value of key in any letter case. If there are several spellings, the lower-case one wins, or else the last in byte order.
func find(values map[string]string, key string) (text string, ok bool) {
	if text, ok = values[key]; ok {
		return text, true
	}
	spelling := ""
	for k, v := range values {
		if len(k) == len(key) && k > spelling && strings.EqualFold(k, key) {
			spelling, text, ok = k, v, true
		}
	}
	return text, ok
}

// Check returns an error if d does not allow a value. The message refers to d as name. An empty value unsets a setting that has no default.
func (d *Declaration) Check(name, value string) *diag.Error {
	if value == "" && d.Default == "" || d.allows(value) {
		return nil
	}
	return diag.Errorf(diag.Config, "%s must be %s, not %q", name, d.Wanted, value)
}

// CheckProperty is like Check, but for a property. An empty value unsets any property.
func (d *Declaration) CheckProperty(key, value string) *diag.Error {
	if strings.TrimSpace(value) == "" || d.allows(value) {
		return nil
	}
	return diag.Errorf(diag.Config, "property %q is %q, but must be %s", key, value, d.Wanted)
}

// Get returns the value, or the default. The default also replaces an invalid value, which an older release or another program may have stored. Get
// parses the text on each call, so call it once per statement, task or batch, and never once per row.
func (s Setting[T]) Get(values map[string]string) T {
	v, ok := s.Lookup(values)
	if !ok && s.Default != "" {
		v, _ = s.parse(s.Default)
	}
	return v
}

// Lookup returns the setting's value if it is present, valid and not empty. Otherwise it returns the zero value and false.
func (s Setting[T]) Lookup(values map[string]string) (T, bool) {
	if text, _ := s.Text(values); text != "" {
		if v, ok := s.parse(text); ok {
			return v, true
		}
	}
	var zero T
	return zero, false
}

// Read is like Get, but returns an error for an invalid value instead of falling back to the default.
func (s Setting[T]) Read(values map[string]string) (T, error) {
	text, _ := s.Text(values)
	if err := s.CheckProperty(s.Key, text); err != nil {
		var zero T
		return zero, err
	}
	return s.Get(values), nil
}

// WithOlderKey returns a copy of s that also accepts an older key as a synonym.
func WithOlderKey[T any](s Setting[T], older string) Setting[T] {
	d := *s.Declaration
	d.Older, s.Declaration = older, &d
	return s
}

// For returns s with name substituted for the * in its key.
func (s Setting[T]) For(name string) Setting[T] {
	return Setting[T]{named(s.Declaration, name), s.parse}
}

func named(pattern *Declaration, name string) *Declaration {
	d := *pattern
	d.Key = strings.Replace(d.Key, "*", strings.ToLower(name), 1)
	return &d
}

// Checked returns a copy of s that is marked as being validated elsewhere. The table's format or partition projection validates it when the table is
// defined, because the check needs their parser or the rest of the table definition. The second argument describes the allowed values, and the third is
// an example of a rejected value.
func Checked[T any](s Setting[T], wanted, wrong string) Setting[T] {
	d := *s.Declaration
	d.Wanted, d.Wrong, s.Declaration = wanted, wrong, &d
	return s
}

// List is a list of declarations.
type List []*Declaration

// ListOf returns a list of settings of any types.
func ListOf(all ...Declared) List {
	list := make(List, len(all))
	for i, s := range all {
		list[i] = s.declaration()
	}
	return list
}

// Find returns the declaration of a key in any letter case, or nil.
func (l List) Find(key string) *Declaration {
	lower := strings.ToLower(key)
	if i := slices.IndexFunc(l, func(d *Declaration) bool { return d.names(key, lower) }); i >= 0 {
		return l[i]
	}
	return nil
}

// Keys returns all keys of the list.
func (l List) Keys() []string {
	var keys []string
	for _, d := range l {
		keys = append(keys, d.Keys()...)
	}
	return keys
}

// Own reports whether a key is in winnow's own namespace, in which a key that is not declared is an error.
func Own(key string) bool { return strings.HasPrefix(strings.ToLower(key), "winnow.") }

// Find returns the declaration of the session setting key, or nil if the key has no effect.
func Find(key string) *Declaration {
	d, _ := findWithBucket(key)
	return d
}

// findWithBucket is like Find, and also returns the bucket that the key names, or "".
func findWithBucket(key string) (*Declaration, string) {
	if rest, ok := strings.CutPrefix(strings.ToLower(key), bucketPrefix); ok {
		for _, d := range All { // a bucket name may contain dots
			for _, k := range d.Keys() {
				if option, ok := strings.CutPrefix(k, s3Prefix); ok && strings.HasSuffix(rest, "."+option) {
					return d, strings.TrimSuffix(rest, "."+option)
				}
			}
		}
	}
	return All.Find(key), ""
}

// Check returns an error for an unknown setting of winnow, and for an invalid value.
func Check(key, value string) *diag.Error {
	if d := Find(key); d != nil {
		return d.Check(key, value)
	}
	if !Own(key) {
		return nil
	}
	err := diag.Errorf(diag.Config, "no setting %q", key)
	err.Hint = diag.DidYouMean(strings.ToLower(key), All.Keys())
	return err
}

// Spellings returns the keys under which a session stores the value of key. They are key in lower case and, if the setting has two keys, its other key.
func Spellings(key string) []string {
	if d := All.Find(key); d != nil {
		return d.Keys()
	}
	return []string{strings.ToLower(key)}
}

// WithDefaults returns a copy of values with the default added for every setting that is missing.
func WithDefaults(values map[string]string) map[string]string {
	all := map[string]string{}
	maps.Copy(all, values)
	for _, d := range All {
		text, ok := d.Text(values)
		if !ok {
			text = d.Default
		}
		for _, key := range d.Keys() {
			all[key] = text
		}
	}
	return all
}

// The S3 settings have the same names as in Hadoop's s3a connector. As in Hadoop, a setting can be overridden for one bucket, for example with
// fs.s3a.bucket.NAME.requester.pays.enabled.
const (
	s3Prefix     = "fs.s3a."
	bucketPrefix = s3Prefix + "bucket."
)

// OfBucket returns the variant of an S3 setting that applies to one bucket.
func OfBucket[T any](s Setting[T], name string) Setting[T] {
	s = WithOlderKey(s, s.Key)
	s.Key = bucketKey(name, s.Key)
	return s
}

// ReadOfBucket is like Read, but returns the value that an S3 setting has for the named bucket. It also considers the setting's older key, if any. own
// reports whether the value is set specifically for that bucket.
func ReadOfBucket[T any](s Setting[T], name string, values map[string]string) (v T, own bool, err error) {
	for _, key := range s.Keys() {
		if text, _ := find(values, bucketKey(name, key)); text != "" {
			v, err = s.Read(map[string]string{s.Key: text})
			return v, true, err
		}
	}
	v, err = s.Read(values)
	return v, false, err
}

// bucketKey returns the key under which a setting of S3 is set for one bucket.
func bucketKey(bucket, key string) string {
	return bucketPrefix + strings.ToLower(bucket) + "." + strings.TrimPrefix(key, s3Prefix)
}

type contextKey struct{}

// NewContext returns a context that carries a session's settings to storage calls.
func NewContext(ctx context.Context, values map[string]string) context.Context {
	return context.WithValue(ctx, contextKey{}, values)
}

// FromContext returns the settings of ctx's session; nil if it has none.
func FromContext(ctx context.Context) map[string]string {
	values, _ := ctx.Value(contextKey{}).(map[string]string)
	return values
}
