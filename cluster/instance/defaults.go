package instance

import (
	"cmp"
	"maps"
	"strings"

	"github.com/winnowdb/winnow/proto/settings"
)

// Normalized returns c with the keys of Settings in lower case. A setting that has a field of its own moves there,
// unless that field is set.
func Normalized(c Config) Config {
	fields := map[string]*string{
		settings.Dialect.Key: &c.Dialect, settings.Compatibility.Key: &c.Compatibility,
		settings.Engine.Key: &c.Engine, settings.TimeZone.Key: &c.TimeZone,
	}
	rest := map[string]string{}
	for key, value := range c.Settings {
		key = strings.ToLower(key)
		isLocalZone := settings.TimeZone.Names(key) && strings.EqualFold(value, settings.Local)
		if field := fields[key]; field == nil {
			rest[key] = value
		} else if !isLocalZone {
			*field = cmp.Or(*field, value)
		}
	}
	c.Settings = rest
	return c
}

// sessionDefaults returns the settings with which the sessions of a normalized configuration start.
func (c Config) sessionDefaults() map[string]string {
	all := map[string]string{
		settings.Dialect.Key: c.Dialect, settings.Engine.Key: c.Engine,
		settings.Compatibility.Key: strings.TrimSpace(c.Compatibility),
	}
	maps.DeleteFunc(all, func(_, value string) bool { return value == "" })
	maps.Copy(all, c.Settings)
	return all
}
