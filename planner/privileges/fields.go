package privileges

import (
	"fmt"
	"slices"
	"strings"
	"unicode"

	"github.com/apache/arrow/go/v15/arrow"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/exec/format/serde"
	"github.com/winnowdb/winnow/exec/values/datatype"
)

// escapedKey matches a key of JSON that may be any name.
const escapedKey = `\\u[0-9a-fA-F]{4}[^"]*"\s*:`

// coverFields returns the rule with masks for the texts that would show a field which it masks or hides.
//
// A text from which the declared format parses such a field is NULL. Other texts are payloads only in some files or
// lines, and ordinary values elsewhere. They are NULL in the rows in which they may have the field. That test reads
// only the text, so its outcome reveals nothing of the field's value.
func (rule *tableRule) coverFields(t *catalog.Table, p serde.Payloads) *tableRule {
	signs := rule.signsOfFields(t, p)
	if len(signs) == 0 {
		return rule
	}
	if !p.Shared && slices.ContainsFunc(p.Fields, rule.hides) {
		rule = rule.withMask("null", p.Texts...)
	}
	for field, origins := range p.Origins {
		if rule.hides(field) {
			rule = rule.withMask("null", origins...)
		}
	}
	signsInCopy := signs
	if slices.ContainsFunc(slices.Concat(p.Texts, p.Detected), rule.hides) {
		signsInCopy = []string{"^"}
	}
	for _, c := range t.Columns {
		column := `"` + strings.ReplaceAll(c.Name, `"`, `""`) + `"`
		if slices.Contains(p.Holders, c.Name) {
			rule = rule.withMask(nullIfFound(column, column, signs), c.Name)
		} else if text := copyIn(c, p); text != "" {
			rule = rule.withMask(nullIfFound(column, fmt.Sprintf(text, column), signsInCopy), c.Name)
		}
	}
	return rule
}

// nullIfFound returns a mask that hides a column in the rows in which the expression text has one of the signs.
func nullIfFound(column, text string, signs []string) string {
	var tests []string
	for _, sign := range signs {
		tests = append(tests, fmt.Sprintf("regexp_like(%s, '%s')", text, strings.ReplaceAll(sign, "'", "''")))
	}
	return fmt.Sprintf("case when %s then null else %s end", strings.Join(tests, " or "), column)
}

// copyIn returns the expression for event.original, with %s for the column, or "" if the column cannot have it.
func copyIn(c catalog.Column, p serde.Payloads) string {
	if slices.Contains(p.Originals, c.Name) && datatype.IsText(c.Type) {
		return "%s"
	}
	if !slices.Contains(p.Events, c.Name) {
		return ""
	}
	switch t := c.Type.(type) {
	case *arrow.StructType:
		if f, ok := t.FieldByName("original"); ok && datatype.IsText(f.Type) {
			return "%s.original"
		}
	case *arrow.MapType:
		if datatype.IsText(t.KeyType()) && datatype.IsText(t.ItemType()) {
			return "element_at(%s, 'original')"
		}
	}
	if datatype.IsText(c.Type) && p.Shared { // in other tables, it is usually the name of an event
		return "json_extract_scalar(%s, '$.original')"
	}
	return ""
}

// signsOfFields returns patterns of which one is found in each text that has a field which the rule masks or hides.
func (rule *tableRule) signsOfFields(t *catalog.Table, p serde.Payloads) (signs []string) {
	for _, c := range rule.columns {
		key, isParsed := p.Keys[c.name]
		switch {
		case !rule.hides(c.name):
		case isParsed:
			signs = append(signs, keyPattern(c.name), keyPattern(key), escapedKey)
			signs = slices.Concat(signs, serde.LinesWith(c.name), serde.LinesWith(key))
		case !t.Has(c.name) && len(p.Texts) > 0: // a payload can have fields that were not in the sample
			signs = append(signs, keyPattern(c.name), escapedKey)
		}
	}
	slices.Sort(signs)
	return slices.Compact(signs)
}

// keyPattern matches a key of JSON, which may be inside a JSON string, or of a key=value pair. The name of a column
// can differ from its key in case and punctuation.
func keyPattern(key string) string {
	words := strings.FieldsFunc(key, func(r rune) bool { return !unicode.IsLetter(r) && !unicode.IsNumber(r) })
	const punctuation = `[^\p{L}\p{N}]*`
	return `(^|\W)_*(?iu:` + strings.Join(words, punctuation) + `)[^\p{L}\p{N}"'\s]*(["']\s*:|"?=)`
}
