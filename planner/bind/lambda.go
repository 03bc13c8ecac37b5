package bind

import (
	"maps"

	"github.com/winnowdb/winnow/exec/expr"
	"github.com/winnowdb/winnow/planner/ast"
)

// lambdas binds the arguments of the call e, except for the lambdas, which come last. It returns the lambdas unbound, because they can be bound only
// after the function has determined the types of their parameters.
func (p *exprContext) lambdas(e *ast.Call) ([]expr.Expr, []expr.LambdaSource, error) {
	n := len(e.Args)
	for n > 0 {
		if _, ok := e.Args[n-1].(*ast.Lambda); !ok {
			break
		}
		n--
	}
	if n == len(e.Args) {
		args, err := p.arguments(e)
		return args, nil, err
	}
	args, err := p.argumentList(e.Args[:n])
	if err != nil {
		return nil, nil, err
	}
	var out []expr.LambdaSource
	for _, arg := range e.Args[n:] {
		out = append(out, p.lambda(arg.(*ast.Lambda)))
	}
	return args, out, nil
}

// lambda returns an expr.LambdaSource that binds e later. The lambda's parameters shadow columns with the same name.
func (p *exprContext) lambda(e *ast.Lambda) expr.LambdaSource {
	src := expr.LambdaSource{At: e.Span()}
	for _, id := range e.Params {
		src.Params = append(src.Params, id.Name)
	}
	src.Body = func(params []*expr.Column) (expr.Expr, error) {
		if err := p.b.growLambda(e); err != nil {
			return nil, err
		}
		p.b.inLambdas++
		defer func() { p.b.inLambdas-- }()
		inner := *p
		inner.params = maps.Clone(p.params)
		if inner.params == nil {
			inner.params = map[string]expr.Expr{}
		}
		for i, c := range params {
			c.ID = p.b.id()
			inner.params[c.Name] = params[i]
		}
		return inner.expr(e.Body)
	}
	return src
}
