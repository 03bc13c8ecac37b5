package datatype

import (
	"cmp"

	"github.com/apache/arrow/go/v15/arrow"
)

// The types of this file are strings with a meaning. They exist only while a statement is bound: package
// planner/meaning converts them where they are used, and then erases them. They have the Name of the plain type, so Equal
// ignores the meaning, and a function that returns the type of its argument passes it on.

// Mixed is a string that holds numbers, times or booleans apart from a few words, such as TBD.
type Mixed struct {
	arrow.StringType
	Value  arrow.DataType // BigInt, Double, MixedDecimal, Bool, Date or Timestamp
	Text   arrow.DataType // a varchar or char; nil: String
	Column string         // where the strings come from, for messages
	// Notation is the decimal separator of numbers, or the patterns of times; "": values are written as in SQL.
	Notation string
	// Blanks is set if words such as n/a stand for NULL, as they would in a column of the type Value.
	Blanks bool
	// Canonical is set if equal values are equal strings, in the notation of SQL. Notation then applies only to the
	// plain strings that they are compared with.
	Canonical bool
	// Open is set if the type of the values is not known; see Untyped.
	Open bool
}

// Untyped returns the type of strings that may hold values of any type. They act as plain strings, except that numbers
// are ordered by value, and that they are converted where a string would be refused or misread.
func Untyped(column string) *Mixed {
	return &Mixed{Value: Double, Column: column, Canonical: true, Open: true}
}

// IsUntyped reports whether t is a result of Untyped.
func IsUntyped(t arrow.DataType) bool {
	m, ok := t.(*Mixed)
	return ok && m.Open
}

// WrittenIn returns the notation that the strings have.
func (m *Mixed) WrittenIn() string {
	if m.Canonical {
		return ""
	}
	return m.Notation
}

// MixedDecimal is the type of mixed numbers that have too many digits for a double.
var MixedDecimal = Decimal(MaxPrecision, 6)

// Ordered is a string that holds times or numbers, and is plain text in all but its order and its casts to times.
type Ordered struct {
	arrow.StringType
	Column string // where the strings come from, for messages
	Order  string // a value of the table property winnow.order.*
	// OfLog is set for the time of a log record, which may be written like "May  1 10:00:08". It is an error to seek a
	// date among such times.
	OfLog bool
	// HasDefaults is set if some strings stand for a missing value: the default of coalesce, or the placeholders of a
	// column with AnyOrder. Those strings keep their order as text.
	HasDefaults bool
}

// Extracted is the result of a JSON arrow. It is plain text, except that it is read as JSON where it meets a boolean.
type Extracted struct {
	arrow.StringType
	Text arrow.DataType // String or JSON
	// Quoted is set if all values are JSON. Strings then lose their quotes where they meet a number or a time.
	Quoted bool
}

// The values of Ordered.Order that say nothing about the notation.
const (
	TimeOrder = "time"
	TextOrder = "text" // the order stays, but is checked against that of the values
	AnyOrder  = "any"  // the sample had only placeholders, so times, numbers or words may follow
)

// IsPlainOrder reports whether order is one of those.
func IsPlainOrder(order string) bool {
	return order == TimeOrder || order == TextOrder || order == AnyOrder
}

func (m *Mixed) String() string     { return Name(cmp.Or(m.Text, String)) }
func (e *Extracted) String() string { return Name(e.Text) }
func (*Ordered) String() string     { return "string" }

func isMeaning(t arrow.DataType) bool {
	_, mixed := t.(*Mixed)
	_, ordered := t.(*Ordered)
	_, extracted := t.(*Extracted)
	return mixed || ordered || extracted
}

// HasMeaning reports whether t is or contains a Mixed, Ordered or Extracted.
func HasMeaning(t arrow.DataType) bool { return Contains(t, isMeaning) }

// WithoutMeaning returns t with plain strings in their place.
func WithoutMeaning(t arrow.DataType) arrow.DataType {
	if !HasMeaning(t) {
		return t
	}
	return MapLeaves(t, func(leaf arrow.DataType) arrow.DataType {
		if m, ok := leaf.(*Mixed); ok && m.Text != nil {
			return m.Text
		}
		if e, ok := leaf.(*Extracted); ok {
			return e.Text
		}
		if isMeaning(leaf) {
			return String
		}
		return leaf
	})
}

