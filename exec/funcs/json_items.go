package funcs

import (
	"github.com/apache/arrow/go/v15/arrow"

	"github.com/winnowdb/winnow/exec/values/datatype"
)

// itemsChain is a call of JSONAt with an ItemsStep.
type itemsChain struct {
	before, after []chainStep // the steps to the array, and those in each item
	column        string      // the name for warnings of values that are no arrays
}

// arrayItem is an item of a JSON array.
type arrayItem struct {
	span
	isSoleString bool // the result of the first step in the item is its chainStep.soleString
}

func (chain *itemsChain) kernel(c *Ctx, args []Vec, n int) (arrow.Array, error) {
	docs, finder, misfit := bytesOf(args[0]), stepFinder{c: c}, false
	var found []arrayItem
	var buffer []byte
	lists, err := textListRows(c, args[:1], n, func(items *textItems, i int) (ok bool, _ error) {
		text := docs.at(i)
		if len(chain.before) == 1 && chain.before[0].opens(text) && text[len(text)-1] == '}' { // as a scan writes it
			found, ok = chain.split(c, found, text[:len(text)-1], len(chain.before[0].opening), 1)
		}
		if !ok {
			if buffer, ok = finder.follow(chain.before, buffer[:0], text); !ok {
				return false, nil
			}
			text = buffer
			if found, ok = chain.split(c, found, text, 0, 0); !ok {
				s := jsonScanner{b: text}
				isNull := s.next() == 'n' && s.skip() && s.isAll()
				misfit = misfit || (len(text) > 0 && !isNull)
				return false, nil
			}
		}
		for _, item := range found {
			items.end(chain.add(items, &finder, text[item.from:item.to], item.isSoleString))
		}
		return true, nil
	})
	inferredJSON{column: chain.column}.warn(c, &jsonReader{misfit: misfit}, datatype.Array(datatype.String))
	return lists, err
}

// split returns the items of text[i:], in the memory of found. It returns false unless that text is a JSON array, which
// is within depth brackets.
func (chain *itemsChain) split(c *Ctx, found []arrayItem, text []byte, i, depth int) ([]arrayItem, bool) {
	var s jsonScanner
	s.b, s.i, s.allowsNaN, found = text, i, true, found[:0]
	if s.next() != '[' {
		return found, false
	}
	i = afterBlanks(text, s.i+1)
	for more := i == len(text) || text[i] != ']'; more; {
		size := 0
		if len(chain.after) > 0 {
			size = chain.after[0].endOfSoleString(text[i:])
		}
		end := i + size
		if size == 0 {
			if end = s.endOfValue(text, i, depth+1); end == 0 {
				return found, false
			}
		}
		found = appendPart(c, found, arrayItem{span{i, end}, size > 0})
		if i = afterBlanks(text, end); i < len(text) && text[i] == ',' {
			i = afterBlanks(text, i+1)
		} else {
			more = false
		}
	}
	s.i = i + 1
	return found, i < len(text) && text[i] == ']' && s.isAll()
}

// add appends the result for an item to items.data, or returns false for NULL.
func (chain *itemsChain) add(items *textItems, finder *stepFinder, item []byte, isSoleString bool) (ok bool) {
	steps := chain.after
	switch {
	case isSoleString:
		item, steps = steps[0].soleString(item), steps[1:]
	case item[0] == 'n':
		return false
	case item[0] == '"':
		finder.itemBuffer = appendUnescaped(finder.itemBuffer[:0], item[1:len(item)-1])
		item = finder.itemBuffer
	}
	if len(steps) == 0 {
		items.data = append(items.data, item...)
		return true
	}
	items.data, ok = finder.follow(steps, items.data, item)
	return ok
}
