package funcs

import (
	"sync/atomic"

	"github.com/apache/arrow/go/v15/arrow"

	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/exec/values/vec"
)

// JSONQuery computes a string from the value at a path in a JSON document. The SQL dialects differ only on malformed documents, duplicate keys, and
// arrays where objects are expected. For all other documents, a JSONReader can therefore look up the leading keys of the path regardless of the dialect.
type JSONQuery struct {
	t arrow.DataType
	// keys are the names with which the path begins. The result is NULL if an object lacks one of them.
	keys []string
	// inText appends the result for any text to dst, or returns false for NULL.
	inText func(s *jsonScratch, dst, doc []byte) ([]byte, bool)
	// inMember is inText for a valid text in which keys lead to v.
	inMember func(s *jsonScratch, dst, doc []byte, v span) ([]byte, bool)
}

// Keys returns the keys that lead to the only member of a valid document that q depends on.
func (q *JSONQuery) Keys() []string { return q.keys }

// jsonScratch holds the buffers that queries reuse for all rows.
type jsonScratch struct {
	finder jsonFinder
	writer jsonWriter
	path   pathRun
	steps  stepFinder
}

func newJSONScratch(c *Ctx) jsonScratch {
	return jsonScratch{finder: jsonFinder{c: c}, writer: jsonWriter{c: c}, path: pathRun{c: c}, steps: stepFinder{c: c}}
}

// pathParser parses a JSON path for a SQL function, and returns the JSONQuery that evaluates it.
type pathParser func(path string) (*JSONQuery, error)

// atJSONPath adds a kernel to f, a SQL function of a JSON document and a path. The kernel evaluates the query that parse returns for the path. An
// invalid path is an error only for the rows that use it.
func atJSONPath(parse pathParser, f Scalar) Scalar {
	bind := f.Bind
	f.Bind = func(args []Arg) (Bound, error) {
		b, err := bind(args)
		b.Kernel = pathOfEachRow(parse, b.Type)
		if path, ok := constText(args, 1); ok {
			if q, err := parse(path); err == nil {
				b.JSON, b.Kernel = q, q.kernel()
			}
		}
		return b, err
	}
	return f
}

// pathOfEachRow returns the kernel for paths that are not constant.
func pathOfEachRow(parse pathParser, t arrow.DataType) Kernel {
	return func(c *Ctx, args []Vec, n int) (arrow.Array, error) {
		docs, paths := bytesOf(args[0]), bytesOf(args[1])
		s := newJSONScratch(c)
		var last string
		var q *JSONQuery
		return tryTextRows(c, t, args, n, func(dst []byte, i int) (_ []byte, ok bool, err error) {
			if path := paths.at(i); q == nil || string(path) != last {
				last = string(path)
				if q, err = parse(last); err != nil {
					return dst, false, err
				}
			}
			dst, ok = q.inText(&s, dst, docs.at(i))
			return dst, ok, nil
		})
	}
}

// JSONReader evaluates several JSON queries in one pass over each document. It is safe for concurrent use.
type JSONReader struct {
	queries []*JSONQuery
	idle    atomic.Pointer[memberFinder]
}

// NewJSONReader returns a reader for at least one query.
func NewJSONReader(queries ...*JSONQuery) *JSONReader { return &JSONReader{queries: queries} }

// Read returns a column for each query, with its results for the n rows of texts. The caller releases them.
func (r *JSONReader) Read(c *Ctx, texts Vec, n int) ([]arrow.Array, error) {
	f := r.idle.Swap(nil)
	if f == nil {
		f = newMemberFinder(r.queries)
	}
	outs := make([]*textOut, len(r.queries))
	for k, q := range r.queries {
		outs[k] = newText(c, q.t, n) // without a guess: members are much shorter than their texts
	}
	s := newJSONScratch(c)
	f.begin(bytesOf(texts), n)
	for i := range n {
		c.everyFewRows(i)
		doc, regular := f.next()
		null := f.texts.nulls.at(i)
		for k, q := range r.queries {
			o, ok := outs[k], false
			data := o.data
			switch v, found := f.value(k, regular); {
			case null || found == memberMissing:
			case found == memberFound:
				data, ok = q.inMember(&s, data, doc, v)
			default:
				data, ok = q.inText(&s, data, doc)
			}
			if !ok {
				o.addNull()
				continue
			}
			o.data = data
			o.end()
		}
	}
	f.texts = byteView{}
	r.idle.Store(f)
	cols := make([]arrow.Array, len(outs))
	var failed error
	for k, o := range outs {
		var err error
		if cols[k], err = o.finish(); err != nil {
			failed = err
		}
	}
	if failed != nil {
		vec.ReleaseAll(cols)
		return nil, failed
	}
	return cols, nil
}

// JSONMember is the name of an internal function used only in plans. Its arguments are a JSON text and constant keys. It is equivalent to nested calls
// of json_tuple, one for each key in order.
const JSONMember = "json member"

var jsonMembers = []Scalar{{Name: JSONMember, Bind: func(args []Arg) (Bound, error) {
	casts, err := takes(JSONMember, args, []param{anyText, anyText.repeated()})
	if err != nil {
		return Bound{}, err
	}
	keys := make([]string, len(args)-1)
	for k := range keys {
		var ok bool
		if keys[k], ok = constText(args, 1+k); !ok {
			return Bound{}, badArg(JSONMember, 1+k, "a constant key", args[1+k].Type)
		}
	}
	q := membersQuery(keys)
	return Bound{Casts: casts, Type: q.t, JSON: q, Kernel: q.kernel()}, nil
}, Traits: Traits{Keeps: aJSONValue}}}

// membersQuery returns the JSONQuery that implements the function JSONMember for the given keys.
func membersQuery(keys []string) *JSONQuery {
	write := func(s *jsonScratch, dst, doc []byte, v span) ([]byte, bool) { return s.writer.scalarText(dst, doc, v) }
	return &JSONQuery{t: datatype.String, keys: keys, inMember: write, inText: func(s *jsonScratch, dst, doc []byte) (_ []byte, ok bool) {
		start := len(dst)
		for _, key := range keys {
			if s.finder.doc = doc; !s.finder.member(&jsonScanner{b: doc}, key) {
				return dst[:start], false
			}
			from := len(dst)
			if dst, ok = write(s, dst, doc, s.finder.vals[0]); !ok {
				return dst[:start], false
			}
			doc = dst[from:]
		}
		return append(dst[:start], doc...), true
	}}
}

// kernel returns the kernel that computes q for its first argument.
func (q *JSONQuery) kernel() Kernel {
	reader := NewJSONReader(q)
	return func(c *Ctx, args []Vec, n int) (arrow.Array, error) {
		cols, err := reader.Read(c, args[0], n)
		if err != nil {
			return nil, err
		}
		return cols[0], nil
	}
}
