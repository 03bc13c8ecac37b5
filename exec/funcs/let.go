package funcs

import "github.com/apache/arrow/go/v15/arrow"

// Let is the name of the function let(x, v -> body), with which a plan uses a value several times.
const Let = "$let"

var lets = []Scalar{{
	Name:   Let,
	Params: func(args []Arg, _, _ int) ([]arrow.DataType, error) { return typesOf(args[:min(1, len(args))]), nil },
	Bind: func(args []Arg) (Bound, error) {
		if err := wantArgs(Let, args, 2, 2); err != nil {
			return Bound{}, err
		}
		if args[1].Lambda == nil {
			return Bound{}, badArg(Let, 1, "a lambda", args[1].Type)
		}
		return Bound{Type: args[1].Type, Kernel: args[1].Lambda.Body}, nil
	},
}}
