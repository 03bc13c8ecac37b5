package bind

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/apache/arrow/go/v15/arrow/decimal128"

	"github.com/winnowdb/winnow/exec/expr"
	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/planner/ast"
	"github.com/winnowdb/winnow/proto/diag"
)

// MayDependOnValues reports whether other values of a statement's parameters could avoid err.
func MayDependOnValues(err error) bool {
	kinds := []diag.Kind{diag.Type, diag.Syntax, diag.BadValue, diag.Unsupported}
	return err != nil && slices.Contains(kinds, diag.KindOf(err))
}

// paramsAt returns the indexes of the parameters in the part of st that err is about.
func paramsAt(err error, st ast.Statement) (indexes []int) {
	var d *diag.Error
	if !MayDependOnValues(err) || !errors.As(err, &d) {
		return nil
	}
	ast.Walk(st, func(n ast.Node) bool {
		if p, ok := n.(*ast.Param); ok && d.Span.Start <= p.Start && p.End <= d.Span.End {
			indexes = append(indexes, p.Index)
		}
		return true
	})
	slices.Sort(indexes)
	return slices.Compact(indexes)
}

// NameParams adds the positions and types of the parameters that err is about to its message.
func NameParams(err error, st ast.Statement, values []expr.Expr) error {
	const maxNamed = 10
	d, ok := err.(*diag.Error)
	if !ok {
		return err
	}
	var facts []string
	for _, i := range paramsAt(err, st) {
		if i < len(values) {
			facts = append(facts, fmt.Sprintf("parameter %d is %s", i+1, datatype.Name(values[i].Type())))
		}
	}
	if len(facts) == 0 || len(facts) > maxNamed {
		return err
	}
	named := *d
	named.Msg += " (" + strings.Join(facts, ", ") + ")"
	return &named
}

// WithSamples calls try, which binds st, until that succeeds. It is for a statement whose parameters have no values
// yet. They are bound as NULL, which some expressions refuse, such as date_trunc(?, ts). There it tries a value of each
// usual type, because JDBC can bind only the types that a statement has declared. If none helps, the last call of try
// has only NULLs.
func WithSamples(st ast.Statement, try func(values []expr.Expr) error) error {
	moment, err := expr.NewLiteral(decimal128.Num{}, datatype.Timestamp, diag.Span{})
	if err != nil {
		return err
	}
	unknown := make([]expr.Expr, ast.CountParams(st))
	s := &sampler{
		st: st, try: try, values: unknown, err: try(unknown),
		samples: []expr.Expr{expr.Int(1), expr.Double(0.5), moment, expr.String("day")},
	}
	for progress := true; s.err != nil && progress; {
		progress = s.advance()
	}
	if s.err != nil && s.attempts > 0 {
		return try(unknown)
	}
	return s.err
}

// maxAttempts limits how often a sampler binds a statement.
const maxAttempts = 64

type sampler struct {
	st       ast.Statement
	try      func(values []expr.Expr) error
	samples  []expr.Expr
	attempts int
	values   []expr.Expr // with which the statement got furthest
	err      error       // with those values
}

// advance gives a sample to one of the parameters at s.err, or else to all of them, and reports whether that helps.
func (s *sampler) advance() bool {
	suspects := slices.DeleteFunc(paramsAt(s.err, s.st), func(i int) bool { return s.values[i] != nil })
	groups := slices.Collect(slices.Chunk(suspects, 1))
	if len(suspects) > 1 {
		groups = append(groups, suspects)
	}
	for _, group := range groups {
		for _, sample := range s.samples {
			if s.attempts == maxAttempts {
				return false
			}
			s.attempts++
			values := slices.Clone(s.values)
			for _, i := range group {
				values[i] = sample
			}
			if err := s.try(values); !slices.Contains(paramsAt(err, s.st), group[0]) {
				s.values, s.err = values, err
				return true
			}
		}
	}
	return false
}
