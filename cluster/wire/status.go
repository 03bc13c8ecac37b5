package wire

import (
	"google.golang.org/grpc/status"

	"github.com/winnowdb/winnow/proto/diag"
	"github.com/winnowdb/winnow/proto/winnowpb"
)

// Status returns err as a gRPC status whose code corresponds to its error code, or nil if err is nil. The diag.Error is a detail of the status, from
// which FromStatus restores it.
func Status(err error) error {
	if err == nil {
		return nil
	}
	st := status.New(diag.KindOf(err).GRPC(), err.Error())
	if detailed, derr := st.WithDetails(Fault(err)); derr == nil {
		st = detailed
	}
	return st.Err()
}

// FromStatus returns the diag.Error that Status put into err; nil if there is none.
func FromStatus(err error) error {
	for _, d := range status.Convert(err).Details() {
		if f, ok := d.(*winnowpb.Fault); ok {
			return Error(f)
		}
	}
	return nil
}
