package commands

import (
	"slices"
	"strings"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/cluster/doctor"
	"github.com/winnowdb/winnow/cluster/offload"
	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/planner/bind"
	"github.com/winnowdb/winnow/planner/ddl"
	"github.com/winnowdb/winnow/proto/diag"
)

// NewEnv returns the environment in which DDL is checked. The last argument is a callback that returns an error if the user may not create a table
// definition. If it is nil, all definitions are allowed.
func NewEnv(b *bind.Env, set *connectors.Set, source catalog.Warehouse, warehouse string, allow func(*catalog.Table) *diag.Error) *ddl.Env {
	return &ddl.Env{
		Bind: b, Source: source, Warehouse: warehouse, Now: b.Session.Now, Check: doctor.Check, Allow: allow,
		Handler: func(name string) error {
			internal := []string{SavedHandler, offload.Handler}
			if slices.Contains(internal, strings.ToLower(name)) {
				name = ""
			}
			_, err := set.Handler(name)
			return err
		},
		Absolute: func(location string) (string, error) {
			if _, err := set.Store(location); err != nil {
				return "", err
			}
			if plain := catalog.Canonical(location); connectors.Below(plain, warehouse) && !connectors.Below(location, warehouse) {
				location = plain // only in this spelling it follows a warehouse that is moved
			}
			return connectors.Absolute(location)
		},
		Warn: b.Warn,
	}
}
