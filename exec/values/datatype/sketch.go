package datatype

import (
	"github.com/apache/arrow/go/v15/arrow"

	"github.com/winnowdb/winnow/proto/diag"
)

// SketchType is the type of a serialized sketch. Results and tables have such values as binary.
type SketchType struct {
	arrow.BinaryType
	Kind string
	Of   arrow.DataType // the type of the values of a qdigest; otherwise nil
}

// The sketch types without a parameter. A P4HyperLogLog is a HyperLogLog in its dense form.
var (
	HyperLogLog   arrow.DataType = &SketchType{Kind: "hyperloglog"}
	P4HyperLogLog arrow.DataType = &SketchType{Kind: "p4hyperloglog"}
	TDigest       arrow.DataType = &SketchType{Kind: "tdigest"}
)

// QDigest returns the type qdigest(of).
func QDigest(of arrow.DataType) (arrow.DataType, error) {
	if of.ID() != arrow.INT64 && !IsFloating(of) {
		return nil, diag.Errorf(diag.Type, "a qdigest holds bigint, real or double, not %s", Name(of))
	}
	return &SketchType{Kind: "qdigest", Of: of}, nil
}

func (t *SketchType) Name() string        { return t.String() }
func (t *SketchType) Fingerprint() string { return t.String() }

func (t *SketchType) String() string {
	if t.Of == nil {
		return t.Kind
	}
	return t.Kind + "(" + TrinoName(t.Of) + ")"
}

// IsSketch reports whether t is a SketchType.
func IsSketch(t arrow.DataType) bool { _, ok := t.(*SketchType); return ok }

// WithoutSketches returns t with binary for each sketch type in it.
func WithoutSketches(t arrow.DataType) arrow.DataType {
	return MapLeaves(t, func(leaf arrow.DataType) arrow.DataType {
		if IsSketch(leaf) {
			return Binary
		}
		return leaf
	})
}

func (p *typeParser) qdigest(depth int) (arrow.DataType, error) {
	if err := p.expect('('); err != nil {
		return nil, err
	}
	of, err := p.parse(depth + 1)
	if err != nil {
		return nil, err
	}
	if err := p.expect(')'); err != nil {
		return nil, err
	}
	return QDigest(of)
}