// WithMeanings returns common, the common type of a and b, with the meanings that its strings have from them.
func WithMeanings(common, a, b arrow.DataType) arrow.DataType {
	if !HasMeaning(a) {
		a, b = b, a
	}
	if !HasMeaning(a) || b.ID() == arrow.NULL {
		return common
	}
	switch t := common.(type) {
	case *arrow.MapType:
		a, b := a.(*arrow.MapType), b.(*arrow.MapType)
		return Map(WithMeanings(t.KeyType(), a.KeyType(), b.KeyType()), WithMeanings(t.ItemType(), a.ItemType(), b.ItemType()))
	case *arrow.ListType:
		return Array(WithMeanings(t.Elem(), a.(*arrow.ListType).Elem(), b.(*arrow.ListType).Elem()))
	case *arrow.StructType:
		fields := t.Fields()
		for i, f := range fields {
			fields[i].Type = WithMeanings(f.Type, a.(*arrow.StructType).Field(i).Type, b.(*arrow.StructType).Field(i).Type)
		}
		return arrow.StructOf(fields...)
	}
	if !IsText(common) {
		return common
	}
	if _, isExtracted := b.(*Extracted); isExtracted {
		a, b = b, a
	}
	if e, isExtracted := a.(*Extracted); isExtracted {
		return e.joined(common, b)
	}
	if o, isOrdered := a.(*Ordered); isOrdered {
		return o.joined(b)
	}
	if o, isOrdered := b.(*Ordered); isOrdered {
		return o.joined(a)
	}
	return a.(*Mixed).joined(b)
}

// joined returns common, the type of a column with the values of e and values of the type t, with its meaning.
func (e *Extracted) joined(common, t arrow.DataType) arrow.DataType {
	other, isExtracted := t.(*Extracted)
	if !isExtracted && isMeaning(t) {
		return WithMeanings(WithoutMeaning(common), t, e.Text)
	}
	return &Extracted{Text: WithoutMeaning(common), Quoted: e.Quoted && isExtracted && other.Quoted}
}

// joined returns the type of a string column with the values of o and values of the type t.
func (o *Ordered) joined(t arrow.DataType) arrow.DataType {
	if m, isMixed := t.(*Mixed); isMixed && !o.OfLog {
		return m.joined(String)
	}
	other, isOrdered := t.(*Ordered)
	if !isOrdered {
		other = &Ordered{Order: o.Order, HasDefaults: true}
	}
	both := *o
	both.OfLog, both.HasDefaults = o.OfLog || other.OfLog, o.HasDefaults || other.HasDefaults
	if saysMore := other.Order != TextOrder && IsPlainOrder(o.Order); saysMore {
		both.Order = other.Order
	}
	return &both
}

// joined returns the type of a string column with the values of m and values of the type t.
func (m *Mixed) joined(t arrow.DataType) arrow.DataType {
	other, isMixed := t.(*Mixed)
	switch {
	case m.Open && isMixed && !other.Open:
		return other.joined(String)
	case m.Open:
		return m
	case IsUntyped(t):
		return m.joined(String)
	}
	isPlain := !isMixed && IsText(t) // its n/a is an ordinary word
	if isPlain {
		other = &Mixed{Value: m.Value, Notation: m.Notation}
	} else if !isMixed {
		other = &Mixed{Value: t}
	}
	both := Mixed{Value: commonValue(m.Value, other.Value), Column: m.Column,
		Blanks: (m.Blanks || other.Blanks) && !isPlain, Canonical: m.Canonical || other.Canonical}
	if both.Value == nil {
		return String
	}
	if Equal(m, t) {
		both.Text = m.Text
	}
	if m.Notation == other.Notation {
		both.Notation = m.Notation
	}
	return &both
}

// commonValue returns the Value for values of both types, or nil.
func commonValue(a, b arrow.DataType) arrow.DataType {
	both := func(is func(arrow.DataType) bool) bool { return is(a) && is(b) }
	switch {
	case Equal(a, b), both(IsInteger):
		return a
	case both(IsNumeric) && (a == MixedDecimal || b == MixedDecimal):
		return MixedDecimal
	case both(IsNumeric):
		return Double
	case both(IsMoment):
		return Timestamp
	}
	return nil
}

// IsMoment reports whether t is date or a timestamp, with or without a zone.
func IsMoment(t arrow.DataType) bool {
	_, isLocal := t.(*TimestampLTZType)
	return t.ID() == arrow.DATE32 || IsTimestamp(t) || IsTimestampTZ(t) || isLocal
}
