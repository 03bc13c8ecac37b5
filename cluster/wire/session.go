package wire

import (
	"maps"
	"time"

	"github.com/winnowdb/winnow/exec/funcs"
	"github.com/winnowdb/winnow/proto/diag"
	"github.com/winnowdb/winnow/proto/settings"
	"github.com/winnowdb/winnow/proto/timezone"
	"github.com/winnowdb/winnow/proto/winnowpb"
)

// Session converts a session from its wire form. An unknown time zone is a CONFIG error.
func Session(s *winnowpb.Session) (*funcs.Session, error) {
	zone, err := timezone.Load(s.TimeZone)
	if err != nil {
		return nil, diag.Errorf(diag.Config, "time zone %q: %w", s.TimeZone, err)
	}
	return &funcs.Session{
		Now: time.Unix(0, s.NowUnixNanos).In(zone), Zone: zone, User: s.User, Database: s.Database, Settings: s.Settings,
	}, nil
}

// SessionProto returns s in the wire form that a plan carries.
func SessionProto(s *funcs.Session) *winnowpb.Session {
	values := maps.Clone(s.Settings)
	delete(values, settings.PruneNullTimes.Key) // only the planner reads it, and workers of version 0.1.0 would refuse it
	delete(values, settings.Compatibility.Key)  // the plan has what follows from it
	return &winnowpb.Session{
		NowUnixNanos: s.Now.UnixNano(), TimeZone: s.Zone.String(), User: s.User, Database: s.Database, Settings: values,
	}
}
