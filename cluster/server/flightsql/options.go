package flightsql

import (
	"context"
	"strconv"
	"strings"

	"github.com/winnowdb/winnow/planner/ast"
	"github.com/winnowdb/winnow/proto/flightpb"
	"github.com/winnowdb/winnow/proto/settings"
)

// The session options are the names below, plus the name of every setting that SET accepts.
const (
	optionCatalog = "catalog"
	optionSchema  = "schema"
	optionZone    = "timezone"
)

// options returns the options of the session.
func (ss *session) options() *flightpb.GetSessionOptionsResult {
	text := func(s string) *flightpb.SessionOptionValue {
		return &flightpb.SessionOptionValue{OptionValue: &flightpb.SessionOptionValue_StringValue{StringValue: s}}
	}
	out := map[string]*flightpb.SessionOptionValue{
		optionCatalog: text(ss.catalog(nil)), optionSchema: text(ss.conn.Session.Database()), optionZone: text(ss.conn.Session.Zone().String()),
	}
	for key, value := range ss.conn.Session.State().Settings {
		out[key] = text(value)
	}
	return &flightpb.GetSessionOptionsResult{SessionOptions: out}
}

// setOptions sets options. The result lists the options that could not be set.
func (ss *session) setOptions(ctx context.Context, req *flightpb.SetSessionOptionsRequest) *flightpb.SetSessionOptionsResult {
	out := &flightpb.SetSessionOptionsResult{Errors: map[string]*flightpb.SetSessionOptionsResult_Error{}}
	for name, value := range req.SessionOptions {
		if wrong := ss.setOption(ctx, name, value); wrong != flightpb.SetSessionOptionsResult_UNSPECIFIED {
			out.Errors[name] = &flightpb.SetSessionOptionsResult_Error{Value: wrong}
		}
	}
	return out
}

// setOption sets one option, or resets it if the value is missing. The result UNSPECIFIED means success.
func (ss *session) setOption(ctx context.Context, name string, value *flightpb.SessionOptionValue) flightpb.SetSessionOptionsResult_ErrorValue {
	text, given := "", true
	switch v := value.GetOptionValue().(type) {
	case *flightpb.SessionOptionValue_StringValue:
		text = v.StringValue
	case *flightpb.SessionOptionValue_BoolValue:
		text = strconv.FormatBool(v.BoolValue)
	case *flightpb.SessionOptionValue_Int64Value:
		text = strconv.FormatInt(v.Int64Value, 10)
	case *flightpb.SessionOptionValue_DoubleValue:
		text = strconv.FormatFloat(v.DoubleValue, 'g', -1, 64)
	case *flightpb.SessionOptionValue_StringListValue_:
		text = strings.Join(v.StringListValue.GetValues(), ",")
	default:
		given = false
	}
	var st ast.Statement
	switch key := strings.ToLower(name); key {
	case optionCatalog:
		// There is one catalog. Tools for databases that have no schemas name a schema here.
		if ss.catalog(new(strings.ToLower(text))) != "" {
			return flightpb.SetSessionOptionsResult_UNSPECIFIED
		}
		st = &ast.Use{Database: ast.Ident{Name: strings.ToLower(text)}}
	case optionSchema, "database", "db_schema":
		if !given || text == "" {
			text = "default"
		}
		st = &ast.Use{Database: ast.Ident{Name: strings.ToLower(text)}}
	case optionZone, "time_zone":
		if !given {
			text = "local"
		}
		st = &ast.SetTimeZone{Zone: text}
	default:
		if !strings.Contains(key, ".") || settings.Own(key) && settings.Find(key) == nil {
			return flightpb.SetSessionOptionsResult_INVALID_NAME
		}
		st = &ast.Set{Key: name, Value: &text}
		if !given {
			st = &ast.Reset{Key: name}
		}
	}
	if err := ss.conn.Do(ctx, st); err != nil {
		return flightpb.SetSessionOptionsResult_INVALID_VALUE
	}
	return flightpb.SetSessionOptionsResult_UNSPECIFIED
}
