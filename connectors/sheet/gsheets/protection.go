package gsheets

import (
	"errors"
	"net/http"
	"slices"
	"strings"
)

// The service refuses a whole batch if it edits anything protected, so such ranges are left as they are.

// protectedRange protects a worksheet or a part of it.
type protectedRange struct {
	Range                              *gridRange
	NamedRangeID                       string
	UnprotectedRanges                  []gridRange
	WarningOnly, RequestingUserCanEdit bool
}

// protections are the protected ranges of a worksheet.
type protections []protectedRange

// lock reports whether this account may not edit one of the ranges for which applies is true.
func (all protections) lock(applies func(protectedRange) bool) bool {
	return slices.ContainsFunc(all, func(p protectedRange) bool {
		return !p.WarningOnly && !p.RequestingUserCanEdit && applies(p)
	})
}

// lockCell takes a column from 0 and a row from 1.
func (all protections) lockCell(column, row int) bool {
	hasCell := func(r gridRange) bool { // an end of 0 is open
		hasRow := r.StartRow < row && (r.EndRow == 0 || row <= r.EndRow)
		return hasRow && r.StartColumn <= column && (r.EndColumn == 0 || column < r.EndColumn)
	}
	return all.lock(func(p protectedRange) bool {
		return p.Range != nil && hasCell(*p.Range) && !slices.ContainsFunc(p.UnprotectedRanges, hasCell)
	})
}

func (all protections) lockCharts() bool {
	return all.lock(func(p protectedRange) bool { return p.Range != nil && *p.Range == gridRange{SheetID: p.Range.SheetID} })
}

func (d *dependents) locksName(name object) bool {
	return slices.ContainsFunc(d.Sheets, func(s dependentSheet) bool {
		return s.ProtectedRanges.lock(func(p protectedRange) bool { return p.NamedRangeID == name["namedRangeId"] })
	})
}

// isProtected reports whether the service has refused a batch for a protection. It has no code for that.
func isProtected(err error) bool {
	var api *apiError
	return errors.As(err, &api) && api.Code == http.StatusBadRequest && strings.Contains(api.Message, "protected")
}
